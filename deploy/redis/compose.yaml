# One node in the place of a Redis container. Other containers reach it with a password. See
# docs/operations/standalone-servers.md.
#
#   echo "REDIS_PASSWORD=$(openssl rand -hex 24)" > .env
#   docker compose up
name: shop

services:
  redis:
    # From deploy/Dockerfile.
    image: distkv:0.9.0
    pull_policy: never
    hostname: redis
    environment:
      # A new volume becomes a store of one node. Later starts keep it.
      DISTKV_BOOTSTRAP_IF_NEW: "true"
      DISTKV_REDIS: 0.0.0.0:6379
      DISTKV_REDIS_PASSWORD: ${REDIS_PASSWORD:?set it in .env}
      # As with Redis, nothing is encrypted. So the port is not published, and only this project's containers reach it.
      DISTKV_INSECURE_REDIS: "true"
    mem_limit: 1g
    volumes: ["redis:/var/lib/distkv"]
    healthcheck:
      test: [CMD, node, /usr/local/lib/healthcheck.mjs, /readyz]
      interval: 5s
      timeout: 5s
      retries: 3
      start_period: 60s
    restart: unless-stopped
    stop_grace_period: 40s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  # Any service on Redis. This is that of deploy/run, without distkv run.
  shop:
    image: shop:0.9.0
    pull_policy: never
    entrypoint: [node, /app/server.mjs]
    scale: 2
    environment:
      REDIS_URL: redis://:${REDIS_PASSWORD}@redis:6379
    depends_on:
      redis:
        condition: service_healthy
    mem_limit: 512m
    ports: ["127.0.0.1:3001-3002:3000"]
    healthcheck:
      test: [CMD, node, --eval, "fetch('http://127.0.0.1:3000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 5s
      timeout: 5s
    restart: unless-stopped
    stop_grace_period: 10s
    read_only: true
    # Many programs, such as gunicorn, do not start without a temporary folder. Its files count towards mem_limit.
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  redis:

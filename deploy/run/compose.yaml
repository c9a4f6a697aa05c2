# Three replicas of a service that is not edited, each with its Redis inside. See docs/start/replace-redis.md.
#
# They are three services, because the containers of a scaled service would share one named volume.
name: shop

x-replica: &replica
  image: shop:0.9.0
  pull_policy: never
  environment:
    DISTKV_PEERS: shop-peers:12000
    DISTKV_SECRET_FILE: /run/secrets/secret
    DISTKV_CLUSTER: production
  # For the service and its node together.
  mem_limit: 1g
  secrets: [secret]
  networks:
    default:
      # One name for all replicas.
      aliases: [shop-peers]
  # The service starts only once its Redis answers, so its own check covers both.
  # An image without Node, such as that of python/Dockerfile, needs another command here.
  healthcheck:
    test: [CMD, node, --eval, "fetch('http://127.0.0.1:3000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 60s
  restart: unless-stopped
  # The time that the service needs to stop, and 20 s for its node.
  stop_grace_period: 50s
  read_only: true
  # Many programs, such as gunicorn, do not start without a temporary folder. Its files count towards mem_limit.
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  shop1:
    <<: *replica
    hostname: shop1
    ports: ["127.0.0.1:3001:3000"]
    volumes: ["shop1:/var/lib/distkv"]
  shop2:
    <<: *replica
    hostname: shop2
    ports: ["127.0.0.1:3002:3000"]
    volumes: ["shop2:/var/lib/distkv"]
  shop3:
    <<: *replica
    hostname: shop3
    ports: ["127.0.0.1:3003:3000"]
    volumes: ["shop3:/var/lib/distkv"]

volumes:
  shop1:
  shop2:
  shop3:

# The output of distkv secret. Compose mounts the file with the owner and mode that it has here, and the image runs as
# user 1000. So give the file the mode 644, and its folder 700.
secrets:
  secret:
    file: secrets/secret

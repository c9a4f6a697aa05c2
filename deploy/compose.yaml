# Three replicas on one machine. See docs/operations/standalone-servers.md.
#
# They are three services, because the containers of a scaled service would share one named volume.
name: distkv

x-replica: &replica
  image: distkv:0.9.0
  pull_policy: never
  environment:
    DISTKV_PEERS: kv:12000
    DISTKV_EXPECT: "3"
    DISTKV_SECRET_FILE: /run/secrets/secret
    DISTKV_OPERATOR_TOKEN_FILE: /run/secrets/operator-token
    # Every call needs a token, but is not encrypted. So the ports below are published on loopback only.
    DISTKV_HTTP: 0.0.0.0:11000
    DISTKV_INSECURE_HTTP: "true"
    # These three belong to mem_limit. Raise them together. The heap also has room for Redis' default of 206 MiB.
    NODE_OPTIONS: --max-old-space-size=384
    DISTKV_HTTP_BODY_MEMORY: 32MiB
    DISTKV_HTTP_REPLY_MEMORY: 32MiB
  mem_limit: 1g
  secrets: [secret, operator-token]
  networks:
    default:
      # One name for all replicas.
      aliases: [kv]
  healthcheck:
    test: [CMD, node, /usr/local/lib/healthcheck.mjs, /readyz]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 60s
  restart: unless-stopped
  # A replica finishes its calls (up to 5 s) and hands over its vote (up to 16 election timeouts).
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# The host name is in the URL that the node advertises. It also begins the node's id, unless a restore made the node.
services:
  kv1:
    <<: *replica
    hostname: kv1
    ports: ["127.0.0.1:11001:11000"]
    volumes: ["kv1:/var/lib/distkv"]
  kv2:
    <<: *replica
    hostname: kv2
    ports: ["127.0.0.1:11002:11000"]
    volumes: ["kv2:/var/lib/distkv"]
  kv3:
    <<: *replica
    hostname: kv3
    ports: ["127.0.0.1:11003:11000"]
    volumes: ["kv3:/var/lib/distkv"]

volumes:
  kv1:
  kv2:
  kv3:

# Compose mounts these files with the owner and mode that they have here, and the image runs as user 1000. So give the
# files the mode 644, and their folder 700.
secrets:
  secret:
    file: secrets/secret
  operator-token:
    file: secrets/operator-token

# Three nodes and the services. In the root of a checkout:
#   docker compose -f packaging/container/compose-cluster.yaml up --wait
# Programs on this machine connect to localhost:9092, other containers to node-1:19092. The console is at http://localhost:9021.
# There is no authentication, so the ports are published on the loopback interface only.
name: headwater

x-node: &node
  image: headwater
  pull_policy: never
  command: [/etc/kafka/docker/cluster, node]
  restart: unless-stopped
  stop_grace_period: 2m
  ulimits: {nofile: 1048576}
  healthcheck:
    test: [CMD, /etc/kafka/docker/cluster, probe, "9404", /health/in-sync]
    interval: 5s
    start_period: 10m

x-settings: &settings
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: node-1:29093,node-2:29093,node-3:29093
  KAFKA_LISTENERS: HOST://:9092,INTERNAL://:19092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS: 5
  KAFKA_HEADWATER_FAILOVER_TIMEOUT_MS: 2000
  # These minimums let SQL queries use a short session timeout. Other groups keep the default.
  KAFKA_GROUP_STREAMS_MIN_SESSION_TIMEOUT_MS: 6000
  KAFKA_GROUP_STREAMS_MIN_HEARTBEAT_INTERVAL_MS: 1000
  KAFKA_HEADWATER_METRICS_LISTENER: 0.0.0.0:9404

services:
  node-1:
    <<: *node
    build: {context: ../.., dockerfile: packaging/container/Dockerfile}
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["node-1:/var/lib/kafka/data"]
    environment:
      <<: *settings
      HEADWATER_HOST: node-1
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INTERNAL://node-1:19092
  node-2:
    <<: *node
    ports: ["127.0.0.1:9093:9092"]
    volumes: ["node-2:/var/lib/kafka/data"]
    environment:
      <<: *settings
      HEADWATER_HOST: node-2
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,INTERNAL://node-2:19092
  node-3:
    <<: *node
    ports: ["127.0.0.1:9094:9092"]
    volumes: ["node-3:/var/lib/kafka/data"]
    environment:
      <<: *settings
      HEADWATER_HOST: node-3
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,INTERNAL://node-3:19092
  # A further broker, which starts only if you name it: `up --wait node-4`.
  node-4:
    <<: *node
    profiles: [more]
    ports: ["127.0.0.1:9095:9092"]
    volumes: ["node-4:/var/lib/kafka/data"]
    environment:
      <<: *settings
      HEADWATER_HOST: node-4
      KAFKA_NODE_ID: 4
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9095,INTERNAL://node-4:19092
  # The console, Schema Registry, Kafka Connect and SQL. Their state is in topics, so they need no volume.
  services:
    image: headwater
    pull_policy: never
    command: [/etc/kafka/docker/cluster, services, --listen, "0.0.0.0:9021", --allow-public, --bootstrap-server, "node-1:19092,node-2:19092,node-3:19092"]
    restart: unless-stopped
    ports: ["127.0.0.1:9021:9021"]
    environment:
      HEADWATER_SERVICES_PROPERTIES: headwater.services.advertised.listener=services:9021
    healthcheck:
      test: [CMD, /etc/kafka/docker/cluster, probe, "9021", /health]
      interval: 5s
    depends_on:
      node-1: {condition: service_healthy}
      node-2: {condition: service_healthy}
      node-3: {condition: service_healthy}

volumes:
  node-1:
  node-2:
  node-3:
  node-4:

# A broker and the console. In the root of a checkout:
#   docker compose -f packaging/container/compose.yaml up
# Programs on this machine connect to localhost:9092, other containers to broker:19092. The console is at http://localhost:8080.
services:
  broker:
    image: headwater
    build:
      context: ../..
      dockerfile: packaging/container/Dockerfile
    hostname: broker
    ports: ["127.0.0.1:9092:9092"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: HOST://:9092,PLAINTEXT://:19092,CONTROLLER://:29093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,PLAINTEXT://broker:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    volumes: ["data:/var/lib/kafka/data"]
  ui:
    image: headwater
    pull_policy: never
    depends_on: {broker: {condition: service_healthy}}
    ports: ["127.0.0.1:8080:8080"]
    environment:
      KAFKA_CLUSTERS_0_NAME: headwater
      KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: broker:19092
volumes:
  data:

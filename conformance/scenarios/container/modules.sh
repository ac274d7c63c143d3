# shellcheck shell=bash disable=SC2154,SC2016
# Sourced by `run`: starts the image with the variables and commands of the Kafka modules of Testcontainers for Python 4.15.0, Go 0.40.0
# and Node 12.2.0, which expect Confluent's image.
scripts=/etc/confluent/docker
cp -a "$root$scripts" "$work/original-scripts"

listeners=PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092
protocols=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT
broker=(KAFKA_LISTENERS="$listeners" KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="$protocols" KAFKA_INTER_BROKER_LISTENER_NAME=BROKER KAFKA_BROKER_ID=1
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1 KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=1 KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS=0)
listeners+=,CONTROLLER://0.0.0.0:9094
protocols+=,CONTROLLER:PLAINTEXT
kraft=("${broker[@]}" KAFKA_LISTENERS="$listeners" KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="$protocols" KAFKA_NODE_ID=1 "KAFKA_PROCESS_ROLES=broker,controller"
  KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER)

# start_module SHELL PATH NAME=VALUE… <SCRIPT
start_module() {
  cat >"$root$2"
  start "${@:3}" sh -c "$1 $2; exit"
}

# check_module NAME READY_LINE
check_module() {
  tell "$1 sees it running" logged "$2"
  tell "$1 produces" order localhost:9093
  tell "$1 consumes" arrives localhost:9093
}

remove_module() {
  remove
  cp -a "$work/original-scripts/." "$root$scripts"
}

# append_format CLUSTER_ID [OPTIONS]
append_format() {
  echo "echo 'kafka-storage format --ignore-formatted -t $1 -c /etc/kafka/kafka.properties ${2:-}' >> $scripts/configure"
}

forget_zookeeper="sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' $scripts/configure"
python_start="export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9093,BROKER://\$(hostname -i):9092
. $scripts/bash-config
$scripts/configure
$scripts/launch"

start_module sh /tc-start.sh "${broker[@]}" KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=10000000 <<END
echo 'clientPort=2181' > zookeeper.properties
zookeeper-server-start zookeeper.properties &
export KAFKA_ZOOKEEPER_CONNECT='localhost:2181'
$python_start
END
check_module Python '\[KafkaServer id=1\] started'
remove_module

start_module sh /tc-start.sh "${kraft[@]}" KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=10000000 CLUSTER_ID=MkU3OEVBNTcwNTJENDM2Qk <<END
$forget_zookeeper
$(append_format MkU3OEVBNTcwNTJENDM2Qk)
$python_start
END
check_module "Python with KRaft" "Kafka Server started"
remove_module

kraft+=(KAFKA_TRANSACTION_STATE_LOG_MIN_ISR=1 KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807)
advertise="export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9093,BROKER://container:9092"
start_module bash /usr/sbin/testcontainers_start.sh "${kraft[@]}" KAFKA_REST_BOOTSTRAP_SERVERS="$listeners" \
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR=1 CLUSTER_ID=test-cluster <<END
source $scripts/bash-config
$advertise
$forget_zookeeper
$(append_format '"$(kafka-storage random-uuid)"')
echo '' > $scripts/ensure
$scripts/configure
$scripts/launch
END
check_module Go "Transitioning from RECOVERY to RUNNING"
remove_module

kraft+=(CLUSTER_ID=4L6g3nShT-eMCtK--X86sw KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE=false KAFKA_ADVERTISED_LISTENERS=BROKER://localhost:9092)
start_module bash /tmp/testcontainers_start.sh "${kraft[@]}" <<END
$advertise
$scripts/run
END
check_module Node "Transitioning from RECOVERY to RUNNING"
tell "Node sees it healthy" run_inside env "${kraft[@]}" /etc/kafka/docker/health
remove_module

# withSaslSslListener() creates its user by formatting the storage.
secrets=/etc/kafka/secrets
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE \
  -keyout "$work/key.pem" -out "$root$secrets/server.pem" 2>/dev/null
openssl pkcs12 -export -inkey "$work/key.pem" -in "$root$secrets/server.pem" -passout pass:store-secret >"$root$secrets/server.keystore.pfx"
login="org.apache.kafka.common.security.scram.ScramLoginModule required"
printf '%s\n' security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512 "sasl.jaas.config=$login username=\"app\" password=\"app-secret\";" \
  ssl.truststore.type=PEM "ssl.truststore.location=$secrets/server.pem" >"$root/tmp/client.properties"
start_module bash /tmp/testcontainers_start.sh "${kraft[@]}" KAFKA_LISTENERS="SECURE://0.0.0.0:9096,$listeners" \
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="$protocols,SECURE:SASL_SSL" KAFKA_SSL_PROTOCOL=TLSv1.2 KAFKA_SSL_KEYSTORE_TYPE=PKCS12 \
  KAFKA_SSL_KEYSTORE_LOCATION="$secrets/server.keystore.pfx" KAFKA_SSL_KEYSTORE_PASSWORD=store-secret \
  KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512 "KAFKA_LISTENER_NAME_SECURE_SCRAM-SHA-512_SASL_JAAS_CONFIG=$login;" <<END
$advertise,SECURE://localhost:9096
$(append_format 4L6g3nShT-eMCtK--X86sw '--add-scram "SCRAM-SHA-512=[name=app,password=app-secret]"')
$scripts/run
END
tell "Node with SASL sees it running" logged "Transitioning from RECOVERY to RUNNING"
tell "Node's user logs in" run_inside kafka-topics --bootstrap-server localhost:9096 --command-config /tmp/client.properties --list
remove_module

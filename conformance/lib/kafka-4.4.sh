# shellcheck shell=bash
# Sourced after env.sh by the scripts that use Apache Kafka 4.4.0 instead of 4.3.1.
kafka_version=4.4.0
kafka_libs=$HEADWATER_CACHE/kafka-$kafka_version/libs

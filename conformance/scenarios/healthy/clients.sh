#!/bin/bash
# Console consumers beside two kinds of producer: ours has Java's partitioner, and kcat has librdkafka's.
set -euo pipefail
server=localhost:9092
headwater start --background --quiet
headwater topics create accounts --partitions 6 --config cleanup.policy=compact

rows() { seq "$1" "$2" | sed 's/.*/a&:{"balance":&}/'; }
wait_for_lines() { until [ "$(wc -l <"$1")" -ge "$2" ]; do sleep 0.2; done; }

rows 1 20 | headwater produce accounts --key-separator :
headwater sql -e "
  CREATE TABLE accounts (id STRING PRIMARY KEY, balance INT) WITH (kafka_topic='accounts', value_format='JSON');
  CREATE TABLE funded WITH (kafka_topic='funded') AS SELECT * FROM accounts WHERE balance > 0"
headwater consume funded --follow -n 20 >/dev/null

touch anonymous named
headwater kafka-console-consumer --bootstrap-server $server --topic accounts --from-beginning >anonymous &
headwater kafka-console-consumer --bootstrap-server $server --topic accounts --from-beginning --group readers >named &
rows 21 40 | kcat -P -b $server -t accounts -K : -X enable.idempotence=true
wait_for_lines anonymous 40
wait_for_lines named 40

# A shorter interval would skip the checks of consumers.
health.py --interval-s 10
timeout 60 headwater consume funded --follow -n 40 >/dev/null

SET 'auto.offset.reset' = 'earliest';

CREATE STREAM flights (tailnum STRING KEY) WITH (kafka_topic='flights', value_format='AVRO');

CREATE TABLE delays WITH (kafka_topic='delays') AS
  SELECT carrier, COUNT(*) AS flights, ROUND(AVG(dep_delay), 1)::DOUBLE AS average_delay, MAX(dep_delay) AS worst_delay
  FROM flights
  GROUP BY carrier;

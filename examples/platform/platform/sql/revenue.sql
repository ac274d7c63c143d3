CREATE STREAM orders (customer STRING, cents BIGINT)
  WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'AVRO');

CREATE MATERIALIZED VIEW revenue AS
  SELECT customer, SUM(cents) AS cents FROM orders GROUP BY customer;

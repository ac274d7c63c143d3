CREATE STREAM cancellations (flight STRING, origin STRING, scheduled STRING)
  WITH (kafka_topic='cancellations', value_format='JSON');

CREATE MATERIALIZED VIEW airports WITH (kafka_topic='airports') AS
  SELECT origin, COUNT(DISTINCT flight || scheduled) AS cancelled, MAX(scheduled) AS latest
  FROM cancellations
  GROUP BY origin;

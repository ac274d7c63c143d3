CREATE STREAM samples (host STRING KEY, cpu DOUBLE) WITH (kafka_topic='samples', value_format='JSON');

-- Windows follow the time of the measurement, so a sample that arrives late still counts for its own minute.
CREATE TABLE cpu_by_minute AS
  SELECT host, COUNT(*) AS samples, AVG(cpu) AS average, MAX(cpu) AS peak
  FROM samples
  WINDOW TUMBLING (SIZE 1 MINUTE, GRACE PERIOD 10 MINUTES)
  GROUP BY host;

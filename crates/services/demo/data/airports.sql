SET 'commit.interval.ms' = '3000';

CREATE MATERIALIZED VIEW airports WITH (kafka_topic='airports') AS
  SELECT origin, COUNT(*) AS flights, ROUND(AVG(dep_delay), 1) AS average_delay,
         COUNT(*) FILTER (WHERE dep_delay > 30) AS late
  FROM flights
  GROUP BY origin;

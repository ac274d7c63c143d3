-- The columns come from the registered schema.
CREATE STREAM page_views WITH (kafka_topic='page-views', value_format='AVRO');

CREATE TABLE page_totals AS
  SELECT page, COUNT(*) AS views
  FROM page_views
  GROUP BY page;

-- Statements with the constructs that Grafana's PostgreSQL data source sends for its query editor,
-- and into which it expands its macros. Grafana itself is in no package registry.
SELECT current_setting('server_version_num')::int / 100 >= 1500 AS recent;
SELECT extversion FROM pg_extension WHERE extname = 'timescaledb';

\set on_path 'quote_ident(table_schema) IN (SELECT CASE WHEN trim(p[n]) = ''"$user"'' THEN user ELSE trim(p[n]) END'
\set path 'string_to_array(current_setting(''search_path''), '','')'
\set on_path :on_path ' FROM generate_series(array_lower(' :path ', 1), array_upper(' :path ', 1)) AS n, ' :path ' p)'

SELECT CASE WHEN :on_path THEN quote_ident(table_name) ELSE quote_ident(table_schema) || '.' || quote_ident(table_name) END AS "table"
FROM information_schema.tables WHERE quote_ident(table_schema) NOT IN ('information_schema', 'pg_catalog')
ORDER BY CASE WHEN :on_path THEN 0 ELSE 1 END, 1;

SELECT wanted, quote_ident(column_name) AS "column", data_type AS "type"
FROM information_schema.columns, unnest(ARRAY['"User"', 'orders', 'sales.orders']) wanted
WHERE CASE WHEN array_length(parse_ident(wanted), 1) = 2
           THEN quote_ident(table_schema) = (parse_ident(wanted))[1] AND quote_ident(table_name) = (parse_ident(wanted))[2]
           ELSE quote_ident(table_name) = wanted AND :on_path END
ORDER BY wanted COLLATE "C", ordinal_position;

-- $__timeGroupAlias, $__timeFilter and $__timeEpoch
SELECT floor(extract(epoch from placed_at) / 86400) * 86400 AS "time", state AS metric, sum(total) FROM orders
WHERE placed_at BETWEEN '2024-07-01T00:00:00.123Z' AND '2024-12-31T23:59:59Z' GROUP BY 1, 2 ORDER BY 1, 2;
SELECT extract(epoch from "createdAt") AS "time", "createdAt" FROM "User" ORDER BY 1;

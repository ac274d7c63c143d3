-- Statements with the constructs that Metabase's PostgreSQL driver sends when it connects, reads the
-- schema, and runs a question. Metabase itself is in no package registry.
SHOW timezone;
SET SESSION TIMEZONE TO 'Europe/Berlin';

-- Enums
SELECT n.nspname, t.typname FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace
WHERE t.oid IN (SELECT DISTINCT enumtypid FROM pg_enum e) ORDER BY 2;

-- Tables, with their estimated rows
SELECT n.nspname AS "schema", c.relname AS "name", CASE c.relkind WHEN 'r' THEN 'TABLE' WHEN 'v' THEN 'VIEW' ELSE NULL END AS "type",
       d.description, NULLIF(s.n_live_tup, 0) IS NOT NULL AS estimate
FROM pg_catalog.pg_class AS c
INNER JOIN pg_catalog.pg_namespace AS n ON c.relnamespace = n.oid
LEFT JOIN pg_catalog.pg_description AS d ON (c.oid = d.objoid) AND (d.objsubid = 0) AND (d.classoid = 'pg_class'::regclass)
LEFT JOIN pg_stat_user_tables AS s ON (n.nspname = s.schemaname) AND (c.relname = s.relname)
WHERE (n.nspname !~ '^pg_') AND (n.nspname <> 'information_schema') AND c.relkind in ('r', 'p', 'v', 'f', 'm')
ORDER BY "type" ASC, "schema" ASC, "name" ASC;

-- Privileges
WITH readable AS (
  SELECT NULL AS role, r.schemaname AS schema, r.relname AS table,
         pg_catalog.has_any_column_privilege(current_user, '"' || r.schemaname || '"."' || replace(r.relname, '"', '""') || '"', 'select') AS select
  FROM (SELECT schemaname, tablename AS relname FROM pg_catalog.pg_tables UNION SELECT schemaname, viewname FROM pg_catalog.pg_views
        UNION SELECT schemaname, matviewname FROM pg_catalog.pg_matviews) r
  WHERE r.schemaname !~ '^pg_' AND r.schemaname <> 'information_schema' AND pg_catalog.has_schema_privilege(current_user, r.schemaname, 'usage'))
SELECT r.* FROM readable r ORDER BY 2, 3;

-- Fields
SELECT c.table_schema AS "in-schema", c.table_name AS "in-table", c.ordinal_position - 1 AS "at", c.column_name,
       CASE WHEN c.udt_schema IN ('public', 'pg_catalog') THEN FORMAT('%s', c.udt_name) ELSE FORMAT('"%s"."%s"', c.udt_schema, c.udt_name) END AS "type",
       k.column_name IS NOT NULL AS "key?",
       COL_DESCRIPTION(CAST(CAST(FORMAT('%I.%I', CAST(c.table_schema AS TEXT), CAST(c.table_name AS TEXT)) AS REGCLASS) AS OID), c.ordinal_position) AS remark,
       (column_default IS NULL OR LOWER(column_default) = 'null') AND is_nullable = 'NO' AND NOT is_identity <> 'NO' AS required
FROM information_schema.columns AS c
LEFT JOIN (SELECT t.table_schema, t.table_name, u.column_name FROM information_schema.table_constraints AS t
           INNER JOIN information_schema.key_column_usage AS u
             ON t.constraint_name = u.constraint_name AND t.table_schema = u.table_schema AND t.table_name = u.table_name
           WHERE t.constraint_type = 'PRIMARY KEY') AS k
  ON c.table_schema = k.table_schema AND c.table_name = k.table_name AND c.column_name = k.column_name
WHERE c.table_schema !~ '^information_schema|pg_'
UNION ALL
SELECT n.nspname, r.relname, a.attnum - 1, a.attname, FORMAT('%s', t.typname), FALSE, NULL, FALSE
FROM pg_catalog.pg_class AS r INNER JOIN pg_catalog.pg_namespace AS n ON n.oid = r.relnamespace
INNER JOIN pg_catalog.pg_attribute AS a ON a.attrelid = r.oid INNER JOIN pg_catalog.pg_type AS t ON t.oid = a.atttypid
WHERE r.relkind = 'm' AND a.attnum >= 1
ORDER BY "in-schema" ASC, "in-table" ASC, "at" ASC;

-- Foreign keys and indexes
SELECT k.conname, a.attname FROM pg_constraint AS k INNER JOIN pg_attribute AS a ON k.conrelid = a.attrelid
WHERE k.contype = 'f'::char AND a.attnum = ANY(k.conkey);
SELECT x.relname, TRIM(BOTH '"' FROM PG_CATALOG.PG_GET_INDEXDEF(x.index_oid, x.place, FALSE)) AS field
FROM (SELECT r.relname, i.indexrelid AS index_oid, (INFORMATION_SCHEMA._PG_EXPANDARRAY(i.indkey)).n AS place
      FROM pg_catalog.pg_class AS r INNER JOIN pg_catalog.pg_namespace AS n ON r.relnamespace = n.oid
      INNER JOIN pg_catalog.pg_index AS i ON r.oid = i.indrelid
      WHERE PG_CATALOG.PG_GET_EXPR(i.indpred, i.indrelid) IS NULL AND n.nspname !~ '^pg_') AS x
WHERE x.place = 1 ORDER BY 1;

-- Samples and questions
SELECT TRUE AS "_" FROM "public"."User" WHERE 1 <> 1 LIMIT 0;
SELECT SUBSTRING("public"."User"."email", 1, 1234) AS part, LENGTH(CAST("public"."User"."prefs" AS text)) AS size,
       ("public"."User"."prefs" #>> array['ui', 'theme']::text[])::text AS theme, ("public"."User"."prefs" #>> (array['n'])::text[])::bigint AS n
FROM "public"."User" ORDER BY "public"."User"."id" ASC;
SELECT DATE_TRUNC('week', "public"."orders"."placed_at" + INTERVAL '1 day') + INTERVAL '-1 day' AS "week", COUNT(*) AS "count",
       SUM("public"."orders"."total") AS "sum", PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY "public"."orders"."total") AS "median"
FROM "public"."orders" LEFT JOIN "public"."User" AS "User - user_id" ON "public"."orders"."user_id" = "User - user_id"."id"
WHERE "public"."orders"."state" <> CAST('new' AS "state") AND "User - user_id"."role" IN (CAST('USER' AS "Role"), CAST('ADMIN' AS "public"."Role"))
GROUP BY 1 ORDER BY 1 ASC;

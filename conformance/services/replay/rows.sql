-- Generates rows for any table of the schema `public`, and reads those tables and their copies in the schema `copy`.
CREATE SCHEMA copy;
CREATE SCHEMA replay;
CREATE EXTENSION hstore SCHEMA replay;
CREATE SEQUENCE replay.numbers START 1000;
CREATE TABLE replay.seen (name text PRIMARY KEY, definition text);
-- The number of columns that each table had when it got its first rows.
CREATE TABLE replay.widths (relation oid PRIMARY KEY, width int);

-- The columns whose values a later migration interprets or constrains: patterns for the table and the column, and a SQL expression that is
-- valid for the application.
CREATE TABLE replay.valid_values (table_pattern text, column_pattern text, expression text);
INSERT INTO replay.valid_values VALUES
  ('wagtailcore_(page)?revision', 'content(_json)?', $$SELECT json_build_object('title', 'é', 'content_type', min(id)) FROM django_content_type$$),
  ('wagtailcore_workflowstate', 'object_id', 'SELECT min(id) FROM wagtailcore_page'),
  ('wagtailcore_grouppagepermission', 'permission_type', $$'lock'$$),
  ('flow_run_notification_policy', 'message_template', $$'The run {flow_run_name} has ended.'$$),
  ('flow_run_input', 'flow_run_id', 'SELECT min(id::text) FROM flow_run'),
  ('automation_bucket', 'trigger_id', $$md5('trigger')$$),
  ('work(er)?_pool', 'type', $$'process'$$),
  ('work(er)?_pool', 'default_queue_id', 'NULL');

CREATE VIEW replay.tables AS
  SELECT oid, relname::text AS name FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r';
CREATE VIEW replay.columns AS
  SELECT attrelid, attname, attnum, atttypid, atttypmod, attnotnull, attgenerated, typname, typtype, typcategory
  FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attnum > 0 AND NOT attisdropped;

-- A SQL expression for a column's value in the row number `n`. Text is valid JSON, because migrations convert it.
-- It is not in the form that `jsonb` prints, so a copy that has missed such a conversion differs.
CREATE FUNCTION replay.value(c replay.columns, n bigint) RETURNS text LANGUAGE sql AS $$
  SELECT format('(%s)::%s', CASE
    WHEN valid IS NOT NULL THEN valid
    -- One migration adds a column, the next fills it and a third forbids NULL, so new rows have values in added columns.
    WHEN NOT c.attnotnull AND (n + c.attnum) % 3 = 0 AND c.attnum <= (SELECT width FROM replay.widths WHERE relation = c.attrelid) THEN 'NULL'
    WHEN parent IS NOT NULL THEN parent
    WHEN c.typtype = 'e' THEN format('SELECT (enum_range(NULL::%s))[1]', c.atttypid::regtype)
    WHEN c.typcategory = 'A' THEN quote_literal('{}')
    WHEN c.typname = 'bool' THEN (n % 2 = 0)::text
    WHEN c.typname IN ('numeric', 'float4', 'float8') THEN (n % 9 + 0.25)::text
    WHEN c.typcategory = 'N' THEN (n % 30000)::text
    WHEN c.typcategory = 'D' THEN format('timestamptz ''2024-02-29 12:00:00.123456Z'' + %s * interval ''1 hour''', n)
    WHEN c.typname = 'interval' THEN quote_literal(n || '.000001 seconds')
    WHEN c.typname = 'uuid' THEN quote_literal(md5(n::text))
    WHEN c.typname = 'inet' THEN quote_literal('10.0.0.' || n % 250)
    WHEN c.typname IN ('json', 'jsonb', 'text') THEN quote_literal(format('{"text":"é","n":%s}', n))
    ELSE quote_literal(reverse(n::text)) END, format_type(c.atttypid, c.atttypmod))
  FROM (SELECT min(format('SELECT %I FROM %s ORDER BY md5(%1$I::text || %3$s) LIMIT 1', attname, confrelid::regclass, n)) AS parent
        FROM pg_constraint JOIN pg_attribute ON attrelid = confrelid AND attnum = confkey[1]
        WHERE contype = 'f' AND conrelid = c.attrelid AND conkey = ARRAY[c.attnum]) f,
       (SELECT min(expression) AS valid FROM replay.valid_values WHERE c.attrelid::regclass::text SIMILAR TO table_pattern AND c.attname SIMILAR TO column_pattern) v
$$;

-- Runs a write, unless the application's constraints forbid it.
CREATE FUNCTION replay.try(statement text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE statement;
EXCEPTION WHEN integrity_constraint_violation OR data_exception THEN
END $$;

-- Writes to each table whose definition has changed or that is empty. Most rows are left alone, so that only a repair can correct them.
CREATE FUNCTION replay.write(skipped text[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  t record;
  n bigint;
  has_rows bool;
BEGIN
  SET CONSTRAINTS ALL IMMEDIATE;
  FOR t IN SELECT *, (SELECT string_agg(attname || xmin::text, ',' ORDER BY attnum) FROM pg_attribute WHERE attrelid = oid AND attnum > 0) AS definition
           FROM replay.tables WHERE name <> ALL(skipped) ORDER BY oid LOOP
    EXECUTE format('SELECT EXISTS (TABLE %I)', t.name) INTO has_rows;
    CONTINUE WHEN has_rows AND (t.name, t.definition) IN (TABLE replay.seen);
    INSERT INTO replay.seen VALUES (t.name, t.definition) ON CONFLICT (name) DO UPDATE SET definition = excluded.definition;
    INSERT INTO replay.widths SELECT oid, relnatts FROM pg_class WHERE oid = t.oid ON CONFLICT DO NOTHING;

    FOR attempt IN 1 .. CASE WHEN has_rows THEN 2 ELSE 6 END LOOP
      n := nextval('replay.numbers');
      PERFORM replay.try(format('INSERT INTO %I (%s) VALUES (%s)', t.name, string_agg(quote_ident(attname), ', '), string_agg(replay.value(c, n), ', ')))
        FROM replay.columns c WHERE attrelid = t.oid AND attgenerated = '';
    END LOOP;

    -- The newest rows are generated ones, whereas later migrations can need those that earlier ones have inserted.
    PERFORM replay.try(format('UPDATE %I SET %I = %s WHERE ctid = (SELECT max(ctid) FROM %1$I WHERE xmin::text::bigint >= %4$s)',
                              t.name, attname, replay.value(c, n + 1), txid_current()))
      FROM replay.columns c WHERE attrelid = t.oid AND attgenerated = '' ORDER BY attnum DESC LIMIT 1;
    PERFORM replay.try(format('DELETE FROM %I WHERE ctid = (SELECT min(ctid) FROM %1$I WHERE xmin::text::bigint >= %s)', t.name, txid_current()));
  END LOOP;
END $$;

-- The definitions and rows of a schema's tables, or of those in `names`. hstore gives each value as its type's own text.
CREATE FUNCTION replay.read(schema regnamespace, names text[]) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
  t record;
  rows jsonb;
  tables jsonb := '{}';
BEGIN
  FOR t IN SELECT oid, relname, relfilenode FROM pg_class WHERE relnamespace = schema AND relkind = 'r' AND (names IS NULL OR relname = ANY(names)) LOOP
    EXECUTE format('SELECT jsonb_agg(replay.hstore_to_jsonb(replay.hstore(r.*))) FROM %s r', t.oid::regclass) INTO rows;
    tables := tables || jsonb_build_object(t.relname, jsonb_build_object(
      'oid', t.oid::bigint,
      'file', t.relfilenode::bigint,
      'key', (SELECT string_agg(concat_ws(' ', attname, format_type(atttypid, NULL), pg_get_expr(adbin, adrelid)), ', ' ORDER BY attnum)
              FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey) LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
              WHERE indrelid = t.oid AND indisprimary),
      'columns', (SELECT jsonb_object_agg(attname, format_type(atttypid, atttypmod)) FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped),
      'rows', coalesce(rows, '[]')));
  END LOOP;
  RETURN tables;
END $$;

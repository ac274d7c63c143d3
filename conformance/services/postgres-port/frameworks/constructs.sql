-- The SQL that applications write beside their frameworks.

-- Enums
SELECT id, state::text::state AS again, (CASE WHEN id = 1 THEN 'cancelled' ELSE 'new' END)::state > state AS is_later FROM orders ORDER BY 2;
SELECT id FROM orders WHERE state = ANY ('{paid,new}'::state[]) AND state <> CAST('new'::text AS public.state);
SELECT id FROM orders WHERE state = ANY (CAST(ARRAY['paid', 'new']::text[] AS "public"."state"[])) ORDER BY 1;
SELECT id FROM "User" WHERE role > CAST('USER'::varchar AS "Role") AND role IS DISTINCT FROM CAST(NULL::text AS "Role");
SELECT t.typname, t.oid::regtype, format_type(t.oid, NULL), array_agg(e.enumlabel ORDER BY e.enumsortorder)
FROM pg_type t JOIN pg_enum e ON e.enumtypid = t.oid WHERE t.oid IN ('"Role"'::regtype, to_regtype('public.state')) GROUP BY 1, t.oid ORDER BY 1;

-- Patterns without an escape character
SELECT id, 'a\b' LIKE 'a\_' ESCAPE '' AS plain, 'a_' LIKE 'a\_' ESCAPE '' AS other, 'a_' LIKE 'a!_' ESCAPE '!' AS own FROM orders
WHERE state::text ILIKE lower('%A%') ESCAPE '' ORDER BY 1;

-- Whole rows, and the order of JSONB
SELECT to_jsonb(u) - 'prefs', to_jsonb(u.*) #- '{prefs,ui}' FROM "User" u ORDER BY u.prefs -> 'n' DESC NULLS LAST;
SELECT u.id, jsonb_agg(o ORDER BY o.id) FILTER (WHERE o.id IS NOT NULL), count(o.*) FROM "User" u
LEFT JOIN (SELECT id, user_id, state, placed_at FROM orders) o ON o.user_id = u.id GROUP BY 1 ORDER BY 1;
SELECT jsonb_object_agg(s.id, s), jsonb_agg(jsonb_build_object('row', s) ORDER BY s.id) FROM sales.orders s;
SELECT jsonb_build_array(s, 1) FROM sales.orders s ORDER BY id;
SELECT id, tag FROM "User", jsonb_path_query(prefs, '$.tags[*]') tag ORDER BY tag DESC;

-- Casts in the session's time zone
SELECT id FROM orders WHERE placed_at <@ '[2024-06-30 19:00,2024-07-01 05:00)'::tstzrange;
SELECT id FROM orders WHERE placed_at <@ '("2024-07-01 02:00+00",infinity]'::tstzrange AND placed_at <@ '(,2024-07-02]'::tstzrange;
SELECT id FROM orders WHERE placed_at = ANY ('{"2024-06-30 19:00","2024-07-01 12:00Z",NULL}'::timestamptz[]) ORDER BY 1;
SELECT string_to_array('2024-11-03 01:30/2024-03-10 02:30', '/')::timestamptz[];

-- IntervalStyle
PREPARE age (int) AS SELECT (placed_at - '2024-01-01')::text, to_jsonb(placed_at - '2024-01-01'), concat('in ', INTERVAL '1 year -90.5 seconds'),
  ARRAY[INTERVAL '3 days', NULL]::text FROM orders WHERE id = $1;
EXECUTE age (1);
SET IntervalStyle = iso_8601;
EXECUTE age (1);
EXECUTE age (2);
RESET IntervalStyle;
EXECUTE age (2);

-- Sizes and sessions
SELECT oid::regclass, reltuples, pg_total_relation_size(oid) > 0 AS has_bytes FROM pg_class WHERE relname IN ('User', 'orders') ORDER BY oid::regclass::text;
SET application_name = 'report';
BEGIN;
SELECT usename, datname, application_name, state, xact_start <= query_start AS is_ordered, substr(query, 1, 30) FROM pg_stat_activity WHERE pid = pg_backend_pid();
COMMIT;
SELECT id, current_user FROM sales.orders WHERE session_user = 'postgres' ORDER BY 1;

-- Equal names in two schemas, as SQLAlchemy writes them, and names that differ in case
SELECT public.orders.id, sales.orders.* FROM public.orders JOIN sales.orders ON public.orders.id = sales.orders.id;
SELECT id FROM public.orders WHERE EXISTS (SELECT FROM sales.orders WHERE sales.orders.id = public.orders.id);
SELECT id, (SELECT count(*) FROM (SELECT id AS "Id", user_id FROM orders) o WHERE user_id = id) FROM "User" ORDER BY 1;
SELECT -id AS "ID" FROM "User" ORDER BY id;
SELECT n, count(*) FROM (SELECT prefs -> 'n' FROM "User" UNION ALL SELECT '9.0') s (n) GROUP BY 1 ORDER BY 1;
SELECT id FROM "User" WHERE 'ADMIN'::"Role" > role ORDER BY 1;
SELECT 'paid'::state > 'cancelled'::state AS is_later, 'USER'::"Role" AS role;

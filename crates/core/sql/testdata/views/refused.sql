-- Views over the inputs of tables.sql that are refused, each with a part of the message.
SELECT (SELECT max(a.k) FROM b) FROM a -- only an enclosing query's columns
SELECT (SELECT max((SELECT n FROM c WHERE c.id = a.k)) FROM b) FROM a -- only an enclosing query's columns
SELECT (SELECT count(*) FROM b FULL JOIN c ON b.k = c.k AND c.n = a.n WHERE b.k = a.k) FROM a -- FULL JOIN
SELECT (SELECT sum(b.n * a.n) FROM b WHERE b.k = a.k) FROM a GROUP BY k -- must be in GROUP BY
WITH w AS (SELECT n FROM b WHERE b.k = a.k) SELECT (SELECT max(n) FROM w) FROM a -- no relation A
SELECT x.n FROM a, (SELECT n FROM b WHERE b.k = a.k) x -- no relation A
(SELECT FROM a) -- without columns
SELECT a FROM a -- whole row
SELECT count(DISTINCT a.*) FROM a -- whole row
SELECT to_jsonb(m / 3)::text FROM a -- no fixed scale
SELECT list ->> 0 FROM (SELECT jsonb_agg(m / 3) AS list FROM a) x -- no fixed scale
SELECT coalesce(m, 0)::text FROM a GROUP BY coalesce(m, 0) -- no fixed scale
SELECT to_char(h, 'YYYY') FROM a -- TO_CHAR for (TIME
SELECT id FROM a ORDER BY k OFFSET 1 FETCH FIRST 2 ROWS WITH TIES -- OFFSET together with WITH TIES
SELECT generate_series(1, unnest(ARRAY[k])) FROM a -- inside another one
SELECT unnest(ARRAY[k]), unnest(ARRAY[n, 1]) FROM a GROUP BY 1, n -- must be in GROUP BY
SELECT ROW(k, s)::public.pair FROM a -- CREATE TYPE PAIR AS STRUCT
SELECT s::"char" FROM a -- a cast to "char"
SELECT id FROM a WHERE d < 'now'::date -- not a valid DATE

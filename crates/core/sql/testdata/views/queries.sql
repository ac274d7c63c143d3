-- Views that must equal PostgreSQL while the inputs of tables.sql change. Each line is one query.

-- Rows, duplicates and names
SELECT * FROM a
SELECT k, b FROM e WHERE NOT (n > 2)
SELECT k + 1, n::text, upper(s), CASE WHEN b THEN 1 END, 1::bigint, trim(s), "m" AS "The Sum", NULL AS nothing FROM a ORDER BY f
SELECT x, y FROM a AS renamed (x, y)

-- Joins
SELECT a.s, sum(b.m) AS total FROM a LEFT JOIN b ON b.k = a.id GROUP BY a.s
SELECT a.id, b.id AS other FROM a JOIN b ON a.k = b.k AND a.b = b.b
SELECT x.id, y.s FROM a x LEFT JOIN a y ON x.k = y.k AND x.id < y.id
SELECT a.k, b.n FROM a FULL JOIN b ON a.k = b.n AND a.b AND b.m > 0
SELECT a.id, c.s FROM a RIGHT JOIN (b LEFT JOIN c ON b.k = c.id) ON a.s = b.s WHERE c.n IS NULL
SELECT a.id, c.s FROM a LEFT JOIN b JOIN c ON b.k = c.k ON a.t = b.t
SELECT * FROM (SELECT k, s FROM a) x FULL JOIN (SELECT n AS k, m FROM b) y USING (k) RIGHT JOIN (SELECT k, d FROM c) z USING (k)
SELECT a.id, c.m FROM a, c, b WHERE a.k = b.id AND b.n = c.id AND a.f < c.f
SELECT a.id, b.n FROM a, b WHERE (a.k = b.k AND a.b) OR (a.k = b.k AND b.n > 1)
SELECT a.id, x.one FROM a LEFT JOIN (SELECT k, 1 AS one FROM b) x ON a.m = x.k
SELECT e.s, a.t FROM e JOIN a ON e.f = a.f AND e.d <= a.t
SELECT a.id, round(100 * a.m / nullif(x.total, 0), 1) AS share FROM a CROSS JOIN (SELECT sum(m) AS total FROM a) x

-- Aggregates
SELECT count(*), sum(k), avg(m), min(s), max(t), bool_and(b), bool_or(b), every(k > 0) FROM a
SELECT b, count(n), sum(n), avg(k), sum(f) AS fs, avg(f) AS fa, avg(n) AS na, min(d), max(f), min(m) AS least FROM a GROUP BY 1
SELECT b, count(DISTINCT s), sum(DISTINCT m), avg(DISTINCT k) FILTER (WHERE n > 0), count(*) FILTER (WHERE f > 0) AS some FROM e GROUP BY b
SELECT b, string_agg(s, ', ' ORDER BY t DESC, id), string_agg(DISTINCT s, '' ORDER BY s DESC) AS once, string_agg(s, k::text ORDER BY s, k) AS varied FROM a GROUP BY b
SELECT k % 2 AS parity, sum(n) / count(*) AS mean FROM a GROUP BY parity HAVING count(*) > 1
SELECT a.id, a.s, coalesce(sum(b.m), 0) FROM a LEFT JOIN b ON a.id = b.k GROUP BY a.id
SELECT c, count(*) FROM (SELECT count(*) AS c FROM e GROUP BY t) x GROUP BY c
SELECT date_trunc('month', t), extract(epoch FROM max(t) - min(t)) FROM a GROUP BY date_trunc('month', t)
SELECT 1 AS one FROM a HAVING count(*) < 5
SELECT 'all' AS label, count(*) FROM a GROUP BY 1
SELECT k / 2 AS k, count(*) FROM a GROUP BY k

-- DISTINCT, UNION and WITH
SELECT DISTINCT b, k / 2 AS half, 'x' AS label FROM a
SELECT k, s FROM a UNION SELECT m, 'x' FROM b UNION ALL SELECT NULL, s FROM e
(SELECT k FROM a ORDER BY k LIMIT 2) UNION ALL SELECT count(*) FROM a ORDER BY 1 DESC LIMIT 2
WITH x (key, total) AS (SELECT k, sum(m) FROM a GROUP BY k), a AS (SELECT * FROM x WHERE total > 0) SELECT x.key, a.total FROM x LEFT JOIN a ON a.key = x.key + 1

-- First rows
SELECT DISTINCT ON (k) k, t, id FROM a ORDER BY k, t DESC, id
SELECT DISTINCT ON (s) s, m FROM e ORDER BY s, m NULLS FIRST LIMIT 3
SELECT k FROM e ORDER BY k DESC NULLS LAST LIMIT 4 OFFSET 1
SELECT s, sum(m) FROM a GROUP BY s ORDER BY sum(m) DESC, s FETCH FIRST 2 ROWS ONLY
SELECT * FROM (SELECT b, id + 1 AS next, row_number() OVER (PARTITION BY b ORDER BY f, id) AS place FROM a) x WHERE place < 3 AND next > 2
SELECT a.id, x.c FROM a LEFT JOIN (SELECT k, count(*) AS c, row_number() OVER (PARTITION BY k ORDER BY count(*) DESC) AS place FROM e GROUP BY k, s) x ON x.k = a.k AND x.place = 1

-- Subqueries
SELECT id FROM a WHERE k IN (SELECT n FROM b) AND 2 IN (SELECT k FROM c)
SELECT id FROM a WHERE k NOT IN (SELECT n FROM b WHERE b)
SELECT id, k IN (SELECT n FROM b WHERE b.s = a.s AND b.id <> a.id) AS found FROM a
SELECT id FROM a WHERE EXISTS (SELECT * FROM b WHERE b.k = a.k AND b.m > a.m) OR NOT EXISTS (SELECT 1 FROM c WHERE c.k = 1)
SELECT id FROM a WHERE m > (SELECT avg(m) FROM a)
SELECT id, (SELECT count(*) + a.n FROM b WHERE b.k = a.k) AS c, (SELECT max(t) FROM e WHERE e.k + 1 = a.id) FROM a
SELECT id, (SELECT count(*) FROM b WHERE b.k = a.k AND (b.n < a.n OR a.n IS NULL)) FROM a
SELECT id, (SELECT s FROM b WHERE b.id = a.k), (SELECT 1 FROM c WHERE c.id = 2) AS one FROM a
SELECT id, (SELECT b.id FROM b WHERE b.b = a.b AND b.t <= a.t ORDER BY b.t DESC, b.id LIMIT 1) AS latest FROM a
SELECT k, sum((SELECT count(*) FROM c WHERE c.k = a.n)) FROM a GROUP BY k HAVING count(*) >= (SELECT count(*) FROM b WHERE b.k = a.k)
SELECT id FROM a WHERE n = ANY (SELECT count(*) FROM e WHERE e.b = a.b GROUP BY e.s)
SELECT id FROM a WHERE k IN (SELECT DISTINCT k FROM b WHERE b.b = a.b AND n >= (SELECT min(n) FROM c WHERE c.k = b.k))
SELECT id, (SELECT max(c) FROM (SELECT count(*) AS c FROM b GROUP BY k) x), (SELECT DISTINCT 1 FROM c WHERE k = 1) AS one FROM a

-- Queries that fail for some inputs
SELECT id, 6 / k AS quotient FROM a
SELECT id, (SELECT s FROM b WHERE b.k = a.id AND b.b) FROM a
SELECT b, 6 / (count(*) - 2) AS quotient FROM a GROUP BY b

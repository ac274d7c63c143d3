-- Expressions that streams.rs compares with PostgreSQL. $1 and $2 stand for columns of each type.
-- With ≈ the last digits may differ. An expression that the planner refuses for a type is skipped.
$1 + $2
$1 - $2
$1 * $2
$1 / $2
$1 % $2
-$1
$1 * 100
$1 / 3.0
$1 * 1e-1
$1 = $2
$1 <> $2
$1 < $2
NOT $1 >= $2
$1 IS DISTINCT FROM $2
$1 BETWEEN $2 AND 7
$1 NOT BETWEEN 1 AND $2
i1 IN (1, 7, i2)
i1 NOT IN (1, 7)
i1 NOT IN (1, NULL)
b1 AND NOT b2 OR i1 > 0
CASE WHEN NOT i1 > i2 THEN i1 ELSE 10 / i2 END
coalesce(i1, 10 / i2)
nullif(i1, i2)
greatest($1, $2)
CAST($1 AS INT)
CAST($1 AS BIGINT)
CAST($1 AS DOUBLE PRECISION)
CAST($1 AS DECIMAL(8, 2))
CAST(CASE WHEN f1 < 1e308 THEN f1 END AS DECIMAL(8, 2))
CAST($1 AS BOOLEAN)
CAST($1 AS TEXT)
round(CAST(m1 AS DOUBLE PRECISION)::numeric, 2)
m1::numeric
(CAST(ARRAY[m1, m2] AS ARRAY<INT>))[2]
(ARRAY[i1, 5])[i2]
abs($1)
ceil($1)
floor($1)
sign($1)
trunc($1)
round($1)
round($1 * 100) / 100
round(m1, 1)
round(n1, -1)
round(m1, i1 % 4)
trunc(m1, 2)
≈sqrt($1)
≈ln($1)
≈log($1)
≈log(2, m1)
≈exp(f1)
≈power($1, 2)
≈asin($1)
s1 || s2
s1 || $2
concat(s1, s2)
length(s1)
upper(s1)
lower(s1)
initcap(s1)
trim(s1)
substring(s1, i1 % 9)
substring(s1, i1 % 9, i2 % 9)
left(s1, i1 % 9)
right(s1, i1 % 9)
lpad(s1, i1 % 9, s2)
rpad(s1, i1 % 9, s2)
replace(s1, s2, 'x')
split_part(s1, ' ', i1 % 3)
regexp_replace(s1, '([a-z])', '<\1>')
regexp_replace(s1, '[a-z]', 'x', 'g')
md5(s1)
strpos(s1, s2)
s1 LIKE 'a\_b%'
s1 NOT LIKE s2
s1 ILIKE 'A%'
EXTRACT(EPOCH FROM t1) / 3600
ceil(EXTRACT(MONTH FROM t1) / 3)
EXTRACT(SECOND FROM t1)
EXTRACT(WEEK FROM d1)
date_part('dow', t1)
date_trunc('month', t1)
t1 + INTERVAL '1 month'
d1 - d2
d1 + i2 % 999
EXTRACT(EPOCH FROM t1 - t2) / 60

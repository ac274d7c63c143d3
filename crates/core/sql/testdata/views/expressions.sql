-- Expressions that a view must refuse, or compute as PostgreSQL does. $1 and $2 stand for a column of
-- each type. After a tilde, the view may report rows that PostgreSQL can compute.
$1
$1 = $2
$1 <> $2
$1 < $2
$1 <= $2
$1 > $2
$1 >= $2
$1 IS DISTINCT FROM $2
$1 IS NOT DISTINCT FROM NULL
$1 IS NOT NULL
$1 IS TRUE
$1 IS NOT FALSE
$1 AND $2
$1 OR NOT $2
$1 IN ($2, NULL)
$1 NOT IN (1, 2.5, 7)
$1 <> ALL (ARRAY['a'::text, ''::text])
($1)::text = ANY ((ARRAY['a'::character varying, '1'::character varying])::text[])
$1 NOT BETWEEN -2 AND $2
$1 > '1'
$1 = '2.504'
$1 >= '2024-02-29 12:00:00.000001'
$1 + $2
$1 - $2
$1 * $2
$1 / $2
$1 % $2
mod($1, 3)
-$1
$1 * '2' + 1e2
$1 / 3.0 * 3 = $1
~round($1 / 3e45 * 3e45, 2)
2 + 3 * -$1 % 5 - 1 < 0 IS NULL
coalesce($1, $2)
coalesce(1, 1 / $1)
nullif($1, $2)
greatest($1, $2)
least($1, $2, NULL)
CASE $1 WHEN 1 THEN 'one' WHEN NULL THEN 'null' ELSE 'other' END
CASE WHEN $1 <> 0 THEN 10 / $1 ELSE 0.5 END
$1::boolean
$1::int
CAST($1 AS bigint)
$1::double precision
~$1::numeric
~$1::numeric(5, 1)
$1::text
$1::varchar(2)
$1::date
date($1)
~$1::time
$1::timestamp
$1::timestamp with time zone
abs($1)
sign($1)
ceil($1)
ceiling($1)
floor($1)
round($1)
round($1, 1)
round($1, -1)
round($1 / 7, 3)::text
round($1 * 100) / 100
trunc($1)
trunc($1, 1)
sqrt($1)
$1 || $2
'n' || $1 + 1
concat($1, NULL, 1.50)
concat_ws($1, $2, 'x')
$1 LIKE $2
$1 NOT LIKE 'a\_b%'
$1 ILIKE '%É_%'
$1 ~~ '_'
lower($1)
upper($1)
initcap($1)
length($1) + char_length($1) + character_length($1)
md5($1)
trim($1)
btrim($1, $2)
trim(LEADING 'a ' FROM $1)
rtrim($1)
lpad($1, $2 % 9)
rpad($1, 7, $2)
left($1, $2)
right($1, $2)
substr($1, $2)
substring($1 FROM $2 FOR 3)
substring($1 FOR $2)
position($1 IN $2)
strpos($1, 'b')
starts_with($1, $2)
replace($1, $2, '-')
split_part($1, ' ', $2)
split_part($1, $2, -1)
$1 + INTERVAL '1 year 1 mon -2 days 01:30:00.5'
$1 - INTERVAL '1' MONTH
'90 minutes'::interval + $1
$1 - DATE '2024-01-01'
date_trunc('year', $1)
date_trunc('quarter', $1)
date_trunc('Month', $1)
date_trunc('week', $1)
date_trunc('day', $1)
date_trunc('hour', $1)
date_trunc('minute', $1)
date_trunc('second', $1)
date_trunc('milliseconds', $1)
concat_ws(' ', extract(year FROM $1), extract(quarter FROM $1), extract(month FROM $1), extract(day FROM $1), extract(doy FROM $1))
concat_ws(' ', extract(isoyear FROM $1), extract(week FROM $1), extract(dow FROM $1), extract(isodow FROM $1))
concat_ws(' ', extract(hour FROM $1), extract(minute FROM $1), extract(second FROM $1))
extract(epoch FROM $1)::text
extract(epoch FROM $1 - $2) / 3600
ceil(extract(month FROM $1) / 3)
date_part('hour', $1)
date_part('epoch', $1)
to_char($1, 'YYYY-MM-DD"T"HH24:MI:SS.MS US, IYYY IW Q DDD yy hh12 HH am PM')
to_char($1, 'Month MONTH month Mon MON mon Day DAY day Dy DY dy FMMonth FMDay FMDD FMMM FMYYYY FMHH FMMI FMMS yyyymmdd')

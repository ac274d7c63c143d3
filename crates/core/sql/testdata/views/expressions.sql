-- Expressions that a view must refuse, or compute as PostgreSQL does. $1 and $2 stand for a column of
-- each type. After a tilde, the view may report rows that PostgreSQL can compute. After ≈, the last
-- digits may differ.
$1
ARRAY[$1 = $2, $1 <> $2, $1 < $2, $1 <= $2, $1 > $2, $1 >= $2, $1 IS DISTINCT FROM $2]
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
CASE WHEN b1 THEN s1::bpchar ELSE $2 END
CASE WHEN $1 <> 0 THEN 10 / $1 ELSE 0.5 END
$1::boolean
$1::int
CAST($1 AS bigint)
$1::double precision
~$1::numeric
~$1::numeric(5, 1)
$1::text
$1::varchar(2)
concat($1::char(5), CAST(s2 AS character))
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
concat(lower(s1 COLLATE "C"), upper(s1 COLLATE "C"))
concat(lower(s1 COLLATE "tr-x-icu"), upper(s1 COLLATE "tr-x-icu"))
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
to_char(t1, 'D ID WW')
concat_ws(' ', extract(century FROM t1), extract(decade FROM d1), extract(milliseconds FROM t1), extract(microseconds FROM c1))

-- Casts and constants
$1::smallint
$1::real
concat_ws('|', m1 * m2, m1 + i1, m1 % 2, round(m1 / 3, 1) * 1.0, -m1)
+$1
(f1 / 1e5)::text || ' ' || (f1 * 1e6)::text
(s1 || '  ')::bpchar = 'a'::bpchar
upper(md5(s1))::uuid::text
d1 BETWEEN '20210103' AND '2024/2/29' AND d1 < 'infinity' AND t1 > '-infinity' AND t1 > 'epoch'
t1 = '2024-02-29 13:30:00+01:30'::timestamp with time zone
TIMESTAMP WITHOUT TIME ZONE '2024-02-29 9:00+02'::text || TIMESTAMPTZ '2024-02-29 12:00 UTC'
concat(i1 ISNULL, i1 NOTNULL, b1 IS NOT UNKNOWN)
concat((i1, b1) IN ((0, true), (1, NULL)), (i1, b1) <> (0, b2))

-- Powers, logarithms and trigonometry
~≈power($1, $2)
m1 ^ 2 + 2.0 ^ -2 + pow(-1.5, 21) + power(4.0, 0.5)
-i1 ^ 2
~≈exp($1)
≈ln($1)
≈log($1)
≈log(m1, n2)
floor(log10(1000.0)) + floor(log(2, 8)) + floor(log(1000))
≈cbrt(f1)
≈sin($1)
≈cos(f1) + tan(f1)
≈asin(f1) + 2 * acos(f1)
≈atan(f1) + atan2(f1, f2)
radians(f1) + degrees(f2) + pi()
div($1, m2)
width_bucket(m1, -1, m2, 4)
~to_char($1, '999,999.99')
~concat_ws('|', to_char(m1, 'FM$999,990.00'), to_char(m1, 'FM99999.99'), to_char(m1, '00,000'), to_char(m1, 'FM99G099D09%'), to_char(m1, '$99999'))

-- Text and regular expressions
concat_ws('|', reverse($1), repeat($1, 2), translate($1, 'abé', 'X'), ascii($1), octet_length($1))
chr($1)
format('%s%% of %s', $1, i2)
concat(s1 LIKE ANY (ARRAY['a%', '%0']), s1 NOT ILIKE ALL (ARRAY['A%', s2]))
$1 ~ s2
concat(s1 ~ '^\s*-?\d+\s*$', s1 !~ '[[:alpha:]]{3}', s1 ~* '^é\w+\y', s1 !~* '[^]A-C_-]', s1 ~ '\m[[:upper:]][[:lower:]]+\M', s1 ~ '\A[[:xdigit:]]+\Z')
concat(s1 SIMILAR TO '%(b|f)_', s1 NOT SIMILAR TO '[0-9]+.%')
regexp_replace(s1, '[^[:alnum:]]+', '-', 'g') || regexp_replace(s1, '(\d)(\d)?', '<\2\1\&\\\x>') || regexp_replace(s1, 'B*', '.', 'gi')
regexp_match($1, '(\d+)-(\d+)(x)?')
concat_ws('|', substring(s1 FROM '2|20|202'), substring(s1, '-(.*?)\D'), substring(s1, 'a?(?:a_)?'), substring(s1, '(a|a_b)'))
to_jsonb(regexp_split_to_array(s1, '[\s_]*'))::text || to_jsonb(regexp_split_to_array(s1, '[ -]'))::text
concat(s1 LIKE 'a!_%' ESCAPE '!', s1 COLLATE "C" < 'b', md5(E'\n\t\\'))

-- Intervals and time zones
~$1::interval
concat_ws('|', 'P1Y2M-3DT4H5M-6.000007S'::interval, 'P2W'::interval, 'PT1.5M'::interval)
concat_ws('|', '1.5 hours'::interval, '1.25 years 1.5 mons 0.5w'::interval, '-1 day +100:00:00.5'::interval, '2d 3min ago'::interval, '3 mons'::interval month, INTERVAL '0')
concat(t1 - t2 > '1 day', INTERVAL '1 day' = '24 hours', (i1 % 40 || ' days')::interval < '1 mon')
$1 + '1 day'
concat_ws('|', make_interval(1, days => i1 % 99, secs => m1), justify_hours(age(t1, d1) * 2.5 - '1 day'), justify_interval(t1 - t2 + '1 mon'))
age($1, t2)
concat_ws(' ', extract(year FROM age(t1, d2)), extract(month FROM age(t1, d2)), extract(days FROM t1 - t2))
(t1::timestamp AT TIME ZONE 'America/New_York')::text || t1::timestamptz AT TIME ZONE 'Asia/Kathmandu'
($1 AT TIME ZONE 'CET')::text
$1 AT TIME ZONE 'UTC'
concat(timezone('europe/berlin', TIMESTAMP '2024-03-31 02:30'), timezone('Europe/Berlin', TIMESTAMP '2024-10-27 02:30'))
concat(date_trunc('month', d1), d1 + INTERVAL '1 hour', d1 + c1)
date_bin('15 minutes', $1, '2001-01-01 00:02')
make_date(2024, i1, 29)
~to_timestamp($1)
~to_date(s1, 'YYYY-MM-DD')
to_timestamp(to_char(t1, 'DD/MM/YYYY"T"HH24MISS'), 'dd/mm/yyyy"T"HH24MISS')

-- Arrays and JSON
(ARRAY[$1, NULL])[i2]
(ARRAY[1, 2, 3])[$1]
array_to_string(ARRAY[$1, NULL, $1], ',')
string_to_array(s1, s2)
concat_ws('|', cardinality(string_to_array(s1, ' ')), array_length(string_to_array(s1, ' '), 1))
concat_ws('|', s1 = ANY ('{a," a b ",NULL}'), i1 <> ALL ('{1, 7}'::int[]), 'a' = ANY (string_to_array(s1, ' ')), i1 = ANY (ARRAY[]::int[]))
$1::jsonb
to_jsonb($1)::text
jsonb_build_object('long', m1, s1, jsonb_build_array(b1, NULL, ARRAY[i1]), 'a', '{"b":1.50, "a":[1e2,"\u00e9\n"]}'::jsonb)::text
concat_ws('|', '[1,"x",null,{"a":2}]'::jsonb ->> i1, '{"a":{"b":[3,4]}}'::jsonb -> (s1), '{"a":[3,4]}'::jsonb #>> ARRAY['a', s1], to_jsonb(b1) -> 0)
concat_ws('|', to_jsonb(m1)::int, to_jsonb(b1)::boolean, jsonb_array_length('[1,2]'), jsonb_extract_path_text('{"a":"x"}', s1))
concat('{"a":[1,{"b":2.0}],"c":1}'::jsonb @> jsonb_build_object('a', jsonb_build_array(i1, '{"b":2}'::jsonb)), '[1,[2]]'::jsonb @> to_jsonb(i1), '{"a":1}'::jsonb ? s1, '["a",1]'::jsonb ? s1)
concat(ARRAY[s1, 'a'] @> ARRAY[s2], ARRAY[i1] && '{1,NULL}', ARRAY[i1] @> '{}')
concat_ws('|', ARRAY[i1] <@ ARRAY[1, 7], string_to_array(s1, ' ') <> '{}', ARRAY[i1, NULL] = ARRAY[i2, NULL], to_jsonb(m1) <@ '[1]'::jsonb)
concat_ws('|', array_position(ARRAY[$1, NULL], NULL), cardinality(array_remove(ARRAY[$1, NULL, $1], NULL)))
concat_ws('|', array_position(ARRAY['a', '1'], s1), to_jsonb(array_remove(ARRAY[i1, 1, NULL], n2)), array_remove(string_to_array(s1, ' '), '') IS NULL)
concat_ws('|', jsonb_typeof(to_jsonb($1)), json_typeof('[{},[],null]'::json -> (i2)))
concat(jsonb_build_object('a', m1) = '{"a":1.0}', to_jsonb(i1) IN ('250.00', '0.0'), to_jsonb(s1) <> '"1"'::jsonb)
concat_ws('|', to_jsonb(ARRAY[$1] || $1), to_jsonb($1 || ARRAY[$1, NULL]))
concat_ws('|', array_to_json(ARRAY[i1] || ARRAY[n2] || '{5}')::jsonb, to_jsonb(array_append(string_to_array(s1, ' '), 'x')), to_jsonb(array_prepend(i1, ARRAY[1])), array_upper(array_cat(string_to_array(s1, ' '), NULL), 1))
concat_ws('|', to_jsonb((ARRAY[1, 2, 3])[i1:i2]), to_jsonb((ARRAY[1, 2, 3])[:i1]), to_jsonb((string_to_array(s1, ' '))[2:]))
concat_ws('|', '{"a":1,"bb":2}' || jsonb_build_object('a', s1, 'c', i1), to_jsonb(i1) || '[1]', to_jsonb(s1) || '{}', '{"a":1,"1":2}'::jsonb - s1, '["a",1,"a"]'::jsonb - s1)
to_jsonb(ARRAY[s1]) - $1
concat_ws('|', encode(s1::bytea, 'hex'), y1 = '\x00 0000', y1 IN ('', '\377\377\377'), y1 = ANY ('{"\\xFFffFF",NULL}'::bytea[]), encode('a\\\001é', 'hex'))
encode(('\x' || s1)::bytea, 'hex')
concat(jsonb_strip_nulls(jsonb_build_object('a', b1, 'b', '[null,{"c":null}]'::jsonb)), jsonb_extract_path('{"a":["x"]}', s1, '0'))

-- The trailing zeros of decimals
concat_ws('|', coalesce(m1, 0), CASE WHEN b1 THEN 3.0 WHEN b2 THEN m1 END, jsonb_build_array(coalesce(m1, i2, 3.0), m1::numeric(50, 30), ARRAY[m1::numeric(50, 30)]))
(jsonb_build_object('half', m1 / 2) ->> 'half')::numeric

-- Rows, periods and bits
ARRAY[(b1, $1) < (b2, $1), ($1, i1) <= ($1, i2), ROW(b1, s1) > ROW(b2, s2), (b1, i1) >= (b2, i2)]
($1, $2) OVERLAPS (t2, d2)
(c1, c2) OVERLAPS (TIME '12:30', INTERVAL '1 hour')
$1 & $2 | 8
10 * num_nulls($1, b2) + num_nonnulls($1, NULL, s2)
make_time(i1, 7, $1)
make_timestamp(2024, 2, 29, 23, i1, m1)
to_char(c1, 'HH24:MI:SS.US FMHH12 AM')
$1 << i2
$1 >> i2
date_trunc('day', $1::timestamptz, 'America/New_York')
date_trunc('hour', t1::timestamptz, 'Asia/Kathmandu')
date_trunc('quarter', age(t1, d2))
date_trunc('day', age(t1, d2))
date_trunc('minute', age(t1, t2))
greatest(interval '1 month', interval '30 days', age(t1, d2))
least(interval '30 days', age(t1, d2), interval '1 month')
greatest('a'::char(3), s1::bpchar, 'a'::char(1))
m1::real IN (0.05, 19.99, i2)
m1::real IN (0.05)
m1::real = ANY (ARRAY[0.05, 19.99])
$1::timestamp(0) without time zone
$1::timestamp(3) with time zone
$1::timestamp(6) without time zone
~to_char(m1::real, '999,990.00')
~to_char(f1::real, 'FM9999999999')
"position"(s1, s2)
i1 OPERATOR(pg_catalog.+) i2 OPERATOR(pg_catalog.>) 2
ARRAY[$1 < ANY (ARRAY[$2, NULL]), $1 >= ALL (ARRAY[$2, $1]), $1 = ALL (ARRAY[$2, $1])]
ARRAY[s1 ~ ANY (ARRAY['^a', '1$']), s1 !~* ALL (ARRAY['B', 'X'])]
ARRAY[ARRAY[d1] = ARRAY[d2], ARRAY[b1] <> ARRAY[b2]]
ARRAY[array_lower(string_to_array(s1, '_'), 1), array_lower(ARRAY[i1], 2)]
ARRAY['{"a": 1, "1": 2}'::jsonb ?| ARRAY[s1, s2], '["a", "1"]'::jsonb ?& ARRAY[s1, s2]]
'{"a": 1}'::jsonb -> t.s1
coalesce(y1, NULL::bytea)
nullif(s1::char(5), s2::text)
nullif(lower(s1), s2::char(5))
nullif(s1::char(5), s2::varchar)
ARRAY[ARRAY[i1, i2] < ARRAY[i2], ARRAY[s1, s2] >= ARRAY[s2, s1], ARRAY[m1] <= ARRAY[m2, m1]]
ARRAY[ARRAY[f1] > ARRAY[f2], ARRAY[d1, d2] < ARRAY[d2, d1], ARRAY[b1] < ARRAY[b2], ARRAY[c1] > ARRAY[c2]]
ARRAY[ARRAY[f1] = ARRAY[f2], ARRAY[m1] <> ARRAY[m2], ARRAY[t1] = ARRAY[t2], ARRAY[t1] < ARRAY[t2]]
ARRAY[s1::char(5) = (s1 || ' '), (s1 || ' ')::varchar = s1::char(5), s1::char(5) < (s1 || ' ')::text]
ARRAY[s1::char(5) IN (s1 || ' ', s2 || ''), (s1 || ' ') BETWEEN s1::char(5) AND s1::char(6)]
concat(s1 ~ similar_to_escape('%(b|f)_'::"text"), s1 !~ similar_escape('[0-9]+.%'::text, NULL::text))
"overlaps"(t1, t2, d1, d2)
concat(("s1")::"bpchar", ("i1")::"text", '{a}'::"text"[] @> ARRAY[s1::text], ("t1")::"date", '[1]'::"jsonb")
concat(text(i1), int4(b1), int8(i1), float8(m1), text(b1), text(s1::bpchar))
(ARRAY[s1, 'abc'])::character varying(2)[] || '{}'::character varying(1)[]
coalesce((ARRAY[i1, m1]::numeric[])[2], ('{}'::numeric[])[1], (ARRAY[]::smallint[])[1])
ARRAY[$1, NULL]::text
ARRAY[s1, 'Null', '"\', '{}']::text
concat(encode(y1, 'hex'), encode(y2, 'base64'))
array_remove(ARRAY[t1::timestamptz, t2], t2::timestamptz)::text
cardinality(array_remove(ARRAY[to_jsonb(i1), 'null'], NULL::jsonb))

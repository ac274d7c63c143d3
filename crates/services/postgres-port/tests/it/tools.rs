//! The statements with which frameworks and BI tools start, and read keys and indexes.

use headwater_postgres_port::{Column, Command, Format, Query, Settings, Type, state, write_row};

use super::grammar::answer;

#[test]
fn the_queries_of_tools_find_keys_and_indexes() {
    #[rustfmt::skip]
    const CASES: &[(&str, &str)] = &[
        ("SELECT count(*) > 20 AS many FROM pg_type t WHERE t.typinput = 'array_in(cstring,oid,integer)'::regprocedure", "many | t"),
        ("SELECT a.attname FROM (SELECT indrelid, indkey, generate_subscripts(indkey, 1) idx FROM pg_index \
          WHERE indrelid = '\"orders\"'::regclass AND indisprimary) i \
          JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[i.idx] ORDER BY i.idx", "attname | id"),
        ("SELECT indkey, indkey[0] AS first, indoption::text, array_lower(indkey, 1) AS low, 2 = ANY (indkey) AS has \
          FROM pg_index WHERE NOT indisprimary", "indkey,first,indoption,low,has | 2 1,2,3 0,0,t"),
        ("SELECT k, o, n FROM pg_index, unnest(indkey, indoption) WITH ORDINALITY u(k, o, n) WHERE NOT indisprimary", "k,o,n | 2,3,1 | 1,0,2"),
        ("SELECT DISTINCT ON (k.i) k.i, opcdefault FROM pg_index \
          CROSS JOIN LATERAL (SELECT unnest(indkey), generate_subscripts(indkey, 1) + 1) k(attnum, i) \
          JOIN pg_opclass c ON c.oid = ANY (indclass)", "i,opcdefault | 1,t | 2,t"),
        ("SELECT DISTINCT ON (relkind) relname FROM pg_class WHERE relnamespace = 2200 ORDER BY relkind, relname DESC", "relname | orders_pkey | orders"),
        ("SELECT '\"pg_catalog\".\"int4\"'::regtype AS a, 'trigger'::regtype AS b", "a,b | integer,trigger"),
        ("SELECT indexrelname AS name, conname IS NULL AS is_plain FROM pg_stat_user_indexes \
          LEFT JOIN pg_constraint ON conindid = indexrelid GROUP BY name, is_plain ORDER BY 1", "name,is_plain | by_note,t | orders_pkey,f"),
        ("SELECT indexdef FROM pg_indexes ORDER BY indexname", "indexdef \
          | CREATE INDEX by_note ON public.orders USING btree (note DESC, id) \
          | CREATE UNIQUE INDEX orders_pkey ON public.orders USING btree (id)"),
        ("SELECT conname, conkey, pg_get_constraintdef(oid) AS def, pg_get_indexdef(conindid, 1, true) AS col \
          FROM pg_constraint WHERE contype = 'p'::char", "conname,conkey,def,col | orders_pkey,{1},PRIMARY KEY (id),id"),
        ("SELECT column_name, is_nullable FROM information_schema.columns WHERE table_schema = 'public'", "column_name,is_nullable | id,NO | note,YES"),
        ("SELECT constraint_type, k.column_name FROM information_schema.table_constraints \
          JOIN information_schema.key_column_usage k USING (constraint_name)", "constraint_type,column_name | PRIMARY KEY,id"),
        ("SELECT relname, relkind, relhasindex, tableoid FROM pg_class WHERE relnamespace = 2200 ORDER BY 1",
         "relname,relkind,relhasindex,tableoid | Odd name,r,f,1259 | by_note,i,f,1259 | orders,r,t,1259 | orders_pkey,i,f,1259"),
        ("SELECT c.relname FROM pg_class c JOIN pg_stat_user_tables s ON s.relid = c.oid ORDER BY 1", "relname | Odd name | orders"),
        ("SELECT string_agg(word, ',') AS w FROM pg_catalog.pg_get_keywords() WHERE word <> ALL ('{when}'::text[]) AND word > 'w'", "w | where,window,with"),
        ("SELECT format('%I.%I %s%L %L %%', 'a', 'B', NULL, 'it''s', NULL) AS f, parse_ident('A.\"B c\"') AS p, user", "f,p,user | a.\"B\" 'it''s' NULL %,{a,\"B c\"},ann"),
        ("SELECT typname[0] = '_' AS a, array_remove(ARRAY['x', 'y'], 'x') AS r, acldefault('n', 10) AS d, \
          ARRAY(SELECT option_value FROM pg_options_to_table(ARRAY['k=v=w'])) AS o FROM pg_type WHERE oid = 1007",
         "a,r,d,o | t,{y},{headwater=UC/headwater},{v=w}"),
    ];
    for (text, expected) in CASES {
        assert_eq!(answer(text), *expected, "{text}");
    }
}

#[test]
fn a_setting_is_accepted_unless_it_would_change_a_result() {
    let mut settings = Settings::default();
    for (name, value) in
        [("synchronize_seqscans", "off"), ("enable_seqscan", "off"), ("App.Id", "7")]
    {
        settings.set(name, Some(value), false).unwrap();
        assert_eq!(settings.get(name).unwrap().1, value);
    }

    for (name, value, expected) in [
        ("bytea_output", "escape", state::FEATURE_NOT_SUPPORTED),
        ("intervalstyle", "sql_standard", state::FEATURE_NOT_SUPPORTED),
        ("no_such_setting", "on", state::UNDEFINED_OBJECT),
        ("ksql.dialect", "ksqldb", state::UNDEFINED_OBJECT),
    ] {
        assert_eq!(settings.set(name, Some(value), false).unwrap_err().state, expected, "{name}");
    }
}

#[test]
fn intervals_have_the_style_of_the_session() {
    let mut settings = Settings::default();
    settings.set("intervalstyle", Some("ISO_8601"), false).unwrap();
    let mut columns = [Column::new("i", Type::INTERVAL)];
    columns[0].follow(&settings);

    for (interval, expected) in [
        ("00:00:00", "PT0S"),
        ("1 year 2 mons -3 days +04:05:06.5", "P1Y2M-3DT4H5M6.5S"),
        ("-00:00:01.25", "PT-1.25S"),
        ("-1 years -2 mons +100:00:00", "P-1Y-2MT100H"),
        ("-01:01:00", "PT-1H-1M"),
        ("3 days", "P3D"),
    ] {
        let mut field = Vec::new();
        write_row(&[interval.into()], &columns, &[Format::Text], "UTC", &mut field).unwrap();
        assert_eq!(String::from_utf8_lossy(&field[4..]), expected);
    }
}

#[test]
fn explain_takes_the_options_that_do_not_run_the_query() {
    for text in
        ["EXPLAIN (COSTS off, FORMAT text, ANALYZE false) SELECT 1", "EXPLAIN VERBOSE SELECT 1"]
    {
        let command = Command::parse(text).unwrap().0;
        assert!(matches!(&command, Command::Query(Query::Explain(it)) if it == "EXPLAIN SELECT 1"));
    }
    for text in
        ["EXPLAIN (ANALYZE) SELECT 1", "EXPLAIN ANALYZE SELECT 1", "EXPLAIN (FORMAT json) SELECT 1"]
    {
        assert_eq!(Command::parse(text).unwrap_err().state, state::FEATURE_NOT_SUPPORTED, "{text}");
    }
}

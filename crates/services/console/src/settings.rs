//! The console's settings.

use headwater_host::definition::{Definition, NULL, boolean, int, is, list, long, password, text};

#[rustfmt::skip]
pub(crate) const ROWS: &[Definition] = &[
    text("cluster.name", is("local")).doc("The name that the pages show."),
    boolean("read.only", is("false")).doc("Whether every change is refused."),
    text("schema.registry.url", NULL).doc("The Schema Registry. By default the one that runs beside the console."),
    password("schema.registry.basic.auth.user.info", NULL).doc("USER:PASSWORD for that registry. By default the caller's credentials."),
    text("sql.url", NULL).doc("The SQL service. By default the one that runs beside the console."),
    text("connect.url", NULL).doc("An existing Kafka Connect cluster. By default the worker that runs beside the console."),
    password("connect.basic.auth.user.info", NULL).doc("USER:PASSWORD for that cluster."),
    list("metrics.urls", is("")).doc("The metrics endpoints of nodes on other machines, such as http://host:9404."),
    password("metrics.token", NULL).doc("Their headwater.metrics.token."),
    int("max.scans", is("8")).at_least(1.0).doc("The most pages of records that are read at a time."),
    int("max.searches", is("2")).at_least(1.0).doc("The most searches and downloads at a time."),
    int("max.tails", is("32")).at_least(1.0).doc("The most live tails."),
    long("scan.max.bytes", is("1073741824")).at_least(1.0).doc("The bytes after which a scan pauses."),
    int("scan.max.ms", is("20000")).at_least(1.0).doc("The time after which a scan pauses."),
    int("history.interval.ms", is("10000")).at_least(0.0).doc("The time between samples; 0 turns the history off."),
    int("group.stuck.ms", is("60000")).at_least(1.0).doc("How long an offset must not move, while records wait, for its group to be stuck."),
];

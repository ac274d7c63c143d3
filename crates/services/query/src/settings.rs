//! The SQL service's settings. A setting that also exists in ksqlDB has the same name, without the
//! prefix `ksql.`.

use headwater_host::definition::{
    Check, Definition, NULL, boolean, int, is, long, password, short, text,
};

#[rustfmt::skip]
pub(crate) const ROWS: &[Definition] = &[
    text("service.id", is("default_")).doc("Servers with the same id share one catalog and its queries."),
    text("schema.registry.url", NULL).doc("The Schema Registry. By default the one that runs beside this service."),
    password("schema.registry.basic.auth.user.info", NULL).doc("USER:PASSWORD for that registry."),
    text("connect.url", NULL).doc("Kafka Connect's REST API. By default the one that runs beside this service."),
    text("logging.processing.topic.name", NULL).doc("The processing log. By default the service id followed by ksql_processing_log."),
    int("query.persistent.active.limit", is("100")).at_least(0.0).doc("The most persistent queries."),
    int("query.persistent.threads", NULL).between(1.0, 1024.0).doc("The threads that run all persistent queries of one server. By default one for each core, at most 12."),
    int("max.push.queries", is("32")).at_least(0.0).doc("The most push queries and PRINT statements at a time on one server."),
    int("max.subscriptions", is("512")).at_least(0.0).doc("The most subscriptions at a time on one server. Each over HTTP also counts against headwater.services.max.connections."),
    int("max.subscriptions.per.token", is("16")).at_least(1.0).doc("The most streams that one token of a subscription has at a time on one server."),
    int("max.history.queries", is("4")).at_least(1.0).doc("The most queries that scan topics at a time on one server."),
    long("query.max.bytes", is("268435456")).at_least(1.0).doc("The memory for the state and the sorted rows of one push or history query."),
    long("query.max.spill.bytes", is("4294967296")).at_least(0.0).doc("The temporary disk space for each table, and for the joins, groups and sorts, that do not fit into the memory of a push or history query."),
    long("query.copies.max.bytes", is("17179869184")).at_least(0.0).doc("The disk space for the local copies of a source's tables and views. With 0 there are none, and a SELECT reads each relation at a state of its own."),
    long("query.disk.reserve.bytes", NULL).at_least(0.0).doc("The space that copies and temporary files leave free on their file system. By default 1 GiB, or a tenth of a small file system."),
    long("query.state.wait.ms", is("10000")).at_least(0.0).doc("How long a SELECT waits for a state that all its relations of one source have."),
    long("query.build.wait.ms", is("600000")).at_least(0.0).doc("How long a SELECT waits for the first complete result of a view or source. At /query and /query-stream it waits at most 20 seconds."),
    long("query.subscribe.resume.ms", is("600000")).at_least(0.0).doc("How long a subscription can resume at a position after the next change."),
    int("query.subscribe.max.idle.ms", is("60000")).at_least(1.0).doc("How long a client may leave its subscription unread."),
    text("query.push.tombstones", NULL).check(Check::OneOfAnyCase(&["auto", "send", "skip"])).doc("Whether a push query sends or skips the tombstones of deleted rows. By default it sends them, or fails at the first one if its client may take it for a row."),
    text("postgresql.listener", NULL).doc("The PostgreSQL port, as HOST:PORT, off, or auto for 127.0.0.1:9432 or else a free port. By default auto for headwater start and the demo, and otherwise off."),
    int("postgresql.max.connections", is("100")).between(1.0, 10000.0).doc("The most sessions on the PostgreSQL port. Each has a thread."),
    int("postgresql.max.idle.ms", is("60000")).at_least(1.0).doc("How long a PostgreSQL client may leave a result unread, or be idle with an unfinished cursor or a snapshot."),
    short("streams.replication.factor", is("-1")).at_least(-1.0).doc("The replication factor of internal topics; -1 is the broker's default."),
    text("streams.auto.offset.reset", NULL).check(Check::OneOfAnyCase(&["earliest", "latest"])).doc("Where a new query starts to read a stream. By default earliest for CREATE … AS SELECT, and latest for a push query."),
    text("streams.processing.guarantee", NULL).check(Check::OneOfAnyCase(&["at_least_once", "exactly_once_v2"])).doc("The guarantee of persistent queries. By default exactly once."),
    int("streams.commit.interval.ms", NULL).at_least(0.0).doc("How often a persistent query commits. By default every second, or every 100 ms with exactly once."),
    long("streams.statestore.cache.max.bytes", is("10000000")).at_least(0.0).doc("The record cache of a persistent query."),
    int("streams.num.stream.threads", is("1")).between(1.0, 16.0).doc("How many of a server's threads one persistent query can use."),
    int("streams.num.standby.replicas", NULL).between(0.0, 2.0).doc("How many other servers keep a copy of a query's state."),
    long("streams.max.task.idle.ms", is("0")).at_least(-1.0).doc("How long a join waits for an input that has no records."),
    int("streams.watermark.idle.timeout.ms", NULL).at_least(0.0).doc("How long windows wait for a source partition without records."),
    boolean("streams.watermark.idle.enable", is("false")).doc("Whether a persistent query without a repartition closes the windows of a partition without records by the time of the others."),
    long("streams.watermark.max.ahead.ms", is("0")).at_least(0.0).doc("How far ahead of the clock a timestamp can close the windows of a persistent query."),
    int("streams.producer.max.request.size", is("8388608")).between(65536.0, 16777216.0).doc("The largest record of a persistent query, if its topic allows that. With the default, a view takes rows of 32 MiB."),
    text("streams.producer.compression.type", NULL).check(Check::OneOfAnyCase(&["none", "gzip", "snappy", "lz4", "zstd"])).doc("The compression of what a persistent query writes."),
    text("dialect", NULL).check(Check::OneOfAnyCase(&["auto", "postgresql", "ksqldb"])).doc("With `ksqldb`, new statements compute ksqlDB's values instead of PostgreSQL's."),
    text("search.path", NULL).doc("The schemas in which a name without one is looked up, as in PostgreSQL's search_path. By default public."),
    text("time.zone", NULL).doc("The time zone of a SELECT in PostgreSQL's grammar. By default the one that the databases of all sources have."),
    text("errors.policy", is("default")).check(Check::OneOfAnyCase(&["default", "fail", "skip"])).doc("What an unusable record or a failed expression does. By default it fails the query, unless that has a dead-letter topic."),
    text("errors.dead.letter.topic", NULL).doc("The topic for the records that a new persistent query skips."),
    text("source.partitioner", NULL).check(Check::OneOfAnyCase(&["auto", "murmur2", "any"])).doc("How the producers of a new query's sources place keys. By default a sample decides."),
    text("source.table.backfill", NULL).check(Check::OneOfAnyCase(&["true", "false"])).doc("Whether a new continuous query joins a stream's earlier records with the current rows of a table. It must be set if those rows are newer than the records."),
    text("source.infer.payload.columns", NULL).check(Check::OneOfAnyCase(&["true", "false"])).doc("Whether inferred columns include the fields inside Kafka Connect's JSON envelope. By default true."),
    text("output.topic.name.prefix", NULL).doc("The prefix of topics that are named after their stream or table."),
    text("persistence.default.format.key", NULL).doc("The key format where a statement names none. By default KAFKA."),
    text("persistence.default.format.value", NULL).doc("The value format where a statement names none."),
    text("persistence.wrap.single.values", NULL).check(Check::OneOfAnyCase(&["true", "false"])).doc("Whether a value of one column is written as a record."),
];

#[cfg(test)]
mod tests {
    #[test]
    fn the_manual_has_every_setting() {
        let page = include_str!("../../../../docs/reference/service-settings.md");
        for row in super::ROWS {
            assert!(page.contains(&format!("`{}`", row.name)), "{}", row.name);
        }
    }
}

//! Tiered storage settings.

use crate::config::definition::Check::NotEmpty;
use crate::config::definition::{Definition, NULL, boolean, double, int, is, long, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    boolean("follower.fetch.last.tiered.offset.enable", is("false")).cluster_wide().used()
        .doc("Lets an empty follower start after the last remote segment instead of at the leader's first local segment."),
    long("log.local.retention.bytes", is("-2")).at_least(-2.0).cluster_wide().used()
        .doc("Size of a tiered partition that stays on local disks; -2 takes retention.bytes."),
    long("log.local.retention.ms", is("-2")).at_least(-2.0).cluster_wide().used()
        .doc("Age up to which a tiered topic's segments stay on local disks; -2 takes retention.ms."),
    long("log.remote.copy.lag.bytes", is("-1")).at_least(-1.0).cluster_wide().used()
        .doc("Bytes of newer data after which a closed segment is copied to remote storage, unless the time lag is reached first; -1 takes the local retention size."),
    long("log.remote.copy.lag.ms", is("0")).at_least(-1.0).cluster_wide().used()
        .doc("Age at which a closed segment is copied to remote storage, unless the size lag is reached first; -1 takes the local retention time."),
    int("remote.fetch.max.wait.ms", is("500")).at_least(1.0).cluster_wide().used()
        .doc("Maximum time that a fetch waits for remote storage."),
    long("remote.list.offsets.request.timeout.ms", is("30000")).at_least(1.0).cluster_wide().used()
        .doc("Maximum time that ListOffsets waits for remote storage."),
    long("remote.log.index.file.cache.total.size.bytes", is("1073741824")).at_least(1.0).low().cluster_wide()
        .doc("Disk space for indexes fetched from remote storage."),
    long("remote.log.index.file.cache.ttl.ms", is("900000")).at_least(-1.0).low().internal()
        .doc("How long such an index is kept."),
    int("remote.log.manager.copier.thread.pool.size", is("10")).at_least(1.0).cluster_wide().used()
        .doc("Segments that a broker uploads at a time. A change takes effect after a restart."),
    long("remote.log.manager.copy.max.bytes.per.second", is("9223372036854775807")).at_least(1.0).cluster_wide().used()
        .doc("Maximum bytes per second that a broker copies to remote storage."),
    int("remote.log.manager.copy.quota.window.num", is("11")).at_least(1.0)
        .doc("Windows over which that is measured."),
    int("remote.log.manager.copy.quota.window.size.seconds", is("1")).at_least(1.0)
        .doc("Length of such a window."),
    int("remote.log.manager.expiration.thread.pool.size", is("10")).at_least(1.0).cluster_wide()
        .doc("Threads that delete remote segments."),
    long("remote.log.manager.fetch.max.bytes.per.second", is("9223372036854775807")).at_least(1.0).cluster_wide().used()
        .doc("Maximum bytes per second that a broker fetches from remote storage."),
    int("remote.log.manager.fetch.quota.window.num", is("11")).at_least(1.0)
        .doc("Windows over which that is measured."),
    int("remote.log.manager.fetch.quota.window.size.seconds", is("1")).at_least(1.0)
        .doc("Length of such a window."),
    int("remote.log.manager.follower.thread.pool.size", is("2")).at_least(1.0).cluster_wide()
        .doc("Threads for followers' partitions."),
    long("remote.log.manager.task.interval.ms", is("30000")).at_least(1.0).low().used()
        .doc("Interval between checks for segments to copy to remote storage or delete from it."),
    long("remote.log.manager.task.retry.backoff.max.ms", is("30000")).at_least(1.0).low().internal()
        .doc("Longest pause after a failed copy."),
    long("remote.log.manager.task.retry.backoff.ms", is("500")).at_least(1.0).low().internal()
        .doc("First pause after a failed copy."),
    double("remote.log.manager.task.retry.jitter", is("0.2")).between(0.0, 0.5).low().internal()
        .doc("Random part of that pause."),
    int("remote.log.manager.thread.pool.size", is("2")).at_least(1.0)
        .doc("Threads for followers' partitions, older name."),
    int("remote.log.metadata.custom.metadata.max.bytes", is("128")).at_least(0.0).low()
        .doc("Largest note that a storage plug-in may keep per segment."),
    text("remote.log.metadata.manager.class.name", is("org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager")).check(NotEmpty).used()
        .doc("Only the default is supported, which lists remote segments in the topic __remote_log_metadata."),
    text("remote.log.metadata.manager.class.path", NULL)
        .doc("Class path of the metadata manager."),
    text("remote.log.metadata.manager.impl.prefix", is("rlmm.config.")).check(NotEmpty).used()
        .doc("Prefix of the settings of the remote log metadata topic."),
    text("remote.log.metadata.manager.listener.name", NULL).check(NotEmpty)
        .doc("Listener that class connects to."),
    int("remote.log.reader.max.pending.tasks", is("100")).at_least(1.0)
        .doc("Remote reads that may wait."),
    int("remote.log.reader.threads", is("10")).at_least(1.0).cluster_wide()
        .doc("Threads that read from remote storage."),
    text("remote.log.storage.manager.class.name", NULL).check(NotEmpty).used()
        .doc("Only io.aiven.kafka.tieredstorage.RemoteStorageManager is supported. Its object layout is built in."),
    text("remote.log.storage.manager.class.path", NULL)
        .doc("Class path of the storage manager."),
    text("remote.log.storage.manager.impl.prefix", is("rsm.config.")).check(NotEmpty).used()
        .doc("Prefix of the object store's settings."),
    boolean("remote.log.storage.system.enable", is("false")).used()
        .doc("Enables tiered storage. Set it on all brokers and controllers."),
];

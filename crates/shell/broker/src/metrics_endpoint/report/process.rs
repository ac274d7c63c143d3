//! The process: memory, processor time, file descriptors.

use std::time::Duration;

use super::text::{Kind, Text};
use crate::broker::Broker;
use crate::metrics::windows::ScrapeWindows;

/// Writes the process metrics, if the runtime backend has any.
pub(super) fn write(text: &mut Text, broker: &Broker, windows: &mut ScrapeWindows<'_>) {
    let Some(usage) = broker.runtime.process_usage() else { return };
    let gauges = [
        ("resident_memory_bytes", "Memory in RAM.", usage.resident_bytes),
        ("virtual_memory_bytes", "Address space.", usage.virtual_bytes),
        ("open_fds", "Open file descriptors.", usage.open_files),
        (
            "max_fds",
            "File descriptors that may be open.",
            usage.max_files.unwrap_or(i64::MAX as u64),
        ),
        ("threads", "Threads.", usage.threads),
    ];
    for (name, help, value) in gauges {
        text.single(&format!("process_{name}"), Kind::Gauge, help, value);
    }

    let cpu = usage.cpu.as_secs_f64();
    text.single("process_cpu_seconds_total", Kind::Counter, "Processor time.", cpu);

    // These only grow, but Kafka's names lack the suffix that a counter must have.
    if let Some(disk) = broker.runtime.disk_traffic() {
        let name = |direction| format!("kafka_server_kafkaserver_linux_disk_{direction}_bytes");
        text.single(&name("read"), Kind::Gauge, "Bytes read from disks.", disk.read_bytes);
        text.single(&name("write"), Kind::Gauge, "Bytes written to disks.", disk.written_bytes);
    }

    // Omit the per-core metrics on systems that do not report the CPU time of threads.
    if usage.core_cpu.is_empty() {
        return;
    }

    const CORES: &str = "headwater_core_cpu_seconds_total";
    text.family(CORES, Kind::Counter, "Processor time of the threads that serve connections.");
    for (core, used) in usage.core_cpu.iter().enumerate() {
        text.sample(CORES, &[("core", &core.to_string())], used.as_secs_f64());
    }

    // Both idle metrics have the same value, because one thread per core does the work of Kafka's
    // network and request handler threads.
    let busy: Duration = usage.core_cpu.iter().sum();
    let idle = windows.idle_share(busy, usage.core_cpu.len());
    for name in [
        "kafka_network_socketserver_networkprocessoravgidle_percent",
        "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
    ] {
        text.single(name, Kind::Gauge, "Recent idle ratio of the network threads, 0 to 1.", idle);
    }
}

//! The text output of `status`: one screen of eighty columns.

use super::health::{Health, Severity};
use super::paint::{Paint, Style};
use super::rows::ROWS;
use super::text::duration;

pub fn draw(health: &Health, paint: Paint) -> String {
    let mut lines = vec![headline(health, paint)];
    lines.extend(who(health).map(|text| format!("  {}", paint.text(Style::Faint, text))));
    lines.push(String::new());
    lines.extend(ROWS.iter().flat_map(|row| (row.lines)(health, paint)));
    if !health.findings.is_empty() || !health.unknown.is_empty() {
        lines.push(String::new());
    }
    for (severity, text) in &health.findings {
        lines.push(match severity {
            Severity::Problem => format!("  {} {text}", paint.text(Style::Bad, "PROBLEM")),
            Severity::Warning => format!("  {} {text}", paint.text(Style::Warning, "warning")),
        });
    }
    lines.extend(
        health.unknown.iter().map(|it| format!("  {} {it}", paint.text(Style::Warning, "UNKNOWN"))),
    );
    lines.join("\n") + "\n"
}

fn headline(health: &Health, paint: Paint) -> String {
    let warned = !health.findings.is_empty();
    let state = match (!health.has_problem(), warned) {
        (true, _) if !health.unknown.is_empty() => paint.text(Style::Warning, "● UNKNOWN"),
        (true, false) => paint.text(Style::Good, "● healthy"),
        (true, true) => paint.text(Style::Warning, "● healthy, with warnings"),
        (false, _) => paint.text(Style::Bad, "● NOT HEALTHY"),
    };
    let mut words = vec![state];
    if let Some(node) = &health.node_id {
        words.push(paint.text(Style::Strong, format!("node {node}")));
    }
    if let Some(version) = &health.version {
        words.push(format!("headwater {version}"));
    }
    if let Some(uptime) = health.uptime_s {
        words.push(format!("up {}", duration(uptime)));
    }
    words.join("  ")
}

fn who(health: &Health) -> impl Iterator<Item = String> {
    let roles =
        if health.roles.is_empty() { String::new() } else { format!("  roles {}", health.roles) };
    let listeners = (!health.listeners.is_empty())
        .then(|| format!("listens on {}", health.listeners.join(", ")));
    std::iter::once(format!("cluster {}{roles}", health.cluster_id)).chain(listeners)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::status::rows::cluster::Cluster;
    use crate::commands::status::rows::connections::Connections;
    use crate::commands::status::rows::groups::{Groups, Lag, ShareLag};
    use crate::commands::status::rows::integrity::Integrity;
    use crate::commands::status::rows::latency::Latency;
    use crate::commands::status::rows::process::Process;
    use crate::commands::status::rows::quorum::Quorum;
    use crate::commands::status::rows::traffic::Traffic;
    use crate::commands::status::rows::transactions::{HeldBack, Transactions};
    use headwater_health::Directory;

    fn healthy() -> Health {
        Health {
            services: None,
            platform: Default::default(),
            requires_services: false,
            tiers: None,
            node_id: Some("1".to_owned()),
            version: Some("0.1.0".to_owned()),
            cluster_id: "4L6g3nShT-eMCtK--X86sw".to_owned(),
            roles: "broker,controller".to_owned(),
            listeners: vec!["PLAINTEXT://127.0.0.1:9092".to_owned()],
            unreachable_address: None,
            uptime_s: Some(93_600.0),
            quorum: Some(Quorum { leader: 1, epoch: 7, high_watermark: 120_400, is_active: true }),
            cluster: Cluster {
                brokers: 1,
                fenced: Some(0),
                topics: 12,
                partitions: 3_400,
                offline: 0,
                under_replicated: 0,
                offline_replicas: 0,
            },
            nodes: Default::default(),
            leaderless: Default::default(),
            groups: Some(Groups {
                share: 3,
                blocked: [].into(),
                share_lag: Some(ShareLag {
                    group: "mailers".to_owned(),
                    records: 4_000.0,
                    dead_letters_due: 2.0,
                }),
                streams: 0,
                classic: 1_200,
                consumer: 30,
                rebalancing: 2,
                offsets: 45_000,
                evictions: 0,
                lag: Some(Lag { group: "billing".to_owned(), records: 1_250.0, seconds: 90.0 }),
            }),
            transactions: Some(Transactions {
                open: 3,
                late: 0,
                held_back: vec![HeldBack {
                    topic: "orders".to_owned(),
                    partition: "4".to_owned(),
                    producer_id: "17".to_owned(),
                    transactional_id: "billing-0".to_owned(),
                    seconds: 75.0,
                }],
            }),
            traffic: Some(Traffic {
                records_in: 120_400.0,
                bytes_in: 1.2e8,
                bytes_out: 2.5e6,
                requests: 950.0,
                errors: 0.0,
            }),
            latencies: vec![
                (
                    "Produce".to_owned(),
                    Latency {
                        p50: Some(0.21),
                        p99: Some(1.5),
                        p999: Some(44.0),
                        per_second: 900.0,
                    },
                ),
                ("Fetch".to_owned(), Latency { p50: None, p99: None, p999: None, per_second: 0.0 }),
            ],
            directories: vec![Directory {
                path: "/var/lib/headwater".to_owned(),
                online: true,
                log_bytes: 5 << 30,
                total_bytes: 100 << 30,
                available_bytes: 48 << 30,
            }],
            integrity: Integrity::default(),
            connections: Connections {
                by_listener: vec![("PLAINTEXT".to_owned(), 23), ("CONTROLLER".to_owned(), 0)],
                ..Connections::default()
            },
            process: Some(Process {
                resident_bytes: 120 << 20,
                request_memory_used: 0,
                request_memory_total: 288 << 20,
                open_files: 210,
                max_files: 20_000,
                cpu: 0.12,
                idle: 0.97,
            }),
            findings: Vec::new(),
            unknown: Vec::new(),
        }
    }

    #[test]
    fn the_screen_of_a_healthy_node() {
        let expected = "\
● healthy  node 1  headwater 0.1.0  up 1 d 2 h
  cluster 4L6g3nShT-eMCtK--X86sw  roles broker,controller
  listens on PLAINTEXT://127.0.0.1:9092

  quorum    leader 1   epoch 7   offset 120,400
  brokers   1 active   0 fenced
  topics    12   3,400 partitions   0 offline   0 under-replicated
  groups    1,200 classic   30 consumer   2 rebalancing   45,000 offsets
            3 share   0 streams
  lag       1,250 records, the oldest 1 min 30 s old, in billing
  share lag 4,000 records, 2 dead letters due, in mailers
  open      3 transactions, each counted once per partition
            orders-4 waits 1 min 15 s for billing-0 (producer 17)
  traffic   in 120,400 records/s, 114 MiB/s   out 2.4 MiB/s
            950 requests/s   0 errors/s
  latency                 p50 ms    p99 ms  p99.9 ms  per second
            Produce         0.21      1.50      44.0         900
            Fetch              -         -         -           0
  disk      ##########..........  52 % of 100 GiB   logs 5.0 GiB
            /var/lib/headwater
  clients   23 PLAINTEXT   0 CONTROLLER
  memory    120 MiB resident   0 B of 288 MiB for requests
  process   cpu 12 %   connection threads 97 % idle   210 of 20,000 files
";
        assert_eq!(draw(&healthy(), Paint::new(false)), expected);
    }

    #[test]
    fn the_screen_of_an_unhealthy_node() {
        let mut health = healthy();
        health.cluster.offline = 2;
        health.transactions.as_mut().expect("a healthy node has them").late = 1;
        health.directories[0].online = false;
        health.judge();
        health.findings.push((Severity::Warning, "something else".to_owned()));
        assert!(!health.is_healthy());
        let plain = draw(&health, Paint::new(false));
        assert!(plain.starts_with("● NOT HEALTHY  node 1"), "{plain}");
        let end = "\n  PROBLEM 2 partitions without a leader\n  warning hanging transactions hold \
                   back 1 partition; see kafka-transactions\n  PROBLEM log directory \
                   /var/lib/headwater is offline\n  warning something else\n";
        assert!(plain.ends_with(end) && plain.contains("  disk      OFFLINE\n"), "{plain}");
        let painted = draw(&health, Paint::new(true));
        assert!(painted.contains("\x1b[1;31mPROBLEM\x1b[0m"), "{painted}");
        let longest = plain.lines().map(|line| line.chars().count()).max();
        assert!(longest <= Some(80), "{plain}");
    }
}

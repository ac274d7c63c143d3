//! The crates of `types`, `core` and `shell`, from the lowest up.

use super::Row;

pub(super) const ROWS: &[Row] = &[
    Row { folder: "crates/types/java", ours: &[], others: &[] },
    Row { folder: "crates/types/json", ours: &["java"], others: &["serde", "serde_json"] },
    Row {
        folder: "crates/types/java-regex",
        ours: &[],
        others: &["fancy-regex", "regex", "regex-syntax"],
    },
    Row { folder: "crates/types/csv", ours: &[], others: &["csv-core"] },
    Row { folder: "crates/types/text", ours: &[], others: &["encoding_rs", "simdutf8"] },
    Row { folder: "crates/types/streams-formats", ours: &[], others: &["base64"] },
    Row { folder: "crates/types/base", ours: &["text", "java"], others: &[] },
    Row { folder: "crates/types/protocol", ours: &["base"], others: &[] },
    Row {
        folder: "crates/types/records",
        ours: &["base"],
        others: &["twox-hash", "crc-fast", "flate2", "lz4_flex", "snap", "zstd"],
    },
    Row { folder: "crates/core/disk", ours: &[], others: &[] },
    // A mark names a key by its SipHash.
    Row { folder: "crates/core/key-marks", ours: &["base", "records"], others: &["siphasher"] },
    Row {
        folder: "crates/core/log",
        ours: &["base", "protocol", "records", "disk", "key-marks"],
        others: &["siphasher", "thiserror"],
    },
    Row { folder: "crates/core/replica", ours: &["base"], others: &[] },
    Row {
        folder: "crates/core/tier",
        ours: &["base", "protocol", "records", "log"],
        others: &["base64", "serde_json", "thiserror"],
    },
    // The metadata log is truncated by the same rule as any partition.
    Row {
        folder: "crates/core/raft",
        ours: &["base", "protocol", "records", "replica"],
        others: &["serde_json"],
    },
    Row { folder: "crates/core/metadata", ours: &["base", "protocol"], others: &["imbl"] },
    // Authentication primitives: hashes and constant-time comparison. A separate crate, so that
    // users of our client compile no server code.
    Row {
        folder: "crates/core/login",
        ours: &["base"],
        others: &["base64", "hmac", "pbkdf2", "serde_json", "sha2", "subtle"],
    },
    Row {
        folder: "crates/core/audit",
        ours: &["base", "protocol", "key-marks"],
        others: &["serde", "serde_json"],
    },
    // Regular expressions map certificate names to users.
    Row {
        folder: "crates/core/security",
        ours: &["java", "base", "audit", "login", "metadata"],
        others: &["hmac", "regex", "sha2", "subtle", "thiserror"],
    },
    // The controller enforces mutation quotas, and the broker all others.
    Row { folder: "crates/core/quota", ours: &["metadata"], others: &[] },
    // Clients compress their metrics with the codecs of records, and patterns select the clients.
    Row { folder: "crates/core/telemetry", ours: &["java", "base", "records"], others: &["regex"] },
    // The controller stores only the keys that verify a SCRAM proof, not the salted password.
    Row {
        folder: "crates/core/controller",
        ours: &["java", "base", "protocol", "metadata", "security", "quota"],
        others: &["imbl"],
    },
    Row { folder: "crates/core/coordinator", ours: &["base", "protocol", "metadata"], others: &[] },
    // Members subscribe by regular expression; `regex` runs in linear time and bounded memory.
    Row {
        folder: "crates/core/group",
        ours: &["base", "protocol", "metadata", "coordinator"],
        others: &["twox-hash", "imbl", "regex"],
    },
    // Lists of transactions are filtered by a regular expression.
    Row {
        folder: "crates/core/transaction",
        ours: &["base", "protocol", "metadata", "coordinator"],
        others: &["regex"],
    },
    Row {
        folder: "crates/core/share",
        ours: &["base", "protocol", "metadata", "coordinator"],
        others: &[],
    },
    // Keys and values can be JSON. Caches are hash tables with a fixed hash; Kafka Streams' formats
    // need Base64 and Murmur3.
    Row {
        folder: "crates/core/topology",
        ours: &[],
        others: &[
            "base64",
            "hashbrown",
            "murmur3",
            "rustc-hash",
            "serde",
            "serde_json",
            "thiserror",
        ],
    },
    // The default partitioner of librdkafka is CRC-32.
    Row { folder: "crates/core/keys", ours: &["records"], others: &["crc-fast"] },
    Row { folder: "crates/core/times", ours: &["protocol"], others: &[] },
    // The partition transform `bucket` is Murmur3.
    Row {
        folder: "crates/core/iceberg",
        ours: &["java"],
        others: &["murmur3", "serde", "serde_json", "thiserror"],
    },
    // Expressions are CEL; `matches` is a regular expression.
    Row {
        folder: "crates/core/filter",
        ours: &[],
        others: &["cel", "regex", "serde_json", "thiserror"],
    },
    // Descriptors of Protobuf come in base64, a GUID is an MD5, and `patternProperties` are regular
    // expressions.
    Row {
        folder: "crates/core/schema",
        ours: &["java", "json"],
        others: &[
            "base64",
            "data-encoding",
            "md-5",
            "percent-encoding",
            "regex",
            "regex-syntax",
            "serde_json",
            "thiserror",
        ],
    },
    // Files come as CSV or JSON.
    Row {
        folder: "crates/core/import",
        ours: &["text", "csv", "schema"],
        others: &[
            "base64",
            "crc-fast",
            "data-encoding",
            "serde",
            "serde_json",
            "sha2",
            "thiserror",
        ],
    },
    // Strimzi's resources are YAML.
    Row {
        folder: "crates/core/definition",
        ours: &["base"],
        others: &["serde-saphyr", "thiserror"],
    },
    // The records of `_schemas` are JSON.
    Row {
        folder: "crates/core/subjects",
        ours: &["schema"],
        others: &["imbl", "serde", "serde_json", "thiserror"],
    },
    // Decimals, regular expressions and the JSON parser come from libraries.
    Row {
        folder: "crates/core/connect-data",
        ours: &["java", "java-regex"],
        others: &["base64", "bigdecimal", "jiff", "regex", "serde", "serde_json"],
    },
    // The positions of records are sorted on disk.
    Row { folder: "crates/core/table-repair", ours: &[], others: &["serde"] },
    // Only Arrow's buffers and bitmaps: its kernels have other rules than PostgreSQL.
    Row {
        folder: "crates/core/columns",
        ours: &[],
        others: &["arrow-buffer", "hashbrown", "memchr", "rustc-hash"],
    },
    // `sqlparser` has the tokens and expressions; the statements are ours.
    Row {
        folder: "crates/core/sql",
        ours: &["java", "java-regex", "csv", "records", "schema", "topology", "columns"],
        others: &[
            "base64",
            "bigdecimal",
            "data-encoding",
            "hashbrown",
            "icu_collator",
            "icu_locale_core",
            "jiff",
            "libm",
            "md-5",
            "percent-encoding",
            "regex",
            "regex-automata",
            "rustc-hash",
            "serde",
            "serde_json",
            "sha1",
            "sqlparser",
            "strsim",
            "thiserror",
        ],
    },
    Row { folder: "crates/shell/macros", ours: &[], others: &["proc-macro2", "quote", "syn"] },
    Row {
        folder: "crates/shell/runtime",
        ours: &["base", "disk"],
        others: &["libc", "rustix", "socket2", "tokio", "tracing"],
    },
    Row {
        folder: "crates/shell/storage",
        ours: &["base", "records", "key-marks", "log", "metadata", "replica", "runtime"],
        others: &["arc-swap", "thiserror", "tracing"],
    },
    Row {
        folder: "crates/shell/remote",
        ours: &["base", "records", "log", "metadata", "tier", "runtime", "storage"],
        others: &["thiserror", "tracing"],
    },
    Row {
        folder: "crates/shell/link",
        ours: &["base", "protocol", "login", "runtime"],
        others: &["tracing"],
    },
    // The only crate that uses a TLS library and reads Java key stores. `base` provides Java's map
    // order.
    Row {
        folder: "crates/shell/tls",
        ours: &["base", "runtime", "link"],
        others: &[
            "aes",
            "base64",
            "cbc",
            "des",
            "hmac",
            "p256",
            "p384",
            "p521",
            "pbkdf2",
            "rc2",
            "rsa",
            "rustls",
            "rustls-webpki",
            "sha1",
            "sha2",
            "unicode-normalization",
            "x509-parser",
        ],
    },
    // Calls identity providers. `ring` verifies their signatures, and TLS already depends on it.
    Row {
        folder: "crates/shell/oauth",
        ours: &["base", "login", "runtime", "link", "tls"],
        others: &["percent-encoding", "ring", "serde_json", "tracing", "ureq-proto"],
    },
    Row {
        folder: "crates/shell/broker",
        ours: &[
            "times",
            "java",
            "base",
            "protocol",
            "records",
            "key-marks",
            "log",
            "raft",
            "replica",
            "metadata",
            "audit",
            "security",
            "quota",
            "telemetry",
            "controller",
            "coordinator",
            "group",
            "share",
            "transaction",
            "runtime",
            "storage",
            "tier",
            "remote",
            "link",
            "tls",
            "oauth",
        ],
        others: &["arc-swap", "httparse", "thiserror", "tracing"],
    },
    Row {
        folder: "crates/shell/client",
        ours: &[
            "java", "base", "macros", "protocol", "records", "login", "runtime", "link", "tls",
            "oauth",
        ],
        others: &["futures-core", "regex", "serde", "serde_json", "tracing"],
    },
    Row { folder: "crates/shell/health", ours: &["base", "client"], others: &["futures-util"] },
];

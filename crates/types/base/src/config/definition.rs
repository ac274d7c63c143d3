//! The definition of a setting (`org.apache.kafka.common.config.ConfigDef.ConfigKey`).

/// The type of a setting (`ConfigDef.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `true` or `false`, in any case.
    Boolean,
    /// A signed 16-bit integer.
    Short,
    /// A signed 32-bit integer.
    Int,
    /// A signed 64-bit integer.
    Long,
    /// 64-bit floating point.
    Double,
    /// A string, trimmed of surrounding whitespace.
    Text,
    /// Comma-separated strings.
    List,
    /// Name of a Java class.
    Class,
    /// Text that is never shown.
    Password,
}

impl Kind {
    /// Kafka's name of the type, which appears in messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Kind::Boolean => "BOOLEAN",
            Kind::Short => "SHORT",
            Kind::Int => "INT",
            Kind::Long => "LONG",
            Kind::Double => "DOUBLE",
            Kind::Text => "STRING",
            Kind::List => "LIST",
            Kind::Class => "CLASS",
            Kind::Password => "PASSWORD",
        }
    }
}

/// A setting's default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fallback {
    /// No default: the setting is required.
    Required,
    /// The default is null.
    Null,
    /// The default as text, parsed like a configured value.
    Text(&'static str),
}

/// The rule that a parsed value must obey (`ConfigDef.Validator`).
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Check {
    /// Accepts every value of the setting's type.
    Any,
    /// The value must be at least this number.
    AtLeast(f64),
    /// The value must be in this inclusive range.
    Between(f64, f64),
    /// −1, or between 1 and 9: the levels of gzip.
    GzipLevel,
    /// The value must be one of these strings.
    OneOf(&'static [&'static str]),
    /// The value must be one of these strings, ignoring case.
    OneOfAnyCase(&'static [&'static str]),
    /// A list; duplicates are ignored.
    ListOf {
        /// The allowed entries; any entry is allowed if this is empty.
        of: &'static [&'static str],
        /// Whether the list may have no entry.
        may_be_empty: bool,
    },
    /// A non-empty string, or null.
    NotEmpty,
    /// Any value except null.
    NotNull,
    /// `partition:broker` pairs, or `*` alone.
    ThrottledReplicas,
    /// The value must be a list of quorum voters, each in the form `id@host:port`.
    Voters,
    /// `host:port` entries.
    HostPorts,
    /// `earliest`, `latest` or `by_duration:` with a duration in ISO 8601.
    OffsetReset,
}

/// A setting's importance to operators (`ConfigDef.Importance`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Importance {
    /// Operators should review the setting first.
    High,
    /// Medium importance: the setting matters to operators mainly for tuning.
    Medium,
    /// The setting rarely needs changing.
    Low,
}

/// Where and when a setting can be changed (`DynamicBrokerConfig.dynamicConfigUpdateModes`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The setting can be changed only in the node's properties file.
    ReadOnly,
    /// The setting can be changed dynamically, for one broker.
    PerBroker,
    /// The setting can be changed dynamically, for one broker or cluster-wide.
    ClusterWide,
    /// The setting is configured per topic.
    Topic,
    /// The setting is configured per group.
    Group,
    /// The setting is configured per client metrics subscription.
    ClientMetrics,
}

/// How this build supports a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// The setting has the effect that Kafka documents.
    Used,
    /// The setting is known but has no effect. Configuring it causes a warning.
    Ignored,
    /// The setting configures a restriction that Headwater does not implement. A non-default value
    /// is an error, so that operators do not rely on protection that is missing.
    Restricts,
}

/// The definition of one setting.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Definition {
    /// The setting's name.
    pub name: &'static str,
    /// The type of the setting's values.
    pub kind: Kind,
    /// The setting's default value.
    pub default: Fallback,
    /// The validator of the setting's values.
    pub check: Check,
    /// The setting's importance to operators.
    pub importance: Importance,
    /// Where and when the setting can be changed.
    pub scope: Scope,
    /// Whether Kafka hides the setting from its documentation.
    pub internal: bool,
    /// Apache Kafka 4.4.0 does not have the setting. It is documented, but DescribeConfigs lists it
    /// only where it is set.
    pub extension: bool,
    /// The setting can only be set dynamically, and is not listed until it is set (`QuotaConfig`).
    pub dynamic_only: bool,
    /// Whether the setting is implemented.
    pub support: Support,
    /// A one-sentence description of the setting.
    pub documentation: &'static str,
}

impl Definition {
    /// Whether the setting's values must never be shown.
    #[must_use]
    pub const fn is_sensitive(&self) -> bool {
        matches!(self.kind, Kind::Password)
    }

    const fn of(kind: Kind, name: &'static str, default: Fallback) -> Self {
        Self {
            name,
            kind,
            default,
            check: Check::Any,
            importance: Importance::Medium,
            scope: Scope::ReadOnly,
            internal: false,
            extension: false,
            dynamic_only: false,
            support: Support::Ignored,
            documentation: "",
        }
    }

    /// Sets the validator.
    #[must_use]
    pub const fn check(mut self, check: Check) -> Self {
        self.check = check;
        self
    }
    /// Sets the minimum value.
    #[must_use]
    pub const fn at_least(self, least: f64) -> Self {
        self.check(Check::AtLeast(least))
    }
    /// Sets the inclusive range of values.
    #[must_use]
    pub const fn between(self, least: f64, most: f64) -> Self {
        self.check(Check::Between(least, most))
    }
    /// Restricts the setting's value to a non-empty list whose entries are all in `of`.
    #[must_use]
    pub const fn list_of(self, of: &'static [&'static str]) -> Self {
        self.check(Check::ListOf { of, may_be_empty: false })
    }
    /// Requires a list of the given entries, which may be empty.
    #[must_use]
    pub const fn maybe_empty_list_of(self, of: &'static [&'static str]) -> Self {
        self.check(Check::ListOf { of, may_be_empty: true })
    }
    /// Sets high importance.
    #[must_use]
    pub const fn high(mut self) -> Self {
        self.importance = Importance::High;
        self
    }
    /// Sets low importance.
    #[must_use]
    pub const fn low(mut self) -> Self {
        self.importance = Importance::Low;
        self
    }
    /// Marks the setting as dynamically updatable for an individual broker.
    #[must_use]
    pub const fn per_broker(mut self) -> Self {
        self.scope = Scope::PerBroker;
        self
    }
    /// Marks the setting as dynamically configurable, per broker or cluster-wide.
    #[must_use]
    pub const fn cluster_wide(mut self) -> Self {
        self.scope = Scope::ClusterWide;
        self
    }
    /// Marks the setting as a topic-level setting.
    #[must_use]
    pub const fn topic(mut self) -> Self {
        self.scope = Scope::Topic;
        self
    }
    /// Marks the setting as one that can be configured for an individual group.
    #[must_use]
    pub const fn group(mut self) -> Self {
        self.scope = Scope::Group;
        self
    }
    /// Marks the setting as belonging to client metrics subscriptions (KIP-714).
    #[must_use]
    pub const fn client_metrics(mut self) -> Self {
        self.scope = Scope::ClientMetrics;
        self
    }
    /// Marks the setting as internal, which hides it from the documentation.
    #[must_use]
    pub const fn internal(mut self) -> Self {
        self.internal = true;
        self
    }

    /// Marks the setting as one that Apache Kafka does not have; see [`Definition::extension`].
    pub const fn extension(mut self) -> Self {
        self.extension = true;
        self.internal()
    }
    /// Marks the setting as configurable only dynamically, per broker or cluster-wide.
    #[must_use]
    pub const fn dynamic_only(mut self) -> Self {
        self.scope = Scope::ClusterWide;
        self.dynamic_only = true;
        self
    }
    /// Marks the setting as implemented.
    #[must_use]
    pub const fn used(mut self) -> Self {
        self.support = Support::Used;
        self
    }
    /// Marks the setting as a restriction that Kafka enforces and Headwater does not. A non-default
    /// value is then an error, instead of being ignored.
    #[must_use]
    pub const fn restricts(mut self) -> Self {
        self.support = Support::Restricts;
        self
    }
    /// Sets the setting's description.
    #[must_use]
    pub const fn doc(mut self, documentation: &'static str) -> Self {
        self.documentation = documentation;
        self
    }
}

/// Shorthand for a required setting without a default.
pub const REQUIRED: Fallback = Fallback::Required;
/// Shorthand for declaring a setting whose default value is null.
pub const NULL: Fallback = Fallback::Null;
/// Shorthand for a default given as text.
pub const fn is(text: &'static str) -> Fallback {
    Fallback::Text(text)
}

/// Defines a boolean setting.
#[must_use]
pub const fn boolean(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Boolean, name, default)
}
/// Defines a 16-bit integer setting.
#[must_use]
pub const fn short(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Short, name, default)
}
/// Defines a 32-bit integer setting.
#[must_use]
pub const fn int(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Int, name, default)
}
/// Defines a 64-bit integer setting.
#[must_use]
pub const fn long(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Long, name, default)
}
/// Defines a floating-point setting.
#[must_use]
pub const fn double(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Double, name, default)
}
/// Defines a string setting.
#[must_use]
pub const fn text(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Text, name, default)
}
/// Defines a list setting.
#[must_use]
pub const fn list(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::List, name, default)
}
/// Defines a class name setting.
#[must_use]
pub const fn class(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Class, name, default)
}
/// Defines a password setting.
#[must_use]
pub const fn password(name: &'static str, default: Fallback) -> Definition {
    Definition::of(Kind::Password, name, default)
}

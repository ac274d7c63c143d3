//! The parameters of SET and SHOW. A value is accepted only if results then are as PostgreSQL's.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_sql::SearchPath;
use headwater_sql::postgres::time_zone_name;

use crate::error::{Error, Result, state};
use crate::limits::MAX_SETTING_BYTES;
use crate::tokens::parse_boolean;

/// The version of PostgreSQL whose catalogs the port has.
pub const SERVER_VERSION: &str = concat!("15.0 (Headwater ", env!("CARGO_PKG_VERSION"), ")");

#[derive(Clone, Copy)]
enum Rule {
    ReadOnly,
    /// Any value.
    Any,
    Boolean,
    TimeZone,
    /// These spellings of the default, without regard to case and spaces.
    Default(&'static [&'static str]),
    OneOf(&'static [&'static str]),
    Duration,
}

struct Definition {
    name: &'static str,
    default: &'static str,
    rule: Rule,
}

const fn setting(name: &'static str, default: &'static str, rule: Rule) -> Definition {
    Definition { name, default, rule }
}

const TIME_ZONE: &str = "TimeZone";
const ISOLATION: Rule = Rule::OneOf(&["read committed", "read uncommitted", "repeatable read"]);
const LEVELS: &[&str] =
    &["debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error"];

/// The settings whose changes a client is told, which come first in [`DEFINITIONS`].
const REPORTED_COUNT: usize = 12;

const DEFINITIONS: &[Definition] = &[
    setting("application_name", "", Rule::Any),
    setting("client_encoding", "UTF8", Rule::Default(&["utf8", "utf-8", "unicode", "sql_ascii"])),
    setting("DateStyle", "ISO, MDY", Rule::Default(&["iso", "iso,mdy", "iso,dmy", "iso,ymd"])),
    setting("default_transaction_read_only", "off", Rule::Boolean),
    setting("in_hot_standby", "off", Rule::ReadOnly),
    setting("integer_datetimes", "on", Rule::ReadOnly),
    setting("IntervalStyle", "postgres", Rule::OneOf(&["postgres", "iso_8601"])),
    setting("is_superuser", "off", Rule::ReadOnly),
    setting("server_encoding", "UTF8", Rule::ReadOnly),
    setting("server_version", SERVER_VERSION, Rule::ReadOnly),
    setting("standard_conforming_strings", "on", Rule::Default(&["on", "true"])),
    setting(TIME_ZONE, "UTC", Rule::TimeZone),
    setting("bytea_output", "hex", Rule::Default(&["hex"])),
    setting("client_min_messages", "notice", Rule::OneOf(LEVELS)),
    setting("default_transaction_isolation", "read committed", ISOLATION),
    setting("extra_float_digits", "1", Rule::OneOf(&["1", "2", "3"])),
    setting("idle_in_transaction_session_timeout", "0", Rule::Duration),
    setting("jit", "off", Rule::Boolean),
    setting("lc_collate", "C", Rule::ReadOnly),
    setting("lc_ctype", "C.UTF-8", Rule::ReadOnly),
    setting("lock_timeout", "0", Rule::Duration),
    setting("max_identifier_length", "255", Rule::ReadOnly),
    setting("max_index_keys", "32", Rule::ReadOnly),
    setting("row_security", "on", Rule::Boolean),
    setting("search_path", "\"$user\", public", Rule::Any),
    setting("server_version_num", "150000", Rule::ReadOnly),
    setting("statement_timeout", "0", Rule::Duration),
    setting("synchronous_commit", "on", Rule::Any),
    setting("transaction_isolation", "read committed", Rule::ReadOnly),
    setting("transaction_read_only", "off", Rule::ReadOnly),
    setting("work_mem", "4MB", Rule::Any),
];

/// PostgreSQL's settings that concern only how it plans, stores, writes or logs. Those with a dot
/// belong to applications, and those with `enable_` to its planner.
const WITHOUT_EFFECT: &str = "backslash_quote check_function_bodies client_connection_check_interval \
    constraint_exclusion cpu_index_tuple_cost cpu_operator_cost cpu_tuple_cost cursor_tuple_fraction \
    deadlock_timeout default_statistics_target default_table_access_method default_tablespace \
    default_text_search_config default_toast_compression default_transaction_deferrable \
    default_with_oids effective_cache_size effective_io_concurrency escape_string_warning \
    from_collapse_limit geqo hash_mem_multiplier idle_session_timeout jit_above_cost \
    join_collapse_limit lc_messages log_min_duration_statement log_statement maintenance_work_mem \
    max_parallel_workers max_parallel_workers_per_gather parallel_setup_cost parallel_tuple_cost \
    plan_cache_mode random_page_cost seq_page_cost session_replication_role synchronize_seqscans \
    tcp_keepalives_count tcp_keepalives_idle tcp_keepalives_interval tcp_user_timeout temp_buffers \
    temp_file_limit temp_tablespaces transaction_timeout xmlbinary xmloption";
const MAX_OTHER_SETTINGS: usize = 200;

/// Whether a setting has no definition, and is only kept for SHOW. The name is in lower case.
pub(crate) fn is_without_effect(name: &str) -> bool {
    let is_custom =
        name.contains('.') && !name.starts_with("ksql.") && !name.starts_with("headwater.");
    is_custom || name.starts_with("enable_") || WITHOUT_EFFECT.split(' ').any(|it| it == name)
}

/// The settings of a session.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// The values from the start of the connection, to which RESET returns.
    initial: BTreeMap<&'static str, String>,
    session: BTreeMap<&'static str, String>,
    /// The values that end with the transaction.
    local: BTreeMap<&'static str, String>,
    /// The time zone of the sources, which applies unless the client names one.
    default_time_zone: Option<String>,
    /// The settings without effect, with their values in the same three layers.
    others: BTreeMap<String, [Option<String>; 3]>,
}

fn find(name: &str) -> Result<&'static Definition> {
    DEFINITIONS.iter().find(|it| it.name.eq_ignore_ascii_case(name)).ok_or_else(|| {
        Error::new(state::UNDEFINED_OBJECT, format!("There is no setting \"{name:.80}\"."))
    })
}

pub(crate) fn parse_duration(text: &str) -> Option<Duration> {
    let (number, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let units = [("", 1), ("ms", 1), ("s", 1_000), ("min", 60_000), ("h", 3_600_000)];
    let (_, unit_ms) = units.into_iter().find(|(name, _)| *name == unit.trim())?;
    Some(Duration::from_millis(u64::from(number.parse::<u32>().ok()?) * unit_ms))
}

impl Definition {
    /// The value as SHOW gives it.
    fn check(&self, value: &str) -> Result<String> {
        let name = self.name;
        let lower = value.to_ascii_lowercase();

        let checked = match self.rule {
            _ if value.len() > MAX_SETTING_BYTES => None,
            Rule::ReadOnly => {
                let message = format!("The setting {name} cannot be changed.");
                return Err(Error::new(state::CANT_CHANGE_RUNTIME_PARAM, message));
            }
            Rule::TimeZone => {
                let message = format!("\"{value:.80}\" is no time zone.");
                return time_zone_name(value)
                    .ok_or_else(|| Error::new(state::INVALID_PARAMETER_VALUE, message));
            }
            Rule::Any => Some(value),
            Rule::Boolean => parse_boolean(value).map(|is_on| if is_on { "on" } else { "off" }),
            Rule::Default(spellings) => {
                spellings.contains(&&*lower.replace([' ', '\''], "")).then_some(self.default)
            }
            Rule::OneOf(values) => values.iter().copied().find(|it| *it == lower),
            Rule::Duration => parse_duration(value).map(|_| value),
        };
        let unsupported = || Error::unsupported(format_args!("{name} = '{value:.80}'"));
        checked.map(str::to_owned).ok_or_else(unsupported)
    }
}

impl Settings {
    /// A setting's name in PostgreSQL's spelling, and its value.
    pub fn get(&self, name: &str) -> Result<(&str, &str)> {
        if !self.others.is_empty()
            && let Some((name, layers)) = self.others.get_key_value(&name.to_ascii_lowercase())
        {
            return Ok((name, layers.iter().flatten().next_back().map_or("", String::as_str)));
        }
        let definition = find(name)?;
        Ok((definition.name, self.value(definition)))
    }

    fn value(&self, Definition { name, default, .. }: &Definition) -> &str {
        let of_sources = || self.default_time_zone.as_deref().filter(|_| *name == TIME_ZONE);
        self.named(name).or_else(of_sources).unwrap_or(default)
    }

    fn named(&self, name: &str) -> Option<&str> {
        let layers = [&self.local, &self.session, &self.initial];
        layers.into_iter().find_map(|layer| layer.get(name)).map(String::as_str)
    }

    pub fn time_zone(&self) -> &str {
        self.named_time_zone().or(self.default_time_zone.as_deref()).unwrap_or("UTC")
    }

    /// The time zone, if the client has set it.
    pub fn named_time_zone(&self) -> Option<&str> {
        self.named(TIME_ZONE)
    }

    pub fn set_default_time_zone(&mut self, spelling: &str) {
        self.default_time_zone = time_zone_name(spelling);
    }

    pub fn all(&self) -> impl Iterator<Item = (&'static str, &str)> {
        DEFINITIONS.iter().map(|definition| (definition.name, self.value(definition)))
    }

    /// The settings that ParameterStatus messages report.
    pub fn reported(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.all().take(REPORTED_COUNT)
    }

    /// The initial, the session's and the local value, if `name` is a setting without effect.
    fn other(&mut self, name: &str, value: &str) -> Result<Option<&mut [Option<String>; 3]>> {
        let name = name.to_ascii_lowercase();
        if !is_without_effect(&name) {
            return Ok(None);
        } else if name.len().max(value.len()) > MAX_SETTING_BYTES
            || self.others.len() >= MAX_OTHER_SETTINGS && !self.others.contains_key(&name)
        {
            let message = "The session has too many settings, or this one is too long.";
            return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
        }
        Ok(Some(self.others.entry(name).or_default()))
    }

    /// Sets a value from the startup message.
    pub fn set_initial(&mut self, name: &str, value: &str) -> Result<()> {
        if let Some([initial, ..]) = self.other(name, value)? {
            *initial = Some(value.to_owned());
            return Ok(());
        }
        let definition = find(name)?;
        self.initial.insert(definition.name, definition.check(value)?);
        Ok(())
    }

    /// Sets a value, or with `None` resets it. A local one ends with the transaction.
    pub fn set(&mut self, name: &str, value: Option<&str>, is_local: bool) -> Result<()> {
        if let Some([initial, session, local]) = self.other(name, value.unwrap_or_default())? {
            *local = None;
            *if is_local { local } else { session } = value.map(str::to_owned).or(initial.clone());
            return Ok(());
        }
        let definition = find(name)?;
        let at_start =
            Settings { session: BTreeMap::new(), local: BTreeMap::new(), ..self.clone() };
        let checked = definition.check(value.unwrap_or(at_start.value(definition)))?;

        self.local.remove(definition.name);
        match (is_local, value) {
            (true, _) => self.local.insert(definition.name, checked),
            (false, Some(_)) => self.session.insert(definition.name, checked),
            (false, None) => self.session.remove(definition.name),
        };
        Ok(())
    }

    pub fn reset_all(&mut self) {
        self.session.clear();
        self.others.values_mut().for_each(|layers| layers[1..].fill(None));
        self.local.retain(|name, _| name.starts_with("transaction_"));
    }

    /// Shows the modes of the current transaction.
    pub fn set_transaction(&mut self, is_repeatable: bool, is_read_only: bool) {
        let isolation = if is_repeatable { "repeatable read" } else { "read committed" };
        let read_only = if is_read_only { "on" } else { "off" };
        self.local.insert("transaction_isolation", isolation.to_owned());
        self.local.insert("transaction_read_only", read_only.to_owned());
    }

    pub fn end_transaction(&mut self) {
        self.local.clear();
        self.others.values_mut().for_each(|layers| layers[2] = None);
    }

    pub fn search_path(&self) -> SearchPath {
        SearchPath::parse(self.get("search_path").map_or("", |(_, value)| value))
    }

    pub fn has_value(&self, name: &str, value: &str) -> bool {
        find(name).is_ok_and(|definition| self.value(definition) == value)
    }

    /// The value of a timeout; `None` if it is 0.
    pub fn timeout(&self, name: &str) -> Option<Duration> {
        parse_duration(self.get(name).ok()?.1).filter(|timeout| !timeout.is_zero())
    }
}

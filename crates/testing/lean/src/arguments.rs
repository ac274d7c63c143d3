//! The command line: two positional arguments and `--name value` pairs.

use std::collections::BTreeMap;

/// The parsed arguments: the broker, the topic and the options.
pub struct Arguments {
    pub broker: String,
    pub topic: String,
    options: BTreeMap<String, String>,
}

impl Arguments {
    /// Parses `HOST:PORT [TOPIC] [--name value]…`; `--feed`, `--lines` and `--sleep` take no
    /// value.
    pub fn parse(mut words: impl Iterator<Item = String>) -> Result<Self, String> {
        let mut plain = Vec::new();
        let mut options = BTreeMap::new();
        while let Some(word) = words.next() {
            match word.strip_prefix("--") {
                Some(flag @ ("feed" | "lines" | "sleep")) => {
                    drop(options.insert(flag.to_owned(), "1".to_owned()))
                }
                Some(name) => {
                    let value = words.next().ok_or_else(|| format!("--{name} needs a value"))?;
                    options.insert(name.to_owned(), value);
                }
                None => plain.push(word),
            }
        }
        let mut plain = plain.into_iter();
        let broker = plain.next().ok_or("HOST:PORT is missing")?;
        Ok(Self { broker, topic: plain.next().unwrap_or_default(), options })
    }

    /// The option's value, or `default`.
    pub fn number(&self, name: &str, default: i64) -> Result<i64, String> {
        match self.options.get(name) {
            None => Ok(default),
            Some(text) => text.parse().map_err(|_| format!("--{name}: {text} is not a number")),
        }
    }

    /// The option's value, or `default`, which must be at least 1.
    pub fn count(&self, name: &str, default: i64) -> Result<usize, String> {
        let number = self.number(name, default)?;
        usize::try_from(number)
            .ok()
            .filter(|count| *count > 0)
            .ok_or_else(|| format!("--{name} must be positive"))
    }

    /// The option's text, or `default`.
    pub fn text<'a>(&'a self, name: &str, default: &'a str) -> &'a str {
        self.options.get(name).map_or(default, String::as_str)
    }

    /// Parses the pairs of the `--config name=value,name=value` option.
    pub fn config(&self) -> Result<Vec<(&str, &str)>, String> {
        let pairs = self.text("config", "").split(',').filter(|pair| !pair.is_empty());
        pairs.map(|pair| pair.split_once('=').ok_or_else(|| format!("--config: {pair}"))).collect()
    }

    /// A copy of the arguments with a different topic.
    pub fn about(&self, topic: &str) -> Self {
        Self { broker: self.broker.clone(), topic: topic.to_owned(), options: self.options.clone() }
    }

    /// Whether a flag was given.
    pub fn has(&self, name: &str) -> bool {
        self.options.contains_key(name)
    }

    /// The addresses in the `HOST:PORT,…` list.
    pub fn brokers(&self) -> impl Iterator<Item = &str> {
        self.broker.split(',')
    }

    /// The process ids of the brokers that are to be measured.
    pub fn pids(&self) -> Result<Vec<u32>, String> {
        let pids = self.text("pid", "").split(',').filter(|pid| !pid.is_empty());
        pids.map(|pid| pid.parse().map_err(|_| format!("--pid: {pid} is not a number"))).collect()
    }
}

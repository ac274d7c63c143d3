//! The parsed values of a command line (`Namespace`).

use std::collections::BTreeMap;
use std::fmt;

use crate::java::double_text;

/// The value of one argument.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Text(String),
    Integer(i32),
    Long(i64),
    Double(f64),
    /// Whether a flag was given.
    Bool(bool),
    List(Vec<Value>),
}

impl fmt::Display for Value {
    /// Formats the value like Java's `toString`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => f.write_str(text),
            Self::Integer(number) => write!(f, "{number}"),
            Self::Long(number) => write!(f, "{number}"),
            Self::Double(number) => f.write_str(&double_text(*number)),
            Self::Bool(value) => write!(f, "{value}"),
            Self::List(values) => {
                let texts: Vec<String> = values.iter().map(Self::to_string).collect();
                write!(f, "[{}]", texts.join(", "))
            }
        }
    }
}

/// The parsed values, by each argument's `dest` name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Values {
    found: BTreeMap<String, Value>,
}

impl Values {
    pub(super) fn put(&mut self, name: &str, value: Option<Value>) {
        match value {
            Some(value) => self.found.insert(name.to_owned(), value),
            None => self.found.remove(name),
        };
    }

    pub(super) fn append(&mut self, name: &str, value: Value) {
        match self.found.get_mut(name) {
            Some(Value::List(values)) => values.push(value),
            _ => {
                self.found.insert(name.to_owned(), Value::List(vec![value]));
            }
        }
    }

    pub fn get(&self, name: &str) -> Option<&Value> {
        self.found.get(name)
    }

    /// The name of the subcommand given on the command line; empty if there is none.
    pub fn command(&self) -> &str {
        match self.get("command") {
            Some(Value::Text(command)) => command,
            _ => "",
        }
    }

    /// Returns the value of the argument `name` as a string.
    pub fn text(&self, name: &str) -> Option<String> {
        self.get(name).map(Value::to_string)
    }

    /// Whether a flag was given.
    pub fn flag(&self, name: &str) -> bool {
        self.get(name) == Some(&Value::Bool(true))
    }

    pub fn short(&self, name: &str) -> Option<i16> {
        self.integer(name).and_then(|number| i16::try_from(number).ok())
    }

    pub fn integer(&self, name: &str) -> Option<i32> {
        match self.get(name) {
            Some(Value::Integer(number)) => Some(*number),
            _ => None,
        }
    }

    pub fn long(&self, name: &str) -> Option<i64> {
        match self.get(name) {
            Some(Value::Long(number)) => Some(*number),
            _ => None,
        }
    }

    pub fn double(&self, name: &str) -> Option<f64> {
        match self.get(name) {
            Some(Value::Double(number)) => Some(*number),
            _ => None,
        }
    }

    /// The elements of a list value, as strings.
    pub fn list(&self, name: &str) -> Option<Vec<String>> {
        match self.get(name) {
            Some(Value::List(values)) => Some(values.iter().map(Value::to_string).collect()),
            _ => None,
        }
    }
}

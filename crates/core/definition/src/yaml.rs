//! Reads YAML into a tree in which every node has its line, and every scalar is text. `no` and
//! `010` therefore stay what their author wrote. Only two spellings of large integers are rewritten.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::str::FromStr;

use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle, Tag};

const MAX_DEPTH: usize = 64;
/// A node takes about 100 bytes of memory, however short its text is.
const MAX_NODES: usize = 1_000_000;
/// The memory that the anchors and aliases of one file may copy.
const MAX_COPIED_BYTES: usize = 32 << 20;
const MERGE_KEY: &str = "<<";

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Invalid {
    pub line: usize,
    pub message: String,
}

pub(crate) type Result<T> = std::result::Result<T, Invalid>;

#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The node's key, or for messages another description of it.
    pub name: String,
    pub line: usize,
    pub value: Value,
}

#[derive(Clone, Debug)]
pub(crate) enum Value {
    Null,
    Text(String),
    List(Vec<Node>),
    Map(Vec<Node>),
}

/// The documents of a file, without the empty ones.
pub(crate) fn documents(text: &str) -> Result<Vec<Node>> {
    let mut builder = Builder::default();

    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| Invalid {
            line: error.marker().line(),
            message: format!("The file is not valid YAML: {}.", error.info()),
        })?;
        builder.add(event, span.start.line())?;
    }

    builder.documents.retain(|it| !matches!(it.value, Value::Null));
    Ok(builder.documents)
}

#[derive(Default)]
struct Builder {
    documents: Vec<Node>,
    /// The lists and maps that have not ended, each with its anchor. A map's children are still its
    /// keys and values in turn.
    open: Vec<(Node, usize)>,
    anchors: BTreeMap<usize, Node>,
    node_count: usize,
    copied_bytes: usize,
}

impl Builder {
    fn add(&mut self, event: Event<'_>, line: usize) -> Result<()> {
        let node = |value| Node { name: "A document".to_owned(), line, value };

        match event {
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                check_tag(tag.as_deref(), line)?;
                let is_plain = tag.is_none() && matches!(style, ScalarStyle::Plain { .. });
                let value = match &*value {
                    "" | "~" | "null" | "Null" | "NULL" if is_plain => Value::Null,
                    text if is_plain && let Some(digits) = large_integer(text) => {
                        Value::Text(digits)
                    }
                    _ => Value::Text(value.into_owned()),
                };
                self.complete(node(value), anchor_id)
            }
            Event::SequenceStart { anchor_id, tag, .. } => {
                check_tag(tag.as_deref(), line)?;
                self.begin(node(Value::List(Vec::new())), anchor_id)
            }
            Event::MappingStart { anchor_id, tag, .. } => {
                check_tag(tag.as_deref(), line)?;
                self.begin(node(Value::Map(Vec::new())), anchor_id)
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let (mut node, anchor) = self.open.pop().expect("the parser pairs its events");
                if let Value::Map(children) = &mut node.value {
                    *children = entries(std::mem::take(children))?;
                }
                self.complete(node, anchor)
            }
            Event::Alias { anchor_id, .. } => {
                let recursive = || node(Value::Null).invalid("An alias refers to its own parent.");
                let anchored = self.anchors.get(&anchor_id).ok_or_else(recursive)?.clone();
                self.charge(&anchored, line)?;
                self.complete(anchored, 0)
            }
            _ => Ok(()),
        }
    }

    fn begin(&mut self, node: Node, anchor: usize) -> Result<()> {
        if self.open.len() >= MAX_DEPTH {
            return Err(node.invalid(format!("The nesting is deeper than {MAX_DEPTH} levels.")));
        }
        self.open.push((node, anchor));
        Ok(())
    }

    /// Adds a whole node to its parent. The anchor 0 stands for none.
    fn complete(&mut self, mut node: Node, anchor: usize) -> Result<()> {
        self.node_count += 1;
        if self.node_count > MAX_NODES {
            let message = format!("The file has over {MAX_NODES} keys and values. Split it.");
            return Err(node.invalid(message));
        }

        if anchor != 0 {
            self.charge(&node, node.line)?;
            self.anchors.insert(anchor, node.clone());
        }

        match self.open.last_mut().map(|(parent, _)| &mut parent.value) {
            Some(Value::List(children) | Value::Map(children)) => {
                "An item of the list".clone_into(&mut node.name);
                children.push(node);
            }
            _ => self.documents.push(node),
        }
        Ok(())
    }

    /// Accounts for a copy. A few aliases could otherwise expand to gigabytes, or to any depth.
    fn charge(&mut self, node: &Node, line: usize) -> Result<()> {
        let (bytes, depth) = node.size();
        self.copied_bytes += bytes;

        if self.copied_bytes > MAX_COPIED_BYTES || self.open.len() + depth > MAX_DEPTH {
            let message = format!(
                "The aliases expand to more than {} MiB or {MAX_DEPTH} levels.",
                MAX_COPIED_BYTES >> 20
            );
            return Err(Invalid { line, message });
        }
        Ok(())
    }
}

/// The digits of an integer as Helm renders it, `6.048e+08`, or with its thousands apart,
/// `604_800_000`. Kubernetes passes both on as integers.
fn large_integer(text: &str) -> Option<String> {
    /// A longer number has lost digits as Helm's 64-bit float.
    const MAX_EXPONENT: usize = 14;
    let is_digits = |it: &str| it.bytes().all(|byte| byte.is_ascii_digit());
    if !text.starts_with(|it| matches!(it, '1'..='9')) {
        return None;
    }

    if let Some((mantissa, exponent)) = text.split_once("e+") {
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let width =
            exponent.parse().ok().filter(|it| (fraction.len()..=MAX_EXPONENT).contains(it))?;
        let is_helms = whole.len() == 1 && exponent.len() == 2 && is_digits(fraction);
        return is_helms.then(|| format!("{whole}{fraction:0<width$}"));
    }

    let (first, rest) = text.split_once('_')?;
    let has_thousands =
        first.len() <= 3 && rest.split('_').all(|it| it.len() == 3 && is_digits(it));
    (has_thousands && is_digits(first)).then(|| text.replace('_', ""))
}

/// Refuses the tags of other tools, such as `!include` or `!vault`, whose meaning would be lost.
fn check_tag(tag: Option<&Tag>, line: usize) -> Result<()> {
    let is_plain = |suffix: &str| ["str", "int", "float", "bool", "seq", "map"].contains(&suffix);

    match tag {
        Some(tag) if !tag.core_suffix().is_some_and(is_plain) => {
            let message = "YAML tags are not supported. Quote a value that begins with '!'.";
            Err(Invalid { line, message: message.to_owned() })
        }
        _ => Ok(()),
    }
}

/// Pairs the keys and values of a map, and resolves its merge key.
fn entries(children: Vec<Node>) -> Result<Vec<Node>> {
    let mut names = BTreeSet::new();
    let mut entries = Vec::new();
    let mut merged = Vec::new();

    let mut children = children.into_iter();
    while let (Some(key), Some(value)) = (children.next(), children.next()) {
        let Value::Text(name) = &key.value else {
            return Err(key.invalid("A key must be text. Render a template before you apply it."));
        };
        if !names.insert(name.clone()) {
            return Err(key.invalid(format!("The key {name} is there twice.")));
        }

        let entry = Node { name: name.clone(), line: key.line, value: value.value };
        match entry {
            Node { value: Value::List(maps), .. } if name == MERGE_KEY => merged = maps,
            map if name == MERGE_KEY => merged = vec![map],
            entry => entries.push(entry),
        }
    }

    for map in &merged {
        entries.extend(map.entries()?.iter().filter(|it| names.insert(it.name.clone())).cloned());
    }
    Ok(entries)
}

impl Node {
    /// The node's approximate memory, and its depth.
    fn size(&self) -> (usize, usize) {
        let own = size_of::<Node>() + self.name.len();

        match &self.value {
            Value::Null => (own, 0),
            Value::Text(text) => (own + text.len(), 0),
            Value::List(children) | Value::Map(children) => children
                .iter()
                .map(Node::size)
                .fold((own, 1), |(bytes, depth), child| (bytes + child.0, depth.max(child.1 + 1))),
        }
    }

    pub fn invalid(&self, message: impl Into<String>) -> Invalid {
        Invalid { line: self.line, message: message.into() }
    }

    /// The entries of a map. A key without a value counts as an empty map.
    pub fn entries(&self) -> Result<&[Node]> {
        match &self.value {
            Value::Map(entries) => Ok(entries),
            Value::Null => Ok(&[]),
            _ => {
                Err(self.invalid(format!("{} must be a map, with `key: value` lines.", self.name)))
            }
        }
    }

    /// Checks that the node is a map without other keys than the `known` ones.
    pub fn with_fields(&self, known: &[&str]) -> Result<&Self> {
        match self.entries()?.iter().find(|it| !known.contains(&it.name.as_str())) {
            Some(other) => Err(other.invalid(format!(
                "The field {} is unknown here. The fields are {}.",
                other.name,
                known.join(", ")
            ))),
            None => Ok(self),
        }
    }

    pub fn get(&self, name: &str) -> Option<&Node> {
        self.entries().ok()?.iter().find(|it| it.name == name)
    }

    pub fn require(&self, name: &str) -> Result<&Node> {
        self.entries()?;
        self.get(name).ok_or_else(|| self.invalid(format!("{} lacks the field {name}.", self.name)))
    }

    /// Reads a field, if the map has it.
    pub fn optional<'a, T>(
        &'a self,
        name: &str,
        read: impl FnOnce(&'a Node) -> Result<T>,
    ) -> Result<Option<T>> {
        self.get(name).map(read).transpose()
    }

    /// The items of a list. A key without a value counts as an empty list.
    pub fn items(&self) -> Result<&[Node]> {
        match &self.value {
            Value::List(items) => Ok(items),
            Value::Null => Ok(&[]),
            _ => Err(self.invalid(format!("{} must be a list.", self.name))),
        }
    }

    pub fn text(&self) -> Result<&str> {
        match &self.value {
            Value::Text(text) => Ok(text),
            Value::Null => Err(self.invalid(format!("{} has no value.", self.name))),
            _ => Err(self.invalid(format!("{} must be a single value.", self.name))),
        }
    }

    /// Text that is not empty.
    pub fn name_text(&self) -> Result<String> {
        match self.text()? {
            "" => Err(self.invalid(format!("{} is empty.", self.name))),
            text => Ok(text.to_owned()),
        }
    }

    /// A positive integer. A leading zero is refused, because YAML 1.1 would make it octal.
    pub fn count<T: FromStr + Display + Default + PartialOrd>(&self) -> Result<T> {
        let text = self.text()?;
        let number =
            text.parse().ok().filter(|it: &T| *it > T::default() && it.to_string() == text);
        number.ok_or_else(|| {
            self.invalid(format!("{} must be a positive integer, not '{text}'.", self.name))
        })
    }

    /// One of the choices, in any letter case.
    pub fn choice<T: Copy>(&self, choices: &[(&str, T)]) -> Result<T> {
        let text = self.text()?;
        let found = choices.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));

        found.map(|(_, value)| *value).ok_or_else(|| {
            let names = Vec::from_iter(choices.iter().map(|(name, _)| *name)).join(", ");
            self.invalid(format!("{} must be one of {names}, not '{text}'.", self.name))
        })
    }

    pub fn boolean(&self) -> Result<bool> {
        self.choice(&[("true", true), ("false", false)])
    }
}

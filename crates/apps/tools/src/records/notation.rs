//! Parses the schemas in `crates/types/protocol/spec`, as far as decoding records requires.

/// An inclusive version range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Versions {
    first: i16,
    last: i16,
}

impl Versions {
    fn parse(text: &str) -> Option<Self> {
        if let Some(first) = text.strip_suffix('+') {
            return Some(Self { first: first.parse().ok()?, last: i16::MAX });
        }
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        Some(Self { first: first.parse().ok()?, last: last.parse().ok()? })
    }

    pub fn contain(self, version: i16) -> bool {
        (self.first..=self.last).contains(&version)
    }
}

/// The schema of a field.
#[derive(Clone, Debug)]
pub struct Field {
    /// The field's name in JSON.
    pub name: String,
    /// The field's type without `[]`.
    pub kind: String,
    pub array: bool,
    /// The versions that have the field.
    pub versions: Versions,
    /// The versions in which the field may be null.
    pub nullable: Option<Versions>,
    /// The tag of a tagged field.
    pub tag: Option<u32>,
    /// The default value, as written in the schema.
    pub default: Option<String>,
    /// The fields of the struct that this field defines inline.
    pub fields: Vec<Field>,
}

/// The schema of a message.
#[derive(Clone, Debug)]
pub struct Message {
    /// The message's name in Kafka.
    pub name: String,
    /// The API key or record type; −1 if there is none.
    pub key: i16,
    valid: Versions,
    flexible: Option<Versions>,
    pub fields: Vec<Field>,
    structs: Vec<(String, Vec<Field>)>,
}

impl Message {
    /// Reads the messages of a file.
    pub fn parse_all(text: &str) -> Vec<Message> {
        text.split("\n\n").filter_map(Message::parse).collect()
    }

    fn parse(text: &str) -> Option<Message> {
        let mut lines = text.lines().filter(|line| !line.trim().is_empty()).peekable();
        let words: Vec<&str> = lines.next()?.split_whitespace().collect();
        let after = |name: &str| {
            words.iter().position(|word| *word == name).and_then(|at| words.get(at + 1)).copied()
        };
        let mut message = Message {
            name: (*words.get(1)?).to_owned(),
            key: after("key").and_then(|key| key.parse().ok()).unwrap_or(-1),
            valid: Versions::parse(after("versions")?)?,
            flexible: after("flexible").and_then(Versions::parse),
            fields: fields(&mut lines, 1),
            structs: Vec::new(),
        };
        while let Some(line) = lines.next() {
            if let Some(name) = line.strip_prefix("struct ") {
                let name = name.split_whitespace().next()?.to_owned();
                message.structs.push((name, fields(&mut lines, 1)));
            }
        }
        Some(message)
    }

    /// Whether `version` is a valid version of this message.
    pub fn has_version(&self, version: i16) -> bool {
        self.valid.contain(version)
    }

    /// Whether a version has compact lengths and tags.
    pub fn is_flexible(&self, version: i16) -> bool {
        self.flexible.is_some_and(|flexible| flexible.contain(version))
    }

    /// The fields of the struct that is the type or element type of `field`.
    pub fn structure<'a>(&'a self, field: &'a Field) -> &'a [Field] {
        if !field.fields.is_empty() {
            return &field.fields;
        }
        if let Some((_, fields)) = self.structs.iter().find(|(name, _)| *name == field.kind) {
            return fields;
        }
        nested(&self.fields, &field.kind)
            .or_else(|| self.structs.iter().find_map(|(_, fields)| nested(fields, &field.kind)))
            .unwrap_or_default()
    }
}

/// Finds a struct that another field defines inline.
fn nested<'a>(fields: &'a [Field], kind: &str) -> Option<&'a [Field]> {
    fields.iter().find_map(|field| {
        if field.kind == kind && !field.fields.is_empty() {
            return Some(&field.fields[..]);
        }
        nested(&field.fields, kind)
    })
}

fn fields<'a>(
    lines: &mut std::iter::Peekable<impl Iterator<Item = &'a str>>,
    depth: usize,
) -> Vec<Field> {
    let mut all: Vec<Field> = Vec::new();
    while let Some(line) = lines.peek() {
        let indent = line.len() - line.trim_start().len();
        if indent < depth * 2 {
            break;
        }
        if indent > depth * 2 {
            let inner = fields(lines, depth + 1);
            if let Some(last) = all.last_mut() {
                last.fields = inner;
            }
            continue;
        }
        all.extend(field(line.trim()));
        lines.next();
    }
    all
}

fn field(line: &str) -> Option<Field> {
    let words: Vec<&str> = line.split(' ').collect();
    let after = |name: &str| {
        words.iter().position(|word| *word == name).and_then(|at| words.get(at + 1)).copied()
    };
    let kind = words.get(1)?;
    let mut name = (*words.first()?).to_owned();
    if let Some(first) = name.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    Some(Field {
        name,
        kind: kind.trim_start_matches("[]").to_owned(),
        array: kind.starts_with("[]"),
        versions: Versions::parse(words.get(2)?)?,
        nullable: after("null").and_then(Versions::parse),
        tag: after("tag").and_then(|tag| tag.parse().ok()),
        default: after("=").map(str::to_owned),
        fields: Vec::new(),
    })
}

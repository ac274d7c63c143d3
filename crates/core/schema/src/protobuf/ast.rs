//! The declarations of a `.proto` file, each kind in the order written. Comments are not kept.

#[derive(Clone, Debug, Default, PartialEq)]
pub struct File {
    pub syntax: Option<Syntax>,
    pub package: Option<String>,
    /// The file's imports. Weak imports are dropped, as in Confluent's stored schema text.
    pub imports: Vec<String>,
    pub public_imports: Vec<String>,
    pub options: Vec<ProtoOption>,
    pub messages: Vec<Message>,
    pub enums: Vec<Enum>,
    pub extends: Vec<Extend>,
    pub services: Vec<Service>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    Proto2,
    Proto3,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Message {
    pub name: String,
    /// One entry for each `reserved` statement.
    pub reserved: Vec<Vec<Reserved>>,
    pub options: Vec<ProtoOption>,
    pub fields: Vec<Field>,
    pub oneofs: Vec<Oneof>,
    pub groups: Vec<Group>,
    pub extensions: Vec<Extensions>,
    pub extends: Vec<Extend>,
    pub messages: Vec<Message>,
    pub enums: Vec<Enum>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Field {
    pub label: Option<Label>,
    pub field_type: FieldType,
    pub name: String,
    pub number: i32,
    /// The field's options, including `default` and `json_name`, which come last.
    pub options: Vec<ProtoOption>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Label {
    Optional = 1,
    Required = 2,
    Repeated = 3,
}

/// A Protobuf field's type: a single type or a map. Type names are unresolved, as written in the
/// file: a scalar, or a relative or absolute name.
#[derive(Clone, Debug, PartialEq)]
pub enum FieldType {
    Plain(String),
    Map { key: String, value: String },
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Oneof {
    pub name: String,
    pub options: Vec<ProtoOption>,
    pub fields: Vec<Field>,
    pub groups: Vec<Group>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Group {
    pub label: Option<Label>,
    pub number: i32,
    /// The options of the group's field.
    pub options: Vec<ProtoOption>,
    /// The message type that a Protobuf group declares. The group's field is named after this type,
    /// in lower case.
    pub message: Message,
}

impl Message {
    /// Returns the nested message types declared by this message's proto2 `group` fields, except
    /// those in `extend` blocks.
    pub fn group_types(&self) -> impl Iterator<Item = &Message> {
        self.groups
            .iter()
            .chain(self.oneofs.iter().flat_map(|oneof| &oneof.groups))
            .map(|group| &group.message)
    }
}

/// A range of Protobuf field or enum numbers from `first` to `last` inclusive, or the single number
/// `first` if `last` is `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Range {
    pub first: i32,
    pub last: Option<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reserved {
    Numbers(Range),
    Name(String),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Extensions {
    pub ranges: Vec<Range>,
    pub options: Vec<ProtoOption>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Extend {
    pub extendee: String,
    pub fields: Vec<Field>,
    pub groups: Vec<Group>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Enum {
    pub name: String,
    pub reserved: Vec<Vec<Reserved>>,
    pub options: Vec<ProtoOption>,
    pub values: Vec<EnumValue>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct EnumValue {
    pub name: String,
    pub number: i32,
    pub options: Vec<ProtoOption>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Service {
    pub name: String,
    pub options: Vec<ProtoOption>,
    pub methods: Vec<Method>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Method {
    pub name: String,
    pub request: Payload,
    pub response: Payload,
    pub options: Vec<ProtoOption>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Payload {
    pub is_stream: bool,
    pub type_name: String,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProtoOption {
    pub name: String,
    /// Whether this is a custom option, whose name is written in parentheses.
    pub is_custom: bool,
    pub value: OptionValue,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionValue {
    String(String),
    /// A number, a boolean or an enum value, as written.
    Word(String),
    /// An assignment to a member of an option: the `.b = 1` of `(a).b = 1`.
    Member(Box<ProtoOption>),
    /// An option value in braces. Its keys are unique.
    Map(Vec<(String, OptionValue)>),
    List(Vec<OptionValue>),
}

/// The scalar types with their numbers in `FieldDescriptorProto.Type`.
pub const SCALARS: [(&str, u64); 15] = [
    ("double", 1),
    ("float", 2),
    ("int64", 3),
    ("uint64", 4),
    ("int32", 5),
    ("fixed64", 6),
    ("fixed32", 7),
    ("bool", 8),
    ("string", 9),
    ("bytes", 12),
    ("uint32", 13),
    ("sfixed32", 15),
    ("sfixed64", 16),
    ("sint32", 17),
    ("sint64", 18),
];

pub fn scalar_number(type_name: &str) -> Option<u64> {
    SCALARS.iter().find(|(name, _)| *name == type_name).map(|(_, number)| *number)
}

/// Returns the value of the built-in Protobuf option `name`, if it is a string or an unquoted word.
pub fn standard_option<'a>(options: &'a [ProtoOption], name: &str) -> Option<&'a str> {
    options.iter().rev().find(|option| !option.is_custom && option.name == name)?.value.as_text()
}

impl Syntax {
    pub fn name(self) -> &'static str {
        match self {
            Self::Proto2 => "proto2",
            Self::Proto3 => "proto3",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Proto2, Self::Proto3].into_iter().find(|syntax| syntax.name() == name)
    }
}

impl Label {
    pub const ALL: [Self; 3] = [Self::Optional, Self::Required, Self::Repeated];

    pub fn name(self) -> &'static str {
        match self {
            Self::Optional => "optional",
            Self::Required => "required",
            Self::Repeated => "repeated",
        }
    }
}

impl std::fmt::Display for FieldType {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Plain(name) => f.write_str(name),
            Self::Map { key, value } => write!(f, "map<{key}, {value}>"),
        }
    }
}

impl Message {
    /// The key and value types, if this is the entry type that a descriptor has for a map field.
    pub fn map_entry(&self) -> Option<(&str, &str)> {
        let type_of =
            |name: &str| match &self.fields.iter().find(|field| field.name == name)?.field_type {
                FieldType::Plain(type_name) => Some(type_name.as_str()),
                FieldType::Map { .. } => None,
            };
        standard_option(&self.options, "map_entry").filter(|value| *value == "true")?;
        Some((type_of("key")?, type_of("value")?))
    }
}

impl Range {
    pub fn inclusive(first: i32, last: i32) -> Self {
        Self { first, last: (last != first).then_some(last) }
    }

    pub fn last(self) -> i32 {
        self.last.unwrap_or(self.first)
    }
}

impl ProtoOption {
    pub fn standard(name: &str, value: OptionValue) -> Self {
        Self { name: name.to_owned(), is_custom: false, value }
    }
}

impl OptionValue {
    pub fn as_text(&self) -> Option<&str> {
        if let Self::String(text) | Self::Word(text) = self { Some(text) } else { None }
    }

    /// Returns this Protobuf option value's elements if it is a list, and otherwise the value as a
    /// one-element slice.
    pub fn items(&self) -> &[Self] {
        if let Self::List(items) = self { items } else { std::slice::from_ref(self) }
    }

    /// Rewrites a Protobuf option's dotted member path as nested maps: `.b.c = 1` becomes
    /// `{ b: { c: 1 } }`.
    pub fn members_to_maps(self) -> Self {
        match self {
            Self::Member(member) => Self::Map(vec![(member.name, member.value.members_to_maps())]),
            other => other,
        }
    }
}

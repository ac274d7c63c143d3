//! The functions whose parameters have fixed types.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use headwater_sql::Value;

use super::casts::{quote_identifier, quote_literal};
use super::catalog::{Catalog, OWNER, SYSTEM_SCHEMAS};
use super::rows::UTF8;
use crate::error::{Error, Result, state};
use crate::settings::SERVER_VERSION;
use crate::tokens::Tokens;
use crate::types::Type;

type Body = fn(&Catalog<'_>, &[Value]) -> Result<Value>;

pub(super) struct Function {
    /// Names that are synonyms, or that have equal results here, separated by spaces.
    names: &'static str,
    /// The overloads, such as `oid int4 -> text`.
    signatures: &'static [&'static str],
    /// Whether the body is called when an argument is NULL. Otherwise the result is NULL.
    pub takes_nulls: bool,
    pub body: Body,
}

const fn strict(names: &'static str, signatures: &'static [&'static str], body: Body) -> Function {
    Function { names, signatures, takes_nulls: false, body }
}

const NULL: Body = |_, _| Ok(Value::Null);
const TRUE: Body = |_, _| Ok(true.into());
const FALSE: Body = |_, _| Ok(false.into());
const PRIVILEGE: &[&str] =
    &["text text -> bool", "oid text -> bool", "name text text -> bool", "name oid text -> bool"];

/// The functions that the SQL engine lacks.
static SESSION_FUNCTIONS: &[Function] = &[
    strict("version", &["-> text"], |_, _| {
        Ok(format!("PostgreSQL {SERVER_VERSION}, 64-bit").into())
    }),
    strict("current_database current_catalog", &["-> name"], |catalog, _| {
        Ok(catalog.session.database_name.into())
    }),
    strict("current_user current_role session_user user", &["-> name"], |catalog, _| {
        Ok(catalog.session.user.into())
    }),
    strict("current_schema", &["-> name"], |catalog, _| {
        Ok(catalog.session.settings.borrow().search_path().schemas().first().cloned().into())
    }),
    strict("current_schemas", &["bool -> _name"], |catalog, args| {
        let implicit = (args[0] == true.into()).then_some(SYSTEM_SCHEMAS[0]);
        let path = catalog.session.settings.borrow().search_path();
        let schemas = path.schemas().iter().map(String::as_str);
        Ok(Value::array(implicit.into_iter().chain(schemas).map(Value::from)))
    }),
    strict(
        "current_setting",
        &["text -> text", "text bool -> text"],
        |catalog, args| match catalog.session.settings.borrow().get(text(&args[0])) {
            Err(_) if args.get(1) == Some(&true.into()) => Ok(Value::Null),
            outcome => Ok(outcome?.1.into()),
        },
    ),
    strict("set_config", &["text text bool -> text"], |catalog, args| {
        let mut settings = catalog.session.settings.borrow_mut();
        settings.set(text(&args[0]), args[1].as_str(), args[2] == true.into())?;
        Ok(settings.get(text(&args[0]))?.1.into())
    }),
    strict("pg_backend_pid", &["-> int4"], |catalog, _| {
        Ok(Value::BigInt(catalog.session.process_id.into()))
    }),
    strict("pg_is_in_recovery", &["-> bool"], FALSE),
    strict("pg_is_other_temp_schema pg_relation_is_publishable", &["oid -> bool"], FALSE),
    strict("pg_my_temp_schema", &["-> oid"], |_, _| Ok(Value::BigInt(0))),
    strict("pg_advisory_unlock_all", &["-> void"], |_, _| Ok("".into())),
    strict("pg_client_encoding getdatabaseencoding", &["-> name"], |_, _| Ok("UTF8".into())),
    strict("pg_encoding_to_char", &["int4 -> name"], |_, args| {
        Ok(if integer(&args[0]) == UTF8 { "UTF8" } else { "" }.into())
    }),
    strict("pg_get_userbyid", &["oid -> name"], |catalog, args| {
        let oid = integer(&args[0]);
        let role = catalog.roles().into_iter().find(|(own, _)| *own == oid);
        Ok(role.map_or_else(|| format!("unknown (OID={oid})"), |(_, name)| name.to_owned()).into())
    }),
    Function {
        takes_nulls: true,
        ..strict("format_type", &["oid int4 -> text"], |catalog, args| {
            let modifier = args[1].as_i64().map(|modifier| modifier as i32);
            let name = args[0].as_i64().map(|oid| catalog.format_type(Type(oid as u32), modifier));
            Ok(name.transpose()?.into())
        })
    },
    strict("pg_table_is_visible", &["oid -> bool"], |catalog, args| {
        Ok(catalog.class(&args[0])?.map(|class| class.relation.is_visible).into())
    }),
    strict("pg_type_is_visible", &["oid -> bool"], |catalog, args| {
        let own = catalog.enum_of(Type(integer(&args[0]) as u32))?;
        Ok(own.is_none_or(|it| catalog.is_on_path(it)).into())
    }),
    strict("pg_function_is_visible pg_collation_is_visible", &["oid -> bool"], TRUE),
    strict("pg_tablespace_location", &["oid -> text"], |_, _| Ok("".into())),
    strict("to_regclass", &["text -> regclass"], |catalog, args| {
        Ok(catalog.object_oid(text(&args[0]), Type::REGCLASS)?.into())
    }),
    strict("to_regtype", &["text -> regtype"], |catalog, args| {
        Ok(catalog.object_oid(text(&args[0]), Type::REGTYPE)?.into())
    }),
    strict("pg_get_viewdef", &["oid -> text", "oid bool -> text"], |catalog, args| {
        catalog.class(&args[0])?.map_or(Ok(Value::Null), |class| catalog.definition(class))
    }),
    strict("has_table_privilege has_any_column_privilege", PRIVILEGE, |catalog, args| {
        let (relation, may_select) = privilege(catalog, args, "select")?;
        let class = catalog.class(&catalog.cast(relation, Type::TEXT, Type::REGCLASS)?)?;
        Ok(class.map(|it| Ok::<_, Error>(may_select && catalog.may_read(it)?)).transpose()?.into())
    }),
    strict("has_schema_privilege", PRIVILEGE, |catalog, args| {
        Ok(privilege(catalog, args, "usage")?.1.into())
    }),
    strict("has_database_privilege", PRIVILEGE, |catalog, args| {
        Ok(privilege(catalog, args, "connect")?.1.into())
    }),
    strict("quote_ident", &["text -> text"], |_, args| Ok(quote_identifier(text(&args[0])).into())),
    strict("parse_ident", &["text -> _text"], |_, args| {
        let mut tokens = Tokens::new(text(&args[0]))?;
        let mut parts = vec![tokens.name()?];
        while tokens.take(".") {
            parts.push(tokens.name()?);
        }
        tokens.expect_end().map(|()| Value::array(parts.into_iter().map(Value::from)))
    }),
    strict("pg_get_indexdef", &["oid -> text", "oid int4 bool -> text"], |catalog, args| {
        let class = catalog.class(&args[0])?;
        let Some(indexed) = class.map(|it| catalog.index(it)).transpose()?.flatten() else {
            return Ok(Value::Null);
        };
        let column = |number: i64| indexed.index.columns.get(usize::try_from(number - 1).ok()?);
        Ok(match args.get(1).map_or(0, integer) {
            0 => indexed.definition(args.get(2) == Some(&true.into())),
            number => column(number).map(|(name, _)| quote_identifier(name)).unwrap_or_default(),
        }
        .into())
    }),
    strict("pg_get_constraintdef", &["oid -> text", "oid bool -> text"], |catalog, args| {
        Ok(catalog.constraint_definition(integer(&args[0]))?.into())
    }),
    strict("acldefault", &["char oid -> _text"], |_, args| Ok(default_privileges(text(&args[0])))),
    strict("obj_description", &["oid -> text", "oid name -> text"], |catalog, args| {
        catalog.object_description(&args[0], args.get(1).map(text))
    }),
    strict("col_description", &["oid int4 -> text"], |catalog, args| {
        catalog.column_description(&args[0], &args[1])
    }),
    // These describe objects that do not exist here. For an unknown OID, PostgreSQL gives NULL too.
    strict("shobj_description", &["oid -> text", "oid name -> text"], NULL),
    strict("pg_get_expr", &["text oid -> text", "text oid bool -> text"], NULL),
    strict(
        "pg_get_triggerdef pg_get_ruledef pg_get_partkeydef \
         pg_get_statisticsobjdef_columns pg_get_function_result pg_get_function_arguments",
        &["oid -> text", "oid bool -> text"],
        NULL,
    ),
    strict("pg_get_serial_sequence", &["text text -> text"], NULL),
    strict(
        "pg_table_size pg_relation_size pg_total_relation_size",
        &["regclass -> int8"],
        |catalog, args| catalog.byte_size(&args[0]),
    ),
    // Indexes are a part of each server's local state, and not of a topic.
    strict("pg_indexes_size", &["regclass -> int8"], NULL),
    strict(
        "pg_size_pretty",
        &["int8 -> text"],
        |_, args| Ok(pretty_size(integer(&args[0])).into()),
    ),
];

/// The functions that the SQL engine has too.
static COMMON_FUNCTIONS: &[Function] = &[
    strict("now current_timestamp", &["-> timestamptz"], |catalog, _| {
        Ok(Value::Timestamp(catalog.session.now_ms))
    }),
    strict("lower", &["text -> text"], |_, args| Ok(text(&args[0]).to_lowercase().into())),
    strict("upper", &["text -> text"], |_, args| Ok(text(&args[0]).to_uppercase().into())),
    strict("length char_length", &["text -> int4"], |_, args| {
        Ok(Value::BigInt(text(&args[0]).chars().count() as i64))
    }),
    strict("trim btrim", &["text -> text", "text text -> text"], |_, args| {
        let letters = BTreeSet::from_iter(args.get(1).map_or(" ", text).chars());
        Ok(text(&args[0]).trim_matches(|letter| letters.contains(&letter)).into())
    }),
    strict("rtrim", &["text text -> text"], |_, args| {
        let letters = BTreeSet::from_iter(text(&args[1]).chars());
        Ok(text(&args[0]).trim_end_matches(|letter| letters.contains(&letter)).into())
    }),
    strict("substr substring", &["text int4 -> text", "text int4 int4 -> text"], |_, args| {
        let start = integer(&args[1]);
        let end = args.get(2).map_or(i64::MAX, |count| start + integer(count));
        if end < start {
            return Err(Error::new(state::INVALID_PARAMETER_VALUE, "A length cannot be negative."));
        }
        let letters = text(&args[0]).chars().zip(1..).filter(|(_, at)| (start..end).contains(at));
        Ok(letters.map(|(letter, _)| letter).collect::<String>().into())
    }),
    strict("replace", &["text text text -> text"], |catalog, args| {
        let [whole, from, to] = [0, 1, 2].map(|index| text(&args[index]));
        if from.is_empty() {
            return Ok(args[0].clone());
        }
        catalog.count_bytes(whole.matches(from).count().saturating_mul(to.len()))?;
        Ok(whole.replace(from, to).into())
    }),
    strict("quote_literal", &["text -> text"], |_, args| Ok(quote_literal(text(&args[0])).into())),
    strict("split_part", &["text text int4 -> text"], |_, args| {
        let (whole, separator) = (text(&args[0]), text(&args[1]));
        let Ok(index) = usize::try_from(integer(&args[2]) - 1) else {
            return Err(Error::unsupported("split_part with a position below 1 here"));
        };
        let mut parts = whole.splitn(if separator.is_empty() { 1 } else { usize::MAX }, separator);
        Ok(parts.nth(index).unwrap_or_default().into())
    }),
    strict("starts_with", &["text text -> bool"], |_, args| {
        Ok(text(&args[0]).starts_with(text(&args[1])).into())
    }),
    strict("string_to_array", &["text text -> _text"], |_, args| {
        Ok(match (text(&args[0]), text(&args[1])) {
            ("", _) => Value::array([]),
            (whole, "") => Value::array([whole.into()]),
            (whole, separator) => Value::array(whole.split(separator).map(Value::from)),
        })
    }),
];

impl Function {
    fn has_name(&self, name: &str) -> bool {
        self.names.split(' ').any(|own| own == name)
    }

    /// The types of the parameters and of the result, for each overload.
    pub fn overloads(&self) -> impl Iterator<Item = (Vec<Type>, Type)> {
        self.signatures.iter().map(|signature| {
            let names = signature.split(' ').filter(|word| *word != "->");
            let mut types = Vec::from_iter(names.map(|it| Type::named(it).expect("it is a type")));
            let result = types.pop().expect("a signature has a result");
            (types, result)
        })
    }
}

pub(super) fn find(name: &str) -> Option<&'static Function> {
    SESSION_FUNCTIONS.iter().chain(COMMON_FUNCTIONS).find(|function| function.has_name(name))
}

pub(super) fn is_about_session(name: &str) -> bool {
    static NAMES: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
        let names = SESSION_FUNCTIONS.iter().flat_map(|function| function.names.split(' '));
        names.chain(["pg_get_keywords"]).collect()
    });
    NAMES.contains(name)
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().expect("the binder has checked the argument's type")
}

pub(super) fn integer(value: &Value) -> i64 {
    value.as_i64().expect("the binder has checked the argument's type")
}

/// The object of a function such as `has_table_privilege`, and whether it asks for `granted`, which
/// is the only privilege that the port gives on such an object.
fn privilege<'v>(
    catalog: &Catalog<'_>,
    args: &'v [Value],
    granted: &str,
) -> Result<(&'v Value, bool)> {
    let (user, args) = args.split_at(args.len() - 2);
    if user.iter().any(|user| text(user) != catalog.session.user) {
        return Err(Error::unsupported("the privileges of another user"));
    }
    let mut asked = text(&args[1]).split(',');
    Ok((&args[0], asked.any(|it| it.trim().eq_ignore_ascii_case(granted))))
}

/// What the owner and the public may do with a new object of this kind.
fn default_privileges(kind: &str) -> Value {
    let (public, own) = match kind {
        "r" => (None, "arwdDxt"),
        "s" => (None, "rwU"),
        "n" => (None, "UC"),
        "L" => (None, "rw"),
        "d" => (Some("Tc"), "CTc"),
        "f" => (Some("X"), "X"),
        "l" | "T" => (Some("U"), "U"),
        _ => (None, "U"),
    };
    let grants = public.map(|it| ("", it)).into_iter().chain([(OWNER.1, own)]);
    Value::array(grants.map(|(role, rights)| format!("{role}={rights}/{}", OWNER.1).into()))
}

/// The function `format`, without positions and widths. The arguments are texts or NULL.
pub(super) fn format(catalog: &Catalog<'_>, args: &[Value]) -> Result<Value> {
    let Some(pattern) = args[0].as_str() else { return Ok(Value::Null) };
    let invalid = |message| Error::new(state::INVALID_PARAMETER_VALUE, message);
    let (mut letters, mut args, mut result) = (pattern.chars(), args[1..].iter(), String::new());

    while let Some(letter) = letters.next() {
        let kind = if letter == '%' { letters.next() } else { Some('%') };
        let mut next =
            || args.next().map(Value::as_str).ok_or(invalid("format lacks an argument."));
        let part = match kind {
            Some('%') => letter.to_string(),
            Some('s') => next()?.unwrap_or_default().to_owned(),
            Some('I') => quote_identifier(next()?.ok_or(invalid("An identifier cannot be NULL."))?),
            Some('L') => next()?.map_or("NULL".to_owned(), quote_literal),
            _ => return Err(Error::unsupported("other specifiers of format than %s, %I and %L")),
        };
        catalog.count_bytes(part.len())?;
        result += &part;
    }
    Ok(result.into())
}

fn pretty_size(bytes: i64) -> String {
    const UNITS: [&str; 6] = ["bytes", "kB", "MB", "GB", "TB", "PB"];
    let (mut size, mut unit) = (bytes as f64, 0);
    while size.abs().round() >= 10_240.0 && unit + 1 < UNITS.len() {
        (size, unit) = (size / 1_024.0, unit + 1);
    }
    format!("{} {}", size.round(), UNITS[unit])
}

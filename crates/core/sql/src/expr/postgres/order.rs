//! The keys by which collated texts and enums sort.
//!
//! A sort key ends with a zero and the text. So the bytes decide between texts that a collation
//! takes for equal, as in PostgreSQL, and MIN can find its text again.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::json_tree::Json;
use super::{CHAR, constant_text, string};
use crate::builtins::Bound;
use crate::collation::Keys;
use crate::error::ValueError;
use crate::expr::{Expr, Op, operators};
use crate::sortable;
use crate::types::Type;
use crate::value::{Outcome, Value};

fn constant(call: &Expr, index: usize) -> &str {
    constant_text(&call.args[index]).expect("the planner passes a constant")
}

fn with_text(mut key: Vec<u8>, text: &str) -> Value {
    key.push(0);
    key.extend(text.bytes());
    Value::Bytes(key.into())
}

/// The keys of the locale in the argument at `index`, which the fingerprint of those keys follows.
fn keys(call: &Expr, index: usize) -> Result<Keys, ValueError> {
    let locale = constant(call, index);
    let keys = Keys::new(locale).filter(|keys| keys.fingerprint() == constant(call, index + 1));
    keys.ok_or_else(|| {
        ValueError::argument(format!(
            "This build has other sort keys for the collation {locale} than the view has stored. \
             Run CREATE OR REPLACE MATERIALIZED VIEW with the same query."
        ))
    })
}

/// LIKE as in MySQL, where each character of the pattern matches those that equal it under the
/// collation. The arguments are the text, the pattern, the locale and the fingerprint.
pub(super) fn prepare_like(call: &Expr) -> Result<Bound, ValueError> {
    let keys = keys(call, 2)?;
    let of_ascii = Vec::from_iter(('\0'..='\x7f').map(|letter| keys.of_character(letter)));

    Ok(Box::new(move |args| {
        let key = |letter: char| match of_ascii.get(letter as usize) {
            Some(key) => Cow::Borrowed(&key[..]),
            None => Cow::Owned(keys.of_character(letter)),
        };

        // Equal characters become the first such one of the pattern.
        let mut firsts = BTreeMap::new();
        let pattern = String::from_iter(string(&args[1]).chars().map(|letter| match letter {
            '%' | '_' | '\\' => letter,
            _ => *firsts.entry(key(letter)).or_insert(letter),
        }));
        let text = string(&args[0]).chars().map(|it| firsts.get(&key(it)).copied().unwrap_or(it));
        Ok(operators::like(&String::from_iter(text), &pattern, Some('\\')).into())
    }))
}

/// The arguments are the text, the locale, and the fingerprint of that locale's keys.
pub(super) fn prepare_key(call: &Expr, has_text: bool) -> Result<Bound, ValueError> {
    let keys = keys(call, 1)?;
    let is_padded = call.args[0].ty == CHAR;
    Ok(Box::new(move |args| {
        let text = string(&args[0]);
        let key = keys.of(if is_padded { text.trim_end_matches(' ') } else { text });
        Ok(if has_text { with_text(key, text) } else { Value::Bytes(key.into()) })
    }))
}

/// The key of a JSONB. If a collation orders its strings, its locale and fingerprint follow.
pub(super) fn prepare_json_key(call: &Expr) -> Result<Bound, ValueError> {
    let keys = (call.args.len() > 1).then(|| keys(call, 1)).transpose()?;
    Ok(Box::new(move |args| {
        let text_key = |text: &str| match &keys {
            Some(keys) => with_text(keys.of(text), text),
            None => text.into(),
        };
        Ok(Value::Bytes(Json::of(&args[0])?.sort_key(&text_key).into()))
    }))
}

/// A text as an enum. It has the arguments of [`prepare_enum_key`], which refuses an unknown label.
pub(super) fn prepare_enum_cast(call: &Expr) -> Result<Bound, ValueError> {
    let key = prepare_enum_key(call)?;
    Ok(Box::new(move |args| key(args).map(|_| args[0].clone())))
}

/// The arguments are the label, and a JSON array of all labels.
pub(super) fn prepare_enum_key(call: &Expr) -> Result<Bound, ValueError> {
    let labels: Vec<String> = serde_json::from_str(constant(call, 1))
        .map_err(|_| ValueError::malformed("It is no list of labels."))?;
    let ranks: BTreeMap<String, usize> = labels.into_iter().zip(0..).collect();

    Ok(Box::new(move |args| {
        let label = string(&args[0]);
        let rank = ranks.get(label).ok_or_else(|| {
            ValueError::argument(format!("The enum did not have the label '{label}'."))
        })?;
        Ok(with_text(format!("{rank:06}").into(), label))
    }))
}

/// The key of an array, in which NULL follows the other elements. If its elements need keys, the
/// further arguments are the name of their function and that function's constants.
pub(super) fn prepare_array_key(call: &Expr) -> Result<Bound, ValueError> {
    let key_of = |array: &Value| {
        let mut key = sortable::key_buffer(&[]);
        sortable::write_nested(array, &mut key);
        Value::Bytes(key.into())
    };
    let [array, element, constants @ ..] = &call.args[..] else {
        return Ok(Box::new(move |args| Ok(key_of(&args[0]))));
    };

    let name = constant(call, 1);
    let element = Expr { ty: array.ty.item_or_self().clone(), ..element.clone() };
    let args = [&[element], constants].concat();
    let function = super::find(name).ok_or_else(|| super::unsupported("function", name))?;
    let element_key = function.bind(&Expr::new(Op::Postgres(function), Type::Bytes, args))?;

    Ok(Box::new(move |args| {
        let items = args[0].as_slice().expect("the planner passes an array");
        let keys = items.iter().map(|item| match item {
            Value::Null => Ok(Value::Null),
            _ => element_key(std::slice::from_ref(item)),
        });
        Ok(key_of(&keys.collect::<Result<Vec<_>, _>>()?.into()))
    }))
}

pub(super) fn text_of_key(args: &[Value], _: &Type) -> Outcome {
    let key = args[0].as_bytes().expect("the planner passes a sort key");
    let end = key.iter().position(|byte| *byte == 0).expect("a sort key has a zero");
    Ok((&*String::from_utf8_lossy(&key[end + 1..])).into())
}

/// GREATEST or LEAST of pairs of a key and a value. Of equal keys the first one wins.
pub(super) fn extreme(args: &[Value], is_greatest: bool) -> Outcome {
    let pairs = args.chunks(2).filter(|pair| !pair[1].is_null());
    let first = pairs.min_by(|a, b| if is_greatest { b[0].cmp(&a[0]) } else { a[0].cmp(&b[0]) });
    Ok(first.map(|pair| pair[1].clone()).into())
}

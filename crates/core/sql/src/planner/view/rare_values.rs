//! PostgreSQL's rules for values that a plain comparison would miss.

use core::net::IpAddr;
use std::collections::BTreeSet;

use super::opaque::is_address;
use super::types::{self, call, cast, constant_text, text};
use crate::ast::view::{self as ast, ExprKind};
use crate::collation::ColumnOrder;
use crate::error::{Error, Result};
use crate::expr::postgres::{CHAR, CITEXT, ENUM, OPAQUE, REAL};
use crate::expr::{Expr, Op};
use crate::types::Type;

/// Converts the constants of IN to REAL where PostgreSQL does: if there are several, and that is
/// their common type with the value.
pub(super) fn real_list(mut args: Vec<Expr>) -> Result<Vec<Expr>> {
    let is_constant = |item: &Expr| item.columns().is_empty();
    let constants = args[1..].iter().filter(|item| is_constant(item));
    let compared = Vec::from_iter([&args[0]].into_iter().chain(constants).cloned());

    if compared.len() > 2 && types::common_type(&compared).is_ok_and(|ty| ty == REAL) {
        for item in args[1..].iter_mut().filter(|item| is_constant(item)) {
            *item = cast(item.clone(), &REAL)?;
        }
    }
    Ok(args)
}

/// Converts the arguments after the first, which are the elements of `ANY (ARRAY[…])`, to REAL if
/// that is their common type.
pub(super) fn real_array(mut args: Vec<Expr>) -> Result<Vec<Expr>> {
    if types::common_type(&args[1..]).is_ok_and(|ty| ty == REAL) {
        let elements = types::unify(args.split_off(1))?;
        args.extend(elements);
    }
    Ok(args)
}

/// PostgreSQL converts a CHAR(n) to TEXT if it meets one, but a VARCHAR to CHAR(n). Both are one type
/// here, so only the syntax can tell them apart. `args` are the bound operands of a comparison.
pub(super) fn convert_char_beside_text(written: &[ast::Expr], args: &mut [Expr]) -> Result<()> {
    const KEEPING_TYPES: [&str; 4] = ["COALESCE", "GREATEST", "LEAST", "UNNEST"];
    let is_text = |operand: &ast::Expr| match &operand.kind {
        ExprKind::Cast(_, "TEXT") | ExprKind::Operator("||" | "->>" | "#>>") => true,
        ExprKind::Call(name) => !KEEPING_TYPES.contains(&name.as_str()),
        _ => false,
    };

    for other in 1..args.len() {
        let (padded, plain) = match (&args[0].ty, &args[other].ty) {
            (&CHAR, Type::String) => (0, other),
            (Type::String, &CHAR) => (other, 0),
            _ => continue,
        };

        // The first operand of a list must keep its type for the other elements.
        if matches!(written[plain].kind, ExprKind::Cast(_, "VARCHAR")) {
            args[plain] = cast(args[plain].clone(), &CHAR)?;
        } else if is_text(&written[plain]) && (padded != 0 || written[1..].iter().all(is_text)) {
            args[padded] = types::without_padding(args[padded].clone());
        }
    }
    Ok(())
}

/// The texts that an INET or CIDR column can have for the address `written`.
fn address_spellings(written: &str) -> Option<Vec<String>> {
    let (address, prefix) = written.split_once('/').unzip();
    let address: IpAddr = address.unwrap_or(written).parse().ok()?;
    let all_bits = if address.is_ipv4() { 32 } else { 128 };
    let bits: u8 = prefix.map_or(Some(all_bits), |prefix| prefix.parse().ok())?;

    let mut spellings = vec![written.to_owned(), format!("{address}/{bits}")];
    spellings.extend((bits == all_bits).then(|| address.to_string()));
    Some(spellings)
}

/// The text that a MACADDR column has for the address `written`.
fn mac_spellings(written: &str) -> Option<Vec<String>> {
    let digits = written.replace([':', '-'], "").to_ascii_lowercase();
    let is_address = digits.len() == 12 && digits.bytes().all(|it| it.is_ascii_hexdigit());
    let pairs = || Vec::from_iter((0..6).map(|index| &digits[2 * index..][..2]));
    (is_address && written.len() == 17).then(|| vec![written.to_owned(), pairs().join(":")])
}

/// Compares a column of addresses with each spelling of its constants. Returns `None` for any other
/// comparison.
pub(super) fn address_comparison(name: &str, args: &[Expr]) -> Result<Option<Expr>> {
    let at = usize::from(name != "IN" && args[0].ty != OPAQUE);
    let Some(value) = args.get(at).filter(|value| value.ty == OPAQUE) else { return Ok(None) };

    let (mut list, mut has_address) = (vec![value.clone()], false);
    for (_, item) in args.iter().enumerate().filter(|(index, _)| *index != at) {
        let written = constant_text(item);
        match written.and_then(|it| address_spellings(it).or_else(|| mac_spellings(it))) {
            Some(spellings) => {
                list.extend(spellings.iter().map(|spelling| text(spelling)));
                has_address = true;
            }
            None => list.push(item.clone()),
        }
    }
    if !has_address {
        return Ok(None);
    }

    let is_found = call("IN", Type::Boolean, types::comparable(list)?);
    Ok(Some(match name {
        "<>" => types::predicate(Op::Not, vec![is_found]),
        "IS DISTINCT FROM" => call(name, Type::Boolean, vec![is_found, types::boolean(true)]),
        _ => is_found,
    }))
}

/// Whether INET and CIDR meet. The text of an INET lacks a prefix that has all bits.
pub(super) fn mixes_addresses(opaque_types: &BTreeSet<String>) -> bool {
    ["INET", "CIDR"].iter().all(|name| opaque_types.contains(*name))
}

/// Makes the values of a result in which INET and CIDR meet those of an INET, as PostgreSQL does.
pub(super) fn unify_addresses<'a>(
    results: impl IntoIterator<Item = &'a mut Expr>,
    opaque_types: &mut BTreeSet<String>,
) {
    if !mixes_addresses(opaque_types) {
        return;
    }

    opaque_types.remove("CIDR");
    for result in results.into_iter().filter(|it| *it.ty.item_or_self() == OPAQUE) {
        let args = vec![result.clone(), types::boolean(false)];
        *result = call("ADDRESS SPELLING", result.ty.clone(), args);
    }
}

/// The sort key of an opaque value, which must be an address.
pub(super) fn opaque_key(
    value: &Expr,
    opaque_types: &BTreeSet<String>,
    has_text: bool,
) -> Result<Expr> {
    match opaque_types.iter().find(|name| !is_address(name)) {
        Some(name) => {
            let error = types::unknown_order(value);
            Err(Error { message: error.message.replacen(OPAQUE.base_name(), name, 1), ..error })
        }
        None if opaque_types.is_empty() => Err(types::unknown_order(value)),
        None => Ok(call("ADDRESS KEY", Type::Bytes, vec![value.clone(), types::boolean(has_text)])),
    }
}

/// An address as its cast to text has it, which is always with a prefix.
pub(super) fn address_text(address: Expr) -> Expr {
    call("ADDRESS TEXT", Type::String, vec![address])
}

/// Gives the operands of a search in an array of addresses, or of a comparison of such arrays, the
/// spelling that their column has.
pub(super) fn respell_addresses(name: &str, args: &mut [Expr], opaque_types: &BTreeSet<String>) {
    const SEARCHES: [&str; 9] = [
        "=",
        "<>",
        "IN",
        "IS DISTINCT FROM",
        "IN ARRAY",
        "ARRAY CONTAINS",
        "&&",
        "ARRAY_POSITION",
        "ARRAY_REMOVE",
    ];
    if !SEARCHES.contains(&name)
        || !opaque_types.iter().any(|name| is_address(name))
        || !args.iter().any(|arg| arg.ty.is_nested())
    {
        return;
    }

    let has_prefix = types::boolean(!opaque_types.contains("INET"));
    for arg in args.iter_mut().skip(usize::from(name == "ARRAY_REMOVE")) {
        *arg = call("ADDRESS SPELLING", arg.ty.clone(), vec![arg.clone(), has_prefix.clone()]);
    }
}

/// The warning for an opaque value that can equal one with another text.
pub(super) fn inexact_equality(value: &Expr, opaque_types: &BTreeSet<String>) -> Option<String> {
    // The functions of ranges return the spelling of a column.
    let is_canonical = matches!(&value.op, Op::Postgres(name) if name.starts_with("RANGE "));
    let is_constant = value.columns().is_empty() && !is_canonical;
    let has_spellings = |name: &&String| match name.as_str() {
        "NUMRANGE" | "NUMMULTIRANGE" => true,
        "HSTORE" | "TSVECTOR" => is_constant,
        name => is_constant && name.ends_with("RANGE"),
    };

    let name = opaque_types.iter().find(has_spellings)?;
    Some(format!(
        "Values of the type {name} are compared by their text, so equal ones with other spellings \
         differ here. To accept this, append ::text to the column."
    ))
}

/// The type of a captured array whose elements are not plain texts.
pub(super) fn array_type(declared: &Type, order: Option<&ColumnOrder>) -> Option<Type> {
    let element = match order.filter(|_| *declared == Type::array(Type::String))? {
        ColumnOrder::Labels(_) => ENUM,
        ColumnOrder::Opaque(name) if name == "BPCHAR" => CHAR,
        ColumnOrder::Opaque(name) if name == "CITEXT" => CITEXT,
        ColumnOrder::Opaque(_) => OPAQUE,
        ColumnOrder::Collation(_) => return None,
    };
    Some(Type::array(element))
}

//! The functions and operators of IP addresses, and the spellings under which addresses are equal.

use core::net::IpAddr;
use std::collections::BTreeSet;

use super::opaque::{cast_to, typed_call};
use super::operators::operator;
use super::overloads::no_overload;
use super::types::{self, call, cast, constant_text, is_untyped, text};
use crate::error::Result;
use crate::expr::postgres::{Function, OPAQUE};
use crate::expr::{Expr, Op};
use crate::types::Type;

pub(super) fn is_address(type_name: &str) -> bool {
    ["INET", "CIDR"].contains(&type_name)
}

pub(super) fn address_function(name: &str, type_name: &str, args: &[Expr]) -> Result<Option<Expr>> {
    Ok(Some(match (name, args) {
        ("HOST", [_]) => call(Function::AddressHost, Type::String, args.to_vec()),
        ("MASKLEN", [_]) => call(Function::AddressMasklen, Type::Integer, args.to_vec()),
        ("FAMILY", [_]) => call(Function::AddressFamily, Type::Integer, args.to_vec()),
        ("NETWORK", [_]) => typed_call(Function::AddressNetwork, "CIDR", args.to_vec()),
        ("BROADCAST", [_]) => typed_call(Function::AddressBroadcast, "INET", args.to_vec()),
        ("NETMASK", [_]) => typed_call(Function::AddressNetmask, "INET", args.to_vec()),
        ("HOSTMASK", [_]) => typed_call(Function::AddressHostmask, "INET", args.to_vec()),
        ("SET_MASKLEN", [address, length]) if length.ty == Type::Integer || is_untyped(length) => {
            let args = vec![address.clone(), cast(length.clone(), &Type::Integer)?];
            let changed = typed_call(Function::AddressSetMasklen, "INET", args);
            if type_name == "CIDR" { cast_to(changed, type_name)? } else { changed }
        }
        _ => return Ok(None),
    }))
}

pub(super) fn address_operator(name: &str, left: Expr, right: Expr) -> Result<Expr> {
    let is_within = |inner: &Expr, outer: &Expr| {
        call(Function::AddressWithin, Type::Boolean, vec![inner.clone(), outer.clone()])
    };
    let (forward, backward) = (is_within(&left, &right), is_within(&right, &left));

    match name {
        "<<=" => Ok(forward),
        ">>=" => Ok(backward),
        "<<" => operator("AND", vec![forward, operator("NOT", vec![backward])?]),
        ">>" => operator("AND", vec![backward, operator("NOT", vec![forward])?]),
        "&&" => operator("OR", vec![forward, backward]),
        _ => Err(no_overload(name, &[left, right])),
    }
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
pub(super) fn address_comparison(operator: Function, args: &[Expr]) -> Result<Option<Expr>> {
    let at = usize::from(operator != Function::In && args[0].ty != OPAQUE);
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

    let is_found = call(Function::In, Type::Boolean, types::comparable(list)?);
    Ok(Some(match operator {
        Function::NotEqual => types::predicate(Op::Not, vec![is_found]),
        Function::IsDistinctFrom => {
            call(operator, Type::Boolean, vec![is_found, types::boolean(true)])
        }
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
        *result = call(Function::AddressSpelling, result.ty.clone(), args);
    }
}

/// An address as its cast to text has it, which is always with a prefix.
pub(super) fn address_text(address: Expr) -> Expr {
    call(Function::AddressText, Type::String, vec![address])
}

/// Gives the operands of a search in an array of addresses, or of a comparison of such arrays, the
/// spelling that their column has.
pub(super) fn respell_addresses(
    function: Function,
    args: &mut [Expr],
    opaque_types: &BTreeSet<String>,
) {
    const SEARCHES: [Function; 9] = [
        Function::Equal,
        Function::NotEqual,
        Function::In,
        Function::IsDistinctFrom,
        Function::InArray,
        Function::ArrayContains,
        Function::ArraysOverlap,
        Function::ArrayPosition,
        Function::ArrayRemove,
    ];
    if !SEARCHES.contains(&function)
        || !opaque_types.iter().any(|name| is_address(name))
        || !args.iter().any(|arg| arg.ty.is_nested())
    {
        return;
    }

    let has_prefix = types::boolean(!opaque_types.contains("INET"));
    for arg in args.iter_mut().skip(usize::from(function == Function::ArrayRemove)) {
        *arg =
            call(Function::AddressSpelling, arg.ty.clone(), vec![arg.clone(), has_prefix.clone()]);
    }
}

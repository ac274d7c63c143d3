//! Chooses among the overloads of a function.

use super::Function;
use crate::error::{Condition, Error, Result};
use crate::types::{Field, Type};

/// An argument of a call.
pub(crate) struct Argument {
    pub ty: Type,
    /// Whether the argument is a time unit such as `SECONDS`.
    pub is_unit: bool,
    /// Whether the argument is a string literal, which is also accepted for a date or time
    /// parameter.
    pub is_text: bool,
}

/// The type of a parameter or of a result.
#[derive(Debug)]
enum Pattern {
    Exact(Type),
    Decimal,
    Any,
    Unit,
    Variable(usize),
    Array(Box<Pattern>),
    Map(Box<Pattern>, Box<Pattern>),
    Struct(Vec<(&'static str, Pattern)>),
}

struct Signature {
    parameters: Vec<Pattern>,
    /// The position of the parameter that takes any number of arguments.
    variadic: Option<usize>,
    result: Pattern,
}

/// The types bound to a signature's type variables `A` to `Z`.
type Bindings = [Option<Type>; 26];

/// Splits a list at the commas that are not inside brackets.
fn items(list: &'static str) -> impl Iterator<Item = &'static str> {
    let mut depth = 0;
    let parts = list.split(move |character| {
        depth +=
            i32::from(matches!(character, '<' | '(')) - i32::from(matches!(character, '>' | ')'));
        character == ',' && depth == 0
    });
    parts.map(str::trim).filter(|item| !item.is_empty())
}

impl Signature {
    /// # Panics
    /// Parses a function signature. Panics if it is malformed; a test parses all built-in
    /// signatures.
    fn parse(text: &'static str) -> Signature {
        let (list, result) = text[1..].split_once(") ").expect("a signature has a result");
        let types = items(list).map(|item| item.split_once(' ').expect("a parameter has a name").1);
        let types: Vec<&str> = types.collect();
        Signature {
            parameters: types.iter().map(|ty| Pattern::parse(ty.trim_end_matches("..."))).collect(),
            variadic: types.iter().position(|ty| ty.ends_with("...")),
            result: Pattern::parse(result),
        }
    }

    /// The parameter type pattern for each of `count` arguments, repeating the variadic parameter
    /// as needed. `None` if the signature cannot take that many.
    fn patterns(&self, count: usize) -> Option<Vec<&Pattern>> {
        let Some(variadic) = self.variadic else {
            return (count == self.parameters.len()).then(|| self.parameters.iter().collect());
        };
        let repeats = (count + 1).checked_sub(self.parameters.len())?;
        let repeated = std::iter::repeat_n(&self.parameters[variadic], repeats);
        Some(
            self.parameters[..variadic]
                .iter()
                .chain(repeated)
                .chain(&self.parameters[variadic + 1..])
                .collect(),
        )
    }

    /// Matches a call's arguments against this function signature. Returns the types to convert the
    /// arguments to, and the result type; `None` if they do not match.
    fn apply(&self, arguments: &[Argument]) -> Option<(Vec<Type>, Type)> {
        let patterns = self.patterns(arguments.len())?;
        let mut bindings = Bindings::default();
        for (pattern, argument) in patterns.iter().zip(arguments) {
            let is_time =
                argument.is_text && pattern.instantiate(&Type::Null, &bindings).is_temporal();
            if argument.is_unit != matches!(pattern, Pattern::Unit)
                || !is_time && !pattern.bind(&argument.ty, &mut bindings)
            {
                return None;
            }
        }
        let types: Vec<Type> = patterns
            .iter()
            .zip(arguments)
            .map(|(pattern, it)| pattern.instantiate(&it.ty, &bindings))
            .collect();
        let decimal = types.iter().find_map(|ty| match ty {
            Type::Array(item) => Some(&**item).filter(|item| matches!(item, Type::Decimal { .. })),
            _ => Some(ty).filter(|ty| matches!(ty, Type::Decimal { .. })),
        });
        let result = self.result.instantiate(decimal.unwrap_or(&Type::Null), &bindings);
        Some((types, result))
    }
}

impl Pattern {
    fn parse(text: &'static str) -> Pattern {
        let (name, inner) =
            text.strip_suffix('>').and_then(|text| text.split_once('<')).unwrap_or((text, ""));
        let mut inner = items(inner);
        let mut next = || Box::new(Pattern::parse(inner.next().expect("a type inside brackets")));

        match name {
            "DECIMAL" => Pattern::Decimal,
            "ANY" => Pattern::Any,
            "UNIT" => Pattern::Unit,
            "INT" => Pattern::Exact(Type::Integer),
            "ARRAY" => Pattern::Array(next()),
            "MAP" => Pattern::Map(next(), next()),
            "STRUCT" => {
                let fields = inner.map(|field| field.split_once(' ').expect("a field has a name"));
                Pattern::Struct(fields.map(|(name, ty)| (name, Pattern::parse(ty))).collect())
            }
            _ if name.len() == 1 => Pattern::Variable(usize::from(name.as_bytes()[0] - b'A')),
            _ => {
                let numbers = [Type::Boolean, Type::Integer, Type::BigInt, Type::Double];
                let mut known = numbers.into_iter().chain([
                    Type::String,
                    Type::Bytes,
                    Type::Date,
                    Type::Time,
                    Type::Timestamp,
                ]);
                Pattern::Exact(
                    known
                        .find(|ty| ty.base_name() == name)
                        .unwrap_or_else(|| panic!("{name} is not a type")),
                )
            }
        }
    }

    /// Returns whether an argument of type `ty` can be passed to this parameter. Also widens the
    /// types bound to the parameter's type variables so that they include `ty`.
    fn bind(&self, ty: &Type, bindings: &mut Bindings) -> bool {
        match (self, ty) {
            (_, Type::Null) | (Pattern::Any | Pattern::Unit, _) => true,
            (Pattern::Exact(exact), _) => exact.common(ty).as_ref() == Some(exact),
            (Pattern::Decimal, _) => ty.digits().is_some(),
            (Pattern::Variable(index), _) => {
                bindings[*index] = bindings[*index].as_ref().unwrap_or(ty).common(ty);
                bindings[*index].is_some()
            }
            (Pattern::Array(pattern), Type::Array(item)) => pattern.bind(item, bindings),
            (Pattern::Map(keys, values), Type::Map(key, value)) => {
                keys.bind(key, bindings) && values.bind(value, bindings)
            }
            _ => false,
        }
    }

    /// The concrete type of this parameter or result. The argument type `given` supplies the parts
    /// that the signature leaves open.
    fn instantiate(&self, given: &Type, bindings: &Bindings) -> Type {
        let (key, item) = match given {
            Type::Array(item) => (given, &**item),
            Type::Map(key, value) => (&**key, &**value),
            _ => (given, given),
        };
        match self {
            Pattern::Exact(ty) => ty.clone(),
            Pattern::Decimal => given
                .digits()
                .map_or(Type::decimal(1, 0), |(precision, scale)| Type::decimal(precision, scale)),
            Pattern::Any | Pattern::Unit => given.clone(),
            Pattern::Variable(index) => bindings[*index].clone().unwrap_or(Type::Null),
            Pattern::Array(pattern) => Type::array(pattern.instantiate(item, bindings)),
            Pattern::Map(keys, values) => {
                Type::map(keys.instantiate(key, bindings), values.instantiate(item, bindings))
            }
            Pattern::Struct(fields) => Type::Struct(
                fields
                    .iter()
                    .map(|(name, it)| Field::new(*name, it.instantiate(given, bindings)))
                    .collect(),
            ),
        }
    }
}

/// Whether any overload of the SQL function takes a time unit keyword (`UNIT` in its signature) as
/// the argument at `index`.
pub(crate) fn takes_unit(function: &Function, index: usize) -> bool {
    let mut with_unit = function.signatures.iter().filter(|text| text.contains("UNIT"));
    with_unit
        .any(|text| matches!(Signature::parse(text).parameters.get(index), Some(Pattern::Unit)))
}

/// The types to which the arguments of a call convert, and the type of its result.
pub(crate) fn resolve(function: &Function, arguments: &[Argument]) -> Result<(Vec<Type>, Type)> {
    let mut matches: Vec<_> = function
        .signatures
        .iter()
        .filter_map(|text| Signature::parse(text).apply(arguments))
        .collect();
    if matches.is_empty() {
        let given: Vec<String> = arguments
            .iter()
            .map(|it| if it.is_unit { "UNIT".to_owned() } else { it.ty.to_string() })
            .collect();
        return Err(usage_error(function, &format!("({})", given.join(", "))));
    }
    let is_exact = |types: &[Type]| {
        types.iter().zip(arguments).all(|(ty, it)| it.ty == *ty || it.ty == Type::Null)
    };
    Ok(matches.swap_remove(matches.iter().position(|(types, _)| is_exact(types)).unwrap_or(0)))
}

pub(crate) fn usage_error(function: &Function, given: &str) -> Error {
    let parameters = function
        .signatures
        .iter()
        .map(|text| text.rsplit_once(") ").map_or(*text, |(list, _)| list));
    let forms: Vec<String> = parameters.map(|list| format!("{}{list})", function.name)).collect();
    Error::new(format!("{} does not take {given}. Use {}.", function.name, forms.join(" or ")))
        .with_cause(Condition::UndefinedFunction)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builtins::{self, Body};

    #[test]
    fn every_signature_parses_and_every_name_is_unique() {
        for function in builtins::all() {
            assert_eq!(
                builtins::all().filter(|other| other.name == function.name).count(),
                1,
                "{}",
                function.name
            );
            if !matches!(function.body, Body::Lambda) {
                function.signatures.iter().for_each(|text| drop(Signature::parse(text)));
            }
        }
    }
}

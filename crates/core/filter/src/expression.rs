//! CEL expressions: recognizing, checking and evaluating them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use cel::common::ast::{EntryExpr, Expr, LiteralValue, SourceInfo};
use cel::extractors::This;
use cel::objects::{Key, Map};
use cel::{Context, Env, IdedExpr, ParseErrors, Value};
use regex::bytes::{Regex, RegexBuilder};
use serde_json::value::RawValue;

use crate::cost::{self, Shape};
use crate::{Data, FilterError, Record, TooCostly};

const VARIABLES: [&str; 7] =
    ["key", "value", "headers", "partition", "offset", "timestamp", "size"];
const FUNCTIONS: [&str; 11] = [
    "contains",
    "startsWith",
    "endsWith",
    "matches",
    "size",
    "int",
    "uint",
    "double",
    "string",
    "bytes",
    "type",
];
const COMPARISONS: [&str; 6] = ["_==_", "_!=_", "_<_", "_<=_", "_>_", "_>=_"];
const TYPE_NAMES: [&str; 10] =
    ["bool", "int", "uint", "double", "string", "bytes", "list", "map", "null_type", "type"];
/// The maximum nesting depth of an expression, because parsing and evaluation are recursive.
const MAX_DEPTH: u16 = 32;
const MAX_BRACKETS: usize = 8;
const MAX_OPERATORS: usize = 100;
const MAX_PATTERN_BYTES: usize = 128 << 10;

/// By variable, the members that an expression selects from it; `None` if it uses the whole.
type Variables = BTreeMap<String, Option<BTreeSet<String>>>;

pub struct Expression {
    tree: IdedExpr,
    variables: Variables,
    functions: Context<'static, 'static>,
    /// The paths, such as `value.total`, that are compared with a number.
    numeric_paths: Vec<Vec<String>>,
}

impl Expression {
    pub(crate) fn compile(text: &str) -> Result<Self, FilterError> {
        check_size(text)?;
        let environment = Env::stdlib();
        let parsed =
            environment.parser().max_recursion_depth(MAX_DEPTH).parse_with_source_info(text);
        let (tree, source) = parsed.map_err(|errors| syntax_error(text, &errors))?;
        let mut check = Check {
            source: &source,
            variables: Variables::new(),
            patterns: BTreeMap::new(),
            locals: Vec::new(),
            numeric_paths: Vec::new(),
        };
        check.visit(&tree, 0)?;
        let Check { variables, patterns, numeric_paths, .. } = check;
        if !cost::is_within_limit(&tree, Shape::TYPICAL) {
            return Err(error_in_whole(
                text,
                "The expression is too costly. Use fewer nested macros.".to_owned(),
            ));
        }
        let mut functions = Context::with_env(Arc::new(environment));
        let matches = move |This(text): This<Arc<String>>, pattern: Arc<String>| {
            patterns.get(&*pattern).is_some_and(|pattern| pattern.is_match(text.as_bytes()))
        };
        functions.add_function("matches", matches).expect("cel is built without its own `matches`");
        Ok(Self { tree, variables, functions, numeric_paths })
    }

    pub(crate) fn reads(&self, variable: &str) -> bool {
        self.variables.contains_key(variable)
    }

    pub(crate) fn compares_with_number(&self, variable: &str) -> bool {
        self.numeric_paths.iter().any(|path| *path == [variable])
    }

    pub(crate) fn text_compared_with_number(&self, record: &Record<'_>) -> Option<String> {
        let member = |value, name: &String| match value {
            Value::Map(it) => it.map.get(&Key::from(name.clone())).cloned(),
            _ => None,
        };
        let is_numeric_text = |path: &&Vec<String>| {
            let found = path[1..].iter().try_fold(variable(&path[0], record), member);
            matches!(found, Some(Value::String(text)) if text.parse().is_ok_and(f64::is_finite))
        };
        self.numeric_paths.iter().find(is_numeric_text).map(|path| path.join("."))
    }

    pub(crate) fn matches(&self, record: &Record<'_>) -> Result<bool, TooCostly> {
        let mut scope = self.functions.new_inner_scope();
        let mut shape = Shape::SCALAR;
        for (name, members) in &self.variables {
            let selected = members.as_ref().and_then(|it| selected_members(name, record, it));
            let value = selected.unwrap_or_else(|| variable(name, record));
            shape = shape.either(Shape::of(&value));
            scope.add_variable_from_value(name, value);
        }
        if !cost::is_within_limit(&self.tree, shape) {
            return Err(TooCostly);
        }
        Ok(matches!(scope.resolve(&self.tree), Ok(Value::Bool(true))))
    }
}

/// An error whose span is the whole expression.
fn error_in_whole(text: &str, message: String) -> FilterError {
    FilterError { message, span: 0..text.chars().count() }
}

/// Rejects an expression with too many nested brackets or operators before it is parsed, to prevent
/// a stack overflow. The parser's own recursion limit ignores operator chains, and its stack frames
/// are large.
fn check_size(text: &str) -> Result<(), FilterError> {
    let (mut open, mut operators) = (0_usize, 0);
    for c in outside_quotes(text).chars() {
        open = (open + usize::from("([{".contains(c))).saturating_sub(")]}".contains(c).into());
        operators += usize::from("+-*/%.[<>=!?".contains(c));
        if open > MAX_BRACKETS {
            return Err(error_in_whole(
                text,
                format!("The expression has brackets more than {MAX_BRACKETS} levels deep."),
            ));
        }
    }
    if operators + text.matches(" in ").count() > MAX_OPERATORS {
        return Err(error_in_whole(text, "The expression has too many operators.".to_owned()));
    }
    Ok(())
}

fn variable(name: &str, record: &Record<'_>) -> Value {
    match name {
        "key" => of_data(record.key),
        "value" => of_data(record.value),
        "headers" => object(record.headers.iter().map(|(name, value)| {
            (String::from_utf8_lossy(name).into_owned(), value.map_or(Value::Null, of_bytes))
        })),
        "partition" => record.partition.into(),
        "offset" => record.offset.into(),
        "timestamp" => record.timestamp.into(),
        _ => Value::Int(record.size as i64),
    }
}

/// A JSON object with only these of its members, because converting the others is most of a filter's
/// work. `None` if the variable is no object, or has a name with an escape.
fn selected_members(name: &str, record: &Record<'_>, wanted: &BTreeSet<String>) -> Option<Value> {
    let data = match name {
        "key" => record.key,
        "value" => record.value,
        _ => return None,
    };
    let all: BTreeMap<&str, &RawValue> = serde_json::from_slice(data.bytes()).ok()?;
    let members = wanted.iter().filter_map(|name| {
        let json = serde_json::from_str(all.get(name.as_str())?.get()).ok();
        Some(json.map(|json| (name.clone(), of_json(json))))
    });
    Some(object(members.collect::<Option<Vec<_>>>()?.into_iter()))
}

fn of_data(data: Data<'_>) -> Value {
    let bytes = data.bytes();
    match data {
        Data::Null => Value::Null,
        Data::Raw(_) if !matches!(bytes.trim_ascii_start().first(), Some(b'{' | b'[')) => {
            of_bytes(bytes)
        }
        _ => serde_json::from_slice(bytes).map_or_else(|_| of_bytes(bytes), of_json),
    }
}

fn of_bytes(bytes: &[u8]) -> Value {
    str::from_utf8(bytes).map_or_else(|_| bytes.to_vec().into(), Value::from)
}

fn of_json(json: serde_json::Value) -> Value {
    use serde_json::Value as Json;
    match json {
        Json::Null => Value::Null,
        Json::Bool(value) => Value::Bool(value),
        Json::Number(number) => (number.as_i64().map(Value::Int))
            .or_else(|| number.as_u64().map(Value::UInt))
            .unwrap_or_else(|| Value::Float(number.as_f64().unwrap_or(f64::NAN))),
        Json::String(text) => text.into(),
        Json::Array(items) => Value::List(Arc::new(items.into_iter().map(of_json).collect())),
        Json::Object(members) => {
            object(members.into_iter().map(|(name, value)| (name, of_json(value))))
        }
    }
}

fn object(members: impl Iterator<Item = (String, Value)>) -> Value {
    Value::Map(Map { map: Arc::new(members.map(|(name, value)| (name.into(), value)).collect()) })
}

/// Validates a filter expression: finds unknown identifiers, which would silently match no record,
/// and compiles the regexes passed to `matches`.
struct Check<'a> {
    source: &'a SourceInfo,
    variables: Variables,
    patterns: BTreeMap<String, Regex>,
    /// The variables that enclosing CEL macros, such as `exists`, have bound at this point of the
    /// expression.
    locals: Vec<&'a str>,
    numeric_paths: Vec<Vec<String>>,
}

impl<'a> Check<'a> {
    fn visit(&mut self, node: &'a IdedExpr, depth: u16) -> Result<(), FilterError> {
        if depth > MAX_DEPTH {
            return Err(self.error(
                node,
                format!("The expression is nested more than {MAX_DEPTH} levels deep."),
            ));
        }

        let outer_locals = self.locals.len();
        let mut children = Vec::new();
        match &node.expr {
            Expr::Ident(name) if self.locals.contains(&name.as_str()) => {}
            Expr::Ident(name) if VARIABLES.contains(&name.as_str()) => {
                self.variables.insert(name.clone(), None);
            }
            Expr::Ident(name) if TYPE_NAMES.contains(&name.as_str()) => {}
            Expr::Ident(name) => {
                let message = format!(
                    "Unknown name {name}. A field is written value.{name}, and a string \"{name}\"."
                );
                return Err(self.error(node, message));
            }
            Expr::Call(call) => {
                let name = call.func_name.as_str();
                if name.starts_with(char::is_alphabetic) && !FUNCTIONS.contains(&name) {
                    return Err(self.error(
                        node,
                        format!("Unknown function {name}. There are: {}.", FUNCTIONS.join(", ")),
                    ));
                }
                if name == "matches" {
                    self.compile_pattern(call.args.last().unwrap_or(node))?;
                }
                if COMPARISONS.contains(&name) && call.args.iter().any(is_number) {
                    self.numeric_paths.extend(call.args.iter().filter_map(path_of));
                }
                children.extend(call.target.as_deref().into_iter().chain(&call.args));
            }
            Expr::Comprehension(macro_call) => {
                self.visit(&macro_call.iter_range, depth + 1)?;
                self.locals.extend([macro_call.iter_var.as_str(), macro_call.accu_var.as_str()]);
                children.extend([&macro_call.loop_cond, &macro_call.loop_step]);
            }
            Expr::List(list) => children.extend(&list.elements),
            Expr::Map(map) => children.extend(entries(map)),
            Expr::Select(select) => match &select.operand.expr {
                Expr::Ident(name) if self.is_variable(name) => {
                    let members = self.variables.entry(name.clone()).or_insert(Some([].into()));
                    members.iter_mut().for_each(|it| _ = it.insert(select.field.clone()));
                }
                _ => children.push(&*select.operand),
            },
            Expr::Literal(_) => {}
            Expr::Struct(_) | Expr::Unspecified => {
                return Err(self.error(node, "There are no message types.".to_owned()));
            }
        }

        children.into_iter().try_for_each(|child| self.visit(child, depth + 1))?;
        self.locals.truncate(outer_locals);
        Ok(())
    }

    fn is_variable(&self, name: &str) -> bool {
        VARIABLES.contains(&name) && !self.locals.contains(&name)
    }

    fn compile_pattern(&mut self, argument: &IdedExpr) -> Result<(), FilterError> {
        let Expr::Literal(LiteralValue::String(pattern)) = &argument.expr else {
            return Err(self
                .error(argument, "The pattern of matches must be a string in quotes.".to_owned()));
        };
        let pattern = pattern.inner();
        let build = |unicode| {
            RegexBuilder::new(pattern).unicode(unicode).size_limit(MAX_PATTERN_BYTES).build()
        };
        // If the pattern does not compile in Unicode mode, retry in ASCII mode: `\d`, `\w`, `\s`
        // and `\b` are supported only for ASCII, as in RE2.
        let compiled = build(true).or_else(|_| build(false)).map_err(|error| {
            // The `regex` crate reports a syntax error only as text, with the reason in the last
            // line.
            let text = error.to_string();
            let cause = text.lines().last().unwrap_or_default().trim_start_matches("error: ");
            self.error(argument, format!("Invalid regular expression: {cause}"))
        })?;
        self.patterns.insert(pattern.to_owned(), compiled);
        Ok(())
    }

    fn error(&self, node: &IdedExpr, message: String) -> FilterError {
        let (first, last) = self.source.offset_for(node.id).unwrap_or((0, u32::MAX));
        let characters = |bytes: usize| {
            self.source.source.char_indices().take_while(|(at, _)| *at < bytes).count()
        };
        FilterError { message, span: characters(first as usize)..characters(last as usize + 1) }
    }
}

fn is_number(node: &IdedExpr) -> bool {
    matches!(node.expr, Expr::Literal(LiteralValue::Int(_) | LiteralValue::Double(_)))
}

/// The names in a path such as `value.order.total`; `None` for any other expression.
fn path_of(node: &IdedExpr) -> Option<Vec<String>> {
    match &node.expr {
        Expr::Ident(name) if VARIABLES.contains(&name.as_str()) => Some(vec![name.clone()]),
        Expr::Select(select) => {
            Some([path_of(&select.operand)?, vec![select.field.clone()]].concat())
        }
        _ => None,
    }
}

/// The keys and values of a map literal.
pub(crate) fn entries(map: &cel::common::ast::MapExpr) -> impl Iterator<Item = &IdedExpr> {
    map.entries.iter().flat_map(|entry| match &entry.expr {
        EntryExpr::MapEntry(entry) => vec![&entry.key, &entry.value],
        EntryExpr::StructField(field) => vec![&field.value],
    })
}

fn syntax_error(text: &str, errors: &ParseErrors) -> FilterError {
    let length = text.chars().count();
    let Some(error) = errors.errors.first() else {
        return FilterError { message: "Syntax error.".to_owned(), span: 0..length };
    };

    let index = |position: isize| usize::try_from(position - 1).unwrap_or(0);
    let line_start: usize =
        text.split('\n').take(index(error.pos.0)).map(|line| line.chars().count() + 1).sum();
    let start = (line_start + index(error.pos.1)).min(length.saturating_sub(1));
    let span: Range<usize> = start..start + 1;

    let doubled = ["=", "&", "|"]
        .into_iter()
        .find(|it| error.msg.contains(&format!("token recognition error at: '{it}")));
    if let Some(operator) = doubled {
        return FilterError {
            message: format!("{operator} is not an operator. Write {operator}{operator}."),
            span,
        };
    }

    // The CEL parser has no error codes, so its messages are matched.
    if error.msg.contains("ecursion") {
        return FilterError {
            message: format!("The expression is nested more than {MAX_DEPTH} levels deep."),
            span: 0..length,
        };
    }

    // Drop the end of the parser's message, which lists every token of the grammar.
    let message = error.msg.split(" expecting ").next().unwrap_or_default();
    let message = if message.contains("<EOF>") { "The expression is incomplete." } else { message };
    FilterError { message: message.to_owned(), span }
}

/// The text without the content of its quoted strings.
fn outside_quotes(text: &str) -> String {
    let mut outside = String::new();
    let mut quote = None;
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        match (quote, c) {
            (None, '"' | '\'') => quote = Some(c),
            (None, _) => outside.push(c),
            (Some(_), '\\') => drop(characters.next()),
            (Some(open), _) if open == c => {
                quote = None;
                outside.push('"');
            }
            (Some(_), _) => {}
        }
    }
    outside
}

pub(crate) fn is_expression(text: &str) -> bool {
    let text = outside_quotes(text);
    let is_name = |c: char| c.is_alphanumeric() || "_-./:@".contains(c);
    let is_operand = |(start, name): (usize, &str)| {
        let (before, after) = (&text[..start], &text[start + name.len()..]);
        let is_selected = after.starts_with('[')
            || after.strip_prefix('.').is_some_and(|it| !it.starts_with(' '));
        let is_compared =
            ["==", "!=", "<", ">", "in ["].iter().any(|it| after.trim_start().starts_with(it));
        !before.ends_with(is_name) && (is_selected || is_compared || before.ends_with("\" in "))
    };
    [" == ", " != ", " < ", " > ", " <= ", " >= ", " && ", " || "]
        .iter()
        .any(|it| text.contains(it))
        || VARIABLES.iter().any(|name| text.match_indices(name).any(is_operand))
}

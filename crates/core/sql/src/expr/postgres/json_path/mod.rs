//! PostgreSQL's functions of SQL/JSON paths.
//!
//! Each item passes through all later steps before the next one is looked for. That decides which
//! items a silent function has found before an error.

mod syntax;

use std::cmp::Ordering;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use bigdecimal::{BigDecimal, RoundingMode, ToPrimitive, Zero};

use super::json_tree::Json;
use super::{arrays, constant_text, numbers, regexp, string, unsupported};
use crate::builtins::Bound;
use crate::cast::parse_decimal;
use crate::error::ValueError;
use crate::expr::{Expr, operators};
use crate::limits::MAX_PRECISION;
use crate::value::{Outcome, Value};
use syntax::{LAST_LEVEL, Method, Node, Path, Predicate, Start, Step};

/// The most items that one call may visit or copy. Filters within filters multiply them.
const MAX_VISITS: usize = 2_000_000;

/// Why the search for items has ended early.
enum Stop {
    /// One item was enough.
    Found,
    /// The JSON does not fit the path, which makes a predicate unknown and a silent function end.
    Misfit(&'static str),
    Failure(ValueError),
}

type Flow<T = ()> = Result<T, Stop>;
type Emit<'e> = &'e mut dyn FnMut(&Json) -> Flow;
/// `None` is unknown.
type Truth = Option<bool>;

#[derive(Clone, Copy)]
struct Scope<'a> {
    root: &'a Json,
    variables: &'a Json,
    current: &'a Json,
    /// The last index of the innermost array with subscripts.
    last: i64,
    is_lax: bool,
    /// Whether a missing key or element is no error, as in the lax mode and after `.**`.
    is_tolerant: bool,
    visits: &'a AtomicUsize,
}

/// The elements of an array, or else the item itself.
fn unwrapped(item: &Json) -> &[Json] {
    if let Json::Array(elements) = item { elements } else { std::slice::from_ref(item) }
}

fn number_of(item: &Json) -> Flow<&BigDecimal> {
    if let Json::Number(number) = item { Ok(number) } else { Err(Stop::Misfit("needs a number")) }
}

/// Turns a misfit into `None`.
fn unless_misfit<T>(outcome: Flow<T>) -> Flow<Option<T>> {
    match outcome {
        Err(Stop::Misfit(_)) => Ok(None),
        outcome => outcome.map(Some),
    }
}

fn arithmetic(operator: char, a: &BigDecimal, b: &BigDecimal) -> Flow<BigDecimal> {
    let scales = [a, b].map(BigDecimal::fractional_digit_count);
    let (exact, scale) = match operator {
        '+' => (a + b, scales[0].max(scales[1])),
        '-' => (a - b, scales[0].max(scales[1])),
        '*' => (a * b, scales[0] + scales[1]),
        _ if b.is_zero() => return Err(Stop::Misfit("divides by zero")),
        '%' => (a % b, scales[0].max(scales[1])),
        _ => {
            let scale = numbers::quotient_scale(a, b);
            (operators::divide(a, b, scale + 1), scale)
        }
    };

    if exact.digits().max(scale.unsigned_abs()) > MAX_PRECISION.into() {
        return Err(Stop::Failure(ValueError::limit("A number of a JSON path is too long.")));
    }
    Ok(exact.with_scale_round(scale, RoundingMode::HalfUp))
}

fn numeric_method(method: Method, item: &Json) -> Flow<BigDecimal> {
    let no_double = || Stop::Misfit("needs a DOUBLE PRECISION");
    if let (Method::Double, Json::String(text)) = (method, item) {
        let double = text.trim_ascii().parse::<f64>().ok().filter(|it| it.is_finite());
        let rounded = double.and_then(|it| parse_decimal(&format!("{it:.14e}")));
        let number = rounded.ok_or_else(no_double)?.normalized();
        return Ok(number.with_scale(number.fractional_digit_count().max(0)));
    }

    let number = number_of(item)?;
    Ok(match method {
        Method::Abs => number.abs(),
        Method::Floor => number.with_scale_round(0, RoundingMode::Floor),
        Method::Ceiling => number.with_scale_round(0, RoundingMode::Ceiling),
        _ if number.to_f64().is_some_and(f64::is_finite) => number.clone(),
        _ => return Err(no_double()),
    })
}

fn compare(test: fn(Ordering) -> bool, left: &Json, right: &Json) -> Truth {
    Some(test(match (left, right) {
        (Json::Null, Json::Null) => Ordering::Equal,
        // Only `!=` holds between null and another value.
        (Json::Null, _) | (_, Json::Null) => {
            return Some(test(Ordering::Less) && test(Ordering::Greater));
        }
        (Json::Boolean(a), Json::Boolean(b)) => a.cmp(b),
        (Json::Number(a), Json::Number(b)) => a.cmp(b),
        (Json::String(a), Json::String(b)) => a.cmp(b),
        _ => return None,
    }))
}

impl Scope<'_> {
    fn visit(self) -> Flow {
        if self.visits.fetch_add(1, Relaxed) >= MAX_VISITS {
            let message = format!("A JSON path can visit at most {MAX_VISITS} items.");
            return Err(Stop::Failure(ValueError::limit(message)));
        }
        Ok(())
    }

    fn copy(self, item: &Json) -> Flow<Json> {
        fn visit_all(scope: Scope<'_>, item: &Json) -> Flow {
            // A long string counts as much as the items that would take its memory.
            let bytes = if let Json::String(text) = item { text.len() } else { 0 };
            scope.visits.fetch_add(bytes / size_of::<Json>(), Relaxed);
            scope.visit()?;
            item.children().try_for_each(|child| visit_all(scope, child))
        }
        visit_all(self, item).map(|()| item.clone())
    }

    /// The items of an operand. In the lax mode, an array stands for its elements.
    fn operands(self, node: &Node) -> Flow<Vec<Json>> {
        let mut items = Vec::new();
        self.items(node, &mut |item| {
            for item in if self.is_lax { unwrapped(item) } else { std::slice::from_ref(item) } {
                items.push(self.copy(item)?);
            }
            Ok(())
        })?;
        Ok(items)
    }

    fn only_number(items: &[Json]) -> Flow<&BigDecimal> {
        if let [only] = items { number_of(only) } else { Err(Stop::Misfit("needs one number")) }
    }

    fn items(self, Node { start, steps }: &Node, emit: Emit<'_>) -> Flow {
        let computed = match start {
            Start::Root => return self.follow(steps, self.root, emit),
            Start::Current => return self.follow(steps, self.current, emit),
            Start::Constant(value) => return self.follow(steps, value, emit),
            Start::Variable(name) => {
                let missing = || ValueError::argument(format!("The JSON path lacks ${name}."));
                let value = self.variables.member(name).ok_or_else(|| Stop::Failure(missing()))?;
                return self.follow(steps, value, emit);
            }
            Start::Sign(sign, operand) => {
                return self.operands(operand)?.iter().try_for_each(|item| {
                    let number = number_of(item)?.clone();
                    let signed = if *sign == '-' { -number } else { number };
                    self.follow(steps, &Json::Number(signed), emit)
                });
            }
            Start::Last => Json::Number(self.last.into()),
            Start::Arithmetic(operator, sides) => {
                let (left, right) = (self.operands(&sides[0])?, self.operands(&sides[1])?);
                let (a, b) = (Scope::only_number(&left)?, Scope::only_number(&right)?);
                Json::Number(arithmetic(*operator, a, b)?)
            }
            Start::Predicate(predicate) => self.test(predicate)?.map_or(Json::Null, Json::Boolean),
        };
        self.follow(steps, &computed, emit)
    }

    fn follow(self, steps: &[Step], item: &Json, emit: Emit<'_>) -> Flow {
        self.visit()?;
        let Some((step, rest)) = steps.split_first() else { return emit(item) };

        let takes_arrays = matches!(
            step,
            Step::AllElements
                | Step::Elements(_)
                | Step::Descendants(..)
                | Step::Method(Method::Type | Method::Size)
        );
        let items =
            if self.is_lax && !takes_arrays { unwrapped(item) } else { std::slice::from_ref(item) };
        items.iter().try_for_each(|item| self.take_step(step, rest, item, emit))
    }

    fn take_step(self, step: &Step, rest: &[Step], item: &Json, emit: Emit<'_>) -> Flow {
        let misfit = |what| if self.is_tolerant { Ok(()) } else { Err(Stop::Misfit(what)) };
        let counts_as_array = self.is_lax || matches!(item, Json::Array(_));

        match step {
            Step::Member(key) => match item.member(key) {
                Some(value) => self.follow(rest, value, emit),
                None => misfit("needs a key that is missing"),
            },
            Step::AllMembers if !matches!(item, Json::Object(_)) => misfit("needs an object"),
            Step::AllMembers => item.children().try_for_each(|it| self.follow(rest, it, emit)),
            Step::AllElements | Step::Elements(_) | Step::Method(Method::Size)
                if !counts_as_array =>
            {
                misfit("needs an array")
            }
            Step::AllElements => {
                unwrapped(item).iter().try_for_each(|it| self.follow(rest, it, emit))
            }
            Step::Elements(ranges) => {
                let elements = unwrapped(item);
                let scope = Scope { last: elements.len() as i64 - 1, ..self };
                for (from, to) in ranges {
                    let from = scope.index(from)?;
                    let to = to.as_ref().map_or(Ok(from), |to| scope.index(to))?;
                    if from < 0 || from > to || to > scope.last {
                        misfit("has an index outside its array")?;
                    }
                    (from.max(0)..=to.min(scope.last))
                        .try_for_each(|at| self.follow(rest, &elements[at as usize], emit))?;
                }
                Ok(())
            }
            Step::Descendants(first, last) => {
                Scope { is_tolerant: true, ..self }.descend((0, [*first, *last]), rest, item, emit)
            }
            Step::Filter(condition) => match (Scope { current: item, ..self }).test(condition)? {
                Some(true) => self.follow(rest, item, emit),
                _ => Ok(()),
            },
            Step::Method(method) => {
                let result = match method {
                    Method::Type => Json::String(item.kind().0.to_owned()),
                    Method::Size => Json::Number((unwrapped(item).len() as u64).into()),
                    _ => Json::Number(numeric_method(*method, item)?),
                };
                self.follow(rest, &result, emit)
            }
        }
    }

    fn descend(
        self,
        (level, levels @ [first, last]): (u32, [u32; 2]),
        rest: &[Step],
        item: &Json,
        emit: Emit<'_>,
    ) -> Flow {
        self.visit()?;
        // `.**{last}` means the scalars on every level.
        if level >= first || levels == [LAST_LEVEL; 2] && level > 0 && item.is_scalar() {
            self.follow(rest, item, emit)?;
        }
        let mut children = item.children().take_while(|_| level < last);
        children.try_for_each(|child| self.descend((level + 1, levels), rest, child, emit))
    }

    fn index(self, node: &Node) -> Flow<i64> {
        let mut items = Vec::new();
        self.items(node, &mut |item| self.copy(item).map(|copy| items.push(copy)))?;
        let index = Scope::only_number(&items)?.with_scale(0).to_i32();
        index.map(i64::from).ok_or(Stop::Misfit("has an index outside the range of INTEGER"))
    }

    /// In the strict mode, a misfit after the first item counts too.
    fn exists(self, node: &Node) -> Flow<bool> {
        let mut is_found = false;
        let outcome = self.items(node, &mut |_| {
            is_found = true;
            if self.is_lax { Err(Stop::Found) } else { Ok(()) }
        });
        match outcome {
            Ok(()) | Err(Stop::Found) => Ok(is_found),
            Err(stop) => Err(stop),
        }
    }

    fn test(self, predicate: &Predicate) -> Flow<Truth> {
        Ok(match predicate {
            Predicate::Junction(decisive, sides) => match self.test(&sides[0])? {
                left if left == Some(*decisive) => left,
                left => self.test(&sides[1])?.filter(|right| right == decisive || left.is_some()),
            },
            Predicate::Not(inner) => self.test(inner)?.map(|holds| !holds),
            Predicate::IsUnknown(inner) => Some(self.test(inner)?.is_none()),
            Predicate::Exists(node) => unless_misfit(self.exists(node))?,
            Predicate::Comparison(test, [left, right]) => {
                let sides = self.operands(left).and_then(|it| Ok((it, self.operands(right)?)));
                let Some((left, right)) = unless_misfit(sides)? else { return Ok(None) };
                let pairs = left.iter().flat_map(|a| right.iter().map(move |b| (a, b)));
                self.any(pairs.map(|(a, b)| Ok(compare(*test, a, b))))?
            }
            Predicate::StartsWith([text, prefix]) => {
                let mut start = None;
                self.items(prefix, &mut |item| self.copy(item).map(|copy| start = Some(copy)))?;
                self.any_text(text, |text| match &start {
                    Some(Json::String(start)) => Ok(Some(text.starts_with(start.as_str()))),
                    _ => Ok(None),
                })?
            }
            Predicate::LikeRegex(text, pattern, may_match_break) => {
                self.any_text(text, |text| {
                    if *may_match_break && text.contains('\n') {
                        let what = "like_regex of a text with a line break, without the flag";
                        return Err(Stop::Failure(unsupported(what, "s")));
                    }
                    let is_match =
                        regexp::is_match(pattern, &[text.into()]).map_err(Stop::Failure)?;
                    Ok(Some(is_match == true.into()))
                })?
            }
        })
    }

    fn any_text(self, node: &Node, test: impl Fn(&str) -> Flow<Truth>) -> Flow<Truth> {
        let Some(items) = unless_misfit(self.operands(node))? else { return Ok(None) };
        self.any(items.iter().map(|it| if let Json::String(it) = it { test(it) } else { Ok(None) }))
    }

    /// The lax mode ends at the first true result, and the strict mode at the first unknown one.
    fn any(self, results: impl Iterator<Item = Flow<Truth>>) -> Flow<Truth> {
        let decisive = self.is_lax.then_some(true);
        let mut outcome = Some(false);
        for result in results {
            self.visit()?;
            match result? {
                result if result == decisive => return Ok(result),
                Some(false) => {}
                result => outcome = result,
            }
        }
        Ok(outcome)
    }
}

/// What a function makes of a path's items.
#[derive(Clone, Copy)]
pub(super) enum Answer {
    Exists,
    Match,
    Rows,
    Array,
    First,
}

/// The arguments are the JSON, the path, and optionally its variables and whether it is silent.
fn answer(kind: Answer, path: &Path, args: &[Value]) -> Outcome {
    let root = &Json::of(&args[0])?;
    let variables = &args.get(2).map_or(Ok(Json::Object(Vec::new())), Json::of)?;
    if !matches!(variables, Json::Object(_)) {
        return Err(ValueError::argument("The variables of a JSON path must be an object."));
    }

    let (is_lax, visits) = (path.is_lax, &AtomicUsize::new(0));
    let scope =
        Scope { root, variables, current: root, last: 0, is_lax, is_tolerant: is_lax, visits };
    let mut items = Vec::new();
    let outcome = match kind {
        Answer::Exists => scope.exists(&path.root).map(|it| items.push(Json::Boolean(it))),
        _ => scope.items(&path.root, &mut |item| scope.copy(item).map(|copy| items.push(copy))),
    };

    let is_silent = args.get(3) == Some(&true.into());
    let misfit = |what| ValueError::argument(format!("The JSON path {what}."));
    match outcome {
        Err(Stop::Failure(error)) => return Err(error),
        Err(Stop::Misfit(what)) if !is_silent => return Err(misfit(what)),
        _ => {}
    }

    match (kind, &items[..]) {
        (Answer::Rows, _) => arrays::bounded(items.iter().map(Json::to_value)),
        (Answer::Array, _) => Json::Array(items).to_value(),
        (Answer::First, _) => items.first().map_or(Ok(Value::Null), Json::to_value),
        (_, [Json::Boolean(holds)]) => Ok((*holds).into()),
        (_, items) if is_silent || matches!(items, [Json::Null]) => Ok(Value::Null),
        _ => Err(misfit("must give one boolean")),
    }
}

/// A constant path is parsed once, and an invalid one is refused with its statement.
pub(super) fn prepare(call: &Expr, kind: Answer) -> Result<Bound, ValueError> {
    Ok(match constant_text(&call.args[1]).map(Path::parse).transpose()? {
        Some(path) => Box::new(move |args| answer(kind, &path, args)),
        None => Box::new(move |args| answer(kind, &Path::parse(string(&args[1]))?, args)),
    })
}

//! JSON Schema incompatibilities and their messages. Most arise while matching the subschemas of a
//! combination and are never shown, so the messages are built last.

use std::fmt;

use crate::Incompatibility;
use crate::error::Quoted;
use crate::incompatibility::{Findings, Pair, READER, WRITER};
use crate::limits::{Budget, Exhausted, MAX_INCOMPATIBILITIES, MAX_STEPS};

/// The index of a list of incompatibilities. A list is not empty, and it refers only to earlier
/// lists.
pub type ListId = usize;

pub enum Entry<'a> {
    Finding { step: Step<'a>, kind: &'static str, problem: Problem<'a> },
    Below(Step<'a>, ListId),
}

/// A segment of the path to a subschema.
#[derive(Clone, Copy)]
pub enum Step<'a> {
    Here,
    Keyword(&'static str),
    Property(&'a str),
    Required(&'a str),
    Dependency(&'a str),
    Item(usize),
}

#[derive(Clone, Copy)]
pub enum Problem<'a> {
    Type(Pair<&'a str>),
    Bound {
        keyword: &'static str,
        reader: f64,
        writer: Option<f64>,
    },
    /// The reader's schema adds or tightens the constraint of this JSON Schema keyword.
    Stricter(&'static str),
    /// The reader lacks this `enum` or `const` value, given as JSON.
    ValueMissing(&'a str),
    Required,
    /// A property or item was added to an open content model. Holds the keyword that would close
    /// the model.
    AddedToOpen(&'static str),
    AddedNotCovered,
    Removed,
    /// Two combinations, such as `oneOf`, are incompatible. Holds the keyword and the number of
    /// subschemas of each.
    Combination(Pair<(&'static str, usize)>),
    /// A subschema has no compatible counterpart. Holds the incompatibilities with the most similar
    /// one.
    NoPartner(Option<ListId>),
}

impl<'a> Entry<'a> {
    pub fn at(step: Step<'a>, kind: &'static str, problem: Problem<'a>) -> Self {
        Self::Finding { step, kind, problem }
    }

    pub fn stricter(keyword: &'static str, kind: &'static str) -> Self {
        Self::at(Step::Keyword(keyword), kind, Problem::Stricter(keyword))
    }
}

/// Flattens the nested incompatibility lists, starting at `root`, into one list with full schema
/// paths. Stops after `MAX_INCOMPATIBILITIES` entries.
pub fn flatten(lists: &[Vec<Entry<'_>>], root: ListId) -> Result<Vec<Incompatibility>, Exhausted> {
    let mut findings = Findings::default();
    let mut budget = Budget::new(MAX_STEPS);
    let mut stack = vec![(Step::Here, lists[root].iter())];

    while let Some((_, entries)) =
        stack.last_mut().filter(|_| findings.count() < MAX_INCOMPATIBILITIES)
    {
        match entries.next() {
            None => _ = stack.pop(),
            Some(Entry::Below(step, list)) => stack.push((*step, lists[*list].iter())),
            Some(Entry::Finding { step, kind, problem }) => {
                let steps: Vec<Step<'_>> =
                    stack.iter().map(|(step, _)| *step).chain([*step]).collect();
                let mut path = String::from("#");
                for step in &steps {
                    let step = step.to_string();
                    budget.spend_on_text(step.len())?;
                    path.push_str(&step);
                }

                let path = match *kind {
                    // Leave the path empty for `SCHEMA_ADDED`, as Confluent's registry does.
                    "SCHEMA_ADDED" => "",
                    _ if path == "#" => "#/",
                    _ => &path,
                };
                let (problem, remedy) = explain(lists, steps, *problem, &mut budget)?;
                findings.push(Incompatibility::new(kind, path, problem, remedy), &mut budget)?;
            }
        }
    }

    Ok(findings.into_vec())
}

/// The description and remedy of an incompatibility. For a combination such as `oneOf`, they
/// include the innermost cause.
fn explain<'a>(
    lists: &[Vec<Entry<'a>>],
    mut steps: Vec<Step<'a>>,
    problem: Problem<'a>,
    budget: &mut Budget,
) -> Result<(String, String), Exhausted> {
    let outer = problem.sentences(&subject(&steps));
    let Problem::NoPartner(Some(mut list)) = problem else { return Ok(outer) };
    loop {
        budget.spend(1)?;
        match lists[list][0] {
            Entry::Below(step, below)
            | Entry::Finding { step, problem: Problem::NoPartner(Some(below)), .. } => {
                steps.push(step);
                list = below;
            }
            Entry::Finding { step, problem, .. } => {
                steps.push(step);
                let (cause, remedy) = problem.sentences(&subject(&steps));
                return Ok((format!("{}. {cause}", outer.0), remedy));
            }
        }
    }
}

/// Names the innermost property or array item of a schema path for an error message, such as "The
/// array item 2".
fn subject(steps: &[Step<'_>]) -> String {
    let innermost = steps.iter().rev().find_map(|step| match step {
        Step::Property(name) | Step::Required(name) | Step::Dependency(name) => {
            Some(format!("The property {}", Quoted(name)))
        }
        Step::Item(index) => Some(format!("The array item {index}")),
        Step::Here | Step::Keyword(_) => None,
    });
    innermost.unwrap_or_else(|| "The top-level value".to_owned())
}

impl fmt::Display for Step<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Here => Ok(()),
            Self::Keyword(keyword) => write!(f, "/{keyword}"),
            Self::Property(name) => write!(f, "/properties/{name}"),
            Self::Required(name) => write!(f, "/required/{name}"),
            Self::Dependency(name) => write!(f, "/dependencies/{name}"),
            Self::Item(index) => write!(f, "/items/{index}"),
        }
    }
}

impl Problem<'_> {
    fn sentences(self, subject: &str) -> (String, String) {
        (format!("{subject} {}", self.predicate()), self.remedy())
    }

    fn predicate(self) -> String {
        match self {
            Self::Type(types) => {
                let Pair { reader, writer } = types.map(Quoted);
                format!(
                    "allows {reader} in the {READER} schema but {writer} in the {WRITER} schema"
                )
            }
            Self::Bound { keyword, reader, writer } => {
                let writer = writer.map_or("none".to_owned(), |writer| writer.to_string());
                format!(
                    "has \"{keyword}\": {reader} in the {READER} schema but {writer} in the \
                     {WRITER} schema"
                )
            }
            Self::Stricter(keyword) => {
                format!(
                    "has \"{keyword}\" in the {READER} schema that can refuse values of the \
                     {WRITER} schema"
                )
            }
            Self::ValueMissing(value) => {
                format!(
                    "can be {} in the {WRITER} schema but not in the {READER} schema",
                    Quoted(value)
                )
            }
            Self::Required => {
                format!(
                    "is required in the {READER} schema, but records of the {WRITER} schema may \
                     lack it"
                )
            }
            Self::AddedToOpen(_) => format!(
                "is declared only in the {READER} schema. The {WRITER} schema has an open content \
                 model, so its records may have a value of any type there"
            ),
            Self::AddedNotCovered => format!(
                "is declared only in the {READER} schema, with a type that refuses values that the \
                 {WRITER} schema allows there"
            ),
            Self::Removed => format!(
                "is declared in the {WRITER} schema, but the {READER} schema neither declares it \
                 nor allows its values"
            ),
            Self::Combination(Pair {
                reader: (ours, our_count),
                writer: (theirs, their_count),
            }) => format!(
                "has \"{ours}\" with {our_count} in the {READER} schema but \"{theirs}\" with \
                 {their_count} subschemas in the {WRITER} schema"
            ),
            Self::NoPartner(_) => format!(
                "has a subschema without a compatible counterpart between the {WRITER} and the \
                 {READER} schema"
            ),
        }
    }

    fn remedy(self) -> String {
        match self {
            Self::Type(_) => {
                format!("Keep the type, or allow both types with \"anyOf\" in the {READER} schema")
            }
            Self::Bound { keyword, .. } | Self::Stricter(keyword) => {
                format!(
                    "Use the same \"{keyword}\" in both schemas, or none in the {READER} schema"
                )
            }
            Self::ValueMissing(_) => format!("Allow the value in the {READER} schema too"),
            Self::Required => {
                format!(
                    "Remove it from \"required\" or give it a \"default\" in the {READER} schema"
                )
            }
            Self::AddedToOpen(keyword) => format!(
                "The {WRITER} schema needs \"{keyword}\": false. If it is already registered, \
                 register a version with that keyword once under the compatibility level NONE"
            ),
            Self::AddedNotCovered => {
                format!(
                    "Give it a type that includes the type of undeclared content in the {WRITER} \
                     schema"
                )
            }
            Self::Removed => {
                format!("Declare it in the {READER} schema too; it need not be required")
            }
            Self::Combination(_) => format!(
                "Keep the combinator. The {READER} schema may have more alternatives, but not more \
                 constraints"
            ),
            Self::NoPartner(_) => {
                "Keep each subschema compatible, or add the changed one as a further alternative"
                    .to_owned()
            }
        }
    }
}

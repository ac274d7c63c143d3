//! Avro's schema resolution as a check: can every value of the writer's schema be read with the
//! reader's?
//!
//! Kinds and paths are those of `SchemaCompatibility` in Apache Avro. A path is a JSON pointer into
//! the reader's schema, except that the index of a union's branch is the writer's. A pair of named
//! types is compared once, and its findings keep the path of that first comparison.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::{AvroSchema, Field, Node, NodeId, Primitive, Record, Shape};
use crate::Incompatibility;
use crate::error::Quoted;
use crate::incompatibility::{READER, WRITER};
use crate::limits::{Budget, Exhausted, MAX_INCOMPATIBILITIES, MAX_STEPS};

pub(crate) fn incompatibilities(
    reader: &AvroSchema,
    writer: &AvroSchema,
) -> Result<Vec<Incompatibility>, Exhausted> {
    let mut comparison =
        Comparison { reader, writer, compared: BTreeMap::new(), budget: Budget::new(MAX_STEPS) };
    let findings = comparison.compare(reader.root, writer.root, Place { path: "", field: None })?;
    Ok(findings.into_iter().map(Rc::unwrap_or_clone).collect())
}

type Findings = Vec<Rc<Incompatibility>>;

/// The location in the reader's schema that the compatibility check is comparing: its path and
/// innermost field.
#[derive(Clone, Copy)]
struct Place<'a> {
    path: &'a str,
    /// The innermost Avro field being compared, and the record type that declares it.
    field: Option<(&'a Field, &'a Node)>,
}

impl Place<'_> {
    fn subject(&self) -> String {
        match self.field {
            Some((field, record)) => {
                format!("The field {} of {}", Quoted(&field.name), record.describe())
            }
            None => "The top-level type".to_owned(),
        }
    }
}

struct Comparison<'a> {
    reader: &'a AvroSchema,
    writer: &'a AvroSchema,
    /// The incompatibilities found for each pair of reader and writer types. A pair that is still
    /// being compared counts as compatible, which prevents infinite recursion on recursive types.
    compared: BTreeMap<(NodeId, NodeId), Findings>,
    budget: Budget,
}

impl<'a> Comparison<'a> {
    fn compare(
        &mut self,
        reader: NodeId,
        writer: NodeId,
        place: Place<'_>,
    ) -> Result<Findings, Exhausted> {
        // Cache results only for named types, because no other type can be visited twice.
        let is_shared = self.reader.nodes[reader].naming.is_some()
            || self.writer.nodes[writer].naming.is_some();
        if is_shared {
            if let Some(findings) = self.compared.get(&(reader, writer)) {
                self.budget.spend(1 + findings.len())?;
                return Ok(findings.clone());
            }
            self.budget.spend(4)?;
            self.compared.insert((reader, writer), Findings::new());
        }
        self.budget.descend()?;
        let mut findings = self.compare_shapes(reader, writer, place)?;
        self.budget.ascend();
        findings.truncate(MAX_INCOMPATIBILITIES);
        if is_shared {
            self.compared.insert((reader, writer), findings.clone());
        }
        Ok(findings)
    }

    fn compare_below(
        &mut self,
        step: impl std::fmt::Display,
        reader: NodeId,
        writer: NodeId,
        place: Place<'_>,
    ) -> Result<Findings, Exhausted> {
        self.compare(reader, writer, Place { path: &format!("{}/{step}", place.path), ..place })
    }

    fn compare_shapes(
        &mut self,
        reader_id: NodeId,
        writer_id: NodeId,
        place: Place<'_>,
    ) -> Result<Findings, Exhausted> {
        let reader = &self.reader.nodes[reader_id];
        let writer = &self.writer.nodes[writer_id];

        let mut findings = Findings::new();
        match (&reader.shape, &writer.shape) {
            (Shape::Union(candidates), Shape::Union(branches)) => {
                for (index, branch) in branches.iter().enumerate() {
                    let place = Place { path: &format!("{}/{index}", place.path), ..place };
                    findings.extend(self.find_branch(candidates, *branch, place)?);
                }
            }
            (Shape::Union(candidates), _) => {
                findings.extend(self.find_branch(candidates, writer_id, place)?)
            }
            (_, Shape::Union(branches)) => {
                for (index, branch) in branches.iter().enumerate() {
                    findings.extend(self.compare_below(index, reader_id, *branch, place)?);
                }
            }
            (Shape::Array(reader), Shape::Array(writer)) => {
                return self.compare_below("items", *reader, *writer, place);
            }
            (Shape::Map(reader), Shape::Map(writer)) => {
                return self.compare_below("values", *reader, *writer, place);
            }
            (Shape::Record(reader_record), Shape::Record(writer_record)) => {
                findings.extend(self.compare_names(reader, writer, place)?);
                for (index, field) in reader_record.fields.iter().enumerate() {
                    let place = Place {
                        path: &format!("{}/fields/{index}", place.path),
                        field: Some((field, reader)),
                    };
                    findings.extend(self.compare_field(field, writer_id, writer_record, place)?);
                }
            }
            (Shape::Enum { .. }, Shape::Enum { .. }) | (Shape::Fixed(_), Shape::Fixed(_)) => {
                findings.extend(self.compare_names(reader, writer, place)?);
                findings.extend(self.compare_values(reader, writer, place)?);
            }
            (Shape::Primitive(reader), Shape::Primitive(writer)) if reads(*reader, *writer) => {}
            _ => findings.push(self.keep(type_mismatch(reader, writer, place))?),
        }

        Ok(findings)
    }

    /// Prepares an incompatibility to be stored in the result. Its size counts toward the
    /// compatibility check's work limit, which bounds memory use.
    fn keep(&mut self, mut finding: Incompatibility) -> Result<Rc<Incompatibility>, Exhausted> {
        self.budget.spend(finding.cost())?;
        if finding.path.is_empty() {
            finding.path.push('/');
        }
        Ok(Rc::new(finding))
    }

    /// Looks for a branch of the reader's union that reads the writer's type.
    fn find_branch(
        &mut self,
        candidates: &[NodeId],
        writer_id: NodeId,
        place: Place<'_>,
    ) -> Result<Option<Rc<Incompatibility>>, Exhausted> {
        let writer = &self.writer.nodes[writer_id];
        let mut closest = None;
        for candidate in candidates {
            let reader = &self.reader.nodes[*candidate];
            let is_eligible = match (&reader.shape, &writer.shape) {
                (Shape::Primitive(reader), Shape::Primitive(writer)) => reads(*reader, *writer),
                (reader, writer) => reader.type_name() == writer.type_name(),
            };
            if self.names_match(reader, writer)? && is_eligible {
                match self.compare(*candidate, writer_id, Place { path: "", ..place })?.first() {
                    Some(cause) => closest = Some(Rc::clone(cause)),
                    None => return Ok(None),
                }
            }
        }
        self.keep(missing_branch(writer, closest.as_deref(), place)).map(Some)
    }

    /// Whether the reader's and writer's type names match. Names are compared without namespaces,
    /// and aliases with them. Unnamed types always match.
    fn names_match(&mut self, reader: &Node, writer: &Node) -> Result<bool, Exhausted> {
        let (Some(reader), Some(writer)) = (&reader.naming, &writer.naming) else {
            return self.budget.spend(1).map(|()| true);
        };
        self.budget.spend_on_text(
            reader.name.0.len() + writer.name.0.len() * (1 + reader.aliases.len()),
        )?;
        // Do not match a null-namespace writer type against the aliases of a namespaced reader
        // type, because the stored schema text cannot express such an alias.
        let can_be_alias =
            reader.name.namespace().is_empty() || !writer.name.namespace().is_empty();
        Ok(reader.name.simple() == writer.name.simple()
            || can_be_alias && reader.aliases.contains(&writer.name))
    }

    fn compare_names(
        &mut self,
        reader: &Node,
        writer: &Node,
        place: Place<'_>,
    ) -> Result<Option<Rc<Incompatibility>>, Exhausted> {
        if self.names_match(reader, writer)? {
            return Ok(None);
        }
        let subject = place.subject();
        let ours = reader.describe();
        let theirs = writer.describe();
        let finding = Incompatibility::new(
            "NAME_MISMATCH",
            format!("{}/name", place.path),
            format!(
                "{subject} uses {ours} in the {READER} schema but {theirs} in the {WRITER} schema"
            ),
            format!(
                "Keep the name, or add {} to the aliases in the {READER} schema",
                Quoted(writer.branch_name())
            ),
        );
        self.keep(finding).map(Some)
    }

    fn compare_field(
        &mut self,
        field: &Field,
        writer_id: NodeId,
        writer: &'a Record,
        place: Place<'_>,
    ) -> Result<Findings, Exhausted> {
        let mut matches = Vec::new();
        for name in [&field.name].into_iter().chain(&field.aliases) {
            self.budget.spend_on_text(name.len())?;
            matches.extend(writer.field(name));
        }

        let is_enum_with_default =
            matches!(self.reader.nodes[field.node].shape, Shape::Enum { default: Some(_), .. });
        let finding = match matches[..] {
            [written] => return self.compare_below("type", field.node, written.node, place),
            [] if field.default.is_some() => return Ok(Findings::new()),
            // The writer schema lacks this field, and only the field's enum type has a default.
            // Report TYPE_MISMATCH instead of a missing default, because in this case Apache Avro
            // compares the enum with the writer's record.
            [] if is_enum_with_default => {
                let mismatch = self.compare_below("type", field.node, writer_id, place)?;
                let path = mismatch.first().map_or_else(String::new, |it| it.path.clone());
                Incompatibility {
                    kind: "TYPE_MISMATCH",
                    path,
                    ..missing_default(&self.writer.nodes[writer_id], place)
                }
            }
            [] => missing_default(&self.writer.nodes[writer_id], place),
            [first, second, ..] => ambiguous_field(first, second, place),
        };

        Ok(vec![self.keep(finding)?])
    }

    /// Compares the symbols of two enums or the sizes of two fixed types.
    fn compare_values(
        &mut self,
        reader: &Node,
        writer: &Node,
        place: Place<'_>,
    ) -> Result<Option<Rc<Incompatibility>>, Exhausted> {
        let finding = match (&reader.shape, &writer.shape) {
            (
                Shape::Enum { symbols: known, default: None },
                Shape::Enum { symbols: written, .. },
            ) => {
                known
                    .iter()
                    .chain(written)
                    .try_for_each(|symbol| self.budget.spend_on_text(symbol.len()))?;
                let known: BTreeSet<_> = known.iter().collect();
                let missing: Vec<&str> =
                    written.iter().filter(|it| !known.contains(it)).map(String::as_str).collect();
                (!missing.is_empty()).then(|| missing_symbols(reader, &missing, place))
            }
            (Shape::Fixed(ours), Shape::Fixed(theirs)) if ours != theirs => {
                Some(Incompatibility::new(
                    "FIXED_SIZE_MISMATCH",
                    format!("{}/size", place.path),
                    format!(
                        "The {} has {ours} bytes in the {READER} schema but {theirs} in the \
                         {WRITER} schema",
                        reader.describe()
                    ),
                    "Keep the size, and add a new field with a default for values of another size",
                ))
            }
            _ => None,
        };

        finding.map(|finding| self.keep(finding)).transpose()
    }
}

/// Whether Avro can read the primitive type `writer` as `reader`, because they are equal or type
/// promotion allows it.
pub(super) fn reads(reader: Primitive, writer: Primitive) -> bool {
    use Primitive::{Bytes, Double, Float, Int, Long, String};
    reader == writer
        || matches!(
            (reader, writer),
            (Long, Int)
                | (Float, Int | Long)
                | (Double, Int | Long | Float)
                | (Bytes, String)
                | (String, Bytes)
        )
}

fn type_mismatch(reader: &Node, writer: &Node, place: Place<'_>) -> Incompatibility {
    let subject = place.subject();
    let ours = reader.describe();
    let theirs = writer.describe();
    Incompatibility::new(
        "TYPE_MISMATCH",
        place.path,
        format!(
            "{subject} has the type {ours} in the {READER} schema, which cannot read {theirs} of \
             the {WRITER} schema"
        ),
        format!(
            "Keep the type, use a union that includes {theirs} in the {READER} schema, or add a \
             field with a new name and a default"
        ),
    )
}

/// The incompatibility for a writer's type that no union branch can read. `cause` explains why the
/// branch with the same type and name does not match, if there is one.
fn missing_branch(
    writer: &Node,
    cause: Option<&Incompatibility>,
    place: Place<'_>,
) -> Incompatibility {
    const KIND: &str = "MISSING_UNION_BRANCH";
    if let Some(cause) = cause.filter(|cause| cause.kind == KIND) {
        return Incompatibility { path: place.path.to_owned(), ..cause.clone() };
    }

    let subject = place.subject();
    let theirs = writer.describe();
    let problem = format!(
        "{subject} has a union in the {READER} schema with no branch that reads {theirs} of the \
         {WRITER} schema"
    );

    match cause {
        Some(cause) => Incompatibility::new(
            KIND,
            place.path,
            format!("{problem}. {}", cause.problem),
            &cause.remedy,
        ),
        None => Incompatibility::new(
            KIND,
            place.path,
            problem,
            format!("The union in the {READER} schema must include {theirs}"),
        ),
    }
}

fn missing_default(writer: &Node, place: Place<'_>) -> Incompatibility {
    Incompatibility::new(
        "READER_FIELD_MISSING_DEFAULT_VALUE",
        place.path,
        format!(
            "{} has no default in the {READER} schema, and {} of the {WRITER} schema does not have \
             this field",
            place.subject(),
            writer.describe(),
        ),
        format!(
            "A field can be added or removed only if it has a default: give it one in the {READER} \
             schema, or an alias if it was renamed"
        ),
    )
}

fn ambiguous_field(first: &Field, second: &Field, place: Place<'_>) -> Incompatibility {
    Incompatibility::new(
        "AMBIGUOUS_FIELD_ALIAS",
        place.path,
        format!(
            "{} in the {READER} schema matches both {} and {} of the {WRITER} schema",
            place.subject(),
            Quoted(&first.name),
            Quoted(&second.name),
        ),
        "Remove aliases, so that only one name matches",
    )
}

fn missing_symbols(reader: &Node, missing: &[&str], place: Place<'_>) -> Incompatibility {
    Incompatibility::new(
        "MISSING_ENUM_SYMBOLS",
        format!("{}/symbols", place.path),
        format!(
            "The {} in the {READER} schema lacks the symbols {} of the {WRITER} schema",
            reader.describe(),
            Quoted(&missing.join(", ")),
        ),
        format!(
            "Use the same symbols in both schemas, or give the enum a default symbol in the \
             {READER} schema"
        ),
    )
}

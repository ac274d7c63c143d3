//! The JSON Schema compatibility rules for objects and arrays.
//!
//! A content model is *open* if it allows any undeclared property or item, *closed* if it allows
//! none, and *partially open* if a schema or a pattern says which.

use std::collections::BTreeSet;

use super::report::{Entry, Problem, Step};
use super::{Comparison, Entries, scalars};
use crate::incompatibility::Pair;
use crate::json::{Additional, ArrayRules, NodeId, ObjectRules, Shape, pattern};
use crate::limits::Exhausted;

/// The cost of compiling a pattern, in work budget steps. It limits one comparison to 200 compiled
/// patterns.
const PATTERN_STEPS: usize = 20_000;

/// An object schema's constraints on a property that it does not declare.
struct Undeclared {
    /// The subschemas that apply or may apply to the undeclared property.
    schemas: Vec<NodeId>,
    may_be_forbidden: bool,
}

impl<'a> Comparison<'a> {
    pub(super) fn objects(
        &mut self,
        rules: Pair<&'a ObjectRules>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        let names: BTreeSet<&String> =
            rules.reader.properties.keys().chain(rules.writer.properties.keys()).collect();
        names.iter().try_for_each(|name| self.budget.spend_on_text(name.len()))?;
        self.newly_required(rules, found);
        for name in names {
            match (rules.reader.properties.get(name), rules.writer.properties.get(name)) {
                (Some(&reader), Some(&writer)) => {
                    _ = self.compare_below(Step::Property(name), Pair { reader, writer }, found)?
                }
                (Some(&reader), None) => self.added_property(name, reader, rules, found)?,
                (None, Some(&writer)) => {
                    self.removed_property(name, writer, rules.reader, found)?
                }
                (None, None) => {}
            }
        }
        self.dependencies(rules, found)?;
        let kinds = ["ADDITIONAL_PROPERTIES_REMOVED", "ADDITIONAL_PROPERTIES_NARROWED"];
        self.additional("additionalProperties", kinds, rules.map(|it| it.additional), found)?;
        scalars::bounds(&scalars::PROPERTIES, rules.map(|it| it.count), found);
        Ok(())
    }

    fn newly_required(&self, rules: Pair<&'a ObjectRules>, found: &mut Entries<'a>) {
        for (name, id) in &rules.reader.properties {
            if rules.reader.required.contains(name)
                && !rules.writer.required.contains(name)
                && rules.writer.properties.contains_key(name)
                && !self.schemas.reader.nodes[*id].has_default
            {
                found.push(Entry::at(
                    Step::Required(name),
                    "REQUIRED_ATTRIBUTE_ADDED",
                    Problem::Required,
                ));
            }
        }
    }

    fn added_property(
        &mut self,
        name: &'a str,
        reader: NodeId,
        rules: Pair<&'a ObjectRules>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        let node = &self.schemas.reader.nodes[reader];
        let step = Step::Property(name);
        let is_required = rules.reader.required.contains(name);

        if is_open(rules.writer) {
            let kind = match (&node.shape, is_required, node.has_default) {
                (Shape::Anything, ..) => return Ok(()),
                (_, false, _) => "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
                (_, true, false) => "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
                (_, true, true) => "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL",
            };
            found.push(Entry::at(step, kind, Problem::AddedToOpen("additionalProperties")));
            return Ok(());
        }

        for writer in self.undeclared(rules.writer, name)?.schemas {
            if !self.compare_below(step, Pair { reader, writer }, found)? {
                let kind = "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
                found.push(Entry::at(step, kind, Problem::AddedNotCovered));
                break;
            }
        }

        if is_required && !node.has_default {
            found.push(Entry::at(
                step,
                "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL",
                Problem::Required,
            ));
        }
        Ok(())
    }

    fn removed_property(
        &mut self,
        name: &'a str,
        writer: NodeId,
        reader_rules: &'a ObjectRules,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        if is_open(reader_rules) {
            return Ok(());
        }

        let undeclared = self.undeclared(reader_rules, name)?;
        let step = Step::Property(name);
        for reader in undeclared.schemas {
            if !self.compare_below(step, Pair { reader, writer }, found)? {
                let kind = "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
                found.push(Entry::at(step, kind, Problem::Removed));
                return Ok(());
            }
        }

        if undeclared.may_be_forbidden
            && !matches!(self.schemas.writer.nodes[writer].shape, Shape::Nothing)
        {
            found.push(Entry::at(
                step,
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                Problem::Removed,
            ));
        }
        Ok(())
    }

    /// Returns the subschemas that may apply to a property that is not listed in `properties`,
    /// based on the first matching `patternProperties` entry. A pattern that cannot be compiled may
    /// or may not match, so both cases are included. As in Confluent's registry, an object that has
    /// patterns forbids a name that matches none of them.
    fn undeclared(&mut self, rules: &'a ObjectRules, name: &str) -> Result<Undeclared, Exhausted> {
        let mut schemas = Vec::new();
        for (text, id) in &rules.pattern_properties {
            if !self.patterns.contains_key(text.as_str()) {
                self.budget.spend(PATTERN_STEPS + text.len())?;
                self.patterns.insert(text, pattern::compile(text));
            }
            self.budget.spend(1 + name.len() + text.len())?;
            let is_match = self.patterns[text.as_str()].as_ref().map(|regex| regex.is_match(name));
            schemas.extend((is_match != Some(false)).then_some(*id));
            if is_match == Some(true) {
                return Ok(Undeclared { schemas, may_be_forbidden: false });
            }
        }
        let additional =
            if let Additional::Matching(id) = rules.additional { Some(id) } else { None };
        schemas.extend(additional);
        Ok(Undeclared { schemas, may_be_forbidden: additional.is_none() })
    }

    fn dependencies(
        &mut self,
        rules: Pair<&'a ObjectRules>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        for (name, reader) in &rules.reader.dependent_required {
            reader
                .iter()
                .chain([name])
                .try_for_each(|name| self.budget.spend_on_text(name.len()))?;
            let kind =
                match rules.writer.dependent_required.get(name).filter(|writer| !writer.is_empty())
                {
                    _ if reader.is_empty() => continue,
                    None => "DEPENDENCY_ARRAY_ADDED",
                    Some(writer) if reader.is_subset(writer) => continue,
                    Some(writer) if writer.is_subset(reader) => "DEPENDENCY_ARRAY_EXTENDED",
                    Some(_) => "DEPENDENCY_ARRAY_CHANGED",
                };
            found.push(Entry::at(Step::Dependency(name), kind, Problem::Stricter("dependencies")));
        }

        for (name, &reader) in &rules.reader.dependent_schemas {
            self.budget.spend_on_text(name.len())?;
            let step = Step::Dependency(name);
            match rules.writer.dependent_schemas.get(name) {
                Some(&writer) => _ = self.compare_below(step, Pair { reader, writer }, found)?,
                None => found.push(Entry::at(
                    step,
                    "DEPENDENCY_SCHEMA_ADDED",
                    Problem::Stricter("dependencies"),
                )),
            }
        }

        Ok(())
    }

    fn additional(
        &mut self,
        keyword: &'static str,
        [forbidden, narrowed]: [&'static str; 2],
        additional: Pair<Additional>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        match (additional.reader, additional.writer) {
            (Additional::Allowed, _) | (_, Additional::Forbidden) => {}
            (Additional::Forbidden, _) => found.push(Entry::stricter(keyword, forbidden)),
            (Additional::Matching(_), Additional::Allowed) => {
                found.push(Entry::stricter(keyword, narrowed))
            }
            (Additional::Matching(reader), Additional::Matching(writer)) => {
                self.compare_below(Step::Keyword(keyword), Pair { reader, writer }, found)?;
            }
        }
        Ok(())
    }

    pub(super) fn arrays(
        &mut self,
        rules: Pair<&'a ArrayRules>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        match (rules.reader.items, rules.writer.items) {
            (Some(reader), Some(writer)) => {
                _ = self.compare_below(Step::Keyword("items"), Pair { reader, writer }, found)?
            }
            (Some(_), None) => found.push(Entry::stricter("items", "SCHEMA_ADDED")),
            (None, _) => {}
        }
        for index in 0..rules.reader.tuple.len().max(rules.writer.tuple.len()) {
            self.tuple_item(index, rules, found)?;
        }
        let kinds = ["ADDITIONAL_ITEMS_REMOVED", "ADDITIONAL_ITEMS_NARROWED"];
        self.additional("additionalItems", kinds, rules.map(|it| it.additional), found)?;
        scalars::bounds(&scalars::ITEMS, rules.map(|it| it.count), found);
        if rules.reader.is_unique && !rules.writer.is_unique {
            found.push(Entry::stricter("uniqueItems", "UNIQUE_ITEMS_ADDED"));
        }
        scalars::bounds(&scalars::CONTAINS, rules.map(|it| it.contains), found);
        Ok(())
    }

    fn tuple_item(
        &mut self,
        index: usize,
        rules: Pair<&'a ArrayRules>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        self.budget.spend(1)?;

        let step = Step::Item(index);
        let item = rules
            .map(|it| it.tuple.get(index).map_or(it.additional, |id| Additional::Matching(*id)));
        let (kind, problem) = match (item.reader, item.writer) {
            (Additional::Allowed, _) | (_, Additional::Forbidden) => return Ok(()),
            (Additional::Matching(reader), Additional::Matching(writer)) => {
                if self.compare_below(step, Pair { reader, writer }, found)? {
                    return Ok(());
                } else if index >= rules.writer.tuple.len() {
                    (
                        "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
                        Problem::AddedNotCovered,
                    )
                } else if index >= rules.reader.tuple.len() {
                    ("ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", Problem::Removed)
                } else {
                    return Ok(());
                }
            }
            (Additional::Matching(id), _)
                if matches!(self.schemas.reader.nodes[id].shape, Shape::Anything) =>
            {
                return Ok(());
            }
            (_, Additional::Matching(id))
                if matches!(self.schemas.writer.nodes[id].shape, Shape::Nothing) =>
            {
                return Ok(());
            }
            (Additional::Matching(_), _) => {
                ("ITEM_ADDED_TO_OPEN_CONTENT_MODEL", Problem::AddedToOpen("additionalItems"))
            }
            (Additional::Forbidden, _) => {
                ("ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL", Problem::Removed)
            }
        };

        found.push(Entry::at(step, kind, problem));
        Ok(())
    }
}

fn is_open(rules: &ObjectRules) -> bool {
    rules.additional == Additional::Allowed && rules.pattern_properties.is_empty()
}

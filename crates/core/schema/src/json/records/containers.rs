//! Validates the JSON Schema keywords of arrays and objects.

use std::collections::BTreeMap;

use super::check::{Checked, Checker, Evaluated};
use super::{CountRange, NodeId, Properties, Rule};
use crate::error::Quoted;
use crate::record::fields::Types;
use crate::record::{missing_field, stop};
use crate::value::{Object, Value};

fn mark(evaluated: &mut Evaluated, index: usize) {
    if let Some(flag) = evaluated.get_mut(index) {
        *flag = true;
    }
}

impl Checker<'_> {
    pub fn array(&mut self, rule: &Rule, items: &[Value], evaluated: &mut Evaluated) -> Checked {
        match rule {
            Rule::Items { tuple, rest } => {
                for (index, item) in items.iter().enumerate() {
                    let Some(schema) = tuple.get(index).or(rest.as_ref()) else { break };
                    self.node(*schema, item, &mut [])
                        .map_err(|it| it.map(|stop| stop.in_item(index)))?;
                    mark(evaluated, index);
                }
            }
            Rule::Unevaluated(Types::ARRAY, schema) => {
                for (index, item) in items.iter().enumerate() {
                    if !std::mem::replace(&mut evaluated[index], true) {
                        self.node(*schema, item, &mut [])
                            .map_err(|it| it.map(|stop| stop.in_item(index)))?;
                    }
                }
            }
            Rule::Contains { schema, count, evaluates } => {
                self.contains(
                    *schema,
                    *count,
                    items,
                    if *evaluates { evaluated } else { &mut [] },
                )?;
            }
            Rule::UniqueItems => self.unique(items)?,
            _ => {}
        }

        Ok(())
    }

    fn contains(
        &mut self,
        schema: NodeId,
        range: CountRange,
        items: &[Value],
        evaluated: &mut Evaluated,
    ) -> Checked {
        let mut count = 0;
        for (index, item) in items.iter().enumerate() {
            if self.fits(schema, item, &mut [])? {
                count += 1;
                mark(evaluated, index);
            }
        }
        self.require(range.contains(count), || {
            stop(format_args!(
                "expected {range} items that match the schema in 'contains', found {count}"
            ))
        })
    }

    fn unique(&mut self, items: &[Value]) -> Checked {
        let mut seen = BTreeMap::new();
        for (index, item) in items.iter().enumerate() {
            if let Some(first) = seen.insert(self.key(item)?, index) {
                self.require(false, || {
                    stop(format_args!(
                        "expected unique items, but the items {first} and {index} are equal"
                    ))
                })?;
            }
        }
        Ok(())
    }

    pub fn object(&mut self, rule: &Rule, object: &Object, evaluated: &mut Evaluated) -> Checked {
        match rule {
            Rule::Properties(properties) => {
                for (index, (name, value)) in object.iter().enumerate() {
                    if self
                        .member(properties, name, value)
                        .map_err(|it| it.map(|stop| stop.in_field(name)))?
                    {
                        mark(evaluated, index);
                    }
                }
            }
            Rule::Unevaluated(Types::OBJECT, schema) => {
                for (index, (name, value)) in object.iter().enumerate() {
                    if !std::mem::replace(&mut evaluated[index], true) {
                        self.node(*schema, value, &mut [])
                            .map_err(|it| it.map(|stop| stop.in_field(name)))?;
                    }
                }
            }
            Rule::PropertyNames(schema) => self.names(*schema, object)?,
            Rule::Required { when, names } => self.required(when.as_deref(), names, object)?,
            _ => {}
        }
        Ok(())
    }

    /// Validates one object property against the subschemas that apply to its name. Returns whether
    /// any applied.
    fn member(&mut self, properties: &Properties, name: &str, value: &Value) -> Checked<bool> {
        self.budget.spend_on_text(name.len())?;
        let mut is_covered = false;
        if let Some(schema) = properties.named.get(name) {
            is_covered = true;
            self.node(*schema, value, &mut [])?;
        }
        for (regex, schema) in &properties.patterns {
            if regex.is_match(name, &mut self.budget)? {
                is_covered = true;
                self.node(*schema, value, &mut [])?;
            }
        }
        match properties.additional {
            Some(schema) if !is_covered => self.node(schema, value, &mut []).map(|()| true),
            _ => Ok(is_covered),
        }
    }

    fn names(&mut self, schema: NodeId, object: &Object) -> Checked {
        for (name, _) in object.iter() {
            self.budget.spend_on_text(name.len())?;
            let fits = self.fits(schema, &name.into(), &mut [])?;
            self.require(fits, || {
                stop("its name does not match the schema in 'propertyNames'").in_field(name)
            })?;
        }
        Ok(())
    }

    fn required(&mut self, when: Option<&str>, names: &[String], object: &Object) -> Checked {
        self.budget.spend_on_text(when.map_or(0, str::len))?;
        if when.is_some_and(|member| object.get(member).is_none()) {
            return Ok(());
        }
        for name in names {
            self.budget.spend_on_text(name.len())?;
            self.require(object.get(name).is_some(), || match when {
                Some(member) => {
                    stop(format_args!("the field is required with {} but missing", Quoted(member)))
                        .in_field(name)
                }
                None => missing_field(name),
            })?;
        }
        Ok(())
    }
}

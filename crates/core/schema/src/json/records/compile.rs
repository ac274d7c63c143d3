//! Compiles a JSON Schema into validation rules. Subschemas go through a queue, so neither nesting
//! nor `$ref` causes recursion. A keyword with a value of the wrong type is ignored;
//! [`crate::Schema::validate`] reports it.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::regex::Regex;
use super::{
    CountRange, Node, NodeId, NumberRule, Properties, Relation, Rule, Validator, Values, key,
};
use crate::SchemaError;
use crate::error::Quoted;
use crate::json::references::{Location, Resolver};
use crate::json::{Combinator, Draft, parse_dependencies, parse_document};
use crate::limits::{Budget, Exhausted, MAX_STEPS};
use crate::parameters::Dependency;
use crate::record::fields::Types;
use crate::value::Value;
use crate::value::decimal::Decimal;

const BASE_STEPS: usize = 128 << 10;

pub fn compile(text: &str, dependencies: &[Dependency<'_>]) -> Result<Validator, SchemaError> {
    let document = parse_document(text)?;
    let documents = parse_dependencies(dependencies)?;
    let (resolver, root) = Resolver::new(&document, &documents)?;

    // Scale the compilation budget with the schema's size to bound memory, because a short regex
    // can compile to a large program.
    let text_bytes =
        text.len() + dependencies.iter().map(|dependency| dependency.text.len()).sum::<usize>();
    let budget = Budget::new((BASE_STEPS + 16 * text_bytes).min(MAX_STEPS));
    let mut compiler = Compiler {
        resolver,
        nodes: Vec::new(),
        by_address: BTreeMap::new(),
        queue: Vec::new(),
        resources: BTreeMap::new(),
        anchors: BTreeMap::new(),
        dynamic_anchors: BTreeMap::new(),
        budget,
    };

    compiler.schedule(root);
    while !compiler.queue.is_empty() {
        while let Some((id, location)) = compiler.queue.pop() {
            let at = compiler.resolver.enter(&location)?;
            compiler.budget.spend_on_text(at.base.len())?;
            let resource = number_of(&mut compiler.resources, Rc::clone(&at.base));
            let rules = Keywords { compiler: &mut compiler, at, rules: Vec::new() }.rules()?;
            compiler.nodes[id] = Node { resource, rules };
        }
        compiler.schedule_dynamic_anchors()?;
    }

    let mut rules = compiler.nodes.iter().flat_map(|node| &node.rules);
    Ok(Validator {
        has_unevaluated: rules.any(|rule| matches!(rule, Rule::Unevaluated(..))),
        nodes: compiler.nodes,
        dynamic_anchors: compiler.dynamic_anchors,
        title: document.as_object().and_then(|root| root.get_str("title")).map(str::to_owned),
    })
}

fn number_of<K: Ord>(numbers: &mut BTreeMap<K, usize>, key: K) -> usize {
    let next = numbers.len();
    *numbers.entry(key).or_insert(next)
}

fn has_dynamic_anchor(schema: &Value, anchor: &str) -> bool {
    schema.as_object().is_some_and(|object| match anchor {
        "" => object.get("$recursiveAnchor") == Some(&Value::Bool(true)),
        _ => object.get_str("$dynamicAnchor") == Some(anchor),
    })
}

struct Compiler<'a> {
    resolver: Resolver<'a>,
    nodes: Vec<Node>,
    /// The compiled subschemas by the address of their JSON. The map is only used for lookups, so
    /// addresses do not affect results.
    by_address: BTreeMap<*const Value, NodeId>,
    queue: Vec<(NodeId, Location<'a>)>,
    resources: BTreeMap<Rc<str>, usize>,
    /// The names of the JSON Schema anchors that dynamic references refer to, each with its index.
    anchors: BTreeMap<&'a str, usize>,
    dynamic_anchors: BTreeMap<(usize, usize), NodeId>,
    budget: Budget,
}

impl<'a> Compiler<'a> {
    fn schedule(&mut self, location: Location<'a>) -> NodeId {
        let id = number_of(&mut self.by_address, std::ptr::from_ref(location.value));
        if id == self.nodes.len() {
            self.nodes.push(Node::default());
            self.queue.push((id, location));
        }
        id
    }

    /// Queues the referenced dynamic anchors of every schema resource for compilation, because any
    /// resource in the dynamic scope can supply the target of a `$dynamicRef`.
    fn schedule_dynamic_anchors(&mut self) -> Result<(), Exhausted> {
        self.budget.spend(self.resources.len() * self.anchors.len())?;
        let resources = self.resources.clone();
        for (name, anchor) in self.anchors.clone() {
            for (base, resource) in &resources {
                self.budget.spend_on_text(base.len() + name.len())?;
                let target = self.resolver.resolve(base, &format!("#{name}"))?;
                if let Some(target) = target.filter(|target| has_dynamic_anchor(target.value, name))
                {
                    let id = self.schedule(target);
                    self.dynamic_anchors.insert((*resource, anchor), id);
                }
            }
        }
        Ok(())
    }
}

/// Reads the keywords of one subschema.
struct Keywords<'c, 'a> {
    compiler: &'c mut Compiler<'a>,
    at: Location<'a>,
    rules: Vec<Rule>,
}

impl<'a> Keywords<'_, 'a> {
    /// The value of a JSON Schema keyword; `None` if it is absent, or not defined in the schema's
    /// draft version.
    fn get(&self, keyword: &str) -> Option<&'a Value> {
        let (first, last) = match keyword {
            "const" | "contains" | "propertyNames" => (Draft::V6, Draft::V2020),
            "if" => (Draft::V7, Draft::V2020),
            "$recursiveRef" => (Draft::V2019, Draft::V2019),
            "dependentRequired"
            | "dependentSchemas"
            | "minContains"
            | "maxContains"
            | "unevaluatedItems"
            | "unevaluatedProperties" => (Draft::V2019, Draft::V2020),
            "$dynamicRef" | "prefixItems" => (Draft::V2020, Draft::V2020),
            _ => (Draft::V4, Draft::V2020),
        };
        self.at.value.as_object()?.get(keyword).filter(|_| (first..=last).contains(&self.at.draft))
    }

    fn child(&mut self, value: &'a Value) -> NodeId {
        self.compiler.schedule(self.at.child(value))
    }

    fn schema(&mut self, keyword: &str) -> Option<NodeId> {
        self.get(keyword).map(|value| self.child(value))
    }

    fn schemas(&mut self, keyword: &str) -> Option<Vec<NodeId>> {
        Some(self.get(keyword)?.as_array()?.iter().map(|value| self.child(value)).collect())
    }

    fn members(&self, keyword: &str) -> impl Iterator<Item = (&'a str, &'a Value)> + use<'a> {
        self.get(keyword).and_then(Value::as_object).into_iter().flat_map(|object| object.iter())
    }

    fn rules(mut self) -> Result<Vec<Rule>, Exhausted> {
        if *self.at.value == Value::Bool(false) {
            return Ok(vec![Rule::Nothing]);
        }
        // Up to JSON Schema draft 7, the sibling keywords of a `$ref` are ignored.
        if self.at.draft < Draft::V2019 && self.get("$ref").and_then(Value::as_str).is_some() {
            self.references()?;
            return Ok(self.rules);
        }
        self.types();
        self.values()?;
        self.numbers();
        self.strings()?;
        self.arrays();
        self.objects()?;
        self.references()?;
        self.combinations();
        for (keyword, types) in
            [("unevaluatedItems", Types::ARRAY), ("unevaluatedProperties", Types::OBJECT)]
        {
            let rule = self.schema(keyword).map(|schema| Rule::Unevaluated(types, schema));
            self.rules.extend(rule);
        }
        self.rules.shrink_to_fit();
        Ok(self.rules)
    }

    fn types(&mut self) {
        let Some(declared) = self.get("type") else { return };
        let names = declared.as_array().unwrap_or(std::slice::from_ref(declared));
        let types = names.iter().filter_map(|name| match name.as_str()? {
            "null" => Some(Types::NULL),
            "boolean" => Some(Types::BOOLEAN),
            "integer" => Some(Types::INTEGER),
            "number" => Some(Types::NUMBER),
            "string" => Some(Types::STRING),
            "array" => Some(Types::ARRAY),
            "object" => Some(Types::OBJECT),
            _ => None,
        });
        self.rules.extend(types.reduce(|a, b| a | b).map(Rule::Type));
    }

    fn values(&mut self) -> Result<(), Exhausted> {
        let lists = [
            self.get("enum").and_then(Value::as_array),
            self.get("const").map(std::slice::from_ref),
        ];
        for list in lists.into_iter().flatten() {
            let first: Vec<String> =
                list.iter().take(8).map(|value| format!("{:.60}", value.to_string())).collect();
            let (before, after) = match list.len() {
                0 => ("no value", ""),
                1 => ("", ""),
                count => ("one of ", if count > 8 { ", ..." } else { "" }),
            };
            let values = Values {
                strings: list.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
                others: list.iter().filter(|value| value.as_str().is_none()).map(key).collect(),
                types: list.iter().fold(Types::default(), |types, value| types | Types::of(value)),
                description: format!("{before}{}{after}", first.join(", ")),
            };
            // Count the size of the `enum` values against the compiler's work limit. A `$ref` can
            // point inside a value, so the same text could be copied into many `enum` lists.
            self.compiler.budget.spend(
                values.strings.iter().chain(&values.others).map(String::len).sum::<usize>() / 8,
            )?;
            self.rules.push(Rule::Values(Box::new(values)));
        }
        Ok(())
    }

    fn numbers(&mut self) {
        // In draft 4, `exclusiveMinimum` and `exclusiveMaximum` are booleans that modify `minimum`
        // and `maximum`.
        let flagged =
            |keyword, yes, no| if self.get(keyword) == Some(&Value::Bool(true)) { yes } else { no };
        for (keyword, relation) in [
            ("minimum", flagged("exclusiveMinimum", Relation::Above, Relation::AtLeast)),
            ("maximum", flagged("exclusiveMaximum", Relation::Below, Relation::AtMost)),
            ("exclusiveMinimum", Relation::Above),
            ("exclusiveMaximum", Relation::Below),
            ("multipleOf", Relation::MultipleOf),
        ] {
            if let Some(Value::Number(written)) = self.get(keyword)
                && let Some(operand) = Decimal::parse(written)
            {
                self.rules.push(Rule::Number(Box::new(NumberRule {
                    relation,
                    operand,
                    written: written.clone(),
                })));
            }
        }
    }

    fn count(&self, keyword: &str) -> Option<usize> {
        let Value::Number(digits) = self.get(keyword)? else { return None };
        // A count above `usize::MAX` saturates.
        digits.parse::<f64>().ok().map(|count| count as usize)
    }

    fn count_rule(&mut self, types: Types, min: &str, max: &str) {
        let (min, max) = (self.count(min), self.count(max));
        let range = CountRange { min: min.unwrap_or(0), max: max.unwrap_or(usize::MAX) };
        self.rules.extend(min.or(max).map(|_| Rule::Count(types, range)));
    }

    /// Compiles a pattern. An invalid one becomes a rule that rejects records with the reason.
    fn regex(&mut self, pattern: &str) -> Result<Option<Regex>, Exhausted> {
        let compiled = Regex::new(pattern, &mut self.compiler.budget)?;
        let unusable = |problem| {
            Rule::Unusable(format!("the pattern {} is not supported: {problem}", Quoted(pattern)))
        };
        Ok(compiled.map_err(|problem| self.rules.push(unusable(problem))).ok())
    }

    fn strings(&mut self) -> Result<(), Exhausted> {
        self.count_rule(Types::STRING, "minLength", "maxLength");
        if let Some(pattern) = self.get("pattern").and_then(Value::as_str)
            && let Some(regex) = self.regex(pattern)?
        {
            self.rules.push(Rule::Pattern(Box::new(regex)));
        }
        Ok(())
    }

    fn arrays(&mut self) {
        self.count_rule(Types::ARRAY, "minItems", "maxItems");
        let (tuple, rest) = match self.schemas("items") {
            Some(tuple) => (tuple, self.schema("additionalItems")),
            None => (self.schemas("prefixItems").unwrap_or_default(), self.schema("items")),
        };
        if !tuple.is_empty() || rest.is_some() {
            self.rules.push(Rule::Items { tuple, rest });
        }
        if let Some(schema) = self.schema("contains") {
            let min = self.count("minContains").unwrap_or(1);
            let max = self.count("maxContains").unwrap_or(usize::MAX);
            let evaluates = self.at.draft == Draft::V2020;
            self.rules.push(Rule::Contains { schema, count: CountRange { min, max }, evaluates });
        }
        if self.get("uniqueItems") == Some(&Value::Bool(true)) {
            self.rules.push(Rule::UniqueItems);
        }
    }

    fn objects(&mut self) -> Result<(), Exhausted> {
        self.count_rule(Types::OBJECT, "minProperties", "maxProperties");

        let required = |when: Option<&str>, names: &[Value]| Rule::Required {
            when: when.map(str::to_owned),
            names: names.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        };

        let mut properties = Properties {
            named: self
                .members("properties")
                .map(|(name, value)| (name.to_owned(), self.child(value)))
                .collect(),
            patterns: Vec::new(),
            additional: self.schema("additionalProperties"),
        };
        for (pattern, value) in self.members("patternProperties") {
            properties
                .patterns
                .extend(self.regex(pattern)?.map(|regex| (regex, self.child(value))));
        }
        if !properties.named.is_empty()
            || !properties.patterns.is_empty()
            || properties.additional.is_some()
        {
            self.rules.push(Rule::Properties(Box::new(properties)));
        }

        self.rules.extend(
            self.get("required").and_then(Value::as_array).map(|names| required(None, names)),
        );
        let names = self.schema("propertyNames").map(Rule::PropertyNames);
        self.rules.extend(names);

        for (name, value) in ["dependencies", "dependentRequired", "dependentSchemas"]
            .map(|it| self.members(it))
            .into_iter()
            .flatten()
        {
            let rule = match value.as_array() {
                Some(names) => required(Some(name), names),
                None => Rule::DependentSchema(name.to_owned(), self.child(value)),
            };
            self.rules.push(rule);
        }
        Ok(())
    }

    fn references(&mut self) -> Result<(), Exhausted> {
        for keyword in ["$ref", "$recursiveRef", "$dynamicRef"] {
            let Some(reference) = self.get(keyword).and_then(Value::as_str) else { continue };
            let (uri, anchor) = reference.split_once('#').unwrap_or((reference, ""));
            let rule = match self.compiler.resolver.resolve(&self.at.base, reference)? {
                Some(target) if keyword != "$ref" && has_dynamic_anchor(target.value, anchor) => {
                    Rule::DynamicRef(
                        number_of(&mut self.compiler.anchors, anchor),
                        self.compiler.schedule(target),
                    )
                }
                Some(target) => Rule::Ref(self.compiler.schedule(target)),
                None if Draft::from_uri(uri).is_some() => continue,
                None => Rule::Unusable(format!(
                    "the $ref {} is neither in the schema nor in its references",
                    Quoted(reference)
                )),
            };
            self.rules.push(rule);
        }
        Ok(())
    }

    fn combinations(&mut self) {
        for combinator in [Combinator::All, Combinator::Any, Combinator::One] {
            let rule =
                self.schemas(combinator.keyword()).map(|parts| Rule::Combined(combinator, parts));
            self.rules.extend(rule);
        }
        let negation = self.schema("not").map(Rule::Not);
        self.rules.extend(negation);
        if let Some(condition) = self.schema("if") {
            let (then, otherwise) = (self.schema("then"), self.schema("else"));
            self.rules.push(Rule::Conditional { condition, then, otherwise });
        }
    }
}

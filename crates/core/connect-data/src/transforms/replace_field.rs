//! `ReplaceField`: removes and renames fields.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::fields::{Defaults, Projection, names, require_map, require_struct};
use super::{Configurable, PartTransform};
use crate::{
    Config, ConfigDef, ConnectError, Record, Result, SchemaAndValue, SchemaCache, Setting, Validator, Value,
};

const PURPOSE: &str = "field replacement";

pub(super) struct ReplaceField {
    selection: Selection,
    defaults: Defaults,
    projections: SchemaCache<Projection>,
}

struct Selection {
    exclude: Vec<Arc<str>>,
    include: Vec<Arc<str>>,
    renames: BTreeMap<String, Arc<str>>,
}

impl Selection {
    /// The field's name after renaming; `None` if the field is removed.
    fn new_name(&self, name: &Arc<str>) -> Option<Arc<str>> {
        let is_kept =
            !self.exclude.contains(name) && (self.include.is_empty() || self.include.contains(name));
        is_kept.then(|| self.renames.get(&**name).unwrap_or(name).clone())
    }
}

fn parse_renames(text: &str) -> Result<BTreeMap<String, Arc<str>>, String> {
    let rename = |pair: &str| match pair.trim().split(':').collect::<Vec<_>>()[..] {
        [old, new] if !new.is_empty() => Ok((old.to_owned(), new.into())),
        _ => Err(format!("Invalid rename mapping: {pair}")),
    };
    text.split(',').filter(|_| !text.is_empty()).map(rename).collect()
}

impl Configurable for ReplaceField {
    fn config_def() -> ConfigDef {
        let renames = Setting::list("renames")
            .default("")
            .validator(Validator::Custom(|text| parse_renames(text).map(drop)));
        ConfigDef::new()
            .define(
                Setting::list("exclude").default("").doc("The fields to remove, even if they are included."),
            )
            .define(Setting::list("include").default("").doc("If not empty, the only fields to keep."))
            .define(renames.doc("Old and new names, such as foo:bar,abc:xyz."))
            .define(Defaults::setting())
            .define(
                Setting::list("blacklist")
                    .low()
                    .doc("The former name of exclude. The fields of both are removed."),
            )
            .define(
                Setting::list("whitelist")
                    .low()
                    .doc("The former name of include. It applies if that is empty."),
            )
    }

    fn new(config: &Config) -> Result<Self> {
        let renames = parse_renames(config.string("renames")).map_err(ConnectError::config)?;
        let exclude = [names(config, "exclude"), names(config, "blacklist")].concat();
        let include = names(config, if config.list("include").is_empty() { "whitelist" } else { "include" });
        let selection = Selection { exclude, include, renames };
        Ok(Self { selection, defaults: Defaults::new(config), projections: SchemaCache::default() })
    }
}

impl PartTransform for ReplaceField {
    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }
        if data.schema.is_none() {
            let entries =
                require_map(data.value, PURPOSE)?.0.into_iter().filter_map(|(key, value)| match &key {
                    Value::String(name) => Some((self.selection.new_name(name)?.into(), value)),
                    _ => Some((key, value)).filter(|_| self.selection.include.is_empty()),
                });
            return Ok(SchemaAndValue::schemaless(Value::map(entries.collect())));
        }
        let value = require_struct(data.value, PURPOSE)?;
        let project = || Projection::new(value.schema(), |name| self.selection.new_name(name));
        Ok(self.projections.get_or_try_insert(value.schema(), project)?.apply(value, self.defaults).into())
    }
}

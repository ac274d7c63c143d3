//! `ReplaceField`: removes and renames fields.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::fields::{Defaults, Projection, require_map, require_struct};
use super::{Configurable, PartTransform};
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, SchemaAndValue, SchemaCache, Value,
    parsed_by, settings,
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
    renames: Renames,
}

impl Selection {
    /// The field's name after renaming; `None` if the field is removed.
    fn new_name(&self, name: &Arc<str>) -> Option<Arc<str>> {
        let is_kept = !self.exclude.contains(name)
            && (self.include.is_empty() || self.include.contains(name));
        is_kept.then(|| self.renames.0.get(&**name).unwrap_or(name).clone())
    }
}

/// The new names of fields, by their old names.
struct Renames(BTreeMap<String, Arc<str>>);

parsed_by!(Renames, parse_renames);

fn parse_renames(text: &str) -> Result<Renames> {
    let rename = |pair: &str| match pair.trim().split(':').collect::<Vec<_>>()[..] {
        [old, new] if !new.is_empty() => Ok((old.to_owned(), new.into())),
        _ => Err(ConnectError::config(format!("Invalid rename mapping: {pair}"))),
    };
    text.split(',').filter(|_| !text.is_empty()).map(rename).collect::<Result<_, _>>().map(Renames)
}

settings! {
    struct ReplaceFieldConfig {
        /// The fields to remove, even if they are included.
        exclude: Vec<Arc<str>> = list("exclude").default("");
        /// If not empty, the only fields to keep.
        include: Vec<Arc<str>> = list("include").default("");
        /// The fields to rename, as OLD:NEW pairs, such as foo:bar,abc:xyz.
        renames: Renames = list("renames").default("");
        defaults: Defaults = Defaults::setting();
        /// The former name of the exclude setting. If both are set, the fields listed in either one
        /// are removed.
        blacklist: Vec<Arc<str>> = list("blacklist").low();
        /// The former name of include. It applies if that is empty.
        whitelist: Vec<Arc<str>> = list("whitelist").low();
    }
}

impl Configurable for ReplaceField {
    fn config_def() -> ConfigDef {
        ReplaceFieldConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = ReplaceFieldConfig::declaration().parse(properties)?;
        let selection = Selection {
            exclude: [config.exclude, config.blacklist].concat(),
            include: if config.include.is_empty() { config.whitelist } else { config.include },
            renames: config.renames,
        };
        Ok(Self { selection, defaults: config.defaults, projections: SchemaCache::default() })
    }
}

impl PartTransform for ReplaceField {
    fn removes(&self, field: &Arc<str>) -> bool {
        self.selection.new_name(field).is_none()
    }

    fn apply(&mut self, data: SchemaAndValue, _: &mut Record) -> Result<SchemaAndValue> {
        if data.value.is_null() {
            return Ok(data);
        }
        if data.schema.is_none() {
            let entries = require_map(data.value, PURPOSE)?.0.into_iter().filter_map(
                |(key, value)| match &key {
                    Value::String(name) => Some((self.selection.new_name(name)?.into(), value)),
                    _ => Some((key, value)).filter(|_| self.selection.include.is_empty()),
                },
            );
            return Ok(SchemaAndValue::schemaless(Value::map(entries.collect())));
        }
        let value = require_struct(data.value, PURPOSE)?;
        let project = || Projection::new(value.schema(), |name| self.selection.new_name(name));
        Ok(self
            .projections
            .get_or_try_insert(value.schema(), project)?
            .apply(value, self.defaults)
            .into())
    }
}

//! Applies the column lists and masks to one table.
//!
//! The settings match columns by their table's name. A partition, or the shadow table of an online
//! schema change, has another name and the same confidential values. So it also gets the rules of
//! its *origins*, the tables whose rows it holds.

use std::fmt::Display;

use headwater_connect_data::{ConnectError, Result};

use crate::mappers::{ColumnDescription, Mapper};
use crate::settings::CommonSettings;

pub struct ColumnRules<'a> {
    settings: &'a CommonSettings,
    table: String,
    origins: Vec<Origin>,
}

struct Origin {
    table: String,
    /// Whether `column.include.list` names one of the origin's columns. Otherwise the list was not
    /// written for that table, and does not restrict its partitions.
    is_in_include_list: bool,
}

impl<'a> ColumnRules<'a> {
    pub fn new(
        settings: &'a CommonSettings,
        table: &impl Display,
        origins: &[String],
        columns: &[&str],
    ) -> Self {
        let origin = |table: &String| Origin {
            table: table.clone(),
            is_in_include_list: columns
                .iter()
                .any(|column| settings.columns.include.matches(&format!("{table}.{column}"))),
        };
        Self { settings, table: table.to_string(), origins: origins.iter().map(origin).collect() }
    }

    /// Whether the column is in the values of the table's events.
    pub fn includes(&self, column: &str) -> bool {
        let lists = &self.settings.columns;
        let is_allowed_by = |origin: &Origin| {
            let name = format!("{}.{column}", origin.table);
            match origin.is_in_include_list {
                true => lists.accepts(&name),
                false => !lists.exclude.matches(&name),
            }
        };
        lists.accepts(&format!("{}.{column}", self.table))
            && self.settings.captured_columns.includes(&self.table, column)
            && self.origins.iter().all(is_allowed_by)
    }

    /// The column's mapper. An origin's mask or truncation wins over a rule that shows more.
    pub fn mapper(&self, column: &ColumnDescription<'_>) -> Option<Mapper> {
        let mappers = &self.settings.mappers;
        let own = mappers.of(&self.table, column);
        let inherited = self.origins.iter().filter_map(|origin| mappers.of(&origin.table, column));
        let disclosure = |mapper: &Mapper| match mapper {
            Mapper::Mask(_) | Mapper::Hash(_) => 0,
            Mapper::Truncate(_) => 1,
            Mapper::SourceType => 2,
        };
        own.into_iter()
            .chain(inherited.filter(|mapper| !matches!(mapper, Mapper::SourceType)))
            .min_by_key(disclosure)
    }

    /// Whether a setting excludes or masks the column.
    pub fn hides(&self, column: &str) -> bool {
        let mut tables =
            std::iter::once(&self.table).chain(self.origins.iter().map(|origin| &origin.table));
        tables.any(|table| self.settings.hides(table, column))
    }

    /// Fails if a masked or excluded column is in the table's own key. The rules apply only to the
    /// value, since a masked key would no longer identify its row.
    pub fn require_visible_key<'k>(&self, mut key: impl Iterator<Item = &'k str>) -> Result<()> {
        let Some(column) = key.find(|column| self.hides(column)) else { return Ok(()) };
        Err(ConnectError::data(format!(
            "The excluded or masked column {}.{column} would be in the key of each record, in \
             clear. Remove it from that setting, or name the key's columns in message.key.columns.",
            self.table
        )))
    }

    /// Fails if this table's `column` was excluded or masked under its former name, and is not
    /// under its present one.
    pub fn require_hidden_after_rename(
        &self,
        column: &str,
        former: &Self,
        former_column: &str,
    ) -> Result<()> {
        if !former.hides(former_column) || self.hides(column) || !self.includes(column) {
            return Ok(());
        }
        Err(ConnectError::fatal(format!(
            "The excluded or masked column {}.{former_column} is now named {}.{column}, and its \
             values would be written in clear. Add the new name to the setting, or remove the old \
             one from it.",
            former.table, self.table
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Filter, Mappers, Patterns};

    const COLUMNS: [&str; 3] = ["id", "card", "ssn"];

    fn settings(include: &str, exclude: &str, rules: &[(&str, &str)]) -> CommonSettings {
        let patterns = |list| Patterns::parse(list).expect("valid patterns");
        let rules = rules.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        CommonSettings {
            columns: Filter { include: patterns(include), exclude: patterns(exclude) },
            mappers: Mappers::declaration().parse(&rules.collect()).expect("valid rules"),
            ..CommonSettings::default()
        }
    }

    fn of_partition(settings: &CommonSettings) -> ColumnRules<'_> {
        ColumnRules::new(settings, &"s.part", &["s.root".to_owned()], &COLUMNS)
    }

    #[test]
    fn a_partition_has_only_the_columns_that_its_root_may_have() {
        for (include, exclude, expected) in [
            ("", "s.root.card", [true, false, true]),
            ("s.root.id,s.part.*", "", [true, false, false]),
            ("s.part.(id|ssn)", "", [true, false, true]),
        ] {
            let settings = settings(include, exclude, &[]);
            assert_eq!(COLUMNS.map(|name| of_partition(&settings).includes(name)), expected);
        }
    }

    #[test]
    fn the_mask_of_a_root_wins_over_a_weaker_rule_of_its_partition() {
        let rules = [
            ("column.mask.with.3.chars", "s.root.ssn"),
            ("column.truncate.to.5.chars", "s.part.*"),
        ];
        let settings = settings("", "", &rules);
        let mappers = ["card", "ssn"].map(|name| {
            let (length, scale, comment) = (None, None, None);
            let column = ColumnDescription { name, type_name: "text", length, scale, comment };
            of_partition(&settings).mapper(&column)
        });
        assert!(matches!(mappers, [Some(Mapper::Truncate(5)), Some(Mapper::Mask(_))]));
    }

    #[test]
    fn a_rename_must_not_take_a_column_out_of_its_rule() {
        let settings = settings("", "s.root.card.*", &[]);
        let rules = of_partition(&settings);
        let is_allowed = |new, old| rules.require_hidden_after_rename(new, &rules, old).is_ok();
        assert!(!is_allowed("pan", "card"));
        assert!(is_allowed("card_number", "card") && is_allowed("tax_id", "ssn"));
    }
}

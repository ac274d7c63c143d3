//! Applies the clauses of one statement to a definition, in the server's order.

use super::{Column, Definition, is_same_name};
use crate::ddl::{Alteration, Place};

impl Definition {
    /// None if the clauses do not fit the definition, which then was wrong.
    pub fn altered(&self, alterations: &[Alteration], database_charset: &str) -> Option<Self> {
        let mut table = Self { columns: Vec::new(), ..self.clone() };
        table.keep_columns(self, alterations)?;
        table.place_columns(self, alterations)?;
        for alteration in alterations {
            match alteration {
                Alteration::UniqueKey { .. } => table.has_unique_key = true,
                Alteration::DropPrimaryKey => table.key.clear(),
                Alteration::Comment(comment) => table.comment = Some(comment.clone()),
                Alteration::Charset { name, converts_columns } => {
                    name.as_deref().unwrap_or(database_charset).clone_into(&mut table.charset);
                    let is_converted = |column: &&mut Column| column.charset.as_deref() != Some("binary");
                    for column in table.columns.iter_mut().filter(is_converted).filter(|_| *converts_columns)
                    {
                        column.charset = None;
                    }
                }
                _ => {}
            }
        }
        for column in table.columns.iter_mut().filter(|column| column.has_charset()) {
            column.charset.get_or_insert_with(|| table.charset.clone());
        }
        table.add_keys(alterations);
        let has_charsets = table.columns.iter().all(|column| column.charset.as_deref() != Some(""));
        has_charsets.then_some(table)
    }

    /// The clauses name the columns of the old table, so two columns can swap their names.
    fn keep_columns(&mut self, old: &Self, alterations: &[Alteration]) -> Option<()> {
        let mut columns: Vec<Option<Column>> = old.columns.iter().cloned().map(Some).collect();
        let mut names: Vec<Option<&str>> =
            old.columns.iter().map(|column| Some(column.name.as_str())).collect();
        for alteration in alterations {
            match alteration {
                Alteration::Drop { name, if_exists } => match old.position(name) {
                    Some(index) => (columns[index], names[index]) = (None, None),
                    None => if_exists.then_some(())?,
                },
                Alteration::Change { old: name, column, place, if_exists } => match old.position(name) {
                    Some(index) => {
                        (columns[index], names[index]) =
                            (place.is_none().then(|| column.clone()), Some(column.name.as_str()));
                    }
                    None => if_exists.then_some(())?,
                },
                Alteration::RenameColumn { old: name, new } => {
                    let index = old.position(name)?;
                    columns[index].as_mut()?.name.clone_from(new);
                    names[index] = Some(new);
                }
                Alteration::SetDefault { name, default } => {
                    columns[old.position(name)?].as_mut()?.default.clone_from(default);
                }
                _ => {}
            }
        }
        self.key = old.key.iter().filter_map(|name| Some(names[old.position(name)?]?.to_owned())).collect();
        self.columns = columns.into_iter().flatten().collect();
        Some(())
    }

    /// Inserts the new and the moved columns. AFTER names a column of the new table.
    fn place_columns(&mut self, old: &Self, alterations: &[Alteration]) -> Option<()> {
        for alteration in alterations {
            let (column, place) = match alteration {
                Alteration::Add { column, if_missing: true, .. }
                    if old.position(&column.name).or(self.position(&column.name)).is_some() =>
                {
                    continue;
                }
                Alteration::Add { column, place, .. } => (column, place),
                Alteration::Change { old: name, column, place: place @ Some(_), .. }
                    if old.position(name).is_some() =>
                {
                    (column, place)
                }
                _ => continue,
            };
            let index = match place {
                None => self.columns.len(),
                Some(Place::First) => 0,
                Some(Place::After(name)) => self.position(name)? + 1,
            };
            self.position(&column.name).is_none().then_some(())?;
            self.columns.insert(index, column.clone());
        }
        Some(())
    }

    fn add_keys(&mut self, alterations: &[Alteration]) {
        for alteration in alterations {
            let (names, allows_null) = match alteration {
                Alteration::PrimaryKey(names) => (names, true),
                Alteration::UniqueKey { columns, allows_null } if self.key.is_empty() => {
                    (columns, *allows_null)
                }
                _ => continue,
            };
            let columns = names.iter().map(|name| self.position(name).map(|index| &self.columns[index]));
            let key = columns
                .map(|column| column.filter(|it| allows_null || it.is_required).map(|it| it.name.clone()));
            self.key = key.collect::<Option<_>>().unwrap_or_default();
            if let Alteration::PrimaryKey(_) = alteration {
                for column in &mut self.columns {
                    column.is_required |= names.iter().any(|name| is_same_name(name, &column.name));
                }
            }
        }
    }
}

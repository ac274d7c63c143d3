//! The enums, lengths and NOT NULL constraints that sources have found in their databases.

use std::collections::BTreeMap;

use super::Catalog;
use crate::collation::ColumnOrder;
use crate::collection::Collection;
use crate::declaration::{ColumnDeclaration, DeclaredType, EnumType};

impl Collection {
    /// The declarations of a captured table's columns, by their names in the catalog.
    pub fn declarations(&self) -> impl Iterator<Item = (&String, &ColumnDeclaration)> {
        self.capture.iter().flat_map(|capture| &capture.rules.declarations.0)
    }

    /// The enums of a captured table's columns.
    pub fn enums(&self) -> impl Iterator<Item = EnumType> {
        self.declarations().filter_map(|(column, declaration)| {
            let DeclaredType::Enum { schema, name } = declaration.ty.clone()? else { return None };
            let order = self.capture.as_ref()?.rules.column_orders.get(column)?;
            let ColumnOrder::Labels(labels) = order.clone() else { return None };
            Some(EnumType { schema, name, labels })
        })
    }
}

impl EnumType {
    /// Merges the enums with one name. Tables that were declared at different times, or in different
    /// databases, can have different labels.
    pub fn merged(all: impl IntoIterator<Item = EnumType>) -> Vec<EnumType> {
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|it| std::cmp::Reverse(it.labels.len()));

        let mut merged = BTreeMap::<_, EnumType>::new();
        for found in all {
            let known = merged.entry((found.schema.clone(), found.name.clone()));
            let known = known.or_insert_with(|| found.clone());
            let further = found.labels.into_iter().filter(|it| !known.labels.contains(it));
            known.labels.extend(Vec::from_iter(further));
        }
        merged.into_values().collect()
    }
}

impl Catalog {
    pub(crate) fn enums(&self) -> Vec<EnumType> {
        EnumType::merged(self.collections().flat_map(Collection::enums))
    }
}

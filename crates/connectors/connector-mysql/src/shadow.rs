//! Recognizes the shadow tables of online schema change tools by their names.

use crate::schema::TableId;

/// What pt-online-schema-change, Spirit and gh-ost put after `_TABLE_`.
const SUFFIXES: [&str; 5] = ["new", "old", "gho", "ghc", "del"];
/// What LHM and Facebook's OnlineSchemaChange put before the table's name.
const PREFIXES: [&str; 4] = ["lhmn_", "__osc_new_", "__osc_chg_", "__osc_old_"];
/// The start of an old table's name in LHM. A timestamp follows, and then the table's name.
const LHM_ARCHIVE: &str = "lhma_";
/// The tools shorten a table's name to make a name of this length, which is MySQL's limit.
const MAX_NAME_CHARS: usize = 64;

/// The names of the tables of which `id` may be a copy; none if it is not a shadow table.
pub fn originals(id: &TableId) -> Vec<String> {
    let name = &*id.name;
    let mut names = Vec::from_iter(PREFIXES.iter().filter_map(|it| name.strip_prefix(it)));

    // A timestamp cannot be told from the digits of a table's name, and pt-online-schema-change
    // adds underscores until the name is free. So every reading of the name counts.
    let is_filler = |c: char| c == '_' || c.is_ascii_digit();
    if let Some(rest) = name.strip_prefix(LHM_ARCHIVE) {
        let stamp = &rest[..rest.len() - rest.trim_start_matches(is_filler).len()];
        names.extend(stamp.match_indices('_').map(|(index, _)| &rest[index + 1..]));
    }

    let stem = name.trim_end_matches(is_filler);
    let stem = SUFFIXES.iter().find_map(|suffix| stem.strip_suffix(suffix)?.strip_suffix('_'));
    let mut rest = stem.unwrap_or_default();
    while let Some(table) = rest.strip_prefix('_') {
        names.push(table);
        let stamped = table.rsplit_once('_').filter(|(_, stamp)| stamp.chars().all(is_filler));
        names.extend(stamped.map(|(table, _)| table));
        rest = table;
    }

    names.retain(|name| !name.is_empty());
    names.into_iter().map(|name| format!("{}.{name}", id.database)).collect()
}

/// Whether the table may be a shadow table whose name has only a part of its original's name.
pub fn has_shortened_name(id: &TableId) -> bool {
    id.name.chars().count() == MAX_NAME_CHARS
        && (id.name.starts_with('_') || id.name.starts_with("lhm"))
}

pub fn is_shadow_table(id: &TableId) -> bool {
    !originals(id).is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_original_is_found_in_the_names_of_each_tool() {
        let originals = |name| originals(&TableId::new("d", name, false));
        for name in [
            "_u_1_new",
            "___u_1_new",
            "_u_1_old",
            "_u_1_old_20240229_131415",
            "_u_1_gho",
            "_u_1_20240229131415_del",
            "lhmn_u_1",
            "lhma_2024_02_29_13_14_15_123_u_1",
            "__osc_chg_u_1",
        ] {
            assert!(originals(name).contains(&"d.u_1".to_owned()), "{name}");
        }
        for name in ["u", "u_new", "_new", "_renew", "_u", "_", "é_del"] {
            assert_eq!(originals(name), [""; 0], "{name}");
        }
    }
}

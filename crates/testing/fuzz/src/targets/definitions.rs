//! The YAML files of `headwater apply`. Every error has a line, and the topics and users that were
//! read are read back from their export.

use headwater_definition::{Definition, render};

use super::Target;
use crate::fixtures;

/// The aliases of a file may expand to 32 MiB, and a merge key copies that once more.
pub const TARGET: Target =
    Target { name: "definitions", seeds, check, max_heap_bytes: 160 << 20, is_text: true };

fn seeds() -> Vec<Vec<u8>> {
    fixtures::files("examples/platform", ".yaml")
}

fn check(input: &[u8]) {
    let Ok(text) = str::from_utf8(input) else { return };
    let mut definition = Definition::default();
    assert!(definition.add_yaml("input", text).iter().all(|problem| problem.place.line > 0));

    let exported = export(&definition);
    let mut again = Definition::default();
    assert_eq!(again.add_yaml("export", &exported), []);
    assert_eq!(export(&again), exported);
}

fn export(definition: &Definition) -> String {
    let topics = definition.topics.iter().map(|(name, topic)| render::topic(name, topic));
    let users = definition.users.iter().map(|(principal, user)| render::user(principal, user));
    topics.chain(users).collect()
}

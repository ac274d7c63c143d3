//! Keeps the released structs of `messages` unchanged. Programs construct them with literals, so a
//! new or renamed field would stop those programs from compiling.

use super::Module;
use crate::notation::Message;

/// The module with all versions of the APIs in [`LAST_RELEASED_VERSIONS`].
pub const EXTENDED: &str = "messages_4_4";

/// The keys of the APIs that Kafka 4.4 extended, with their last version in Kafka 4.3.
const LAST_RELEASED_VERSIONS: [(i16, i16); 5] = [(18, 4), (28, 5), (42, 2), (88, 0), (89, 0)];

/// The fields of those APIs that Kafka 4.4 renamed, with their names in Kafka 4.3.
const RELEASED_NAMES: [(&str, &str); 2] = [
    ("GenerationIdOrMemberEpoch", "GenerationId"),
    ("AcceptableRecoveryLagLegacy", "AcceptableRecoveryLag"),
];

/// Limits the messages of `released` to their released versions, and returns a module with the
/// complete ones.
pub fn split_off_extended(released: &mut Module) -> Module {
    let mut messages = Vec::new();
    for message in &mut released.messages {
        if let Some((_, last)) =
            LAST_RELEASED_VERSIONS.iter().find(|(key, _)| message.key == Some(*key))
        {
            messages.push(message.clone());
            limit(message, *last);
        }
    }
    let doc = "The requests and responses that Kafka 4.4 extended, in all their versions.";
    Module { name: EXTENDED, folder: released.folder, doc, messages }
}

fn limit(message: &mut Message, last_version: i16) {
    message.valid.last = last_version;
    message.structs.retain(|shared| shared.versions.first <= last_version);
    for field in &mut message.fields {
        if let Some((_, released)) = RELEASED_NAMES.iter().find(|(name, _)| *name == field.name) {
            field.name = (*released).to_owned();
        }
    }
}

//! The client's identity in an Envelope: a version and Kafka's `DefaultPrincipalData`.
//!
//! A principal with `Group:` memberships is encoded with a Headwater-specific version, followed by
//! the group names, so that a controller without group support rejects the request. Such a
//! controller would skip a tagged field, and so miss a DENY ACL on a group.

use headwater_protocol::data::default_principal_data::DefaultPrincipalData;
use headwater_protocol::{EncodeError, Message, Reader, Writer};
use headwater_security::acl::{Groups, group};

const KAFKA_VERSION: i16 = 0;
const VERSION_WITH_GROUPS: i16 = 10_000;

pub(super) fn encode(
    principal: &DefaultPrincipalData,
    groups: &Groups,
) -> Result<Vec<u8>, EncodeError> {
    let mut writer = Writer::new();
    writer.i16(if groups.is_empty() { KAFKA_VERSION } else { VERSION_WITH_GROUPS });
    principal.encode_message(&mut writer, KAFKA_VERSION)?;
    groups.iter().for_each(|group| writer.string(true, &group.name));
    writer.error().map_or(Ok(writer.into_bytes()), Err)
}

pub(super) fn decode(bytes: &[u8]) -> Option<(DefaultPrincipalData, Groups)> {
    let mut reader = Reader::new(bytes);
    let version = Some(reader.i16())
        .filter(|version| [KAFKA_VERSION, VERSION_WITH_GROUPS].contains(version))?;
    let principal = DefaultPrincipalData::decode_message(&mut reader, KAFKA_VERSION).ok()?;
    let mut groups = Groups::new();
    while version == VERSION_WITH_GROUPS && reader.remaining() > 0 && reader.error().is_none() {
        groups.insert(group(&reader.string(true)));
    }
    reader.error().is_none().then_some((principal, groups))
}

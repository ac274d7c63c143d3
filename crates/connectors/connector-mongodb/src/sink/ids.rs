//! `document.id.strategy`: the `_id` of a record's document.

use headwater_connect_data::{Config, ConnectError, Result};
use headwater_connector_api::{Problem, SinkRecord};
use mongodb::bson::oid::ObjectId;
use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Bson, Uuid};

use super::definition::class;
use super::documents::{Documents, Part};
use super::projection::Projection;
use crate::connection::invalid;

#[derive(Clone, Debug)]
pub enum IdStrategy {
    ObjectId,
    Uuid { is_binary: bool },
    Coordinates,
    FullKey,
    Provided(Part),
    UuidProvided(Part),
    Partial(Part, Projection),
}

impl IdStrategy {
    pub fn parse(config: &Config) -> Result<Self, Problem> {
        let name = class(config, "document.id.strategy");
        let part = if name.contains("Key") { Part::Key } else { Part::Value };
        Ok(match name {
            "BsonOidStrategy" => Self::ObjectId,
            "UuidStrategy" => {
                Self::Uuid { is_binary: config.string("document.id.strategy.uuid.format") == "binary" }
            }
            "KafkaMetaDataStrategy" => Self::Coordinates,
            "FullKeyStrategy" => Self::FullKey,
            "ProvidedInKeyStrategy" | "ProvidedInValueStrategy" => Self::Provided(part),
            "UuidProvidedInKeyStrategy" | "UuidProvidedInValueStrategy" => Self::UuidProvided(part),
            _ => {
                let setting = |suffix| {
                    let general = format!("{}.projection.{suffix}", part.name());
                    let own = format!("document.id.strategy.partial.{general}");
                    if config.string(&own).is_empty() && !config.string(&general).is_empty() {
                        general
                    } else {
                        own
                    }
                };
                let projection =
                    Projection::new(config.string(&setting("type")), &config.list(&setting("list")));
                Self::Partial(
                    part,
                    projection.ok_or_else(|| invalid(&setting("type"), "Expected AllowList or BlockList"))?,
                )
            }
        })
    }

    /// Whether a tombstone's key identifies a document.
    pub fn uses_key(&self) -> bool {
        matches!(
            self,
            Self::FullKey
                | Self::Provided(Part::Key)
                | Self::UuidProvided(Part::Key)
                | Self::Partial(Part::Key, _)
        )
    }

    pub fn id(&self, documents: &mut Documents, record: &SinkRecord) -> Result<Bson> {
        Ok(match self {
            Self::ObjectId => ObjectId::new().into(),
            Self::Uuid { is_binary: true } => Uuid::new().into(),
            Self::Uuid { is_binary: false } => Uuid::new().to_string().into(),
            Self::Coordinates => {
                format!("{}#{}#{}", record.record.topic, record.partition.index, record.offset).into()
            }
            // Java gives every record without a key the same empty `_id`, so that they overwrite each other.
            Self::FullKey => documents.required(Part::Key)?.clone().into(),
            Self::Provided(part) => provided(documents, *part)?,
            Self::UuidProvided(part) => match provided(documents, *part)? {
                Bson::Binary(binary)
                    if matches!(binary.subtype, BinarySubtype::Uuid | BinarySubtype::UuidOld) =>
                {
                    binary.into()
                }
                other => {
                    let uuid = other.as_str().and_then(|text| Uuid::parse_str(text).ok());
                    uuid.ok_or_else(|| {
                        ConnectError::data(format!("The _id of the {} is not a UUID.", part.name()))
                    })?
                    .into()
                }
            },
            Self::Partial(part, projection) => {
                let mut id = documents.required(*part)?.clone();
                projection.apply(&mut id);
                id.into()
            }
        })
    }
}

fn provided(documents: &mut Documents, part: Part) -> Result<Bson> {
    let id = documents.required(part)?.get("_id").filter(|id| **id != Bson::Null).cloned();
    id.ok_or_else(|| ConnectError::data(format!("The {} has no _id.", part.name())))
}

//! `document.id.strategy`: the `_id` of a record's document.

use headwater_connect_data::{ConfigProblem, ConnectError, Result};
use headwater_connector_api::SinkRecord;
use mongodb::bson::oid::ObjectId;
use mongodb::bson::spec::BinarySubtype;
use mongodb::bson::{Bson, Uuid};

use super::definition::{IdClass, ProjectionType, SinkConfig, UuidFormat};
use super::documents::{Documents, Part};
use super::projection::Projection;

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
    pub fn parse(config: &SinkConfig) -> Result<Self, ConfigProblem> {
        Ok(match config.id_class {
            IdClass::ObjectId => Self::ObjectId,
            IdClass::Uuid => Self::Uuid { is_binary: config.uuid_format == UuidFormat::Binary },
            IdClass::Coordinates => Self::Coordinates,
            IdClass::FullKey => Self::FullKey,
            IdClass::InKey => Self::Provided(Part::Key),
            IdClass::InValue => Self::Provided(Part::Value),
            IdClass::UuidInKey => Self::UuidProvided(Part::Key),
            IdClass::UuidInValue => Self::UuidProvided(Part::Value),
            IdClass::PartialKey => Self::partial(config, Part::Key)?,
            IdClass::PartialValue => Self::partial(config, Part::Value)?,
        })
    }

    /// Builds the strategy that derives a document's `_id` from selected fields of the record's key
    /// or value. If the strategy has no projection settings of its own, the sink's general key or
    /// value projection selects the fields.
    fn partial(config: &SinkConfig, part: Part) -> Result<Self, ConfigProblem> {
        let own = config.id_projections.of(part);
        let general = config.projections.of(part);
        let paths = if own.paths.is_empty() { &general.paths } else { &own.paths };
        match if *own.kind == ProjectionType::Unset { *general.kind } else { *own.kind } {
            ProjectionType::Allow => Ok(Self::Partial(part, Projection::allow(paths))),
            ProjectionType::Block => Ok(Self::Partial(part, Projection::block(paths))),
            ProjectionType::Unset | ProjectionType::None => {
                Err(own.kind.or_alias(&general.kind).invalid("Expected AllowList or BlockList"))
            }
        }
    }

    /// Whether this strategy derives the document id from the record key, so that a tombstone can
    /// identify the document to delete.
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
                format!("{}#{}#{}", record.record.topic, record.partition.index, record.offset)
                    .into()
            }
            // Require a record key. The Java connector gives all keyless records the same empty
            // `_id`, so they overwrite each other.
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

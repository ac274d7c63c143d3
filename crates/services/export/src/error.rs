//! Why a schema id cannot be translated, and what the user should know of a translation.

use std::fmt;

use headwater_serdes::SchemaId;

#[derive(Debug, thiserror::Error)]
#[error("line {line}: {kind}")]
pub struct Error {
    pub line: u64,
    pub kind: ErrorKind,
}

#[derive(Debug, thiserror::Error)]
pub enum ErrorKind {
    #[error(
        "the export does not have the schema with its id {id}, and neither that id nor a version \
         of {subject} gives the exported JSON here; register the schema under {subject}, or export \
         the records again"
    )]
    NoMatchingSchema { id: SchemaId, subject: String },
    #[error(
        "the exported schema is incompatible with the subject {subject}: {reason:.500}; import to \
         another topic, or change the subject's compatibility level"
    )]
    Incompatible { subject: String, reason: String },
    #[error("the exported schema has the unknown type {0:.60}")]
    UnknownSchemaType(String),
    #[error(
        "the exported schema has more than {} levels of references",
        crate::MAX_REFERENCE_DEPTH
    )]
    ReferencesTooDeep,
    #[error("the record's schema id cannot be translated: {0}")]
    Registry(#[from] headwater_serdes::Error),
}

impl ErrorKind {
    pub(crate) fn is_denied(&self) -> bool {
        matches!(self, Self::Registry(error) if is_denied(error))
    }
}

pub(crate) fn is_denied(error: &headwater_serdes::Error) -> bool {
    matches!(error, headwater_serdes::Error::Refused { status: 401 | 403, .. })
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// The subject did not exist, and gets the versions that the export has.
    NewSubject(String),
    /// The subject existed without an exported schema, which may be older than its other versions.
    NewLatestVersion(String),
    /// The registry has the schema under another subject, and refuses it under the topic's.
    NotShared { subject: String, id: SchemaId },
    /// There is no registry, or it does not show the schemas to this user.
    Unchecked,
    /// A key or value has eight bytes, and the topic's subject has no schema for it.
    MayBeLong { line: u64 },
    /// The export lacks the schema, and the id is of a JSON Schema outside the topic's subject.
    UnconfirmedId(SchemaId),
}

impl Notice {
    /// Whether the user may have to act.
    pub fn is_warning(&self) -> bool {
        !matches!(self, Self::NewSubject(_))
    }
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NewSubject(subject) => {
                write!(f, "The import creates the subject {subject} with the exported schemas.")
            }
            Self::NewLatestVersion(subject) => write!(
                f,
                "The import registers an exported schema under {subject}, where it becomes the \
                 latest version."
            ),
            Self::NotShared { subject, id } => write!(
                f,
                "The registry does not accept the schema with id {id} under {subject}, so the \
                 records depend on the original's subject. `headwater topics copy` copies all \
                 versions."
            ),
            Self::MayBeLong { line } => write!(
                f,
                "Line {line} has a key or value of eight bytes, which may be a binary long or have \
                 a schema id. Such records keep their bytes. If they have a schema, register it \
                 under the topic's subject and import them again."
            ),
            Self::UnconfirmedId(id) => write!(
                f,
                "The export does not have the schema with its id {id}, and no version of the \
                 topic's subject accepts the records. They keep that id, which may be of an \
                 unrelated JSON Schema here. Register their schema under the topic's subject, or \
                 export them again."
            ),
            Self::Unchecked => f.write_str(
                "The records keep their schema ids, because no schema registry shows what those \
                 mean here. In another cluster, readers may decode them with another schema.",
            ),
        }
    }
}

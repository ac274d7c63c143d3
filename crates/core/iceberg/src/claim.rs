//! A sink's record in the properties of a table: the Kafka cluster in which it runs, and the marks
//! in the names of its files. A sink commits it before it writes any data file.

use serde::{Deserialize, Serialize};

use crate::metadata::Metadata;
use crate::{Result, invalid};

/// The table property with the name of the sink that has created the table.
pub const OWNER: &str = "headwater.owner";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    cluster_id: String,
    /// The first three groups of the UUID in each file's name. New files have the last mark.
    marks: Vec<String>,
    /// The requests for adoption that were carried out. A copy of the sink repeats one of them.
    adoptions: Vec<String>,
}

/// Who wants to write a table.
#[derive(Clone, Copy, Debug)]
pub struct Claimant<'a> {
    pub cluster_id: &'a str,
    /// The text by which the user has last asked the sink to adopt its table.
    pub adoption: Option<&'a str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The sink may write and delete.
    Holder,
    /// The sink must first commit [`Claim::renewed`].
    Newcomer,
    /// The sink was restored or copied, or another copy has adopted the table.
    Stale,
}

impl Claim {
    pub fn property_name(writer: &str) -> String {
        format!("headwater.claim.{writer}")
    }

    pub fn of_table(table: &Metadata, writer: &str) -> Result<Option<Self>> {
        let text = table.properties.get(&Self::property_name(writer));
        let claim: Option<Self> =
            text.map(|it| serde_json::from_str(it)).transpose().map_err(invalid)?;

        // A shorter mark could match the name of another program's file.
        let is_valid = |claim: &Self| {
            !claim.marks.is_empty() && claim.marks.iter().all(|it| it.len() == mark(0).len())
        };
        match claim {
            Some(claim) if !is_valid(&claim) => Err(invalid("the sink's claim was changed")),
            claim => Ok(claim),
        }
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("it has only strings")
    }

    /// `is_catalog_behind` says that the table's directory has commits which the catalog lacks.
    pub fn standing(claim: Option<&Self>, who: Claimant<'_>, is_catalog_behind: bool) -> Standing {
        match claim {
            // A table that the catalog does not know is never taken by its name alone.
            None if is_catalog_behind => Standing::Stale,
            None => Standing::Newcomer,
            Some(claim) if who.adoption.is_some_and(|it| !claim.has_adoption(it)) => {
                Standing::Newcomer
            }
            Some(claim) if claim.cluster_id != who.cluster_id || is_catalog_behind => {
                Standing::Stale
            }
            Some(_) => Standing::Holder,
        }
    }

    fn has_adoption(&self, adoption: &str) -> bool {
        self.adoptions.iter().any(|known| known == adoption)
    }

    /// The claim of a newcomer. Its mark is new, so that the former holder deletes none of its files.
    #[must_use]
    pub fn renewed(mut self, who: Claimant<'_>, random: u64) -> Self {
        who.cluster_id.clone_into(&mut self.cluster_id);
        self.marks.push(mark(random));
        self.adoptions.extend(who.adoption.map(str::to_owned));
        self
    }

    /// A UUID for the name of a new file.
    pub fn file_uuid(&self, random: u64) -> String {
        uuid_after(self.marks.last().expect("a stored or renewed claim has a mark"), random)
    }

    /// Whether this sink has written the file, which must be in the table's location.
    pub fn has_written(&self, table: &Metadata, path: &str) -> bool {
        let inner = path.strip_prefix(table.location.trim_end_matches('/'));
        let name = inner.and_then(|it| it.strip_prefix("/data/").or(it.strip_prefix("/metadata/")));
        name.is_some_and(|it| !it.contains('/') && self.marks.iter().any(|mark| it.contains(mark)))
    }
}

/// A version 4 UUID.
pub fn uuid(random: [u64; 2]) -> String {
    uuid_after(&mark(random[0]), random[1])
}

fn mark(random: u64) -> String {
    format!("{:08x}-{:04x}-4{:03x}", random >> 32, random >> 16 & 0xffff, random & 0xfff)
}

fn uuid_after(mark: &str, random: u64) -> String {
    format!("{mark}-{:04x}-{:012x}", random >> 50 | 0x8000, random & 0xffff_ffff_ffff)
}

//! Tracks the PostgreSQL system id and timeline that an LSN belongs to. After a failover or a
//! restore, the same LSN can refer to different changes.

use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Fields;

use crate::wire::{Connection, Lsn};

const SYSTEM_ID: &str = "headwater_system_id";
const TIMELINE: &str = "headwater_timeline";
/// The offset field with the timeline's start LSN. It is needed because two independently promoted
/// standbys choose the same timeline id.
const TIMELINE_START: &str = "headwater_timeline_start";

/// A PostgreSQL server's system id, its current WAL timeline, and the earlier timelines from which
/// that one branched.
#[derive(Debug, Default)]
pub struct Timeline {
    pub system_id: String,
    number: i64,
    /// Each earlier timeline and where it ended, the oldest first.
    history: Vec<(i64, Lsn)>,
}

impl Timeline {
    /// Reads the server's current timeline, which needs a replication connection.
    pub async fn refresh(&mut self, connection: &mut Connection) -> Result<()> {
        let row = connection.query_one("IDENTIFY_SYSTEM").await?;
        let number = row.parse(1)?;
        if number > 1 && number != self.number {
            self.history = match connection.query_one(&format!("TIMELINE_HISTORY {number}")).await {
                Ok(file) => parse_history(file.text(1)).ok_or_else(|| {
                    ConnectError::fatal("PostgreSQL sent a malformed timeline history.")
                })?,
                Err(error) if error.is_retriable() => return Err(error),
                // The timeline history file can be missing after a restore. Treat the timeline as
                // having no ancestors.
                Err(_) => Vec::new(),
            };
        }
        row.text(0).clone_into(&mut self.system_id);
        self.number = number;
        Ok(())
    }

    pub fn add_to_offset(&self, offset: Fields) -> Fields {
        let start = self.start_of(self.number).map(Lsn::signed);
        let offset = offset.with(SYSTEM_ID, self.system_id.as_str()).with(TIMELINE, self.number);
        start.into_iter().fold(offset, |offset, start| offset.with(TIMELINE_START, start))
    }

    fn start_of(&self, number: i64) -> Option<Lsn> {
        self.history.iter().rfind(|(earlier, _)| *earlier < number).map(|(_, end)| *end)
    }

    /// Checks whether the server's WAL up to `lsn` has diverged from the WAL that the stored offset
    /// came from, and returns the reason if so. Offsets written by Debezium have no system
    /// identifier, and always pass.
    pub fn divergence(&self, offset: &Fields, lsn: Lsn) -> Option<String> {
        let system_id = offset.text(SYSTEM_ID)?;
        if system_id != self.system_id {
            return Some(format!(
                "The server has the system identifier {}, and the offset has {system_id}",
                self.system_id
            ));
        }
        let number = offset.integer(TIMELINE)?;
        let starts = self.start_of(number).zip(offset.integer(TIMELINE_START));
        let has_same_start = starts.is_none_or(|(start, stored)| start.signed() == stored);
        match self.history.iter().find(|(earlier, _)| *earlier == number) {
            Some((_, end)) if has_same_start => (lsn > *end).then(|| {
                format!(
                    "The server left timeline {number} at {end}, as after a failover to a lagging \
                     standby, and lacks changes that were sent"
                )
            }),
            None if has_same_start && number == self.number => None,
            _ => Some(format!(
                "The server's timeline {} does not descend from the offset's timeline {number}",
                self.number
            )),
        }
    }
}

/// Parses a timeline history file, in which each line has a timeline id, its end LSN and a reason.
fn parse_history(file: &str) -> Option<Vec<(i64, Lsn)>> {
    let lines =
        file.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let entry = |line: &str| {
        let mut words = line.split_whitespace();
        Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?))
    };
    lines.map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_is_valid_up_to_the_end_of_its_timeline() {
        let json = serde_json::json!({
            "headwater_system_id": "7",
            "headwater_timeline": 2,
            "headwater_timeline_start": 16
        });
        let offset = Fields::from_json(&json).expect("an object");
        for (number, history, is_valid) in [
            (2, "1\t0/10\tno recovery target specified\n", true),
            (4, "1\t0/10\n\n# comment\n2\t0/20\n", true),
            (3, "1\t0/10\n2\t0/1F\n", false),
            (2, "1\t0/8\n", false),
            (3, "1\t0/30\n", false),
            (1, "", false),
        ] {
            let server = Timeline {
                system_id: "7".to_owned(),
                number,
                history: parse_history(history).expect("a history"),
            };
            assert_eq!(server.divergence(&offset, Lsn(0x20)).is_none(), is_valid, "{history}");
            assert_eq!(server.divergence(&Fields::new(), Lsn(0x20)), None);
        }
    }
}

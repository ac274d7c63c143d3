//! Decodes the MySQL and MariaDB binlog events that change data capture needs.

use std::borrow::Cow;

use headwater_change_events::Operation;
use headwater_change_events::time::SECOND_US;
use mysql_async::binlog::BinlogChecksumAlg;
use mysql_async::binlog::events::{Event, GtidEvent, QueryEvent, StatusVarVal};

use super::Rows;
use crate::ddl::{Session, SqlMode, Statement};
use crate::gtid::Gtid;
use crate::reader::Reader;
use crate::server::Server;
use crate::types::Charset;

/// The CRC-32 of any bytes that end with their own CRC-32.
const CRC_RESIDUE: u32 = 0x2144_df1c;
/// MariaDB's flag for a statement that has no BEGIN and COMMIT.
const STANDALONE: u8 = 1;

pub enum Message<'a> {
    /// The events that follow are from this file.
    Rotate {
        file: String,
        position: u64,
    },
    /// A GTID event precedes each transaction and each statement outside one. In MariaDB it also
    /// replaces BEGIN.
    Gtid {
        gtid: Option<Gtid>,
        commit_time_us: Option<i64>,
        begins: bool,
    },
    Query(Query),
    /// The end of a transaction in the binlog: a commit, or an XA PREPARE.
    Commit {
        is_only_prepared: bool,
    },
    /// The text of the SQL statement that caused the following row events in the binlog.
    RowsQuery(&'a [u8]),
    TableMap(&'a [u8]),
    Rows(Operation, Rows<'a>),
    /// Row events in an unsupported format, with the server setting that causes the format.
    UnreadableRows {
        table_number: u64,
        setting: &'static str,
    },
    /// The server has left changes out of the log.
    Incident,
    Unreadable {
        setting: &'static str,
    },
    Heartbeat,
    Other,
}

pub struct Query {
    pub sql: Vec<u8>,
    pub database: String,
    pub thread: u32,
    pub sql_mode: SqlMode,
    pub client_collation: u16,
    pub server_collation: u16,
}

impl Query {
    /// Decodes the SQL text of this binlog query event, and returns it with the parsed statement.
    pub fn statement(&self, server: &Server) -> (Cow<'_, str>, Statement) {
        let charset = server.charsets.get(&self.client_collation).map_or("", String::as_str);
        let sql = Charset::named(charset).decode(&self.sql);
        let sql = sql.unwrap_or_else(|| String::from_utf8_lossy(&self.sql));
        let statement = Statement::parse(&sql, self.session(server));
        (sql, statement)
    }

    /// The settings of the session that has run the statement.
    pub fn session<'a>(&'a self, server: &'a Server) -> Session<'a> {
        Session {
            database: &self.database,
            sql_mode: self.sql_mode,
            server_charset: server.charsets.get(&self.server_collation).map_or("", String::as_str),
            folds_names: server.folds_names,
        }
    }
}

impl<'a> Message<'a> {
    /// Parses a binlog event; `None` if it is malformed.
    pub fn parse(event: &'a Event) -> Option<Self> {
        let event_type = event.header().event_type_raw();
        let data = event.data();
        let mut reader = Reader::new(data);
        let rows = |first_type: u8| {
            let operation = [Operation::Create, Operation::Update, Operation::Delete]
                [usize::from(event_type - first_type)];
            Rows::parse(data, first_type == 30, operation == Operation::Update)
                .map(|rows| Self::Rows(operation, rows))
        };

        Some(match event_type {
            2 => Self::Query(Query::new(&event.read_event().ok()?)),
            4 => {
                // Detect a checksum by computing it, because the first rotate event precedes the
                // format description event that declares checksums.
                let has_checksum = event
                    .calc_checksum(BinlogChecksumAlg::BINLOG_CHECKSUM_ALG_CRC32)
                    == CRC_RESIDUE;
                let position = reader.little_endian(8)?;
                let file = reader.take(reader.rest().len().checked_sub(if has_checksum {
                    4
                } else {
                    0
                })?)?;
                Self::Rotate { file: String::from_utf8_lossy(file).into_owned(), position }
            }
            16 => Self::Commit { is_only_prepared: false },
            38 => Self::Commit { is_only_prepared: reader.byte()? == 0 },
            19 => Self::TableMap(data),
            23..=25 => rows(23)?,
            30..=32 => rows(30)?,
            26 => Self::Incident,
            27 | 41 => Self::Heartbeat,
            29 => Self::RowsQuery(data.get(1..)?),
            33 | 42 => {
                let gtid: GtidEvent = event.read_event().ok()?;
                let commit_time_us =
                    Some(gtid.original_commit_timestamp().cast_signed()).filter(|us| *us > 0);
                let gtid = Gtid::mysql(gtid.sid(), gtid.tag().map(|tag| tag.as_str()), gtid.gno());
                Self::Gtid { gtid: Some(gtid), commit_time_us, begins: false }
            }
            34 => Self::Gtid { gtid: None, commit_time_us: None, begins: false },
            162 => {
                let sequence = reader.little_endian(8)?;
                let domain = reader.little_endian(4)? as u32;
                let gtid = Gtid::MariaDb { domain, server: event.header().server_id(), sequence };
                Self::Gtid {
                    gtid: Some(gtid),
                    commit_time_us: None,
                    begins: reader.byte()? & STANDALONE == 0,
                }
            }
            39 => Self::UnreadableRows {
                table_number: reader.little_endian(6)?,
                setting: "binlog_row_value_options=PARTIAL_JSON",
            },
            166..=171 => Self::UnreadableRows {
                table_number: reader.little_endian(6)?,
                setting: "log_bin_compress=ON",
            },
            165 => Self::Unreadable { setting: "log_bin_compress=ON" },
            _ => Self::Other,
        })
    }
}

impl Query {
    fn new(event: &QueryEvent<'_>) -> Self {
        let sql = event.query_raw().to_vec();
        let database = event.schema().into_owned();
        let mut query = Self {
            sql,
            database,
            thread: event.thread_id(),
            sql_mode: SqlMode(0),
            client_collation: 0,
            server_collation: 0,
        };
        for variable in event.status_vars().iter() {
            match variable.get_value() {
                Ok(StatusVarVal::SqlMode(mode)) => query.sql_mode = SqlMode(mode.0),
                Ok(StatusVarVal::Charset { charset_client, collation_server, .. }) => {
                    (query.client_collation, query.server_collation) =
                        (charset_client, collation_server);
                    // Stop parsing status variables after the character sets, because MySQL and
                    // MariaDB use different codes for the later ones.
                    break;
                }
                _ => {}
            }
        }
        query
    }
}

/// Returns the event's start and end positions in its binlog file; `None` for events inside a
/// compressed transaction and for some MariaDB events, which have no position.
pub fn extent(event: &Event) -> Option<(u64, u64)> {
    let end = event.header().log_pos();
    let size = event.header().event_size();
    (end != 0).then(|| (end.wrapping_sub(size).into(), end.into()))
}

pub fn time_us(event: &Event) -> i64 {
    i64::from(event.header().timestamp()) * SECOND_US
}

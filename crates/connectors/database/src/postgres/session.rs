//! Statements on PostgreSQL. Parameters and results are in text format, so every type of the server
//! can be read and written.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::pin::Pin;

use bytes::BytesMut;
use data_encoding::HEXLOWER;
use futures_util::StreamExt as _;
use headwater_connector_api::silence::SilenceWatch;
use tokio_postgres::types::{Format, IsNull, Kind, ToSql, Type, to_sql_checked};
use tokio_postgres::{Client, SimpleQueryMessage, SimpleQueryStream, Statement};

use crate::{Address, Cell, Column, ColumnType, Result, Row, ServerSettings};

/// Prepared statements kept per session.
const MAX_STATEMENTS: usize = 64;

const SETUP: &str = "SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET bytea_output = 'hex'; SET \
                     extra_float_digits = 3; SELECT set_config('synchronous_commit', 'local', \
                     false) WHERE current_setting('synchronous_commit') = 'off'";

pub(crate) struct Session {
    client: Client,
    watch: SilenceWatch,
    statements: HashMap<String, Statement>,
}

impl Session {
    pub(crate) async fn open(settings: &ServerSettings) -> Result<Self> {
        settings.try_addresses(|address| Self::open_at(address, settings)).await
    }

    async fn open_at(address: &Address, settings: &ServerSettings) -> Result<Self> {
        let client = super::client_of(address, settings).await?;
        let pid = super::number(&client, &format!("SELECT pg_backend_pid(); {SETUP}")).await?;
        let watch = super::silence_watch(settings, address, pid.unwrap_or_default());
        Ok(Self { client, watch, statements: HashMap::new() })
    }

    pub(crate) async fn run(&mut self, sql: &str) -> Result<()> {
        Ok(self.watch.answer_to(sql.len(), self.client.batch_execute(sql)).await??)
    }

    pub(crate) async fn execute(&mut self, sql: &str, parameters: &[&Cell]) -> Result<u64> {
        let statement = match self.statements.get(sql) {
            Some(statement) => statement.clone(),
            None => {
                if self.statements.len() >= MAX_STATEMENTS {
                    self.statements.clear();
                }
                let statement = self.watch.answer_to(sql.len(), self.client.prepare(sql)).await??;
                self.statements.insert(sql.to_owned(), statement.clone());
                statement
            }
        };
        let bytes = parameters.iter().map(|cell| cell.request_bytes()).sum();
        let parameters: Vec<TextFormat<'_>> = parameters.iter().copied().map(TextFormat).collect();
        let execution = self.client.execute_raw(&statement, parameters);
        let result = self.watch.answer_to(bytes, execution).await?;
        if result.is_err() {
            // Drop the prepared statements after an error: their parameter types are fixed, and a
            // column's type may have changed.
            self.statements.clear();
        }
        Ok(result?)
    }

    pub(crate) async fn describe(&mut self, sql: &str) -> Result<Vec<Column>> {
        let statement = self.watch.answer(self.client.prepare(sql)).await??;
        let columns = statement.columns().iter();
        Ok(columns
            .map(|it| Column::new(it.name(), column_type(it.type_(), it.type_modifier())))
            .collect())
    }

    pub(crate) async fn rows(&mut self, sql: &str) -> Result<Rows<'_>> {
        let messages = Box::pin(self.client.simple_query_raw(sql).await?);
        Ok(Rows { messages, watch: &mut self.watch, unsent_bytes: sql.len() })
    }
}

fn column_type(declared: &Type, modifier: i32) -> ColumnType {
    match *declared {
        Type::BOOL => ColumnType::Boolean,
        Type::INT2 => ColumnType::Integer(16),
        Type::INT4 => ColumnType::Integer(32),
        Type::INT8 | Type::OID => ColumnType::Integer(64),
        Type::FLOAT4 => ColumnType::Float(32),
        Type::FLOAT8 => ColumnType::Float(64),
        // Decode the `numeric` type modifier: after subtracting 4, the upper 16 bits are the
        // precision and the lowest 11 bits the signed scale.
        Type::NUMERIC => ColumnType::Decimal((modifier >= 4).then(|| {
            let bits = modifier - 4;
            ((bits >> 16) as u16, (((bits & 0x7ff) ^ 1024) - 1024) as i16)
        })),
        Type::TEXT | Type::VARCHAR | Type::BPCHAR | Type::NAME => ColumnType::Text,
        Type::BYTEA => ColumnType::Bytes,
        Type::DATE => ColumnType::Date,
        Type::TIME => ColumnType::Time,
        Type::TIMESTAMP => ColumnType::Timestamp,
        Type::TIMESTAMPTZ => ColumnType::Instant,
        Type::JSON | Type::JSONB => ColumnType::Json,
        _ if matches!(declared.kind(), Kind::Array(_)) => ColumnType::Array,
        _ => ColumnType::Other,
    }
}

#[derive(Debug)]
struct TextFormat<'a>(&'a Cell);

impl ToSql for TextFormat<'_> {
    fn to_sql(
        &self,
        _: &Type,
        out: &mut BytesMut,
    ) -> std::result::Result<IsNull, Box<dyn std::error::Error + Sync + Send>> {
        match self.0 {
            Cell::Null => return Ok(IsNull::Yes),
            Cell::Integer(number) => write!(out, "{number}")?,
            Cell::Float(number) => write!(out, "{number}")?,
            Cell::Text(text) => out.extend_from_slice(text.as_bytes()),
            Cell::Bytes(bytes) => write!(out, "\\x{}", HEXLOWER.encode(bytes))?,
        }
        Ok(IsNull::No)
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    fn encode_format(&self, _: &Type) -> Format {
        Format::Text
    }

    to_sql_checked!();
}

pub(crate) struct Rows<'a> {
    messages: Pin<Box<SimpleQueryStream>>,
    watch: &'a mut SilenceWatch,
    /// The size of the query until its first answer.
    unsent_bytes: usize,
}

impl Rows<'_> {
    async fn message(&mut self) -> Result<Option<SimpleQueryMessage>> {
        let bytes = std::mem::take(&mut self.unsent_bytes);
        Ok(self.watch.answer_to(bytes, self.messages.next()).await?.transpose()?)
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Row>> {
        while let Some(message) = self.message().await? {
            if let SimpleQueryMessage::Row(row) = message {
                let mut cells = Vec::with_capacity(row.len());
                for index in 0..row.len() {
                    cells.push(row.try_get(index)?.map_or(Cell::Null, Cell::from));
                }
                return Ok(Some(cells));
            }
        }
        Ok(None)
    }
}

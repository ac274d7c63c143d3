//! Starts a SUBSCRIBE, and decides how long a statement waits for its rows.

use std::time::Duration;

use futures_util::FutureExt as _;
use headwater_postgres_port::{Column, Result, Subscribe, Type};
use headwater_sql::Row;
use headwater_sql::postgres::Parameter;
use tokio::time::{Instant, timeout_at};

use super::relations::error_of;
use super::rows::{Rows, Sink};
use super::wire::Writer;
use crate::server::Call;
use crate::statements::Session;
use crate::subscriptions::{POSITION_TYPE, Request, Subscription, leading_columns};

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// The columns and the parameters of a SUBSCRIBE, given those of its SELECT.
pub(super) fn describe(
    statement: &Subscribe,
    (columns, mut parameters): (Vec<Column>, Vec<Type>),
) -> (Vec<Column>, Vec<Type>) {
    let position = statement.position_parameter().and_then(|index| parameters.get_mut(index));
    if let Some(ty) = position.filter(|ty| **ty == Type::UNSPECIFIED) {
        *ty = Type::NUMERIC;
    }
    let leading = leading_columns(POSITION_TYPE, statement.sends_progress);
    (leading.iter().map(Column::of).chain(columns).collect(), parameters)
}

pub(super) async fn start(
    call: Call,
    session: &Session,
    statement: &Subscribe,
    parameters: &[Parameter],
) -> Result<Rows> {
    let request = Request {
        statement: statement.clone(),
        parameters: parameters.to_vec(),
        session: session.for_subscription(),
        last_position: None,
        progress_interval: PROGRESS_INTERVAL,
        issuer: None,
    };
    let deadline = call.received_at + call.server.context.settings().millis("query.build.wait.ms");
    let subscription = Subscription::open(call, request, deadline).await.map_err(error_of)?;

    let sink = Sink::new(false);
    let (columns, mut output) =
        ((POSITION_TYPE, subscription.postgres_columns.clone()), sink.clone());
    let run = async move {
        let Err(failure) = subscription.write_table(columns, &mut output).await;
        Err(error_of(failure))
    };
    Rows::start(sink, run.boxed_local()).await
}

/// When a statement waits for the changes of a subscription. It always waits for other rows.
#[derive(Clone, Copy)]
pub(super) enum Wait {
    Always,
    ForFirstRow,
    Until(Instant),
}

impl Wait {
    pub(super) fn of_fetch(timeout: Option<Duration>) -> Wait {
        timeout.map_or(Wait::ForFirstRow, |timeout| Wait::Until(Instant::now() + timeout))
    }

    /// The row after the first `count` of the statement; `None` if the statement ends.
    pub(super) async fn next_row(
        self,
        rows: &mut Rows,
        count: u64,
        writer: &mut Writer,
    ) -> Result<Option<Row>> {
        match self {
            _ if !rows.awaits_change() => rows.next().await,
            Wait::ForFirstRow if count > 0 => Ok(None),
            Wait::Until(deadline) if count > 0 && Instant::now() >= deadline => Ok(None),
            Wait::Until(deadline) => timeout_at(deadline, rows.next()).await.unwrap_or(Ok(None)),
            Wait::Always | Wait::ForFirstRow => {
                writer.flush().await?;
                rows.next().await
            }
        }
    }
}

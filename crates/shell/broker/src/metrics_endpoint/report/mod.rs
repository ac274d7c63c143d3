//! Streams the metrics text in chunks. With ten thousand partitions it is several megabytes, which
//! should neither block other tasks nor be held in memory at once.

mod audit;
mod clients;
mod directories;
mod exporter;
mod faults;
mod groups;
mod integrity;
mod lag;
mod node;
mod process;
mod quotas;
mod raft;
mod replication;
mod requests;
mod shares;
mod strays;
mod tiers;
mod topics;
mod transactions;

use std::io;
use std::sync::Arc;

use headwater_runtime::sync::yield_now;
use headwater_storage::data::DataDirectories;

use super::consumer_lag::LagReader;
use crate::broker::Broker;
use headwater_runtime::metrics::text::{self, Format, Text};

/// The number of buffered bytes at which the next chunk of the metrics response is sent.
const PIECE_BYTES: usize = 32 * 1024;

/// The parts of the node that the metrics endpoint reads its values from.
#[derive(Clone)]
pub struct Observed {
    /// The source of request, partition and metadata metrics.
    pub broker: Arc<Broker>,
    /// Log directories.
    pub data: Arc<DataDirectories>,
    lag: Arc<LagReader>,
}

impl Observed {
    pub(crate) fn new(broker: Arc<Broker>, data: Arc<DataDirectories>) -> Self {
        Self { lag: Arc::new(LagReader::new(Arc::clone(&broker))), broker, data }
    }
}

/// The destination of the metrics text.
pub trait Sink {
    /// Sends one chunk of the metrics text.
    fn send(&mut self, piece: String) -> impl Future<Output = io::Result<()>>;
}

impl Sink for String {
    async fn send(&mut self, piece: String) -> io::Result<()> {
        self.push_str(&piece);
        Ok(())
    }
}

/// Buffers the text of a metrics response and writes it to `sink`.
struct ReportWriter<'a, S: Sink> {
    text: Text,
    sink: &'a mut S,
}

impl<S: Sink> ReportWriter<'_, S> {
    /// If a full chunk is buffered, sends it and yields to the core's other tasks.
    async fn flush(&mut self) -> io::Result<()> {
        if self.text.len() >= PIECE_BYTES {
            self.sink.send(self.text.take()).await?;
            yield_now().await;
        }
        Ok(())
    }
}

/// Writes all metrics.
///
/// # Errors
/// Errors from the sink.
pub async fn write(observed: &Observed, format: Format, sink: &mut impl Sink) -> io::Result<()> {
    let broker = &observed.broker;
    let mut out = ReportWriter { text: Text::new(format), sink };
    let seen = topics::look(broker).await;
    let counts = broker.groups.counts().await;
    let open = transactions::look(broker, &seen).await;
    {
        let mut look = broker.metrics.windows.look(broker.runtime.now());
        node::write(&mut out.text, broker, &seen);
        raft::write(&mut out.text, broker, &mut look);
        process::write(&mut out.text, broker, &mut look);
        directories::write(&mut out.text, observed, &seen, &mut look);
        integrity::write(&mut out.text, observed, &seen);
        groups::write(&mut out.text, broker, &counts, &mut look);
        transactions::write(&mut out.text, &open);
        quotas::write(&mut out.text, broker);
        audit::write(&mut out.text, broker);
        faults::write(&mut out.text, broker);
        requests::write(&mut out.text, &broker.metrics, &mut look);
    }
    out.flush().await?;
    strays::write(&mut out.text, observed).await;
    lag::write(&mut out, observed).await?;
    exporter::write(&mut out, broker, &seen).await?;
    shares::write(&mut out, broker).await?;
    tiers::write(&mut out, broker, &seen).await?;
    topics::write(&mut out, broker, &seen).await?;
    clients::write(&mut out, broker).await?;
    out.text.finish();
    let rest = out.text.take();
    out.sink.send(rest).await
}

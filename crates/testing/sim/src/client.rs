//! A simulated client's connection: requests are pipelined, and responses are awaited in order.
//!
//! In a cluster, the connection opens a socket per broker on demand and routes each request by
//! [`Routes`]. It fails as soon as a partition or coordinator that it has used changes leader, just
//! as a connection to a single node fails when the node goes down.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use headwater_protocol::header::{read_response_header, write_request_header};
use headwater_protocol::{ApiKey, Message, Reader, Writer};
use headwater_runtime::{Runtime, Stream};

use crate::history::{History, PartitionId};
use crate::routes::{Destination, Leader, Routes};

/// The timeout for connecting and for responses, after which the client abandons the connection.
const PATIENCE: Duration = Duration::from_secs(2);
/// The multiplier for a simulated client's maximum pause when it runs against a cluster, where
/// failure detection takes longer.
const CLUSTER_PACE: u32 = 4;
/// The maximum response size.
const MAX_ANSWER: usize = 64 << 20;

/// The connection is unusable. In-flight requests may or may not have taken effect.
#[derive(Debug)]
pub struct Lost(pub String);

impl fmt::Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A simulated client: its runtime, its brokers, and the history in which it records responses.
#[derive(Clone)]
pub struct Client {
    /// The runtime of the client's machine.
    pub runtime: Runtime,
    /// The node's address.
    pub address: SocketAddr,
    /// The routing table, if the node is part of a cluster.
    pub routes: Option<Rc<Routes>>,
    /// The shared record of requests and responses.
    pub history: Rc<RefCell<History>>,
}

pub struct Connection {
    client: Client,
    streams: BTreeMap<SocketAddr, Stream>,
    /// The address of the broker that the last request was sent to.
    address: SocketAddr,
    /// The leader to which this simulated connection has routed each partition's requests, kept to
    /// detect leader changes.
    leaders: BTreeMap<PartitionId, Leader>,
    next_correlation_id: i32,
    under_way: VecDeque<(SocketAddr, i32, ApiKey, i16)>,
}

/// Prints a line of the simulation log, if `HEADWATER_STORY=1` is set.
pub fn tell(incarnation: usize, micros: u64, what: fmt::Arguments<'_>) {
    if tells() {
        eprintln!("{micros:>12} us incarnation {incarnation}: {what}");
    }
}

/// Whether the simulation log is enabled.
pub(crate) fn tells() -> bool {
    std::env::var_os("HEADWATER_STORY").is_some_and(|value| value == "1") || tells_all()
}

/// Whether the simulation log includes the nodes' `debug` messages.
pub(crate) fn tells_all() -> bool {
    std::env::var_os("HEADWATER_STORY").is_some_and(|value| value == "debug")
}

fn lost(what: impl fmt::Display) -> Lost {
    Lost(what.to_string())
}

impl Client {
    /// Creates a connection for the simulated client: to the single node, or lazily to a random
    /// broker of a cluster.
    ///
    /// # Errors
    /// [`Lost`] if the node is unreachable.
    pub async fn connect(&self) -> Result<Connection, Lost> {
        let mut connection = Connection {
            client: self.clone(),
            streams: BTreeMap::new(),
            address: self.address,
            leaders: BTreeMap::new(),
            next_correlation_id: 1,
            under_way: VecDeque::new(),
        };
        match &self.routes {
            Some(routes) => connection.address = routes.any(self.runtime.random_u64()),
            None => connection.open().await?,
        }
        Ok(connection)
    }

    /// A partition's leader according to the clients' cached metadata.
    #[must_use]
    pub fn leader(&self, place: PartitionId) -> Option<Leader> {
        self.routes.as_ref()?.leader(place)
    }

    /// The address of a group's coordinator according to the clients' cached metadata.
    pub(crate) fn coordinator(&self, group: &str) -> Option<SocketAddr> {
        let (_, leader) = self.routes.as_ref()?.find(Destination::Group(group))?;
        Some(leader.address)
    }

    /// Connects and sends one request.
    ///
    /// # Errors
    /// [`Lost`] if there is no response.
    pub async fn ask<Q: Message + 'static, A: Message>(
        &self,
        version: i16,
        request: &Q,
    ) -> Result<A, Lost> {
        let mut connection = self.connect().await?;
        connection.ask(version, request).await
    }

    /// Prints a line of the simulation log, if `HEADWATER_STORY=1` is set.
    pub fn tell(&self, what: fmt::Arguments<'_>) {
        tell(self.history.borrow().incarnation(), self.runtime.now().as_millis() * 1000, what);
    }

    /// Sleeps for a random time of up to `most`. In a cluster simulation, the limit is multiplied
    /// by `CLUSTER_PACE`.
    pub async fn pause(&self, most: Duration) {
        let most = if self.routes.is_some() { most * CLUSTER_PACE } else { most };
        let nanos = self.runtime.random_u64() % (most.as_nanos() as u64).max(1);
        self.runtime.sleep(Duration::from_nanos(nanos)).await;
    }
}

impl Connection {
    async fn open(&mut self) -> Result<(), Lost> {
        if !self.streams.contains_key(&self.address) {
            let runtime = &self.client.runtime;
            let connecting = runtime.timeout(PATIENCE, runtime.connect(self.address)).await;
            self.streams.insert(
                self.address,
                connecting.map_err(|_| lost("no connection"))?.map_err(lost)?,
            );
        }
        Ok(())
    }

    /// Directs this connection to the broker that serves `destination`, until a later request needs
    /// a different broker.
    ///
    /// # Errors
    /// [`Lost`] if the destination is unreachable or a leader has changed.
    pub async fn turn_to(&mut self, destination: Destination<'_>) -> Result<(), Lost> {
        if let Some(routes) = &self.client.routes {
            if self.leaders.iter().any(|(place, leader)| routes.leader(*place) != Some(*leader)) {
                return Err(lost("a new leader"));
            }
            if destination != Destination::Any {
                let (place, leader) = routes.find(destination).ok_or_else(|| lost("no leader"))?;
                self.leaders.insert(place, leader);
                self.address = leader.address;
            }
        }
        self.open().await
    }

    /// The number of in-flight requests.
    #[must_use]
    pub fn under_way(&self) -> usize {
        self.under_way.len()
    }

    /// Sends a request without waiting for the response.
    ///
    /// # Errors
    /// [`Lost`] when the connection broke.
    pub async fn send<Q: Message + 'static>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<(), Lost> {
        self.turn_to(Destination::of(request)).await?;
        let frame = self.frame(version, request);
        self.write(&frame).await
    }

    /// Sends a request that has no response (Produce with acks=0).
    ///
    /// # Errors
    /// [`Lost`] when the connection broke.
    pub async fn send_silent<Q: Message + 'static>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<(), Lost> {
        self.turn_to(Destination::of(request)).await?;
        let frame = self.frame(version, request);
        self.under_way.pop_back();
        self.write(&frame).await
    }

    /// Encodes a request and registers it as in flight.
    pub fn frame<Q: Message>(&mut self, version: i16, request: &Q) -> Vec<u8> {
        let key = ApiKey::from_code(Q::KEY).expect("a request of the protocol");
        let correlation_id = self.next_correlation_id;
        self.next_correlation_id += 1;
        let mut writer = Writer::new();
        let at = writer.begin_frame();
        write_request_header(&mut writer, key, version, correlation_id, Some("sim")).expect("fits");
        request
            .encode_message(&mut writer, version)
            .expect("the scenario uses fields that the version has");
        writer.end_frame(at);
        self.under_way.push_back((self.address, correlation_id, key, version));
        writer.into_bytes()
    }

    /// Writes raw bytes to the broker connection, without adding a request header or length prefix.
    ///
    /// # Errors
    /// [`Lost`] when the connection broke.
    pub async fn write(&mut self, bytes: &[u8]) -> Result<(), Lost> {
        let written = self
            .client
            .runtime
            .timeout(PATIENCE, self.streams[&self.address].write_all(bytes))
            .await;
        written.map_err(|_| Lost("the node does not read".to_owned()))?.map_err(lost)
    }

    /// Writes until done or until there is no progress for `patience`. Returns the bytes written.
    pub async fn write_while_it_goes(&mut self, bytes: &[u8], patience: Duration) -> usize {
        let mut written = 0;
        while written < bytes.len() {
            let step = self
                .client
                .runtime
                .timeout(patience, self.streams[&self.address].write(&bytes[written..]))
                .await;
            match step {
                Ok(Ok(count)) => written += count,
                _ => break,
            }
        }
        written
    }

    /// Waits for the response to the oldest request.
    ///
    /// # Errors
    /// [`Lost`] if the response times out or is malformed.
    pub async fn receive<A: Message>(&mut self) -> Result<A, Lost> {
        let address = self.under_way.front().map_or(self.address, |(address, ..)| *address);
        let reading = read_frame(&self.streams[&address]);
        let frame = self.client.runtime.timeout(PATIENCE, reading).await;
        let frame = frame.map_err(|_| Lost("the request timed out".to_owned()))??;
        let (_, expected, key, version) =
            self.under_way.pop_front().expect("a request is in flight");
        let mut reader = Reader::new(&frame);
        let correlation_id = read_response_header(&mut reader, key, version).map_err(lost)?;
        if correlation_id != expected {
            let what = format!(
                "{key:?}: the response has correlation id {correlation_id}, expected {expected}"
            );
            self.client.history.borrow_mut().disorder.push(what);
            return Err(Lost("responses are out of order".to_owned()));
        }
        let answer = A::decode_message(&mut reader, version).map_err(lost);
        if let Err(error) = &answer {
            let what =
                format!("{key:?} version {version}: the response cannot be decoded: {error}");
            self.client.history.borrow_mut().unexplained.push(what);
        }
        answer
    }

    /// Sends a request and waits for its response. No other request may be in flight.
    ///
    /// # Errors
    /// [`Lost`] if there is no response.
    pub async fn ask<Q: Message + 'static, A: Message>(
        &mut self,
        version: i16,
        request: &Q,
    ) -> Result<A, Lost> {
        self.send(version, request).await?;
        self.receive().await
    }
}

async fn read_frame(stream: &Stream) -> Result<Vec<u8>, Lost> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).await.map_err(lost)?;
    let length = usize::try_from(i32::from_be_bytes(length)).map_err(lost)?;
    if length > MAX_ANSWER {
        return Err(Lost(format!("a response of {length} bytes")));
    }
    let mut frame = vec![0; length];
    stream.read_exact(&mut frame).await.map_err(lost)?;
    Ok(frame)
}

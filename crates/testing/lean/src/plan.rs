//! The requests of a produce load, and their distribution over connections.

/// The largest request size, in bytes, at which several requests fit into a socket buffer; see
/// [`Plan::is_light`].
const LIGHT: usize = 4 << 10;

/// The Produce requests that the load generator sends, with the number of connections and the send
/// rate or in-flight limit.
pub struct Plan {
    /// The pre-encoded Produce requests, cycling through the partitions.
    pub frames: Vec<Vec<u8>>,
    /// The number of brokers. Partition leaders and connections are spread over them round-robin.
    pub brokers: usize,
    pub connections: usize,
    /// In-flight requests per connection in a closed loop.
    pub in_flight: usize,
    /// The total number of requests.
    pub requests: usize,
    pub acks: i16,
    pub rate: Option<usize>,
    /// Whether an open loop sleeps while no request is in flight, to leave its core to others.
    pub sleeps: bool,
}

impl Plan {
    /// The number of requests that connection `index` sends, when they are divided evenly among the
    /// connections.
    pub fn share(&self, index: usize) -> usize {
        self.requests / self.connections + usize::from(index < self.requests % self.connections)
    }

    /// The pre-encoded frame that connection `index` sends as its request `number`.
    pub fn frame(&self, index: usize, number: usize) -> &[u8] {
        &self.frames[(index + number * self.brokers) % self.frames.len()]
    }

    /// Whether requests fit into the socket buffer and get responses, so that one thread can serve
    /// all connections.
    pub fn is_light(&self) -> bool {
        self.frames[0].len() <= LIGHT && self.acks != 0
    }
}

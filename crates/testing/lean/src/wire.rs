//! Encodes the few requests that the load generator needs, and frames them on a connection.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

use rustix::net::{RecvFlags, recv};

/// The API key of Produce. The load generator sends version 7.
pub const PRODUCE: i16 = 0;
/// The API key of Fetch requests. This client sends version 11.
pub const FETCH: i16 = 1;
/// Kafka's key of ListOffsets; version 1 is used.
pub const LIST_OFFSETS: i16 = 2;
/// The API key of Metadata requests. This client sends version 1.
pub const METADATA: i16 = 3;
/// The API key of CreateTopics requests. This client sends version 2.
pub const CREATE_TOPICS: i16 = 19;

/// The API key of DeleteTopics requests. This client sends version 1.
pub const DELETE_TOPICS: i16 = 20;
/// The API key of IncrementalAlterConfigs requests. This client sends version 0.
pub const INCREMENTAL_ALTER_CONFIGS: i16 = 44;
/// Kafka's key of ApiVersions; version 0 is used.
pub const API_VERSIONS: i16 = 18;

/// A request's bytes, big-endian, with its header.
pub struct Request(Vec<u8>);

impl Request {
    /// Begins a request with a header of version 1.
    pub fn new(key: i16, version: i16, correlation: i32) -> Self {
        let mut request = Self(vec![0; 4]);
        request.i16(key).i16(version).i32(correlation).string("lean");
        request
    }
    /// Begins a request with a header of version 2, whose fields are compact.
    pub fn compact(key: i16, version: i16) -> Self {
        let mut request = Self::new(key, version, 0);
        request.tags();
        request
    }
    /// Appends an empty tagged fields section to the request.
    pub fn tags(&mut self) -> &mut Self {
        self.i8(0)
    }
    /// Appends a null compact array or compact string to the request.
    pub fn null(&mut self) -> &mut Self {
        self.i8(0)
    }
    /// Writes the length prefix of a compact array or string.
    pub fn length(&mut self, length: usize) -> &mut Self {
        let mut rest = length + 1;
        while rest >= 0x80 {
            self.0.push((rest & 0x7f) as u8 | 0x80);
            rest >>= 7;
        }
        self.0.push(rest as u8);
        self
    }
    /// Appends `text` to the request as a Kafka compact string.
    pub fn word(&mut self, text: &str) -> &mut Self {
        self.length(text.len()).raw(text.as_bytes())
    }
    pub fn raw(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend_from_slice(bytes);
        self
    }
    pub fn i8(&mut self, value: i8) -> &mut Self {
        self.0.extend_from_slice(&value.to_be_bytes());
        self
    }
    pub fn i16(&mut self, value: i16) -> &mut Self {
        self.0.extend_from_slice(&value.to_be_bytes());
        self
    }
    pub fn i32(&mut self, value: i32) -> &mut Self {
        self.0.extend_from_slice(&value.to_be_bytes());
        self
    }
    pub fn i64(&mut self, value: i64) -> &mut Self {
        self.0.extend_from_slice(&value.to_be_bytes());
        self
    }
    pub fn string(&mut self, text: &str) -> &mut Self {
        self.i16(i16::try_from(text.len()).expect("short text"));
        self.0.extend_from_slice(text.as_bytes());
        self
    }
    pub fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        self.i32(i32::try_from(bytes.len()).expect("below 2 GiB"));
        self.0.extend_from_slice(bytes);
        self
    }
    /// The finished frame with its length.
    pub fn frame(mut self) -> Vec<u8> {
        let length = i32::try_from(self.0.len() - 4).expect("below 2 GiB");
        self.0[..4].copy_from_slice(&length.to_be_bytes());
        self.0
    }
}

/// A response reader. Every method fails if the input is too short.
pub struct ResponseReader<'a>(pub &'a [u8]);

impl<'a> ResponseReader<'a> {
    pub fn take(&mut self, count: usize) -> Result<&'a [u8], String> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or("the answer is too short")?;
        self.0 = rest;
        Ok(taken)
    }
    pub fn i8(&mut self) -> Result<i8, String> {
        Ok(self.take(1)?[0].cast_signed())
    }
    pub fn i16(&mut self) -> Result<i16, String> {
        Ok(i16::from_be_bytes(self.take(2)?.try_into().expect("two bytes")))
    }
    pub fn i32(&mut self) -> Result<i32, String> {
        Ok(i32::from_be_bytes(self.take(4)?.try_into().expect("four bytes")))
    }
    pub fn i64(&mut self) -> Result<i64, String> {
        Ok(i64::from_be_bytes(self.take(8)?.try_into().expect("eight bytes")))
    }
    /// Reads a zigzag-encoded varint from the response.
    pub fn varint(&mut self) -> Result<i64, String> {
        let mut value = 0u64;
        for shift in (0..64).step_by(7) {
            let byte = self.take(1)?[0];
            value |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok((value >> 1).cast_signed() ^ -(value & 1).cast_signed());
            }
        }
        Err("a number of more than ten bytes".to_owned())
    }
    /// The length of a compact array or string; `None` for null.
    pub fn length(&mut self) -> Result<Option<usize>, String> {
        let mut value = 0usize;
        for shift in (0..35).step_by(7) {
            let byte = self.take(1)?[0];
            value |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value.checked_sub(1));
            }
        }
        Err("a length of more than five bytes".to_owned())
    }
    /// A compact string or null.
    pub fn word(&mut self) -> Result<&'a [u8], String> {
        let length = self.length()?.unwrap_or(0);
        self.take(length)
    }
    /// Skips tagged fields.
    pub fn tags(&mut self) -> Result<(), String> {
        for _ in 0..self.length()?.map_or(0, |count| count + 1) {
            self.length()?;
            let length = self.length()?.map_or(0, |length| length + 1);
            self.take(length)?;
        }
        Ok(())
    }
    /// Reads a string with an INT16 length prefix from the response. A null string is returned as
    /// empty.
    pub fn string(&mut self) -> Result<&'a [u8], String> {
        let length = self.i16()?;
        self.take(usize::try_from(length).unwrap_or(0))
    }
    /// Reads a nullable, length-prefixed byte field. Null is returned as an empty slice.
    pub fn bytes(&mut self) -> Result<&'a [u8], String> {
        let length = self.i32()?;
        self.take(usize::try_from(length).unwrap_or(0))
    }
}

/// The response timeout.
pub const PATIENCE: Duration = Duration::from_secs(60);
/// The error message for a response timeout.
pub const SILENT: &str = "no answer for a minute";

/// The maximum frame size.
const LARGEST: usize = 256 << 20;

/// Splits socket input into length-prefixed frames. One read consumes all available bytes.
pub struct Frames {
    buffer: Vec<u8>,
    /// The buffer position after the last consumed frame. `end` is the position after the last
    /// received byte.
    taken: usize,
    end: usize,
}

impl Frames {
    pub fn new() -> Self {
        Self { buffer: vec![0; 2 << 20], taken: 0, end: 0 }
    }

    /// The size of the next frame including its length prefix, once the prefix has arrived.
    fn begun(&self) -> io::Result<Option<usize>> {
        let size = self.buffer[self.taken..self.end].first_chunk();
        match size.map(|length| 4 + u32::from_be_bytes(*length) as usize) {
            Some(size) if size > LARGEST => {
                Err(io::Error::other(format!("a frame of {size} bytes")))
            }
            size => Ok(size),
        }
    }

    /// Whether the next frame is complete.
    pub fn has_one(&self) -> io::Result<bool> {
        Ok(self.begun()?.is_some_and(|size| size <= self.end - self.taken))
    }

    /// The next frame with its length prefix, if it is complete.
    pub fn take(&mut self) -> io::Result<Option<&[u8]>> {
        let Some(size) = self.begun()?.filter(|size| *size <= self.end - self.taken) else {
            return Ok(None);
        };
        self.taken += size;
        Ok(Some(&self.buffer[self.taken - size..self.taken]))
    }

    /// Calls `read` to append more bytes to the buffer.
    pub fn fill(&mut self, read: impl FnOnce(&mut [u8]) -> io::Result<usize>) -> io::Result<()> {
        self.buffer.copy_within(self.taken..self.end, 0);
        (self.taken, self.end) = (0, self.end - self.taken);
        let size = self.begun()?.unwrap_or(0).max(self.buffer.len());
        self.buffer.resize(size, 0);
        match read(&mut self.buffer[self.end..])? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            count => {
                self.end += count;
                Ok(())
            }
        }
    }
}

/// The benchmark client's TCP connection to a broker, with its buffer of received response frames.
pub struct Connection {
    stream: TcpStream,
    frames: Frames,
    awake: bool,
}

impl Connection {
    /// Connects with `TCP_NODELAY`.
    pub fn open(address: &str) -> Result<Self, String> {
        let stream = TcpStream::connect(address).map_err(|error| format!("{address}: {error}"))?;
        stream.set_nodelay(true).map_err(|error| error.to_string())?;
        stream.set_read_timeout(Some(PATIENCE)).map_err(|error| error.to_string())?;
        Ok(Self { stream, frames: Frames::new(), awake: false })
    }

    /// Opens `count` connections and sends ApiVersions on each, as clients do, so that all are
    /// ready when the load starts. It connects sequentially: a burst overflows the broker's
    /// `socket.listen.backlog.size`, and the kernel retries only a second later. Comma-separated
    /// addresses are used round-robin.
    pub fn open_all(addresses: &str, count: usize) -> Result<Vec<Self>, String> {
        let open = |address| {
            let mut connection = Self::open(address)?;
            connection.ask(Request::new(API_VERSIONS, 0, 1))?;
            Ok(connection)
        };
        addresses.split(',').cycle().take(count).map(open).collect()
    }

    /// Whether `address` resolves to this connection's peer.
    pub fn is_to(&self, address: &str) -> bool {
        let mut named = std::net::ToSocketAddrs::to_socket_addrs(address).into_iter().flatten();
        self.stream.peer_addr().is_ok_and(|peer| named.any(|it| it == peer))
    }

    /// A second handle, so that one thread can send and another receive.
    pub fn split(&self) -> Result<Self, String> {
        let stream = self.stream.try_clone().map_err(|error| error.to_string())?;
        Ok(Self { stream, frames: Frames::new(), awake: false })
    }

    /// Switches to busy polling for responses. This avoids thread wakeups, which add latency and
    /// cost CPU time in the sending broker.
    pub fn stay_awake(&mut self) {
        self.awake = true;
    }

    /// Sends a frame as it is.
    pub fn send(&mut self, frame: &[u8]) -> Result<(), String> {
        self.stream.write_all(frame).map_err(|error| format!("send: {error}"))
    }

    /// Receives a response and returns the bytes after the correlation id.
    pub fn receive(&mut self) -> Result<&[u8], String> {
        let begun = Instant::now();
        while !self.frames.has_one().map_err(|error| error.to_string())? {
            if self.awake {
                self.look()?;
                if begun.elapsed() > PATIENCE {
                    return Err(SILENT.to_owned());
                }
            } else {
                self.frames
                    .fill(|buffer| self.stream.read(buffer))
                    .map_err(|error| format!("receive: {error}"))?;
            }
        }
        self.answer()?.ok_or_else(|| "no answer".to_owned())
    }

    /// Reads the available bytes without blocking.
    pub fn look(&mut self) -> Result<(), String> {
        let read = |buffer: &mut [u8]| Ok(recv(&self.stream, buffer, RecvFlags::DONTWAIT)?.0);
        match self.frames.fill(read) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(()),
            done => done.map_err(|error| format!("receive: {error}")),
        }
    }

    /// The next buffered response, if any, starting after the correlation id.
    pub fn answer(&mut self) -> Result<Option<&[u8]>, String> {
        match self.frames.take().map_err(|error| error.to_string())? {
            None => Ok(None),
            Some(frame) => {
                frame.get(8..).map(Some).ok_or_else(|| "an answer without a header".to_owned())
            }
        }
    }

    /// Sends a request and waits for its response.
    pub fn ask(&mut self, request: Request) -> Result<&[u8], String> {
        self.send(&request.frame())?;
        self.receive()
    }
}

impl AsFd for Connection {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.stream.as_fd()
    }
}

/// A Produce request of one batch for one partition.
pub fn produce_request(topic: &str, partition: usize, acks: i16, batch: &[u8]) -> Vec<u8> {
    let mut request = Request::new(PRODUCE, 7, 0);
    request.i16(-1).i16(acks).i32(30_000).i32(1).string(topic).i32(1);
    request.i32(i32::try_from(partition).expect("few partitions")).bytes(batch);
    request.frame()
}

/// The base offset in a Produce response, or its error.
pub fn produced(answer: &[u8]) -> Result<i64, String> {
    let mut answer = ResponseReader(answer);
    answer.i32()?;
    answer.string()?;
    answer.i32()?;
    answer.i32()?;
    match answer.i16()? {
        0 => answer.i64(),
        error => Err(format!("Produce: error {error}")),
    }
}

/// A partition index and its fetch offset.
pub type From = (usize, i64);

/// The first offset of a partition that can be read.
pub fn earliest(connection: &mut Connection, topic: &str, partition: usize) -> Result<i64, String> {
    let mut request = Request::new(LIST_OFFSETS, 1, 0);
    request.i32(-1).i32(1).string(topic).i32(1);
    request.i32(i32::try_from(partition).expect("few partitions")).i64(-2);
    let mut answer = ResponseReader(connection.ask(request)?);
    answer.i32()?;
    answer.string()?;
    answer.i32()?;
    answer.i32()?;
    match answer.i16()? {
        0 => {
            answer.i64()?;
            answer.i64()
        }
        error => Err(format!("ListOffsets: error {error}")),
    }
}

/// A sessionless `read_uncommitted` Fetch request.
pub fn fetch_request(
    topic: &str,
    from: &[From],
    max_bytes: i32,
    min_bytes: i32,
    max_wait_ms: i32,
) -> Vec<u8> {
    fetch_at(0, topic, from, max_bytes, (min_bytes, max_wait_ms))
}

/// A sessionless Fetch request with an isolation level; 1 is `read_committed`.
pub fn fetch_at(
    isolation: i8,
    topic: &str,
    from: &[From],
    max_bytes: i32,
    (min_bytes, max_wait_ms): (i32, i32),
) -> Vec<u8> {
    let mut request = Request::new(FETCH, 11, 0);
    request
        .i32(-1)
        .i32(max_wait_ms)
        .i32(min_bytes)
        .i32(max_bytes)
        .i8(isolation)
        .i32(0)
        .i32(-1)
        .i32(1)
        .string(topic);

    request.i32(i32::try_from(from.len()).expect("few partitions"));
    for (partition, offset) in from {
        request
            .i32(i32::try_from(*partition).expect("few partitions"))
            .i32(-1)
            .i64(*offset)
            .i64(-1)
            .i32(max_bytes);
    }

    request.i32(0).string("");
    request.frame()
}

/// One partition of a Fetch response.
pub struct Fetched<'a> {
    pub partition: usize,
    pub high_watermark: i64,
    pub records: &'a [u8],
}

/// Reads a Fetch response, calling `each` for every partition.
pub fn fetched<'a>(answer: &'a [u8], mut each: impl FnMut(Fetched<'a>)) -> Result<(), String> {
    let mut answer = ResponseReader(answer);
    answer.i32()?;
    let error = answer.i16()?;
    if error != 0 {
        return Err(format!("Fetch: error {error}"));
    }

    answer.i32()?;
    for _ in 0..answer.i32()? {
        answer.string()?;
        for _ in 0..answer.i32()? {
            let partition = usize::try_from(answer.i32()?).map_err(|_| "a negative partition")?;
            let error = answer.i16()?;
            if error != 0 {
                return Err(format!("Fetch: partition {partition}: error {error}"));
            }

            let high_watermark = answer.i64()?;
            answer.i64()?;
            answer.i64()?;
            for _ in 0..answer.i32()?.max(0) {
                answer.i64()?;
                answer.i64()?;
            }
            answer.i32()?;
            let records = answer.bytes()?;
            each(Fetched { partition, high_watermark, records });
        }
    }

    Ok(())
}

//! The baseline for broker benchmarks: a server that does only the I/O that every broker must do.
//!
//! The baseline server reads a request, appends it to a file (Produce) or reads the response bytes
//! from the file (other APIs), and responds, with one epoll thread per core. It forwards each kind
//! of request to a real broker once, and then replays that response. So any workload runs against
//! it unchanged, and measures the cost of socket and file I/O on this machine.

use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::fd::OwnedFd;

use crate::arguments::Arguments;
use crate::wire::{Frames, PRODUCE};

/// Identifies a kind of request by API key and length.
type Kind = (i16, usize);

struct BaselineServer {
    broker: String,
    file: File,
    end: AtomicU64,
}

/// A cached response and its position in the file.
struct CachedResponse {
    kind: Kind,
    answer: Vec<u8>,
    position: u64,
}

/// A client connection's socket and frame buffer; `None` once the connection is closed.
type Line = Option<(TcpStream, Frames)>;

/// The connections that one thread serves, with the descriptor on which it polls them.
struct Share {
    poll: OwnedFd,
    lines: Mutex<Vec<Line>>,
}

/// Prints the listening port, then serves until the process is killed.
pub fn run(given: &Arguments) -> Result<String, String> {
    let told = |error: io::Error| error.to_string();
    let path = given.text("file", "floor.data");
    let file = File::options()
        .read(true)
        .write(true)
        .create(true)
        .truncate(true)
        .open(path)
        .map_err(told)?;
    let floor =
        Arc::new(BaselineServer { broker: given.broker.clone(), file, end: AtomicU64::new(0) });
    let listener = TcpListener::bind("127.0.0.1:0").map_err(told)?;
    println!("port={}", listener.local_addr().map_err(told)?.port());
    let count = thread::available_parallelism().map_err(told)?.get();
    let mut shares = Vec::new();
    for _ in 0..count {
        let poll = epoll::create(CreateFlags::CLOEXEC).map_err(|error| error.to_string())?;
        let floor = Arc::clone(&floor);
        let share = Arc::new(Share { poll, lines: Mutex::default() });
        shares.push(Arc::clone(&share));
        thread::spawn(move || floor.serve(&share));
    }
    for share in shares.iter().cycle() {
        let (stream, _) = listener.accept().map_err(told)?;
        share.take_in(stream).map_err(told)?;
    }
    Ok(String::new())
}

impl Share {
    fn lines(&self) -> std::sync::MutexGuard<'_, Vec<Line>> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn take_in(&self, stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut lines = self.lines();
        epoll::add(&self.poll, &stream, EventData::new_u64(lines.len() as u64), EventFlags::IN)?;
        lines.push(Some((stream, Frames::new())));
        Ok(())
    }
}

impl BaselineServer {
    fn serve(&self, share: &Share) -> io::Result<()> {
        let mut known = Vec::new();
        let mut events = Vec::with_capacity(256);
        loop {
            epoll::wait(&share.poll, spare_capacity(&mut events), None)?;
            let mut lines = share.lines();
            for event in events.drain(..) {
                let line = &mut lines[event.data.u64() as usize];
                let Some((stream, frames)) = line else { continue };
                // Drop a failed connection; the load generator reports the error.
                if self.answer(stream, frames, &mut known).is_err() {
                    *line = None;
                }
            }
        }
    }

    /// Reads once and responds to every complete request.
    fn answer(
        &self,
        stream: &mut TcpStream,
        frames: &mut Frames,
        known: &mut Vec<CachedResponse>,
    ) -> io::Result<()> {
        frames.fill(|buffer| stream.read(buffer))?;
        while let Some(request) = frames.take()? {
            let kind = (i16::from_be_bytes([request[4], request[5]]), request.len());
            let place = match known.iter().position(|one| one.kind == kind) {
                Some(place) => place,
                None => {
                    known.push(self.learn(kind, request)?);
                    known.len() - 1
                }
            };
            let CachedResponse { answer, position, .. } = &mut known[place];
            if kind.0 == PRODUCE {
                self.append(request)?;
            } else {
                self.file.read_exact_at(answer, *position)?;
            }
            answer[4..8].copy_from_slice(&request[8..12]); // the correlation id
            stream.write_all(answer)?;
        }
        Ok(())
    }

    /// Forwards the request to the real broker and stores the response.
    fn learn(&self, kind: Kind, request: &[u8]) -> io::Result<CachedResponse> {
        let mut broker = TcpStream::connect(&self.broker)?;
        broker.write_all(request)?;
        let mut frames = Frames::new();
        while !frames.has_one()? {
            frames.fill(|buffer| broker.read(buffer))?;
        }
        let answer = frames.take()?.unwrap_or_default().to_vec();
        let position = self.append(&answer)?;
        Ok(CachedResponse { kind, answer, position })
    }

    fn append(&self, bytes: &[u8]) -> io::Result<u64> {
        let position = self.end.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        self.file.write_all_at(bytes, position)?;
        Ok(position)
    }
}

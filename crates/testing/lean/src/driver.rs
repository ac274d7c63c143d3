//! A load generator that sends small requests over many connections from one thread.
//!
//! One thread serves all connections, because waking a thread per response would cost the broker,
//! whose send triggers the wakeup, more than the response itself. At a fixed request rate the
//! thread polls, so that latencies exclude wakeup time, unless `--sleep` is given.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use rustix::buffer::spare_capacity;
use rustix::event::Timespec;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::fd::OwnedFd;

use crate::latency::Latencies;
use crate::plan::Plan;
use crate::wire::{Connection, PATIENCE, SILENT, produced};

/// A connection and the send times of its in-flight requests.
struct Line {
    connection: Connection,
    sent: usize,
    waiting: VecDeque<Instant>,
}

pub struct Driver<'a> {
    plan: &'a Plan,
    lines: Vec<Line>,
    poll: OwnedFd,
    latencies: Latencies,
}

impl<'a> Driver<'a> {
    /// Creates the load generator's event loop, and registers the open `connections` with epoll.
    pub fn new(plan: &'a Plan, connections: Vec<Connection>) -> Result<Self, String> {
        let poll = epoll::create(CreateFlags::CLOEXEC).map_err(|error| error.to_string())?;
        for (index, connection) in (0..).zip(&connections) {
            epoll::add(&poll, connection, EventData::new_u64(index), EventFlags::IN)
                .map_err(|error| error.to_string())?;
        }
        let lines = connections
            .into_iter()
            .map(|connection| Line { connection, sent: 0, waiting: VecDeque::new() })
            .collect();
        Ok(Self { plan, lines, poll, latencies: Latencies::default() })
    }

    /// Runs a closed-loop load, which keeps a fixed number of requests in flight on each
    /// connection, and returns the latencies.
    pub fn closed_loop(mut self) -> Result<Latencies, String> {
        for index in 0..self.lines.len() {
            for _ in 0..self.plan.in_flight.min(self.plan.share(index)) {
                self.send(index, Instant::now())?;
            }
        }
        while self.latencies.len() < self.plan.requests {
            let ready = self.ready(PATIENCE)?;
            if ready.is_empty() {
                return Err(SILENT.to_owned());
            }
            for index in ready {
                for _ in 0..self.take(index)? {
                    if self.lines[index].sent < self.plan.share(index) {
                        self.send(index, Instant::now())?;
                    }
                }
            }
        }
        Ok(self.latencies)
    }

    /// Sends at a fixed rate without waiting for responses.
    pub fn open_loop(mut self, rate: usize) -> Result<Latencies, String> {
        let start = Instant::now() + Duration::from_millis(20);
        let mut sent = 0;
        let mut heard = start;
        while self.latencies.len() < self.plan.requests {
            let time = start + Duration::from_secs_f64(sent as f64 / rate as f64);
            if self.plan.sleeps && self.latencies.len() == sent {
                std::thread::sleep(time.saturating_duration_since(Instant::now()));
            }
            if sent < self.plan.requests && Instant::now() >= time {
                self.send(sent % self.lines.len(), time)?;
                sent += 1;
            }
            for index in self.ready(Duration::ZERO)? {
                self.take(index)?;
                heard = Instant::now();
            }
            if heard.elapsed() > PATIENCE {
                return Err(SILENT.to_owned());
            }
        }
        Ok(self.latencies)
    }

    fn send(&mut self, index: usize, time: Instant) -> Result<(), String> {
        let line = &mut self.lines[index];
        let frame = self.plan.frame(index, line.sent);
        line.sent += 1;
        line.waiting.push_back(time);
        line.connection.send(frame)
    }

    /// Returns the readable connections, waiting up to `limit` for one.
    fn ready(&self, limit: Duration) -> Result<Vec<usize>, String> {
        let mut events = Vec::with_capacity(self.lines.len());
        let timeout = Timespec::try_from(limit).map_err(|error| error.to_string())?;
        epoll::wait(&self.poll, spare_capacity(&mut events), Some(&timeout))
            .map_err(|error| error.to_string())?;
        Ok(events.iter().map(|event| event.data.u64() as usize).collect())
    }

    /// Processes the responses received on a connection and returns their number.
    fn take(&mut self, index: usize) -> Result<usize, String> {
        let line = &mut self.lines[index];
        line.connection.look()?;
        let mut count = 0;
        while let Some(answer) = line.connection.answer()? {
            produced(answer)?;
            let begun = line.waiting.pop_front().ok_or("an answer that nobody asked for")?;
            self.latencies.add(begun.elapsed());
            count += 1;
        }
        Ok(count)
    }
}

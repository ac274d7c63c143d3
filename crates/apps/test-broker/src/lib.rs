//! A Kafka broker inside a test process: the same node as in production, on its own threads, with a
//! temporary directory.
//!
//! ```no_run
//! use headwater_test_broker::TestBroker;
//!
//! let broker = TestBroker::builder().topic("orders", 3).start()?;
//! println!("any Kafka client finds it at {}", broker.bootstrap_servers());
//! # Ok::<(), headwater_test_broker::Error>(())
//! ```
//!
//! Invariants: [`Builder::start`] returns once the broker serves clients. Dropping the broker stops
//! it and removes its directory. The directory of a killed process is removed when the next test
//! broker starts.
//!
//! The test broker is configured only in code; it reads no command line or configuration file.

// Require documentation on every public item, because this crate is a public library.
#![warn(missing_docs)]

mod folder;
mod format;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;

use headwater_base::config::node::{NodeConfig, start_properties};
use headwater_broker::faults::Faults;
use headwater_broker::node::{self, Node};
use headwater_client::admin::NewTopic;
use headwater_client::{Admin, config::properties};
use headwater_runtime::sync::oneshot;
use headwater_runtime::{RealConfig, RealGround, Runtime};

use folder::TempDirectory;

/// The reason why the broker failed to start.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Error(String);

impl Error {
    fn of(error: impl fmt::Display) -> Self {
        Self(error.to_string())
    }
}

/// The initial topics, settings and faults of a broker.
#[derive(Clone, Debug, Default)]
pub struct Builder {
    topics: Vec<(String, i32)>,
    settings: BTreeMap<String, String>,
    faults: Vec<String>,
}

impl Builder {
    /// Adds a topic with the given number of partitions.
    #[must_use]
    pub fn topic(mut self, name: &str, partitions: i32) -> Self {
        self.topics.push((name.to_owned(), partitions));
        self
    }

    /// Sets a broker setting, as in `server.properties`.
    #[must_use]
    pub fn set(mut self, key: &str, value: &str) -> Self {
        self.settings.insert(key.to_owned(), value.to_owned());
        self
    }

    /// Adds a fault injection rule, such as `produce:1x:NOT_ENOUGH_REPLICAS`.
    #[must_use]
    pub fn fault(mut self, rule: &str) -> Self {
        self.faults.push(rule.to_owned());
        self
    }

    /// Starts the broker and waits until it serves.
    ///
    /// # Errors
    /// An invalid setting, or an operating system error.
    pub fn start(self) -> Result<TestBroker, Error> {
        let folder = TempDirectory::new().map_err(Error::of)?;
        let (ready, is_ready) = mpsc::sync_channel(1);
        let (stop, stopped) = oneshot::channel();
        let root = folder.path().to_owned();
        let live = move || {
            let outcome = self.config(&root).and_then(|config| self.live(config, stopped, &ready));
            // Report a startup error to the caller. The send fails harmlessly if the broker had
            // already started.
            let _ = outcome.map_err(|error| ready.send(Err(error)));
        };
        let thread = std::thread::Builder::new()
            .name("test-broker".to_owned())
            .spawn(live)
            .map_err(Error::of)?;
        let (address, faults) =
            is_ready.recv().map_err(|_| Error("the broker's thread panicked".to_owned()))??;
        Ok(TestBroker { address, faults, stop: Some(stop), thread: Some(thread), _folder: folder })
    }

    fn config(&self, root: &str) -> Result<NodeConfig, Error> {
        let mut texts = start_properties("127.0.0.1:0", root);
        texts.insert("headwater.metrics.listener".to_owned(), "off".to_owned());
        texts.insert("headwater.cores".to_owned(), "1".to_owned());
        texts.insert("headwater.faults".to_owned(), self.faults.join(","));
        texts.extend(self.settings.clone());
        let (config, _) = NodeConfig::parse(&texts).map_err(|error| Error(error.0))?;
        Ok(config)
    }

    /// Formats, starts and runs the broker until `stopped` completes.
    fn live(
        &self,
        config: NodeConfig,
        stopped: oneshot::Receiver<()>,
        ready: &mpsc::SyncSender<Result<(String, Arc<Faults>), Error>>,
    ) -> Result<(), Error> {
        format::format(&config).map_err(Error::of)?;
        let ground = RealGround::start(&RealConfig { data_cores: config.cores() });
        ground.map_err(Error::of)?.block_on(|runtime| async move {
            let node = node::start(&runtime, config).await.map_err(Error::of)?;
            match self.prepare(&runtime, &node).await {
                Ok(address) => {
                    let _ = ready.send(Ok((address, Arc::clone(&node.broker().limits.faults))));
                    // Run until the stop signal arrives or its sender is dropped.
                    let _ = stopped.await;
                }
                Err(error) => drop(ready.send(Err(error))),
            }
            node.stop().await.map_err(Error::of)
        })
    }

    /// Creates the topics and returns the broker's address.
    async fn prepare(&self, runtime: &Runtime, node: &Node) -> Result<String, Error> {
        let address = node
            .bound()
            .first()
            .ok_or_else(|| Error("no listener".to_owned()))?
            .address
            .to_string();
        if self.topics.is_empty() {
            return Ok(address);
        }
        let given = properties([("bootstrap.servers", address.as_str())]);
        let admin = Admin::from_properties(runtime, &given).map_err(Error::of)?;
        let topic = |(name, partitions): &(String, i32)| NewTopic {
            partitions: Some(*partitions),
            ..NewTopic::new(name)
        };
        let made = admin
            .create_topics(self.topics.iter().map(topic).collect(), false)
            .await
            .map_err(Error::of)?;
        admin.close();
        for (name, outcome) in made {
            outcome.map_err(|error| Error(format!("topic {name}: {error}")))?;
        }
        Ok(address)
    }
}

/// A running broker, which stops on drop.
#[derive(Debug)]
pub struct TestBroker {
    address: String,
    faults: Arc<Faults>,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
    /// The broker's temporary directory, which must be dropped last.
    _folder: TempDirectory,
}

impl TestBroker {
    /// Starts a broker without topics.
    ///
    /// # Errors
    /// As [`Builder::start`].
    pub fn start() -> Result<Self, Error> {
        Builder::default().start()
    }

    /// Returns a builder for a broker with topics, settings or faults.
    #[must_use]
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// The broker's address, for `bootstrap.servers`.
    #[must_use]
    pub fn bootstrap_servers(&self) -> &str {
        &self.address
    }

    /// How many faults each rule of [`Builder::fault`] has injected so far.
    #[must_use]
    pub fn injected_faults(&self) -> BTreeMap<String, u64> {
        self.faults.injected().into_iter().map(|(rule, count)| (rule.to_owned(), count)).collect()
    }
}

impl Drop for TestBroker {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

//! An in-memory object store with faults, which all nodes of a simulation share.

use std::collections::BTreeMap;
use std::fmt;
use std::future::pending;
use std::ops::Range;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_remote::store::{ObjectStore, StoreError, StoreFuture};
use headwater_runtime::sim::Sim;
use headwater_runtime::sync::lock;
use headwater_runtime::{Random, Runtime, Tick};

/// The simulated object store's maximum delay for a healthy request or response, in milliseconds.
/// The next two constants are the limits for slow and for late requests.
const HEALTHY_MS: u64 = 3;
const SLOW_MS: u64 = 300;
const LATE_MS: u64 = 4_000;
/// The minimum size of all but the last part of a multipart upload, as in S3.
const MIN_PART_BYTES: usize = 5 << 20;

/// A fault that the simulated object store can inject into a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreFault {
    /// The request fails without an effect.
    Error,
    /// The request has neither an effect nor a response.
    Hang,
    /// The request and its response are delayed.
    Slow,
    /// The request takes effect, and its connection is reset.
    LostResponse,
    /// The connection is reset, and the request takes effect up to four seconds later, even if its
    /// node is down by then.
    LateRequest,
    /// The store's client panics, when it is called or when its future is polled.
    Panic,
    /// An upload is acknowledged and stored with a flipped bit.
    FlippedBit,
}

impl StoreFault {
    /// All kinds of faults.
    pub const ALL: [Self; 7] = [
        Self::Error,
        Self::Hang,
        Self::Slow,
        Self::LostResponse,
        Self::LateRequest,
        Self::Panic,
        Self::FlippedBit,
    ];
}

/// The contents of the simulated object store: its objects and incomplete multipart uploads.
#[derive(Default)]
pub struct Bucket {
    /// The objects, by key.
    pub objects: BTreeMap<String, Vec<u8>>,
    /// The parts of incomplete multipart uploads, by key and upload id.
    pub uploads: BTreeMap<(String, String), BTreeMap<usize, Vec<u8>>>,
    /// The number of multipart uploads that were started.
    pub started_uploads: u64,
}

type LateRequest = Box<dyn FnOnce(&mut Bucket) + Send>;

struct State {
    bucket: Bucket,
    random: Random,
    faults: Vec<StoreFault>,
    one_in: u64,
    /// Only requests for keys with this ending get faults.
    suffix: &'static str,
    /// The nodes whose requests all fail.
    cut_off: Vec<i32>,
    injected: u64,
    late: Vec<(Tick, LateRequest)>,
}

/// A handle to the store. Clones share it.
#[derive(Clone)]
pub struct SimStore {
    clock: Runtime,
    state: Arc<Mutex<State>>,
}

impl SimStore {
    /// Creates an empty store without faults.
    #[must_use]
    pub fn new(sim: &Sim, seed: u64) -> Self {
        let bucket = Bucket::default();
        let random = Random::new(seed);
        let state = State {
            bucket,
            random,
            faults: Vec::new(),
            one_in: 1,
            suffix: "",
            cut_off: Vec::new(),
            injected: 0,
            late: Vec::new(),
        };
        Self { clock: sim.driver(), state: Arc::new(Mutex::new(state)) }
    }

    /// Injects one of `faults` into one in `one_in` later requests whose key ends with `suffix`.
    pub fn inject(&self, faults: &[StoreFault], one_in: u64, suffix: &'static str) {
        let mut state = lock(&self.state);
        (state.faults, state.one_in, state.suffix) = (faults.to_vec(), one_in, suffix);
    }

    /// Makes all later requests of these nodes fail, and no longer those of any other node.
    pub fn cut_off(&self, nodes: &[i32]) {
        lock(&self.state).cut_off = nodes.to_vec();
    }

    /// Stops injecting faults. Pending late requests still take effect.
    pub fn heal(&self) {
        lock(&self.state).faults.clear();
    }

    /// The number of requests that got a fault.
    #[must_use]
    pub fn injected(&self) -> u64 {
        lock(&self.state).injected
    }

    /// Calls `access` with the simulated object store's contents, after applying the delayed
    /// requests that are now due.
    pub fn with_bucket<T>(&self, access: impl FnOnce(&mut Bucket) -> T) -> T {
        let now = self.clock.now();
        let State { bucket, late, .. } = &mut *lock(&self.state);
        late.extract_if(.., |(due, _)| *due <= now).for_each(|(_, apply)| apply(bucket));
        access(bucket)
    }

    /// Creates a client through which one simulated process accesses this object store.
    pub(crate) fn client(&self, runtime: &Runtime, node: i32) -> Arc<dyn ObjectStore> {
        Arc::new(StoreClient { store: self.clone(), runtime: runtime.clone(), node })
    }
}

#[derive(Clone)]
struct StoreClient {
    store: SimStore,
    runtime: Runtime,
    node: i32,
}

impl fmt::Debug for StoreClient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the simulated object store")
    }
}

fn failed<T>(cause: &str) -> Result<T, StoreError> {
    Err(StoreError::Client(cause.into()))
}

/// Unwinds without the panic hook, which would print a message.
fn panic_silently() -> ! {
    resume_unwind(Box::new("an injected panic"))
}

impl StoreClient {
    fn next_fault(&self, key: &str) -> (Option<StoreFault>, Random) {
        let State { random, faults, one_in, suffix, injected, cut_off, .. } =
            &mut *lock(&self.store.state);
        if cut_off.contains(&self.node) {
            return (Some(StoreFault::Error), Random::new(random.next_u64()));
        }
        let is_faulty = !faults.is_empty() && key.ends_with(*suffix) && random.chance(*one_in);
        *injected += u64::from(is_faulty);
        (is_faulty.then(|| random.pick(faults)), Random::new(random.next_u64()))
    }

    /// Simulates a request to the object store, possibly with an injected fault. `apply` performs
    /// it on the bucket, and receives the object key and the body, which the fault may have
    /// corrupted.
    fn send<T: 'static>(
        &self,
        key: &str,
        mut body: Vec<u8>,
        apply: impl FnOnce(&mut Bucket, String, Vec<u8>) -> Result<T, StoreError> + Send + 'static,
    ) -> StoreFuture<T> {
        let (fault, mut random) = self.next_fault(key);
        tracing::debug!(key, bytes = body.len(), ?fault, "store request");

        if fault == Some(StoreFault::Panic) && random.chance(2) {
            panic_silently();
        }
        if fault == Some(StoreFault::FlippedBit) && !body.is_empty() {
            let bit = random.below(8 * body.len() as u64);
            body[(bit / 8) as usize] ^= 1 << (bit % 8);
        }

        let (Self { store, runtime, .. }, key) = (self.clone(), key.to_owned());
        let apply = move |bucket: &mut Bucket| apply(bucket, key, body);
        let mut delay = move |most_ms| Duration::from_millis(random.between(1, most_ms));
        let most_ms = if fault == Some(StoreFault::Slow) { SLOW_MS } else { HEALTHY_MS };

        Box::pin(async move {
            runtime.sleep(delay(most_ms)).await;
            let response = match fault {
                None | Some(StoreFault::Slow | StoreFault::FlippedBit) => store.with_bucket(apply),
                Some(StoreFault::Error) => failed("503 Slow Down"),
                Some(StoreFault::Hang) => pending().await,
                Some(StoreFault::Panic) => panic_silently(),
                Some(StoreFault::LostResponse) => {
                    store.with_bucket(apply).and(failed("connection reset"))
                }
                Some(StoreFault::LateRequest) => {
                    let due = store.clock.now() + delay(LATE_MS);
                    lock(&store.state).late.push((due, Box::new(|bucket| drop(apply(bucket)))));
                    failed("connection reset")
                }
            };
            runtime.sleep(delay(most_ms)).await;
            response
        })
    }
}

impl ObjectStore for StoreClient {
    fn put(&self, key: &str, bytes: Vec<u8>) -> StoreFuture<()> {
        self.send(key, bytes, |bucket, key, bytes| {
            bucket.objects.insert(key, bytes);
            Ok(())
        })
    }

    fn start_upload(&self, key: &str) -> StoreFuture<String> {
        self.send(key, Vec::new(), |bucket, key, _| {
            bucket.started_uploads += 1;
            let upload = bucket.started_uploads.to_string();
            bucket.uploads.insert((key, upload.clone()), BTreeMap::new());
            Ok(upload)
        })
    }

    fn put_part(
        &self,
        key: &str,
        upload: &str,
        index: usize,
        bytes: Vec<u8>,
    ) -> StoreFuture<String> {
        let upload = upload.to_owned();
        self.send(key, bytes, move |bucket, key, bytes| {
            let Some(parts) = bucket.uploads.get_mut(&(key, upload)) else {
                return failed("NoSuchUpload");
            };
            parts.insert(index, bytes);
            Ok(index.to_string())
        })
    }

    fn complete_upload(&self, key: &str, upload: &str, tags: Vec<String>) -> StoreFuture<()> {
        let upload = upload.to_owned();
        self.send(key, Vec::new(), move |bucket, key, _| {
            let Some(parts) = bucket.uploads.remove(&(key.clone(), upload)) else {
                return failed("NoSuchUpload");
            };
            let has_small_part =
                parts.values().rev().skip(1).any(|part| part.len() < MIN_PART_BYTES);
            if has_small_part || !parts.keys().map(usize::to_string).eq(tags) {
                return failed("InvalidPart");
            }
            bucket.objects.insert(key, parts.into_values().collect::<Vec<_>>().concat());
            Ok(())
        })
    }

    fn abort_uploads(&self, key: &str) -> StoreFuture<()> {
        self.send(key, Vec::new(), |bucket, key, _| {
            bucket.uploads.retain(|(known, _), _| *known != key);
            Ok(())
        })
    }

    fn get(&self, key: &str, range: Option<Range<u64>>) -> StoreFuture<Vec<u8>> {
        self.send(key, Vec::new(), |bucket, key, _| {
            let object = bucket.objects.get(&key).ok_or(StoreError::NotFound)?;
            let range = range.unwrap_or(0..u64::MAX);
            let len = object.len() as u64;
            Ok(object[range.start.min(len) as usize..range.end.min(len) as usize].to_vec())
        })
    }

    fn delete(&self, key: &str) -> StoreFuture<()> {
        self.send(key, Vec::new(), |bucket, key, _| {
            bucket.objects.remove(&key);
            Ok(())
        })
    }

    fn list(&self, prefix: &str) -> StoreFuture<Vec<(String, u64)>> {
        self.send(prefix, Vec::new(), |bucket, prefix, _| {
            let listed = bucket.objects.iter().filter(|(key, _)| key.starts_with(&prefix));
            Ok(listed.map(|(key, bytes)| (key.clone(), bytes.len() as u64)).collect())
        })
    }
}

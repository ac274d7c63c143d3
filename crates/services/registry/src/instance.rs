//! One instance of the registry. It serves reads from its own state, and makes a write if it is the
//! leader or else forwards it.

use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{Method, Request, Response, StatusCode, header};
use headwater_host::Context;
use headwater_host::metrics_text::Kind;
use headwater_subjects::{Decision, Error, Registry};
use tokio::sync::{Mutex, Semaphore, watch};
use tokio::time::{Instant, timeout_at};

use crate::election;
use crate::failure::Failure;
use crate::machine::Leader;
use crate::store::Store;

/// How long a write waits for a leader. It covers the session timeout of a leader that was killed,
/// and a rebalance.
const LEADER_TIMEOUT: Duration = Duration::from_secs(20);
/// The pause before a write is forwarded again to a leader that did not respond.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// The maximum number of times that a request is forwarded to the registry's leader, which prevents
/// loops. Several hops may be needed, because the leader can change while a request is in flight.
const MAX_HOPS: usize = 3;
/// The HTTP header that is added to a request each time it is forwarded to another registry
/// instance.
const FORWARDED: &str = "x-forward";

/// The result of a registry write: executed by this instance, or forwarded to the leader.
pub(crate) enum WriteOutcome<T> {
    Local(T),
    /// The registry already had the requested state.
    Unchanged(T),
    /// The write was forwarded to the registry's leader, which returned this HTTP response.
    Forwarded(Response<Bytes>),
}

pub(crate) struct Instance {
    pub context: Context,
    store: Arc<RwLock<Option<Arc<Store>>>>,
    opening: Arc<Mutex<()>>,
    pub leader: Arc<OnceLock<watch::Receiver<Leader>>>,
    /// Limits how many threads parse and compare schemas at once, which also bounds their memory
    /// use.
    workers: Arc<Semaphore>,
}

impl Instance {
    pub(crate) fn new(context: Context) -> Self {
        let workers = Arc::new(Semaphore::new(
            std::thread::available_parallelism().map_or(2, |cores| cores.get().max(2)),
        ));
        let instance = Self {
            context,
            store: Arc::default(),
            opening: Arc::default(),
            leader: Arc::default(),
            workers,
        };

        let store = Arc::downgrade(&instance.store);
        let leader = Arc::downgrade(&instance.leader);
        instance.context.add_metrics(move |text| {
            let versions = store
                .upgrade()
                .and_then(|slot| current(&slot))
                .map_or(0, |store| store.snapshot().version_count());
            let is_leader = leader
                .upgrade()
                .is_some_and(|it| it.get().is_some_and(|leader| *leader.borrow() == Leader::This));
            text.single(
                "headwater_registry_versions",
                Kind::Gauge,
                "Versions of all subjects, soft-deleted ones included.",
                versions,
            );
            text.single(
                "headwater_registry_leader",
                Kind::Gauge,
                "Whether this instance is the leader.",
                is_leader,
            );
        });

        instance
    }

    pub(crate) async fn store(&self) -> Result<Arc<Store>, Failure> {
        if let Some(store) = current(&self.store) {
            return Ok(store);
        }
        // The store opens in its own task, so that a large topic is read only once even if the
        // request that began it times out.
        let (context, slot, opening) = (
            self.context.clone(),
            Arc::clone(&self.store),
            Arc::clone(&self.opening).lock_owned().await,
        );
        let open = tokio::spawn(async move {
            let _opening = opening;
            if let Some(store) = current(&slot) {
                return Ok(store);
            }
            let store = Arc::new(Store::open(&context).await?);
            *slot.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::clone(&store));
            Ok(store)
        });
        open.await.map_err(internal)?
    }

    /// Runs work that may parse schemas, away from the threads that serve connections.
    pub(crate) async fn compute<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let permit = Arc::clone(&self.workers).acquire_owned().await.map_err(internal)?;
        tokio::task::spawn_blocking(move || (work(), permit).0).await.map_err(internal)
    }

    /// Executes the registry write that `decide` computes. `decide` first runs on the local
    /// `state`, so a request that is rejected or changes nothing needs no leader.
    pub(crate) async fn write<T: Send + 'static>(
        &self,
        request: &Request<Bytes>,
        mut state: Arc<Registry>,
        decide: impl Fn(&Registry) -> Result<Decision<T>, Error> + Send + Sync + 'static,
    ) -> Result<WriteOutcome<T>, Failure> {
        let decide = Arc::new(decide);
        let decide_on = |state: &Arc<Registry>| {
            let decide = Arc::clone(&decide);
            let state = Arc::clone(state);
            self.compute(move || decide(&state))
        };

        let mut decision = decide_on(&state).await??;
        let store = self.store().await?;
        let deadline = Instant::now() + LEADER_TIMEOUT;
        while !decision.records.is_empty() {
            if let Some(response) = self.forward_unless_leader(request, deadline).await? {
                // Refresh the local state after a forwarded write, so that the caller's next read
                // from this instance sees it.
                store.refreshed().await;
                return Ok(WriteOutcome::Forwarded(response));
            }

            let lock = store.lock().await?;
            let latest = store.snapshot();
            if !Arc::ptr_eq(&latest, &state) {
                state = latest;
                decision = decide_on(&state).await??;
            }
            if decision.records.is_empty() || lock.append(decision.records.clone()).await? {
                break;
            }

            if Instant::now() >= deadline {
                return Err(Failure::timeout(
                    "Another instance keeps writing to the schemas topic. Do both use one \
                     schema.registry.group.id?",
                ));
            }
        }

        Ok(match decision.records.is_empty() {
            true => WriteOutcome::Unchanged(decision.response),
            false => WriteOutcome::Local(decision.response),
        })
    }

    /// Forwards a request to the leader registry instance and returns its response. Returns `None`
    /// if this instance is or becomes the leader.
    async fn forward_unless_leader(
        &self,
        request: &Request<Bytes>,
        deadline: Instant,
    ) -> Result<Option<Response<Bytes>>, Failure> {
        let mut leader = self.leader.get_or_init(|| election::start(&self.context)).clone();
        loop {
            let known = leader.borrow_and_update().clone();
            let (failure, next_try) = match known {
                Leader::This => return Ok(None),
                Leader::Electing => (Failure::unknown_leader(election::IN_PROGRESS), deadline),
                Leader::Unknown(reason) => (Failure::unknown_leader(&reason), deadline),
                Leader::Other(_)
                    if request.headers().get_all(FORWARDED).iter().count() >= MAX_HOPS =>
                {
                    (Failure::unknown_leader("the instances disagree on it"), deadline)
                }
                Leader::Other(url) => {
                    let replaced = replaced(leader.clone(), &url);
                    let peers = self.context.peers();
                    match peers.send_until_replaced(forwarded(request, &url)?, replaced).await {
                        Ok(response) => return Ok(Some(response)),
                        // Never retry a forwarded DELETE: the leader may have executed it, and
                        // repeating a DELETE of the latest version would delete another version.
                        Err(error) if request.method() == Method::DELETE => {
                            return Err(Failure::forwarding(&error));
                        }
                        Err(error) => {
                            (Failure::forwarding(&error), Instant::now() + RETRY_INTERVAL)
                        }
                    }
                }
            };

            let has_ended = matches!(timeout_at(next_try, leader.changed()).await, Ok(Err(_)));
            if has_ended || Instant::now() >= deadline {
                return Err(failure);
            }
        }
    }
}

/// Waits until an instance other than the one at `url` leads. An election alone is not enough,
/// because it may confirm the leader.
async fn replaced(mut leader: watch::Receiver<Leader>, url: &str) {
    let is_replaced = |leader: &Leader| match leader {
        Leader::This => true,
        Leader::Other(other) => other != url,
        Leader::Electing | Leader::Unknown(_) => false,
    };
    if leader.wait_for(is_replaced).await.is_err() {
        std::future::pending::<()>().await;
    }
}

fn current(slot: &RwLock<Option<Arc<Store>>>) -> Option<Arc<Store>> {
    slot.read().unwrap_or_else(PoisonError::into_inner).clone().filter(|store| !store.is_obsolete())
}

/// Copies an HTTP request, including the caller's credentials, for forwarding to the Schema
/// Registry's leader.
fn forwarded(request: &Request<Bytes>, leader: &str) -> Result<Request<Bytes>, Failure> {
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    let mut builder = Request::builder()
        .method(request.method())
        .uri(format!("{leader}{path}"))
        .header(FORWARDED, "true");
    for value in request.headers().get_all(FORWARDED) {
        builder = builder.header(FORWARDED, value);
    }
    for name in [header::AUTHORIZATION, header::ACCEPT, header::CONTENT_TYPE] {
        if let Some(value) = request.headers().get(&name) {
            builder = builder.header(name, value);
        }
    }
    builder.body(request.body().clone()).map_err(|error| {
        Failure::unknown_leader(&format!("its address {leader} is invalid: {error}"))
    })
}

fn internal(error: impl std::fmt::Display) -> Failure {
    tracing::error!(%error, "a request to the registry failed");
    Failure::http(
        StatusCode::INTERNAL_SERVER_ERROR,
        "Internal error. The services' log has the cause.",
    )
}

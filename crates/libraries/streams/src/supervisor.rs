//! Starts the async tasks that make up a Streams instance, and stops them in order. It runs on the
//! control thread, or on a pool's background thread.

use std::sync::Arc;

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::{Admin, ErrorCode, Runtime, Uuid};
use headwater_runtime::Listener;
use headwater_runtime::sync::{Either, oneshot, select2};
use headwater_topology::Topology;

use crate::config::{BadRecords, Config, with_client_id};
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::machine::member::Member;
use crate::query::server;
use crate::state::{State, Storage};
use crate::{global, heartbeat, housekeeping, thread};

/// How long the start waits for the broker to create a missing sink topic.
const AUTO_CREATE_TIMEOUT_MS: u32 = 10_000;
/// The brokers' default session timeout, which is also their default minimum.
const DEFAULT_SESSION_TIMEOUT_MS: u64 = 45_000;

/// A streams application instance that has passed its startup checks but is not running yet.
pub(crate) struct Prepared {
    pub(crate) instance: Arc<Instance>,
    listener: Option<Listener>,
}

/// Prepares an application instance for startup: validates its topics, opens the listener for
/// interactive queries, and opens the state directory unless `state` is given.
pub(crate) async fn prepare(
    runtime: Runtime,
    topology: Topology,
    config: Config,
    state: Option<State>,
) -> Result<Prepared> {
    let (listener, endpoint) = server::listen(&runtime, &config.queries).await?;

    let clients = &config.clients;
    let admin = clients.base.local_admin(
        &runtime,
        &with_client_id(&clients.admin, format!("{}-admin", config.client_id)),
    )?;
    let checked = async {
        check_topics(&runtime, &admin, &topology, &config).await?;
        set_standby_replicas(&admin, topology.application_id(), config.standby_replicas).await?;
        session_timeout_ms(&admin, topology.application_id()).await
    };
    let checked = checked.await;
    admin.close();
    let session_timeout_ms = checked?;

    let process_id = Uuid::from_random(runtime.random_u64(), runtime.random_u64());
    let state = match (state, &config.state_dir) {
        (Some(state), _) => state,
        (None, Some(path)) => {
            let has_stores = !topology.stores().is_empty() || !topology.global_stores().is_empty();
            let storage = match &config.placement {
                None => Storage::Own,
                Some(placement) if has_stores => Storage::Shared(&placement.pool.database),
                Some(_) => Storage::None,
            };
            State::on_disk(
                path,
                topology.application_id(),
                storage,
                config.block_cache_bytes,
                process_id,
            )?
        }
        (None, None) => State::in_memory(process_id),
    };

    let instance = Instance::new(runtime, topology, config, state, endpoint, session_timeout_ms);
    Ok(Prepared { instance: Arc::new(instance), listener })
}

async fn missing_topics(admin: &Admin, names: Vec<String>) -> Result<Vec<String>> {
    let mut missing = Vec::new();
    if names.is_empty() {
        return Ok(missing);
    }
    let unreachable =
        |error| Error::new(ErrorKind::Broker, format!("cannot reach the cluster: {error:#}"));
    for (name, described) in admin.describe_topics(&names).await.map_err(unreachable)? {
        match described {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => missing.push(name),
            Err(error) if !error.retriable() => {
                return Err(Error::from(error).context(format_args!("topic {name}")));
            }
            _ => {}
        }
    }
    Ok(missing)
}

/// Checks that the topology's topics exist. Sink topics are checked first, because the broker may
/// auto-create one that is also a source.
async fn check_topics(
    runtime: &Runtime,
    admin: &Admin,
    topology: &Topology,
    config: &Config,
) -> Result<()> {
    let subtopologies = topology.subtopologies();
    let internal = subtopologies
        .iter()
        .flat_map(|it| it.repartition_source_topics.iter().chain(&it.changelog_topics));
    let mut sinks = topology.written_topics().to_vec();
    internal.for_each(|topic| sinks.retain(|sink| *sink != topic.name));
    if let BadRecords::DeadLetter(topic) = &config.bad_records {
        sinks.push(topic.clone());
    }

    for topic in missing_topics(admin, sinks).await? {
        let overrides = [("max.block.ms".to_owned(), AUTO_CREATE_TIMEOUT_MS.to_string())].into();
        let producer = config.clients.base.local_producer(runtime, &overrides)?;
        if producer.partitions_for(&topic).await.is_err() {
            let message = format!(
                "the output topic {topic} does not exist, and the broker does not create it"
            );
            return Err(Error::new(ErrorKind::Topology, message));
        }
    }

    let globals = topology.global_stores().iter().filter_map(|spec| spec.changelog.as_ref());
    let mut sources: Vec<String> =
        subtopologies.iter().flat_map(|it| &it.source_topics).chain(globals).cloned().collect();
    sources.retain(|source| !topology.written_topics().contains(source));
    match &missing_topics(admin, sources).await?[..] {
        [] => Ok(()),
        [topic] => {
            Err(Error::new(ErrorKind::Topology, format!("the input topic {topic} does not exist")))
        }
        topics => Err(Error::new(
            ErrorKind::Topology,
            format!("the input topics {} do not exist", topics.join(", ")),
        )),
    }
}

/// Sets `streams.num.standby.replicas`, which in a streams group is a setting of the group instead
/// of its members.
async fn set_standby_replicas(admin: &Admin, group: &str, replicas: Option<u16>) -> Result<()> {
    let Some(replicas) = replicas else { return Ok(()) };
    let name = "streams.num.standby.replicas".to_owned();
    let change =
        AlterConfig { name, operation: AlterOperation::Set, value: Some(replicas.to_string()) };
    let changes = vec![(ConfigResource::new(ResourceType::Group, group), vec![change])];
    let failed = |error| {
        Error::from(error)
            .context(format_args!("cannot set streams.num.standby.replicas of group {group}"))
    };
    admin
        .incremental_alter_configs(changes, false)
        .await
        .into_iter()
        .try_for_each(|(_, result)| result.map_err(failed))
}

/// Reads the group's session timeout, which heartbeat responses do not include. Returns the default
/// if the application may not describe the group's settings.
async fn session_timeout_ms(admin: &Admin, group: &str) -> Result<u64> {
    const NAME: &str = "streams.session.timeout.ms";
    let wanted = (ConfigResource::new(ResourceType::Group, group), Some(vec![NAME.to_owned()]));
    let settings = match admin.describe_configs(vec![wanted], false, false).await.into_iter().next()
    {
        Some((_, Ok(settings))) => settings,
        Some((_, Err(error))) if error.retriable() => {
            return Err(
                Error::from(error).context(format_args!("cannot read {NAME} of group {group}"))
            );
        }
        _ => Vec::new(),
    };
    let value =
        settings.into_iter().find(|setting| setting.name == NAME).and_then(|setting| setting.value);
    Ok(value.and_then(|value| value.parse().ok()).unwrap_or(DEFAULT_SESSION_TIMEOUT_MS))
}

/// A guard that fails the streams instance if the async task holding it is dropped before
/// finishing, which happens when the library panics.
struct PanicGuard {
    instance: Option<Arc<Instance>>,
    name: &'static str,
}

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if let Some(instance) =
            self.instance.take().filter(|instance| !instance.status.get().has_ended())
        {
            instance
                .fail(Error::new(ErrorKind::Stopped, format!("{} ended unexpectedly", self.name)));
        }
    }
}

/// Spawns an async task of the Streams instance on the given core. An error in the task fails the
/// instance. The returned receiver completes when the task has ended.
fn spawn(
    instance: &Arc<Instance>,
    core: usize,
    name: &'static str,
    part: impl AsyncFnOnce(&Arc<Instance>) -> Result<()> + Send + 'static,
) -> oneshot::Receiver<()> {
    let (ended, has_ended) = oneshot::channel();
    let owned = Arc::clone(instance);
    instance.runtime.spawn_on(core, name, move |_| async move {
        let mut guard = PanicGuard { instance: Some(Arc::clone(&owned)), name };
        if let Either::First(Err(error)) =
            select2(part(&owned), owned.wait_for(|it| it.has_ended())).await
        {
            owned.fail(error);
        }
        guard.instance = None;
        let _ = ended.send(());
    });
    has_ended
}

/// Spawns an async task of the Streams instance on the core for background work, like [`spawn`],
/// and cancels it when the instance begins to stop.
fn spawn_background(
    instance: &Arc<Instance>,
    name: &'static str,
    part: impl AsyncFnOnce(&Instance) -> Result<()> + Send + 'static,
) -> oneshot::Receiver<()> {
    spawn(instance, instance.background_core(), name, async |instance| {
        match select2(instance.stopping(), part(instance)).await {
            Either::First(()) => Ok(()),
            Either::Second(outcome) => outcome,
        }
    })
}

/// Runs a streams instance's threads and background tasks until it has stopped. The caller then
/// closes the state stores and publishes the final status.
pub(crate) async fn run(Prepared { instance, listener }: Prepared) {
    let runtime = &instance.runtime;
    let mut parts = vec![
        spawn_background(&instance, "streams-global-tables", global::run),
        spawn_background(&instance, "streams-partition-counts", housekeeping::count_partitions),
        spawn_background(&instance, "streams-purge", housekeeping::purge_internal_topics),
        spawn_background(&instance, "streams-cleanup", housekeeping::clean_up_state),
    ];

    for index in 0..instance.config.threads {
        let member = async move |instance: &Arc<Instance>| heartbeat::run(instance, index).await;
        parts.push(spawn(&instance, runtime.control_core(), "streams-heartbeat", member));

        let thread = async move |instance: &Arc<Instance>| thread::run(instance, index).await;
        let thread_has_ended =
            spawn(&instance, instance.thread_core(index), "streams-thread", thread);
        parts.push(spawn(
            &instance,
            runtime.control_core(),
            "streams-leave",
            async move |instance| {
                let _ = thread_has_ended.await;
                instance.threads[index].update_member(Member::leave);
                Ok(())
            },
        ));
    }

    match listener {
        Some(listener) => {
            select2(instance.stopping(), server::accept(&instance, listener)).await;
        }
        None => instance.stopping().await,
    }

    let all_have_ended = async {
        for part in parts {
            let _ = part.await;
        }
    };
    if runtime.timeout(instance.config.close_timeout, all_have_ended).await.is_err() {
        let timeout_ms = instance.config.close_timeout.as_millis();
        let message = format!(
            "the application did not stop within close.timeout.ms ({timeout_ms}); its last work \
             may be uncommitted"
        );
        instance.fail(Error::new(ErrorKind::Unavailable, message));
    }
}

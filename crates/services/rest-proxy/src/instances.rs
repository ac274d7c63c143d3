//! The consumer instances of this server.

use std::collections::HashMap;
use std::sync::{Arc, Once, PoisonError};
use std::time::Duration;

use headwater_host::{Caller, Context};
use tokio::sync::{Mutex, OwnedMappedMutexGuard, OwnedMutexGuard};
use tokio::task::JoinSet;

use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;

const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// Identifies a consumer instance. It includes the principal, because the instance has its
/// creator's credentials and must be inaccessible to others.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct InstanceId {
    pub principal: String,
    pub group: String,
    pub name: String,
}

/// A shared consumer instance; `None` once it is closed.
type Slot = Arc<Mutex<Option<Instance>>>;
pub(crate) type LockedInstance = OwnedMappedMutexGuard<Option<Instance>, Instance>;

pub(crate) struct Instances {
    context: Context,
    slots: std::sync::Mutex<HashMap<InstanceId, Slot>>,
    expiry_task: Once,
}

fn not_found() -> Error {
    ErrorKind::InstanceNotFound.with("Consumer instance not found.")
}

impl Instances {
    pub(crate) fn new(context: Context) -> Instances {
        Instances { context, slots: std::sync::Mutex::default(), expiry_task: Once::new() }
    }

    fn slots(&self) -> std::sync::MutexGuard<'_, HashMap<InstanceId, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn insert(self: &Arc<Self>, id: InstanceId, instance: Instance) -> Result<()> {
        self.expiry_task.call_once(|| Arc::clone(self).spawn_expiry());
        let mut slots = self.slots();
        if slots.contains_key(&id) {
            return Err(ErrorKind::InstanceExists
                .with(format!("Group {} already has an instance named {}.", id.group, id.name)));
        }
        self.check_limits(&id.principal, &slots)?;
        slots.insert(id, Arc::new(Mutex::new(Some(instance))));
        Ok(())
    }

    fn check_limits(&self, principal: &str, slots: &HashMap<InstanceId, Slot>) -> Result<()> {
        let settings = self.context.settings();
        let limit = settings.size("max.consumer.instances");
        if slots.len() >= limit {
            return Err(ErrorKind::TooManyRequests.with(format!(
                "This server has {limit} consumer instances \
                 (headwater.rest.max.consumer.instances)."
            )));
        }

        let own = slots.keys().filter(|id| id.principal == principal).count();
        let share = match settings.is_null("max.consumer.instances.per.user") {
            true => (3 * (limit - (slots.len() - own))).div_ceil(4),
            false => settings.size("max.consumer.instances.per.user"),
        };
        if self.context.authenticates() && own >= share {
            return Err(ErrorKind::TooManyRequests.with(format!(
                "User:{principal} has {own} consumer instances \
                 (headwater.rest.max.consumer.instances.per.user)."
            )));
        }
        Ok(())
    }

    /// Locks a consumer instance for a request with the bearer token `token`, after all earlier
    /// requests.
    pub(crate) async fn lock(
        &self,
        id: &InstanceId,
        caller: &Caller,
        token: Option<&str>,
    ) -> Result<LockedInstance> {
        let slot = self.slots().get(id).cloned().ok_or_else(not_found)?;
        let mut instance = OwnedMutexGuard::try_map(slot.lock_owned().await, Option::as_mut)
            .map_err(|_| not_found())?;
        instance.begin_request(caller, token).await?;
        Ok(instance)
    }

    pub(crate) async fn remove(&self, id: &InstanceId) -> Result<Instance> {
        let slot = self.slots().remove(id).ok_or_else(not_found)?;
        slot.lock().await.take().ok_or_else(not_found)
    }

    fn spawn_expiry(self: Arc<Self>) {
        let timeout = self.context.settings().millis("consumer.instance.timeout.ms");
        self.context.clone().spawn("expire-consumers", move |stop| async move {
            while stop.run_until_cancelled(tokio::time::sleep(EXPIRY_INTERVAL)).await.is_some() {
                self.close_idle(timeout).await;
                self.drop_unauthenticated().await;
                self.unblock_rebalances().await;
            }
            self.close_idle(Duration::ZERO).await;
            Ok(())
        });
    }

    /// Drops the idle instances whose passwords have changed. They would repeat their logins until
    /// they expire, which the brokers report as a warning.
    async fn drop_unauthenticated(&self) {
        let slots = self.slots().clone();
        for (id, slot) in slots {
            let Ok(mut locked) = slot.try_lock() else { continue };
            if let Some(instance) = locked.as_mut()
                && instance.idle_time() >= EXPIRY_INTERVAL
                && instance.has_outdated_password().await
            {
                tracing::warn!(
                    group = id.group,
                    instance = id.name,
                    "closing a consumer instance whose password is no longer valid"
                );
                *locked = None;
                self.slots().retain(|_, other| !Arc::ptr_eq(other, &slot));
            }
        }
    }

    /// Lets rebalances continue without the instances whose clients seem to have crashed.
    async fn unblock_rebalances(&self) {
        let timeout = self.context.settings().millis("consumer.instance.rebalance.timeout.ms");
        let mut leaving = JoinSet::new();
        for (id, slot) in self.slots().iter() {
            let Ok(mut slot) = Arc::clone(slot).try_lock_owned() else { continue };
            if !slot.as_ref().is_some_and(|instance| instance.seems_abandoned(timeout)) {
                continue;
            }

            let InstanceId { group, name, .. } = id.clone();
            leaving.spawn(async move {
                let Some(instance) = slot.as_mut() else { return };
                match instance.leave_if_awaited().await {
                    Ok(false) => {}
                    Ok(true) => tracing::info!(
                        group,
                        instance = name,
                        "an idle consumer instance has left its group for a rebalance"
                    ),
                    Err(error) => tracing::warn!(
                        group,
                        instance = name,
                        error = error.message,
                        "an idle consumer instance has left its group without its last commit"
                    ),
                }
            });
        }
        leaving.join_all().await;
    }

    async fn close_idle(&self, timeout: Duration) {
        let mut closing = JoinSet::new();
        self.slots().retain(|id, slot| {
            let idle = slot
                .try_lock()
                .ok()
                .and_then(|mut slot| slot.take_if(|it| it.idle_time() >= timeout));
            let Some(instance) = idle else { return true };
            tracing::info!(
                group = id.group,
                instance = id.name,
                "closing an idle consumer instance"
            );
            closing.spawn(instance.close());
            false
        });
        for error in closing.join_all().await.into_iter().filter_map(Result::err) {
            tracing::warn!(
                error = error.message,
                "a consumer instance was closed without its last commit"
            );
        }
    }
}

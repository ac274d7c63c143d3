//! Makes the services' principal known to the brokers, so that an ALLOW on `*` covers the services'
//! state for no other one.

use std::time::Duration;

use headwater_base::config::protection::{
    PROFILE, REGISTER_SELF, REGISTRATION_COMPLETE, SECURED, SERVICE_REGISTRATIONS,
};
use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::{ErrorCode, Result};
use headwater_macros::boxed;
use tokio::time::sleep;

use crate::broker_settings::read_broker_settings;
use crate::context::Context;

/// How long other instances have to register theirs, after the last one of an earlier release has
/// gone. They may have another principal, as with a certificate for each machine.
const GRACE_PERIOD: Duration = Duration::from_secs(600);
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// The format level of the first release whose services register.
const FIRST_LEVEL: u32 = 5;

impl Context {
    /// Registers the services' principal, once for the host. A service calls this before it first
    /// opens its own topics.
    ///
    /// # Errors
    /// No broker responds. A refusal is logged instead, because the service may work without an
    /// entry.
    #[boxed(Send)]
    pub async fn register_principal(&self) -> Result<()> {
        let register = async || {
            if self.needs_registration().await? {
                match self.append(REGISTER_SELF.to_owned()).await {
                    Err(error) if error.retriable() => return Err(error),
                    Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => {
                        tracing::warn!(
                            "the brokers do not take this principal for the services'; if their topics \
                         are denied, append it to the cluster-wide {SERVICE_REGISTRATIONS}"
                        )
                    }
                    _ => {}
                }

                let context = self.clone();
                self.spawn("registration", async move |stop| {
                    stop.run_until_cancelled(context.complete_registration()).await;
                    Ok(())
                });
            }
            Ok(())
        };
        self.common.registration.get_or_try_init(register).await.copied()
    }

    /// Apache Kafka has no profile, and the secured one makes no exception for the services.
    async fn needs_registration(&self) -> Result<bool> {
        let admin = self.clients.admin()?;
        match read_broker_settings(&admin, [PROFILE, "authorizer.class.name"]).await {
            Ok([profile, authorizer]) => Ok(profile.is_some_and(|it| it.trim() != SECURED)
                && authorizer.is_some_and(|it| !it.trim().is_empty())),
            Err(error) if error.retriable() => Err(error),
            Err(error) => Ok(error.is(ErrorCode::ClusterAuthorizationFailed)),
        }
    }

    async fn complete_registration(&self) {
        complete(
            [RETRY_INTERVAL, GRACE_PERIOD],
            |entries| self.append(entries),
            || self.require_format_level(FIRST_LEVEL, None),
        )
        .await;
    }

    async fn append(&self, entries: String) -> Result<()> {
        let change = AlterConfig {
            name: SERVICE_REGISTRATIONS.to_owned(),
            operation: AlterOperation::Append,
            value: Some(entries),
        };
        let changes = vec![(ConfigResource::new(ResourceType::Broker, ""), vec![change])];

        let admin = self.clients.admin()?;
        let results =
            admin.run(async |admin| admin.incremental_alter_configs(changes, false).await);
        results.await?.swap_remove(0).1
    }
}

/// Renews the registration until all peers have been upgraded for the grace period, and then
/// completes the list. Brokers of an earlier release refuse the setting, so this also outlasts them.
async fn complete<A, P, E, F>(
    [retry_interval, grace_period]: [Duration; 2],
    append: impl Fn(String) -> A,
    check_peers: impl Fn() -> P,
) where
    A: Future<Output = std::result::Result<(), E>>,
    P: Future<Output = std::result::Result<(), F>>,
{
    loop {
        sleep(retry_interval).await;
        if append(REGISTER_SELF.to_owned()).await.is_err() {
            sleep(grace_period).await;
        } else if check_peers().await.is_ok() {
            sleep(grace_period).await;
            let entries = format!("{REGISTER_SELF},{REGISTRATION_COMPLETE}");
            if check_peers().await.is_ok() && append(entries).await.is_ok() {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::future::ready;
    use std::time::Instant;

    use super::*;

    #[tokio::test]
    async fn the_list_is_completed_a_grace_period_after_the_last_earlier_release() {
        const RETRY: Duration = Duration::from_millis(2);
        const GRACE: Duration = Duration::from_millis(30);
        const AT_ONCE: Duration = Duration::ZERO;

        // Each step has the expected call, the least time before it, and whether it succeeds.
        let steps = [
            // A broker of the earlier release refuses the setting.
            ("self", RETRY, false),
            // A worker of that release still runs.
            ("self", GRACE, true),
            ("peers", AT_ONCE, false),
            // One returns during the grace period.
            ("self", RETRY, true),
            ("peers", AT_ONCE, true),
            ("peers", GRACE, false),
            // The completion fails once.
            ("self", RETRY, true),
            ("peers", AT_ONCE, true),
            ("peers", GRACE, true),
            ("self,complete", AT_ONCE, false),
            ("self", RETRY, true),
            ("peers", AT_ONCE, true),
            ("peers", GRACE, true),
            ("self,complete", AT_ONCE, true),
        ];
        let (steps, last) = (RefCell::new(steps.iter()), RefCell::new(Instant::now()));
        let call = |name: &str| {
            let (expected, pause, succeeds) = steps.borrow_mut().next().expect("no further call");
            assert_eq!(name, *expected);
            assert!(last.replace(Instant::now()).elapsed() >= *pause, "{name} is early");
            ready(if *succeeds { Ok(()) } else { Err(()) })
        };

        complete([RETRY, GRACE], |entries| call(&entries), || call("peers")).await;
        assert_eq!(steps.borrow().len(), 0);
    }
}

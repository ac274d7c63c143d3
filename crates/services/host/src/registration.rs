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

    /// Brokers of an earlier release refuse the setting, so this goes on until they are upgraded.
    async fn complete_registration(&self) {
        loop {
            let are_all_upgraded =
                async || self.require_format_level(FIRST_LEVEL, None).await.is_ok();
            sleep(RETRY_INTERVAL).await;
            if self.append(REGISTER_SELF.to_owned()).await.is_err() {
                sleep(GRACE_PERIOD).await;
            } else if are_all_upgraded().await {
                sleep(GRACE_PERIOD).await;
                let entries = format!("{REGISTER_SELF},{REGISTRATION_COMPLETE}");
                if are_all_upgraded().await && self.append(entries).await.is_ok() {
                    return;
                }
            }
        }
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

//! The state for validating OAuth tokens, delegation tokens and Kerberos tickets.
//!
//! All settings come from the node's file, so dynamic configuration cannot make the node contact a
//! new address.

mod bearer;
mod delegation;
mod failures;
pub(crate) mod kerberos;
pub(crate) mod revocation;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_runtime::{Runtime, TaskHandle};

use crate::quorum::QuorumHandle;
pub(crate) use bearer::JwksError;
use bearer::Validator;
use delegation::DelegationTokens;
use kerberos::{KerberosError, TicketVerifiers};

pub(crate) struct Logins {
    /// The OAUTHBEARER validators, by listener name.
    pub(crate) validators: BTreeMap<String, Arc<Validator>>,
    /// Delegation token authentication; `None` unless `delegation.token.secret.key` is set.
    pub(crate) delegation_tokens: Option<DelegationTokens>,
    pub(crate) tickets: TicketVerifiers,
    pub(crate) failures: failures::AuthenticationFailures,
    pub(crate) revocations: revocation::Revocations,
}

impl Logins {
    /// Creates the node's authentication state. Signed tokens are rejected until [`Self::start`]
    /// has run.
    pub(crate) fn new(runtime: &Runtime, config: &NodeConfig) -> Result<Self, KerberosError> {
        let validators = config.listeners.bound.iter().filter_map(|listener| {
            let validation = config.logins(&listener.name)?.bearer.clone()?;
            Some((
                listener.name.clone(),
                Arc::new(Validator::new(listener.name.clone(), validation, config)),
            ))
        });
        let delegation_tokens = config.delegation_token_secret_key().map(DelegationTokens::new);

        Ok(Self {
            validators: validators.collect(),
            delegation_tokens,
            tickets: TicketVerifiers::load(runtime, config)?,
            failures: Default::default(),
            revocations: Default::default(),
        })
    }

    /// Fetches the identity providers' keys, and starts the tasks that refresh keys and remove
    /// expired tokens.
    ///
    /// # Errors
    /// If a listener's keys cannot be loaded.
    pub(crate) async fn start(
        &self,
        runtime: &Runtime,
        config: &NodeConfig,
        quorum: &QuorumHandle,
    ) -> Result<Vec<TaskHandle<()>>, JwksError> {
        for validator in self.validators.values() {
            validator.load(runtime).await?;
        }
        let follow = |it: &Arc<Validator>| {
            runtime.spawn_local("keys of tokens", Arc::clone(it).follow(runtime.clone()))
        };
        let mut tasks: Vec<_> = self.validators.values().map(follow).collect();
        if self.delegation_tokens.is_some() && config.roles.controller {
            let interval_ms = config.delegation_token_expiry_check_interval_ms();
            let removal = delegation::remove_expired(runtime.clone(), quorum.clone(), interval_ms);
            tasks.push(runtime.spawn_local("expiry of tokens", removal));
        }
        Ok(tasks)
    }
}

//! What a node keeps in order to check tokens: those of identity providers, and delegation tokens.
//!
//! All of it comes from the node's file. What is configured while it runs can name no address for it to ask.

mod bearer;
mod delegation;
mod failures;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_runtime::{Runtime, TaskHandle};

use crate::quorum::QuorumHandle;
use bearer::Validator;
use delegation::DelegationTokens;

pub(crate) struct Logins {
    /// By the names of the listeners with OAUTHBEARER.
    pub(crate) validators: BTreeMap<String, Arc<Validator>>,
    /// `None` without `delegation.token.secret.key`.
    pub(crate) delegation_tokens: Option<DelegationTokens>,
    pub(crate) failures: failures::AuthenticationFailures,
}

impl Logins {
    /// No signed token is taken before [`Self::start`].
    pub(crate) fn new(config: &NodeConfig) -> Self {
        let validators = config.listeners.bound.iter().filter_map(|listener| {
            let validation = config.logins(&listener.name)?.bearer.clone()?;
            Some((listener.name.clone(), Arc::new(Validator::new(listener.name.clone(), validation))))
        });
        let delegation_tokens = config.delegation_token_secret_key().map(DelegationTokens::new);
        Self { validators: validators.collect(), delegation_tokens, failures: Default::default() }
    }

    /// Fetches the keys of identity providers, and starts what keeps keys and tokens up to date.
    ///
    /// # Errors
    /// Which listener has no keys, and why.
    pub(crate) async fn start(
        &self,
        runtime: &Runtime,
        config: &NodeConfig,
        quorum: &QuorumHandle,
    ) -> Result<Vec<TaskHandle<()>>, String> {
        for (name, validator) in &self.validators {
            validator.load(runtime).await.map_err(|why| format!("listener {name}: {why}"))?;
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

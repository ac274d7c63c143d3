//! What a node has found out about its right to the object store.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use headwater_base::NodeId;
use headwater_runtime::Tick;
use headwater_runtime::sync::Permits;

use crate::error::RemoteError;

/// What a node may do in a store that is the cluster's.
#[derive(Clone)]
pub(crate) enum Standing {
    Owner,
    /// The data directory is a copy of the one at this path.
    Copy(String),
}

impl Standing {
    pub(crate) fn require_owner(self) -> Result<(), RemoteError> {
        match self {
            Self::Owner => Ok(()),
            Self::Copy(original) => Err(RemoteError::NotOwner(original)),
        }
    }
}

/// The state of the checks in `ownership.rs`.
pub(crate) struct Ownership {
    /// Lets one task at a time read and renew the claim.
    pub(crate) turn: Permits,
    pub(crate) state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    /// The start time and result of the last check. Tasks that were waiting reuse the result.
    pub(crate) last_check: Option<(Tick, Result<Standing, Arc<RemoteError>>)>,
    /// When this process last wrote its marker.
    pub(crate) renewed: Option<Tick>,
    /// The brokers that are known to use the same store.
    pub(crate) sharing: BTreeSet<NodeId>,
}

impl Ownership {
    pub(crate) fn new() -> Self {
        Self { turn: Permits::new(1), state: Mutex::default() }
    }
}

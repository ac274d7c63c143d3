//! Keeps what each session of this server is doing, for `pg_stat_activity`.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use headwater_postgres_port::system::Activity;
use jiff::Timestamp;
use pgwire::messages::response::TransactionStatus;

use super::startup::Identity;
use crate::mutex::lock;

/// Each session has a lock of its own, so that statements do not contend.
#[derive(Clone, Default)]
pub(super) struct Activities(Arc<Mutex<BTreeMap<(i32, i32), SharedActivity>>>);

type SharedActivity = Arc<Mutex<Activity>>;

/// Lists a session until it is dropped.
pub(super) struct OwnActivity {
    pub all: Activities,
    key: (i32, i32),
    own: SharedActivity,
}

impl Activities {
    pub(super) fn add(
        &self,
        key: (i32, i32),
        identity: &Identity,
        address: Option<SocketAddr>,
    ) -> OwnActivity {
        let own = Arc::new(Mutex::new(Activity {
            process_id: key.0,
            user: identity.user.clone(),
            database: identity.database.clone(),
            address,
            state: "idle",
            session_start_ms: Timestamp::now().as_millisecond(),
            state_change_ms: Timestamp::now().as_millisecond(),
            ..Activity::default()
        }));
        lock(&self.0).insert(key, Arc::clone(&own));
        OwnActivity { all: self.clone(), key, own }
    }

    pub(super) fn list(&self) -> Vec<Activity> {
        lock(&self.0).values().map(|activity| lock(activity).clone()).collect()
    }
}

impl OwnActivity {
    pub(super) fn begin_statement(&self, text: &str) {
        let (mut own, now_ms) = (lock(&self.own), Timestamp::now().as_millisecond());
        text.clone_into(&mut own.query);
        (own.state, own.query_start_ms, own.state_change_ms) = ("active", Some(now_ms), now_ms);
        own.transaction_start_ms.get_or_insert(now_ms);
    }

    pub(super) fn await_client(&self, status: TransactionStatus, application: &str) {
        let mut own = lock(&self.own);
        application.clone_into(&mut own.application);
        own.transaction_start_ms.take_if(|_| matches!(status, TransactionStatus::Idle));
        own.state_change_ms = Timestamp::now().as_millisecond();
        own.state = match status {
            TransactionStatus::Idle => "idle",
            TransactionStatus::Transaction => "idle in transaction",
            TransactionStatus::Error => "idle in transaction (aborted)",
        };
    }
}

impl Drop for OwnActivity {
    fn drop(&mut self) {
        lock(&self.all.0).remove(&self.key);
    }
}

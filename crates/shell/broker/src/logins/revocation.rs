//! Tells each connection when the password or delegation token of its client is revoked.
//!
//! One task follows the metadata, so that other changes of it wake no connection.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::Context;

use headwater_base::config::node::NodeConfig;
use headwater_metadata::Image;
use headwater_runtime::sync::{lock, oneshot};
use headwater_security::StoredCredential;

use crate::live_config::LiveConfig;
use crate::quorum::QuorumHandle;

/// The stored credentials of a node's open connections.
#[derive(Clone, Default)]
pub(crate) struct Revocations(Arc<Mutex<Watches>>);

#[derive(Default)]
struct Watches {
    next_id: u64,
    open: BTreeMap<u64, Watch>,
}

struct Watch {
    credential: StoredCredential,
    listener: Arc<str>,
    /// Dropping it tells the connection.
    _sender: oneshot::Sender<()>,
}

/// One connection's watch on its credential.
pub(crate) struct CredentialWatch {
    revocations: Revocations,
    id: u64,
    revoked: oneshot::Receiver<()>,
}

impl Watch {
    fn is_revoked(&self, image: &Image, config: &NodeConfig) -> bool {
        let logins = config.logins(&self.listener);
        self.credential.is_revoked(image, |user| logins.and_then(|it| it.password(user)).is_some())
    }
}

impl Revocations {
    /// Starts watching a peer's credential, which may have been revoked since it was checked.
    pub(crate) fn watch(
        &self,
        credential: StoredCredential,
        listener: Arc<str>,
        (quorum, config): (&QuorumHandle, &LiveConfig),
    ) -> CredentialWatch {
        let (_sender, revoked) = oneshot::channel();
        let watch = Watch { credential, listener, _sender };

        let mut watches = lock(&self.0);
        let id = watches.next_id;
        watches.next_id += 1;
        // Under the lock, either this check or the next pass of `follow` finds a revocation.
        if !watch.is_revoked(&quorum.image(), &config.current()) {
            watches.open.insert(id, watch);
        }

        CredentialWatch { revocations: self.clone(), id, revoked }
    }

    /// Ends the watches of revoked credentials, until the node stops. The live configuration has a
    /// change before its image is published.
    pub(crate) async fn follow(self, quorum: QuorumHandle, config: Arc<LiveConfig>) {
        let mut images = quorum.images();
        let mut seen = images.get_and_update();
        let mut first_unchecked = 0;

        while images.changed().await.is_ok() {
            let mut watches = lock(&self.0);
            let (image, config) = (quorum.image(), config.current());

            // The credential of a new watch may have come and gone between two equal images.
            let is_same = image.scram == seen.scram
                && image.tokens == seen.tokens
                && image.configs == seen.configs;
            let first = if is_same { first_unchecked } else { 0 };
            watches.open.extract_if(first.., |_, it| it.is_revoked(&image, &config)).for_each(drop);

            (seen, first_unchecked) = (image, watches.next_id);
        }
    }
}

impl CredentialWatch {
    /// Whether the credential is revoked. If not, the task is woken when it is.
    pub(crate) fn is_revoked(&mut self, cx: &mut Context<'_>) -> bool {
        Pin::new(&mut self.revoked).poll(cx).is_ready()
    }

    pub(crate) fn is_revoked_now(&mut self) -> bool {
        self.revoked.try_recv().is_some()
    }
}

impl Drop for CredentialWatch {
    fn drop(&mut self) {
        lock(&self.revocations.0).open.remove(&self.id);
    }
}

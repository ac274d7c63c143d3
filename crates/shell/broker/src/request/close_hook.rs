//! Lets a request register a callback that runs when its connection closes.

use std::fmt;
use std::sync::{Arc, OnceLock};

type OnClose = Box<dyn FnOnce() + Send + Sync>;

/// A callback for a connection's close. Clones share it, so it survives reauthentication and a move
/// to another core. It runs when the last clone is dropped.
#[derive(Clone, Debug, Default)]
pub struct CloseHook(Arc<OnceLock<Registered>>);

struct Registered {
    id: u64,
    on_close: Option<OnClose>,
}

impl CloseHook {
    /// Registers a callback that runs when the connection closes, and returns the connection's id.
    /// `make` creates both, and is called only the first time.
    pub fn register(&self, make: impl FnOnce() -> (u64, OnClose)) -> u64 {
        let register = || {
            let (id, on_close) = make();
            Registered { id, on_close: Some(on_close) }
        };
        self.0.get_or_init(register).id
    }
}

impl Drop for Registered {
    fn drop(&mut self) {
        if let Some(on_close) = self.on_close.take() {
            on_close();
        }
    }
}

impl fmt::Debug for Registered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Registered({})", self.id)
    }
}

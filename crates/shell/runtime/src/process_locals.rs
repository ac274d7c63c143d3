//! Values that exist once in each process, whether it is real or simulated.

use std::any::Any;
use std::sync::Arc;

/// At most one value of each type.
pub(crate) struct ProcessLocals(Vec<Arc<dyn Any + Send + Sync>>);

impl ProcessLocals {
    pub(crate) const fn new() -> Self {
        Self(Vec::new())
    }

    /// The value of type `T`, which the first call creates.
    pub(crate) fn get<T: Default + Send + Sync + 'static>(&mut self) -> Arc<T> {
        if let Some(value) = self.0.iter().find_map(|value| Arc::clone(value).downcast().ok()) {
            return value;
        }

        let value = Arc::<T>::default();
        self.0.push(Arc::clone(&value) as _);
        value
    }
}

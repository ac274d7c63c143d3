//! The public API of release 0.5.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_topology::Processor
fn Processor_drain<K, V, This: Processor<K, V>>(this: &mut This, a1: &mut ProcessorContext<'_, '_, This::Key, This::Value>) -> Result<(), headwater_topology::Error> { <This as Processor<K, V>>::drain(this, a1) }
const _: () = { struct Own<This>(*const This); impl<K, V, This: Processor<K, V>> Processor<K, V> for Own<This> where Self: Send + 'static { type Key = <This as Processor<K, V>>::Key; type Value = <This as Processor<K, V>>::Value; fn process(self: &mut Self, cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { loop {} } fn init(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } fn punctuate(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, _schedule: Schedule) -> Result<(), headwater_topology::Error> { loop {} } fn drain(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } fn flush(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } } };

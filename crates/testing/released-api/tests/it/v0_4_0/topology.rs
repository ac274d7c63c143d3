//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_topology::Processor
fn Processor_flush<K, V, This: Processor<K, V>>(this: &mut This, a1: &mut ProcessorContext<'_, '_, This::Key, This::Value>) -> Result<(), headwater_topology::Error> { <This as Processor<K, V>>::flush(this, a1) }
const _: () = { struct Own<This>(*const This); impl<K, V, This: Processor<K, V>> Processor<K, V> for Own<This> where Self: Send + 'static { type Key = <This as Processor<K, V>>::Key; type Value = <This as Processor<K, V>>::Value; fn process(self: &mut Self, cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, record: headwater_topology::Record<K, V>) -> Result<(), headwater_topology::Error> { loop {} } fn init(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } fn punctuate(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>, _schedule: Schedule) -> Result<(), headwater_topology::Error> { loop {} } fn flush(self: &mut Self, _cx: &mut ProcessorContext<'_, '_, Self::Key, Self::Value>) -> Result<(), headwater_topology::Error> { loop {} } } };

// headwater_topology::CommittedWarning
fn CommittedWarning_members(a: &CommittedWarning) { match a { CommittedWarning { code: b0, is_severe: b1, text: b2, time_ms: b3 } => { let _: *const String = b0; let _: *const bool = b1; let _: *const String = b2; let _: *const i64 = b3; } } }
fn CommittedWarning_shorten(text: &str) -> String { <CommittedWarning>::shorten(text) }
fn CommittedWarning_traits(a: Box<CommittedWarning>) -> Box<impl ?Sized + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_topology::InputLoss
fn InputLoss_members(a: &InputLoss) { match a { InputLoss::Truncated => {  } InputLoss::Deleted => {  } InputLoss::Compacted => {  } _ => {  } } }

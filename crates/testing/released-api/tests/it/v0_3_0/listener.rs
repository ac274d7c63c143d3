//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_listener::Backoff
fn Backoff_members(a: &headwater_listener::Backoff) { match a { headwater_listener::Backoff { .. } => {  } } }
fn Backoff_NONE() -> headwater_listener::Backoff { <headwater_listener::Backoff>::NONE }
const fn Backoff_fixed(delay: std::time::Duration, retries: u32) -> headwater_listener::Backoff { <headwater_listener::Backoff>::fixed(delay, retries) }
fn Backoff_exponential(initial: std::time::Duration, multiplier: f64, retries: u32) -> headwater_listener::Backoff { <headwater_listener::Backoff>::exponential(initial, multiplier, retries) }
const fn Backoff_max_delay(this: headwater_listener::Backoff, max_delay: std::time::Duration) -> headwater_listener::Backoff { <headwater_listener::Backoff>::max_delay(this, max_delay) }
fn Backoff_traits(a: Box<headwater_listener::Backoff>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq> { a }

// headwater_listener::Failure
fn Failure_members(a: &Failure) { match a { Failure { .. } => {  } } }
fn Failure_new(message: impl Into<String>) -> Failure { <Failure>::new(message) }
fn Failure_permanent(this: Failure) -> Failure { <Failure>::permanent(this) }
fn Failure_traits(a: Box<Failure>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Display + std::fmt::Debug> { a }
fn Failure_traits_2<E: std::error::Error + Send + Sync + 'static>(a: Box<Failure>) -> Box<impl ?Sized + From<E>> { a }

// headwater_listener::Message
fn Message_members<T>(a: &headwater_listener::Message<T>) { match a { headwater_listener::Message { value: b0, record: b1, attempt: b2, .. } => { let _: *const Option<T> = b0; let _: *const std::sync::Arc<ConsumerRecord> = b1; let _: *const u32 = b2; } } }
fn Message_delivery<T>(this: &headwater_listener::Message<T>) -> u32 { <headwater_listener::Message<T>>::delivery(this) }
fn Message_traits<T>(a: Box<headwater_listener::Message<T>>) -> Box<impl ?Sized + Send> where T: Send { a }
fn Message_traits_2<T>(a: Box<headwater_listener::Message<T>>) -> Box<impl ?Sized + Sync> where T: Sync { a }
fn Message_traits_3<T>(a: Box<headwater_listener::Message<T>>) -> Box<impl ?Sized + Unpin> where T: Unpin { a }
fn Message_traits_4<T: std::fmt::Debug>(a: Box<headwater_listener::Message<T>>) -> Box<impl ?Sized + std::fmt::Debug> { a }

// headwater_listener::Output
fn Output_into_records<This: Output>(this: This) -> Vec<headwater_client::Record> { <This as Output>::into_records(this) }
const _: () = { struct Own<This>(*const This); impl<This: Output> Output for Own<This> { fn into_records(self: Self) -> Vec<headwater_client::Record> { loop {} } } };
fn Output_dyn(_: &dyn Output) {  }
fn Output_traits(a: Box<()>) -> Box<impl ?Sized + Output> { a }
fn Output_traits_2(a: Box<headwater_client::Record>) -> Box<impl ?Sized + Output> { a }
fn Output_traits_3(a: Box<Vec<headwater_client::Record>>) -> Box<impl ?Sized + Output> { a }

// headwater_listener::Listener
fn Listener_members(a: &headwater_listener::Listener) { match a { headwater_listener::Listener { .. } => {  } } }
fn Listener_new<S: Into<String>>(bootstrap_servers: &str, group: &str, topics: impl IntoIterator<Item = S>) -> headwater_listener::Listener { <headwater_listener::Listener>::new::<S>(bootstrap_servers, group, topics) }
fn Listener_set(this: headwater_listener::Listener, name: &str, value: impl std::string::ToString) -> headwater_listener::Listener { <headwater_listener::Listener>::set(this, name, value) }
fn Listener_retry(this: headwater_listener::Listener, backoff: headwater_listener::Backoff) -> headwater_listener::Listener { <headwater_listener::Listener>::retry(this, backoff) }
fn Listener_retry_on<E: std::error::Error + 'static>(this: headwater_listener::Listener, backoff: headwater_listener::Backoff) -> headwater_listener::Listener { <headwater_listener::Listener>::retry_on::<E>(this, backoff) }
fn Listener_never_retry<E: std::error::Error + 'static>(this: headwater_listener::Listener) -> headwater_listener::Listener { <headwater_listener::Listener>::never_retry::<E>(this) }
fn Listener_retry_topics(this: headwater_listener::Listener, backoff: headwater_listener::Backoff) -> headwater_listener::Listener { <headwater_listener::Listener>::retry_topics(this, backoff) }
fn Listener_dead_letter_suffix(this: headwater_listener::Listener, suffix: &str) -> headwater_listener::Listener { <headwater_listener::Listener>::dead_letter_suffix(this, suffix) }
fn Listener_guarantee(this: headwater_listener::Listener, guarantee: Guarantee) -> headwater_listener::Listener { <headwater_listener::Listener>::guarantee(this, guarantee) }
fn Listener_parallel_keys(this: headwater_listener::Listener, calls: usize) -> headwater_listener::Listener { <headwater_listener::Listener>::parallel_keys(this, calls) }
fn Listener_start<T, D, F, Fut, O>(this: headwater_listener::Listener, format: D, handler: F) -> impl Future<Output = headwater_client::Result<headwater_listener::Running>> where T: Send + 'static, D: AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(headwater_listener::Message<T>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { <headwater_listener::Listener>::start::<T, D, F, Fut, O>(this, format, handler) }
fn Listener_start_is_send<T: Send + Sync, D: Send + Sync, F: Send + Sync, Fut: Send + Sync, O: Send + Sync>(this: headwater_listener::Listener, format: D, handler: F) where T: Send + 'static, D: AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(headwater_listener::Message<T>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { send(<headwater_listener::Listener>::start::<T, D, F, Fut, O>(this, format, handler)) }
fn Listener_start_batches<T, D, F, Fut, O>(this: headwater_listener::Listener, format: D, handler: F) -> impl Future<Output = headwater_client::Result<headwater_listener::Running>> where T: Send + 'static, D: AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Vec<headwater_listener::Message<T>>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { <headwater_listener::Listener>::start_batches::<T, D, F, Fut, O>(this, format, handler) }
fn Listener_start_batches_is_send<T: Send + Sync, D: Send + Sync, F: Send + Sync, Fut: Send + Sync, O: Send + Sync>(this: headwater_listener::Listener, format: D, handler: F) where T: Send + 'static, D: AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Vec<headwater_listener::Message<T>>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { send(<headwater_listener::Listener>::start_batches::<T, D, F, Fut, O>(this, format, handler)) }
fn Listener_traits(a: Box<headwater_listener::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_listener::Running
fn Running_members(a: &headwater_listener::Running) { match a { headwater_listener::Running { .. } => {  } } }
fn Running_until_signal(this: headwater_listener::Running) -> impl Future<Output = headwater_client::Result<()>> { <headwater_listener::Running>::until_signal(this) }
fn Running_until_signal_is_send(this: headwater_listener::Running) { send(<headwater_listener::Running>::until_signal(this)) }
fn Running_until_signal_is_sync(this: headwater_listener::Running) { sync(<headwater_listener::Running>::until_signal(this)) }
fn Running_until(this: headwater_listener::Running, stop: impl Future<Output = ()>) -> impl Future<Output = headwater_client::Result<()>> { <headwater_listener::Running>::until(this, stop) }
fn Running_until_is_send(this: headwater_listener::Running, stop: impl Future<Output = ()> + Send + Sync) { send(<headwater_listener::Running>::until(this, stop)) }
fn Running_until_is_sync(this: headwater_listener::Running, stop: impl Future<Output = ()> + Send + Sync) { sync(<headwater_listener::Running>::until(this, stop)) }
fn Running_shutdown(this: headwater_listener::Running) -> impl Future<Output = headwater_client::Result<()>> { <headwater_listener::Running>::shutdown(this) }
fn Running_shutdown_is_send(this: headwater_listener::Running) { send(<headwater_listener::Running>::shutdown(this)) }
fn Running_shutdown_is_sync(this: headwater_listener::Running) { sync(<headwater_listener::Running>::shutdown(this)) }
fn Running_traits(a: Box<headwater_listener::Running>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_listener::Guarantee
fn Guarantee_members(a: &Guarantee) { match a { Guarantee::AtMostOnce => {  } Guarantee::AtLeastOnce => {  } Guarantee::ExactlyOnce => {  } } }
fn Guarantee_traits(a: Box<Guarantee>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

//! The public API of `headwater_listener` at release ec0ba18. Written by the client's `tests/api/api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

fn send(_: impl Send) {}
fn sync(_: impl Sync) {}
fn unpin(_: impl Unpin) {}

use headwater_listener::Backoff;
use headwater_listener::Failure;
use headwater_listener::Message;
use headwater_listener::Output;
use headwater_listener::Listener;
use headwater_listener::Running;
use headwater_listener::Guarantee;

// headwater_listener::Backoff
fn Backoff_members(a: &Backoff) { match a { Backoff { .. } => {  } } }
fn Backoff_NONE() -> Backoff { <Backoff>::NONE }
const fn Backoff_fixed(delay: std::time::Duration, retries: u32) -> Backoff { <Backoff>::fixed(delay, retries) }
fn Backoff_exponential(initial: std::time::Duration, multiplier: f64, retries: u32) -> Backoff { <Backoff>::exponential(initial, multiplier, retries) }
const fn Backoff_max_delay(this: Backoff, max_delay: std::time::Duration) -> Backoff { <Backoff>::max_delay(this, max_delay) }
fn Backoff_traits(a: Box<Backoff>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq> { a }

// headwater_listener::Failure
fn Failure_members(a: &Failure) { match a { Failure { .. } => {  } } }
fn Failure_new(message: impl Into<String>) -> Failure { <Failure>::new(message) }
fn Failure_permanent(this: Failure) -> Failure { <Failure>::permanent(this) }
fn Failure_traits(a: Box<Failure>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Display + std::fmt::Debug> { a }
fn Failure_traits_2<E: std::error::Error + Send + Sync + 'static>(a: Box<Failure>) -> Box<impl ?Sized + From<E>> { a }

// headwater_listener::Message
fn Message_members<T>(a: &Message<T>) { match a { Message { value: b0, record: b1, attempt: b2, .. } => { let _: &Option<T> = b0; let _: &std::sync::Arc<headwater_client::shared::ConsumerRecord> = b1; let _: &u32 = b2; } } }
fn Message_delivery<T>(this: &Message<T>) -> u32 { <Message<T>>::delivery(this) }
fn Message_traits<T>(a: Box<Message<T>>) -> Box<impl ?Sized + Send> where T: Send { a }
fn Message_traits_2<T>(a: Box<Message<T>>) -> Box<impl ?Sized + Sync> where T: Sync { a }
fn Message_traits_3<T>(a: Box<Message<T>>) -> Box<impl ?Sized + Unpin> where T: Unpin { a }
fn Message_traits_4<T: std::fmt::Debug>(a: Box<Message<T>>) -> Box<impl ?Sized + std::fmt::Debug> { a }

// headwater_listener::Output
fn Output_into_records<This: Output>(this: This) -> Vec<headwater_client::Record> { <This as Output>::into_records(this) }
const _: () = { struct Own<This>(*const This); impl<This: Output> Output for Own<This> { fn into_records(self: Self) -> Vec<headwater_client::Record> { loop {} } } };
fn Output_dyn(_: &dyn Output) {  }
fn Output_traits(a: Box<()>) -> Box<impl ?Sized + Output> { a }
fn Output_traits_2(a: Box<headwater_client::Record>) -> Box<impl ?Sized + Output> { a }
fn Output_traits_3(a: Box<Vec<headwater_client::Record>>) -> Box<impl ?Sized + Output> { a }

// headwater_listener::Listener
fn Listener_members(a: &Listener) { match a { Listener { .. } => {  } } }
fn Listener_new<S: Into<String>>(bootstrap_servers: &str, group: &str, topics: impl IntoIterator<Item = S>) -> Listener { <Listener>::new::<S>(bootstrap_servers, group, topics) }
fn Listener_set(this: Listener, name: &str, value: impl std::string::ToString) -> Listener { <Listener>::set(this, name, value) }
fn Listener_retry(this: Listener, backoff: Backoff) -> Listener { <Listener>::retry(this, backoff) }
fn Listener_retry_on<E: std::error::Error + 'static>(this: Listener, backoff: Backoff) -> Listener { <Listener>::retry_on::<E>(this, backoff) }
fn Listener_never_retry<E: std::error::Error + 'static>(this: Listener) -> Listener { <Listener>::never_retry::<E>(this) }
fn Listener_retry_topics(this: Listener, backoff: Backoff) -> Listener { <Listener>::retry_topics(this, backoff) }
fn Listener_dead_letter_suffix(this: Listener, suffix: &str) -> Listener { <Listener>::dead_letter_suffix(this, suffix) }
fn Listener_guarantee(this: Listener, guarantee: Guarantee) -> Listener { <Listener>::guarantee(this, guarantee) }
fn Listener_parallel_keys(this: Listener, calls: usize) -> Listener { <Listener>::parallel_keys(this, calls) }
fn Listener_start<T, D, F, Fut, O>(this: Listener, format: D, handler: F) -> impl Future<Output = headwater_client::Result<Running>> where T: Send + 'static, D: headwater_client::typed::AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Message<T>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { <Listener>::start::<T, D, F, Fut, O>(this, format, handler) }
fn Listener_start_is_send<T: Send + Sync, D: Send + Sync, F: Send + Sync, Fut: Send + Sync, O: Send + Sync>(this: Listener, format: D, handler: F) where T: Send + 'static, D: headwater_client::typed::AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Message<T>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { send(<Listener>::start::<T, D, F, Fut, O>(this, format, handler)) }
fn Listener_start_batches<T, D, F, Fut, O>(this: Listener, format: D, handler: F) -> impl Future<Output = headwater_client::Result<Running>> where T: Send + 'static, D: headwater_client::typed::AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Vec<Message<T>>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { <Listener>::start_batches::<T, D, F, Fut, O>(this, format, handler) }
fn Listener_start_batches_is_send<T: Send + Sync, D: Send + Sync, F: Send + Sync, Fut: Send + Sync, O: Send + Sync>(this: Listener, format: D, handler: F) where T: Send + 'static, D: headwater_client::typed::AsyncDeserializer<T> + Send + Sync + 'static, F: Fn(Vec<Message<T>>) -> Fut + Send + Sync + 'static, Fut: Future<Output = Result<O, Failure>> + Send, O: Output { send(<Listener>::start_batches::<T, D, F, Fut, O>(this, format, handler)) }
fn Listener_traits(a: Box<Listener>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_listener::Running
fn Running_members(a: &Running) { match a { Running { .. } => {  } } }
fn Running_until_signal(this: Running) -> impl Future<Output = headwater_client::Result<()>> { <Running>::until_signal(this) }
fn Running_until_signal_is_send(this: Running) { send(<Running>::until_signal(this)) }
fn Running_until_signal_is_sync(this: Running) { sync(<Running>::until_signal(this)) }
fn Running_until(this: Running, stop: impl Future<Output = ()>) -> impl Future<Output = headwater_client::Result<()>> { <Running>::until(this, stop) }
fn Running_until_is_send(this: Running, stop: impl Future<Output = ()> + Send + Sync) { send(<Running>::until(this, stop)) }
fn Running_until_is_sync(this: Running, stop: impl Future<Output = ()> + Send + Sync) { sync(<Running>::until(this, stop)) }
fn Running_shutdown(this: Running) -> impl Future<Output = headwater_client::Result<()>> { <Running>::shutdown(this) }
fn Running_shutdown_is_send(this: Running) { send(<Running>::shutdown(this)) }
fn Running_shutdown_is_sync(this: Running) { sync(<Running>::shutdown(this)) }
fn Running_traits(a: Box<Running>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_listener::Guarantee
fn Guarantee_members(a: &Guarantee) { match a { Guarantee::AtMostOnce => {  } Guarantee::AtLeastOnce => {  } Guarantee::ExactlyOnce => {  } } }
fn Guarantee_traits(a: Box<Guarantee>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

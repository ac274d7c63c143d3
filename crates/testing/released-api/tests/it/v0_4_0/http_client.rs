//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_http_client::delivery::Delivery
fn Delivery_new<D: headwater_http_client::delivery::Destination>(destination: D, retries: Retries, reporter: &ReporterConfig, context: Context) -> headwater_http_client::delivery::Delivery<D> { <headwater_http_client::delivery::Delivery<D>>::new(destination, retries, reporter, context) }
fn Delivery_traits_4<D: headwater_http_client::delivery::Destination>(a: Box<headwater_http_client::delivery::Delivery<D>>) -> Box<impl ?Sized + SinkTask> { a }

// headwater_http_client::delivery::Destination
fn Destination_send<'life0, 'life1, 'async_trait, This: headwater_http_client::delivery::Destination>(this: &'life0 mut This, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where This: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { <This as headwater_http_client::delivery::Destination>::send(this, records) }
fn Destination_omits<This: headwater_http_client::delivery::Destination>(this: &This, a1: &SinkRecord) -> bool { <This as headwater_http_client::delivery::Destination>::omits(this, a1) }
fn Destination_reject<This: headwater_http_client::delivery::Destination>(this: &This, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { <This as headwater_http_client::delivery::Destination>::reject(this, index, record, error, put) }
fn Destination_supertraits<This: headwater_http_client::delivery::Destination>(a: This) -> impl Send { a }
const _: () = { struct Own<This>(*const This); impl<This: headwater_http_client::delivery::Destination> headwater_http_client::delivery::Destination for Own<This> where Self: Send { fn send<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn reject(self: &Self, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: headwater_http_client::delivery::Destination> headwater_http_client::delivery::Destination for Own<This> where Self: Send { fn send<'life0, 'life1, 'async_trait>(self: &'life0 mut Self, records: &'life1 [SinkRecord]) -> std::pin::Pin<Box<dyn Future<Output = Exchange> + Send + 'async_trait>> where Self: 'async_trait, 'life0: 'async_trait, 'life1: 'async_trait { loop {} } fn reject(self: &Self, index: usize, record: &SinkRecord, error: &ConnectError, put: &mut PutContext) -> headwater_connect_data::Result<()> { loop {} } fn omits(self: &Self, _record: &SinkRecord) -> bool { loop {} } } };
fn Destination_dyn(_: &dyn headwater_http_client::delivery::Destination) {  }

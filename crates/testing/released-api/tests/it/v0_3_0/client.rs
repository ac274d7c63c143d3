//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::Consumer
fn Consumer_passed_recreations(this: &Consumer) -> u64 { <Consumer>::passed_recreations(this) }
fn Consumer_poll_in_place(this: &Consumer, timeout: std::time::Duration, visit: impl FnMut(&str, i32, RecordViews<'_>)) -> impl Future<Output = headwater_client::Result<usize>> { <Consumer>::poll_in_place(this, timeout, visit) }

// headwater_client::consumer::RecordView
fn RecordView_members<'a>(a: &RecordView<'a>) { match a { RecordView { .. } => {  } } }
fn RecordView_offset<'a>(this: RecordView<'a>) -> i64 { <RecordView<'a>>::offset(this) }
fn RecordView_timestamp<'a>(this: RecordView<'a>) -> i64 { <RecordView<'a>>::timestamp(this) }
fn RecordView_key<'a>(this: RecordView<'a>) -> Option<&'a [u8]> { <RecordView<'a>>::key(this) }
fn RecordView_value<'a>(this: RecordView<'a>) -> Option<&'a [u8]> { <RecordView<'a>>::value(this) }
fn RecordView_headers<'a>(this: RecordView<'a>) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> { <RecordView<'a>>::headers(this) }
fn RecordView_headers_is_send<'a>(this: RecordView<'a>) { send(<RecordView<'a>>::headers(this)) }
fn RecordView_headers_is_sync<'a>(this: RecordView<'a>) { sync(<RecordView<'a>>::headers(this)) }
fn RecordView_headers_is_unpin<'a>(this: RecordView<'a>) { unpin(<RecordView<'a>>::headers(this)) }
fn RecordView_traits<'a>(a: Box<RecordView<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_client::consumer::RecordViews
fn RecordViews_members<'a>(a: &RecordViews<'a>) { match a { RecordViews { .. } => {  } } }
fn RecordViews_traits<'a>(a: Box<RecordViews<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Iterator<Item = RecordView<'a>>> { a }
fn RecordViews_traits_2(a: Box<RecordViews<'_>>) -> Box<impl ?Sized + std::iter::ExactSizeIterator> { a }

// headwater_client::producer::Transaction
fn Transaction_flush(this: &Transaction<'_>) -> impl Future<Output = ()> { <Transaction<'_>>::flush(this) }

// headwater_client::shared::SharedConsumer
fn SharedConsumer_passed_recreations(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<u64>> { <SharedConsumer>::passed_recreations(this) }
fn SharedConsumer_passed_recreations_is_send(this: &SharedConsumer) { send(<SharedConsumer>::passed_recreations(this)) }

//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connect_data::java::date_of
fn date_of(days: i64) -> (i64, i64, i64) { headwater_connect_data::java::date_of(days) }

// headwater_connect_data::java::days_of
fn days_of(year: i64, month: i64, day: i64) -> i64 { headwater_connect_data::java::days_of(year, month, day) }

// headwater_connect_data::java::FloatText
fn FloatText_members<T>(a: &FloatText<T>) { match a { FloatText(b0) => { let _: *const T = b0; } } }
fn FloatText_traits<T>(a: Box<FloatText<T>>) -> Box<impl ?Sized + Send> where T: Send { a }
fn FloatText_traits_2<T>(a: Box<FloatText<T>>) -> Box<impl ?Sized + Sync> where T: Sync { a }
fn FloatText_traits_3<T>(a: Box<FloatText<T>>) -> Box<impl ?Sized + Unpin> where T: Unpin { a }
fn FloatText_traits_4<T: Copy + Into<f64> + std::fmt::Debug + std::fmt::UpperExp>(a: Box<FloatText<T>>) -> Box<impl ?Sized + std::fmt::Display> { a }

// headwater_java::DateFormatError
fn DateFormatError_members(a: &DateFormatError) { match a { DateFormatError::UnknownLetter(b0) => { let _: *const char = b0; } DateFormatError::OffsetLength(b0) => { let _: *const usize = b0; } DateFormatError::UnclosedQuote => {  } } }
fn DateFormatError_traits(a: Box<DateFormatError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_connect_data::java::SimpleDateFormat
fn SimpleDateFormat_members(a: &SimpleDateFormat) { match a { SimpleDateFormat { .. } => {  } } }
fn SimpleDateFormat_new(pattern: &str) -> Result<SimpleDateFormat, DateFormatError> { <SimpleDateFormat>::new(pattern) }
fn SimpleDateFormat_constant(pattern: &'static str) -> SimpleDateFormat { <SimpleDateFormat>::constant(pattern) }
fn SimpleDateFormat_pattern<'this>(this: &'this SimpleDateFormat) -> (&'this str,) { let returned = (<SimpleDateFormat>::pattern(this),); returned }
fn SimpleDateFormat_format(this: &SimpleDateFormat, epoch_ms: i64) -> String { <SimpleDateFormat>::format(this, epoch_ms) }
fn SimpleDateFormat_format_in(this: &SimpleDateFormat, epoch_ms: i64, zone: &ZoneInfo<'_>) -> String { <SimpleDateFormat>::format_in(this, epoch_ms, zone) }
fn SimpleDateFormat_parse(this: &SimpleDateFormat, text: &str) -> Option<i64> { <SimpleDateFormat>::parse(this, text) }
fn SimpleDateFormat_traits(a: Box<SimpleDateFormat>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone> { a }

// headwater_java::ZoneInfo
fn ZoneInfo_members<'a>(a: &ZoneInfo<'a>) { match a { ZoneInfo { offset_s: b0, abbreviation: b1, full_name: b2 } => { let _: *const i64 = b0; let _: *const &'a str = b1; let _: *const &'a str = b2; } } }
fn ZoneInfo_traits<'a>(a: Box<ZoneInfo<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy> { a }

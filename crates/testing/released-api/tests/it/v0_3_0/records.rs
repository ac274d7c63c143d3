//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_records::Compression
fn Compression_members(a: &Compression) { match a { Compression { codec: b0, level: b1 } => { let _: *const Codec = b0; let _: *const Option<i32> = b1; } } }
fn Compression_of(codec: Codec) -> Compression { <Compression>::of(codec) }
fn Compression_compress_into(this: Compression, bytes: &[u8], out: &mut Vec<u8>) { <Compression>::compress_into(this, bytes, out) }
fn Compression_compress(this: Compression, bytes: &[u8]) -> Vec<u8> { <Compression>::compress(this, bytes) }
fn Compression_traits(a: Box<Compression>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::shared::Codec
fn Codec_members(a: &Codec) { match a { Codec::None => {  } Codec::Gzip => {  } Codec::Snappy => {  } Codec::Lz4 => {  } Codec::Zstd => {  } } }
fn Codec_ALL() -> [Codec; 5] { <Codec>::ALL }
fn Codec_id(this: Codec) -> u8 { <Codec>::id(this) }
fn Codec_from_id(id: u8) -> Option<Codec> { <Codec>::from_id(id) }
fn Codec_name(this: Codec) -> (&'static str,) { let returned = (<Codec>::name(this),); returned }
fn Codec_traits(a: Box<Codec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_client::producer::Header
fn Header_members<'a>(a: &headwater_client::producer::Header<'a>) { match a { headwater_client::producer::Header { key: b0, value: b1 } => { let _: *const &'a [u8] = b0; let _: *const Option<&'a [u8]> = b1; } } }
fn Header_traits<'a>(a: Box<headwater_client::producer::Header<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

//! Avro, JSON Schema and Protobuf serializers for the client, on any Confluent-compatible registry.
//!
//! | Type | Job |
//! | --- | --- |
//! | `AvroSerde`, `JsonSerde`, `ProtobufSerde` | formats of a typed topic, with the features `avro`, `json` and `protobuf` |
//! | [`RegistryClient`] | the REST API, with a bounded cache of schemas |
//! | [`RegistryClient::decode_from`], [`Encoder`] | between JSON and the records of any schema, without a Rust type |
//!
//! ```no_run
//! use headwater_serdes::{Frame, JsonOptions, Part, RegistryClient};
//!
//! # async fn print(value: &[u8]) -> headwater_serdes::Result<()> {
//! let registry = RegistryClient::new("http://localhost:9021/registry")?;
//! let decoded = registry.decode_from("orders", Part::Value, Frame::read(None, value)?, JsonOptions::default()).await?;
//! println!("{} {}", decoded.schema.format().as_str(), decoded.json);
//! # Ok(()) }
//! ```
//!
//! **Invariants.** All futures are `Send` and run on any executor, or on none with [`block_on`]:
//! requests are made on threads of their own. A record whose schema is cached needs no request.
//! Only the configured URLs are contacted, and no error contains a credential.
//!
//! This crate does not contact brokers. The three schema languages are implemented in
//! `headwater-schema`.

// This crate is a public library, so its API must be documented.
#![warn(missing_docs)]

mod blocking;
mod cache;
mod client;
mod dynamic;
mod error;
mod schema;
#[cfg(any(feature = "avro", feature = "json", feature = "protobuf"))]
mod typed;

pub use blocking::block_on;
pub use client::{
    Builder, JsonClient, Registration, RegistryClient, SubjectVersion, Version, topic_subject,
};
pub use dynamic::{Decoded, Encoder, IdPlacement, header_in, id_header};
pub use error::{Error, Result};
pub use headwater_base::config::SubjectNameStrategy;
pub use headwater_client::typed::{Headers, Part};
pub use headwater_schema::{
    AvroStyle, Frame, JsonOptions, RecordCodec, RecordError, SchemaId, SchemaType,
};
pub use schema::{Reference, ResolvedSchema, SchemaText};
#[cfg(feature = "avro")]
pub use typed::avro::AvroSerde;
#[cfg(feature = "json")]
pub use typed::json::JsonSerde;
#[cfg(feature = "protobuf")]
pub use typed::protobuf::ProtobufSerde;
#[cfg(any(feature = "avro", feature = "json", feature = "protobuf"))]
pub use typed::{SchemaSelection, Serde};

/// Compiles the code example in the Schema Registry documentation as a doctest.
#[cfg(all(doctest, feature = "avro"))]
#[doc = include_str!("../../../../docs/develop/registry.md")]
struct Page;

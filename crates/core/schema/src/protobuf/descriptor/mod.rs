//! `FileDescriptorProto` in base64, which some serializers send and request instead of text.
//!
//! The field numbers are those of `google/protobuf/descriptor.proto`. Of the custom options only
//! Confluent's `Meta` is converted, because the others cannot be read without their definitions.

mod decode;
mod encode;
mod options;
mod wire;

pub use decode::decode;
pub use encode::encode;

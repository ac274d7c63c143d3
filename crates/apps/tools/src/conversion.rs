//! Pluggable encoders and decoders of keys and values for the console producer and consumer. They
//! replace the Java classes that Kafka's tools load for this purpose.

use std::fmt::Debug;

use headwater_client::Record;
use headwater_client::config::Properties;
use headwater_client::typed::Part;

use crate::console::Thrown;

/// The inputs for creating an encoder or decoder.
pub struct Setup<'a> {
    /// The topic's name; empty for a consumer of several topics.
    pub topic: &'a str,
    /// The properties of the line reader or formatter.
    pub properties: &'a Properties,
    /// The properties of the Kafka client.
    pub client: &'a Properties,
}

pub trait Encode {
    /// Replaces the text of a record's key and value with their serialized bytes.
    fn encode(&self, line_number: u64, record: &mut Record) -> Result<(), Thrown>;
}

pub trait Decode: Debug {
    /// Decodes a record's key or value to text for printing. It is not called for keys if
    /// `key.deserializer` is set.
    fn decode(
        &self,
        topic: &str,
        part: Part,
        data: Option<&[u8]>,
        headers: &[(&[u8], Option<&[u8]>)],
    ) -> Result<String, Thrown>;
}

pub type Factory<'a, T> = &'a dyn Fn(&Setup<'_>) -> Result<Box<T>, Thrown>;

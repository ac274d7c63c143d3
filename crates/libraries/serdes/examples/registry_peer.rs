//! Our serializers as a peer of Confluent's in `conformance/services/registry`, whose `interop.py`
//! describes the commands.
#![allow(clippy::print_stdout)]

use std::error::Error;

use headwater_client::typed::Format;
use headwater_serdes::{AvroSerde, JsonSerde, ProtobufSerde, RegistryClient};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

#[derive(Serialize, Deserialize, prost::Message)]
struct First {
    #[prost(string, tag = "1")]
    carrier: String,
}

#[derive(Serialize, Deserialize, prost::Message)]
struct Evolved {
    #[prost(string, tag = "1")]
    carrier: String,
    #[prost(int32, tag = "2")]
    #[serde(default)]
    delay: i32,
}

#[derive(Serialize, Deserialize, prost::Message)]
struct Incompatible {
    #[prost(int32, tag = "1")]
    carrier: i32,
}

fn run<T>(client: &RegistryClient, command: &Value) -> Result<Value, Box<dyn Error>>
where
    T: Serialize + DeserializeOwned + prost::Message + Default + 'static,
{
    let text = |name| command[name].as_str().unwrap_or_default();
    let format: Box<dyn Format<T>> = match text("format") {
        "AVRO" => Box::new(AvroSerde::with_schema(client, text("schema"))?),
        "JSON" => Box::new(JsonSerde::with_schema(client, text("schema"))?),
        _ => Box::new(ProtobufSerde::with_schema(client, text("schema"), "Flight")?),
    };
    if command["row"].is_null() {
        let bytes = Vec::<u8>::deserialize(&command["bytes"])?;
        return Ok(json!({"row": format.deserialize(text("topic"), &bytes)?}));
    }
    Ok(json!({"bytes": format.serialize(text("topic"), &T::deserialize(&command["row"])?)?}))
}

fn main() -> Result<(), Box<dyn Error>> {
    let url = std::env::args().nth(1).ok_or("usage: registry_peer URL")?;
    for line in std::io::stdin().lines() {
        let (client, command): (_, Value) =
            (RegistryClient::new(&url)?, serde_json::from_str(&line?)?);
        let outcome = match command["version"].as_i64() {
            Some(1) => run::<First>(&client, &command),
            Some(2) => run::<Evolved>(&client, &command),
            _ => run::<Incompatible>(&client, &command),
        };
        println!("{}", outcome.unwrap_or_else(|error| json!({"error": error.to_string()})));
    }
    Ok(())
}

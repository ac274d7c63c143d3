//! Adapts schema registry serializers for use as the key and value formats of a streams
//! application's topics and state stores.

use headwater_client::typed::{self, AsyncDeserializer, AsyncSerializer};
use headwater_serdes::block_on;
use headwater_topology::{Field, Format, FormatError, Part};

/// Makes a serializer of [`headwater_serdes`] a [`Format`]. It blocks the stream thread while it
/// fetches or registers a schema.
#[derive(Clone, Debug)]
pub struct RegistryFormat<S>(pub S);

fn client_field(field: Field<'_>) -> typed::Field<'_> {
    let part = match field.part {
        Part::Key => typed::Part::Key,
        Part::Value => typed::Part::Value,
    };
    typed::Field::new(field.topic, part)
}

fn format_error(error: typed::FormatError) -> FormatError {
    match error {
        typed::FormatError::Unfit(unfit) => FormatError::Invalid(unfit.0),
        typed::FormatError::Failed(error) => FormatError::Unavailable(error.to_string()),
    }
}

impl<T, S: AsyncSerializer<T> + AsyncDeserializer<T> + Send + Sync + 'static> Format<T>
    for RegistryFormat<S>
{
    fn encode(&self, field: Field<'_>, value: &T, out: &mut Vec<u8>) -> Result<(), FormatError> {
        let mut headers = Vec::new();
        out.extend(
            block_on(self.0.encode(client_field(field), value, &mut headers))
                .map_err(format_error)?,
        );
        match headers.is_empty() {
            true => Ok(()),
            false => Err(FormatError::Invalid(
                "a topology needs the schema id in the payload, not in a header".to_owned(),
            )),
        }
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<T, FormatError> {
        block_on(self.0.decode(client_field(field), bytes, &field.headers.to_vec()))
            .map_err(format_error)
    }
}

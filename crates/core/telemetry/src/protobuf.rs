//! Walks the fields of a Protobuf message without allocating. Generated structs would take about a
//! hundred bytes of memory for each two bytes of a hostile message.

use headwater_records::varint::get_unsigned;

const MAX_VARINT_BYTES: usize = 10;

/// The message is truncated, or has an unknown wire type or invalid UTF-8.
#[derive(Debug)]
pub(crate) struct Malformed;

/// A field's value, by wire type.
#[derive(Clone, Copy)]
pub(crate) enum Field<'a> {
    Varint(u64),
    Fixed64([u8; 8]),
    Bytes(&'a [u8]),
    Fixed32,
}

/// The unread fields of a message.
pub(crate) struct Fields<'a>(pub(crate) &'a [u8]);

impl<'a> Fields<'a> {
    /// Reads the next field and its number.
    pub(crate) fn read(&mut self) -> Result<Option<(u64, Field<'a>)>, Malformed> {
        if self.0.is_empty() {
            return Ok(None);
        }

        let tag = self.varint()?;
        let field = match tag & 7 {
            0 => Field::Varint(self.varint()?),
            1 => Field::Fixed64(self.take(8)?.try_into().map_err(|_| Malformed)?),
            2 => {
                let length = usize::try_from(self.varint()?).map_err(|_| Malformed)?;
                Field::Bytes(self.take(length)?)
            }
            5 => self.take(4).map(|_| Field::Fixed32)?,
            _ => return Err(Malformed),
        };
        Ok(Some((tag >> 3, field)))
    }

    fn varint(&mut self) -> Result<u64, Malformed> {
        let (value, length) = get_unsigned(self.0, MAX_VARINT_BYTES).ok_or(Malformed)?;
        self.take(length).map(|_| value)
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        self.0.split_off(..length).ok_or(Malformed)
    }
}

/// Visits each embedded message at a path of field numbers.
pub(crate) fn visit<'a>(
    message: &'a [u8],
    path: &[u64],
    visitor: &mut dyn FnMut(&'a [u8]) -> Result<(), Malformed>,
) -> Result<(), Malformed> {
    let Some((wanted, rest)) = path.split_first() else { return visitor(message) };

    let mut fields = Fields(message);
    while let Some(field) = fields.read()? {
        if let (number, Field::Bytes(embedded)) = field
            && number == *wanted
        {
            visit(embedded, rest, visitor)?;
        }
    }
    Ok(())
}

pub(crate) fn text(bytes: &[u8]) -> Result<&str, Malformed> {
    std::str::from_utf8(bytes).map_err(|_| Malformed)
}

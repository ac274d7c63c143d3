//! Deserializes Avro binary data directly into a Rust type, guided by a precompiled [`Plan`] of its
//! schema.

use serde::de::value::BorrowedStrDeserializer;
use serde::de::{DeserializeOwned, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

use super::plan::{Plan, PlanMismatch, Planned, require};

#[inline]
pub(super) fn read<T: DeserializeOwned>(plan: &Plan, record: &[u8]) -> Planned<T> {
    let mut input = Input(record);
    let value = T::deserialize(Reader { plan, input: &mut input })?;
    require(input.0.is_empty()).map(|()| value)
}

struct Input<'de>(&'de [u8]);

impl<'de> Input<'de> {
    #[inline]
    fn long(&mut self) -> Planned<i64> {
        let mut bits = 0;
        for shift in (0..64).step_by(7) {
            let [byte] = self.array()?;
            bits |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return require(shift < 63 || byte < 2)
                    .map(|()| (bits >> 1) as i64 ^ -((bits & 1) as i64));
            }
        }
        Err(PlanMismatch)
    }

    /// Reads an Avro length, index or count. Returns `PlanMismatch` for a negative value, which
    /// Avro uses as the count of an array or map block that is prefixed with its byte size.
    #[inline]
    fn size(&mut self) -> Planned<usize> {
        usize::try_from(self.long()?).map_err(|_| PlanMismatch)
    }

    #[inline]
    fn array<const N: usize>(&mut self) -> Planned<[u8; N]> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or(PlanMismatch)?;
        self.0 = rest;
        Ok(*bytes)
    }

    #[inline]
    fn bytes(&mut self) -> Planned<&'de [u8]> {
        let length = self.size()?;
        self.0.split_off(..length).ok_or(PlanMismatch)
    }

    #[inline]
    fn text(&mut self) -> Planned<&'de str> {
        str::from_utf8(self.bytes()?).map_err(|_| PlanMismatch)
    }
}

struct Reader<'a, 'de> {
    plan: &'a Plan,
    input: &'a mut Input<'de>,
}

impl<'de> Reader<'_, 'de> {
    fn blocks<T>(
        self,
        plan: &Plan,
        visit: impl FnOnce(&mut Blocks<'_, 'de>) -> Planned<T>,
    ) -> Planned<T> {
        let mut blocks = Blocks { plan, remaining: self.input.size()?, input: self.input };
        let value = visit(&mut blocks)?;
        require(blocks.remaining == 0).map(|()| value)
    }
}

/// Generates `Deserializer` methods that each accept one `Plan` variant, and otherwise return
/// `PlanMismatch`.
macro_rules! typed {
    ($($($method:ident)|+, $plan:pat, |$reader:ident, $visitor:ident| $read:expr;)*) => {$(
        typed!(@each $($method)+; $plan, $reader, $visitor, $read);
    )*};
    (@each $($method:ident)+; $plan:pat, $reader:ident, $visitor:ident, $read:expr) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, $visitor: V) -> Planned<V::Value> {
            let $reader = self;
            let $plan = $reader.plan else { return Err(PlanMismatch) };
            $read
        }
    )+};
}

impl<'de> Deserializer<'de> for Reader<'_, 'de> {
    type Error = PlanMismatch;

    typed! {
        deserialize_bool, Plan::Boolean, |it, visitor| match it.input.array()? {
            [byte @ (0 | 1)] => visitor.visit_bool(byte == 1),
            _ => Err(PlanMismatch),
        };
        deserialize_i8 | deserialize_i16 | deserialize_i32 | deserialize_u8 | deserialize_u16, Plan::Int, |it, visitor|
            visitor.visit_i32(it.input.long()?.try_into().map_err(|_| PlanMismatch)?);
        deserialize_i64 | deserialize_u32, Plan::Long, |it, visitor| visitor.visit_i64(it.input.long()?);
        deserialize_f32, Plan::Float, |it, visitor| visitor.visit_f32(f32::from_le_bytes(it.input.array()?));
        deserialize_f64, Plan::Double, |it, visitor| visitor.visit_f64(f64::from_le_bytes(it.input.array()?));
        deserialize_bytes | deserialize_byte_buf, Plan::Bytes, |it, visitor| visitor.visit_borrowed_bytes(it.input.bytes()?);
        deserialize_str, Plan::String, |it, visitor| visitor.visit_borrowed_str(it.input.text()?);
        deserialize_string, Plan::String, |it, visitor| visitor.visit_string(it.input.text()?.to_owned());
        deserialize_seq, Plan::Array(plan), |it, visitor| it.blocks(plan, |blocks| visitor.visit_seq(blocks));
        deserialize_map, Plan::Map(plan), |it, visitor| it.blocks(plan, |blocks| visitor.visit_map(blocks));
        deserialize_option, Plan::Optional(null_index, plan), |it, visitor| match it.input.array()? {
            [byte] if byte == null_index * 2 => visitor.visit_none(),
            [0 | 2] => visitor.visit_some(Reader { plan, input: it.input }),
            _ => Err(PlanMismatch),
        };
    }

    #[inline]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Planned<V::Value> {
        let Plan::Record(record) = self.plan else { return Err(PlanMismatch) };
        require(record.has_names(names))?;
        let mut remaining = &record.fields[..];
        let value = visitor.visit_seq(Fields { remaining: &mut remaining, input: self.input })?;
        require(remaining.is_empty()).map(|()| value)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        names: &'static [&'static str],
        visitor: V,
    ) -> Planned<V::Value> {
        let Plan::Enum(symbols) = self.plan else { return Err(PlanMismatch) };
        let index = self.input.size()?;
        let name = names
            .get(index)
            .filter(|name| symbols.get(index).is_some_and(|symbol| symbol == *name));
        visitor.visit_enum(BorrowedStrDeserializer::new(name.ok_or(PlanMismatch)?))
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Planned<V::Value> {
        Err(PlanMismatch)
    }

    serde::forward_to_deserialize_any! {
        u64 char unit unit_struct newtype_struct tuple tuple_struct identifier ignored_any
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Deserializes the items of an Avro array or map, which are encoded as a sequence of blocks.
struct Blocks<'a, 'de> {
    plan: &'a Plan,
    input: &'a mut Input<'de>,
    /// The items left in the current Avro block; 0 after the last block.
    remaining: usize,
}

impl<'de> SeqAccess<'de> for Blocks<'_, 'de> {
    type Error = PlanMismatch;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Planned<Option<S::Value>> {
        if self.remaining == 0 { Ok(None) } else { self.next_value_seed(seed).map(Some) }
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        Some(self.remaining.min(self.input.0.len()))
    }
}

impl<'de> MapAccess<'de> for Blocks<'_, 'de> {
    type Error = PlanMismatch;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Planned<Option<S::Value>> {
        (self.remaining > 0)
            .then(|| seed.deserialize(Reader { plan: &Plan::String, input: self.input }))
            .transpose()
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Planned<S::Value> {
        let value = seed.deserialize(Reader { plan: self.plan, input: self.input })?;
        self.remaining = match self.remaining {
            0 => return Err(PlanMismatch),
            1 => self.input.size()?,
            more => more - 1,
        };
        Ok(value)
    }
}

struct Fields<'a, 'p, 'de> {
    remaining: &'a mut &'p [(String, Plan)],
    input: &'a mut Input<'de>,
}

impl<'de> SeqAccess<'de> for Fields<'_, '_, 'de> {
    type Error = PlanMismatch;

    #[inline(always)]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Planned<Option<S::Value>> {
        self.remaining
            .split_off_first()
            .map(|(_, plan)| seed.deserialize(Reader { plan, input: self.input }))
            .transpose()
    }
}

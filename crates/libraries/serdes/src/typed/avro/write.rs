//! A serde serializer that writes a Rust value as Avro binary, following a precomputed [`Plan`].

use headwater_schema::binary::avro::write_long;
use serde::ser::{Impossible, Serialize, SerializeMap, SerializeSeq, SerializeStruct, Serializer};

use super::plan::{Plan, PlanMismatch, Planned, require};

#[inline]
pub(super) fn write<T: Serialize + ?Sized>(plan: &Plan, value: &T, out: &mut Vec<u8>) -> Planned {
    value.serialize(Writer { plan, out })
}

#[inline]
pub(super) fn bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    write_long(out, bytes.len() as i64);
    out.extend_from_slice(bytes);
}

struct Writer<'a> {
    plan: &'a Plan,
    out: &'a mut Vec<u8>,
}

/// Generates `Serializer` methods for scalars, each of which requires one `Plan` variant.
macro_rules! scalars {
    ($($method:ident($value:ident: $kind:ty), $plan:ident, $out:ident => $write:expr;)*) => {$(
        #[inline]
        fn $method(self, $value: $kind) -> Planned {
            let $out = self.out;
            require(matches!(self.plan, Plan::$plan)).map(|()| $write)
        }
    )*};
}

macro_rules! declined {
    ($($method:ident($($argument:ty),*) -> $result:ty;)*) => {$(
        fn $method(self, $(_: $argument),*) -> Planned<$result> {
            Err(PlanMismatch)
        }
    )*};
}

type Never = Impossible<(), PlanMismatch>;

impl<'a> Serializer for Writer<'a> {
    type Ok = ();
    type Error = PlanMismatch;
    type SerializeSeq = Block<'a>;
    type SerializeMap = Block<'a>;
    type SerializeStruct = Fields<'a>;
    type SerializeTuple = Never;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeStructVariant = Never;

    scalars! {
        serialize_bool(value: bool), Boolean, out => out.push(value.into());
        serialize_i8(value: i8), Int, out => write_long(out, value.into());
        serialize_i16(value: i16), Int, out => write_long(out, value.into());
        serialize_i32(value: i32), Int, out => write_long(out, value.into());
        serialize_u8(value: u8), Int, out => write_long(out, value.into());
        serialize_u16(value: u16), Int, out => write_long(out, value.into());
        serialize_i64(value: i64), Long, out => write_long(out, value);
        serialize_u32(value: u32), Long, out => write_long(out, value.into());
        serialize_f32(value: f32), Float, out => out.extend_from_slice(&value.to_le_bytes());
        serialize_f64(value: f64), Double, out => out.extend_from_slice(&value.to_le_bytes());
        serialize_str(value: &str), String, out => bytes(out, value.as_bytes());
        serialize_bytes(value: &[u8]), Bytes, out => bytes(out, value);
    }

    declined! {
        serialize_u64(u64) -> ();
        serialize_char(char) -> ();
        serialize_unit() -> ();
        serialize_unit_struct(&'static str) -> ();
        serialize_tuple(usize) -> Never;
        serialize_tuple_struct(&'static str, usize) -> Never;
        serialize_tuple_variant(&'static str, u32, &'static str, usize) -> Never;
        serialize_struct_variant(&'static str, u32, &'static str, usize) -> Never;
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, _: &T) -> Planned {
        Err(PlanMismatch)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: &T,
    ) -> Planned {
        Err(PlanMismatch)
    }

    #[inline]
    fn serialize_none(self) -> Planned {
        let Plan::Optional(null_index, _) = self.plan else { return Err(PlanMismatch) };
        self.out.push(null_index * 2);
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Planned {
        let Plan::Optional(null_index, plan) = self.plan else { return Err(PlanMismatch) };
        self.out.push(2 - null_index * 2);
        write(plan, value, self.out)
    }

    #[inline]
    fn serialize_unit_variant(self, _: &'static str, index: u32, name: &'static str) -> Planned {
        let Plan::Enum(symbols) = self.plan else { return Err(PlanMismatch) };
        require(symbols.get(index as usize).is_some_and(|symbol| symbol == name))
            .map(|()| write_long(self.out, index.into()))
    }

    #[inline]
    fn serialize_seq(self, count: Option<usize>) -> Planned<Block<'a>> {
        let Plan::Array(plan) = self.plan else { return Err(PlanMismatch) };
        Block::begin(plan, self.out, count)
    }

    #[inline]
    fn serialize_map(self, count: Option<usize>) -> Planned<Block<'a>> {
        let Plan::Map(plan) = self.plan else { return Err(PlanMismatch) };
        Block::begin(plan, self.out, count)
    }

    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Planned<Fields<'a>> {
        let Plan::Record(record) = self.plan else { return Err(PlanMismatch) };
        Ok(Fields { remaining: &record.fields, out: self.out })
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Serializes all items of an Avro array or map as a single block.
struct Block<'a> {
    plan: &'a Plan,
    out: &'a mut Vec<u8>,
    remaining: usize,
}

impl<'a> Block<'a> {
    #[inline]
    fn begin(plan: &'a Plan, out: &'a mut Vec<u8>, count: Option<usize>) -> Planned<Self> {
        let remaining = count.ok_or(PlanMismatch)?;
        if remaining > 0 {
            write_long(out, remaining as i64);
        }
        Ok(Self { plan, out, remaining })
    }
}

impl SerializeSeq for Block<'_> {
    type Ok = ();
    type Error = PlanMismatch;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Planned {
        self.remaining = self.remaining.checked_sub(1).ok_or(PlanMismatch)?;
        write(self.plan, value, self.out)
    }

    #[inline]
    fn end(self) -> Planned {
        require(self.remaining == 0).map(|()| self.out.push(0))
    }
}

impl SerializeMap for Block<'_> {
    type Ok = ();
    type Error = PlanMismatch;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Planned {
        write(&Plan::String, key, self.out)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Planned {
        self.serialize_element(value)
    }

    fn end(self) -> Planned {
        SerializeSeq::end(self)
    }
}

struct Fields<'a> {
    remaining: &'a [(String, Plan)],
    out: &'a mut Vec<u8>,
}

impl SerializeStruct for Fields<'_> {
    type Ok = ();
    type Error = PlanMismatch;

    // Force inlining, so that the field name is a constant and comparing it takes only a few
    // instructions.
    #[inline(always)]
    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Planned {
        let (_, plan) = self
            .remaining
            .split_off_first()
            .filter(|(next, _)| name == next)
            .ok_or(PlanMismatch)?;
        write(plan, value, self.out)
    }

    #[inline]
    fn end(self) -> Planned {
        require(self.remaining.is_empty())
    }
}

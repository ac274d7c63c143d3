//! Avro's schema resolution: rewrites a record of the writer's schema as one of the reader's
//! schema.

use std::ops::Range;

use super::read::{Discard, Walker, walk_with};
use super::write::encode_absent;
use crate::avro::compatibility::reads;
use crate::avro::{AvroSchema, Field, Node, NodeId, Primitive, Record, Shape};
use crate::binary::avro::{write_bytes, write_long};
use crate::error::Quoted;
use crate::record::{Stop, Walked, check_length, stop, too_complex};

pub fn resolve(
    reader: &AvroSchema,
    writer: &AvroSchema,
    record: &[u8],
    out: &mut Vec<u8>,
) -> Walked {
    let start = out.len();
    let mut with_length = Vec::new();
    if writer.is_raw_bytes() {
        write_bytes(&mut with_length, record);
    }
    walk_with(
        writer,
        if writer.is_raw_bytes() { &with_length } else { record },
        Discard,
        |input| Resolver { reader, writer, input, start, out }.value(reader.root, writer.root),
    )?;
    if reader.is_raw_bytes() {
        let length_bytes = out[start..].iter().take_while(|byte| **byte >= 0x80).count() + 1;
        out.drain(start..start + length_bytes);
    }
    Ok(())
}

struct Resolver<'a, 'r> {
    reader: &'a AvroSchema,
    writer: &'a AvroSchema,
    input: &'a mut Walker<'r, Discard>,
    out: &'a mut Vec<u8>,
    /// Where the record starts in `out`.
    start: usize,
}

fn unreadable(reader: &Node, writer: &Node) -> Stop {
    stop(format_args!("the writer's {} cannot be read as {}", writer.describe(), reader.describe()))
}

/// Whether the reader's type matches the writer's, ignoring nested types.
fn matches(reader: &Node, writer: &Node) -> bool {
    let names_match = || match (&reader.naming, &writer.naming) {
        (Some(ours), Some(theirs)) => {
            ours.name.simple() == theirs.name.simple() || ours.aliases.contains(&theirs.name)
        }
        _ => true,
    };
    match (&reader.shape, &writer.shape) {
        (Shape::Primitive(ours), Shape::Primitive(theirs)) => reads(*ours, *theirs),
        (ours, theirs) => ours.type_name() == theirs.type_name() && names_match(),
    }
}

impl Resolver<'_, '_> {
    fn value(&mut self, reader_id: NodeId, writer_id: NodeId) -> Walked {
        self.input.reader.budget.descend().map_err(too_complex)?;

        let reader = &self.reader.nodes[reader_id];
        let writer = &self.writer.nodes[writer_id];
        match (&reader.shape, &writer.shape) {
            (_, Shape::Union(branches)) => {
                let branch = *self.input.reader.branch(branches)?;
                self.value(reader_id, branch)?;
            }
            (Shape::Union(branches), _) => {
                let nodes = || branches.iter().map(|id| &self.reader.nodes[*id]);
                let same = nodes().position(|node| {
                    node.branch_name() == writer.branch_name() && matches(node, writer)
                });
                let index = same.or_else(|| nodes().position(|node| matches(node, writer)));
                let index = index.ok_or_else(|| unreadable(reader, writer))?;
                self.long(index as i64);
                self.value(branches[index], writer_id)?;
            }
            // Resolve named types without comparing their names. As in Apache Avro's readers, names
            // matter only when selecting a union branch.
            (Shape::Record(ours), Shape::Record(theirs)) => self.record(ours, theirs)?,
            (Shape::Array(ours), Shape::Array(theirs)) => self.blocks(false, *ours, *theirs)?,
            (Shape::Map(ours), Shape::Map(theirs)) => self.blocks(true, *ours, *theirs)?,
            (Shape::Enum { symbols: known, default }, Shape::Enum { symbols, .. }) => {
                let symbol = self.input.reader.symbol(symbols)?;
                let position = |wanted: &String| known.iter().position(|it| it == wanted);
                let index = position(symbol).or_else(|| position(default.as_ref()?));
                let unknown = || {
                    stop(format_args!(
                        "the reader's {} has no symbol {}",
                        reader.describe(),
                        Quoted(symbol)
                    ))
                };
                self.long(index.ok_or_else(unknown)? as i64);
            }
            (Shape::Fixed(ours), Shape::Fixed(theirs)) if ours == theirs => {
                self.copy(|it| it.value(writer_id))?
            }
            (Shape::Primitive(ours), Shape::Primitive(theirs)) if reads(*ours, *theirs) => {
                self.primitive(*ours, *theirs, writer_id)?;
            }
            _ => return Err(unreadable(reader, writer)),
        }

        self.input.reader.budget.ascend();
        check_length(self.out.len() - self.start)
    }

    fn primitive(&mut self, reader: Primitive, writer: Primitive, writer_id: NodeId) -> Walked {
        use Primitive::{Double, Float, Int, Long};
        match (reader, writer) {
            (Float, Int | Long) => {
                self.out.extend((self.input.reader.long()? as f32).to_le_bytes())
            }
            (Double, Int | Long) => {
                self.out.extend((self.input.reader.long()? as f64).to_le_bytes())
            }
            (Double, Float) => self.out.extend(f64::from(self.input.reader.float()?).to_le_bytes()),
            (Primitive::String, _) => self.copy(|it| it.string().map(drop))?,
            _ => self.copy(|it| it.value(writer_id))?,
        }
        Ok(())
    }

    /// Converts a record's fields in the writer schema's order, then reorders them if the reader
    /// schema's order differs.
    fn record(&mut self, reader: &Record, writer: &Record) -> Walked {
        let start = self.out.len();
        let mut written: Vec<Option<Range<usize>>> = vec![None; reader.fields.len()];

        for field in &writer.fields {
            let by_alias = || {
                let is_renamed = |it: &Field| {
                    it.aliases.contains(&field.name) && writer.field(&it.name).is_none()
                };
                reader.fields.iter().position(is_renamed)
            };
            let before = self.out.len();
            let outcome = match reader.positions.get(&field.name).copied().or_else(by_alias) {
                Some(position) => self
                    .value(reader.fields[position].node, field.node)
                    .map(|()| written[position] = Some(before..self.out.len())),
                None => self.input.value(field.node),
            };
            outcome.map_err(|stop| stop.in_field(&field.name))?;
        }

        let mut end = start;
        let mut is_in_order = true;
        for (field, range) in reader.fields.iter().zip(&mut written) {
            let before = self.out.len();
            if range.is_none() {
                encode_absent(self.reader, field, self.out)?;
            }
            let range = range.get_or_insert(before..self.out.len());
            is_in_order &= range.start == end;
            end = range.end;
        }

        if !is_in_order || end != self.out.len() {
            let unordered_end = self.out.len();
            written.into_iter().flatten().for_each(|range| self.out.extend_from_within(range));
            self.out.drain(start..unordered_end);
        }
        Ok(())
    }

    fn blocks(&mut self, has_keys: bool, reader: NodeId, writer: NodeId) -> Walked {
        let mut index = 0_u64;
        loop {
            let count = self.input.reader.long()?;
            if count < 0 {
                // Skip the array or map block's size in bytes, which schema resolution changes.
                self.input.reader.long()?;
            }
            self.long(count.wrapping_abs());
            if count == 0 {
                return Ok(());
            }
            for _ in 0..count.unsigned_abs() {
                if has_keys {
                    self.copy(|it| it.string().map(drop))?;
                }
                self.value(reader, writer).map_err(|stop| stop.in_item(index))?;
                index += 1;
            }
        }
    }

    /// Copies the bytes that `read` consumes.
    fn copy(&mut self, read: impl FnOnce(&mut Walker<'_, Discard>) -> Walked) -> Walked {
        let before = self.input.reader.rest();
        read(self.input)?;
        self.out.extend_from_slice(&before[..before.len() - self.input.reader.rest().len()]);
        Ok(())
    }

    fn long(&mut self, number: i64) {
        write_long(self.out, number);
    }
}

//! Version 1 of `pgoutput`'s protocol, in which the server sends whole transactions in commit
//! order, one row in each message.

use headwater_connect_data::Result;

use super::reader::{Reader, malformed};
use super::{Cell, Lsn};

#[derive(Debug, PartialEq, Eq)]
pub enum Message<'a> {
    Begin {
        xid: u32,
        commit_time_us: i64,
    },
    Commit {
        end: Lsn,
    },
    /// The transaction was replicated from another server.
    Origin {
        name: &'a str,
        lsn: Lsn,
    },
    /// A table's definition. PostgreSQL sends it before the table's first change in a session, and
    /// again whenever the definition may have changed.
    Relation(Relation<'a>),
    /// A pgoutput message that announces a user-defined type. Its content is ignored, because the
    /// system catalog describes the type in more detail.
    Type,
    Row(RowChange<'a>),
    Truncate {
        relations: Vec<u32>,
    },
    /// A message written with `pg_logical_emit_message`.
    Logical {
        is_transactional: bool,
        prefix: &'a str,
        content: &'a [u8],
    },
}

/// An inserted, updated or deleted row. An insert has only the `new` values and a delete only the
/// `old` values. An update includes the `old` values if it changes a replica identity column, or if
/// the table has REPLICA IDENTITY FULL.
#[derive(Debug, PartialEq, Eq)]
pub struct RowChange<'a> {
    pub relation: u32,
    pub operation: RowOperation,
    pub old: Option<Vec<Cell<'a>>>,
    pub new: Option<Vec<Cell<'a>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowOperation {
    Insert,
    Update,
    Delete,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Relation<'a> {
    pub oid: u32,
    pub schema: &'a str,
    pub name: &'a str,
    /// `relreplident`: `d` for the primary key, `i` for an index, `f` for all columns, `n` for
    /// none.
    pub identity: u8,
    pub columns: Vec<RelationColumn<'a>>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct RelationColumn<'a> {
    pub is_in_identity: bool,
    pub name: &'a str,
    pub type_oid: u32,
    pub type_modifier: i32,
}

pub fn parse(payload: &[u8]) -> Result<Message<'_>> {
    let reader = &mut Reader::new(payload);

    Ok(match reader.u8()? {
        b'B' => {
            let (_commit, commit_time_us) = (reader.lsn()?, reader.time_us()?);
            Message::Begin { xid: reader.u32()?, commit_time_us }
        }
        b'C' => {
            let (_flags, _commit, end, _time) =
                (reader.u8()?, reader.lsn()?, reader.lsn()?, reader.time_us()?);
            Message::Commit { end }
        }
        b'O' => Message::Origin { lsn: reader.lsn()?, name: reader.c_string()? },
        b'R' => Message::Relation(relation(reader)?),
        b'Y' => Message::Type,
        b'I' => Message::Row(row_change(reader, RowOperation::Insert)?),
        b'U' => Message::Row(row_change(reader, RowOperation::Update)?),
        b'D' => Message::Row(row_change(reader, RowOperation::Delete)?),
        b'T' => {
            let (count, _options) = (reader.u32()?, reader.u8()?);
            Message::Truncate {
                relations: (0..count).map(|_| reader.u32()).collect::<Result<_>>()?,
            }
        }
        b'M' => {
            let (flags, _lsn, prefix, length) =
                (reader.u8()?, reader.lsn()?, reader.c_string()?, reader.u32()?);
            Message::Logical {
                is_transactional: flags & 1 != 0,
                prefix,
                content: reader.bytes(length)?,
            }
        }
        _ => return Err(malformed()),
    })
}

fn relation<'a>(reader: &mut Reader<'a>) -> Result<Relation<'a>> {
    let column = |reader: &mut Reader<'a>| {
        Ok(RelationColumn {
            is_in_identity: reader.u8()? & 1 != 0,
            name: reader.c_string()?,
            type_oid: reader.u32()?,
            type_modifier: reader.u32()?.cast_signed(),
        })
    };
    Ok(Relation {
        oid: reader.u32()?,
        schema: reader.c_string()?,
        name: reader.c_string()?,
        identity: reader.u8()?,
        columns: reader.list(column)?,
    })
}

fn row_change<'a>(reader: &mut Reader<'a>, operation: RowOperation) -> Result<RowChange<'a>> {
    let relation = reader.u32()?;
    let marker = reader.u8()?;
    let first = Some(tuple(reader)?);
    let (old, new) = match (operation, marker) {
        (RowOperation::Insert | RowOperation::Update, b'N') => (None, first),
        (RowOperation::Delete, b'K' | b'O') => (first, None),
        (RowOperation::Update, b'K' | b'O') if reader.u8()? == b'N' => {
            (first, Some(tuple(reader)?))
        }
        _ => return Err(malformed()),
    };
    Ok(RowChange { relation, operation, old, new })
}

fn tuple<'a>(reader: &mut Reader<'a>) -> Result<Vec<Cell<'a>>> {
    reader.list(|reader| match reader.u8()? {
        b'n' => Ok(Cell::Null),
        b'u' => Ok(Cell::Unchanged),
        b't' => reader.u32().and_then(|length| reader.text(length)).map(Cell::Text),
        _ => Err(malformed()),
    })
}

#[cfg(test)]
mod tests {
    use bytes::BufMut as _;
    use headwater_testkit::{Random, seeds};

    use super::super::EPOCH_US;
    use super::*;

    const TEXTS: [&str; 5] = ["", "a", "n", "Grüße 😀", "a longer\ttext"];

    fn c_string(random: &mut Random, bytes: &mut Vec<u8>) -> &'static str {
        let text = *random.pick(&TEXTS);
        bytes.extend(text.bytes().chain([0]));
        text
    }

    fn number(random: &mut Random, bytes: &mut Vec<u8>) -> u32 {
        let number = random.next_u64() as u32;
        bytes.put_u32(number);
        number
    }

    fn lsn(random: &mut Random, bytes: &mut Vec<u8>) -> Lsn {
        Lsn(u64::from(number(random, bytes)) << 32 | u64::from(number(random, bytes)))
    }

    fn cells(random: &mut Random, bytes: &mut Vec<u8>, marker: u8) -> Vec<Cell<'static>> {
        let mut cell = |_| {
            let text = Cell::Text(random.pick::<&str>(&TEXTS));
            *random.pick(&[Cell::Null, Cell::Unchanged, text, text])
        };
        let cells: Vec<_> = (0..usize::from(marker) % 7 + bytes.len() % 3).map(&mut cell).collect();
        bytes.push(marker);
        bytes.put_u16(cells.len() as u16);
        for cell in &cells {
            match cell {
                Cell::Null => bytes.push(b'n'),
                Cell::Unchanged => bytes.push(b'u'),
                Cell::Text(text) => {
                    bytes.push(b't');
                    bytes.put_u32(text.len() as u32);
                    bytes.extend(text.bytes());
                }
            }
        }
        cells
    }

    fn row(random: &mut Random, bytes: &mut Vec<u8>, operation: RowOperation) -> Message<'static> {
        let relation = number(random, bytes);
        let old_marker = *random.pick(b"KO");
        let has_old = operation == RowOperation::Delete
            || (operation == RowOperation::Update && random.one_in(2));
        let old = has_old.then(|| cells(random, bytes, old_marker));
        let new = (operation != RowOperation::Delete).then(|| cells(random, bytes, b'N'));
        Message::Row(RowChange { relation, operation, old, new })
    }

    fn table(random: &mut Random, bytes: &mut Vec<u8>) -> Message<'static> {
        let oid = number(random, bytes);
        let schema = c_string(random, bytes);
        let name = c_string(random, bytes);
        let identity = *random.pick(b"dnfi");
        let count = random.below(4) as u8;
        bytes.extend([identity, 0, count]);
        let column = |index: u8| {
            bytes.push(index % 2);
            RelationColumn {
                is_in_identity: index % 2 == 1,
                name: c_string(random, bytes),
                type_oid: number(random, bytes),
                type_modifier: number(random, bytes).cast_signed(),
            }
        };
        let columns = (0..count).map(column).collect();
        Message::Relation(Relation { oid, schema, name, identity, columns })
    }

    /// Generates a random `pgoutput` message, and its encoding according to PostgreSQL's protocol
    /// documentation.
    fn generate(random: &mut Random) -> (Message<'static>, Vec<u8>) {
        let mut written = vec![*random.pick(b"BCORIUDTM")];
        let bytes = &mut written;
        let message = match bytes[0] {
            b'B' => {
                lsn(random, bytes);
                bytes.put_i64(-7);
                Message::Begin { commit_time_us: EPOCH_US - 7, xid: number(random, bytes) }
            }
            b'C' => {
                bytes.push(0);
                Message::Commit { end: [(); 3].map(|()| lsn(random, bytes))[1] }
            }
            b'O' => Message::Origin { lsn: lsn(random, bytes), name: c_string(random, bytes) },
            b'R' => table(random, bytes),
            b'I' => row(random, bytes, RowOperation::Insert),
            b'U' => row(random, bytes, RowOperation::Update),
            b'D' => row(random, bytes, RowOperation::Delete),
            b'T' => {
                bytes.extend([0, 0, 0, 2, 3]);
                Message::Truncate { relations: vec![number(random, bytes), number(random, bytes)] }
            }
            _ => {
                let is_transactional = random.one_in(2);
                bytes.push(is_transactional.into());
                lsn(random, bytes);
                let prefix = c_string(random, bytes);
                bytes.extend([0, 0, 0, 2, 0xff, 0]);
                Message::Logical { is_transactional, prefix, content: &[0xff, 0] }
            }
        };

        (message, written)
    }

    #[test]
    fn messages_are_parsed_and_truncated_ones_are_errors() {
        for seed in seeds(1000) {
            let (message, bytes) = generate(&mut Random::new(seed));
            assert_eq!(parse(&bytes), Ok(message), "seed {seed}");
            for length in 0..bytes.len() {
                assert!(parse(&bytes[..length]).is_err(), "seed {seed}, {length} bytes");
            }
        }
    }

    #[test]
    fn damaged_messages_do_not_panic() {
        let mut errors = 0;
        for seed in seeds(5000) {
            let random = &mut Random::new(seed);
            let (_, mut bytes) = generate(random);
            let at = random.below(bytes.len());
            bytes[at] = *random.pick(&[0, 0x7f, 0xff, b't', b'N']);
            errors += u32::from(parse(&bytes).is_err());
        }
        assert!(errors > 0);
    }
}

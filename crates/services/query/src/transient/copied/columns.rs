//! Decodes a batch of a scan from the columns that its blocks keep. The first query that needs a
//! column decodes the records, and leaves that column for the others.

use bytes::Bytes;
use headwater_sql::{ColumnEncoder, CopiedRow, Decoded, InputDecoder};
use headwater_table_copy::{Batch, Block, ColumnId, Page, Result};

enum Contents {
    Columns(Vec<Bytes>),
    Records(Page),
}

fn contents<'a>(
    block: &Block,
    ids: &[ColumnId],
    encoder: impl FnOnce() -> Option<&'a ColumnEncoder<'a>>,
) -> Result<Contents> {
    if ids.is_empty() || !block.keeps_columns() {
        return block.records().map(Contents::Records);
    }

    let kept = ids.iter().map_while(|id| block.column(*id).transpose());
    let kept = kept.collect::<Result<Vec<_>>>()?;
    if kept.len() == ids.len() {
        return Ok(Contents::Columns(kept));
    }

    let records = block.records()?;
    let encoded = encoder().and_then(|it| it.encode(&Vec::from_iter(records.iter())));
    let Some(chunks) = encoded else { return Ok(Contents::Records(records)) };
    ids.iter().zip(&chunks).for_each(|(id, chunk)| block.keep_column(*id, chunk));
    Ok(Contents::Columns(chunks.into_iter().map(Bytes::from).collect()))
}

/// `ids` are those of the decoder's columns, if it has any.
pub(super) fn decode(decoder: &InputDecoder, ids: &[ColumnId], batch: &Batch) -> Result<Decoded> {
    // Without an encoder the query reads the records, and reports what is wrong.
    let encoder = std::cell::LazyCell::new(|| decoder.columns()?.encoder().ok());
    let blocks = batch.blocks.iter().map(|block| contents(block, ids, || encoder.as_ref()));
    let blocks = blocks.collect::<Result<Vec<_>>>()?;

    let chunks = Vec::from_iter(blocks.iter().map(|contents| match contents {
        Contents::Columns(chunks) => chunks.iter().map(|chunk| &chunk[..]).collect(),
        Contents::Records(_) => Vec::new(),
    }));
    Ok(decoder.decode_copied(batch.rows.iter().map(|&(block, row)| match &blocks[block] {
        Contents::Columns(_) => CopiedRow::Columns(&chunks[block], row),
        Contents::Records(records) => CopiedRow::Record(records.get(row)),
    })))
}

//! Decodes the batches of a scan from the columns that their segments keep. The first query that
//! needs a column decodes the records, and leaves that column for the others.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use headwater_sql::{CopiedColumns, CopiedRows, Decoded, InputDecoder};
use headwater_table_copy::{Batch, ColumnId, Records, Result, Segment};

use crate::mutex::lock;

enum Contents {
    Columns(CopiedColumns),
    Records(Records),
}

/// A segment of a small run spans many batches, which read it only once.
struct SharedSegment {
    segment: Segment,
    contents: Mutex<Option<Arc<Contents>>>,
}

struct Reading {
    decoder: Arc<InputDecoder>,
    /// Those of the decoder's columns, if it has any.
    ids: Vec<ColumnId>,
}

impl Reading {
    fn read(&self, segment: &Segment) -> Result<Contents> {
        let Some(columns) = self.decoder.columns().filter(|_| segment.keeps_columns()) else {
            return segment.records().map(Contents::Records);
        };

        let kept = self.ids.iter().map_while(|id| segment.column(*id).transpose());
        let kept = kept.collect::<Result<Vec<_>>>()?;
        if kept.len() == self.ids.len() {
            return Ok(Contents::Columns(CopiedColumns::new(kept)));
        }

        // Without chunks the query reads the records, and reports what is wrong.
        let records = segment.records()?;
        let encoded = columns.encoder().ok().and_then(|it| it.encode(records.iter()));
        let Some(chunks) = encoded else { return Ok(Contents::Records(records)) };
        self.ids.iter().zip(&chunks).for_each(|(id, chunk)| segment.keep_column(*id, chunk));
        Ok(Contents::Columns(CopiedColumns::new(chunks)))
    }

    fn decode(
        &self,
        segments: &[Arc<SharedSegment>],
        rows: Vec<(usize, Range<usize>)>,
    ) -> Result<Decoded> {
        let contents = segments.iter().map(|shared| match &mut *lock(&shared.contents) {
            Some(contents) => Ok(Arc::clone(contents)),
            none => Ok(Arc::clone(none.insert(self.read(&shared.segment)?.into()))),
        });
        let contents = contents.collect::<Result<Vec<_>>>()?;

        let parts = rows.into_iter().flat_map(|(segment, rows)| {
            let contents = &*contents[segment];
            let step = if let Contents::Columns(_) = contents { rows.len() } else { 1 };
            rows.step_by(step).map(move |start| match contents {
                Contents::Columns(columns) => CopiedRows::Columns(columns, start..start + step),
                Contents::Records(records) => CopiedRows::Record(records.get(start)),
            })
        });
        Ok(self.decoder.decode_copied(parts))
    }
}

pub(super) struct BatchDecoder {
    reading: Arc<Reading>,
    /// The latest segment of each run.
    latest: Vec<Arc<SharedSegment>>,
}

impl BatchDecoder {
    pub(super) fn new(decoder: Arc<InputDecoder>) -> BatchDecoder {
        let ids = decoder.columns().map(|it| it.ids()).unwrap_or_default();
        BatchDecoder { reading: Arc::new(Reading { decoder, ids }), latest: Vec::new() }
    }

    fn shared(&mut self, segment: Segment) -> Arc<SharedSegment> {
        if let Some(known) = self.latest.iter().find(|it| it.segment.id == segment.id) {
            return Arc::clone(known);
        }
        self.latest.retain(|it| it.segment.id.0 != segment.id.0);
        let shared = Arc::new(SharedSegment { segment, contents: Mutex::default() });
        self.latest.push(Arc::clone(&shared));
        shared
    }

    /// The work on the next batch, which any thread can do.
    pub(super) fn job(&mut self, batch: Batch) -> impl FnOnce() -> Result<Decoded> + use<> {
        let segments = Vec::from_iter(batch.segments.into_iter().map(|it| self.shared(it)));
        let reading = Arc::clone(&self.reading);
        move || reading.decode(&segments, batch.rows)
    }
}

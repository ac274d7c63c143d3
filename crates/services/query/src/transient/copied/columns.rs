//! Decodes the batches of a scan from the columns that their segments keep. The first query
//! decodes the records, and leaves their columns for the others.

use std::ops::Range;
use std::sync::{Arc, Mutex};

use headwater_sql::{ColumnEncoder, CopiedColumns, CopiedRows, Decoded, InputDecoder};
use headwater_table_copy::{Batch, Records, Result, Segment};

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
    /// Empty if the query needs records.
    encoders: Vec<ColumnEncoder>,
}

impl Reading {
    fn read(&self, segment: &Segment) -> Result<Contents> {
        let encoders = if segment.keeps_columns() { &self.encoders[..] } else { &[] };
        for ColumnEncoder { ids, used, .. } in encoders {
            let kept = used.iter().map_while(|index| segment.column(ids[*index]).transpose());
            let kept = kept.collect::<Result<Vec<_>>>()?;
            if kept.len() == used.len() {
                return Ok(Contents::Columns(CopiedColumns::new(kept)));
            }
        }

        let records = segment.records()?;
        for encoder @ ColumnEncoder { ids, used, .. } in encoders {
            // Columns that the query does not use are converted only in order to be kept.
            if (ids.len() <= used.len() + 1 || segment.has_room_for(ids))
                && let Some(mut chunks) = encoder.encode(records.iter())
            {
                ids.iter().zip(&chunks).for_each(|(id, chunk)| segment.keep_column(*id, chunk));
                let used = used.iter().map(|index| std::mem::take(&mut chunks[*index]));
                return Ok(Contents::Columns(CopiedColumns::new(used.collect())));
            }
        }
        // Without chunks the query reads the records, and reports what is wrong.
        Ok(Contents::Records(records))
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
        let encoders = decoder.columns().map(|it| it.encoders()).unwrap_or_default();
        BatchDecoder { reading: Arc::new(Reading { decoder, encoders }), latest: Vec::new() }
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

//! Limits the memory of converted records. A schema's defaults can make a record far larger than
//! its JSON, so the host's limits on request bodies do not bound it.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::{ErrorKind, Result};

/// How many bytes larger than its body the records of one request may be.
const MAX_PER_REQUEST: usize = 64 << 20;
/// The sum of these bytes for all requests in progress.
const MAX_TOTAL: usize = 256 << 20;

/// The memory that all requests share for records that outgrow their bodies.
#[derive(Clone)]
pub(crate) struct Expansion(Arc<Semaphore>);

impl Default for Expansion {
    fn default() -> Expansion {
        Expansion(Arc::new(Semaphore::new(MAX_TOTAL)))
    }
}

impl Expansion {
    pub(crate) fn for_body(&self, body: &[u8]) -> EncodedBytes {
        let reserved = Arc::clone(&self.0).try_acquire_many_owned(0).expect("it is never closed");
        EncodedBytes { body_bytes: body.len(), bytes: 0, reserved }
    }
}

/// The size of one request's converted records. Keep it until they are written.
pub(crate) struct EncodedBytes {
    body_bytes: usize,
    bytes: usize,
    reserved: OwnedSemaphorePermit,
}

impl EncodedBytes {
    pub(crate) fn add(&mut self, record: &headwater_client::Record) -> Result<()> {
        self.bytes += record.key.iter().chain(&record.value).map(Vec::len).sum::<usize>();
        let expansion = self.bytes.saturating_sub(self.body_bytes);
        if expansion > MAX_PER_REQUEST {
            return Err(ErrorKind::TooLarge.with(format!(
                "The encoded records are more than {} MiB larger than the request. None was \
                 written.",
                MAX_PER_REQUEST >> 20
            )));
        }

        // Refuse instead of waiting, because requests that hold a part would wait for each other.
        let missing = (expansion - self.reserved.num_permits()) as u32;
        let more = Arc::clone(self.reserved.semaphore()).try_acquire_many_owned(missing);
        self.reserved.merge(more.map_err(|_| {
            ErrorKind::TooManyRequests
                .with("Other requests use the memory for encoded records. None was written.")
        })?);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::Record;

    use super::*;

    #[test]
    fn concurrent_requests_share_one_limit() {
        let expansion = Expansion::default();
        let record = Record { value: Some(vec![0; MAX_PER_REQUEST]), ..Record::default() };
        let begin = |body: &[u8]| {
            let mut encoded = expansion.for_body(body);
            encoded.add(&record).map(|()| encoded).map_err(|error| error.kind)
        };

        let mut open = Vec::from_iter((0..MAX_TOTAL / MAX_PER_REQUEST).map(|_| begin(b"")));
        assert!(open.iter().all(std::result::Result::is_ok));
        assert_eq!(begin(b"").err(), Some(ErrorKind::TooManyRequests));
        assert!(begin(&vec![0; MAX_PER_REQUEST]).is_ok(), "a request that does not grow");

        open.pop();
        assert!(begin(b"").is_ok());
    }
}

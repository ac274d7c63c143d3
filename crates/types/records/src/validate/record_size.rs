//! `max.decompressed.message.bytes`: the size limit of each record in a compressed batch.

use headwater_base::error_code::ErrorCode;

use super::{Refusal, Rules, frame};
use crate::compression::Scratch;
use crate::header::Codec;
use crate::varint::get_i32;

/// Refuses a compressed batch that declares a record of more than `max_bytes`, before that record
/// is decompressed. Malformed records are left to [`super::validate_in_place`].
///
/// This check decompresses the batch one more time. It is skipped if the size limit for the whole
/// decompressed batch is at most `max_bytes`, as it is by default.
pub fn check_record_sizes(
    bytes: &[u8],
    max_bytes: usize,
    rules: &Rules<'_>,
    scratch: &mut Scratch,
) -> Result<(), Refusal> {
    if max_bytes >= rules.max_decompressed_bytes {
        return Ok(());
    }

    let (batch, codec) = frame::check(bytes, rules)?;
    if codec == Codec::None {
        return Ok(());
    }

    scratch.with_window(codec, batch.payload(), rules.max_decompressed_bytes, |window| {
        loop {
            if let Some((size, start)) = get_i32(window.bytes()) {
                let Ok(size) = usize::try_from(size) else { return Ok(()) };
                if size > max_bytes {
                    let message = format!(
                        "Invalid record size: {size} exceeds the configured maximum record size of \
                         {max_bytes}."
                    );
                    return Err(Refusal::new(ErrorCode::InvalidRecord, message));
                }
                if start + size <= window.bytes().len() {
                    window.consume(start + size);
                    continue;
                }
            }
            if !window.fill()? {
                return Ok(());
            }
        }
    })
}

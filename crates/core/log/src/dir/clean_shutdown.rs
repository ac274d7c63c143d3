//! The marker file `.kafka_cleanshutdown`, which shows that the previous broker process closed all
//! logs in the log directory cleanly.
//!
//! Kafka writes JSON with its broker epoch, which the next process reports as the previous broker
//! epoch (KIP-966). An empty file, as older versions write, is also valid but has no epoch.

use super::remove_durably;
use crate::disk::{Disk, read_whole, replace_whole};
use crate::error::LogError;
use crate::names::CLEAN_SHUTDOWN;

/// The contents of the clean shutdown marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CleanShutdown {
    /// The broker epoch of the process that stopped, if the marker contains one.
    pub broker_epoch: Option<i64>,
}

/// Reads the clean shutdown marker; `None` if it does not exist.
///
/// # Errors
/// I/O errors.
pub fn read_clean_shutdown(disk: &dyn Disk) -> Result<Option<CleanShutdown>, LogError> {
    let bytes = match read_whole(disk, CLEAN_SHUTDOWN, 1 << 20) {
        Ok(Some(bytes)) => bytes,
        Ok(None) => return Ok(None),
        Err(error) => return Err(LogError::io(CLEAN_SHUTDOWN)(error)),
    };
    Ok(Some(CleanShutdown { broker_epoch: parse(&bytes) }))
}

/// Parses the field `brokerEpoch` of a flat JSON object.
fn parse(bytes: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(bytes).ok()?.trim();
    let fields = text.strip_prefix('{')?.strip_suffix('}')?;
    let field = fields.split(',').find_map(|field| {
        let (name, value) = field.split_once(':')?;
        (name.trim() == "\"brokerEpoch\"").then_some(value)
    })?;
    field.trim().parse().ok()
}

/// Writes the clean shutdown marker. Call it after all logs are closed and the checkpoints are
/// written.
///
/// # Errors
/// I/O errors.
pub fn write_clean_shutdown(disk: &dyn Disk, broker_epoch: i64) -> Result<(), LogError> {
    let text = format!("{{\"version\":0,\"brokerEpoch\":{broker_epoch}}}");
    replace_whole(disk, CLEAN_SHUTDOWN, text.as_bytes()).map_err(LogError::io(CLEAN_SHUTDOWN))
}

/// Durably removes the clean shutdown marker. Call it before any log is changed.
///
/// # Errors
/// I/O errors.
pub fn remove_clean_shutdown(disk: &dyn Disk) -> Result<(), LogError> {
    remove_durably(disk, CLEAN_SHUTDOWN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{MemDisk, OpenMode};

    #[test]
    fn marker_is_written_read_and_removed() {
        let disk = MemDisk::new();
        assert_eq!(read_clean_shutdown(&disk).unwrap(), None);
        write_clean_shutdown(&disk, 17).unwrap();
        disk.power_loss(1);
        assert_eq!(
            read_clean_shutdown(&disk).unwrap(),
            Some(CleanShutdown { broker_epoch: Some(17) })
        );
        remove_clean_shutdown(&disk).unwrap();
        disk.power_loss(2);
        assert_eq!(read_clean_shutdown(&disk).unwrap(), None);
        disk.open(CLEAN_SHUTDOWN, OpenMode::Create).unwrap();
        assert_eq!(read_clean_shutdown(&disk).unwrap(), Some(CleanShutdown { broker_epoch: None }));
    }
}

//! Compression ratio estimates (`CompressionRatioEstimator`). A batch is full when its estimated
//! compressed size reaches `batch.size`.

use headwater_records::{Codec, Compression};

/// A topic's estimated ratio of compressed to uncompressed batch size.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Ratio(f32);

/// The step by which the estimated compression ratio decreases. The estimate falls slowly and rises
/// fast, because an oversized batch costs more than an undersized one.
const FALL: f32 = 0.005;
const RISE: f32 = 0.05;
/// The safety factor applied to the estimated compressed size of a batch.
const MARGIN: f32 = 1.05;
/// The lower bound of the estimated compression ratio. A batch is compressed in one go when sent,
/// so this limits the input of that step to about ten times `batch.size`.
const LEAST: f32 = 0.1;

impl Ratio {
    /// A compression ratio of 1, meaning no compression. It is the initial estimate, and the
    /// estimate after a batch turned out to be too large.
    pub(super) const NONE: Ratio = Ratio(1.0);

    /// The estimated compressed size of a batch of `size` bytes.
    pub(super) fn expect(self, size: usize, compression: Compression) -> usize {
        match compression.codec {
            Codec::None => size,
            _ => (size as f32 * self.0 * MARGIN) as usize,
        }
    }

    /// Updates the estimate with a batch's size before and after compression.
    pub(super) fn learn(&mut self, before: usize, after: usize) {
        let seen = after as f32 / before.max(1) as f32;
        self.0 = if seen > self.0 { seen.max(self.0 + RISE) } else { seen.max(self.0 - FALL) }
            .max(LEAST);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_follows_observed_ratios() {
        let lz4 = Compression::of(Codec::Lz4);
        let mut ratio = Ratio::NONE;
        assert_eq!(
            (ratio.expect(1_000, Compression::default()), ratio.expect(1_000, lz4)),
            (1_000, 1_050)
        );
        for _ in 0..200 {
            ratio.learn(1_000, 300);
        }
        assert!((314..=316).contains(&ratio.expect(1_000, lz4)), "{ratio:?}");
        ratio.learn(1_000, 900);
        assert!(ratio.expect(1_000, lz4) > 940, "at once");
        for _ in 0..300 {
            ratio.learn(1_000, 1);
        }
        assert!(ratio.expect(1_000, lz4) >= 100);
    }
}

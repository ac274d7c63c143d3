//! Compression of a batch's records, and bounded streaming decompression.
//!
//! Nothing is allocated from a size that the input declares: the output buffer grows with the bytes
//! actually decompressed, up to an absolute limit.

mod gzip;
mod lz4;
mod lz4_hash;
mod snappy;
mod zstandard;

use std::fmt;

use crate::header::Codec;

/// A codec and its compression level.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Compression {
    /// The compression codec.
    pub codec: Codec,
    /// The compression level; `None` is Kafka's default for the codec (gzip −1, lz4 9, zstd 3).
    /// Snappy has no levels.
    ///
    /// gzip takes −1 or 1–9, zstd −131072–22. lz4 takes 1–17 but compresses the same way at all of
    /// them.
    pub level: Option<i32>,
}

impl Compression {
    /// Creates compression settings that use `codec` at its default compression level.
    #[must_use]
    pub fn of(codec: Codec) -> Compression {
        Compression { codec, level: None }
    }

    /// Appends `bytes`, compressed, to `out`.
    pub fn compress_into(self, bytes: &[u8], out: &mut Vec<u8>) {
        match self.codec {
            Codec::None => out.extend_from_slice(bytes),
            Codec::Gzip => gzip::compress(self.level, bytes, out),
            Codec::Snappy => snappy::compress(bytes, out),
            Codec::Lz4 => lz4::compress(bytes, out),
            Codec::Zstd => zstandard::compress(self.level, bytes, out),
        }
    }

    /// Compresses `bytes` into a new buffer.
    #[must_use]
    pub fn compress(self, bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        self.compress_into(bytes, &mut out);
        out
    }
}

/// A decompression failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecompressError {
    /// The codec id is unassigned (5–7).
    #[error("unknown compression type id: {0}")]
    UnknownCodec(u8),
    /// The compressed data is corrupt.
    #[error("damaged {codec} data: {1}", codec = .0.name())]
    Damaged(Codec, &'static str),
    /// The decompressed size exceeds the caller's limit.
    #[error("decompressed size exceeds {limit} bytes")]
    TooLarge {
        /// The maximum decompressed size in bytes.
        limit: usize,
    },
}

/// Buffers and codec states that are kept from one batch to the next; one per core is enough.
#[derive(Default)]
pub struct Scratch {
    window: Vec<u8>,
    states: States,
}

impl fmt::Debug for Scratch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scratch").field("capacity", &self.window.capacity()).finish_non_exhaustive()
    }
}

/// The reusable state of each codec.
#[derive(Default)]
struct States {
    /// Holds a decompressed Snappy or LZ4 block that does not fit into the caller's output buffer.
    block: Vec<u8>,
    inflate: Option<flate2::Decompress>,
    zstd: Option<zstd::zstd_safe::DCtx<'static>>,
}

/// The largest decompression buffer that is kept between batches; larger ones are freed.
const KEEP_BYTES: usize = 4 << 20;

impl Scratch {
    /// Creates empty decompression state. Buffers are allocated for the first compressed batch.
    #[must_use]
    pub fn new() -> Scratch {
        Scratch::default()
    }

    /// Frees the buffers that a large batch has grown.
    fn trim(&mut self) {
        for buffer in [&mut self.window, &mut self.states.block] {
            if buffer.len() > KEEP_BYTES {
                *buffer = Vec::new();
            }
        }
        if self.states.zstd.as_ref().is_some_and(|context| context.sizeof() > KEEP_BYTES) {
            self.states.zstd = None;
        }
    }
}

// The large enum variants are not boxed: only one decompression stream exists at a time, on the
// stack, and boxing would cost an allocation per batch.
#[allow(clippy::large_enum_variant)]
enum Stream<'a> {
    Gzip(gzip::Stream<'a>),
    Snappy(snappy::Stream<'a>),
    Lz4(lz4::Stream<'a>),
    Zstd(zstandard::Stream<'a>),
}

impl<'a> Stream<'a> {
    /// Starts decompressing `input`. `None` for [`Codec::None`], which needs no stream.
    fn new(
        codec: Codec,
        input: &'a [u8],
        states: &'a mut States,
    ) -> Result<Option<Stream<'a>>, &'static str> {
        Ok(Some(match codec {
            Codec::None => return Ok(None),
            Codec::Gzip => Stream::Gzip(gzip::Stream::new(input, &mut states.inflate)),
            Codec::Snappy => Stream::Snappy(snappy::Stream::new(input, &mut states.block)?),
            Codec::Lz4 => Stream::Lz4(lz4::Stream::new(input, &mut states.block)?),
            Codec::Zstd => Stream::Zstd(zstandard::Stream::new(input, &mut states.zstd)?),
        }))
    }

    /// Decompresses the next bytes into `out`, which must not be empty. Returns their count, or 0
    /// at the end of the stream.
    fn read(&mut self, out: &mut [u8]) -> Result<usize, &'static str> {
        match self {
            Stream::Gzip(stream) => stream.read(out),
            Stream::Snappy(stream) => stream.read(out),
            Stream::Lz4(stream) => stream.read(out),
            Stream::Zstd(stream) => stream.read(out),
        }
    }
}

/// The initial window size: two default lz4 blocks, so that one always fits after a partial record.
const WINDOW_BYTES: usize = 128 << 10;

/// A sliding window over decompressed data: consumed bytes are dropped, and more are decompressed
/// on demand.
pub(crate) struct Window<'a> {
    codec: Codec,
    stream: Stream<'a>,
    buffer: &'a mut Vec<u8>,
    start: usize,
    end: usize,
    produced: usize,
    limit: usize,
}

impl Window<'_> {
    /// The decompressed bytes that are not yet consumed.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.buffer[self.start..self.end]
    }

    /// Marks the first `count` bytes of [`Window::bytes`] as read and removes them from the window.
    pub(crate) fn consume(&mut self, count: usize) {
        debug_assert!(count <= self.end - self.start, "only what is there can be consumed");
        self.start += count;
    }

    /// Appends more decompressed bytes. Returns false at the end of the stream.
    pub(crate) fn fill(&mut self) -> Result<bool, DecompressError> {
        if self.start > 0 {
            self.buffer.copy_within(self.start..self.end, 0);
            self.end -= self.start;
            self.start = 0;
        }
        if self.end == self.buffer.len() {
            // Grow the decompression buffer only when it is full, and only as far as needed to
            // detect output above the size limit.
            let most = self.limit.saturating_add(1).max(WINDOW_BYTES);
            self.buffer.resize((self.buffer.len() * 2).clamp(WINDOW_BYTES, most), 0);
        }
        let damaged = |what| DecompressError::Damaged(self.codec, what);
        let count = self.stream.read(&mut self.buffer[self.end..]).map_err(damaged)?;
        self.end += count;
        self.produced += count;
        if self.produced > self.limit {
            return Err(DecompressError::TooLarge { limit: self.limit });
        }
        Ok(count > 0)
    }
}

impl Scratch {
    /// Calls `use_window` with a sliding buffer from which it can read `input` as it is
    /// decompressed. `codec` must not be [`Codec::None`].
    pub(crate) fn with_window<T, E: From<DecompressError>>(
        &mut self,
        codec: Codec,
        input: &[u8],
        limit: usize,
        use_window: impl FnOnce(&mut Window<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let Scratch { window, states } = self;
        let result = match Stream::new(codec, input, states) {
            Err(what) => Err(DecompressError::Damaged(codec, what).into()),
            Ok(None) => unreachable!("plain records are read where they are"),
            Ok(Some(stream)) => use_window(&mut Window {
                codec,
                stream,
                buffer: window,
                start: 0,
                end: 0,
                produced: 0,
                limit,
            }),
        };
        self.trim();
        result
    }
}

/// Appends to `out` what `input` decompresses to, at most `limit` bytes of it; more is an error.
pub fn decompress_into(
    codec: Codec,
    input: &[u8],
    limit: usize,
    scratch: &mut Scratch,
    out: &mut Vec<u8>,
) -> Result<(), DecompressError> {
    if codec == Codec::None {
        if input.len() > limit {
            return Err(DecompressError::TooLarge { limit });
        }
        out.extend_from_slice(input);
        return Ok(());
    }
    scratch.with_window(codec, input, limit, |window| {
        while window.fill()? {
            out.extend_from_slice(window.bytes());
            window.consume(window.bytes().len());
        }
        Ok(())
    })
}

/// Copies an LZ4 frame and corrects its header checksum, which clients of message format 0 computed
/// wrongly.
pub(crate) fn lz4_with_right_header(frame: &[u8]) -> Vec<u8> {
    lz4::with_right_header(frame)
}

/// Decompresses `input`. Fails if the result exceeds `limit` bytes.
pub fn decompress(codec: Codec, input: &[u8], limit: usize) -> Result<Vec<u8>, DecompressError> {
    let mut out = Vec::new();
    decompress_into(codec, input, limit, &mut Scratch::new(), &mut out)?;
    Ok(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs() -> Vec<Vec<u8>> {
        let text: Vec<u8> =
            b"stream of words, words of streams; ".iter().copied().cycle().take(300_000).collect();
        let mut state = 1u64;
        let noise: Vec<u8> = (0..200_000)
            .map(|_| {
                state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
                (state >> 56) as u8
            })
            .collect();
        vec![vec![], vec![7], vec![0; 1 << 20], text, noise]
    }

    #[test]
    fn every_codec_round_trips() {
        let mut scratch = Scratch::new();
        for input in inputs() {
            for codec in Codec::ALL {
                for level in [None, Some(1), Some(9)] {
                    let packed = Compression { codec, level }.compress(&input);
                    let mut out = Vec::new();
                    decompress_into(codec, &packed, input.len(), &mut scratch, &mut out).unwrap();
                    assert!(out == input, "{codec:?} {level:?}");
                }
            }
        }
    }

    #[test]
    fn the_limit_is_absolute() {
        for codec in Codec::ALL {
            let packed = Compression::of(codec).compress(&vec![0; 1 << 20]);
            let error = decompress(codec, &packed, (1 << 20) - 1).unwrap_err();
            assert_eq!(error, DecompressError::TooLarge { limit: (1 << 20) - 1 });
        }
    }

    #[test]
    fn cut_and_flipped_input_is_an_error_or_other_bytes_but_no_panic() {
        let mut scratch = Scratch::new();
        let input: Vec<u8> = (0..3000u32).flat_map(|n| (n / 7).to_be_bytes()).collect();
        for codec in &Codec::ALL[1..] {
            let packed = Compression::of(*codec).compress(&input);
            for cut in 0..packed.len() {
                let mut out = Vec::new();
                let result =
                    decompress_into(*codec, &packed[..cut], 1 << 20, &mut scratch, &mut out);
                assert!(result.is_err() || out.len() < input.len(), "{codec:?} cut at {cut}");
            }
            for flip in 0..packed.len() {
                let mut bad = packed.clone();
                bad[flip] ^= 0x55;
                let mut out = Vec::new();
                let _ = decompress_into(*codec, &bad, 1 << 20, &mut scratch, &mut out);
                assert!(out.len() <= 1 << 20);
            }
        }
    }
}

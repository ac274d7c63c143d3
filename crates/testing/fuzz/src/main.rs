//! Connects [`Fuzzer`] to libFuzzer, which supplies `main`.

#![no_main]

use std::sync::LazyLock;

use headwater_fuzz::Fuzzer;
use libfuzzer_sys::{Corpus, fuzz_mutator, fuzz_target, fuzzer_mutate};

static FUZZER: LazyLock<Fuzzer> = LazyLock::new(Fuzzer::from_environment);

fuzz_target!(init: LazyLock::force(&FUZZER), |input: &[u8]| -> Corpus {
    if FUZZER.passes(input) { Corpus::Keep } else { Corpus::Reject }
});

fuzz_mutator!(|buffer: &mut [u8], size: usize, max_size: usize, seed: u32| {
    match FUZZER.mutate_text(&buffer[..size], seed).filter(|text| text.len() <= max_size) {
        Some(text) => {
            buffer[..text.len()].copy_from_slice(&text);
            text.len()
        }
        // With a custom mutator, libFuzzer no longer lets inputs grow gradually by itself.
        None => fuzzer_mutate(buffer, size, max_size.min(size + 64)),
    }
});

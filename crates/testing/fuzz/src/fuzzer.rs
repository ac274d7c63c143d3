//! Runs the inputs of one target, and stores its seeds and failures.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::panic::{self, PanicHookInfo};
use std::path::{Path, PathBuf};
use std::{env, io};

use headwater_testkit::Random;

use crate::allocations::peak_of;
use crate::targets::{TARGETS, Target};
use crate::text_mutations;

const INPUT: &str = "input";

pub struct Fuzzer {
    target: &'static Target,
    seeds: Vec<Vec<u8>>,
    /// A copy of the current input, which libFuzzer cannot save after a stack overflow.
    input_file: Option<File>,
}

impl Fuzzer {
    /// Prepares the target `HEADWATER_FUZZ_TARGET`.
    ///
    /// With `HEADWATER_FUZZ_DIRECTORY`, the seeds are added to its `corpus`, and a panic is stored
    /// in its `failures` instead of ending the run, so that one bug does not hide the others.
    pub fn from_environment() -> Self {
        let name = env::var("HEADWATER_FUZZ_TARGET").unwrap_or_default();
        let Some(target) = TARGETS.iter().find(|target| target.name == name) else {
            let names = Vec::from_iter(TARGETS.iter().map(|target| target.name));
            panic!("HEADWATER_FUZZ_TARGET must be one of {}", names.join(", "));
        };

        let seeds = (target.seeds)();
        assert!(!seeds.is_empty(), "{name} has no seeds");

        let input_file = env::var_os("HEADWATER_FUZZ_DIRECTORY")
            .map(|directory| prepare(directory.into(), &seeds).expect("the directory is writable"));
        Self { target, seeds, input_file }
    }

    /// Whether the target's properties and its memory limit hold for this input.
    pub fn passes(&self, input: &[u8]) -> bool {
        let check = || {
            if let Some(file) = &self.input_file {
                file.write_all_at(input, 0)
                    .and_then(|()| file.set_len(input.len() as u64))
                    .expect("the directory is writable");
            }

            let ((), peak) = peak_of(|| (self.target.check)(input));
            assert!(peak <= self.target.max_heap_bytes, "the input took {peak} bytes of memory");
        };
        panic::catch_unwind(check).is_ok()
    }

    /// Mutates the words of a text. `None` leaves the input to libFuzzer's mutations of bytes.
    pub fn mutate_text(&self, input: &[u8], seed: u32) -> Option<Vec<u8>> {
        let mut random = Random::new(seed.into());
        let donor = random.pick(&self.seeds);
        (self.target.is_text && !random.one_in(3))
            .then(|| text_mutations::mutate(input, donor, &mut random))?
    }
}

/// Stores the seeds, installs the panic hook, and returns the file for the current input.
fn prepare(directory: PathBuf, seeds: &[Vec<u8>]) -> io::Result<File> {
    for (index, seed) in seeds.iter().enumerate() {
        fs::write(directory.join(format!("corpus/seed-{index}")), seed)?;
    }

    let input_file = File::create(directory.join(INPUT))?;
    panic::set_hook(Box::new(move |panic| {
        store_failure(&directory, panic).expect("the directory is writable");
    }));
    Ok(input_file)
}

/// Keeps the shortest input for each line of code that panics, with the panic's message.
fn store_failure(directory: &Path, panic: &PanicHookInfo<'_>) -> io::Result<()> {
    let location = panic.location().expect("a panic has a location");
    let name = format!("{}-{}", location.file().replace(['/', '.'], "_"), location.line());
    let path = directory.join("failures").join(name);

    let input = fs::read(directory.join(INPUT))?;
    if fs::metadata(&path).is_ok_and(|stored| stored.len() <= input.len() as u64) {
        return Ok(());
    }
    fs::write(path.with_extension("txt"), format!("{panic}\n"))?;
    fs::write(path, input)
}

//! Links the binary with packed relocations (`DT_RELR`) and folds identical code, where the linker
//! and the C library can.
//!
//! The loader reads the whole relocation table at each start. Unpacked, the table takes more than 3
//! MiB of each process's resident memory. glibc loads packed relocations from version 2.36;
//! `HEADWATER_PACK_RELOCATIONS=0` builds a binary for older versions.

use std::env::var_os;
use std::path::PathBuf;
use std::process::Command;

const PACK_RELOCATIONS: &str = "-Wl,-z,pack-relative-relocs";
/// The linker flag that merges functions with identical machine code, which many generic functions
/// have. A backtrace then shows the same name for all merged functions.
const FOLD_IDENTICAL_CODE: &str = "-Wl,--icf=all";

fn main() {
    println!("cargo::rerun-if-env-changed=HEADWATER_PACK_RELOCATIONS");
    let packs = var_os("HEADWATER_PACK_RELOCATIONS").is_none_or(|value| value != "0");
    let is_optimized = var_os("OPT_LEVEL").is_some_and(|level| level != "0");
    for (argument, is_wanted) in [(PACK_RELOCATIONS, packs), (FOLD_IDENTICAL_CODE, is_optimized)] {
        if is_wanted && var_os("TARGET") == var_os("HOST") && probe_runs(argument) == Some(true) {
            println!("cargo::rustc-link-arg-bins={argument}");
        }
    }
}

/// Tests whether the linker argument `argument` works, by linking an empty program with it and the
/// user's linker settings, and running that program.
fn probe_runs(argument: &str) -> Option<bool> {
    let program = PathBuf::from(var_os("OUT_DIR")?).join("probe");
    let source = program.with_extension("rs");
    std::fs::write(&source, "fn main() {}").ok()?;
    let flags = std::env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    let mut rustc = Command::new(var_os("RUSTC")?);
    rustc.arg(source).arg("-o").arg(&program).arg(format!("-Clink-arg={argument}"));
    rustc.args(flags.split_terminator('\x1f'));
    rustc.args(var_os("RUSTC_LINKER").map(|linker| format!("-Clinker={}", linker.display())));
    Some(rustc.status().ok()?.success() && Command::new(program).status().ok()?.success())
}

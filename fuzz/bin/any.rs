//! The libFuzzer entry point for all targets; `FUZZ_TARGET` selects one. A single binary avoids
//! linking each target separately.
#![no_main]

use std::sync::OnceLock;

use ganglion_fuzz::{TARGETS, Target, run, target};
use libfuzzer_sys::fuzz_target;

static CHOSEN: OnceLock<&Target> = OnceLock::new();

fuzz_target!(|bytes: &[u8]| {
    let chosen = CHOSEN.get_or_init(|| {
        let name = std::env::var("FUZZ_TARGET").unwrap_or_default();
        target(&name).unwrap_or_else(|| {
            let names: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
            panic!("FUZZ_TARGET must be one of {}", names.join(", "))
        })
    });
    run(chosen, bytes);
});

//! Selects the vector instructions that an epoch runs with.
//!
//! The loops over matrix entries are plain integer code without branches, which the compiler
//! vectorises. `dispatch!` compiles them once per instruction set. That only covers code that is
//! inlined into the macro, which is why the functions under it are `#[inline(always)]`.

use std::fmt;

use fearless_simd::Level;

/// A set of vector instructions that this processor supports.
///
/// All sets give identical results. [`run`](super::run) uses the fastest; tests and benchmarks
/// choose one with [`InstructionSet::run`].
#[derive(Clone, Copy, Debug)]
pub struct InstructionSet {
    name: &'static str,
    pub(super) level: Level,
}

impl InstructionSet {
    /// The supported sets, fastest first. The last is the baseline of the target, such as SSE2 or
    /// NEON.
    #[must_use]
    pub fn available() -> Vec<Self> {
        #[cfg(any(target_arch = "x86", target_arch = "x86_64"))]
        let extensions = [
            ("AVX-512", Level::new().as_avx512().map(fearless_simd::Simd::level)),
            ("AVX2", Level::new().as_avx2().map(fearless_simd::Simd::level)),
            ("SSE4.2", Level::new().as_sse4_2().map(fearless_simd::Simd::level)),
        ];
        #[cfg(not(any(target_arch = "x86", target_arch = "x86_64")))]
        let extensions = [];
        let sets = extensions.into_iter().chain([("baseline", Some(Level::baseline()))]);
        sets.filter_map(|(name, level)| Some(Self { name, level: level? })).collect()
    }
}

impl fmt::Display for InstructionSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

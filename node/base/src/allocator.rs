//! Keeps the C allocator from returning the memory of large payloads after every call.

use std::sync::atomic::{AtomicUsize, Ordering};

/// The initial threshold of glibc, which takes smaller blocks from the heap anyway.
const LARGE_BYTES: usize = 128 << 10;
/// A heap keeps at most twice this much memory that is no longer in use.
const BLOCK_BYTES_MAX: usize = 8 << 20;
/// A payload is in several buffers at once, such as a line of the worker and a frame for a peer.
const COPIES: usize = 4;

/// Lets later payloads of this size reuse the memory of earlier ones.
///
/// glibc gives the free end of a heap back to the kernel once that is twice as large as the largest
/// block that was ever freed. The copies of one payload exceed that, so each call would fault their
/// pages in again. Freeing one larger block raises the limit; see "dynamic mmap threshold" in
/// mallopt(3). The block is never touched, so it takes no memory, and other allocators ignore it.
///
/// This is not done at the start, so that a node without large payloads stays as small as it can.
pub fn expect_payload(bytes: usize) {
    static BLOCK_BYTES: AtomicUsize = AtomicUsize::new(0);

    let wanted = bytes.saturating_mul(COPIES).min(BLOCK_BYTES_MAX);
    if bytes >= LARGE_BYTES && BLOCK_BYTES.fetch_max(wanted, Ordering::Relaxed) < wanted {
        // The compiler would otherwise remove an allocation that nothing uses.
        drop(std::hint::black_box(Vec::<u8>::with_capacity(wanted)));
    }
}

#[cfg(all(test, target_os = "linux", target_env = "gnu"))]
mod tests {
    use std::hint::black_box;

    use super::*;

    fn page_faults() -> usize {
        let stat = crate::files::read_system("/proc/thread-self/stat").unwrap();
        stat.rsplit(')').next().unwrap().split_whitespace().nth(7).unwrap().parse().unwrap()
    }

    #[test]
    fn later_payloads_reuse_the_pages_of_earlier_ones() {
        let call = || drop(black_box([1u8, 2, 3, 4].map(|byte| vec![byte; 1 << 20])));
        expect_payload(1 << 20);
        call();
        let before = page_faults();
        (0..10).for_each(|_| call());
        // One copy of one payload has 256 pages.
        assert!(page_faults() - before < 256);
    }
}

//! Measures the peak memory of a call by counting allocations.
#![allow(unsafe_code, reason = "`GlobalAlloc` is unsafe; nodes do not use this allocator")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

/// Wraps the system allocator to count the allocated bytes of each thread.
struct Counting;

thread_local! {
    static ALLOCATED: Cell<isize> = const { Cell::new(0) };
    static PEAK: Cell<isize> = const { Cell::new(0) };
}

fn count(change: isize) {
    // The thread-locals may be unavailable while a thread exits, when nothing is measured.
    let _ = ALLOCATED.try_with(|allocated| {
        let now = allocated.get() + change;
        allocated.set(now);
        let _ = PEAK.try_with(|peak| peak.set(peak.get().max(now)));
    });
}

fn signed(bytes: usize) -> isize {
    isize::try_from(bytes).unwrap_or(isize::MAX)
}

// SAFETY: every call is forwarded unchanged to the system allocator, and counting never allocates.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(signed(layout.size()));
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        count(-signed(layout.size()));
        unsafe { System.dealloc(pointer, layout) }
    }

    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(signed(size) - signed(layout.size()));
        unsafe { System.realloc(pointer, layout, size) }
    }
}

#[global_allocator]
static ALLOCATOR: Counting = Counting;

/// Returns the peak number of additional bytes that this thread had allocated during `call`.
pub fn most_held(call: impl FnOnce()) -> usize {
    let before = ALLOCATED.get();
    PEAK.set(before);
    call();
    usize::try_from(PEAK.get() - before).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peak_includes_freed_memory() {
        let allocated = most_held(|| {
            drop(vec![1_u8; 10_000]);
            drop(vec![1_u8; 5_000]);
        });
        assert!((10_000..11_000).contains(&allocated), "{allocated}");
    }
}

//! Receives the callbacks of LLVM's SanitizerCoverage. In an ordinary build none are made, and no
//! input counts as new.
#![allow(unsafe_code, reason = "instrumented code calls two functions by their unmangled names")]

use std::cell::Cell;

/// The size of the table of edges. Edges beyond it share entries.
const EDGES: usize = 1 << 16;

thread_local! {
    static SEEN: [Cell<bool>; EDGES] = const { [const { Cell::new(false) }; EDGES] };
    static HAS_GROWN: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether this thread took a new branch since the last call.
pub(crate) fn has_grown() -> bool {
    HAS_GROWN.replace(false)
}

#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard_init(_start: *mut u32, _end: *mut u32) {}

/// Each edge has a guard in one array, so the address identifies it. The guard is never read.
#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc_guard(guard: *mut u32) {
    if !SEEN.with(|seen| seen[guard.addr() / size_of::<u32>() % EDGES].replace(true)) {
        HAS_GROWN.set(true);
    }
}

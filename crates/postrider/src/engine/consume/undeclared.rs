//! Notices handlers that complete their jobs in a transaction without declaring it.
//!
//! This serves programs written against 0.1.1, which has no such declaration. Their claims split
//! batches only after a call has completed a job that way. Until then, their transactions compete
//! for the batch's row, and can fail with deadlocks or serialization errors.

use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a handler was seen to complete a job in a transaction, during this session.
#[derive(Default)]
pub(super) struct UndeclaredTransactions(AtomicBool);

impl UndeclaredTransactions {
    /// Returns whether this is the first time.
    pub(super) fn note(&self) -> bool {
        !self.0.swap(true, Ordering::Relaxed)
    }

    pub(super) fn were_seen(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

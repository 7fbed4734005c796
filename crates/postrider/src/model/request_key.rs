//! The idempotency key of a request.

/// Names a request, so that its repetition makes nothing more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestKey {
    /// A hash over who asks, for what, and the key that was given.
    pub hash: [u8; 32],
    /// A hash over the whole request: another one under the same key is refused.
    pub request: [u8; 32],
}

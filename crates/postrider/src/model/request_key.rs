//! The idempotency key of a request.

/// An idempotency key: identifies a request, so that repeating it has no further effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestKey {
    /// A hash of the caller, the operation and the supplied key.
    pub hash: [u8; 32],
    /// A hash of the whole request; a different request with the same key is rejected.
    pub request: [u8; 32],
}

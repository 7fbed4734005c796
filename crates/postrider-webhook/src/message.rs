//! The signed content: the id, the timestamp and the raw body.
//!
//! No two messages have the same signed bytes. Ids that would make them ambiguous, or that are
//! invalid in a header, are rejected.

use crate::Refusal;

/// The parts of a webhook that its signature covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Message<'a> {
    id: &'a str,
    timestamp: u64,
    body: &'a [u8],
}

impl<'a> Message<'a> {
    /// Creates a message from its id, the time of the attempt in Unix seconds, and the exact bytes
    /// of the body.
    ///
    /// # Errors
    ///
    /// [`Refusal::MalformedId`] unless the id is visible ASCII without a dot.
    pub fn new(id: &'a str, timestamp: u64, body: &'a [u8]) -> Result<Self, Refusal> {
        // Dots separate the parts, so a dot in the id would let one signature match two messages.
        if id.is_empty() || !id.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'.') {
            return Err(Refusal::MalformedId);
        }
        Ok(Self { id, timestamp, body })
    }

    /// The bytes that are signed.
    pub(crate) fn signed(&self) -> Vec<u8> {
        let mut bytes = format!("{}.{}.", self.id, self.timestamp).into_bytes();
        bytes.extend_from_slice(self.body);
        bytes
    }
}

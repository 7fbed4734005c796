//! Limits how many large bodies the process loads, verifies and records at once.
//!
//! Bodies wait only behind others of their class, so a small one never waits for a large one.
//! Compressed bodies have classes of their own: a stranger can send a large one at almost no cost.
//!
//! Invariant: a turn lasts as long as its body is in memory, even if the request is cancelled.

use std::io;
use std::sync::Arc;

use axum::body::Bytes;
use postrider::webhook::RequestBody;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::encoding::{Encoding, is_plain_text};
use super::spool::{SMALL_BYTES_MAX, Spool};

const MEDIUM_BYTES_MAX: usize = 2 << 20;

// The two largest classes have three turns in all, which leaves one of a listener's four
// connections to smaller bodies. A listed database has only two connections, so it also limits
// itself to one large body at a time: see `Scope::large_body_turn`.
static PLAIN: [Class; 2] = [Class::new(MEDIUM_BYTES_MAX, 2), Class::new(usize::MAX, 2)];
static COMPRESSED: [Class; 2] = [Class::new(MEDIUM_BYTES_MAX, 1), Class::new(usize::MAX, 1)];

struct Class {
    bytes_max: usize,
    turns: Semaphore,
}

impl Class {
    const fn new(bytes_max: usize, turns: usize) -> Self {
        Self { bytes_max, turns: Semaphore::const_new(turns) }
    }
}

/// The right to have a body in memory. A small one needs no permit.
pub(super) struct Turn {
    bytes_max: usize,
    permit: Option<SemaphorePermit<'static>>,
}

/// Bytes that keep a turn until they are dropped.
struct Loaded {
    bytes: Vec<u8>,
    _turn: Arc<Turn>,
}

impl AsRef<[u8]> for Loaded {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Turn {
    /// Waits for a turn in the smallest class that takes `length` bytes.
    pub(super) async fn take(length: usize, encoding: Encoding) -> Self {
        if length <= SMALL_BYTES_MAX {
            return Self { bytes_max: SMALL_BYTES_MAX, permit: None };
        }

        let [medium, large] = match encoding {
            Encoding::Identity | Encoding::Unknown => &PLAIN,
            Encoding::Gzip | Encoding::Deflate => &COMPRESSED,
        };
        let class = if length <= medium.bytes_max { medium } else { large };
        let permit = class.turns.acquire().await.expect("the semaphore is never closed");
        Self { bytes_max: class.bytes_max, permit: Some(permit) }
    }

    /// Returns the size of the largest body that this turn is for.
    pub(super) fn bytes_max(&self) -> usize {
        self.bytes_max
    }

    /// Reads and decodes a body. Returns `None` if it decodes to more than `bytes_max`.
    pub(super) async fn load(
        self,
        spool: Arc<Spool>,
        encoding: Encoding,
        bytes_max: usize,
    ) -> io::Result<Option<RequestBody>> {
        let is_small = self.permit.is_none();
        let turn = Arc::new(self);
        let keep = move |bytes| Bytes::from_owner(Loaded { bytes, _turn: Arc::clone(&turn) });

        let load = move || {
            let sent = keep(spool.read()?);
            // Text is recognized first, because indented JSON happens to be valid `deflate`.
            if encoding == Encoding::Identity || is_plain_text(&sent) {
                return Ok(Some(RequestBody::Plain(sent)));
            }
            Ok(match encoding.decode(&sent, bytes_max) {
                Ok(plain) => plain.map(|plain| RequestBody::Decoded { sent, plain: keep(plain) }),
                Err(_) => Some(RequestBody::Undecodable(sent)),
            })
        };
        if is_small { load() } else { tokio::task::spawn_blocking(load).await? }
    }
}

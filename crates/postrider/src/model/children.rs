//! The children that a step starts.

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::{Error, ErrorKind};

const CHILDREN_MAX: usize = 100_000;
const BYTES_MAX: usize = 64 << 20;
/// A part is full at this many jobs, or at [`PART_BYTES`].
const PART_JOBS: usize = 2_000;
const PART_BYTES: usize = 4 << 20;

/// Children to start, divided into parts that one statement can enqueue.
#[derive(Default)]
pub(crate) struct NewChildren {
    full_parts: Vec<Vec<Box<RawValue>>>,
    last_part: Vec<Box<RawValue>>,
    last_part_bytes: usize,
    pub(crate) count: usize,
    bytes: usize,
    /// Whether they go on when their parent is cancelled.
    pub(crate) is_detached: bool,
}

impl NewChildren {
    /// Adds a job, written as `enqueue_many` reads it.
    pub(crate) fn push(&mut self, job: Box<RawValue>) -> Result<(), Error> {
        self.count += 1;
        self.bytes += job.get().len();
        if self.count > CHILDREN_MAX || self.bytes > BYTES_MAX {
            let limit = format!("a step may have {CHILDREN_MAX} children, of {BYTES_MAX} bytes");
            return Err(Error::new(ErrorKind::TooLarge, limit)
                .with_hint("Use several steps, or let children have children of their own."));
        }

        if self.last_part.len() == PART_JOBS || self.last_part_bytes >= PART_BYTES {
            self.full_parts.push(std::mem::take(&mut self.last_part));
            self.last_part_bytes = 0;
        }
        self.last_part_bytes += job.get().len();
        self.last_part.push(job);
        Ok(())
    }

    pub(crate) fn has_one_part(&self) -> bool {
        self.full_parts.is_empty()
    }

    /// Returns at least one part, which is empty if there are no children.
    pub(crate) fn parts(&self) -> Vec<&[Box<RawValue>]> {
        self.full_parts.iter().chain([&self.last_part]).map(Vec::as_slice).collect()
    }
}

/// The result of a step with children.
#[derive(Debug, Deserialize)]
pub(crate) struct ChildCounts {
    pub(crate) total: usize,
    pub(crate) failed: usize,
}

/// How one child ended.
#[derive(Deserialize)]
pub(crate) struct ChildResult {
    pub(crate) job_id: i64,
    #[serde(default)]
    pub(crate) output: Box<RawValue>,
    pub(crate) error: Option<String>,
}

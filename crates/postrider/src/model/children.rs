//! The children that a step starts.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use super::rename::FormerNames;
use crate::{Error, ErrorKind};

const CHILDREN_MAX: usize = 100_000;
const BYTES_MAX: usize = 64 << 20;
/// A part is full at this many jobs, or at [`PART_BYTES`].
const PART_JOBS: usize = 2_000;
const PART_BYTES: usize = 4 << 20;
pub(crate) const DIGEST_BYTES: usize = 8;

/// Children to start, divided into parts that one statement can enqueue.
#[derive(Default)]
pub(crate) struct NewChildren {
    full_parts: Vec<Vec<Box<RawValue>>>,
    last_part: Vec<Box<RawValue>>,
    last_part_bytes: usize,
    pub(crate) count: usize,
    bytes: usize,
    /// A hash of each, in order.
    pub(crate) digests: Vec<u8>,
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
        self.digests.extend(&digest(&job, None)[..DIGEST_BYTES]);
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

    /// Returns the index that each has among the `started` children, or `None` if those are other
    /// ones. Equal children keep their order. A kind may have been started under any of its
    /// `names`.
    pub(crate) fn places_among(&self, started: &[u8], names: &FormerNames) -> Option<Vec<i32>> {
        if started.len() != self.digests.len() {
            return None;
        }

        let mut places: HashMap<&[u8], Vec<i32>> = HashMap::new();
        for (place, digest) in started.chunks(DIGEST_BYTES).enumerate().rev() {
            places.entry(digest).or_default().push(i32::try_from(place).ok()?);
        }

        let mut take = |digest: &[u8]| places.get_mut(&digest[..DIGEST_BYTES])?.pop();
        let jobs = self.parts().into_iter().flatten();
        let place = |(job, own): (&RawValue, &[u8])| {
            take(own).or_else(|| {
                let kind = serde_json::from_str::<Child<'_>>(job.get()).ok()?.kind;
                names.all_of(&kind).iter().find_map(|name| take(&digest(job, Some(name))))
            })
        };
        jobs.map(AsRef::as_ref).zip(self.digests.chunks(DIGEST_BYTES)).map(place).collect()
    }
}

/// What makes a child the same. Other options may differ between runs, as a trace in its headers
/// does.
#[derive(Deserialize)]
struct Child<'a> {
    kind: String,
    key: Option<String>,
    #[serde(borrow)]
    arguments: Option<&'a RawValue>,
}

/// Hashes a [`Child`], perhaps under another name of its kind. Stored steps have this hash, so it
/// must never change.
fn digest(job: &RawValue, kind_name: Option<&str>) -> [u8; 32] {
    let mut hash = Sha256::new();
    match serde_json::from_str(job.get()) {
        Ok(Child { kind, key, arguments }) => {
            let kind = kind_name.unwrap_or(&kind);
            let text = arguments.map_or("null", RawValue::get);
            let arguments = serde_json::from_str(text).unwrap_or_else(|_| text.into());
            add_value(&mut hash, &Value::Array(vec![kind.into(), key.into(), arguments]));
        }
        Err(_) => hash.update(job.get()),
    }
    hash.finalize().into()
}

/// Hashes JSON without regard to the order of keys, or to fields that are null.
fn add_value(hash: &mut Sha256, value: &Value) {
    match value {
        Value::Array(items) => {
            hash.update("[");
            for item in items {
                add_value(hash, item);
            }
            hash.update("]");
        }
        Value::Object(fields) => {
            hash.update("{");
            for (name, field) in BTreeMap::from_iter(fields.iter().filter(|it| !it.1.is_null())) {
                add_value(hash, &name.as_str().into());
                add_value(hash, field);
            }
            hash.update("}");
        }
        scalar => hash.update(format!("{scalar},")),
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
    /// Whether the child has completed, and null stands in for its erased output.
    #[serde(default)]
    pub(crate) erased: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn children(arguments: &[&str]) -> NewChildren {
        let mut children = NewChildren::default();
        for (index, text) in arguments.iter().enumerate() {
            let job = format!(r#"{{"kind":"k","headers":{{"n":"{index}"}},"arguments":{text}}}"#);
            children.push(RawValue::from_string(job).unwrap()).unwrap();
        }
        children
    }

    #[test]
    fn children_are_recognized_in_any_order_and_spelling() {
        let started = children(&["1", r#"{"a":1,"b":"x"}"#, "1", "[1,2]"]).digests;
        let places =
            |asked: &[&str]| children(asked).places_among(&started, &FormerNames::default());

        let respelled = r#"{"b": "\u0078", "c": null, "a": 1}"#;
        assert_eq!(places(&["[1,2]", "1", respelled, "1"]), Some(vec![3, 0, 1, 2]));
        assert_eq!(places(&["[2,1]", "1", respelled, "1"]), None);
        assert_eq!(places(&["[1,2]", "1", respelled, respelled]), None);
        assert_eq!(places(&["[1,2]", "1", respelled]), None);
    }

    #[test]
    fn digests_never_change() {
        let digests = children(&[r#"{"a":[1.5,"x"]}"#]).digests;
        assert_eq!(digests, Sha256::digest(r#"["k",null,{"a",[1.5,"x",]}]"#)[..DIGEST_BYTES]);
    }
}

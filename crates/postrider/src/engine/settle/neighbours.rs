//! The jobs that one call got together, any of which its errors could quote.
//!
//! Their ids are stored as the report of each failed attempt. Redaction and erasure read them, to
//! find a customer's data in the error of somebody else's job.

use serde_json::json;
use serde_json::value::{RawValue, to_raw_value};

/// Returns the report for a job that failed in a call with these jobs, itself included. The ids
/// are written as ranges, because those of a batch are mostly consecutive.
pub(crate) fn neighbours_report(jobs: impl IntoIterator<Item = i64>) -> Box<RawValue> {
    let mut ids = Vec::from_iter(jobs);
    ids.sort_unstable();
    ids.dedup();

    let ranges = ids.chunk_by(|id, next| id + 1 == *next).map(|ids| [ids[0], ids[ids.len() - 1]]);
    to_raw_value(&json!({ "neighbours": Vec::from_iter(ranges) })).expect("numbers are valid JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consecutive_ids_are_one_range() {
        let report = neighbours_report([7, 2, 1, 3, 3, 9, 10]);
        assert_eq!(report.get(), r#"{"neighbours":[[1,3],[7,7],[9,10]]}"#);
    }
}

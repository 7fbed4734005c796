//! Checks for bloated indexes, and for what an interrupted rebuild leaves behind.
//!
//! Vacuum frees the pages of an index for later rows, but never gives them back. Both findings are
//! warnings, because everything goes on working.

use super::{Finding, NAMES_MAX};
use crate::model::retention::format_bytes;
use crate::store::{BLOAT_BYTES_MIN, FaultyIndex};

const CHECK: &str = "indexes";

pub(super) fn findings(indexes: &[FaultyIndex]) -> Vec<Finding> {
    if indexes.is_empty() {
        let least = format_bytes(BLOAT_BYTES_MIN);
        let found = format!("by the statistics, none is mostly unused and wastes {least} or more");
        return vec![Finding::ok(CHECK, found)];
    }

    let mut findings = Vec::from_iter(indexes.iter().take(NAMES_MAX).map(finding));
    if indexes.len() > NAMES_MAX {
        let found = format!("and {} more", indexes.len() - NAMES_MAX);
        findings.push(Finding::warning(CHECK, found, "mend the others, and check again"));
    }
    findings
}

fn finding(index: &FaultyIndex) -> Finding {
    let name = &index.name;
    let size = format_bytes(index.bytes);

    let finding = if index.is_leftover {
        let found = format!("{name} is left from an unfinished rebuild, and takes {size}");
        let advice = format!(
            "unless the rebuild is under way, as the schema's owner, run: drop index concurrently \
             {name}"
        );
        Finding::warning(CHECK, found, advice)
    } else {
        let needed = format_bytes(index.needed_bytes);
        let found = format!("{name} is bloated: it takes {size}, and its rows need about {needed}");
        let advice = format!("as the schema's owner, run: reindex index concurrently {name}");
        Finding::warning(CHECK, found, advice).number("needed_bytes", index.needed_bytes)
    };

    finding.number("index", name.as_str()).number("bytes", index.bytes)
}

//! The storage that events need under the retention rules.

use super::{Finding, short_list};
use crate::model::duration::duration;
use crate::model::retention::{Retention, RetentionRule, format_bytes};

pub(super) fn retention(retention: &Retention) -> Finding {
    let describe = |rule: &RetentionRule| {
        let time = duration(rule.retention_ms);
        let size = format_bytes(rule.projected_bytes);
        let name = if rule.is_default() { "default" } else { rule.glob.as_str() };
        format!("{name} {time}: {size}")
    };

    let rules: Vec<String> = retention.rules.iter().map(describe).collect();
    let stored = format_bytes(retention.stored_bytes);

    let found = match retention.projected_bytes {
        0 => format!("events take {stored}; there are no recent events to estimate from"),
        bytes => format!(
            "events take {stored}, and will take about {} at the current rate ({})",
            format_bytes(bytes),
            short_list(&rules, ", ")
        ),
    };

    let finding = if retention.warnings.is_empty() {
        Finding::ok("retention", found)
    } else {
        let found = format!("{found}; {}", short_list(&retention.warnings, "; "));
        let advice = "correct the rule or the setting that is named: postrider retention list";
        Finding::warning("retention", found, advice)
    };

    finding
        .number("stored_bytes", retention.stored_bytes)
        .number("projected_bytes", retention.projected_bytes)
}

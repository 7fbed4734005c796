//! Names what an app has declared, and no running version of it still does.

use super::{Finding, NAMES_MAX, short_list};
use crate::model::app::Dropped;

const CHECK: &str = "dropped";

pub(super) fn dropped(dropped: &[Dropped]) -> Vec<Finding> {
    let mut left = dropped.iter().filter(|dropped| !dropped.is_running || dropped.is_paused);
    let finding = |dropped: &Dropped| Finding::warning(CHECK, dropped.sentence(), dropped.advice());
    let mut findings = Vec::from_iter(left.by_ref().take(NAMES_MAX).map(finding));

    let more = Vec::from_iter(left.map(|dropped| dropped.declaration.to_string()));
    if !more.is_empty() {
        let found = format!("also no longer declared: {}", short_list(&more, ", "));
        findings.push(Finding::warning(CHECK, found, "declare each again, or delete it"));
    }
    findings
}

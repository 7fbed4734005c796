//! The result of a run, as text and as JSON.

use std::collections::BTreeMap;
use std::fmt;

use postrider_checker::Micros;
use serde::Serialize;

use crate::plan::Plan;
use crate::postgres::MAIN;

/// The number of periods in which memory is reported.
pub(crate) const PERIODS: usize = 10;
/// The group that counts the checks that ended with an error.
pub(crate) const INCOMPLETE: &str = "incomplete";

/// A violated promise.
#[derive(Clone, Serialize)]
pub(crate) struct Finding {
    pub(crate) rule: &'static str,
    pub(crate) summary: String,
    pub(crate) timeline: Vec<Moment>,
}

/// A line of a timeline.
#[derive(Clone, Serialize)]
pub(crate) struct Moment {
    pub(crate) at: Micros,
    pub(crate) by: String,
    pub(crate) text: String,
}

/// What a run did and found.
#[derive(Serialize)]
pub(crate) struct Report {
    pub(crate) plan: Plan,
    pub(crate) seconds: i64,
    pub(crate) counts: BTreeMap<&'static str, BTreeMap<String, u64>>,
    /// The peak resident memory of each process in each period. Zero means no sample.
    pub(crate) peak_memory_mib: BTreeMap<String, [u64; PERIODS]>,
    pub(crate) not_checked: Vec<String>,
    pub(crate) findings: Vec<Finding>,
}

impl Report {
    /// Returns why a run without findings has not passed, if it has not.
    pub(crate) fn why_inconclusive(&self) -> Option<&'static str> {
        let has = |group: &str| self.counts.contains_key(group);
        if !self.findings.is_empty() {
            None
        } else if has(INCOMPLETE) {
            Some("some checks could not run; the report lists them as not checked")
        } else if has("deliveries") || has("effects") {
            None
        } else {
            Some("nothing was delivered, so there was nothing to check; add --loads or --minutes")
        }
    }
}

impl Moment {
    pub(crate) fn of_driver(at: Micros, text: String) -> Self {
        Self { at, by: "driver".into(), text }
    }
}

/// Adds the database to the summary of a finding, unless it is the main one.
pub(crate) fn located(database: &str, summary: String) -> String {
    if database == MAIN { summary } else { format!("in {database}: {summary}") }
}

/// Returns the time of day in UTC, as the logs have it.
pub(crate) fn time_of(at: Micros) -> String {
    let seconds = at / 1_000_000;
    let milliseconds = at / 1000 % 1000;
    let hour = seconds / 3600 % 24;
    let minute = seconds / 60 % 60;
    format!("{hour:02}:{minute:02}:{:02}.{milliseconds:03}", seconds % 60)
}

impl fmt::Display for Report {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (group, counts) in &self.counts {
            let mut line = format!("{group:13}");
            for (name, count) in counts {
                if line.len() + name.len() > 90 {
                    writeln!(out, "{}", std::mem::replace(&mut line, " ".repeat(13)))?;
                }
                line += &format!(" {name} {count},");
            }
            writeln!(out, "{}", line.trim_end_matches(','))?;
        }

        writeln!(out, "\npeak memory in MiB, for each tenth of the run")?;
        for (process, peaks) in &self.peak_memory_mib {
            let cell = |peak| if peak == 0 { "    -".into() } else { format!("{peak:5}") };
            writeln!(out, "  {process:9}{}", peaks.map(cell).concat())?;
        }

        writeln!(out)?;
        for reason in &self.not_checked {
            writeln!(out, "not checked: {reason}")?;
        }
        for alike in self.findings.chunk_by(|one, next| one.rule == next.rule) {
            writeln!(out, "{}", alike[0])?;
            for finding in &alike[1..] {
                writeln!(out, "also: {}", finding.summary)?;
            }
        }

        match self.findings.len() {
            0 => writeln!(out, "no findings in {} s", self.seconds),
            count => writeln!(out, "findings in {} s: {count}", self.seconds),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{}: {}", self.rule, self.summary)?;
        for Moment { at, by, text } in &self.timeline {
            writeln!(out, "  {}  {by:11} {text}", time_of(*at))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_passes_only_with_deliveries_and_complete_checks() {
        let passes = |groups: &[&'static str]| {
            let report = Report {
                plan: crate::plan::tests::an_hour(1),
                seconds: 1,
                counts: groups.iter().map(|group| (*group, BTreeMap::new())).collect(),
                peak_memory_mib: BTreeMap::new(),
                not_checked: Vec::new(),
                findings: Vec::new(),
            };
            report.why_inconclusive().is_none()
        };

        assert!(passes(&["deliveries"]) && passes(&["effects"]));
        assert!(!passes(&["faults"]) && !passes(&["deliveries", INCOMPLETE]));
    }
}

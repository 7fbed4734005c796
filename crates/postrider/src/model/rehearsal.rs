//! What code would do with the unfinished jobs of its handlers.

use std::fmt;

use serde::Serialize;

/// The most findings of a rehearsal. Names such as `ship:7` can make one for each job.
const FINDINGS_MAX: usize = 100;
/// How many jobs a finding names.
const EXAMPLES_MAX: usize = 5;

/// What a rehearsed job would do, unless it simply goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Forecast {
    /// It differs from its record. A strict worker would hold it.
    Differs,
    /// A higher version has run it, so every worker with this code would hold it.
    NeedsHigherVersion,
    /// Its handler fails before the next step.
    Fails,
    /// Its way depends on a step that has to run again, so the rest could not be checked.
    Unknown,
}

/// Jobs that would do the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct RehearsalFinding {
    /// The name of their kind or subscription.
    pub name: String,
    /// Their database in a fleet, unless that is the main one.
    pub database: Option<String>,
    /// What they would do.
    pub forecast: Forecast,
    /// The same in words that follow "would".
    pub action: String,
    /// How many they are.
    pub jobs: u64,
    /// The ids of up to five.
    pub job_ids: Vec<i64>,
}

/// The report of [`crate::EngineBuilder::rehearse`]. It displays as a few lines for people.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Rehearsal {
    /// The unfinished jobs with steps that were rehearsed.
    pub jobs: u64,
    /// Those that would differ, fail, or need a higher version.
    pub affected: u64,
    /// Those that could not be checked to their end.
    pub unknown: u64,
    /// Up to 100 groups of those jobs, the largest first.
    pub findings: Vec<RehearsalFinding>,
}

impl Rehearsal {
    /// Whether no job would differ, fail, or need a higher version.
    #[must_use]
    pub fn is_safe(&self) -> bool {
        self.affected == 0
    }

    /// Counts one job, with what it would do unless it goes on.
    pub(crate) fn add(&mut self, finding: Option<RehearsalFinding>) {
        self.jobs += 1;
        let Some(new) = finding else { return };
        match new.forecast {
            Forecast::Unknown => self.unknown += 1,
            _ => self.affected += 1,
        }

        let is_same = |known: &RehearsalFinding| {
            (&known.name, &known.database, &known.action) == (&new.name, &new.database, &new.action)
        };
        if let Some(known) = self.findings.iter_mut().find(|known| is_same(known)) {
            known.jobs += 1;
            known.job_ids.extend(new.job_ids);
            known.job_ids.sort_unstable();
            known.job_ids.truncate(EXAMPLES_MAX);
        } else if self.findings.len() < FINDINGS_MAX {
            self.findings.push(new);
        }
        self.findings.sort_by_key(|finding| (u64::MAX - finding.jobs, finding.job_ids[0]));
    }
}

impl fmt::Display for Rehearsal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.findings {
            writeln!(f, "{finding}")?;
        }

        let listed: u64 = self.findings.iter().map(|finding| finding.jobs).sum();
        let unlisted = self.affected + self.unknown - listed;
        if unlisted > 0 {
            writeln!(f, "{} would not simply go on either", jobs(unlisted, "other"))?;
        }

        let fitting = self.jobs - self.affected - self.unknown;
        writeln!(
            f,
            "{fitting} of {} with steps would go on as before.",
            jobs(self.jobs, "unfinished")
        )?;
        f.write_str("No step ran, and no job was changed. Code outside steps did run.")
    }
}

impl fmt::Display for RehearsalFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, action, jobs: count, .. } = self;
        let place = self.database.as_ref().map(|name| format!(" in {name}")).unwrap_or_default();
        let plural = if *count == 1 { "" } else { "s" };
        let more = if *count > EXAMPLES_MAX as u64 { ", …" } else { "" };
        let ids = Vec::from_iter(self.job_ids.iter().map(i64::to_string)).join(", ");

        write!(f, "{name}{place}: {count} job{plural} would {action} (job{plural} {ids}{more})")
    }
}

fn jobs(count: u64, which: &str) -> String {
    format!("{count} {which} job{}", if count == 1 { "" } else { "s" })
}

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
    /// It differs from its record, so a strict worker would hold it. Or it waits for other events
    /// than the code does, and so would not be woken by those.
    Differs,
    /// A higher workflow version has run it, so every worker with this code would hold it.
    NeedsHigherVersion,
    /// Its handler fails before the next step, cannot read its arguments, or is gone.
    Fails,
    /// Its way depends on a step that has to run again, so the rest could not be checked.
    Unknown,
}

/// What a rehearsal has found out about one job. The words follow "would".
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Prospect {
    GoesOn,
    /// It goes on, but later than the code suggests.
    Lingers(String),
    Unknown(String),
    Affected(Forecast, String),
}

/// What was rehearsed.
#[derive(Clone, Copy)]
pub(crate) enum Subject {
    /// A job with steps.
    Workflow(i64),
    /// A job without steps.
    Job(i64),
    Schedule,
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
    /// The ids of up to five. There are none if the finding counts schedules.
    pub job_ids: Vec<i64>,
}

/// The report of [`crate::EngineBuilder::rehearse`]. It displays as a few lines for people.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Rehearsal {
    /// The unfinished jobs with steps that were rehearsed.
    pub jobs: u64,
    /// The jobs, with or without steps, and the schedules that would differ, fail, or need a higher
    /// version.
    pub affected: u64,
    /// The jobs that could not be checked to their end.
    pub unknown: u64,
    /// Up to 100 groups of those jobs, the largest first.
    pub findings: Vec<RehearsalFinding>,
    /// The jobs with steps that would go on.
    #[serde(skip)]
    fitting: u64,
    /// Groups of those that would stay in a wait which the code drops.
    #[serde(skip)]
    lingering: Vec<RehearsalFinding>,
    /// Sentences about the deployment that are no reason to stop it.
    #[serde(skip)]
    remarks: Vec<String>,
}

impl Rehearsal {
    /// Whether no job would differ, fail, or need a higher workflow version.
    #[must_use]
    pub fn is_safe(&self) -> bool {
        self.affected == 0
    }

    /// Counts one job or schedule of the handler `name`.
    pub(crate) fn add(
        &mut self,
        name: &str,
        database: Option<String>,
        subject: Subject,
        prospect: Prospect,
    ) {
        if matches!(subject, Subject::Workflow(_)) {
            self.jobs += 1;
            self.fitting += u64::from(matches!(prospect, Prospect::GoesOn | Prospect::Lingers(_)));
        }

        let (groups, forecast, action) = match prospect {
            Prospect::GoesOn => return,
            Prospect::Lingers(action) => (&mut self.lingering, Forecast::Unknown, action),
            Prospect::Unknown(action) => {
                self.unknown += 1;
                (&mut self.findings, Forecast::Unknown, action)
            }
            Prospect::Affected(forecast, action) => {
                self.affected += 1;
                (&mut self.findings, forecast, action)
            }
        };
        let job_ids = match subject {
            Subject::Workflow(id) | Subject::Job(id) => vec![id],
            Subject::Schedule => Vec::new(),
        };

        let name = name.to_owned();
        group(groups, RehearsalFinding { name, database, forecast, action, jobs: 1, job_ids });
    }

    /// Adds a sentence, unless another database of the fleet has had the same.
    pub(crate) fn remark(&mut self, sentence: String) {
        if self.remarks.len() < FINDINGS_MAX && !self.remarks.contains(&sentence) {
            self.remarks.push(sentence);
        }
    }
}

/// Adds one job to the group of those that would do the same, and keeps the largest group first.
fn group(groups: &mut Vec<RehearsalFinding>, new: RehearsalFinding) {
    let is_same = |known: &&mut RehearsalFinding| {
        (&known.name, &known.database, &known.action) == (&new.name, &new.database, &new.action)
            && known.job_ids.is_empty() == new.job_ids.is_empty()
    };

    if let Some(known) = groups.iter_mut().find(is_same) {
        known.jobs += 1;
        known.job_ids.extend(new.job_ids);
        known.job_ids.sort_unstable();
        known.job_ids.truncate(EXAMPLES_MAX);
    } else if groups.len() < FINDINGS_MAX {
        groups.push(new);
    }
    groups.sort_by_key(|finding| (u64::MAX - finding.jobs, finding.job_ids.first().copied()));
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

        for finding in &self.lingering {
            writeln!(f, "note: {finding}")?;
        }
        for remark in &self.remarks {
            writeln!(f, "note: {remark}")?;
        }

        let fitting = self.fitting;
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
        if self.job_ids.is_empty() {
            return write!(f, "{name}{place}: the jobs of {count} schedule{plural} would {action}");
        }

        let more = if *count > EXAMPLES_MAX as u64 { ", …" } else { "" };
        let ids = Vec::from_iter(self.job_ids.iter().map(i64::to_string)).join(", ");

        write!(f, "{name}{place}: {count} job{plural} would {action} (job{plural} {ids}{more})")
    }
}

fn jobs(count: u64, which: &str) -> String {
    format!("{count} {which} job{}", if count == 1 { "" } else { "s" })
}

//! The result of a check, as data and as text.

use std::fmt;

use serde::Serialize;

use crate::Micros;

/// The most findings shown for one rule and source. All violations are counted.
pub(crate) const FINDINGS_MAX: u64 = 5;

/// A guarantee, named after its violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Rule {
    /// Nothing that was committed is lost.
    Lost,
    /// Nothing appears that was rolled back, never produced, or meant for other recipients.
    Phantom,
    /// An event has one job per recipient, and a transactional effect is applied once.
    Duplicate,
    /// A failure, a fault or an operator explains each repeated delivery.
    Repeat,
    /// The deliveries of an ordered key run in order, one at a time.
    Order,
    /// Only the session that has a job's current lease can settle it.
    Stale,
    /// Concurrency and rate limits hold.
    Limit,
    /// All work finishes once the faults are over.
    Stuck,
}

impl Rule {
    /// Returns the name used in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Phantom => "phantom",
            Self::Duplicate => "duplicate",
            Self::Repeat => "repeat",
            Self::Order => "order",
            Self::Stale => "stale",
            Self::Limit => "limit",
            Self::Stuck => "stuck",
        }
    }

    fn guarantee(self) -> &'static str {
        match self {
            Self::Lost => "nothing committed is lost",
            Self::Phantom => "nothing uncommitted appears",
            Self::Duplicate => "one job per event and recipient",
            Self::Repeat => "each repeat has a cause",
            Self::Order => "keys stay in order",
            Self::Stale => "no stale result is accepted",
            Self::Limit => "limits hold",
            Self::Stuck => "nothing is stuck",
        }
    }
}

/// Where evidence comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Source {
    /// Postrider's tables.
    Tables,
    /// The write-ahead log.
    Wal,
    /// The observations of producers and receivers.
    History,
}

/// What a check found, and how much it saw.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The first few violations of each rule.
    pub findings: Vec<Finding>,
    /// The totals for each rule and source.
    pub checked: Vec<Checked>,
    /// What the evidence could not decide, and why.
    pub not_checked: Vec<String>,
    /// How many of `not_checked` are checks that ended with an error.
    pub failed_checks: u32,
}

/// How often a rule was applied to one source.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Checked {
    /// The rule.
    pub rule: Rule,
    /// The source.
    pub source: Source,
    /// The number of events, jobs or deliveries that it was applied to.
    pub cases: u64,
    /// The number of violations.
    pub violations: u64,
}

/// A violation.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// The violated rule.
    pub rule: Rule,
    /// What happened, in one sentence.
    pub summary: String,
    /// The observations that concern it, oldest first.
    pub timeline: Vec<Moment>,
}

/// One line of a timeline.
#[derive(Clone, Debug, Serialize)]
pub struct Moment {
    /// The time.
    pub at: Micros,
    /// The observing process or the table.
    pub by: String,
    /// The observation.
    pub text: String,
}

impl Report {
    /// Whether no rule was violated.
    pub fn is_clean(&self) -> bool {
        self.findings.is_empty()
    }

    /// Adds the results of another check.
    pub fn merge(&mut self, other: Self) {
        self.findings.extend(other.findings);
        self.not_checked.extend(other.not_checked);
        self.failed_checks += other.failed_checks;
        for checked in other.checked {
            let total = self.total(checked.rule, checked.source);
            total.cases += checked.cases;
            total.violations += checked.violations;
        }
    }

    pub(crate) fn total(&mut self, rule: Rule, source: Source) -> &mut Checked {
        let found = self.checked.binary_search_by_key(&(rule, source), |c| (c.rule, c.source));
        let index = found.unwrap_or_else(|index| {
            self.checked.insert(index, Checked { rule, source, cases: 0, violations: 0 });
            index
        });
        &mut self.checked[index]
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.findings {
            writeln!(f, "{finding}")?;
        }

        writeln!(
            f,
            "{:<10}{:<32}{:>10}{:>10}{:>10}",
            "", "cases checked in", "tables", "WAL", "history"
        )?;

        for totals in self.checked.chunk_by(|a, b| a.rule == b.rule) {
            let verdict = if totals.iter().any(|total| total.violations > 0) {
                "violated"
            } else if totals.iter().any(|total| total.cases > 0) {
                "ok"
            } else {
                "no cases"
            };
            write!(f, "{verdict:<10}{:<32}", totals[0].rule.guarantee())?;
            for source in [Source::Tables, Source::Wal, Source::History] {
                match totals.iter().find(|total| total.source == source) {
                    Some(total) => write!(f, "{:>10}", total.cases)?,
                    None => write!(f, "{:>10}", "-")?,
                }
            }
            writeln!(f)?;
        }

        if !self.not_checked.is_empty() {
            writeln!(f, "\nnot checked:")?;
        }
        for gap in &self.not_checked {
            writeln!(f, "  {}", printable(gap))?;
        }

        let shown = self.findings.len() as u64;
        match self.checked.iter().map(|total| total.violations).sum::<u64>().max(shown) {
            0 if self.failed_checks > 0 => {
                writeln!(f, "\nno violation found, but not all checks could run")
            }
            0 => writeln!(f, "\nno violation found"),
            1 => writeln!(f, "\n1 violation"),
            all if all == shown => writeln!(f, "\n{all} violations"),
            all => writeln!(f, "\n{all} violations, {shown} shown"),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}: {}", self.rule.name(), printable(&self.summary))?;
        let width = self.timeline.iter().map(|moment| moment.by.len().min(40)).max().unwrap_or(0);
        for Moment { at, by, text } in &self.timeline {
            let ms = (at / 1000).rem_euclid(86_400_000);
            let hour = ms / 3_600_000;
            let minute = ms / 60_000 % 60;
            let second = ms / 1000 % 60;
            write!(f, "  {hour:02}:{minute:02}:{second:02}.{:03}Z", ms % 1000)?;
            writeln!(f, "  {:<width$}  {}", printable(by), printable(text))?;
        }
        Ok(())
    }
}

/// Replaces control characters, because names and errors come from outside.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

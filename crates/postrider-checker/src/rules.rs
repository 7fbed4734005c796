//! Judges a history. Each submodule has the rules about one subject.
//!
//! A rule reports only what the evidence proves. Where a fault or an operator could explain an
//! observation, it is legal, so short and precisely described faults give the strictest check.

mod arrivals;
mod completion;
mod limits;
mod order;
mod pipelining;
mod transactions;

use std::time::Duration;

use crate::evidence::{Evidence, NONE, Name, Observation};
use crate::history::micros;
use crate::id::Id;
use crate::report::FINDINGS_MAX;
use crate::violation::{Subject, Violation};
use crate::{Action, Effect, Error, Fact, History, Micros, Report, Rule, Source, now, timeline};

/// The tolerances of [`check`].
#[derive(Clone, Debug)]
pub struct Options {
    /// How long a fault or an operator's action still has effects after its end. Defaults to 5 s.
    pub fault_margin: Duration,
    /// The greatest difference between the clocks of two writers. Defaults to zero.
    pub clock_skew: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self { fault_margin: Duration::from_secs(5), clock_skew: Duration::ZERO }
    }
}

/// Applies all rules to a history. Blocks while it reads the files: once, and again if there are
/// findings.
pub fn check(history: &History, options: &Options) -> Result<Report, Error> {
    let mut evidence = Evidence::default();
    let mut tally = Tally::default();
    let mut tables = transactions::Tables::default();

    let began = now();
    let mut later = 0;
    let incomplete = history.read(&mut |entry| {
        // Skips deliveries that began after this check, because their cause may be appended to a
        // file that has already been read.
        if entry.at > began && timeline::delivery(&entry.fact).is_some() {
            later += 1;
            return;
        }
        if let Fact::Wal(changes) = &entry.fact {
            tables.commit(changes, &mut tally);
        }
        evidence.add(entry);
    })?;

    drop(tables);
    tally.gap(incomplete, "history lines that were cut off");
    tally.gap(later, "receivers' entries from after the start of this check");

    let skew = micros(options.clock_skew);
    let margin = micros(options.fault_margin) + skew;
    evidence.finish(margin);

    let mut judge = Judge { evidence: &evidence, margin, skew, tally };
    judge.check_completion();
    judge.check_arrivals();
    judge.check_order();
    judge.check_limits();

    let Tally { mut report, violations } = judge.tally;
    report.findings = timeline::findings(history, &evidence, violations, margin)?;
    Ok(report)
}

/// The results so far.
#[derive(Default)]
struct Tally {
    report: Report,
    violations: Vec<Violation>,
}

impl Tally {
    fn case(&mut self, rule: Rule, source: Source) {
        self.report.total(rule, source).cases += 1;
    }

    fn flag(&mut self, rule: Rule, source: Source, subject: Subject, summary: String) {
        let total = self.report.total(rule, source);
        total.violations += 1;
        if total.violations <= FINDINGS_MAX {
            self.violations.push(Violation { rule, summary, subject });
        }
    }

    /// Notes cases that cannot be decided.
    fn gap(&mut self, count: u64, what: &str) {
        if count > 0 {
            self.report.not_checked.push(format!("{what}: {count}"));
        }
    }
}

/// How much a fault can explain. Each level includes those before it.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Severity {
    Delay,
    Interrupt,
    Freeze,
    Rewind,
}

impl Severity {
    fn of(effect: Effect) -> Self {
        match effect {
            Effect::Delay => Self::Delay,
            Effect::Interrupt | Effect::ServerCrash => Self::Interrupt,
            Effect::Freeze => Self::Freeze,
            Effect::Rewind { .. } => Self::Rewind,
        }
    }
}

struct Judge<'a> {
    evidence: &'a Evidence,
    margin: Micros,
    skew: Micros,
    tally: Tally,
}

impl Judge<'_> {
    fn case(&mut self, rule: Rule) {
        self.tally.case(rule, Source::History);
    }

    /// Reports a violation. The summary may refer to the recipient as `{to}`.
    fn flag(&mut self, rule: Rule, items: &[Id], recipient: Name, summary: &str) {
        let summary = summary.replace("{to}", self.evidence.names.text(recipient));
        let subject = Subject { items: items.to_vec(), recipient, ..Subject::default() };
        self.tally.flag(rule, Source::History, subject, summary);
    }

    /// Whether a fault of at least this severity was in effect in a period. If `observations` are
    /// given, it must be able to affect one of their processes.
    fn had_fault(
        &self,
        least: Severity,
        from: Micros,
        to: Micros,
        observations: &[&Observation],
    ) -> bool {
        let is_affected = |process: &str| {
            observations.is_empty()
                || observations.iter().any(|seen| self.evidence.names.text(seen.process) == process)
        };
        self.evidence.faults.iter().any(|period| {
            period.began <= to + self.skew
                && from <= period.ended + self.margin
                && Severity::of(period.fault.effect) >= least
                && period.fault.process.as_deref().is_none_or(is_affected)
        })
    }

    /// Whether an operator's action in a period may have affected a delivery.
    fn had_action(
        &self,
        wanted: Action,
        item: Id,
        recipient: Name,
        from: Micros,
        to: Micros,
    ) -> bool {
        let lists = [Some(item), None].map(|item| self.evidence.actions.get(&item));
        lists.into_iter().flatten().flatten().any(|&(action, target, at)| {
            action == wanted
                && (target == NONE || recipient == NONE || target == recipient)
                && (from - self.margin..=to + self.skew).contains(&at)
        })
    }
}

//! What the driver remembers of a run: the history, the faults, and its own findings.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use postrider_checker::{Effect, Fact, Micros, Writer, now};

use crate::Result;
use crate::kinds::Kind;
use crate::plan::Fault;
use crate::report::{Finding, Moment, time_of};

/// One second in the history's unit.
pub(crate) const SECOND: Micros = 1_000_000;
/// The number of distinct log lines that a timeline shows.
const LOG_LINES: usize = 8;
/// The number of findings kept for each rule.
pub(crate) const FINDINGS_MAX: usize = 3;

/// The time during which a fault was in force.
pub(crate) struct Span {
    pub(crate) fault: Fault,
    pub(crate) began: Micros,
    pub(crate) ended: Option<Micros>,
}

/// The records of one run.
pub(crate) struct Journal {
    pub(crate) history: PathBuf,
    pub(crate) began: Micros,
    pub(crate) driver: Writer,
    pub(crate) spans: RefCell<Vec<Span>>,
    pub(crate) findings: RefCell<Vec<Finding>>,
    /// How often each thing happened, by group.
    pub(crate) counts: RefCell<BTreeMap<&'static str, BTreeMap<String, u64>>>,
    /// The first failure of the driver itself, which makes the run invalid.
    pub(crate) failure: RefCell<Option<String>>,
    log: File,
    recent: RefCell<VecDeque<Moment>>,
}

impl Journal {
    pub(crate) fn create(directory: &Path) -> Result<Self> {
        let history = directory.join("history");
        std::fs::create_dir_all(&history)?;
        Ok(Self {
            driver: Writer::open(&history.join("run.jsonl"), "driver")?,
            history,
            began: now(),
            spans: RefCell::default(),
            findings: RefCell::default(),
            counts: RefCell::default(),
            failure: RefCell::default(),
            log: File::create(directory.join("processes.log"))?,
            recent: RefCell::default(),
        })
    }

    /// Opens the history under the name of a process. One thread writes all entries, in order.
    pub(crate) fn writer(&self, by: &str) -> Result<Writer> {
        Ok(Writer::open(&self.history.join("run.jsonl"), by)?)
    }

    pub(crate) fn write(&self, writer: &Writer, fact: Fact) {
        if let Fact::Succeeded(delivery) | Fact::Received(delivery) | Fact::Applied(delivery) =
            &fact
        {
            let group = if matches!(fact, Fact::Applied(_)) { "effects" } else { "deliveries" };
            self.count(group, &delivery.recipient, 1);
        }

        if let Err(error) = writer.write(fact) {
            self.fail(error.to_string());
        }
    }

    /// Writes a fact under the driver's name.
    pub(crate) fn record(&self, fact: Fact) {
        self.write(&self.driver, fact);
    }

    /// Counts an operator's command under its name, or as failed.
    pub(crate) fn count_command(&self, name: &str, result: &Result) {
        self.count("commands", if result.is_ok() { name } else { "failed" }, 1);
    }

    pub(crate) fn count(&self, group: &'static str, name: &str, times: u64) {
        *self.counts.borrow_mut().entry(group).or_default().entry(name.into()).or_default() +=
            times;
    }

    pub(crate) fn fail(&self, reason: String) {
        self.failure.borrow_mut().get_or_insert(reason);
    }

    /// Appends to the log of all processes.
    pub(crate) fn log(&self, by: &str, text: &str) {
        // No verdict depends on the log.
        let _ = (&self.log).write_all(format!("{} {by}: {text}\n", time_of(now())).as_bytes());

        if let Some((_, text)) = text.split_once(" WARN ").or_else(|| text.split_once("ERROR ")) {
            let text: String = text.chars().take(240).collect();
            let mut recent = self.recent.borrow_mut();
            recent.retain(|moment| moment.text != text);
            recent.truncate(LOG_LINES - 1);
            recent.push_front(Moment { at: now(), by: by.into(), text });
        }
    }

    /// Shows progress on standard error.
    pub(crate) fn say(&self, text: &str) {
        self.log("driver", text);
        let _ = writeln!(std::io::stderr(), "{}  {text}", time_of(now()));
    }

    /// Records the start of a fault, and returns its number for [`Self::end`].
    pub(crate) fn begin(&self, fault: Fault, effect: Effect) -> usize {
        let id = self.spans.borrow().len();
        let name = fault.to_string();
        self.say(&name);
        self.count("faults", &fault.kind.to_string(), 1);

        self.spans.borrow_mut().push(Span { fault, began: now(), ended: None });
        let entry = postrider_checker::Fault { id: id as u64, name, effect, process: None };
        self.record(Fact::FaultBegan(entry));
        id
    }

    pub(crate) fn end(&self, id: usize) {
        self.spans.borrow_mut()[id].ended = Some(now());
        self.log("driver", &format!("end of {}", self.spans.borrow()[id].fault));
        self.record(Fact::FaultEnded { id: id as u64 });
    }

    /// Returns the faults that were in force at any time between `from` and `to`.
    pub(crate) fn faults_between(&self, from: Micros, to: Micros) -> Vec<Fault> {
        let overlaps = |span: &&Span| span.began <= to && span.ended.is_none_or(|end| end >= from);
        self.spans.borrow().iter().filter(overlaps).map(|span| span.fault).collect()
    }

    /// Returns whether a fault may have cut or repeated an attempt between `from` and `to`.
    pub(crate) fn was_disturbed(&self, from: Micros, to: Micros) -> bool {
        self.spans.borrow().iter().any(|span| {
            let margin = match span.fault.kind {
                Kind::Kill | Kind::Deploy => 5 * SECOND,
                kind if kind.is_harmless() => return false,
                // The times may be those of the server's clock.
                Kind::ClockStep => 60 * SECOND,
                // A process may work on for a while before it learns that it has lost its jobs.
                _ => 20 * SECOND,
            };
            span.began - margin <= to && span.ended.is_none_or(|end| end + margin >= from)
        })
    }

    /// Adds a finding about the time from `from` to `to`, with the faults and warnings around it.
    pub(crate) fn find(
        &self,
        rule: &'static str,
        summary: String,
        from: Micros,
        to: Micros,
        mut timeline: Vec<Moment>,
    ) {
        let mut findings = self.findings.borrow_mut();
        if findings.iter().filter(|finding| finding.rule == rule).count() >= FINDINGS_MAX {
            return;
        }
        self.say(&format!("FINDING {rule}: {summary}"));

        let from = from - 60 * SECOND;
        for span in self.spans.borrow().iter() {
            if span.began <= to && span.ended.is_none_or(|end| end >= from) {
                let moment = |at, word| Moment::of_driver(at, format!("{word}: {}", span.fault));
                timeline.push(moment(span.began, "fault began"));
                timeline.extend(span.ended.map(|end| moment(end, "fault ended")));
            }
        }
        let recent = self.recent.borrow();
        timeline.extend(recent.iter().filter(|line| (from..to).contains(&line.at)).cloned());

        timeline.push(Moment::of_driver(to, summary.clone()));
        timeline.sort_by_key(|moment| moment.at);
        findings.push(Finding { rule, summary, timeline });
    }
}

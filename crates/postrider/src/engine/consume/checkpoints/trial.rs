//! What a rehearsal asks of one run, and what that run finds out about its job's waits.
//!
//! A deployment wakes no job. One that is asleep goes on waiting for what the old code has stored,
//! so the new code can miss events without ever differing from its record.

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::model::wait::{Awaited, OpenWait};

/// One run of a rehearsal.
pub(in super::super) struct Trial {
    pub(in super::super) purpose: Purpose,
    /// The waits in which the job is asleep.
    waits: Vec<OpenWait>,
    findings: Mutex<Findings>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum Purpose {
    /// The job's payload is converted for its handler, which is not called.
    Read,
    /// The handler runs until new work would begin.
    Run,
    /// The handler runs past the open waits, as if they had ended like this, until it has caught
    /// up.
    RunPast(WaitEnd),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in super::super) enum WaitEnd {
    AsHoped,
    TimedOut,
}

#[derive(Default)]
struct Findings {
    has_met_wait: bool,
    /// What the job would do about a wait that the code has changed.
    changed: Option<String>,
    /// A wait for events that the code has and the job has not.
    added: Option<(String, Awaited)>,
    dropped: Vec<String>,
}

impl Trial {
    pub(in super::super) fn new(purpose: Purpose, waits: Vec<OpenWait>) -> Self {
        Self { purpose, waits, findings: Mutex::default() }
    }

    pub(super) fn wait(&self, stored_name: &str) -> Option<&OpenWait> {
        self.waits.iter().find(|wait| wait.name == stored_name)
    }

    /// Notes a call without a stored result. `awaited` is `None` for a step or a race.
    pub(super) fn note_call(&self, name: &str, stored_name: &str, awaited: Option<Awaited>) {
        let mut findings = self.findings();
        let Some(stored) = self.wait(stored_name) else {
            let events = awaited.filter(|it| matches!(it, Awaited::Events { .. }));
            findings.added = findings.added.take().or(events.map(|it| (name.to_owned(), it)));
            return;
        };

        // Only a run can end a sleep or a condition, and that is held before it begins one.
        findings.has_met_wait |= matches!(
            stored.awaited,
            Awaited::Children | Awaited::Events { is_condition: false, .. }
        );
        if !stored.is_due && !awaited.as_ref().is_some_and(|it| it.is_same_as(&stored.awaited)) {
            let (old, new) = stored.awaited.contrasted_with(awaited.as_ref());
            let action = format!("go on waiting in `{name}` for {old}, while the code {new}");
            findings.changed.get_or_insert(action);
        }
    }

    pub(super) fn note_drop(&self, stored_name: &str) {
        if self.wait(stored_name).is_some() {
            self.findings().dropped.push(stored_name.to_owned());
        }
    }

    /// Whether the run has come to a wait of its job that will be over before the next run.
    pub(in super::super) fn has_met_wait(&self) -> bool {
        self.findings().has_met_wait
    }

    /// Returns how the job would miss what the code waits for, in words that follow "would".
    pub(in super::super) fn missed_events(&self) -> Option<String> {
        let findings = self.findings();
        let is_kept = |wait: &&OpenWait| !wait.is_due && !findings.dropped.contains(&wait.name);

        findings.changed.clone().or_else(|| {
            let (name, awaited) = findings.added.as_ref()?;
            let asleep_in = &self.waits.iter().find(is_kept)?.name;
            Some(format!("not wait in `{name}` for {} before `{asleep_in}` ends", awaited.what()))
        })
    }

    /// Returns a wait that the code drops, but that nothing ends before the job runs again.
    pub(in super::super) fn dropped_wait(&self) -> Option<String> {
        let is_asleep = self.waits.iter().any(|wait| !wait.is_due);
        self.findings().dropped.first().filter(|_| is_asleep).cloned()
    }

    fn findings(&self) -> MutexGuard<'_, Findings> {
        // A panic cannot leave the findings inconsistent.
        self.findings.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

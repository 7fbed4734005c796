//! Compares a run with the record of its job's earlier runs.
//!
//! A right run asks for every stored step and open wait before it needs anything new. So new work
//! while some are *unvisited* shows that the code or its input has changed. The exceptions are in
//! the [`Outline`], which a run stores before it begins the work that depends on them.
//!
//! A branch may be about to ask for an unvisited step, so that is a difference only once the
//! handler has been idle for a while.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use crate::model::children::{DIGEST_BYTES, NewChildren};
use crate::model::difference::{
    Difference, DifferenceKind, DifferenceState, Outline, RecordChanges,
};
use crate::model::rename::FormerNames;
use crate::store::StoredRecord;

/// How long an idle handler has to ask for the unvisited steps, besides twice the outline's lag.
const PATIENCE: Duration = Duration::from_secs(2);
/// A call within this time of a reply counts as a reaction to it.
const PROMPT: Duration = Duration::from_millis(100);
const LAG_MAX: Duration = Duration::from_secs(60);
/// The most names in each list of the outline, since steps that fail have no limit.
const NAMES_MAX: usize = 2_000;
const DIFFERENCES_MAX: usize = 20;

pub(super) struct Record {
    /// The workflow version of the run's code.
    version: i32,
    /// Whether new work waits until no step is unvisited.
    pub(super) blocks: bool,
    outline: Outline,
    /// In the order in which they were stored.
    unvisited: Vec<String>,
    /// The first work that has begun while steps were unvisited.
    first_new: Option<String>,
    /// Those that were warned of or allowed.
    differences: Vec<Difference>,
    digests: HashMap<String, Vec<u8>>,
    /// Where the children of a step were started, if this run has them in another order.
    places: HashMap<String, Vec<i32>>,
    /// The steps that were saved in the handler's transactions, and are not known to be committed.
    pub(super) saved: Vec<String>,
    changes: RecordChanges,
    /// Whether the stored record lacks something that a later run needs.
    is_outdated: bool,
    pub(super) is_held: bool,
    pace: Pace,
}

/// When the handler has made its calls.
struct Pace {
    began: Instant,
    /// The time of the last request or reply that may lead to a call.
    active_at: Instant,
    has_branches: bool,
    /// Keeps the wait within the job's timeout.
    patience_max: Duration,
}

impl Record {
    pub(super) fn new(version: i32, blocks: bool, began: Instant, timeout: Duration) -> Self {
        let patience_max = timeout.mul_f32(0.75);
        Self {
            version,
            blocks,
            outline: Outline::default(),
            unvisited: Vec::new(),
            first_new: None,
            differences: Vec::new(),
            digests: HashMap::new(),
            places: HashMap::new(),
            saved: Vec::new(),
            changes: RecordChanges::default(),
            is_outdated: false,
            is_held: false,
            pace: Pace { began, active_at: began, has_branches: false, patience_max },
        }
    }

    pub(super) fn load(&mut self, stored: StoredRecord, names: Vec<String>) {
        let StoredRecord { highest_version, outline, differences, is_held, digests } = stored;
        self.is_outdated |= highest_version < Some(self.version);
        self.outline = outline;
        self.is_held = is_held;
        self.digests = digests;
        self.unvisited = names;

        let skipped = differences.iter().filter(|it| it.kind == DifferenceKind::SkippedSteps);
        let allowed = skipped.flat_map(|difference| &difference.steps);
        for name in Vec::from_iter(self.outline.excused.iter().chain(allowed).cloned()) {
            self.pass(&name);
        }
        self.differences = differences;
    }

    pub(super) fn visit(&mut self, name: &str) {
        if let Some(index) = self.unvisited.iter().position(|stored| stored == name) {
            self.unvisited.remove(index);
        }
    }

    /// Notes that the run needs neither a step nor those inside it.
    pub(super) fn pass(&mut self, name: &str) {
        self.visit(name);

        let inside = &self.outline.inside;
        if !inside.is_empty() {
            self.unvisited.retain(|stored| !Self::encloses(inside, name, stored));
        }
    }

    /// Whether the run has asked for all that it has to.
    pub(super) fn has_caught_up(&self) -> bool {
        self.unvisited.is_empty()
    }

    /// Whether a call may begin before the run has caught up.
    pub(super) fn is_repeatable(&self, name: &str) -> bool {
        self.outline.repeatable.contains(name) || self.outline.excused.contains(name)
    }

    /// Whether the run must catch up before its job is suspended.
    pub(super) fn delays_suspension(&self) -> bool {
        !self.has_caught_up() && (self.blocks || self.first_new.is_some())
    }

    /// Returns when an idle handler has had enough time to catch up.
    pub(super) fn deadline(&self) -> Instant {
        let patience = PATIENCE + Duration::from_millis(self.outline.lag_ms).min(LAG_MAX) * 2;
        self.pace.active_at + patience.min(self.pace.patience_max)
    }

    /// Whether the handler has had calls open side by side.
    pub(super) fn has_branches(&self) -> bool {
        self.pace.has_branches
    }

    pub(super) fn note_activity(&mut self) {
        self.pace.active_at = Instant::now();
    }

    /// Notes how long the branch of a call that has arrived at `at` may have been outside steps.
    pub(super) fn note_lag(&mut self, at: Instant, is_alone: bool) {
        // The steps of one branch may hide that another has been silent since the run began.
        let is_second_branch = !is_alone && !self.pace.has_branches;
        self.pace.has_branches |= !is_alone;

        let silence = at.saturating_duration_since(self.pace.active_at);
        if silence < PROMPT && !is_second_branch {
            return;
        }

        let lag = if self.pace.has_branches { at - self.pace.began } else { silence };
        let lag_ms = u64::try_from(lag.min(LAG_MAX).as_millis()).unwrap_or_default();
        if lag > PATIENCE / 2 && lag_ms > self.outline.lag_ms.saturating_mul(3) / 2 {
            self.outline.lag_ms = lag_ms;
            self.is_outdated = true;
        }
    }

    /// Notes that work begins, perhaps inside another step.
    pub(super) fn note_work(&mut self, name: &str, outer: Option<&str>, is_resumed: bool) {
        if !is_resumed && !self.has_caught_up() && !self.is_repeatable(name) {
            self.first_new.get_or_insert_with(|| name.to_owned());
        }

        let Some(outer) = outer else { return };
        self.allow_repetition(outer);
        if self.outline.inside.len() < NAMES_MAX {
            let known = self.outline.inside.insert(name.to_owned(), outer.to_owned());
            self.is_outdated |= known.as_deref() != Some(outer);
        }
    }

    /// Notes that a later run may have to begin this step again, to reach the following ones.
    pub(super) fn allow_repetition(&mut self, name: &str) {
        if !self.is_repeatable(name) && self.outline.repeatable.len() < NAMES_MAX {
            self.outline.repeatable.insert(name.to_owned());
            self.is_outdated = true;
        }
    }

    /// Notes that later steps depend on a step's not having finished, so that it may begin only
    /// once a run has caught up. Such a run never gets to the steps inside it.
    pub(super) fn forbid_repetition(&mut self, name: &str) {
        self.is_outdated |= self.outline.repeatable.remove(name);

        let inside = &self.outline.inside;
        let is_inside = |inner: &&String| Self::encloses(inside, name, inner);
        for inner in Vec::from_iter(inside.keys().filter(is_inside).cloned()) {
            self.excuse(&inner);
        }
    }

    fn encloses(inside: &BTreeMap<String, String>, outer: &str, inner: &str) -> bool {
        let around = std::iter::successors(inside.get(inner), |step| inside.get(*step));
        around.take(inside.len()).any(|step| step == outer)
    }

    /// Notes that no run has to ask for a step.
    pub(super) fn excuse(&mut self, name: &str) {
        self.pass(name);
        if self.outline.excused.len() < NAMES_MAX {
            self.is_outdated |= self.outline.excused.insert(name.to_owned());
        }
    }

    /// Lets the run go on without a step, which is stored, an open wait, or rolled back.
    pub(super) fn drop_step(&mut self, name: &str, is_open_wait: bool) {
        self.pass(name);
        if let Some(index) = self.saved.iter().position(|saved| saved == name) {
            self.saved.remove(index);
            self.allow_repetition(name);
        }

        if is_open_wait {
            self.changes.dropped.push(name.to_owned());
            self.is_outdated = true;
        }
    }

    pub(super) fn rename(&mut self, former: &str, name: &str, is_stored: bool) {
        let Outline { repeatable, excused, inside, .. } = &mut self.outline;
        for names in [repeatable, excused] {
            if names.remove(former) {
                names.insert(name.to_owned());
            }
        }
        if let Some(outer) = inside.remove(former) {
            inside.insert(name.to_owned(), outer);
        }
        for known in inside.values_mut().chain(&mut self.unvisited).filter(|it| *it == former) {
            name.clone_into(known);
        }

        if let Some(digests) = self.digests.remove(former) {
            self.digests.insert(name.to_owned(), digests);
        }
        if is_stored {
            self.changes.renamed.push((former.to_owned(), name.to_owned()));
            self.is_outdated = true;
        }
    }

    /// Returns the name that a step has in the database, where a new one may not have arrived yet.
    pub(super) fn stored_name<'a>(&'a self, name: &'a str) -> &'a str {
        let pairs = self.changes.renamed.iter().rev();
        pairs.fold(name, |name, (former, new)| if new == name { former } else { name })
    }

    pub(super) fn knows_children_of(&self, name: &str) -> bool {
        self.digests.contains_key(name)
    }

    /// Returns how many children a step has started. Version 0.2.0 has not noted that.
    pub(super) fn children_started_by(&self, name: &str) -> usize {
        self.digests.get(name).map_or(1, |digests| digests.len() / DIGEST_BYTES)
    }

    /// Whether a step has started other children than it asks for, or these in another order.
    pub(super) fn has_started_others(&self, name: &str, asked: &NewChildren) -> bool {
        self.digests.get(name).is_some_and(|started| *started != asked.digests)
    }

    /// Matches the children that a step asks for with those that it has started.
    pub(super) fn match_children(
        &mut self,
        name: &str,
        asked: &NewChildren,
        kind_names: &FormerNames,
    ) -> Option<Difference> {
        if let Some(places) = asked.places_among(self.digests.get(name)?, kind_names) {
            self.places.insert(name.to_owned(), places);
            return None;
        }

        let found = self.difference(DifferenceKind::OtherChildren, vec![name.to_owned()]);
        (!self.is_known(&found)).then_some(found)
    }

    pub(super) fn places_of(&self, name: &str) -> Option<&[i32]> {
        self.places.get(name).map(Vec::as_slice)
    }

    /// Returns the difference of a run that goes on with `next`, or completes its job, without
    /// having caught up.
    pub(super) fn skipped(&self, next: Option<&str>) -> Option<Difference> {
        let instead = self.first_new.clone().or(next.map(str::to_owned));
        let found = || self.difference(DifferenceKind::SkippedSteps, self.unvisited.clone());
        (!self.has_caught_up()).then(|| Difference { instead, ..found() })
    }

    pub(super) fn difference(&self, kind: DifferenceKind, steps: Vec<String>) -> Difference {
        Difference::new(kind, steps, self.version)
    }

    /// Lets the run go on in spite of a difference. Returns it as a warning, unless it is known.
    pub(super) fn accept(&mut self, found: Difference) -> Option<Difference> {
        if found.kind == DifferenceKind::SkippedSteps {
            found.steps.iter().for_each(|name| self.excuse(name));
            self.unvisited.clear();
        }
        if self.is_known(&found) || self.differences.len() >= DIFFERENCES_MAX {
            return None;
        }

        let warning = Difference { state: DifferenceState::Warned, ..found };
        self.differences.push(warning.clone());
        self.changes.warnings.push(warning.clone());
        self.is_outdated = true;
        Some(warning)
    }

    fn is_known(&self, found: &Difference) -> bool {
        self.differences.iter().any(|known| known.kind == found.kind && known.steps == found.steps)
    }

    /// Returns what must be stored before the run goes on.
    pub(super) fn news(&self) -> Option<(&Outline, &RecordChanges)> {
        let ends_hold = self.is_held && self.has_caught_up();
        (self.is_outdated || ends_hold).then_some((&self.outline, &self.changes))
    }

    pub(super) fn has_renamed(&self) -> bool {
        !self.changes.renamed.is_empty()
    }

    /// Whether operators should see some of the news even if the job completes.
    pub(super) fn has_last_words(&self) -> bool {
        self.is_held || !self.changes.warnings.is_empty() || !self.changes.dropped.is_empty()
    }

    pub(super) fn note_stored(&mut self) {
        self.changes = RecordChanges::default();
        self.is_outdated = false;
        self.is_held = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how long the next run may be idle, if this one has made a call after `silence`.
    fn patience_after(silence: Duration, is_alone: bool) -> Duration {
        let began = Instant::now();
        let new_run = || Record::new(1, true, began, Duration::from_secs(3600));

        let mut first = new_run();
        first.note_lag(began + silence, is_alone);
        let outline = if first.news().is_some() { first.outline } else { Outline::default() };

        let mut next = new_run();
        next.load(StoredRecord { outline, ..StoredRecord::default() }, Vec::new());
        next.deadline() - began
    }

    #[test]
    fn code_that_is_slow_outside_its_steps_gets_longer_to_catch_up() {
        let seconds = Duration::from_secs;
        for is_alone in [true, false] {
            assert_eq!(patience_after(PROMPT, is_alone), PATIENCE);
            assert_eq!(patience_after(seconds(3), is_alone), PATIENCE + seconds(6));
            assert_eq!(patience_after(seconds(600), is_alone), PATIENCE + LAG_MAX * 2);
        }
    }
}

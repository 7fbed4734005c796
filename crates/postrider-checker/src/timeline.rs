//! Turns violations into findings by reading the history again for the entries that concern them.

use crate::database::fill;
use crate::evidence::{Evidence, NONE};
use crate::history::TIME_MAX;
use crate::id::{Id, id};
use crate::violation::Violation;
use crate::{
    Action, Change, Delivery, Entry, Error, Fact, Finding, History, Item, JobRow, Micros, Moment,
    Outcome,
};

/// The most entries kept from each end of a timeline.
const END_LENGTH: usize = 30;
/// The most faults, and the most bulk actions, in a timeline.
const CIRCUMSTANCES_MAX: usize = 10;

pub(crate) fn findings(
    history: &History,
    evidence: &Evidence,
    violations: Vec<Violation>,
    margin: Micros,
) -> Result<Vec<Finding>, Error> {
    let mut drafts: Vec<_> = violations.into_iter().map(|it| Draft::new(it, evidence)).collect();
    if !drafts.is_empty() {
        history.read(&mut |entry| {
            let ids = ids(&entry.fact);
            drafts.iter_mut().for_each(|draft| draft.read(&entry, &ids));
        })?;
    }
    Ok(drafts.into_iter().map(|draft| draft.finish(margin)).collect())
}

/// Returns the verb and the delivery of a receiver's entry.
pub(crate) fn delivery(fact: &Fact) -> Option<(&'static str, &Delivery)> {
    Some(match fact {
        Fact::Started(delivery) => ("started", delivery),
        Fact::Succeeded(delivery) => ("finished", delivery),
        Fact::Failed(delivery) => ("failed", delivery),
        Fact::Received(delivery) => ("received", delivery),
        Fact::Accepted(delivery) => ("had its result accepted for", delivery),
        Fact::Applied(delivery) => ("applied", delivery),
        _ => return None,
    })
}

/// Hashes the names in a fact, one per element, so that each draft need not do it again.
fn ids(fact: &Fact) -> Vec<Id> {
    match fact {
        Fact::Produced { items, .. } => items.iter().map(|item| id(&item.item)).collect(),
        Fact::Stored(items) | Fact::ReplayExpected { items, .. } => items.iter().map(id).collect(),
        Fact::Wal(changes) => changes.iter().map(|change| change.item().map_or(0, id)).collect(),
        Fact::Ended { transaction: name, .. }
        | Fact::Incomplete { item: name, .. }
        | Fact::Operator { item: Some(name), .. } => vec![id(name)],
        other => Vec::from_iter(delivery(other).map(|(_, delivery)| id(&delivery.item))),
    }
}

/// A finding whose timeline is being collected.
struct Draft<'a> {
    evidence: &'a Evidence,
    violation: Violation,
    /// The names of the violation's items.
    names: Vec<String>,
    transactions: Vec<Id>,
    /// The events and jobs of those items, as the current witness has shown them.
    events: Vec<i64>,
    jobs: Vec<i64>,
    moments: Vec<Moment>,
    omitted: usize,
}

impl<'a> Draft<'a> {
    fn new(violation: Violation, evidence: &'a Evidence) -> Self {
        let subject = &violation.subject;
        let produced = subject.items.iter().filter_map(|&item| evidence.item(item));
        Self {
            evidence,
            names: vec![String::new(); subject.items.len()],
            transactions: produced.map(|item| item.transaction).collect(),
            events: subject.events.clone(),
            jobs: subject.jobs.clone(),
            violation,
            moments: Vec::new(),
            omitted: 0,
        }
    }

    fn read(&mut self, entry: &Entry, ids: &[Id]) {
        for (index, id) in ids.iter().enumerate() {
            let item = self.violation.subject.items.iter().position(|item| item == id);
            let text = match (&entry.fact, item) {
                (Fact::Wal(changes), _) => self.change(&changes[index], item.is_some()),
                (Fact::Ended { transaction, outcome }, _) => self
                    .transactions
                    .contains(id)
                    .then(|| format!("transaction {transaction} {}", ending(*outcome))),
                (fact, Some(item)) => self.fact(fact, index, item),
                _ => None,
            };
            self.moments.extend(text.map(|text| Moment {
                at: entry.at,
                by: entry.by.clone(),
                text,
            }));
        }

        if self.moments.len() > 100 * END_LENGTH {
            self.shorten();
        }
    }

    fn is_for(&self, recipient: Option<&str>) -> bool {
        let own = self.violation.subject.recipient;
        own == NONE || recipient.is_none_or(|name| name == self.evidence.names.text(own))
    }

    /// Describes the element at `index` of a fact, which concerns the violation's item number
    /// `slot`.
    fn fact(&mut self, fact: &Fact, index: usize, slot: usize) -> Option<String> {
        let (name, recipient, text) = match fact {
            Fact::Produced { transaction, items, .. } => {
                self.transactions.push(id(transaction));
                let Item { item, key, position, .. } = &items[index];
                let in_key = position.map(|position| format!(", position {position} of key {key}"));
                (
                    item,
                    None,
                    format!(
                        "produced {item} in transaction {transaction}{}",
                        in_key.unwrap_or_default()
                    ),
                )
            }
            Fact::Stored(items) => {
                (&items[index], None, format!("the database has {}", items[index]))
            }
            Fact::ReplayExpected { recipient, replay, items } => (
                &items[index],
                Some(recipient),
                format!("replay {replay} includes {}", items[index]),
            ),
            Fact::Incomplete { item, recipient, state } => {
                let whom = recipient.as_deref().unwrap_or("its recipients");
                (item, recipient.as_ref(), format!("{item} is {state} for {whom}"))
            }
            Fact::Operator { action, recipient, item: Some(item) } => {
                (item, recipient.as_ref(), format!("asked to {} {item}", verb(*action)))
            }
            other => {
                let (verb, Delivery { item, recipient, job, attempt, replay }) = delivery(other)?;
                let mut text = format!("{recipient} {verb} {item}");
                text.extend(job.map(|job| format!(", job {job}")));
                text.extend(attempt.map(|attempt| format!(", attempt {attempt}")));
                text.extend(replay.as_ref().map(|replay| format!(", replay {replay}")));
                (item, Some(recipient), text)
            }
        };

        self.names[slot].clone_from(name);
        self.is_for(recipient.map(String::as_str)).then_some(text)
    }

    /// Describes a change if it concerns the violation, tracing items to their events and jobs.
    fn change(&mut self, change: &Change, names_item: bool) -> Option<String> {
        let by = |session: &Option<String>| {
            session.as_ref().map(|id| format!(" (session {id})")).unwrap_or_default()
        };
        Some(match change {
            Change::Start => {
                // After a failover, the same numbers may mean other rows.
                self.events.clone_from(&self.violation.subject.events);
                self.jobs.clone_from(&self.violation.subject.jobs);
                return None;
            }
            Change::Event { seq, item } if names_item || self.events.contains(seq) => {
                self.events.push(*seq);
                format!("{item} committed as event {seq}")
            }
            Change::Taken(seq) if self.violation.subject.events.contains(seq) => {
                format!("event {seq} is no longer owed")
            }
            Change::Owed(seq) if self.violation.subject.events.contains(seq) => {
                format!("event {seq} is owed")
            }
            Change::SetAside(seq) if self.events.contains(seq) => format!("event {seq} set aside"),
            Change::FannedOut { seq, jobs } if self.events.contains(seq) => {
                format!("event {seq} fanned out to jobs {jobs:?}")
            }
            Change::JobInserted(row) if self.follows(row, names_item) => {
                format!("job {} created for {}: {}", row.id, self.recipient(row), state(row))
            }
            Change::JobUpdated(row) if self.follows(row, names_item) => {
                format!("job {} is {}", row.id, state(row))
            }
            Change::JobDeleted(job) if self.violation.subject.jobs.contains(job) => {
                format!("job {job} left the queue")
            }
            Change::Finished { job, state, session } if self.jobs.contains(job) => {
                format!("job {job} {state}{}", by(session))
            }
            Change::Attempt { job, outcome, session } if self.jobs.contains(job) => {
                format!("an attempt of job {job} ended: {outcome}{}", by(session))
            }
            _ => return None,
        })
    }

    fn follows(&mut self, row: &JobRow, names_item: bool) -> bool {
        let is_related = names_item || row.event.is_some_and(|seq| self.events.contains(&seq));
        if is_related && !self.jobs.contains(&row.id) && self.is_for(Some(&self.recipient(row))) {
            self.jobs.push(row.id);
        }
        self.jobs.contains(&row.id)
    }

    fn recipient(&self, row: &JobRow) -> String {
        match (row.endpoint, self.evidence.subscriptions.get(&row.subscription)) {
            (Some(endpoint), _) => format!("endpoint:{endpoint}"),
            (None, Some(name)) => name.clone(),
            (None, None) => format!("subscription {}", row.subscription),
        }
    }

    fn sort(&mut self) {
        self.moments.sort_by_key(|moment| moment.at);
    }

    fn shorten(&mut self) {
        self.sort();
        let excess = self.moments.len().saturating_sub(2 * END_LENGTH);
        if excess > 0 {
            self.omitted += self.moments.drain(END_LENGTH..END_LENGTH + excess).len();
        }
    }

    fn add(&mut self, at: Micros, by: &str, text: String) {
        self.moments.push(Moment { at, by: by.to_owned(), text });
    }

    /// Adds the faults and bulk actions of the period in which something happened to the items.
    fn add_circumstances(&mut self, margin: Micros) {
        let evidence = self.evidence;
        let times = self.moments.iter().map(|moment| moment.at);
        let times = times.filter(|&at| evidence.at_rest.is_none_or(|rest| at < rest));
        let (Some(first), Some(last)) = (times.clone().min(), times.max()) else { return };
        let from = first - margin;
        let to = last + margin;

        let faults = evidence.faults.iter().filter(|it| it.began <= to && it.ended >= from);
        for period in faults.take(CIRCUMSTANCES_MAX) {
            self.add(period.began, "fault", format!("began: {}", period.fault.name));
            if period.ended < TIME_MAX {
                self.add(period.ended, "fault", format!("ended: {}", period.fault.name));
            }
        }

        let own = self.violation.subject.recipient;
        let actions = evidence.actions.get(&None).into_iter().flatten();
        let actions = actions
            .filter(|(_, target, at)| [NONE, own].contains(target) && (from..=to).contains(at));
        for &(action, _, at) in actions.take(CIRCUMSTANCES_MAX) {
            self.add(at, "operator", format!("asked to {} jobs in bulk", verb(action)));
        }
    }

    fn finish(mut self, margin: Micros) -> Finding {
        self.shorten();
        if self.omitted > 0 {
            self.add(self.moments[END_LENGTH - 1].at, "", format!("({} more)", self.omitted));
        }

        self.add_circumstances(margin);
        self.sort();
        let names: Vec<_> =
            ["0", "1"].into_iter().zip(self.names.iter().map(String::as_str)).collect();
        let summary = fill(&self.violation.summary, &names);
        Finding { rule: self.violation.rule, summary, timeline: self.moments }
    }
}

fn state(row: &JobRow) -> String {
    match row.token {
        Some(token) => format!("running attempt {} under lease {token}", row.attempt),
        None => "pending".to_owned(),
    }
}

fn ending(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Committed => "committed",
        Outcome::RolledBack => "rolled back",
        Outcome::Unknown => "got no answer to its COMMIT",
        Outcome::Lost => "was undone",
    }
}

fn verb(action: Action) -> &'static str {
    match action {
        Action::Retry => "retry",
        Action::Cancel => "cancel",
        Action::Remove => "remove",
        Action::Replay => "replay",
    }
}

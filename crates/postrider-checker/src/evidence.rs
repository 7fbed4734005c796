//! A history reduced to fixed-size records, so that millions of entries fit in memory.
//!
//! Items and transactions are known by 64-bit hashes of their names. The names of the few that
//! appear in findings are recovered by reading the history again. The order of files is irrelevant.

use std::collections::{BTreeMap, HashMap};

use crate::history::TIME_MAX;
use crate::id::{Id, id};
use crate::{
    Action, Change, Delivery, Effect, Entry, Fact, Fault, Item, Limit, Micros, Outcome, Recipient,
};

/// The number of a recipient, process or replay in [`Names`].
pub(crate) type Name = u32;
/// The absence of a name.
pub(crate) const NONE: Name = 0;

/// The names that many entries share.
#[derive(Default)]
pub(crate) struct Names {
    numbers: HashMap<String, Name>,
    texts: Vec<String>,
}

impl Names {
    fn add(&mut self, text: &str) -> Name {
        self.find(text).unwrap_or_else(|| {
            self.texts.push(text.to_owned());
            self.numbers.insert(text.to_owned(), self.texts.len() as Name);
            self.texts.len() as Name
        })
    }

    fn add_optional(&mut self, text: Option<&str>) -> Name {
        text.map_or(NONE, |text| self.add(text))
    }

    pub(crate) fn find(&self, text: &str) -> Option<Name> {
        self.numbers.get(text).copied()
    }

    pub(crate) fn text(&self, name: Name) -> &str {
        name.checked_sub(1).map_or("", |index| &self.texts[index as usize])
    }
}

/// What became of an item. If several transactions produced it, the first variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fate {
    Committed,
    /// The commit was ambiguous.
    Unknown,
    /// A failover or restore may have undone the commit.
    MaybeUndone,
    Undone,
    RolledBack,
}

/// An item as its producer reported it.
pub(crate) struct Produced {
    pub(crate) item: Id,
    pub(crate) transaction: Id,
    pub(crate) at: Micros,
    /// When its outcome became known.
    pub(crate) ended: Micros,
    pub(crate) tenant: Id,
    /// The tenant and key together.
    pub(crate) key: Id,
    pub(crate) position: Option<u64>,
    pub(crate) audience: Id,
    pub(crate) fate: Fate,
}

/// The recipients that must and may receive an item.
pub(crate) struct Audience {
    pub(crate) to: Vec<Name>,
    pub(crate) maybe_to: Vec<Name>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Started, with no end in the history.
    Open,
    Failed,
    Succeeded,
    Received,
    Accepted,
    Applied,
}

/// One observation of a delivery. A job or attempt of 0 is unknown.
pub(crate) struct Observation {
    pub(crate) item: Id,
    pub(crate) start: Micros,
    pub(crate) end: Micros,
    pub(crate) job: i64,
    pub(crate) recipient: Name,
    pub(crate) replay: Name,
    pub(crate) process: Name,
    pub(crate) attempt: u32,
    /// Orders the observations of one instant as they were written.
    pub(crate) number: u32,
    pub(crate) kind: Kind,
}

impl Observation {
    pub(crate) fn delivery(&self) -> (Id, Name, Name) {
        (self.item, self.recipient, self.replay)
    }

    pub(crate) fn is_success(&self) -> bool {
        !matches!(self.kind, Kind::Open | Kind::Failed)
    }

    /// Whether the item reached the receiver, as opposed to a later report of the result.
    pub(crate) fn is_arrival(&self) -> bool {
        !matches!(self.kind, Kind::Accepted | Kind::Applied)
    }
}

/// A fault and its duration.
pub(crate) struct Period {
    pub(crate) fault: Fault,
    pub(crate) began: Micros,
    pub(crate) ended: Micros,
}

/// The actions of operators on one item, or on any.
type Actions = HashMap<Option<Id>, Vec<(Action, Name, Micros)>>;

/// Everything that the rules need from a history.
#[derive(Default)]
pub(crate) struct Evidence {
    pub(crate) names: Names,
    /// Sorted by item after [`Evidence::finish`], as are `observations`, `stored` and `logged`.
    pub(crate) produced: Vec<Produced>,
    pub(crate) observations: Vec<Observation>,
    pub(crate) stored: Vec<Id>,
    pub(crate) logged: Vec<Id>,
    /// The period whose items `stored` lists in full.
    pub(crate) stored_period: Option<(Micros, Micros)>,
    pub(crate) audiences: HashMap<Id, Audience>,
    pub(crate) recipients: HashMap<Name, Recipient>,
    pub(crate) subscriptions: HashMap<i64, String>,
    pub(crate) limits: Vec<Limit>,
    pub(crate) faults: Vec<Period>,
    pub(crate) actions: Actions,
    pub(crate) replayed: Vec<(Id, Name, Name)>,
    /// The state of each item and recipient that the database has not completed.
    pub(crate) incomplete: BTreeMap<(Id, Name), Name>,
    pub(crate) at_rest: Option<Micros>,
    outcomes: HashMap<Id, (Outcome, Micros)>,
    fault_ends: HashMap<u64, Micros>,
    /// The indexes of the observations that have not ended, by delivery, process and attempt.
    open: HashMap<Id, Vec<usize>>,
}

impl Evidence {
    pub(crate) fn add(&mut self, Entry { at, by, fact }: Entry) {
        match fact {
            Fact::Recipient(recipient) => {
                self.recipients.insert(self.names.add(&recipient.name), recipient);
            }
            Fact::Limit(limit) if !self.limits.contains(&limit) => self.limits.push(limit),
            Fact::Produced { transaction, items, .. } => {
                items.iter().for_each(|item| self.add_item(id(&transaction), at, item));
            }
            Fact::Ended { transaction, outcome } => {
                let rank =
                    |outcome, at| (outcome == Outcome::Lost, outcome != Outcome::Unknown, at);
                let known = self.outcomes.entry(id(&transaction)).or_insert((outcome, at));
                if rank(outcome, at) > rank(known.0, known.1) {
                    *known = (outcome, at);
                }
            }
            Fact::Started(delivery) => self.add_observation(Kind::Open, at, &by, &delivery),
            Fact::Succeeded(delivery) => self.add_observation(Kind::Succeeded, at, &by, &delivery),
            Fact::Failed(delivery) => self.add_observation(Kind::Failed, at, &by, &delivery),
            Fact::Received(delivery) => self.add_observation(Kind::Received, at, &by, &delivery),
            Fact::Accepted(delivery) => self.add_observation(Kind::Accepted, at, &by, &delivery),
            Fact::Applied(delivery) => self.add_observation(Kind::Applied, at, &by, &delivery),
            Fact::Operator { action, recipient, item } => {
                let recipient = self.names.add_optional(recipient.as_deref());
                self.actions
                    .entry(item.as_ref().map(id))
                    .or_default()
                    .push((action, recipient, at));
            }
            Fact::ReplayExpected { recipient, replay, items } => {
                let recipient = self.names.add(&recipient);
                let replay = self.names.add(&replay);
                self.replayed.extend(items.iter().map(|item| (id(item), recipient, replay)));
            }
            Fact::FaultBegan(fault) => {
                self.faults.push(Period { fault, began: at, ended: TIME_MAX });
            }
            Fact::FaultEnded { id } => {
                self.fault_ends.insert(id, at);
            }
            Fact::AtRest {} => self.at_rest = self.at_rest.max(Some(at)),
            Fact::Wal(changes) => {
                for change in changes {
                    self.logged.extend(change.item().map(id));
                    if let Change::Subscription { id, name, .. } = change {
                        self.subscriptions.insert(id, name);
                    }
                }
            }
            Fact::Stored(items) => self.stored.extend(items.iter().map(id)),
            Fact::StoredAll { since } => self.stored_period = Some((since, at)),
            Fact::Incomplete { item, recipient, state } => {
                let recipient = self.names.add_optional(recipient.as_deref());
                self.incomplete.insert((id(&item), recipient), self.names.add(&state));
            }
            Fact::Limit(_) | Fact::Note(_) => {}
        }
    }

    fn add_item(&mut self, transaction: Id, at: Micros, item: &Item) {
        let audience = id(&(&item.to, &item.maybe_to));
        let mut numbers =
            |names: &[String]| names.iter().map(|name| self.names.add(name)).collect();
        self.audiences.entry(audience).or_insert_with(|| Audience {
            to: numbers(&item.to),
            maybe_to: numbers(&item.maybe_to),
        });
        self.produced.push(Produced {
            item: id(&item.item),
            transaction,
            at,
            ended: TIME_MAX,
            tenant: id(&item.tenant),
            key: id(&(&item.tenant, &item.key)),
            position: item.position,
            audience,
            fate: Fate::Unknown,
        });
    }

    fn add_observation(&mut self, kind: Kind, at: Micros, by: &str, delivery: &Delivery) {
        let seen = Observation {
            item: id(&delivery.item),
            start: at,
            end: at,
            job: delivery.job.unwrap_or(0),
            recipient: self.names.add(&delivery.recipient),
            replay: self.names.add_optional(delivery.replay.as_deref()),
            process: self.names.add(by),
            attempt: delivery.attempt.unwrap_or(0),
            number: self.observations.len() as u32,
            kind,
        };

        let key = id(&(seen.delivery(), seen.process, seen.attempt));
        if kind == Kind::Open {
            self.open.entry(key).or_default().push(self.observations.len());
        } else if matches!(kind, Kind::Succeeded | Kind::Failed)
            && let Some(mut open) = self.open.remove(&key)
            && let Some(index) = open.pop()
        {
            self.observations[index].kind = kind;
            self.observations[index].end = at;
            if !open.is_empty() {
                self.open.insert(key, open);
            }
            return;
        }

        self.observations.push(seen);
    }

    /// Sorts the records and decides each item's fate. A fault's effects last `margin` longer.
    pub(crate) fn finish(&mut self, margin: Micros) {
        for period in &mut self.faults {
            period.ended = self.fault_ends.get(&period.fault.id).copied().unwrap_or(TIME_MAX);
        }

        self.observations.sort_unstable_by_key(|seen| (seen.delivery(), seen.start, seen.number));
        self.stored.sort_unstable();
        self.logged.sort_unstable();
        self.replayed.sort_unstable();

        let mut produced = std::mem::take(&mut self.produced);
        self.decide_fates(&mut produced, margin);
        merge_repeats(&mut produced);
        self.confirm_commits(&mut produced);
        self.produced = produced;
    }

    /// Gives each item the fate that follows from its transaction's outcome and from rewinds.
    fn decide_fates(&mut self, produced: &mut [Produced], margin: Micros) {
        let rewind = |period: &Period| match period.fault.effect {
            Effect::Rewind { to } => Some((to, period.ended + margin)),
            _ => None,
        };
        let rewinds: Vec<_> = self.faults.iter().filter_map(rewind).collect();
        let outcomes = std::mem::take(&mut self.outcomes);

        for item in produced {
            let known = outcomes.get(&item.transaction).filter(|known| known.0 != Outcome::Unknown);
            let (outcome, ended) = known.copied().unwrap_or((Outcome::Unknown, TIME_MAX));

            // A commit that was confirmed after a rewind has survived it.
            let since = if outcome == Outcome::Unknown { item.at } else { ended };
            item.ended = ended;
            item.fate = match outcome {
                Outcome::RolledBack => Fate::RolledBack,
                Outcome::Lost => Fate::Undone,
                _ if rewinds.iter().any(|&(to, end)| to < ended && since <= end) => {
                    Fate::MaybeUndone
                }
                Outcome::Committed => Fate::Committed,
                Outcome::Unknown => Fate::Unknown,
            };
        }
    }

    /// Marks an item with a doubtful commit as committed if other evidence shows that it exists.
    fn confirm_commits(&self, produced: &mut [Produced]) {
        for item in produced {
            let is_proven = match item.fate {
                Fate::MaybeUndone => self.is_stored(item.item),
                Fate::Unknown => {
                    self.is_stored(item.item)
                        || self.is_logged(item.item)
                        || !self.observations_of(item.item).is_empty()
                }
                _ => false,
            };
            if is_proven {
                item.fate = Fate::Committed;
            }
        }
    }

    pub(crate) fn item(&self, item: Id) -> Option<&Produced> {
        let index = self.produced.binary_search_by_key(&item, |produced| produced.item).ok()?;
        Some(&self.produced[index])
    }

    /// Returns when an item was produced, or the earliest time if no producer reported it.
    pub(crate) fn produced_at(&self, item: Id) -> Micros {
        self.item(item).map_or(0, |item| item.at)
    }

    pub(crate) fn observations_of(&self, item: Id) -> &[Observation] {
        let rest = &self.observations[self.observations.partition_point(|seen| seen.item < item)..];
        &rest[..rest.iter().take_while(|seen| seen.item == item).count()]
    }

    pub(crate) fn is_stored(&self, item: Id) -> bool {
        self.stored.binary_search(&item).is_ok()
    }

    pub(crate) fn is_logged(&self, item: Id) -> bool {
        self.logged.binary_search(&item).is_ok()
    }

    /// Returns the state of an item that the database has not completed for a recipient.
    pub(crate) fn state(&self, item: Id, recipient: Name) -> Option<&str> {
        let state = [recipient, NONE].iter().find_map(|&name| self.incomplete.get(&(item, name)));
        state.map(|&state| self.names.text(state))
    }

    /// Whether a recipient was declared with a property.
    pub(crate) fn is(&self, recipient: Name, property: fn(&Recipient) -> bool) -> bool {
        self.recipients.get(&recipient).is_some_and(property)
    }
}

/// Sorts the items, and keeps one record of each that several transactions produced.
fn merge_repeats(produced: &mut Vec<Produced>) {
    produced.sort_unstable_by_key(|item| (item.item, item.fate, item.at));

    // The item has existed since its first attempt, even if only a later one was confirmed.
    produced.dedup_by(|other, kept| {
        if other.item == kept.item {
            kept.at = kept.at.min(other.at);
        }
        other.item == kept.item
    });
}

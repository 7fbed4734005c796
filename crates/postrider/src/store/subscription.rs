//! Table `subscription`: declaring, changing and reading subscriptions.
//!
//! A change updates the routes in the same transaction; a failed change has changed nothing.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use postrider_core::{EventType, OnFailure, Source, Subscription};
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::event_type::{StoredType, matched_by};
use super::route::Change;
use super::subscription_row::{StoredSubscription, sink_columns, stored_subscription};
use super::{PooledTransaction, Store};
use crate::model::count::{COUNT_MAX, Count, shared_max};
use crate::model::replay::{NewReplay, Since};
use crate::model::subscription::Lag;
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

/// The maximum number of live subscriptions. An event that matches them all must still fit the job
/// limit of one fan-out transaction.
const SUBSCRIPTIONS_MAX: usize = 10_000;

/// The result of a declaration.
#[derive(Debug, Clone, Default)]
pub(crate) struct Declared {
    /// The ids of the subscriptions, in the order they were given.
    pub(crate) subscription_ids: Vec<i32>,
    /// Globs that match no declared type: `(subscription, glob)`.
    pub(crate) unmatched: Vec<(String, String)>,
    /// The types that are new or changed.
    pub(crate) changed_types: Vec<String>,
}

impl Store {
    /// Declares types and subscriptions atomically. With a session, also registers its globs, so
    /// that newer code cannot narrow them while the session lives.
    pub(crate) async fn declare(
        &self,
        types: &[EventType],
        subscriptions: &[Subscription],
        session: Option<Uuid>,
    ) -> Result<Declared, Error> {
        self.declare_from(types, subscriptions, &[], session).await
    }

    /// Declares those of the types that nobody has declared meanwhile.
    pub(crate) async fn declare_missing(&self, mut types: Vec<EventType>) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        for row in self.query_on(&transaction, sql::TypeList).await? {
            let known: &str = row.try_get("type")?;
            types.retain(|new| new.name.as_str() != known);
        }

        let types = self.declare_types(&transaction, &types).await?;
        self.reroute(&transaction, Change { types, ..Change::default() }).await?;
        transaction.commit().await
    }

    /// Declares like [`Self::declare`], and starts the backfills of the subscriptions that are new.
    pub(crate) async fn declare_from(
        &self,
        types: &[EventType],
        subscriptions: &[Subscription],
        backfills: &[NewReplay],
        session: Option<Uuid>,
    ) -> Result<Declared, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        let types = self.declare_types(&transaction, types).await?;
        let mut change = Change { types, ..Change::default() };
        let mut declared = Declared::default();
        let known = if subscriptions.is_empty() {
            Vec::new()
        } else {
            self.subscriptions_on(&transaction).await?
        };

        for subscription in subscriptions {
            let current = under_current_name(subscription, subscriptions, &known)?;
            let id = self.put_subscription(&transaction, &current, &known, &mut change).await?;
            declared.subscription_ids.push(id);

            if let Some(new) = backfills.iter().find(|new| new.subscription == subscription.name)
                && known.iter().all(|known| known.id != id)
            {
                self.start_backfill(&transaction, id, new).await?;
            }
            if let Some(session) = session {
                self.register_on(&transaction, session, id, subscription).await?;
            }
        }

        declared.changed_types.clone_from(&change.types);
        let (types, stored) = self.reroute(&transaction, change).await?;
        transaction.commit().await?;
        drop(connection);

        if !declared.changed_types.is_empty() {
            self.measure_backlogs_unattended().await;
        }
        self.warn_of_ended_rates(&known, &stored).await;
        declared.unmatched = unmatched(&types, &stored, &declared.subscription_ids);
        Ok(declared)
    }

    /// Warns of the keys with rates in the subscriptions that have just got batches. That change
    /// has committed, so an error is not reported.
    async fn warn_of_ended_rates(&self, before: &[StoredSubscription], now: &[StoredSubscription]) {
        for StoredSubscription { id, declared, .. } in now {
            let was_single =
                |old: &StoredSubscription| old.id == *id && old.declared.batch_max().is_none();
            if declared.batch_max().is_none() || !before.iter().any(was_single) {
                continue;
            }

            let row = self.unaudited().only_row(sql::LanesWithRates { subscription_id: id }).await;
            if let Ok(Ok(keys @ 1..)) = row.map(|row| row.try_get::<_, i64>("lanes")) {
                tracing::warn!(
                    keys,
                    "`{}` now has batches, so the rates that `postrider keys limit` has set no \
                     longer apply; to keep them, declare it without batches",
                    declared.name
                );
            }
        }
    }

    /// Creates a subscription that must not exist yet and whose globs must each match a type.
    pub(crate) async fn create_subscription(
        &self,
        new: &Subscription,
        from: Option<Since>,
    ) -> Result<i32, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        let existing = self.subscriptions_on(&transaction).await?;
        if let Some(known) = existing.iter().find(|known| known.is_named(&new.name)) {
            let mut message = format!("subscription `{}` already exists", new.name);
            if known.declared.name != new.name {
                message += &format!(", and is now named `{}`", known.declared.name);
            }
            return Err(Error::new(ErrorKind::Conflict, message));
        }

        let mut change = Change::default();
        let id = self.put_subscription(&transaction, new, &existing, &mut change).await?;
        if let Some(since) = from {
            self.start_backfill(&transaction, id, &NewReplay::new(new.name.clone(), since)).await?;
        }

        let (types, stored) = self.reroute(&transaction, change).await?;
        let unmatched = unmatched(&types, &stored, &[id]);
        if let Some((_, glob)) = unmatched.iter().find(|(_, glob)| new.needs_type_for(glob)) {
            let message = format!("the glob `{glob}` matches no declared type");
            return Err(Error::new(ErrorKind::Invalid, message)
                .with_field("globs")
                .with_hint("declare the type first: postrider types declare NAME"));
        }

        transaction.commit().await?;
        Ok(id)
    }

    /// Deletes a subscription. Returns whether it existed.
    pub(crate) async fn delete_subscription(&self, name: &str) -> Result<bool, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        let rows = self.query_on(&transaction, sql::SubscriptionDelete { name: &name }).await?;
        let Some(row) = rows.first() else { return Ok(false) };

        let change =
            Change { types: Vec::new(), subscriptions: [row.try_get("id")?].into(), created: 0 };
        self.reroute(&transaction, change).await?;
        transaction.commit().await?;
        Ok(true)
    }

    /// Pauses or resumes a subscription. Returns whether it exists.
    pub(crate) async fn pause_subscription(&self, name: &str, pause: bool) -> Result<bool, Error> {
        let rows = self.query(sql::SubscriptionPause { name: &name, pause: &pause }).await?;
        Ok(!rows.is_empty())
    }

    /// Drops active globs that are neither declared nor registered by a live session.
    pub(crate) async fn narrow_globs(&self) -> Result<(), Error> {
        let due = |stored: &StoredSubscription| {
            stored.globs != stored.declared.union_globs(&stored.registered)
        };
        if !self.subscriptions().await?.iter().any(due) {
            return Ok(());
        }

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;
        self.reroute(&transaction, Change::default()).await?;
        transaction.commit().await?;
        Ok(())
    }

    /// The live subscriptions, by name.
    pub(crate) async fn subscriptions(&self) -> Result<Vec<StoredSubscription>, Error> {
        let rows = self.query(sql::SubscriptionList).await?;
        self.stored_subscriptions(&rows)
    }

    fn stored_subscriptions(&self, rows: &[Row]) -> Result<Vec<StoredSubscription>, Error> {
        let stored = |row| {
            let mut stored = stored_subscription(row)?;
            let declared = &mut stored.declared;
            declared.settings = self.open(&declared.name, std::mem::take(&mut declared.settings));
            Ok(stored)
        };
        rows.iter().map(stored).collect()
    }

    pub(super) async fn subscriptions_on(
        &self,
        transaction: &PooledTransaction<'_>,
    ) -> Result<Vec<StoredSubscription>, Error> {
        let rows = self.query_on(transaction, sql::SubscriptionList).await?;
        self.stored_subscriptions(&rows)
    }

    /// Inserts or updates a subscription and returns its id. `existing` is the state before this
    /// change.
    async fn put_subscription(
        &self,
        transaction: &PooledTransaction<'_>,
        new: &Subscription,
        existing: &[StoredSubscription],
        change: &mut Change,
    ) -> Result<i32, Error> {
        new.check()?;

        let known = existing.iter().find(|known| known.declared.name == new.name);
        let count = existing.len() + change.created;
        if known.is_none() && count >= SUBSCRIPTIONS_MAX {
            let message = format!("the limit of {count} subscriptions has been reached");
            return Err(Error::new(ErrorKind::Conflict, message)
                .with_hint("delete some, or let one subscription serve many receivers"));
        }
        if let Some(known) = known.filter(|known| known.declared.source != new.source) {
            return Err(other_source(&known.declared));
        }

        let filter_before = known.and_then(|known| known.declared.filter.as_deref());
        self.check_filter(transaction, new.filter.as_deref(), filter_before).await?;

        let row = self.write_subscription(transaction, new, known).await?;
        match (row, known) {
            (Some(row), _) => {
                let id = row.try_get("id")?;
                change.subscriptions.insert(id);
                change.created += usize::from(known.is_none());
                Ok(id)
            }
            (None, Some(known)) => Ok(known.id),
            (None, None) => Err(Error::new(ErrorKind::Bug, "an insert returned no row")),
        }
    }

    /// Inserts a subscription, or updates the `known` one. Returns no row if nothing changed.
    async fn write_subscription(
        &self,
        transaction: &PooledTransaction<'_>,
        new: &Subscription,
        known: Option<&StoredSubscription>,
    ) -> Result<Option<Row>, Error> {
        let (sink, custom_sink) = sink_columns(new.sink);
        let policy = &new.policy;
        let lanes = policy.lanes;
        let rate = lanes.and_then(|lanes| lanes.rate);

        let subscription_declaration = sql::SubscriptionDeclaration {
            globs: &new.globs.to_texts(),
            tenant: &new.tenant,
            filter: &new.filter,
            sink: &sink,
            coalesces: &new.coalesce,
            queue: &policy.queue,
            max_attempts: &policy.max_attempts,
            backoff: &Json(&policy.backoff),
            timeout_ms: &policy.timeout_ms,
            priority: &policy.priority.number(),
            version: &new.version,
            lane_by: &lanes.map(|lanes| lanes.by.as_str()),
            lane_running_max: &lanes.map(|lanes| lanes.running_max),
            lane_on_failure: &lanes.and_then(|lanes| lanes.in_order).map(OnFailure::as_str),
            lane_rate_jobs: &rate.map(|rate| rate.jobs),
            lane_rate_per_ms: &rate.map(|rate| rate.per_ms),
            settings: &Json(self.seal(&new.name, &new.settings)?),
            custom_sink: &custom_sink,
            batch_max: &new.batch_max(),
            is_pipelined: &new.is_pipelined(),
            discard_event: &new.discard_event_type(),
            cancel_event: &new.cancel_event_type(),
        };

        let query: Query<'_> = match known {
            Some(known) => {
                sql::SubscriptionUpdate { id: &known.id, subscription_declaration }.into()
            }
            None => sql::SubscriptionInsert { name: &new.name, subscription_declaration }.into(),
        };
        Ok(self.query_on(transaction, query).await?.into_iter().next())
    }

    /// Rejects a filter that is not a JSON path or is too expensive. The stored filter is always
    /// accepted, so an existing declaration can be repeated.
    pub(super) async fn check_filter(
        &self,
        transaction: &PooledTransaction<'_>,
        filter: Option<&str>,
        before: Option<&str>,
    ) -> Result<(), Error> {
        let Some(filter) = filter else { return Ok(()) };
        let refused =
            |message: String| Error::new(ErrorKind::Invalid, message).with_field("filter");

        let query = sql::FilterProblem { filter: &filter, stored_filter: &before };
        match self.query_on(transaction, query).await {
            Ok(rows) => {
                let row = rows.first().map(|row| row.try_get::<_, Option<String>>("problem"));
                match row.transpose()?.flatten() {
                    Some(problem) => Err(refused(format!("the filter `{filter}`: {problem}"))),
                    None => Ok(()),
                }
            }
            Err(error) => match error.sqlstate() {
                Some("42601" | "22P02" | "2201B" | "42704") => {
                    let message =
                        format!("the filter `{filter}` is not a valid JSON path: {error}");
                    Err(refused(message)
                        .with_hint("for example: $.data.amount > 100")
                        .with_source(error))
                }
                _ => Err(error),
            },
        }
    }

    /// Whether `filter` is a spelling of `stored`. A filter that PostgreSQL rejects is not.
    pub(crate) async fn is_same_filter(&self, filter: &str, stored: &str) -> Result<bool, Error> {
        match self.query(sql::FilterSame { filter: &filter, stored_filter: &stored }).await {
            Ok(rows) => Ok(rows.first().map_or(Ok(false), |row| row.try_get("is_same"))?),
            Err(error) if error.sqlstate().is_some() && !error.is_transient() => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Whether the named subscriptions have no job that runs or is due. With `relays`, owed events
    /// and replays count too.
    pub(crate) async fn are_idle(&self, names: &[String], relays: bool) -> Result<bool, Error> {
        let query = sql::SubscriptionIdle { names: &names, counts_owed: &relays };
        Ok(self.only_row(query).await?.try_get("is_idle")?)
    }

    /// Whether an open transaction has recorded events or enqueued jobs.
    pub(crate) async fn has_uncommitted_work(&self) -> Result<bool, Error> {
        Ok(self.only_row(sql::OwedUncommitted).await?.try_get("has_uncommitted_work")?)
    }

    /// The backlog of these subscriptions by id. They share a budget of rows to count. What the
    /// short backlogs leave of it goes to the long ones, which are counted again. Each is counted
    /// at least up to `least`.
    pub(crate) async fn lags(
        &self,
        mut ids: Vec<i32>,
        least: i64,
    ) -> Result<HashMap<i32, Lag>, Error> {
        let mut lags = HashMap::<i32, Lag>::new();
        let mut count_max = 0;

        while !ids.is_empty() && shared_max(ids.len()) > count_max {
            count_max = shared_max(ids.len()).max(least);
            lags.extend(self.lags_up_to(&ids, count_max).await?);
            ids.retain(|id| lags.get(id).is_some_and(|lag| !lag.waiting.exact));
        }
        Ok(lags)
    }

    /// The due jobs of these subscriptions by id, with the same budget as their backlogs.
    pub(crate) async fn due_jobs(&self, mut ids: Vec<i32>) -> Result<HashMap<i32, Count>, Error> {
        let mut due = HashMap::<i32, Count>::new();
        let mut count_max = 0;

        while !ids.is_empty() && shared_max(ids.len()) > count_max {
            count_max = shared_max(ids.len());
            let query = sql::SubscriptionDue {
                leased_max: &COUNT_MAX,
                subscriptions: &ids,
                count_max: &count_max,
            };
            for row in self.query(query).await? {
                due.insert(row.try_get("id")?, Count::up_to(count_max, row.try_get("jobs")?));
            }
            ids.retain(|id| due.get(id).is_some_and(|jobs| !jobs.exact));
        }
        Ok(due)
    }

    async fn lags_up_to(&self, ids: &[i32], count_max: i64) -> Result<HashMap<i32, Lag>, Error> {
        let query = sql::SubscriptionLag {
            leased_max: &COUNT_MAX,
            subscriptions: &ids,
            count_max: &count_max,
        };
        let rows = self.query(query).await?;

        rows.iter()
            .map(|row| {
                let lag = Lag {
                    waiting: Count::up_to(count_max, row.try_get("jobs")?),
                    waiting_about: row.try_get("about")?,
                    oldest_age_ms: row.try_get("oldest_age_ms")?,
                };
                Ok((row.try_get("id")?, lag))
            })
            .collect()
    }
}

/// Returns a declaration under the name that its subscription has now. Older code may still use a
/// former one, but `all` that it declares must be different subscriptions.
fn under_current_name<'a>(
    declared: &'a Subscription,
    all: &[Subscription],
    known: &[StoredSubscription],
) -> Result<Cow<'a, Subscription>, Error> {
    let former = &declared.name;
    let renamed = known.iter().find(|known| known.former_names.contains(former));
    let Some(renamed) = renamed else { return Ok(Cow::Borrowed(declared)) };

    let name = renamed.declared.name.clone();
    if all.iter().any(|other| other.name != *former && renamed.is_named(&other.name)) {
        let message = format!("`{name}` is declared twice: `{former}` is one of its names");
        return Err(Error::new(ErrorKind::Conflict, message)
            .with_hint("a former name stays reserved, so give the new one another"));
    }
    Ok(Cow::Owned(Subscription { name, ..declared.clone() }))
}

/// Globs of the given subscriptions that match no declared type.
fn unmatched(
    types: &[StoredType],
    stored: &[StoredSubscription],
    ids: &[i32],
) -> Vec<(String, String)> {
    let ids: HashSet<i32> = ids.iter().copied().collect();
    stored
        .iter()
        .filter(|subscription| ids.contains(&subscription.id))
        .flat_map(|subscription| {
            let name = &subscription.declared.name;
            subscription.declared.globs.iter().map(move |glob| (name, glob))
        })
        .filter(|(_, glob)| matched_by(types, glob).next().is_none())
        .map(|(name, glob)| (name.clone(), glob.as_str().to_owned()))
        .collect()
}

/// A name belongs to either a subscription or a job kind, and cannot switch.
pub(super) fn other_source(known: &Subscription) -> Error {
    let is = match known.source {
        Source::Events => "a subscription to events, not a job kind",
        Source::Enqueue => "a job kind, not a subscription to events",
    };
    Error::new(ErrorKind::Conflict, format!("`{}` is {is}", known.name))
        .with_hint("choose another name, or delete the existing one")
}

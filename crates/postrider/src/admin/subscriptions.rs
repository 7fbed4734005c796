//! Subscriptions: create, inspect, pause, resume, delete.
//!
//! The jobs of a paused subscription wait; the jobs of a deleted one are cancelled.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::settings::SEALED;
use postrider_core::{Feed, Sink, SinkKind, TypeName};

use super::{Admin, EventFilter, PAGE_MAX, reserved};
use crate::model::app::Label;
use crate::model::count::Count;
use crate::model::page::{PageAfter, check_limit};
use crate::model::rename::{FormerNames, Rename, Renamed};
use crate::model::replay::Since;
use crate::model::subscription::{Lag, SubscriptionInfo};
use crate::store::{Store, StoredSubscription, StoredType};
use crate::{Error, ErrorKind, Invalid, Source, Subscription};

/// The sink setting that names a file of certificates. `ca_file_only` depends on it.
const CA_FILE: &str = "ca_file";
/// The timeout for a sink's health check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// Commands and metrics count each backlog at least this far, however many backlogs there are.
/// Users' alert rules rely on it.
const LAG_COUNT_MIN: i64 = 1_000;

/// Returns whether `ca_file` is a path that cannot be opened here. That is no fault: the machine
/// that declares a subscription, such as a deploy job, need not be one that sends its events.
fn has_ca_file_elsewhere(subscription: &Subscription) -> bool {
    let path = subscription.settings.text(CA_FILE).trim();
    !path.contains("-----BEGIN") && std::fs::File::open(path).is_err()
}

impl Admin {
    /// Creates a subscription. It gets the events that are owed when this commits, and all later
    /// ones.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when the name is taken; [`ErrorKind::Invalid`] when a glob matches
    /// no declared type, the filter is not a JSON path, a value is out of range, or the sink
    /// rejects its settings; [`ErrorKind::Configuration`] for a sink type that was not registered
    /// with [`Admin::with_sinks`].
    pub async fn create_subscription(&self, new: &Subscription) -> Result<SubscriptionInfo, Error> {
        self.create_subscription_from(new, None).await
    }

    /// Creates a subscription that starts in the past, if `from` is given. It gets the past events
    /// and then the live ones, without a gap or an overlap. Delivery begins once an engine has
    /// created the jobs of the past events; [`Admin::replays`] shows this backfill.
    ///
    /// # Errors
    /// Those of [`Admin::create_subscription`]; [`ErrorKind::NotFound`] for an unknown event, and
    /// [`ErrorKind::Invalid`] for a time in the future.
    pub async fn create_subscription_from(
        &self,
        new: &Subscription,
        from: Option<Since>,
    ) -> Result<SubscriptionInfo, Error> {
        if from.is_some() && new.source == Source::Enqueue {
            return Err(Invalid::new("from", "a job kind receives no events").into());
        }
        reserved::reject("name", &new.name)?;
        reject_encrypted(new)?;
        self.check_settings(new).await?;

        self.store.check_master_key_for(&new.settings).await?;
        let store = self.acting_on("subscription.create", &new.name);
        store.create_subscription(&self.canonical_subscription(new), from).await?;
        self.subscription(&new.name).await?.ok_or_else(|| not_found(&new.name))
    }

    /// Checks whether a subscription's sink can accept events, with a timeout of ten seconds.
    /// Returns a one-sentence summary.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist, [`ErrorKind::Invalid`] when it
    /// has no sink to check, [`ErrorKind::Sink`] with the reason when the check fails.
    pub async fn check_sink(&self, name: &str) -> Result<String, Error> {
        let info = self.subscription(name).await?.ok_or_else(|| not_found(name))?;
        let Some(sink) = self.open_sink(&info.declared)? else {
            let message =
                format!("`{name}` uses a handler or pull clients: there is no sink to check");
            return Err(Error::new(ErrorKind::Invalid, message).with_field("sink"));
        };

        if let Some(function) = sink.function() {
            return match self.store.find_function(&function.name).await {
                Ok(found) => Ok(format!("{}(jsonb) can accept events", found.name)),
                Err(error) if error.kind() == ErrorKind::Invalid => {
                    Err(Error::new(ErrorKind::Sink, error.to_string()))
                }
                Err(error) => Err(error),
            };
        }

        let settings = &info.declared.settings;
        match tokio::time::timeout(CHECK_TIMEOUT, sink.check()).await {
            Ok(Ok(found)) => Ok(settings.scrub(&found)),
            Ok(Err(error)) => Err(Error::new(ErrorKind::Sink, settings.scrub(&error.to_string()))),
            Err(_) => {
                let message = format!("no response within {} s", CHECK_TIMEOUT.as_secs());
                Err(Error::new(ErrorKind::Sink, message))
            }
        }
    }

    /// Returns warnings about a destination that accepts a subscription's events, such as a
    /// compacted topic in which tenants share keys. The sink has ten seconds for that.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn examine_sink(&self, name: &str, is_in_fleet: bool) -> Result<Vec<String>, Error> {
        let info = self.subscription(name).await?.ok_or_else(|| not_found(name))?;
        let sink = self.open_sink(&info.declared)?.filter(|sink| sink.function().is_none());
        let Some(sink) = sink else { return Ok(Vec::new()) };

        let mut feed = self.feed(&info.declared).await?;
        feed.has_databases = is_in_fleet;

        let warnings = tokio::time::timeout(CHECK_TIMEOUT, sink.examine(&feed)).await;
        let warnings = warnings.unwrap_or_else(|_| {
            let seconds = CHECK_TIMEOUT.as_secs();
            vec![format!("the destination was not examined: no response within {seconds} s")]
        });
        Ok(warnings.iter().map(|warning| info.declared.settings.scrub(warning)).collect())
    }

    /// Returns the warnings about a subscription's sink that need no connection to its destination.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn review_sink(&self, name: &str, is_in_fleet: bool) -> Result<Vec<String>, Error> {
        let info = self.subscription(name).await?.ok_or_else(|| not_found(name))?;
        let Some(sink) = self.open_sink(&info.declared)? else { return Ok(Vec::new()) };

        let mut feed = self.feed(&info.declared).await?;
        feed.has_databases = is_in_fleet;
        Ok(sink.review(&feed).iter().map(|warning| info.declared.settings.scrub(warning)).collect())
    }

    /// Returns what a subscription's sink needs, but [`Admin::check_sink`] cannot see.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn unchecked_of_sink(&self, name: &str) -> Result<Option<&'static str>, Error> {
        let info = self.subscription(name).await?.ok_or_else(|| not_found(name))?;
        Ok(self.open_sink(&info.declared)?.and_then(|sink| sink.unchecked()))
    }

    /// Finds out where a subscription's events come from.
    async fn feed(&self, subscription: &Subscription) -> Result<Feed, Error> {
        let is_taken =
            |name: &str| TypeName::parse(name).is_ok_and(|name| subscription.globs.matches(&name));
        let mut feed = Feed::default();

        let mut watches = self.store.watches().await?;
        watches.retain(|report| !report.tombstones && is_taken(&report.info.declared.event_type));
        feed.tables_without_tombstones =
            watches.into_iter().map(|report| report.info.declared.table).collect();

        // Only recent events without tenants show that the application has none.
        let mut recent =
            self.events(&EventFilter { limit: PAGE_MAX, ..EventFilter::default() }).await?.items;
        recent.retain(|event| is_taken(&event.event_type));
        let has_none = !recent.is_empty() && recent.iter().all(|event| event.tenant.is_empty());
        feed.has_tenants = subscription.tenant.is_none() && !has_none;
        Ok(feed)
    }

    /// Returns the subscription with its sink settings normalized for storage: `true` for `yes`.
    #[must_use]
    pub fn canonical_subscription(&self, subscription: &Subscription) -> Subscription {
        let mut canonical = subscription.clone();
        if let Some(sink) = self.sinks.iter().find(|known| known.kind == subscription.sink) {
            canonical.settings = sink.canonical(&subscription.settings);
        }
        canonical
    }

    /// Returns whether two filters differ only in spelling. `stored` is a filter as PostgreSQL
    /// prints it, which is how subscriptions and endpoints report theirs.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn is_same_filter(&self, filter: &str, stored: &str) -> Result<bool, Error> {
        self.store.is_same_filter(filter, stored).await
    }

    /// Rejects unknown sink types and invalid settings.
    async fn check_settings(&self, subscription: &Subscription) -> Result<(), Error> {
        let sink = match self.open_sink(subscription) {
            Err(error) if error.field() == Some(CA_FILE) && has_ca_file_elsewhere(subscription) => {
                let rest =
                    subscription.settings.iter().filter(|(key, _)| !key.starts_with(CA_FILE));
                let rest = Subscription { settings: rest.collect(), ..subscription.clone() };
                let sink = self.open_sink(&rest)?;
                let name = &subscription.name;
                tracing::warn!("{error}; `{name}` needs it on every machine that sends its events");
                sink
            }
            opened => opened?,
        };

        if let Some(function) = sink.as_ref().and_then(|sink| sink.function()) {
            self.store.find_function(&function.name).await?;
        }
        Ok(())
    }

    /// Opens a subscription's sink, which validates its settings. Returns `None` for handler and
    /// pull subscriptions.
    fn open_sink(&self, subscription: &Subscription) -> Result<Option<Arc<dyn Sink>>, Error> {
        let kind = subscription.sink;
        if matches!(kind, SinkKind::Handler | SinkKind::Pull) {
            return Ok(None);
        }
        let known = self.sinks.iter().find(|known| known.kind == kind);
        Ok(Some(known.ok_or_else(|| Error::missing_sink(kind))?.open(&subscription.settings)?))
    }

    /// Declares subscriptions atomically: creates missing ones and updates changed ones, unless a
    /// higher version is already declared.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a filter is not a JSON path or a value is out of range,
    /// [`ErrorKind::Conflict`] when a job kind has the same name.
    pub async fn declare_subscriptions(&self, declared: &[Subscription]) -> Result<(), Error> {
        let mut checked = Vec::new();
        for subscription in declared {
            checked.push(self.checked_subscription(subscription).await?);
        }
        self.store.declare(&[], &checked, None).await?;

        let labels = Vec::from_iter(declared.iter().map(|new| Label::Subscription(&new.name)));
        self.store.take_from_apps(&labels).await
    }

    /// Checks a declaration and the settings of its sink, and returns it as it is stored.
    pub(crate) async fn checked_subscription(
        &self,
        subscription: &Subscription,
    ) -> Result<Subscription, Error> {
        reserved::reject("name", &subscription.name)?;
        self.check_settings(subscription).await?;
        self.store.check_master_key_for(&subscription.settings).await?;
        Ok(self.canonical_subscription(subscription))
    }

    /// Renames a subscription or job kind. It keeps its jobs, their order and their idempotency
    /// keys. Code that still declares, enqueues or pulls under the former name goes on working.
    /// Repeating a rename changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when `former` does not exist; [`ErrorKind::Conflict`] when another
    /// has or had `name`; [`ErrorKind::Configuration`] when no master key opens its secrets.
    pub async fn rename_subscription(&self, former: &str, name: &str) -> Result<(), Error> {
        check_rename(former, name)?;
        let names = self.store.former_names().await?;
        let rename = Rename { former: names.current(former).to_owned(), name: name.to_owned() };

        let store = self.acting_on("subscription.rename", former);
        match store.rename_subscription(&rename, None).await? {
            Renamed::Now | Renamed::Before => Ok(()),
            Renamed::NotFound => Err(not_found(former)),
            Renamed::Taken => Err(name_taken(&rename)),
        }
    }

    /// Returns the names that subscriptions and job kinds had before they were renamed.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn former_names(&self) -> Result<FormerNames, Error> {
        self.store.former_names().await
    }

    /// Returns the live subscriptions, sorted by name. Waiting jobs are counted up to
    /// [`super::COUNT_MAX`], or less far if more than ten subscriptions have a long backlog.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscriptions(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        self.describe_subscriptions(self.store.subscriptions().await?, LAG_COUNT_MIN).await
    }

    /// Returns the same as [`Admin::subscriptions`], but stays cheap beyond 200 long backlogs by
    /// counting only 100 jobs of each.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscriptions_at_a_glance(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        self.describe_subscriptions(self.store.subscriptions().await?, 0).await
    }

    /// Adds the matching types and the lag to stored subscriptions.
    async fn describe_subscriptions(
        &self,
        stored: Vec<StoredSubscription>,
        count_min: i64,
    ) -> Result<Vec<SubscriptionInfo>, Error> {
        let types = self.store.types().await?;
        let ids: Vec<i32> = stored.iter().map(|stored| stored.id).collect();
        let lags = self.store.lags(ids, count_min).await?;

        let no_lag = Lag { waiting: Count::of(0), waiting_about: None, oldest_age_ms: None };
        let info = stored.into_iter().map(|stored| {
            let lag = lags.get(&stored.id).copied().unwrap_or(no_lag);
            info(stored, &types, lag)
        });
        Ok(info.collect())
    }

    /// Returns a page of the live subscriptions, sorted by name; `after` is [`PageAfter::next`] of
    /// the previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn subscription_page(
        &self,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<SubscriptionInfo>, Error> {
        check_limit(limit)?;
        let mut stored = self.store.subscriptions().await?;
        stored.retain(|stored| after.is_none_or(|after| stored.declared.name.as_str() > after));
        // Count waiting jobs only for this page, plus one row that detects a next page.
        stored.truncate(usize::try_from(limit).unwrap_or(usize::MAX).saturating_add(1));

        let items = self.describe_subscriptions(stored, 0).await?;
        Ok(PageAfter::new(items, limit, |info: &SubscriptionInfo| info.declared.name.clone()))
    }

    /// Returns the named live subscription, if it exists.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscription(&self, name: &str) -> Result<Option<SubscriptionInfo>, Error> {
        let mut stored = self.store.subscriptions().await?;
        stored.retain(|stored| stored.declared.name == name);
        Ok(self.describe_subscriptions(stored, 0).await?.pop())
    }

    /// Returns the engine that sends the events of a pipelined subscription to its sink, if one
    /// does.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn stream_owner(&self, name: &str) -> Result<Option<super::StreamOwner>, Error> {
        self.store.stream_owner(name).await
    }

    /// Pauses a subscription or job kind in all processes: running jobs finish, and the rest wait.
    /// New jobs are still created. Idempotent.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn pause_subscription(&self, name: &str) -> Result<(), Error> {
        let store = self.acting_on("subscription.pause", name);
        self.require_found(store.pause_subscription(name, true).await?, name)
    }

    /// Resumes a paused subscription or job kind.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn resume_subscription(&self, name: &str) -> Result<(), Error> {
        let store = self.acting_on("subscription.resume", name);
        self.require_found(store.pause_subscription(name, false).await?, name)?;
        self.store.notify("changed").await
    }

    /// Deletes a subscription: it receives no more events, and engine maintenance cancels its
    /// waiting jobs. The name can be reused immediately.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist, and [`ErrorKind::Invalid`]
    /// when it is one of Postrider's own.
    pub async fn delete_subscription(&self, name: &str) -> Result<(), Error> {
        if reserved::is_reserved(name) {
            let message = format!("`{name}` is Postrider's own: webhooks would stop without it");
            return Err(Error::new(ErrorKind::Invalid, message)
                .with_field("name")
                .with_hint("pause it to hold its jobs, or disable or delete single endpoints"));
        }

        let store = self.acting_on("subscription.delete", name);
        self.require_found(store.delete_subscription(name).await?, name)
    }

    fn acting_on(&self, action: &'static str, name: &str) -> Store {
        self.store.acting(action, format_args!("subscription/{name}"))
    }

    fn require_found(&self, found: bool, name: &str) -> Result<(), Error> {
        if found { Ok(()) } else { Err(not_found(name)) }
    }
}

/// Rejects a secret that is already encrypted. It would be decrypted and sent to the address in the
/// same settings, revealing it to a user who only copied the ciphertext.
fn reject_encrypted(new: &Subscription) -> Result<(), Error> {
    let Some((name, _)) = new.settings.iter().find(|(_, value)| value.starts_with(SEALED)) else {
        return Ok(());
    };
    let message = format!("`{name}` is encrypted: a new subscription needs the plaintext value");
    Err(Error::new(ErrorKind::Invalid, message).with_field(name))
}

pub(crate) fn check_rename(former: &str, name: &str) -> Result<(), Error> {
    for (field, name) in [("former", former), ("name", name)] {
        postrider_core::check_name(field, name)?;
        reserved::reject(field, name)?;
    }
    Ok(())
}

pub(crate) fn name_taken(Rename { former, name }: &Rename) -> Error {
    let message = format!("`{former}` cannot be renamed: another has or had the name `{name}`");
    Error::new(ErrorKind::Conflict, message)
        .with_hint(format!("let a handler finish the jobs of `{former}`, and then delete it"))
}

pub(crate) fn not_found(name: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("subscription `{name}` does not exist"))
        .with_hint("see: postrider subscriptions list")
}

fn info(stored: StoredSubscription, types: &[StoredType], lag: Lag) -> SubscriptionInfo {
    let (matching, left_out) = stored.split(types);
    let names = |types: Vec<&StoredType>| {
        types.into_iter().map(|declared| declared.name.as_str().to_owned()).collect()
    };
    SubscriptionInfo {
        types: names(matching),
        left_out: names(left_out),
        declared: stored.declared,
        globs_in_force: stored.globs,
        created_at: stored.created_at,
        paused_at: stored.paused_at,
        filter_error: stored.filter_error,
        lag,
    }
}

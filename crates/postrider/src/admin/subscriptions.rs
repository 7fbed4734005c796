//! Subscriptions: create, look at, pause, resume, delete.
//!
//! How it fails: [`ErrorKind::NotFound`] for a name that nobody has, [`ErrorKind::Conflict`] for
//! one that is taken, [`ErrorKind::Invalid`] for a glob or filter that cannot work. Invariant: a
//! paused subscription keeps its jobs waiting, a deleted one has them cancelled.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::settings::SEALED;
use postrider_core::{Sink, SinkKind};

use super::{Admin, own};
use crate::model::count::Count;
use crate::model::page::{PageAfter, check_limit};
use crate::model::subscription::{Lag, SubscriptionInfo};
use crate::store::{Store, StoredSubscription, StoredType};
use crate::{Error, ErrorKind, Subscription};

/// How long a sink may take to say how it is.
const CHECK_LIMIT: Duration = Duration::from_secs(10);
/// So many of the jobs that wait for a subscription are counted: each has to be looked up.
const LAG_COUNT_MAX: i64 = 1_000;
/// So many are at a glance.
const GLANCE_COUNT_MAX: i64 = 100;

impl Admin {
    /// Creates a subscription. It gets the events that are owed when this commits, and all later
    /// ones.
    ///
    /// # Errors
    /// [`ErrorKind::Conflict`] when the name is taken; [`ErrorKind::Invalid`] when a glob matches
    /// no declared type, the filter is no JSON path, a value is out of range, or the sink refuses
    /// its settings; [`ErrorKind::Configuration`] for a kind of sink that is not known here, see
    /// [`Admin::with_sinks`].
    pub async fn create_subscription(&self, new: &Subscription) -> Result<SubscriptionInfo, Error> {
        own::refuse("name", &new.name)?;
        refuse_seals(new)?;
        self.check_settings(new).await?;
        let store = self.acting_on("subscription.create", &new.name);
        store.create_subscription(&self.canonical_subscription(new)).await?;
        self.subscription(&new.name).await?.ok_or_else(|| missing(&new.name))
    }

    /// Asks the sink of a subscription whether it would take events now, for ten seconds at most.
    /// Returns what it found, in a sentence.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name, [`ErrorKind::Invalid`] when it has
    /// no sink that could be asked, [`ErrorKind::Sink`] with what is in the way.
    pub async fn check_sink(&self, name: &str) -> Result<String, Error> {
        let info = self.subscription(name).await?.ok_or_else(|| missing(name))?;
        let Some(sink) = self.open_sink(&info.declared)? else {
            let message = format!("`{name}` is handled by programs, so there is no sink to ask");
            return Err(Error::new(ErrorKind::Invalid, message).with_field("sink"));
        };
        if let Some(function) = sink.function() {
            return match self.store.find_function(&function.name).await {
                Ok(found) => Ok(format!("{}(jsonb) can take events", found.name)),
                Err(error) if error.kind() == ErrorKind::Invalid => {
                    Err(Error::new(ErrorKind::Sink, error.to_string()))
                }
                Err(error) => Err(error),
            };
        }
        let settings = &info.declared.settings;
        match tokio::time::timeout(CHECK_LIMIT, sink.check()).await {
            Ok(Ok(found)) => Ok(settings.scrub(&found)),
            Ok(Err(error)) => Err(Error::new(ErrorKind::Sink, settings.scrub(&error.to_string()))),
            Err(_) => {
                let message = format!("no answer within {} s", CHECK_LIMIT.as_secs());
                Err(Error::new(ErrorKind::Sink, message))
            }
        }
    }

    /// The subscription with its sink's settings spelled as they are stored: `true` for `yes`.
    #[must_use]
    pub fn canonical_subscription(&self, subscription: &Subscription) -> Subscription {
        let mut canonical = subscription.clone();
        if let Some(sink) = self.sinks.iter().find(|known| known.kind == subscription.sink) {
            canonical.settings = sink.canonical(&subscription.settings);
        }
        canonical
    }

    /// Refuses a sink that this program does not know, and settings that cannot work.
    async fn check_settings(&self, subscription: &Subscription) -> Result<(), Error> {
        let sink = self.open_sink(subscription)?;
        if let Some(function) = sink.as_ref().and_then(|sink| sink.function()) {
            self.store.find_function(&function.name).await?;
        }
        Ok(())
    }

    /// The sink of a subscription, which refuses settings that cannot work; `None` where programs
    /// come for its events.
    fn open_sink(&self, subscription: &Subscription) -> Result<Option<Arc<dyn Sink>>, Error> {
        let kind = subscription.sink;
        if matches!(kind, SinkKind::Handler | SinkKind::Pull) {
            return Ok(None);
        }
        let Some(known) = self.sinks.iter().find(|known| known.kind == kind) else {
            let message = format!("this program was built without the sink `{}`", kind.as_str());
            return Err(Error::new(ErrorKind::Configuration, message).with_field("sink"));
        };
        Ok(Some(known.open(&subscription.settings)?))
    }

    /// Declares subscriptions, all or none: creates those that are missing and changes those that
    /// differ, unless a higher version stands.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a filter is no JSON path or a value is out of range,
    /// [`ErrorKind::Conflict`] when a kind of jobs has the name.
    pub async fn declare_subscriptions(&self, wanted: &[Subscription]) -> Result<(), Error> {
        for subscription in wanted {
            own::refuse("name", &subscription.name)?;
            self.check_settings(subscription).await?;
        }
        let wanted: Vec<_> = wanted.iter().map(|new| self.canonical_subscription(new)).collect();
        self.store.declare(&[], &wanted, None).await.map(|_| ())
    }

    /// The live subscriptions, by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscriptions(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        self.subscriptions_counted(LAG_COUNT_MAX).await
    }

    /// The same at a glance: what waits for each is counted to 100 at most, and estimated beyond.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscriptions_at_a_glance(&self) -> Result<Vec<SubscriptionInfo>, Error> {
        self.subscriptions_counted(GLANCE_COUNT_MAX).await
    }

    async fn subscriptions_counted(&self, most: i64) -> Result<Vec<SubscriptionInfo>, Error> {
        let stored = self.store.subscriptions().await?;
        self.look_at(stored, most).await
    }

    /// How subscriptions do.
    async fn look_at(
        &self,
        stored: Vec<StoredSubscription>,
        most: i64,
    ) -> Result<Vec<SubscriptionInfo>, Error> {
        let types = self.store.types().await?;
        let ids: Vec<i32> = stored.iter().map(|stored| stored.id).collect();
        let lags = self.store.lags(&ids, most).await?;
        let none = Lag { waiting: Count::of(0), waiting_about: None, oldest_age_ms: None };
        let info = stored.into_iter().map(|stored| {
            let lag = lags.get(&stored.id).copied().unwrap_or(none);
            info(stored, &types, lag)
        });
        Ok(info.collect())
    }

    /// A page of the live subscriptions, by name; `after` is [`PageAfter::next`] of the page
    /// before.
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
        // What waits is only counted for those that are told, and one more.
        stored.truncate(usize::try_from(limit).unwrap_or(usize::MAX).saturating_add(1));
        let items = self.look_at(stored, GLANCE_COUNT_MAX).await?;
        Ok(PageAfter::new(items, limit, |info: &SubscriptionInfo| info.declared.name.clone()))
    }

    /// The live subscription of this name, if there is one.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn subscription(&self, name: &str) -> Result<Option<SubscriptionInfo>, Error> {
        let mut stored = self.store.subscriptions().await?;
        stored.retain(|stored| stored.declared.name == name);
        Ok(self.look_at(stored, LAG_COUNT_MAX).await?.pop())
    }

    /// Pauses a subscription: its jobs wait, running ones finish. Pausing twice changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn pause_subscription(&self, name: &str) -> Result<(), Error> {
        let store = self.acting_on("subscription.pause", name);
        self.found(store.pause_subscription(name, true).await?, name)
    }

    /// Lets a paused subscription go on.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn resume_subscription(&self, name: &str) -> Result<(), Error> {
        let store = self.acting_on("subscription.resume", name);
        self.found(store.pause_subscription(name, false).await?, name)?;
        self.store.notify("changed").await
    }

    /// Deletes a subscription: it gets no more events, and its waiting jobs are cancelled by the
    /// maintenance of a running engine. Its name is free again at once.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none of this name.
    pub async fn delete_subscription(&self, name: &str) -> Result<(), Error> {
        let store = self.acting_on("subscription.delete", name);
        self.found(store.delete_subscription(name).await?, name)
    }

    fn acting_on(&self, action: &'static str, name: &str) -> Store {
        self.store.acting(action, format_args!("subscription/{name}"))
    }

    fn found(&self, found: bool, name: &str) -> Result<(), Error> {
        if found { Ok(()) } else { Err(missing(name)) }
    }
}

/// Refuses a secret that is sealed already. It would be opened here and sent to whatever address is
/// set beside it, and whoever copied the seal may not be allowed to read it.
fn refuse_seals(new: &Subscription) -> Result<(), Error> {
    let Some((name, _)) = new.settings.iter().find(|(_, value)| value.starts_with(SEALED)) else {
        return Ok(());
    };
    let message = format!("`{name}` is sealed: a new subscription needs the value itself");
    Err(Error::new(ErrorKind::Invalid, message).with_field(name))
}

pub(super) fn missing(name: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("there is no subscription `{name}`"))
        .with_hint("see: postrider subscriptions list")
}

fn info(stored: StoredSubscription, types: &[StoredType], lag: Lag) -> SubscriptionInfo {
    let (wanted, left_out) = stored.split(types);
    let names = |types: Vec<&StoredType>| {
        types.into_iter().map(|declared| declared.name.as_str().to_owned()).collect()
    };
    SubscriptionInfo {
        types: names(wanted),
        left_out: names(left_out),
        declared: stored.declared,
        globs_in_force: stored.globs,
        created_at: stored.created_at,
        paused_at: stored.paused_at,
        filter_error: stored.filter_error,
        lag,
    }
}

//! Warns of the declarations of a start that overwrite others, or that are not applied.
//!
//! Of two declarations of one thing, the one with the higher version wins. A start stays silent
//! where that is to be expected: if it changes a declaration while no other worker runs, as in
//! development, and if it is overruled while workers with a higher version of a handler run, as
//! during a deployment.

use std::cmp::Ordering;
use std::collections::HashMap;

use postrider_core::{EventType, SinkKind, Subscription};
use serde_json::Value;

use crate::admin::reserved;
use crate::model::periodic::PeriodicInfo;
use crate::store::{Store, StoredSubscription, StoredType};
use crate::{Error, Periodic, Priority};

/// The version that a start declares, and the one that was stored before.
#[derive(Clone, Copy)]
pub(super) struct Versions {
    own: i32,
    stored: i32,
}

/// The declarations of a start, beside those that were stored before it.
pub(super) struct Comparison<'a> {
    types: Vec<(&'a EventType, StoredType)>,
    subscriptions: Vec<(&'a Subscription, StoredSubscription)>,
    /// Whether other processes handle one of these subscriptions or kinds.
    has_other_workers: bool,
    /// Whether one of those has a higher version.
    has_newer_workers: bool,
}

impl<'a> Comparison<'a> {
    /// Reads what is stored. Call it before the declarations are stored.
    pub(super) async fn read(
        store: &Store,
        types: &'a [EventType],
        subscriptions: &'a [Subscription],
    ) -> Result<Self, Error> {
        let mut comparison = Self {
            types: Vec::new(),
            subscriptions: Vec::new(),
            has_other_workers: false,
            has_newer_workers: false,
        };
        // Each database of a fleet would repeat the warnings of the main one.
        if store.listed().is_some() {
            return Ok(comparison);
        }

        if !types.is_empty() {
            let by_name: HashMap<&str, &EventType> =
                types.iter().map(|own| (own.name.as_str(), own)).collect();
            let with_own = |stored: StoredType| Some((*by_name.get(stored.name.as_str())?, stored));
            comparison.types = store.types().await?.into_iter().filter_map(with_own).collect();
        }

        let stored = store.subscriptions().await?;
        let workers = store.workers_by_version().await?;
        for own in subscriptions.iter().filter(|own| !reserved::is_reserved(&own.name)) {
            let Some(stored) = stored.iter().find(|one| one.is_named(&own.name)) else { continue };
            for (_, version, _) in workers.iter().filter(|(id, ..)| *id == stored.id) {
                comparison.has_other_workers = true;
                comparison.has_newer_workers |= *version > own.version;
            }
            comparison.subscriptions.push((own, stored.clone()));
        }
        Ok(comparison)
    }

    /// The versions of an event type, which are those of its watches too.
    pub(super) fn of_type(&self, name: &str) -> Option<Versions> {
        let (own, stored) = self.types.iter().find(|(own, _)| own.name.as_str() == name)?;
        Some(Versions { own: own.version, stored: stored.version })
    }

    /// The versions of a subscription or a job kind, which are those of its timer too.
    pub(super) fn of_subscription(&self, name: &str) -> Option<Versions> {
        let (own, stored) = self.subscriptions.iter().find(|(own, _)| own.name == name)?;
        Some(Versions { own: own.version, stored: stored.declared.version })
    }

    /// Warns, if there is a reason, of something that differs from its stored declaration. `whose`
    /// names what has the version.
    pub(super) fn warn_of_difference(&self, what: &str, whose: &str, versions: Option<Versions>) {
        let Some(Versions { own, stored }) = versions else { return };
        match own.cmp(&stored) {
            Ordering::Equal if self.has_other_workers => tracing::warn!(
                "{what} differs from the stored declaration with the same version {own}, so \
                 whichever worker starts last overwrites the other's; raise {whose} version with \
                 each change"
            ),
            Ordering::Less if !self.has_newer_workers => tracing::warn!(
                "{what} is not applied: it has version {own}, and a different declaration is \
                 stored with version {stored}; unless newer code is being deployed, raise {whose} \
                 version above that, or declare what is stored"
            ),
            _ => {}
        }
    }

    pub(super) fn warn_of_types(&self) {
        for (own, stored) in &self.types {
            // A declaration without a schema keeps the stored one.
            let has_other_schema = own.schema.as_ref().is_some_and(|schema| {
                Some(schema.as_json()) != stored.schema.as_ref() || own.check != stored.check
            });
            if has_other_schema || own.exposure != stored.exposure {
                let versions = Versions { own: own.version, stored: stored.version };
                self.warn_of_difference(&format!("the type `{}`", own.name), "its", Some(versions));
            }
        }
    }

    pub(super) async fn warn_of_subscriptions(&self, store: &Store) -> Result<(), Error> {
        for (own, StoredSubscription { declared: stored, .. }) in &self.subscriptions {
            if own.sink == SinkKind::Handler && own.version >= stored.version {
                warn_of_replaced_sink(stored);
            }

            // PostgreSQL stores a filter in its own spelling.
            let mut comparable = (*own).clone();
            if let (Some(filter), Some(stored_filter)) = (&own.filter, &stored.filter)
                && store.is_same_filter(filter, stored_filter).await?
            {
                comparable.filter.clone_from(&stored.filter);
            }

            comparable.name.clone_from(&stored.name);
            comparable.version = stored.version;
            if comparable != *stored {
                let name = &own.name;
                self.warn_of_difference(&format!("`{name}`"), "its", self.of_subscription(name));
            }
        }
        Ok(())
    }

    /// Call it before the periodic job is stored.
    pub(super) async fn warn_of_periodic(
        &self,
        store: &Store,
        own: &Periodic,
    ) -> Result<(), Error> {
        if store.listed().is_some() {
            return Ok(());
        }

        let Some(stored) = store.periodic(Some(&own.name)).await?.pop() else { return Ok(()) };
        let has_same_kind = own.kind == stored.kind
            || store.former_names().await?.current(&own.kind) == stored.kind;
        if !(has_same_kind && has_same_options(own, &stored)) {
            let versions = Some(Versions { own: own.version, stored: stored.version });
            self.warn_of_difference(&format!("the periodic job `{}`", own.name), "its", versions);
        }
        Ok(())
    }
}

fn has_same_options(own: &Periodic, stored: &PeriodicInfo) -> bool {
    let parse = |json: &str| serde_json::from_str::<Value>(json).ok();

    own.cron == stored.cron
        && own.time_zone == stored.time_zone
        && own.priority.map(Priority::number) == stored.priority
        && (own.catch_up, own.catch_up_max) == (stored.catch_up, stored.catch_up_max)
        && parse(own.arguments.get()) == parse(stored.arguments.get())
}

/// Warns if a subscription or kind that now goes to a handler had another sink.
fn warn_of_replaced_sink(Subscription { name, sink, .. }: &Subscription) {
    match sink {
        SinkKind::Handler => {}
        SinkKind::Pull => tracing::warn!(
            "`{name}` had the sink `pull`, and now goes to this program's handler; workers over \
             HTTP need a token from `postrider tokens create --handles {name}`"
        ),
        sink => tracing::warn!(
            "`{name}` had the sink `{}`, and now goes to this program's handler instead; if both \
             are meant, give the sink a subscription with another name",
            sink.as_str()
        ),
    }
}

//! Stores an engine's declarations, and names those that its app has dropped.

use std::collections::HashSet;

use postrider_core::{SinkKind, Subscription};

use super::EngineBuilder;
use super::versions::Comparison;
use crate::admin::subscriptions::{check_rename, name_taken};
use crate::admin::{self, Admin, reserved};
use crate::model::app::{AppStart, AppVersion, Label};
use crate::model::rename::{Rename, Renamed};
use crate::store::Store;
use crate::{Error, ErrorKind};

const APP_NAME_BYTES_MAX: usize = 255;

/// What a start has stored.
pub(super) struct Stored {
    /// The id of the last of the subscriptions with handlers.
    pub(super) last_id: Option<i32>,
    pub(super) app: Option<AppVersion>,
    /// The subscriptions whose sinks the engine delivers to, as they are stored.
    pub(super) forwards: Vec<Subscription>,
}

impl EngineBuilder {
    /// Checks what needs no database.
    pub(super) fn check_app(&self) -> Result<(), Error> {
        let refuse = |message: String| Err(Error::new(ErrorKind::Configuration, message));
        if self.app.name.as_ref().is_some_and(|name| {
            !(1..=APP_NAME_BYTES_MAX).contains(&name.len()) || name.contains(char::is_control)
        }) {
            let limit = format!("1 to {APP_NAME_BYTES_MAX} bytes and no control characters");
            return refuse(format!("the app's name must have {limit}"));
        }

        let handled = self.subscriptions.iter().map(|own| &own.0.name);
        let mut names: HashSet<_> = handled.chain(&self.app.other_handlers).collect();
        for Subscription { name, sink, .. } in self.forwarded() {
            if *sink == SinkKind::Handler {
                return refuse(format!("`{name}` forwards events, so it needs a sink"));
            }
            if !names.insert(name) {
                return refuse(format!("the subscription `{name}` is declared twice"));
            }
        }

        for Rename { former, name } in &self.app.renames {
            check_rename(former, name)?;
            if names.contains(former) {
                return refuse(format!("`{former}` is renamed to `{name}`, but is still declared"));
            }
            if !names.contains(name) && self.app.renames.iter().all(|next| next.former != *name) {
                return refuse(format!("`{former}` is renamed to `{name}`, which is not declared"));
            }
        }
        self.check_watches()?;
        self.check_timers()
    }

    /// Stores all declarations. `handled` are the subscriptions and kinds that have consumers.
    pub(super) async fn store_declarations(
        &self,
        store: &Store,
        handled: &[Subscription],
        is_strict: bool,
        is_in_fleet: bool,
    ) -> Result<Stored, Error> {
        let sinks = self.sinks.iter().chain(&self.idle_sinks).cloned();
        let admin = Admin::of_engine(store.clone()).with_sinks(sinks);
        let mut forwards = self.checked_forwards(&admin).await?;
        let subscriptions = [&forwards, handled].concat();

        let unknown_renames = self.store_renames(store, &subscriptions).await?;
        let comparison = Comparison::read(store, &self.types, &subscriptions).await?;
        let declared =
            store.declare_from(&self.types, &subscriptions, &self.backfills, None).await?;
        // The last first, because an earlier rename leads to its former name.
        for rename in unknown_renames.into_iter().rev() {
            store.reserve_name(rename).await?;
        }

        for (name, glob) in &declared.unmatched {
            tracing::warn!(subscription = name, glob, "a glob matches no declared type");
        }
        self.warn_of_withheld_types(&admin).await?;
        comparison.warn_of_types();
        comparison.warn_of_subscriptions(store).await?;
        self.note_forwards_of_others(store).await?;

        for periodic in &self.periodic {
            comparison.warn_of_periodic(store, periodic).await?;
            admin::periodic::declare(store, periodic).await?;
        }
        let mut watch_ids = self.store_watches(store, &comparison, is_in_fleet).await?;
        watch_ids.extend(self.store_timers(store, handled, &comparison, is_in_fleet).await?);

        let app = self.store_app(store, &subscriptions, &watch_ids, is_strict).await?;
        forwards.retain(|forward| forward.sink != SinkKind::Pull);
        Ok(Stored { last_id: declared.subscription_ids.last().copied(), app, forwards })
    }

    fn forwarded(&self) -> impl Iterator<Item = &Subscription> {
        self.app.forwards.iter().map(|forward| &forward.subscription)
    }

    async fn checked_forwards(&self, admin: &Admin) -> Result<Vec<Subscription>, Error> {
        let mut checked = Vec::new();
        for subscription in self.forwarded() {
            subscription.check()?;
            let result = admin.checked_subscription(subscription).await;
            checked.push(result.map_err(|error| {
                error.prefixed(&format!("subscription `{}`", subscription.name))
            })?);
        }
        Ok(checked)
    }

    async fn warn_of_withheld_types(&self, admin: &Admin) -> Result<(), Error> {
        for Subscription { name, .. } in self.forwarded() {
            let Some(mut info) = admin.subscription(name).await? else { continue };
            // Postrider's own types are meant to be internal, and every `**` matches them.
            info.left_out.retain(|withheld| !withheld.starts_with("postrider."));

            if !info.left_out.is_empty() {
                let types = info.left_out.join(", ");
                tracing::warn!("`{name}` does not receive {types}; declare that as external");
            }
        }
        Ok(())
    }

    /// Logs the subscriptions that the app does not declare, but whose sink it forwards to.
    async fn note_forwards_of_others(&self, store: &Store) -> Result<(), Error> {
        let forwards = Vec::from_iter(self.forwarded().filter(|own| own.sink != SinkKind::Pull));
        if forwards.is_empty() {
            return Ok(());
        }

        for stored in store.subscriptions().await? {
            let Subscription { name, sink, .. } = &stored.declared;
            let is_own = forwards.iter().any(|own| stored.is_named(&own.name));
            if !is_own && forwards.iter().any(|own| own.sink == *sink) {
                let sink = sink.as_str();
                tracing::info!("this worker also delivers for `{name}`, whose sink is {sink}");
            }
        }
        Ok(())
    }

    /// Returns the renames whose former name the database does not know.
    async fn store_renames(
        &self,
        store: &Store,
        declared: &[Subscription],
    ) -> Result<Vec<&Rename>, Error> {
        let mut unknown = Vec::new();
        for rename in &self.app.renames {
            let Rename { former, name } = rename;
            let source = declared.iter().find(|own| own.name == *name).map(|own| own.source);

            match store.rename_subscription(rename, source).await? {
                Renamed::Now => tracing::info!("renamed `{former}` to `{name}`"),
                Renamed::Before => {}
                Renamed::NotFound => unknown.push(rename),
                // The new one has its own jobs by now, which must not wait for this.
                Renamed::Taken => {
                    let error = name_taken(rename);
                    tracing::warn!("{error}; {}", error.hint().unwrap_or_default());
                }
            }
        }
        Ok(unknown)
    }

    /// Stores what the app declares now, and logs what it has dropped.
    async fn store_app(
        &self,
        store: &Store,
        subscriptions: &[Subscription],
        watch_ids: &[i32],
        is_strict: bool,
    ) -> Result<Option<AppVersion>, Error> {
        let app = &self.app;
        let own = subscriptions.iter().map(|own| &own.name).chain(&app.other_handlers);
        let own = Vec::from_iter(own.filter(|name| !reserved::is_reserved(name)));
        let count = own.len() + self.periodic.len() + watch_ids.len() + app.disabled_periodic.len();
        if app.is_partial && self.periodic.is_empty() || count == 0 && app.name.is_none() {
            return Ok(None);
        }

        let names = store.former_names().await?;
        let periodic = self.periodic.iter().map(|own| names.of_periodic(&own.name, &own.kind));
        if app.is_partial {
            // Nobody will notice when it drops them, but now they must run.
            let periodic = Vec::from_iter(periodic.map(Label::Periodic));
            return store.take_from_apps(&periodic).await.map(|()| None);
        }

        let declared = (own.iter().map(|name| Label::Subscription(names.current(name))))
            .chain(periodic.map(Label::Periodic))
            .chain(watch_ids.iter().copied().map(Label::Watch));
        let disabled =
            app.disabled_periodic.iter().map(|name| Label::Periodic(names.current(name)));

        let start = AppStart {
            name: app.name.as_deref(),
            declared: declared.collect(),
            disabled: disabled.collect(),
            pauses: app.pauses_dropped.unwrap_or(is_strict),
        };
        let version = store.declare_app(&start).await?;
        store.pause_dropped().await?;

        for dropped in store.dropped_declarations().await? {
            let is_meant = app.disabled_periodic.contains(&dropped.declaration.name);
            if dropped.app_id == version.app_id && !(is_meant && dropped.is_paused) {
                tracing::warn!("{}; {}", dropped.sentence(), dropped.advice());
            }
        }
        Ok(Some(version))
    }
}

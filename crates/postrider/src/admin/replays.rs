//! Replays: send past events to a subscription, and inspect, pause or cancel that work.
//!
//! Starting a replay only stores it. Any engine with a relay then does the work.

use std::time::Duration;

use super::subscriptions::not_found;
use super::{Admin, reserved};
use crate::model::page::{Page, check_limit};
use crate::model::replay::{
    NewReplay, Replay, ReplayAction, ReplayChanged, ReplayFilter, ReplayPreview, ReplayState,
};
use crate::{Error, ErrorKind, Glob, Invalid, Source};

impl Admin {
    /// Starts a replay of the selected events that have been fanned out by now. They keep their
    /// ids, and their deliveries carry the replay's id.
    ///
    /// ```no_run
    /// # async fn example(admin: postrider::admin::Admin) -> Result<(), postrider::Error> {
    /// let mut new = postrider::admin::NewReplay::new("search.index", "2d".parse()?);
    /// new.rate = Some(500);
    /// let replay = admin.start_replay(&new).await?;
    /// println!("replay {} is {}", replay.id, replay.state);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// Those of [`Admin::preview_replay`], and [`ErrorKind::Conflict`] while another replay of the
    /// subscription still has jobs to create.
    pub async fn start_replay(&self, new: &NewReplay) -> Result<Replay, Error> {
        let subscription = self.replay_target(new).await?;
        let name = &new.subscription;
        let store = self.store.acting("replay.start", format_args!("subscription/{name}"));
        let Some(id) = store.start_replay(subscription, new).await? else {
            let message = format!("another replay to `{name}` is in progress");
            return Err(Error::new(ErrorKind::Conflict, message)
                .with_hint("wait for it or cancel it; see: postrider replays list"));
        };
        self.replay(id).await
    }

    /// Counts the events that a replay would send, for about `within` at most. Changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription or the first event does not exist;
    /// [`ErrorKind::Invalid`] for a value out of range, a job kind, or a type or tenant that the
    /// subscription does not receive.
    pub async fn preview_replay(
        &self,
        new: &NewReplay,
        within: Duration,
    ) -> Result<ReplayPreview, Error> {
        self.store.preview_replay(self.replay_target(new).await?, new, within).await
    }

    /// Checks a request, and returns the id of its subscription.
    async fn replay_target(&self, new: &NewReplay) -> Result<i32, Error> {
        new.check()?;
        let name = &new.subscription;
        if reserved::is_reserved(name) {
            let problem = format!("`{name}` belongs to webhooks, which are replayed by endpoint");
            return Err(Error::from(Invalid::new("subscription", problem))
                .with_hint("see: postrider deliveries redeliver --help"));
        }

        let all = self.store.subscriptions().await?;
        let types = self.store.types().await?;
        let stored = all.iter().find(|stored| stored.declared.name == *name);
        let stored = stored.ok_or_else(|| not_found(name))?;

        if stored.declared.source == Source::Enqueue {
            let problem = format!("`{name}` is a job kind, which receives no events");
            return Err(Invalid::new("subscription", problem).into());
        }
        if let (Some(own), Some(tenant)) = (&stored.declared.tenant, &new.tenant)
            && own != tenant
        {
            let problem = format!("`{name}` receives only the events of `{own}`");
            return Err(Invalid::new("tenant", problem).into());
        }

        let received = stored.split(&types).0;
        let is_unmatched = |glob: &&Glob| !received.iter().any(|one| glob.matches(&one.name));
        if let Some(glob) = new.types.iter().find(is_unmatched) {
            let problem = format!("`{}` matches no type that `{name}` receives", glob.as_str());
            return Err(Invalid::new("types", problem).into());
        }
        Ok(stored.id)
    }

    /// Returns a replay with its progress. Replays are kept for 30 days after they end.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the replay does not exist.
    pub async fn replay(&self, id: i64) -> Result<Replay, Error> {
        self.store.replays(Some(id), &ReplayFilter::of(None)).await?.pop().ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("replay {id} does not exist"))
                .with_hint("see: postrider replays list")
        })
    }

    /// Returns a page of replays, newest first.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range or a malformed name.
    pub async fn replays(&self, filter: &ReplayFilter) -> Result<Page<Replay>, Error> {
        check_limit(filter.limit)?;
        if let Some(name) = &filter.subscription {
            postrider_core::check_name("subscription", name)?;
        }
        let replays = self.store.replays(None, filter).await?;
        Ok(Page::new(replays, filter.limit, |replay| replay.id))
    }

    /// Pauses, resumes or cancels a replay. Idempotent.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the replay does not exist.
    pub async fn change_replay(
        &self,
        id: i64,
        action: ReplayAction,
    ) -> Result<ReplayChanged, Error> {
        let acting = |name: &'static str| self.store.acting(name, format!("replay/{id}"));
        match action {
            ReplayAction::Pause => acting("replay.pause").pause_replay(id, true).await?,
            ReplayAction::Resume => acting("replay.resume").pause_replay(id, false).await?,
            ReplayAction::Cancel => acting("replay.cancel").cancel_replay(id).await?,
        }

        let replay = self.replay(id).await?;
        let is_cancelled = (action, replay.state) == (ReplayAction::Cancel, ReplayState::Cancelled);
        Ok(if replay.state.is_final() && !is_cancelled {
            ReplayChanged::AlreadyFinished(replay)
        } else {
            ReplayChanged::Done(replay)
        })
    }
}

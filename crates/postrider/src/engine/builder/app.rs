//! What an app declares beside its handlers: watches, timers, forwards and renames.

use postrider_core::Subscription;

use super::EngineBuilder;
use crate::model::rename::Rename;
use crate::model::timer::Timer;
use crate::model::watch::Watch;

/// The part of an engine's description that has no handlers.
#[derive(Clone, Default)]
pub(in crate::engine) struct App {
    pub(super) name: Option<String>,
    /// Whether the program may declare more than it says, so that nothing counts as dropped.
    pub(super) is_partial: bool,
    /// Its subscriptions and job kinds that other processes handle.
    pub(in crate::engine) other_handlers: Vec<String>,
    /// Whether a periodic job that it drops is paused. By default, `strict` decides.
    pub(in crate::engine) pauses_dropped: Option<bool>,
    pub(super) disabled_periodic: Vec<String>,
    pub(super) watches: Vec<Watch>,
    pub(super) timers: Vec<Timer>,
    pub(super) forwards: Vec<Forward>,
    pub(super) renames: Vec<Rename>,
}

/// A subscription with a sink.
#[derive(Clone)]
pub(super) struct Forward {
    pub(super) subscription: Subscription,
    /// How many handlers were added before it.
    pub(super) handlers: usize,
}

impl EngineBuilder {
    /// Names the app. Programs with one name are versions of each other, so what one has declared
    /// and the next lacks is reported as dropped. Without a name, that holds for programs that
    /// share a subscription or job kind.
    #[must_use]
    pub fn app_name(mut self, name: impl Into<String>) -> Self {
        self.app.name = Some(name.into());
        self
    }

    /// Says that this program is no version of an app, although it may share handlers with one, as
    /// a tool that drains a queue does. Nothing counts as dropped because it lacks it.
    #[must_use]
    pub fn without_app(mut self) -> Self {
        self.app.is_partial = true;
        self
    }

    /// Watches a table from the start on. Creating or changing a watch takes the privileges of
    /// [`Admin::watch`](crate::admin::Admin::watch); one that is as declared takes none, and locks
    /// nothing. Raise the version of its type with a change, so that older code cannot undo that.
    ///
    /// ```no_run
    /// # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
    /// use postrider::{EventType, admin::Watch};
    /// builder
    ///     .declare(EventType::new("order.changed")?)
    ///     .watch(Watch::new("orders", "order.changed", "order:{id}").columns(["state"]));
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn watch(mut self, watch: Watch) -> Self {
        self.app.watches.push(watch);
        self
    }

    /// Gives each row of a table a job at the time in one of its columns. The start waits until
    /// the existing rows have theirs. Creating or changing a timer takes the privileges of
    /// [`Admin::set_timer`](crate::admin::Admin::set_timer). Raise the version of its kind with a
    /// change, so that older code cannot undo that.
    #[must_use]
    pub fn timer(mut self, timer: Timer) -> Self {
        self.app.timers.push(timer);
        self
    }

    /// Declares a subscription whose events go to a broker or another sink. Add that with
    /// [`EngineBuilder::sink`], which checks the settings and delivers the events.
    #[must_use]
    pub fn forward(mut self, subscription: Subscription) -> Self {
        self.app.forwards.push(Forward { subscription, handlers: self.subscriptions.len() });
        self
    }

    /// Renames a subscription or job kind at start, as
    /// [`Admin::rename_subscription`](crate::admin::Admin::rename_subscription) does. The call
    /// can stay in the code: in a new database, it only lets `former` stand for `name`.
    #[must_use]
    pub fn rename(mut self, former: impl Into<String>, name: impl Into<String>) -> Self {
        self.app.renames.push(Rename { former: former.into(), name: name.into() });
        self
    }

    /// Turns off a periodic job: it is paused once no running process declares it, also without
    /// [`EngineBuilder::strict`]. Declaring it again resumes it.
    #[must_use]
    pub fn without_periodic(mut self, name: impl Into<String>) -> Self {
        self.app.disabled_periodic.push(name.into());
        self
    }
}

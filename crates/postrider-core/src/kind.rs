//! Job kinds: the name, policy and argument type of enqueued jobs.
//!
//! A job kind is a subscription without globs, so its jobs have the same guarantees as deliveries.

use std::fmt;
use std::marker::PhantomData;

use crate::declared_name::check_name;
use crate::{Globs, Invalid, Lanes, Policy, Settings, SinkKind, Source, Subscription};

/// A job kind: the name and the policy of enqueued jobs whose arguments have the type `A`.
///
/// `EngineBuilder::job_with` gives you one to set the options on, and declares it at start. The
/// start also validates those options.
///
/// ```
/// # use std::time::Duration;
/// # use postrider_core::Kind;
/// # struct Receipt;
/// fn options(kind: Kind<Receipt>) -> Kind<Receipt> {
///     kind.queue("mail").max_attempts(5).timeout(Duration::from_secs(10))
/// }
/// ```
pub struct Kind<A> {
    declared: Subscription,
    arguments: PhantomData<fn() -> A>,
}

impl<A> Kind<A> {
    /// Creates a job kind with the default policy. The name must be unique among job kinds and
    /// subscriptions, and consist of at most 128 letters, digits, `.`, `_` and `-`.
    ///
    /// # Errors
    /// [`Invalid`] if the name is invalid.
    pub fn named(name: impl Into<String>) -> Result<Self, Invalid> {
        let name = name.into();
        check_name("kind", &name)?;
        let declared = Subscription {
            name,
            globs: Globs::new(Vec::new()),
            source: Source::Enqueue,
            tenant: None,
            filter: None,
            sink: SinkKind::Handler,
            settings: Settings::default(),
            coalesce: false,
            policy: Policy::default(),
            version: 1,
        };
        Ok(Self { declared, arguments: PhantomData })
    }

    crate::policy_setters::policy_setters!(declared);

    /// Sets the whole [`Policy`] at once. Where it has the default, what an earlier setter such as
    /// [`Kind::lanes`] has chosen stays.
    #[must_use]
    pub fn policy(mut self, policy: Policy) -> Self {
        self.declared.merge_policy(policy);
        self
    }

    /// Limits or orders the jobs that share a key or tenant, across all processes. By default jobs
    /// run concurrently and in no fixed order.
    ///
    /// With [`Lanes::in_order`], the jobs of a [key](crate::NewJob::key()) run one at a time in the
    /// order they were enqueued. A delayed job therefore blocks those behind it. Jobs without a
    /// key share one lane.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use postrider_core::{Kind, LaneBy, Lanes, OnFailure};
    /// let postings = Kind::<i64>::named("ledger.post")?.lanes(Lanes::in_order(OnFailure::Park));
    ///
    /// // Each tenant runs 5 jobs at once, and starts at most 100 a minute.
    /// let fair = Lanes::by(LaneBy::Tenant, 5).rate(100, Duration::from_secs(60));
    /// let exports = Kind::<i64>::named("report.export")?.lanes(fair);
    /// # Ok::<(), postrider_core::Invalid>(())
    /// ```
    #[must_use]
    pub fn lanes(mut self, lanes: Lanes) -> Self {
        self.declared = self.declared.lanes(lanes);
        self
    }

    /// Sets the version of the declaration, 1 or more. Defaults to 1. Raise it when the policy or
    /// the handler's steps change.
    ///
    /// A lower version never overwrites a higher one, so older code cannot undo a change. The
    /// number is also the handler's *workflow version*: a worker with a lower one does not run a
    /// job whose steps newer code has continued.
    #[must_use]
    pub fn version(mut self, version: i32) -> Self {
        self.declared.version = version;
        self
    }

    /// Records an event of this type, such as `order.failed`, when a job is discarded. Subscribe to
    /// it to compensate. By default none is recorded.
    ///
    /// The event commits with the discard, and has the job's tenant, key and arguments. Its headers
    /// are those of [`Subscription::discard_event`].
    #[must_use]
    pub fn discard_event(mut self, event_type: &str) -> Self {
        self.declared = self.declared.discard_event(event_type);
        self
    }

    /// Records an event of this type, such as `trip.cancelled`, when a job is cancelled. A
    /// cancelled job does not run again, so subscribe to the event to undo its steps. By default
    /// none is recorded.
    ///
    /// The event has the job's tenant, key and arguments. Its headers are those of
    /// [`Subscription::cancel_event`].
    #[must_use]
    pub fn cancel_event(mut self, event_type: &str) -> Self {
        self.declared = self.declared.cancel_event(event_type);
        self
    }

    /// Hands the jobs to pull clients instead of handlers. Every consumer token can then pull them.
    /// Declare such a kind with `Admin::declare_kind`, because it has no handler.
    #[must_use]
    pub fn for_pull(mut self) -> Self {
        self.declared.sink = SinkKind::Pull;
        self
    }

    /// The name of the kind, as [`NewJob::new`](crate::NewJob::new) takes it.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.declared.name
    }

    /// Converts the job kind to its underlying subscription, which has no globs.
    #[must_use]
    pub fn into_subscription(self) -> Subscription {
        self.declared
    }
}

impl<A> Clone for Kind<A> {
    fn clone(&self) -> Self {
        Self { declared: self.declared.clone(), arguments: PhantomData }
    }
}

impl<A> fmt::Debug for Kind<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Kind").field(&self.declared).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_job_kind_may_have_no_globs() {
        let kind = Kind::<()>::named("mail.receipt").expect("a name").into_subscription();
        assert!(kind.check().is_ok() && kind.globs.is_empty());
        let invalid = Subscription { source: Source::Events, ..kind };
        assert_eq!(invalid.check().expect_err("no globs").field(), "globs");
        assert_eq!(Kind::<()>::named("a b").expect_err("a space").field(), "kind");
    }
}

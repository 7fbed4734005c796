//! Job kinds: the name, policy and argument type of enqueued jobs.
//!
//! A job kind is a subscription without globs, so its jobs have the same guarantees as deliveries.

use std::fmt;
use std::marker::PhantomData;

use crate::subscription::check_name;
use crate::{Globs, Invalid, Lanes, Policy, Settings, SinkKind, Source, Subscription};

/// A job kind with arguments of type `A`.
///
/// ```
/// use postrider_core::{Kind, Policy};
/// #[derive(serde::Deserialize)]
/// struct Receipt { order_id: i64 }
/// let policy = Policy { max_attempts: 5, ..Policy::default() };
/// let kind = Kind::<Receipt>::named("mail.receipt")?.policy(policy).version(2);
/// assert_eq!(kind.name(), "mail.receipt");
/// # Ok::<(), postrider_core::Invalid>(())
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

    /// Sets the policy.
    #[must_use]
    pub fn policy(mut self, policy: Policy) -> Self {
        self.declared.policy = policy;
        self
    }

    /// Limits or orders the jobs that share a key or tenant, across all processes. With
    /// [`Lanes::in_order`], the jobs of a key run one at a time in the order they were enqueued.
    #[must_use]
    pub fn lanes(mut self, lanes: Lanes) -> Self {
        self.declared.policy.lanes = Some(lanes);
        self
    }

    /// Sets the version of the declaration, 1 or more; raise it when the policy changes. A lower
    /// version never overwrites a higher one. Defaults to 1.
    #[must_use]
    pub fn version(mut self, version: i32) -> Self {
        self.declared.version = version;
        self
    }

    /// Records an event of this type whenever a job is discarded, with the job's arguments.
    #[must_use]
    pub fn discard_event(mut self, event_type: &str) -> Self {
        self.declared = self.declared.discard_event(event_type);
        self
    }

    /// Records an event of this type whenever a job is cancelled, with the job's arguments and the
    /// names of its finished steps.
    #[must_use]
    pub fn cancel_event(mut self, event_type: &str) -> Self {
        self.declared = self.declared.cancel_event(event_type);
        self
    }

    /// Hands the jobs to pull clients instead of handlers. Every consumer token can then pull them.
    #[must_use]
    pub fn for_pull(mut self) -> Self {
        self.declared.sink = SinkKind::Pull;
        self
    }

    /// The name.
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

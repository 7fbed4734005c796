//! The application's hooks around each call of a handler.

use std::fmt;
use std::sync::Arc;

use postrider_core::{BoxFuture, HandlerError, Headers, JobError};

use super::consumer::JobInput;
use crate::engine::settle::AttemptEnd;
use crate::store::JobPayload;

/// A call of a handler that is about to begin; see
/// [`EngineBuilder::around`](crate::EngineBuilder::around). For a batch, it describes the first
/// delivery.
#[must_use = "the handler runs only if you await `run`"]
pub struct HandlerCall {
    facts: Arc<Facts>,
    /// The inner hooks and the handler.
    rest: BoxFuture<'static, AttemptEnd>,
}

/// What the hooks learn about a job.
#[derive(Debug)]
pub(super) struct Facts {
    kind: Arc<str>,
    job_id: i64,
    attempt: i32,
    tenant: String,
    headers: Headers,
}

impl Facts {
    pub(super) fn of(job: &JobInput) -> Self {
        let tenant = match &job.payload {
            JobPayload::Event(event) => &event.tenant,
            JobPayload::Enqueued(enqueued) => &enqueued.tenant,
        };
        Self {
            kind: Arc::clone(&job.subscription),
            job_id: job.lease.job_id,
            attempt: job.attempt,
            tenant: tenant.clone(),
            headers: job.payload.headers().clone(),
        }
    }
}

impl HandlerCall {
    /// The name of the job kind or subscription.
    #[must_use]
    pub fn kind(&self) -> &str {
        &self.facts.kind
    }

    /// The id of the job.
    #[must_use]
    pub fn job_id(&self) -> i64 {
        self.facts.job_id
    }

    /// The number of the attempt, 1 for the first.
    #[must_use]
    pub fn attempt(&self) -> i32 {
        self.facts.attempt
    }

    /// The tenant that owns the job, if there is one.
    #[must_use]
    pub fn tenant(&self) -> Option<&str> {
        Some(self.facts.tenant.as_str()).filter(|tenant| !tenant.is_empty())
    }

    /// The headers of the job or event.
    #[must_use]
    pub fn headers(&self) -> &Headers {
        &self.facts.headers
    }

    /// Runs the inner hooks and the handler, in the task of this hook.
    pub async fn run(self) -> HandlerEnd {
        HandlerEnd(self.rest.await)
    }
}

impl fmt::Debug for HandlerCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Facts { kind, job_id, .. } = &*self.facts;
        f.debug_struct("HandlerCall").field("kind", kind).field("job_id", job_id).finish()
    }
}

/// How a call of a handler has ended. A hook returns it, or makes another from a [`JobError`].
#[derive(Debug)]
#[must_use = "a hook must return the end of its call"]
pub struct HandlerEnd(AttemptEnd);

impl HandlerEnd {
    /// Whether the handler has done the job's work.
    #[must_use]
    pub fn is_completed(&self) -> bool {
        self.0.is_done()
    }

    /// The error, if the attempt has failed. A snooze, a sleep and a wait are no failures.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        self.0.failure()
    }
}

impl From<JobError> for HandlerEnd {
    fn from(error: JobError) -> Self {
        Self(AttemptEnd::of(Err::<(), HandlerError>(error.into())))
    }
}

type Hook = dyn Fn(HandlerCall) -> BoxFuture<'static, HandlerEnd> + Send + Sync;

/// The hooks of an engine, the outermost first.
#[derive(Clone, Default)]
pub(crate) struct AroundHooks(Vec<Arc<Hook>>);

impl AroundHooks {
    pub(crate) fn add<F, Fut>(&mut self, hook: F)
    where
        F: FnOnce(HandlerCall) -> Fut + Clone + Send + Sync + 'static,
        Fut: Future<Output = HandlerEnd> + Send + 'static,
    {
        self.0.push(Arc::new(move |call| Box::pin(hook.clone()(call))));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Puts all hooks around a handler's call. None of them runs before the result is polled.
    pub(super) fn wrap(
        &self,
        facts: Facts,
        handler: BoxFuture<'static, AttemptEnd>,
    ) -> BoxFuture<'static, AttemptEnd> {
        let facts = Arc::new(facts);
        self.0.iter().rev().cloned().fold(handler, |rest, hook| {
            let call = HandlerCall { facts: Arc::clone(&facts), rest };
            Box::pin(async move { hook(call).await.0 })
        })
    }
}

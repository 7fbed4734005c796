//! Jobs whose type gives their kind and their output.

use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use postrider_core::{Invalid, NewJob, Priority, Unique, check_round_trip};
use serde::Serialize;
use serde::de::DeserializeOwned;
use time::OffsetDateTime;

use super::{Enqueued, JobArguments, JobRef, JobRequest, NewSchedule, Recorder, Transaction};
use crate::Error;

/// The arguments of one job kind. The type gives the kind's name and the type of its output, so the
/// compiler checks the handler, the code that enqueues, and the code that waits for the output.
///
/// ```no_run
/// use postrider::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, TypedJob)]
/// #[job(kind = "carrier.quote", output = u32)]
/// struct Quote {
///     parcel: i64,
/// }
///
/// # async fn example(tx: &mut impl postrider::Transaction) -> Result<(), postrider::Error> {
/// let job = Quote { parcel: 7 }.enqueue(tx).await?;
/// let urgent = Quote { parcel: 8 }.request().priority(Priority::High).enqueue(tx).await?;
/// # Ok(())
/// # }
/// ```
///
/// Leave out `output` for a job without one. A kind has at most 128 letters, digits, `.`, `_` and
/// `-`. Jobs outlive a deployment, so give a new field `#[serde(default)]` or make it an `Option`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the type of a job",
    note = "add `#[derive(Serialize, Deserialize, TypedJob)]` and `#[job(kind = \"…\")]` to it"
)]
pub trait TypedJob: JobArguments + Send + Sync + 'static {
    /// What the handler returns, and a parent job or a `Follower` gets.
    type Output: Serialize + DeserializeOwned + Send + 'static;

    /// Returns a request for this job, which takes options such as a delay.
    fn request(&self) -> TypedRequest<Self> {
        let job = NewJob::new(Self::KIND).and_then(|job| job.arguments(self));
        let checked = job.and_then(|job| match check_round_trip(self, &job.arguments) {
            Ok(()) => Ok(job.into()),
            Err(problem) => Err(Invalid::new("arguments", problem)),
        });
        TypedRequest { request: checked, arguments: PhantomData }
    }
}

/// A job that can be enqueued or started as a child: a [`TypedJob`], or a [`TypedRequest`] for one.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a job",
    note = "pass a value whose type has `#[derive(TypedJob)]`, or its `request()`"
)]
pub trait IntoJob: Sized {
    /// The type of the job's arguments.
    type Arguments: TypedJob;

    /// Returns the job without its type, as [`Recorder::enqueue_requests`] takes it.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind) for an invalid kind or option, or for arguments
    /// that the handler would not get as they are.
    fn into_request(self) -> Result<JobRequest, Error>;

    /// Enqueues the job in your transaction, so that it commits with your own writes or not at all.
    /// If Postrider's schema has another name than `postrider`, call [`Recorder::enqueue_typed`].
    ///
    /// # Errors
    /// Those of [`IntoJob::into_request`] and [`Recorder::enqueue`].
    fn enqueue<T: Transaction>(
        self,
        transaction: &mut T,
    ) -> impl Future<Output = Result<JobHandle<Self::Arguments>, Error>> + Send {
        let request = self.into_request();
        async move { Recorder::of_default_schema().enqueue_as(transaction, request).await }
    }
}

impl<A: TypedJob> IntoJob for A {
    type Arguments = A;

    fn into_request(self) -> Result<JobRequest, Error> {
        self.request().into_request()
    }
}

impl<A: TypedJob> IntoJob for TypedRequest<A> {
    type Arguments = A;

    fn into_request(self) -> Result<JobRequest, Error> {
        Ok(self.request?)
    }
}

impl Recorder {
    /// Does what [`IntoJob::enqueue`] does, in this recorder's schema.
    ///
    /// # Errors
    /// See [`IntoJob::enqueue`].
    pub async fn enqueue_typed<T: Transaction, J: IntoJob>(
        &self,
        transaction: &mut T,
        job: J,
    ) -> Result<JobHandle<J::Arguments>, Error> {
        self.enqueue_as(transaction, job.into_request()).await
    }

    async fn enqueue_as<T: Transaction, A>(
        &self,
        transaction: &mut T,
        request: Result<JobRequest, Error>,
    ) -> Result<JobHandle<A>, Error> {
        let request = request?;
        let enqueued = self.enqueue_request(transaction, &request).await?;
        Ok(JobHandle { enqueued, tenant: request.job.tenant, arguments: PhantomData })
    }
}

impl NewSchedule {
    /// Describes `job` for `key` at each tick of `cron`, in UTC; see [`NewSchedule::new`].
    ///
    /// # Errors
    /// [`Invalid`] for arguments that the handler would not get as they are.
    pub fn of<A: TypedJob>(
        job: &A,
        key: impl Into<String>,
        cron: impl Into<String>,
    ) -> Result<Self, Invalid> {
        Self::new(A::KIND, key, cron)?.arguments(&job.request().request?.job.arguments)
    }
}

#[cfg(feature = "engine")]
impl crate::Periodic {
    /// Describes `job` at each tick of `cron`, in UTC. `name` identifies the declaration.
    ///
    /// # Errors
    /// [`Invalid`] for an invalid name or expression, or for arguments that the handler would not
    /// get as they are.
    pub fn of<A: TypedJob>(
        job: &A,
        name: impl Into<String>,
        cron: impl Into<String>,
    ) -> Result<Self, Invalid> {
        Self::new(name, A::KIND, cron)?.arguments(&job.request().request?.job.arguments)
    }
}

/// A job of the type `A` with its options, from [`TypedJob::request`]. An invalid option is
/// reported when the job is enqueued.
#[must_use = "a request does nothing until it is enqueued"]
pub struct TypedRequest<A> {
    request: Result<JobRequest, Invalid>,
    arguments: PhantomData<fn() -> A>,
}

impl<A> TypedRequest<A> {
    fn with(self, change: impl FnOnce(JobRequest) -> Result<JobRequest, Invalid>) -> Self {
        Self { request: self.request.and_then(change), ..self }
    }

    fn with_job(self, change: impl FnOnce(NewJob) -> NewJob) -> Self {
        self.with(|request| Ok(JobRequest { job: change(request.job), ..request }))
    }

    /// Delays the job by up to a year; see [`NewJob::delay()`].
    pub fn delay(self, delay: Duration) -> Self {
        self.with_job(|job| job.delay(delay))
    }

    /// Sets the earliest time to run; see [`NewJob::run_at()`].
    pub fn run_at(self, at: OffsetDateTime) -> Self {
        self.with_job(|job| job.run_at(at))
    }

    /// Gives the job another priority than its kind's.
    pub fn priority(self, priority: Priority) -> Self {
        self.with_job(|job| job.priority(priority))
    }

    /// Gives the job another number of attempts than its kind's, 1 to 1,000.
    pub fn max_attempts(self, attempts: i32) -> Self {
        self.with_job(|job| job.max_attempts(attempts))
    }

    /// Sets the tenant that owns the job. By default it has none.
    pub fn tenant(self, tenant: impl Into<String>) -> Self {
        self.with_job(|job| job.tenant(tenant))
    }

    /// Says what the job is about, for order and limits by key; see [`NewJob::key()`].
    pub fn key(self, key: impl Into<String>) -> Self {
        self.with_job(|job| job.key(key))
    }

    /// Enqueues the job only if it has no duplicate, or debounces it; see [`Unique`].
    pub fn unique(self, unique: Unique) -> Self {
        self.with_job(|job| job.unique(unique))
    }

    /// Adds the job to a group; see [`JobRequest::group`].
    pub fn group(self, name: impl Into<String>) -> Self {
        self.with(|request| Ok(request.group(name)))
    }

    /// Discards the job unless it starts in time; see [`JobRequest::expires_after`].
    pub fn expires_after(self, span: Duration) -> Self {
        self.with(|request| Ok(request.expires_after(span)))
    }

    /// Discards the job unless it has started by then; see [`JobRequest::expires_at`].
    pub fn expires_at(self, at: OffsetDateTime) -> Self {
        self.with(|request| request.expires_at(at))
    }

    /// Adds a header for the handler; see [`JobRequest::header`].
    pub fn header(self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.with(|request| request.header(name, value))
    }
}

impl<A> Clone for TypedRequest<A> {
    fn clone(&self) -> Self {
        Self { request: self.request.clone(), arguments: PhantomData }
    }
}

impl<A> fmt::Debug for TypedRequest<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("TypedRequest").field(&self.request).finish()
    }
}

/// Names an enqueued job of the type `A`. Pass it to `Follower::output` to wait for the job's
/// output, or to a call that takes a [`JobRef`], with [`JobHandle::as_job`].
pub struct JobHandle<A> {
    enqueued: Enqueued,
    tenant: String,
    arguments: PhantomData<fn() -> A>,
}

impl<A: TypedJob> JobHandle<A> {
    /// Names a job by an id that you have kept. A job of another kind or tenant is not found.
    #[must_use]
    pub fn new(id: i64) -> Self {
        Self { enqueued: Enqueued::Exists(id), tenant: String::new(), arguments: PhantomData }
    }

    /// Looks for the job in this tenant, instead of among the jobs without one.
    #[must_use]
    pub fn tenant(self, tenant: impl Into<String>) -> Self {
        Self { tenant: tenant.into(), ..self }
    }

    /// The job's id.
    #[must_use]
    pub fn id(&self) -> i64 {
        self.enqueued.job_id()
    }

    /// Whether the job is new, or a unique job had a duplicate.
    #[must_use]
    pub fn enqueued(&self) -> Enqueued {
        self.enqueued
    }

    /// Returns the job's id, tenant and kind, as [`Recorder::job_status`] and
    /// [`Recorder::cancel_job`] take them.
    #[must_use]
    pub fn as_job(&self) -> JobRef<'_> {
        JobRef::new(self.id()).tenant(&self.tenant).kind(A::KIND)
    }
}

impl<A> Clone for JobHandle<A> {
    fn clone(&self) -> Self {
        Self { tenant: self.tenant.clone(), ..*self }
    }
}

impl<A> fmt::Debug for JobHandle<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { enqueued, tenant, .. } = self;
        f.debug_struct("JobHandle").field("enqueued", enqueued).field("tenant", tenant).finish()
    }
}

//! The older form of a [`Workflow`], which programs of earlier releases use.

use std::fmt;
use std::pin::pin;
use std::time::{Duration, Instant};

use postrider_core::{BoxFuture, Event, HandlerError};
use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::checkpoints::Work;
use super::children::{Children, new_children};
use super::race::Race;
use super::workflow::{OnChange, Workflow, flatten, read_result};
use crate::{JobRequest, StepFailed, StepOptions, Transaction, Wait};

/// The older form of a [`Workflow`], from [`Job::steps`](crate::Job::steps). Both store the same
/// steps, so you can change from one to the other while jobs are under way.
///
/// Its work and its calls fail with a [`HandlerError`], and its children and waits have no types.
/// That still serves for a child whose kind is known only at run time. If a result would come back
/// as another value, it warns instead of failing.
#[derive(Clone)]
pub struct Steps(pub(super) Workflow);

impl Steps {
    /// See [`Workflow::idempotency_key`].
    #[must_use]
    pub fn idempotency_key(&self, name: &str) -> Uuid {
        self.0.idempotency_key(name)
    }

    /// See [`Workflow::first_version`].
    #[must_use]
    pub fn first_version(&self) -> i32 {
        self.0.first_version()
    }

    /// See [`Workflow::rename_step`].
    pub fn rename_step(&self, former: &str, name: &str) {
        self.0.rename_step(former, name);
    }

    /// See [`Workflow::drop_step`].
    pub fn drop_step(&self, name: &str) {
        self.0.drop_step(name);
    }

    /// See [`Workflow::is_suspended`].
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        self.0.is_suspended()
    }

    /// See [`Workflow::run`].
    ///
    /// # Errors
    /// As there.
    pub async fn run<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        flatten(self.0.run_step(name, None, OnChange::Warn, work).await)
    }

    /// See [`Workflow::run_with`].
    ///
    /// # Errors
    /// As there.
    pub async fn run_with<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: StepOptions,
        work: impl Future<Output = Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        self.0.run_step(name, Some(options), OnChange::Warn, work).await
    }

    /// See [`Workflow::run_in`].
    ///
    /// # Errors
    /// As there.
    pub async fn run_in<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<T, HandlerError> {
        flatten(self.run_step_in(name, None, transaction, work).await)
    }

    /// See [`Workflow::run_in_with`].
    ///
    /// # Errors
    /// As there.
    pub async fn run_in_with<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: StepOptions,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        self.run_step_in(name, Some(options), transaction, work).await
    }

    /// Awaits `work` without an async closure around it, which the compiler could not always prove
    /// to be `Send`.
    async fn run_step_in<X: Transaction, T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        options: Option<StepOptions>,
        transaction: &mut X,
        work: impl FnOnce(&mut X) -> BoxFuture<'_, Result<T, HandlerError>>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        let mut call = self.0.calls.open(name);
        if let Some(stored) = call.begin(Work::Step(options)).await? {
            return read_result(name, stored);
        }

        let began = Instant::now();
        let written = match call.work(pin!(work(transaction))).await {
            Ok(value) => Ok(self.0.write(name, &value, OnChange::Warn)?),
            Err(error) => Err(error),
        };
        read_result(name, self.0.end_in(call, options, began, written, transaction).await?)
    }

    /// See [`Workflow::sleep`].
    ///
    /// # Errors
    /// As there.
    pub async fn sleep(&self, name: &str, duration: Duration) -> Result<(), HandlerError> {
        Ok(self.0.sleep(name, duration).await?)
    }

    /// See [`Workflow::wait`].
    ///
    /// # Errors
    /// As there.
    pub async fn wait(&self, name: &str, wait: Wait) -> Result<Option<Event>, HandlerError> {
        Ok(self.0.wait(name, wait).await?)
    }

    /// See [`Workflow::wait_until`].
    ///
    /// # Errors
    /// As there.
    pub async fn wait_until<T: Serialize + DeserializeOwned>(
        &self,
        name: &str,
        wait: Wait,
        check: impl Future<Output = Result<Option<T>, HandlerError>>,
    ) -> Result<Option<T>, HandlerError> {
        self.0.await_condition(name, wait, OnChange::Warn, check).await
    }

    /// See [`Workflow::report_progress`].
    ///
    /// # Errors
    /// As there.
    pub async fn report_progress(
        &self,
        progress: &(impl Serialize + Sync),
    ) -> Result<(), HandlerError> {
        Ok(self.0.report_progress(progress).await?)
    }

    /// See [`Workflow::call`].
    ///
    /// # Errors
    /// As there.
    pub async fn call<T: DeserializeOwned>(
        &self,
        name: &str,
        job: impl Into<JobRequest>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        self.map(name, [job.into()]).await?.only().await
    }

    /// See [`Workflow::call_detached`].
    ///
    /// # Errors
    /// As there.
    pub async fn call_detached<T: DeserializeOwned>(
        &self,
        name: &str,
        job: impl Into<JobRequest>,
    ) -> Result<Result<T, StepFailed>, HandlerError> {
        self.map_detached(name, [job.into()]).await?.only().await
    }

    /// See [`Workflow::map`].
    ///
    /// # Errors
    /// As there.
    pub async fn map<T>(
        &self,
        name: &str,
        jobs: impl IntoIterator<Item = impl Into<JobRequest>>,
    ) -> Result<Children<T>, HandlerError> {
        let children = new_children(jobs.into_iter().map(|job| Ok(job.into())), false);
        self.0.await_children(name, children).await
    }

    /// See [`Workflow::map_detached`].
    ///
    /// # Errors
    /// As there.
    pub async fn map_detached<T>(
        &self,
        name: &str,
        jobs: impl IntoIterator<Item = impl Into<JobRequest>>,
    ) -> Result<Children<T>, HandlerError> {
        let children = new_children(jobs.into_iter().map(|job| Ok(job.into())), true);
        self.0.await_children(name, children).await
    }

    /// See [`Workflow::race`].
    pub fn race<'a, T>(&'a self, name: &'a str) -> Race<'a, T> {
        Race::new(&self.0, name)
    }
}

impl fmt::Debug for Steps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Steps").finish_non_exhaustive()
    }
}

//! The children of a Rust handler's job, with typed outputs.

use std::collections::VecDeque;
use std::fmt;
use std::marker::PhantomData;

use postrider_core::{HandlerError, JobError};
use serde::de::DeserializeOwned;

use super::checkpoints::{Request, StepHalt, Work};
use super::workflow::{Workflow, read};
use crate::model::awaited::NO_OUTPUT_HINT;
use crate::model::children::{ChildCounts, ChildResult, NewChildren};
use crate::model::step_failure::StepFailed;
use crate::{Error, IntoJob, JobRequest, TypedJob};

/// The output of a job. The alias is private, so that the documentation spells it out.
type OutputOf<J> = <<J as IntoJob>::Arguments as TypedJob>::Output;

impl Workflow {
    /// Starts a job as a child in this job's tenant, and suspends this one until the child has
    /// ended. The child is started exactly once, and cancelled with its parent.
    ///
    /// The inner `Result` is the child's output, or a [`StepFailed`] if the child was discarded or
    /// cancelled. Write `.await??` to discard the parent in that case.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// #[job(kind = "carrier.quote", output = u32)]
    /// struct Quote {
    ///     parcel: i64,
    /// }
    ///
    /// # async fn example(steps: &Workflow) -> Result<(), JobError> {
    /// let price = steps.call("quote", Quote { parcel: 7 }).await?.unwrap_or(100);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// As for [`Workflow::sleep`]. Also if the kind is not declared, the job is unique or in a
    /// group, or its output does not fit its type.
    pub async fn call<J: IntoJob>(
        &self,
        name: &str,
        job: J,
    ) -> Result<Result<OutputOf<J>, StepFailed>, JobError> {
        Ok(self.map(name, [job]).await?.0.only().await?)
    }

    /// Like [`Workflow::call`], but the child goes on if this job is cancelled.
    ///
    /// # Errors
    /// See [`Workflow::call`].
    pub async fn call_detached<J: IntoJob>(
        &self,
        name: &str,
        job: J,
    ) -> Result<Result<OutputOf<J>, StepFailed>, JobError> {
        Ok(self.map_detached(name, [job]).await?.0.only().await?)
    }

    /// Starts up to 100,000 jobs as children in one transaction, and suspends this job until all
    /// have ended. Returns their outputs and failures in the order of `jobs`; see
    /// [`Workflow::call`].
    ///
    /// Their arguments and options may have 64 MiB together. Every run must ask for the same
    /// children, in any order. If the list comes from a query, store it in a step first.
    ///
    /// ```no_run
    /// # use postrider::prelude::*;
    /// # #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// # #[job(kind = "ticket.print", output = String)]
    /// # struct Ticket { seat: i32 }
    /// # async fn example(steps: &Workflow) -> Result<(), postrider::HandlerError> {
    /// let tickets = (1..=3).map(|seat| Ticket { seat });
    /// let files = steps.map("tickets", tickets).await?.outputs().await??;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// See [`Workflow::call`].
    pub fn map<J: IntoJob>(
        &self,
        name: &str,
        jobs: impl IntoIterator<Item = J>,
    ) -> impl Future<Output = Result<ChildResults<OutputOf<J>>, JobError>> + Send {
        self.await_typed(name, new_children(jobs.into_iter().map(J::into_request), false))
    }

    /// Like [`Workflow::map`], but the children go on if this job is cancelled.
    ///
    /// # Errors
    /// See [`Workflow::call`].
    pub fn map_detached<J: IntoJob>(
        &self,
        name: &str,
        jobs: impl IntoIterator<Item = J>,
    ) -> impl Future<Output = Result<ChildResults<OutputOf<J>>, JobError>> + Send {
        self.await_typed(name, new_children(jobs.into_iter().map(J::into_request), true))
    }

    async fn await_typed<T>(
        &self,
        name: &str,
        children: Result<NewChildren, Error>,
    ) -> Result<ChildResults<T>, JobError> {
        Ok(ChildResults(self.await_children(name, children).await?))
    }

    pub(super) async fn await_children<T>(
        &self,
        name: &str,
        children: Result<NewChildren, Error>,
    ) -> Result<Children<T>, HandlerError> {
        let children = children.map_err(|error| StepHalt::of(name, &error))?;
        let counts = self.await_end(name, Work::Children(children)).await?;

        Ok(Children {
            steps: self.clone(),
            name: name.to_owned(),
            counts: read(name, &counts)?,
            page: VecDeque::new(),
            fetched: 0,
            output: PhantomData,
        })
    }
}

pub(super) fn new_children(
    jobs: impl Iterator<Item = Result<JobRequest, Error>>,
    is_detached: bool,
) -> Result<NewChildren, Error> {
    let mut children = NewChildren::default();
    children.is_detached = is_detached;
    for job in jobs {
        children.push(job?.into_json()?)?;
    }
    Ok(children)
}

/// The outputs and failures of a step's children, in order. They are read a page at a time.
pub struct ChildResults<T>(Children<T>);

impl<T: DeserializeOwned> ChildResults<T> {
    /// The number of children.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the step had no children.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of children that were discarded or cancelled.
    #[must_use]
    pub fn failed(&self) -> usize {
        self.0.failed()
    }

    /// Returns the output or the failure of the next child, and `None` after the last.
    ///
    /// # Errors
    /// If the database cannot be read, or the output is not a `T`.
    pub async fn next(&mut self) -> Result<Option<Result<T, StepFailed>>, JobError> {
        Ok(self.0.next().await?)
    }

    /// Returns the remaining outputs, or the first failure among them.
    ///
    /// # Errors
    /// See [`ChildResults::next`].
    pub async fn outputs(self) -> Result<Result<Vec<T>, StepFailed>, JobError> {
        Ok(self.0.outputs().await?)
    }
}

impl<T> fmt::Debug for ChildResults<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// What [`Steps::map`](crate::Steps::map) returns: [`ChildResults`] with the older type of errors.
pub struct Children<T> {
    steps: Workflow,
    name: String,
    counts: ChildCounts,
    page: VecDeque<ChildResult>,
    /// How many results the pages so far had.
    fetched: usize,
    output: PhantomData<fn() -> T>,
}

impl<T> Children<T> {
    /// The number of children.
    #[must_use]
    pub fn len(&self) -> usize {
        self.counts.total
    }

    /// Whether the step had no children.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.counts.total == 0
    }

    /// The number of children that were discarded or cancelled.
    #[must_use]
    pub fn failed(&self) -> usize {
        self.counts.failed
    }
}

impl<T: DeserializeOwned> Children<T> {
    /// Returns the output or the failure of the next child, and `None` after the last.
    ///
    /// # Errors
    /// If the database cannot be read, or the output is not a `T`.
    pub async fn next(&mut self) -> Result<Option<Result<T, StepFailed>>, HandlerError> {
        let name = &self.name;
        if self.page.is_empty() && self.fetched < self.counts.total {
            let request = Request::Results { name: name.clone(), from: self.fetched };
            let page = self.steps.calls.ask(request).await?;
            self.page = read(name, &page)?;
            self.fetched += self.page.len();
        }

        let Some(ChildResult { job_id, output, error, erased }) = self.page.pop_front() else {
            return Ok(None);
        };
        Ok(Some(match error {
            Some(error) => {
                Err(StepFailed { step: name.clone(), error, attempts: 0, child: Some(job_id) })
            }
            None if erased => Ok(serde_json::from_str(output.get()).map_err(|_| {
                let problem = format!("job {job_id} has completed, but its output was erased");
                StepHalt::retry(name, format!("{problem}; read it as an `Option`"))
            })?),
            None if output.get() == "null" => Ok(serde_json::from_str("null").map_err(|_| {
                let problem = format!("job {job_id} has completed without an output");
                StepHalt::retry(name, format!("{problem}; {NO_OUTPUT_HINT}"))
            })?),
            None => Ok(read(name, &output)?),
        }))
    }

    /// Returns the remaining outputs, or the first failure among them.
    ///
    /// # Errors
    /// See [`Children::next`].
    pub async fn outputs(mut self) -> Result<Result<Vec<T>, StepFailed>, HandlerError> {
        let mut outputs = Vec::new();
        while let Some(result) = self.next().await? {
            match result {
                Ok(output) => outputs.push(output),
                Err(failure) => return Ok(Err(failure)),
            }
        }
        Ok(Ok(outputs))
    }

    pub(super) async fn only(mut self) -> Result<Result<T, StepFailed>, HandlerError> {
        let result = self.next().await?;
        result.ok_or_else(|| StepHalt::retry(&self.name, "had no child when it first ran").into())
    }
}

impl<T> fmt::Debug for Children<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Children").field("counts", &self.counts).finish_non_exhaustive()
    }
}

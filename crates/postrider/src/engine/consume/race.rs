//! The races of a Rust handler.

use std::fmt;
use std::future::{Future, IntoFuture};
use std::pin::{Pin, pin};

use futures_util::stream::FuturesUnordered;
use futures_util::{StreamExt as _, TryFutureExt as _};
use postrider_core::{HandlerError, JobError};
use serde_json::value::RawValue;

use super::checkpoints::{Branch, RaceResult, Request, StepHalt, Work};
use super::workflow::Workflow;

/// The alias is private, so that the documentation spells it out.
type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, HandlerError>> + Send + 'a>>;

impl Workflow {
    /// Begins to describe a race. When it is awaited, its branches run side by side until one ends.
    /// That one's name is stored, and later runs await only that branch. The others are dropped:
    /// their waits end, and their children are cancelled.
    ///
    /// The error of a branch ends the race too. It counts as the winner only if its step or child
    /// has failed for good.
    ///
    /// Each branch must make its calls in the handler's own task, not in a spawned one. Give each
    /// its own transaction, because a loser may stop in the middle of its writes.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use postrider::prelude::*;
    /// # #[derive(serde::Serialize, serde::Deserialize, TypedJob)]
    /// # #[job(kind = "carrier.quote", output = u32)]
    /// # struct Quote {}
    /// # async fn example(steps: &Workflow, quote: Quote) -> anyhow::Result<()> {
    /// let quoted = async { anyhow::Ok(steps.call("quote", quote).await??) };
    /// let listed = async { steps.sleep("patience", Duration::from_secs(60)).await.map(|()| 100) };
    /// let price = steps.race("price").branch("quoted", quoted).branch("listed", listed).await?;
    /// println!("{} costs {}", price.branch, price.value);
    /// # Ok(())
    /// # }
    /// ```
    pub fn race<'a, T>(&'a self, name: &'a str) -> Branches<'a, T> {
        Branches(Race::new(self, name))
    }
}

/// The branches of [`Workflow::race`].
#[must_use = "a race does nothing until it is awaited"]
pub struct Branches<'a, T>(Race<'a, T>);

impl<'a, T: 'a> Branches<'a, T> {
    /// Adds one of up to 100 branches. It may use steps, sleeps, waits, children and races.
    pub fn branch<E: Into<HandlerError> + 'a>(
        self,
        name: impl Into<String>,
        work: impl Future<Output = Result<T, E>> + Send + 'a,
    ) -> Self {
        Self(self.0.branch(name, work.err_into()))
    }
}

impl<'a, T: Send + 'a> IntoFuture for Branches<'a, T> {
    type Output = Result<Winner<T>, JobError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.0.run().err_into())
    }
}

impl<T> fmt::Debug for Branches<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// What [`Steps::race`](crate::Steps::race) returns: [`Branches`] with the older type of errors.
#[must_use = "a race does nothing until it is awaited"]
pub struct Race<'a, T> {
    steps: &'a Workflow,
    name: &'a str,
    branches: Vec<(String, BoxFuture<'a, T>)>,
}

/// The branch that has won a race.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Winner<T> {
    /// The name that [`Branches::branch`] gave it.
    pub branch: String,
    /// What it has returned.
    pub value: T,
}

impl<'a, T> Race<'a, T> {
    pub(super) fn new(steps: &'a Workflow, name: &'a str) -> Self {
        Self { steps, name, branches: Vec::new() }
    }

    /// Adds one of up to 100 branches. It may use steps, sleeps, waits, children and races.
    pub fn branch(
        mut self,
        name: impl Into<String>,
        work: impl Future<Output = Result<T, HandlerError>> + Send + 'a,
    ) -> Self {
        self.branches.push((name.into(), Box::pin(work)));
        self
    }

    async fn run(self) -> Result<Winner<T>, HandlerError> {
        let Self { steps, name, branches } = self;
        let names = branches.iter().map(|(branch, _)| branch.clone()).collect();

        let mut call = steps.calls.open(name);
        if let Some(stored) = call.begin(Work::Race(names)).await? {
            drop(call);
            let (branch, work) = winner_among(name, &stored?, branches)?;
            return Ok(Winner { branch, value: work.await? });
        }

        let run_branch = |(branch, work): (String, BoxFuture<'a, T>)| async move {
            let end = steps.calls.branch(Branch { race: name.into(), name: branch.clone() }, work);
            (branch, end.await)
        };
        let mut running = FuturesUnordered::from_iter(branches.into_iter().map(run_branch));
        let mut decided = pin!(call.finish(Request::Winner { name: name.into() }));

        let mut ended = Vec::new();
        let result = loop {
            tokio::select! {
                biased;
                result = &mut decided => break result??,
                Some(end) = running.next() => ended.push(end),
            }
        };

        let (branch, end) = winner_among(name, &result, ended)?;
        Ok(Winner { branch, value: end? })
    }
}

/// Returns the branch that the result of a race names.
fn winner_among<T>(
    race: &str,
    result: &RawValue,
    branches: Vec<(String, T)>,
) -> Result<(String, T), StepHalt> {
    let winner = RaceResult::read(result).map(|result| result.winner);
    let found = branches.into_iter().find(|(branch, _)| Some(branch) == winner.as_ref());
    found.ok_or_else(|| StepHalt::retry(race, "has no winner"))
}

impl<'a, T: Send + 'a> IntoFuture for Race<'a, T> {
    type Output = Result<Winner<T>, HandlerError>;
    type IntoFuture = BoxFuture<'a, Winner<T>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(self.run())
    }
}

impl<T> fmt::Debug for Race<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Race").field("name", &self.name).finish_non_exhaustive()
    }
}

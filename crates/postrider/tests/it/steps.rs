//! Steps, waits, groups, and what an application can do with its jobs.

mod attempts;
mod beside;
mod cancellation;
mod changes;
mod children;
mod conditions;
mod control;
mod debounced;
mod groups;
pub(crate) mod killed;
mod overtaken;
mod races;
mod rehearsal;
mod removal;
mod selections;
mod stored;
mod subjects;
mod versions;
mod waits;
mod warnings;

use std::future::Future;
use std::time::Duration;

use postrider::{Backoff, EngineBuilder, HandlerError, Job, Kind, Outcome, Policy, Wait};
use serde_json::{Value, json};

use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);

/// Lets the backoff of [`policy`] pass.
const LATER: &str = "select advance_time('2 minutes')";

type Output = Result<Value, HandlerError>;

/// Two attempts that are a minute apart.
fn policy() -> Policy {
    let backoff = Backoff::list([Duration::from_secs(60)]).unwrap();
    Policy { max_attempts: 2, backoff, ..Policy::default() }
}

fn kind() -> Kind<Value> {
    Kind::named("k").unwrap().policy(policy())
}

/// A database with that kind, and the types `a` and `b`.
async fn declared() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a", "b"]).await;
    fixture.worker(kind(), waits_for_x).declare_only().await.unwrap();
    fixture.sql("set search_path = public, postrider").await;
    fixture
}

/// Returns the data of an event `b` about `x`, or "timeout" after an hour.
async fn waits_for_x(job: Job<Value>) -> Output {
    let event = job.steps().wait("w", Wait::new("b", "x", HOUR)).await?;
    Ok(event.map_or(Ok(json!("timeout")), |event| event.data())?)
}

async fn fails(_: Job<Value>) -> Output {
    Err(HandlerError::permanent("no"))
}

impl Fixture {
    fn worker<F>(
        &self,
        kind: Kind<Value>,
        handler: impl Fn(Job<Value>) -> F + Send + Sync + 'static,
    ) -> EngineBuilder
    where
        F: Future<Output = Output> + Send + 'static,
    {
        self.engine().handle(kind, move |job| {
            let output = handler(job);
            async { Ok::<_, HandlerError>(Outcome::done_with(&output.await?)?) }
        })
    }

    /// Runs `sql`, and then the due jobs of `k`. Returns each job's state, attempts, and output or
    /// error.
    async fn after<F>(
        &self,
        sql: &str,
        handler: impl Fn(Job<Value>) -> F + Send + Sync + 'static,
    ) -> Vec<String>
    where
        F: Future<Output = Output> + Send + 'static,
    {
        self.sql(sql).await;
        self.worker(kind(), handler).run_due().await.unwrap();
        let ends = "select concat_ws(' ', state, attempt, split_part(said, E'\\n', 1)) from (
            select id, state, attempt, last_error as said from job union all
            select id, state, attempt, coalesce(output::text, last_error) from job_history) j
            order by id";
        self.texts(ends).await
    }

    /// The code and message of the error that `sql` must cause.
    async fn refusal_of(&self, sql: &str) -> String {
        let error = self.client.batch_execute(sql).await.unwrap_err();
        format!("{} {}", error.code().unwrap().code(), error.as_db_error().unwrap().message())
    }
}

#[tokio::test]
async fn a_step_whose_call_is_dropped_before_its_result_can_be_called_again() {
    let handler = async |job: Job<Value>| {
        let charge = || job.steps().run("charge", async { Ok(job.attempt) });
        if job.attempt == 1 {
            charge().await?;
            return Err(HandlerError::retry("once more"));
        }

        // One poll asks for the stored result, as before a timeout.
        assert!(futures_util::FutureExt::now_or_never(charge()).is_none());
        Ok(json!(charge().await?))
    };
    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 1 once more"]);
    assert_eq!(fixture.after("select advance_time('1 hour')", handler).await, ["completed 2 1"]);
}

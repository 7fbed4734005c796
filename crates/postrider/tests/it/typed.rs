//! Handlers, jobs, events and workflows as a Rust application writes them. The uses that must not
//! compile are in `wrong_uses` among the tests of the releases, which can run the compiler.

mod blocking;
mod dropped_steps;
mod errors;
mod handlers;
#[cfg(feature = "sqlx")]
mod pools;
mod workflows;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::prelude::*;
use serde::{Deserialize, Serialize};

use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "quote", output = u32)]
struct Quote {
    weight: u32,
}

/// A job whose argument tells its handler what to do.
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "task", output = String)]
struct Task(String);

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
struct Paid {
    amount: i64,
}

/// The effects of handlers, in order.
#[derive(Clone, Default)]
struct Effects(Arc<Mutex<Vec<String>>>);

impl Effects {
    fn note(&self, effect: impl Into<String>) {
        self.0.lock().unwrap().push(effect.into());
    }

    fn all(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }
}

impl Fixture {
    /// Enqueues a [`Task`] for each argument, once `engine` has declared the kind.
    async fn enqueue_tasks(&mut self, engine: EngineBuilder, arguments: &[&str]) {
        engine.declare_only().await.unwrap();
        for argument in arguments {
            Task((*argument).to_owned()).enqueue(&mut self.client).await.unwrap();
        }
    }

    /// Runs the due jobs. Returns each job's state, attempts, and output or error.
    async fn run_jobs(&self, engine: EngineBuilder) -> Vec<String> {
        engine.run_due().await.unwrap();
        let ends = "select concat_ws(' ', state, attempt, split_part(said, E'\\n', 1)) from (
            select id, state, attempt, last_error as said from postrider.job union all
            select id, state, attempt, coalesce(output::text, last_error)
            from postrider.job_history) j order by id";
        self.texts(ends).await
    }

    async fn pass_two_hours(&self) {
        self.sql("select postrider.advance_time('2 hours')").await;
    }
}

/// Keeps a failed job from being retried within a test's run.
fn slow<A>(kind: Kind<A>) -> Kind<A> {
    kind.backoff(Backoff::list([HOUR]).unwrap())
}

//! A step that `select!` or a timeout drops in flight does not run again after later work.

use std::future::pending;
use std::sync::Arc;

use postrider::admin::ConcernKind;
use postrider::prelude::*;
use tokio::sync::Notify;

use super::{Effects, HOUR, Task};
use crate::fixture::Fixture;
use crate::warnings::Warnings;

/// The carrier never answers the first call, and answers every later one at once.
async fn ship(effects: &Effects, gives_up: &Notify) -> anyhow::Result<()> {
    let is_first = effects.all().is_empty();
    effects.note("ship");
    if is_first {
        gives_up.notify_one();
        pending::<()>().await;
    }
    Ok(())
}

/// Refunds if it gives up on shipping, unless the argument says to try that again. The step is
/// named after the argument, because a process gives each warning only once.
async fn fulfil(job: Job<Task>, effects: Effects, gives_up: Arc<Notify>) -> anyhow::Result<String> {
    let steps = job.workflow();
    let Task(shipping) = &job.arguments;
    let is_shipped = tokio::select! {
        biased;
        shipped = steps.run(shipping, ship(&effects, &gives_up)) => shipped.map(|()| true)?,
        () = gives_up.notified() => false,
    };

    if !is_shipped {
        let name = if shipping == "again" { "again" } else { "refund" };
        let work = async {
            effects.note(name);
            anyhow::Ok(())
        };
        steps.run(name, work).await?;
    }
    steps.sleep("a while", HOUR).await?;
    Ok("done".into())
}

struct Order {
    fixture: Fixture,
    effects: Effects,
    gives_up: Arc<Notify>,
    is_strict: bool,
}

impl Order {
    /// Runs the job until it sleeps, and lets that time pass.
    async fn after_first_run(argument: &str, is_strict: bool) -> Self {
        let fixture = Fixture::new().await;
        let mut order =
            Self { fixture, effects: Effects::default(), gives_up: Arc::default(), is_strict };

        order.fixture.enqueue_tasks(order.engine(), &[argument]).await;
        assert_eq!(order.run().await, "pending 0");
        order.fixture.pass_two_hours().await;
        order
    }

    fn engine(&self) -> EngineBuilder {
        let builder = self.fixture.engine().strict(self.is_strict).job(fulfil);
        builder.state(self.effects.clone()).state(Arc::clone(&self.gives_up))
    }

    async fn run(&self) -> String {
        self.fixture.run_jobs(self.engine()).await.remove(0)
    }
}

#[tokio::test]
async fn a_strict_job_is_held_instead_of_repeating_a_dropped_step() {
    let warnings = Warnings::collect();
    let order = Order::after_first_run("held", true).await;
    let warned = warnings.with("cancelled while it ran, and the handler went on to `refund`");
    assert_eq!(warned.len(), 1, "{warned:?}");

    assert_eq!(order.run().await, "pending 0");
    assert_eq!(order.effects.all(), ["ship", "refund"]);
    let concerns = order.fixture.admin().await.attention().await.unwrap().items;
    assert!(concerns.iter().any(|concern| concern.kind == ConcernKind::HeldJobs), "{concerns:?}");
}

#[tokio::test]
async fn a_later_run_that_drops_the_step_again_completes() {
    let order = Order::after_first_run("twice", true).await;
    order.gives_up.notify_one();

    assert_eq!(order.run().await, "completed 1 \"done\"");
    assert_eq!(order.effects.all(), ["ship", "refund"]);
}

#[tokio::test]
async fn without_strict_the_first_run_already_warns() {
    let warnings = Warnings::collect();
    Order::after_first_run("lax", false).await;
    assert_eq!(warnings.with("Without `strict`, a later run does the step again").len(), 1);
}

#[tokio::test]
async fn a_handler_may_repeat_the_step_that_it_has_dropped() {
    let warnings = Warnings::collect();
    let order = Order::after_first_run("again", true).await;

    assert_eq!(order.run().await, "completed 1 \"done\"");
    assert_eq!(order.effects.all(), ["ship", "again"]);
    assert_eq!(warnings.with("was dropped"), [""; 0]);
}

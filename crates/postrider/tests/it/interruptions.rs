//! A handler has the same effects and output, whether or not it is suspended, killed or stopped on
//! its way. Only the work of a step that was cut may happen twice.

mod programs;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::{Handle, HandlerError, Job, Kind, Outcome, Policy};
use postrider_testkit::{by_tier, wait_until};
use proptest::test_runner::TestRunner;

use self::programs::{COMPOUND, Disturbance, HOUR, Log, Part, Run};
use crate::fixture::{Fixture, PATIENCE};

/// Records the events that jobs wait for, and counts the unfinished jobs.
const WAKE: &str = "select (select count(*) from postrider.job) + 0 * count(
      postrider.record('came', subject, '7'))
    from postrider.job_step where finished_at is null and subject like 'late:%'";

/// How the engine ends once every job has stalled.
#[derive(Clone, Copy, Debug)]
enum Ending {
    Kill,
    Deploy,
}

/// One job.
struct Trial {
    program: Arc<Part>,
    disturbance: Disturbance,
    log: Mutex<Log>,
}

/// What a job did.
#[derive(Debug, PartialEq)]
struct Deeds {
    /// Its state, and its output or error.
    end: String,
    effects: Vec<(String, u32)>,
}

impl Trial {
    fn new(program: &Arc<Part>, disturbance: Disturbance) -> Self {
        Self { program: Arc::clone(program), disturbance, log: Mutex::default() }
    }

    /// Leaves out one repeat of each step that was cut.
    fn deeds(&self, end: String, mut cut: BTreeSet<String>) -> Deeds {
        let mut effects = self.log.lock().unwrap().effects.clone();
        effects.sort();
        effects.dedup_by(|again, first| again == first && cut.remove(&first.0));
        Deeds { end, effects }
    }
}

async fn start(fixture: &Fixture, trials: &Arc<[Trial]>) -> Handle {
    let trials = Arc::clone(trials);
    let handler = move |job: Job<usize>| {
        let trials = Arc::clone(&trials);
        async move {
            let Trial { program, disturbance, log } = &trials[job.arguments];
            let run = Run { job: job.id(), steps: job.steps(), disturbance, log };
            let output = Box::pin(run.program(program)).await?;
            Ok::<_, HandlerError>(Outcome::done_with(&output)?)
        }
    };

    // With a single attempt, every failure shows.
    let policy = Policy { max_attempts: 1, timeout_ms: 3_600_000, ..Policy::default() };
    let engine = fixture.engine().queue("default", 10_000).drain_limit(Duration::from_millis(1));
    engine.handle(Kind::named("k").unwrap().policy(policy), handler).start().await.unwrap()
}

async fn until_all(what: &str, trials: &[Trial], holds: impl Fn(&Log) -> bool) {
    wait_until(what, PATIENCE, async || {
        let late = trials.iter().find(|trial| !holds(&trial.log.lock().unwrap()));
        late.map_or(Ok(()), |trial| Err(format!("{:?} of {:?}", trial.disturbance, trial.program)))
    })
    .await;
}

/// Runs a job for each trial, all at once.
async fn run(fixture: &Fixture, trials: &Arc<[Trial]>, ending: Option<Ending>) -> Vec<Deeds> {
    let mut engine = start(fixture, trials).await;
    let enqueue = "delete from postrider.job_history;
        select postrider.enqueue('k', to_jsonb(n)) from generate_series(0, LAST) n";
    fixture.sql(&enqueue.replace("LAST", &(trials.len() - 1).to_string())).await;

    let mut cut = vec![BTreeSet::new(); trials.len()];
    if let Some(ending) = ending {
        until_all("every job has stalled", trials, |log| log.has_stalled).await;
        match ending {
            Ending::Kill => drop(engine),
            Ending::Deploy => engine.shutdown().await,
        }
        until_all("every handler is dropped", trials, |log| log.guards == 0).await;
        cut = trials.iter().map(|trial| trial.log.lock().unwrap().open_steps.clone()).collect();

        engine = start(fixture, trials).await;
        fixture.pass_a_lease(&engine).await;
    }

    fixture.wait_count(WAKE, 0).await;
    engine.shutdown().await;
    until_all("every guard is dropped", trials, |log| log.guards == 0).await;

    let ends = "select state || ' ' || coalesce(output::text, last_error)
        from postrider.job_history order by arguments";
    let ends = fixture.texts(ends).await;
    assert_eq!(ends.len(), trials.len());
    trials.iter().zip(ends).zip(cut).map(|((trial, end), cut)| trial.deeds(end, cut)).collect()
}

/// Returns the ways to disturb the program of a trial that has run straight through.
fn disturbances(straight: &Trial, ending: Option<Ending>) -> Vec<Disturbance> {
    let log = straight.log.lock().unwrap();
    match ending {
        None => log.waits.iter().cloned().map(Disturbance::Suspension).collect(),
        Some(_) => log.points.iter().cloned().map(Disturbance::Stall).collect(),
    }
}

#[tokio::test]
async fn a_program_does_the_same_after_a_suspension_a_kill_or_a_deploy_at_any_point() {
    let fixture = Fixture::new().await;
    fixture.declare(&["came"]).await;
    fixture.sql("select postrider.record('came', 'early', '7') from generate_series(1, 30)").await;

    let mut random = TestRunner::deterministic();
    for depth in by_tier(&[1][..], &[1, 2, 2, 2, 2, 3, 3, 3]) {
        let programs = COMPOUND.map(|shape| Arc::new(Part::generate(&mut random, shape, *depth)));
        let straight: Arc<[Trial]> =
            programs.iter().map(|program| Trial::new(program, Disturbance::None)).collect();
        let expected = run(&fixture, &straight, None).await;
        for (program, deeds) in programs.iter().zip(&expected) {
            let is_once = deeds.effects.windows(2).all(|pair| pair[0].0 != pair[1].0);
            assert!(is_once && deeds.end.starts_with("completed"), "{deeds:?} of {program:?}");
        }

        for ending in [None, Some(Ending::Kill), Some(Ending::Deploy)] {
            let mut trials = Vec::new();
            let mut wanted = Vec::new();
            for (trial, deeds) in straight.iter().zip(&expected) {
                for disturbance in disturbances(trial, ending) {
                    trials.push(Trial::new(&trial.program, disturbance));
                    wanted.push(deeds);
                }
            }

            let trials: Arc<[Trial]> = trials.into();
            let found = run(&fixture, &trials, ending).await;
            for ((trial, found), wanted) in trials.iter().zip(&found).zip(wanted) {
                let Trial { program, disturbance, .. } = trial;
                assert_eq!(found, wanted, "{ending:?} with {disturbance:?} of {program:?}");
            }
        }
    }
}

#[tokio::test]
async fn a_sleep_inside_a_step_fails_the_attempt() {
    async fn handler(job: Job<i32>) -> Result<(), HandlerError> {
        job.steps().run("outer", job.steps().sleep("inner", HOUR)).await
    }

    let fixture = Fixture::new().await;
    let engine = || fixture.engine().handle(Kind::named("k").unwrap(), handler);
    engine().declare_only().await.unwrap();
    fixture.sql("select postrider.enqueue('k', '0', max_attempts => 1)").await;
    engine().run_due().await.unwrap();

    let errors = fixture.texts("select last_error from postrider.job_history").await;
    let error = "step `inner`: is inside a step, whose work would run again after it; move it out";
    assert_eq!(errors, [error]);
}

//! Real child processes: the test binary spawns itself in a role selected by a variable.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use postrider::{
    Backoff, Database, Delivery, Engine, EngineBuilder, LaneBy, Lanes, NewEvent, OnFailure,
    Outcome, Policy, Recorder,
};
use tokio::sync::Semaphore;

use crate::fixture::Fixture;
use crate::support::{eager, pass_a_lease};

/// Which part a process plays; unset in a run of the tests.
const PART: &str = "POSTRIDER_IT_PART";
/// Where it finds its database.
const URL: &str = "POSTRIDER_IT_PART_URL";

/// The other process. In a run of the tests it has nothing to do and ends at once.
#[tokio::test(flavor = "multi_thread")]
async fn part() {
    let Ok(part) = std::env::var(PART) else { return };
    let database = Database::new(&std::env::var(URL).unwrap()).unwrap().pool_size(8);
    match part.as_str() {
        "aborts" => aborts(database).await,
        "aborts in a batch" => aborts_in_a_batch(database).await,
        "aborts in order" => aborts_in_order(database).await,
        "keeps to a rate" => keeps_to_a_rate(database).await,
        "never finishes" => never_finishes(database).await,
        "relays" => take_over(&database, relay(&database)).await,
        "relays a few at a time" => {
            let _engine = relay(&database).relay_batch(10).start().await.unwrap();
            std::future::pending::<()>().await;
        }
        "skewed" => skewed(database).await,
        "takes part in order" => crate::ordering_with_crashes::takes_part(database).await,
        "works in order" => crate::ordering_with_crashes::works(database).await,
        #[cfg(feature = "webhook")]
        "delivers" => crate::webhooks::killed::delivers(database).await,
        "fulfils orders" => {
            take_over(&database, crate::steps::killed::worker(&database).await).await;
        }
        "ticks" => crate::periodic_processes::ticks(database).await,
        "records" => {
            let event = NewEvent::new("a.b", "skewed").unwrap();
            let mut client = database.connect().await.unwrap();
            Recorder::default().record(&mut client, &event).await.unwrap();
        }
        other => panic!("no part {other}"),
    }
}

/// Runs an engine in place of the processes before it, whose leases run out at once.
async fn take_over(database: &Database, engine: EngineBuilder) {
    let client = database.connect().await.unwrap();
    let engine = engine.start().await.unwrap();
    pass_a_lease(&client, &engine).await;
    std::future::pending::<()>().await;
}

/// A relay and a worker whose handlers never end by themselves.
async fn never_finishes(database: Database) {
    let endless = async |_: Delivery| std::future::pending::<()>().await;
    let engine = Engine::builder(database.clone())
        .name("second")
        .poll_interval(Duration::from_millis(100))
        .subscribe(eager("s", &["a.b"], 5), endless);
    take_over(&database, engine).await;
}

/// A handler that ends the whole process, beside one whose first attempt lasts until then.
async fn aborts(database: Database) {
    static NEIGHBOURS: Semaphore = Semaphore::const_new(0);
    let deadly = async |delivery: Delivery| {
        if delivery.attempt == 1 {
            let _all_started = NEIGHBOURS.acquire_many(10).await;
        }
        if delivery.event.subject == "deadly" {
            std::process::abort();
        }
    };
    let other = async |delivery: Delivery| {
        if delivery.attempt == 1 {
            NEIGHBOURS.add_permits(1);
            std::future::pending::<()>().await;
        }
    };
    let engine = Engine::builder(database.clone())
        .poll_interval(Duration::from_millis(100))
        .subscribe(eager("deadly", &["a.b"], 2), deadly)
        .subscribe(eager("other", &["a.c"], 1), other);
    take_over(&database, engine).await;
}

/// The same for a batched subscription, one event at a time.
async fn aborts_in_a_batch(database: Database) {
    let deadly = async |delivery: Delivery| {
        if delivery.event.subject == "deadly1" {
            std::process::abort();
        }
    };
    let engine = relay(&database).queue("default", 1);
    take_over(&database, engine.subscribe(eager("s", &["a.b"], 1).batch(20), deadly)).await;
}

/// The same for a subscription in order.
async fn aborts_in_order(database: Database) {
    let deadly = async |delivery: Delivery| {
        if delivery.event.subject == "deadly" {
            std::process::abort();
        }
    };
    let engine = Engine::builder(database.clone())
        .poll_interval(Duration::from_millis(100))
        .subscribe(eager("s", &["a.b"], 2).in_order(OnFailure::Park), deadly);
    take_over(&database, engine).await;
}

/// A worker that may start two jobs within ten minutes.
async fn keeps_to_a_rate(database: Database) {
    let lanes = Lanes::by(LaneBy::Subscription, 5).rate(2, Duration::from_secs(600));
    let _engine = Engine::builder(database)
        .poll_interval(Duration::from_millis(100))
        .subscribe(eager("s", &["a.b"], 1).lanes(lanes), async |_: Delivery| ())
        .start()
        .await
        .unwrap();
    std::future::pending::<()>().await;
}

/// A relay without handlers.
fn relay(database: &Database) -> EngineBuilder {
    Engine::builder(database.clone())
        .poll_interval(Duration::from_millis(100))
        .relay_retry_wait(Duration::from_millis(10))
}

/// A worker and relay whose clock is not the database's: one event fails, one is blocked.
async fn skewed(database: Database) {
    let handler = async |delivery: Delivery| match delivery.event.subject.as_str() {
        "fails" if delivery.attempt == 1 => Outcome::Retry("the first time".into()),
        "holds" => std::future::pending().await,
        _ => Outcome::Done(None),
    };
    let backoff = Backoff::list([Duration::from_secs(60)]).unwrap();
    let subscription = eager("s", &["a.b"], 5).policy(Policy { backoff, ..Policy::default() });
    let _engine = Engine::builder(database)
        .name("skewed")
        .lease(Duration::from_secs(6))
        .poll_interval(Duration::from_millis(100))
        .subscribe(subscription, handler)
        .start()
        .await
        .unwrap();
    std::future::pending::<()>().await;
}

/// A process that ends with its value, also when the test fails.
pub(crate) struct Process(Child);

impl Process {
    /// Starts `part` on the database of `fixture`.
    pub(crate) fn start(fixture: &Fixture, part: &str) -> Self {
        Self::spawn(Command::new(std::env::current_exe().unwrap()), fixture, part)
    }

    /// As `start`, with a clock that is `offset` away, such as `-5m`.
    pub(crate) fn start_with_clock(fixture: &Fixture, part: &str, offset: &str) -> Self {
        let mut command = Command::new("faketime");
        // Time spans are not what this is about.
        command.env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        command.args(["-m", "-f", offset]).arg(std::env::current_exe().unwrap());
        Self::spawn(command, fixture, part)
    }

    fn spawn(mut command: Command, fixture: &Fixture, part: &str) -> Self {
        let child = command
            .args(["--exact", "process::part", "--nocapture"])
            .env(PART, part)
            .env(URL, fixture.db.url())
            // `faketime` stays as the parent of what it starts, so the two end as a group.
            .process_group(0)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap_or_else(|error| panic!("{:?}: {error}", command.get_program()));
        Self(child)
    }

    /// Whether it has ended by itself.
    pub(crate) fn has_ended(&mut self) -> bool {
        self.0.try_wait().unwrap().is_some()
    }

    /// Waits for its end.
    pub(crate) fn wait(&mut self) -> std::process::ExitStatus {
        self.0.wait().unwrap()
    }

    fn group(&self) -> Pid {
        Pid::from_raw(self.0.id().cast_signed())
    }

    /// Sends it a signal.
    pub(crate) fn signal(&self, signal: Signal) {
        killpg(self.group(), signal).unwrap();
    }

    /// Ends it by SIGKILL.
    pub(crate) fn kill(&mut self) {
        // A group that has been waited for may be somebody else's by now.
        if self.has_ended() {
            return;
        }
        let _ = killpg(self.group(), Signal::SIGKILL);
        // A killed `faketime` leaves these behind, and the next one with its process id would fail.
        for name in ["faketime_shm", "sem.faketime_sem"] {
            let _ = std::fs::remove_file(format!("/dev/shm/{name}_{}", self.0.id()));
        }
        self.0.wait().unwrap();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

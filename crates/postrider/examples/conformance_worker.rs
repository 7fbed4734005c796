//! The library's worker for the table of scenarios that every client must pass.
//!
//! Its handlers follow the script in their payload. `clients/conformance/README.md` describes the
//! actions, and how to run the table.

use std::error::Error;
use std::path::Path;
use std::pin::Pin;
use std::time::Duration;
use std::{env, fmt};

use futures_util::future::{join_all, try_join_all};
use futures_util::stream::{FuturesUnordered, TryStreamExt as _};
use postrider::{
    Backoff, Batch, Database, Delivery, Engine, EventType, HandlerError, Headers, Job,
};
use postrider::{JobRequest, Kind, NewEvent, NewJob, Outcome, Policy, Recorder, Steps};
use postrider::{StepFailed, StepOptions, Subscription, Wait};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};
use tokio_postgres::Transaction;

/// The result of an action. That of the last is the handler's.
type Performed = Result<Outcome, HandlerError>;

/// The payload of every job and event.
#[derive(Deserialize)]
struct Script {
    name: String,
    #[serde(default)]
    does: Vec<Action>,
    #[serde(default)]
    batch_does: Vec<Action>,
    value: Option<Datum>,
}

/// The payload of a job or event that a handler sends.
#[derive(Serialize)]
struct Sent<'a> {
    name: &'a str,
    value: Datum,
}

#[derive(Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
enum Action {
    Output { output: String },
    Fail { fail: String, cause: Option<String> },
    Discard { discard: String },
    SnoozeHours { snooze_hours: u64 },
    Panic { panic: String },
    Crash {},
    Effect { effect: String },
    IsLastAttempt {},
    Hold {},
    InAttempt { in_attempt: i32, does: Vec<Self> },
    When { when: String, does: Vec<Self> },
    BegunBy { begun_by: i32, does: Vec<Self> },
    Try { r#try: Vec<Self>, catch: Vec<Self> },
    Sequence { sequence: Vec<Self> },
    Together { together: Vec<Self>, style: Option<u8> },
    PauseMs { pause_ms: u64 },
    Step(Step),
    StepKey { step_key: String },
    RenameStep { rename_step: String, to: String },
    DropStep { drop_step: String },
    Sleep { sleep: String, hours: u64 },
    Wait(Waiting),
    WaitUntil(Condition),
    Call { call: String, child: Value, detached: Option<bool> },
    Map { map: String, children: Vec<Value> },
    Race { race: String, branches: Vec<Branch> },
    Progress { progress: String },
    Transaction { transaction: Vec<Self> },
    Write { write: String },
    Complete { output: Option<String> },
    Enqueue(Sending),
    Record(Sending),
}

#[derive(Deserialize)]
struct Step {
    #[serde(rename = "step")]
    name: String,
    result: Option<String>,
    #[serde(default)]
    does: Vec<Action>,
    max_attempts: Option<i32>,
    timeout_ms: Option<u64>,
}

impl Step {
    fn options(&self) -> Option<StepOptions> {
        let options = self.max_attempts.map(|attempts| StepOptions::new().max_attempts(attempts));
        match self.timeout_ms.map(Duration::from_millis) {
            Some(timeout) => Some(options.unwrap_or_default().timeout(timeout)),
            None => options,
        }
    }
}

#[derive(Deserialize)]
struct Waiting {
    #[serde(rename = "wait")]
    name: String,
    hours: u64,
    types: Option<Vec<String>>,
    filter: Option<String>,
    #[serde(default)]
    without_tenant: bool,
}

#[derive(Deserialize)]
struct Condition {
    #[serde(rename = "wait_until")]
    name: String,
    hours: u64,
    result: String,
    gate: Option<String>,
}

#[derive(Deserialize)]
struct Branch {
    name: String,
    does: Vec<Action>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Sending {
    #[serde(alias = "enqueue", alias = "record")]
    name: String,
    value: Option<String>,
    tenant: String,
    key: Option<String>,
    headers: Headers,
    hours: u64,
}

/// A value of the table. NaN has to reach the library as a number, because JSON cannot spell it.
#[derive(Serialize, Deserialize)]
#[serde(untagged, from = "Box<RawValue>")]
enum Datum {
    Json(Box<RawValue>),
    Number(f64),
}

impl Datum {
    fn of(text: Option<&str>) -> Result<Self, serde_json::Error> {
        match text.unwrap_or("null") {
            "NaN" => Ok(Self::Number(f64::NAN)),
            "LARGE" => to_raw_value(&"x".repeat(300_000)).map(Self::Json),
            json => serde_json::from_str(json),
        }
    }
}

impl From<Box<RawValue>> for Datum {
    fn from(json: Box<RawValue>) -> Self {
        Self::Json(json)
    }
}

#[derive(Debug)]
struct Failure {
    message: String,
    cause: Option<std::io::Error>,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl Error for Failure {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.cause.as_ref().map(|cause| cause as &dyn Error)
    }
}

/// Reports an interruption, which drops the handler.
struct Held<'a> {
    name: &'a str,
    is_released: bool,
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        if !self.is_released {
            report(self.name, "effects", "interrupted");
        }
    }
}

/// What `complete` applies to.
#[derive(Clone, Copy)]
enum Work<'a> {
    Job(&'a Job<Script>),
    Delivery(&'a Delivery),
    Batch(&'a Batch),
}

/// One run of a script.
#[derive(Clone, Copy)]
struct Run<'a> {
    name: &'a str,
    attempt: i32,
    steps: &'a Steps,
    work: Work<'a>,
    transaction: Option<&'a Transaction<'a>>,
}

impl<'a> Run<'a> {
    fn of_delivery(name: &'a str, delivery: &'a Delivery, work: Work<'a>) -> Self {
        Self { name, attempt: delivery.attempt, steps: delivery.steps(), work, transaction: None }
    }

    /// The future is boxed, because actions contain actions.
    fn perform_all(
        self,
        actions: &'a [Action],
    ) -> Pin<Box<dyn Future<Output = Performed> + Send + 'a>> {
        Box::pin(async move {
            let mut outcome = Outcome::Done(None);
            for action in actions {
                outcome = self.perform(action).await?;
                if matches!(outcome, Outcome::Snooze(_)) {
                    break;
                }
            }
            Ok(outcome)
        })
    }

    async fn perform(self, action: &'a Action) -> Performed {
        let Self { name, steps, .. } = self;

        match action {
            Action::Output { output } => return Ok(Outcome::done_with(&Datum::of(Some(output))?)?),
            Action::Fail { fail, cause } => {
                let cause = cause.clone().map(std::io::Error::other);
                return Err(Failure { message: fail.clone(), cause }.into());
            }
            Action::Discard { discard } => return Err(HandlerError::permanent(discard.clone())),
            Action::SnoozeHours { snooze_hours } => {
                return Ok(Outcome::Snooze(span(*snooze_hours)));
            }
            Action::Panic { panic } => panic!("{panic}"),
            Action::Crash {} => std::process::exit(70),

            Action::Effect { effect } => report(name, "effects", effect),
            Action::IsLastAttempt {} => self.report_result(&self.is_last_attempt()?)?,
            Action::Hold {} => hold(name).await?,
            Action::InAttempt { in_attempt, does } if *in_attempt == self.attempt => {
                return self.perform_all(does).await;
            }
            Action::When { when, does } if is_released(when)? => {
                return self.perform_all(does).await;
            }
            Action::BegunBy { begun_by, does } if *begun_by == steps.first_version() => {
                return self.perform_all(does).await;
            }
            Action::InAttempt { .. } | Action::When { .. } | Action::BegunBy { .. } => {}
            Action::Try { r#try, catch } => match self.perform_all(r#try).await {
                Err(error) if error.is_suspension() => return Err(error),
                Err(_) => _ = self.perform_all(catch).await?,
                Ok(_) => {}
            },
            Action::Sequence { sequence } => return self.perform_all(sequence).await,
            Action::Together { together, style } => self.together(together, *style).await?,
            Action::PauseMs { pause_ms } => {
                tokio::time::sleep(Duration::from_millis(*pause_ms)).await;
            }

            Action::Step(step) => self.step(step).await?,
            Action::StepKey { step_key } => {
                report(name, "effects", steps.idempotency_key(step_key).to_string());
            }
            Action::RenameStep { rename_step, to } => steps.rename_step(rename_step, to),
            Action::DropStep { drop_step } => steps.drop_step(drop_step),
            Action::Sleep { sleep, hours } => steps.sleep(sleep, span(*hours)).await?,
            Action::Wait(waiting) => self.wait(waiting).await?,
            Action::WaitUntil(condition) => self.wait_until(condition).await?,
            Action::Call { call, child, detached } => {
                self.call(call, child, *detached == Some(true)).await?;
            }
            Action::Map { map, children } => self.map(map, children).await?,
            Action::Race { race, branches } => self.race(race, branches).await?,
            Action::Progress { progress } => {
                steps.report_progress(&Datum::of(Some(progress))?).await?;
            }

            Action::Transaction { transaction } => self.transact(transaction).await?,
            Action::Write { write } => {
                let statement = "insert into written values ($1, $2)";
                self.transaction()?.execute(statement, &[&name, write]).await?;
            }
            Action::Complete { output } => self.complete(output.clone()).await?,
            Action::Enqueue(sending) => self.enqueue(sending).await?,
            Action::Record(sending) => self.record(sending).await?,
        }

        Ok(Outcome::Done(None))
    }

    fn report_result(self, result: &impl Serialize) -> Result<(), HandlerError> {
        report(self.name, "results", serde_json::to_string(result)?);
        Ok(())
    }

    /// Reports a failure before `?` turns it into an error, in which `try` cannot see its fields.
    fn report_failure(self, failure: &StepFailed) {
        let fields = json!({
            "step": failure.step,
            "error": failure.error,
            "attempts": failure.attempts,
            "is_child": failure.child.is_some(),
        });
        report(self.name, "failures", fields);
    }

    fn is_last_attempt(self) -> Result<bool, HandlerError> {
        match self.work {
            Work::Job(job) => Ok(job.is_last_attempt()),
            Work::Delivery(delivery) => Ok(delivery.is_last_attempt()),
            Work::Batch(_) => Err("this action needs a job or a delivery".into()),
        }
    }

    async fn together(self, actions: &'a [Action], style: Option<u8>) -> Result<(), HandlerError> {
        let branches = Vec::from_iter(actions.chunks(1).map(|action| self.perform_all(action)));
        let _outcomes: Vec<Outcome> = match style.unwrap_or_default() {
            0 => try_join_all(branches).await?,
            1 => FuturesUnordered::from_iter(branches).try_collect().await?,
            _ => join_all(branches).await.into_iter().collect::<Result<_, _>>()?,
        };
        Ok(())
    }

    async fn race(self, name: &'a str, branches: &'a [Branch]) -> Result<(), HandlerError> {
        let mut race = self.steps.race(name);
        for branch in branches {
            race = race.branch(&branch.name, self.perform_all(&branch.does));
        }

        report(self.name, "winners", format!("{name}: {}", race.await?.branch));
        Ok(())
    }

    async fn step(self, step: &'a Step) -> Result<(), HandlerError> {
        let work = async move {
            report(self.name, "effects", &step.name);
            self.perform_all(&step.does).await?;
            Ok(Datum::of(step.result.as_deref())?)
        };

        let name = &step.name;
        let result = match (self.transaction, step.options()) {
            (None, None) => Ok(self.steps.run(name, work).await?),
            (None, Some(options)) => self.steps.run_with(name, options, work).await?,
            (Some(mut transaction), None) => {
                Ok(self.steps.run_in(name, &mut transaction, |_| Box::pin(work)).await?)
            }
            (Some(mut transaction), Some(options)) => {
                self.steps.run_in_with(name, options, &mut transaction, |_| Box::pin(work)).await?
            }
        };

        self.report_result(&result.inspect_err(|failure| self.report_failure(failure))?)
    }

    async fn wait(self, waiting: &Waiting) -> Result<(), HandlerError> {
        let mut wait = match &waiting.types {
            Some(types) => Wait::any_of(types, self.name, span(waiting.hours)),
            None => Wait::new("test.signal", self.name, span(waiting.hours)),
        };
        if let Some(filter) = &waiting.filter {
            wait = wait.filter(filter);
        }
        if waiting.without_tenant {
            wait = wait.or_without_tenant();
        }

        let event = self.steps.wait(&waiting.name, wait).await?;
        let data = event.as_ref().and_then(|event| event.payload.as_json());
        report(self.name, "heard", event.as_ref().map(|event| &event.event_type));
        report(self.name, "results", data.unwrap_or("null"));
        Ok(())
    }

    async fn wait_until(self, condition: &Condition) -> Result<(), HandlerError> {
        let Condition { name, hours, result, gate } = condition;
        let check = async {
            let gate = gate.as_deref().unwrap_or(self.name);
            let found = is_released(gate)?.then_some(Datum::of(Some(result))?);
            report(self.name, "effects", name);
            Ok(found)
        };

        let wait = Wait::new("test.signal", self.name, span(*hours));
        self.report_result(&self.steps.wait_until(name, wait, check).await?)
    }

    async fn call(self, name: &str, script: &Value, is_detached: bool) -> Result<(), HandlerError> {
        let result: Result<Datum, _> = if is_detached {
            self.steps.call_detached(name, child(script)?).await?
        } else {
            self.steps.call(name, child(script)?).await?
        };

        self.report_result(&result.inspect_err(|failure| self.report_failure(failure))?)
    }

    async fn map(self, name: &str, scripts: &[Value]) -> Result<(), HandlerError> {
        let jobs = scripts.iter().map(child).collect::<Result<Vec<_>, _>>()?;
        let mut children = self.steps.map::<Datum>(name, jobs).await?;
        report(self.name, "effects", format!("{} of {} failed", children.failed(), children.len()));

        while let Some(result) = children.next().await? {
            match result {
                Ok(output) => self.report_result(&output)?,
                Err(failure) => {
                    self.report_failure(&failure);
                    self.report_result(&"failed")?;
                }
            }
        }
        Ok(())
    }

    async fn transact(self, actions: &[Action]) -> Result<(), HandlerError> {
        let mut client = Database::new(&env::var("DATABASE_URL")?)?.connect().await?;
        let transaction = client.transaction().await?;

        Run { transaction: Some(&transaction), ..self }.perform_all(actions).await?;
        Ok(transaction.commit().await?)
    }

    fn transaction(self) -> Result<&'a Transaction<'a>, HandlerError> {
        self.transaction.ok_or_else(|| "this action needs a transaction".into())
    }

    async fn complete(self, output: Option<String>) -> Result<(), HandlerError> {
        let output = output.map(RawValue::from_string).transpose()?;
        let transaction = &mut self.transaction()?;
        let output = output.as_deref();

        match self.work {
            Work::Job(job) => job.complete_with(transaction, output).await?,
            Work::Delivery(delivery) => delivery.complete_with(transaction, output).await?,
            Work::Batch(batch) => batch.complete(transaction).await?,
        }
        Ok(())
    }

    async fn enqueue(self, sending: &Sending) -> Result<(), HandlerError> {
        let arguments = Sent { name: &sending.name, value: Datum::of(sending.value.as_deref())? };
        let mut job = NewJob::new("test.job")?.arguments(&arguments)?.delay(span(sending.hours));
        job.tenant = sending.tenant.clone();
        job.key = sending.key.clone();

        let mut request = JobRequest::from(job);
        for (name, value) in &sending.headers {
            request = request.header(name, value)?;
        }

        Recorder::default().enqueue_request(&mut self.transaction()?, &request).await?;
        Ok(())
    }

    async fn record(self, sending: &Sending) -> Result<(), HandlerError> {
        let data = Sent { name: &sending.name, value: Datum::of(sending.value.as_deref())? };
        let mut event = NewEvent::new("test.single", &sending.name)?.data(&data)?;
        event.tenant = sending.tenant.clone();
        event.key = sending.key.clone();
        event.headers.clone_from(&sending.headers);

        Recorder::default().record(&mut self.transaction()?, &event).await?;
        Ok(())
    }
}

fn report(name: &str, field: &str, value: impl Serialize) {
    println!("{}", json!([name, field, value]));
}

fn span(hours: u64) -> Duration {
    Duration::from_secs(hours * 3600)
}

fn child(script: &Value) -> Result<NewJob, HandlerError> {
    Ok(NewJob::new("test.job")?.arguments(script)?)
}

fn is_released(name: &str) -> Result<bool, HandlerError> {
    Ok(Path::new(&env::var("CONFORMANCE_GATES")?).join(name).exists())
}

async fn hold(name: &str) -> Result<(), HandlerError> {
    let mut held = Held { name, is_released: false };
    report(name, "effects", "held");

    while !held.is_released {
        tokio::time::sleep(Duration::from_millis(50)).await;
        held.is_released = is_released(name)?;
    }
    Ok(())
}

async fn handle_job(job: Job<Script>) -> Performed {
    let Script { name, does, value, .. } = &job.arguments;
    let fields = json!({
        "attempt": job.attempt,
        "idempotency_key": job.idempotency_key().to_string(),
        "tenant": job.tenant,
        "key": job.key,
        "headers": job.headers(),
        "value": serde_json::to_string(value)?,
    });
    report(name, "runs", fields);

    let attempt = job.attempt;
    let steps = job.steps();
    let work = Work::Job(&job);
    Run { name, attempt, steps, work, transaction: None }.perform_all(does).await
}

/// Follows an event's script. `batch` is the number of deliveries in the call of a batch handler.
async fn deliver(delivery: &Delivery, script: &Script, batch: Option<usize>) -> Performed {
    let event = &delivery.event;
    let fields = json!({
        "attempt": delivery.attempt,
        "idempotency_key": delivery.idempotency_key().to_string(),
        "tenant": event.tenant,
        "key": event.key,
        "headers": event.headers,
        "value": serde_json::to_string(&script.value)?,
        "type": event.event_type,
        "is_replay": delivery.is_replay,
        "batch": batch,
    });
    report(&script.name, "runs", fields);

    let run = Run::of_delivery(&script.name, delivery, Work::Delivery(delivery));
    run.perform_all(&script.does).await
}

async fn handle_delivery(delivery: Delivery) -> Performed {
    deliver(&delivery, &delivery.event.data()?, None).await
}

async fn handle_batch(batch: Batch) -> Result<(), HandlerError> {
    let mut scripts = Vec::new();
    for (index, delivery) in batch.deliveries().iter().enumerate() {
        match delivery.event.data::<Script>() {
            Ok(script) => scripts.push((index, delivery, script)),
            Err(error) => batch.fail(index, error.into()),
        }
    }

    for (index, delivery, script) in &scripts {
        match deliver(delivery, script, Some(scripts.len())).await {
            Ok(Outcome::Snooze(delay)) => batch.snooze(*index, delay),
            Ok(_) => {}
            Err(error) => batch.fail(*index, error),
        }
    }

    for (_, delivery, script) in &scripts {
        let run = Run::of_delivery(&script.name, delivery, Work::Batch(&batch));
        run.perform_all(&script.batch_does).await?;
    }
    Ok(())
}

/// Works until SIGTERM or SIGINT.
pub(crate) async fn work() -> Result<(), Box<dyn Error + Send + Sync>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let stop = async {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    };

    let version = env::var("CONFORMANCE_VERSION")?.parse()?;
    let backoff = Backoff::list([span(2)])?;
    let policy = Policy { max_attempts: 3, backoff, timeout_ms: 3_600_000, ..Policy::default() };
    let brief = Policy { timeout_ms: 1000, ..policy.clone() };
    let deliveries = Subscription::new("test.deliveries", ["test.single", "test.both"])?;
    let batches = Subscription::new("test.batches", ["test.batched", "test.both"])?.batch(10);

    let builder = Engine::builder(Database::new(&env::var("DATABASE_URL")?)?)
        .strict(true)
        .continue_after_rollback(is_released("continue").is_ok_and(|is_open| is_open))
        .declare(EventType::new("test.signal")?)
        .declare(EventType::new("test.card.declined")?)
        .declare(EventType::new("test.single")?)
        .declare(EventType::new("test.batched")?)
        .declare(EventType::new("test.both")?)
        .handle(Kind::named("test.job")?.policy(policy.clone()).version(version), handle_job)
        .handle(Kind::named("test.brief")?.policy(brief), handle_job)
        .subscribe(deliveries.policy(policy.clone()), handle_delivery)
        .subscribe_batch(batches.policy(policy), handle_batch)
        .drain_limit(Duration::from_millis(env::var("CONFORMANCE_GRACE_MS")?.parse()?));

    if is_released("rehearse").is_ok_and(|is_open| is_open) {
        let findings = builder.rehearse().await?.findings;
        report("", "affected", Vec::from_iter(findings.into_iter().flat_map(|it| it.job_ids)));
        return Ok(());
    }
    Ok(builder.start().await?.run_until(stop).await?)
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    work().await
}

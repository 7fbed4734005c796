//! Each consumer, made to do what the test says.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use postrider::admin::{Admin, PullRequest, Receipt, ReceiptStatus, Refusal};
use postrider::webhook::{EndpointSettings, Signing};
use postrider::{
    Delivery, EngineBuilder, Handle, HandlerError, Kind, Outcome, Policy, Settings, SinkKind,
    SinkType, Subscription,
};
use postrider_core::cloudevents::{Envelope, Format};
use postrider_core::{Answers, BoxFuture, Outgoing, Sink, SqlFunction};
use serde_json::value::RawValue;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio_postgres::Client;

use super::piped;
use crate::fixture::{Fixture, PATIENCE};
use crate::webhooks::receiver::{Receiver, status, with_headers};
use crate::webhooks::webhooks;

/// What each consumer returns on success, as JSON.
pub(super) const OUTPUT: &str = "\"a result\"";

/// The payload of the events that share a batch with the test's own, and succeed unasked.
pub(super) const FILLER: &str = "filler";

/// How often a client extends its lease, and how often the calls of the function are listed.
const LOOK_EVERY: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Consumer {
    Handler,
    /// A handler in another language.
    Piped,
    Sink,
    Sql,
    Webhook,
    PulledEvents,
    PulledJobs,
}

/// How a run ends.
#[derive(Debug, Clone, Copy)]
pub(super) enum Reply {
    Done,
    Fail,
    Snooze(Duration),
}

/// A consumer that has a job and waits for the test.
pub(super) struct Run {
    pub(super) subject: String,
    reply: oneshot::Sender<Reply>,
}

impl Run {
    /// Ends the run, unless it was stopped.
    pub(super) fn reply(self, reply: Reply) {
        let _ = self.reply.send(reply);
    }

    /// Waits until the consumer has given the job up.
    pub(super) async fn wait_stopped(&mut self) {
        tokio::time::timeout(PATIENCE, self.reply.closed()).await.expect("the job still runs");
    }
}

/// The consumer's way to the test.
#[derive(Clone)]
pub(super) struct Script(mpsc::UnboundedSender<Run>);

impl Script {
    pub(super) fn new() -> (Self, mpsc::UnboundedReceiver<Run>) {
        let (script, runs) = mpsc::unbounded_channel();
        (Self(script), runs)
    }

    /// Reports the run of the job whose payload is `json`, and waits for its end.
    pub(super) async fn ask(&self, json: &str) -> Reply {
        if json.trim_matches('"') == FILLER {
            return Reply::Done;
        }
        let (reply, replied) = oneshot::channel();
        let _ = self.0.send(Run { subject: json.trim_matches('"').to_owned(), reply });
        match replied.await {
            Ok(reply) => reply,
            Err(_) => std::future::pending().await,
        }
    }

    async fn outcome(&self, json: Option<&str>) -> Outcome {
        match self.ask(json.unwrap()).await {
            Reply::Done => Outcome::Done(output()),
            Reply::Fail => Outcome::Retry("as told".to_owned()),
            Reply::Snooze(wait) => Outcome::Snooze(wait),
        }
    }
}

fn output() -> Option<Box<RawValue>> {
    RawValue::from_string(OUTPUT.to_owned()).ok()
}

impl Consumer {
    /// The subscription or kind that has its jobs.
    pub(super) fn name(self) -> &'static str {
        if self == Self::Webhook { "webhook.delivery" } else { "s" }
    }

    pub(super) fn queue(self) -> &'static str {
        if self == Self::Webhook { "webhook" } else { "default" }
    }

    /// Declares the consumer with `policy`, and starts it and the engine.
    pub(super) async fn start(
        self,
        fixture: &Fixture,
        engine: EngineBuilder,
        (policy, batch, drain_limit): (Policy, Option<i32>, Duration),
        script: Script,
        pulled: watch::Sender<()>,
    ) -> Handle {
        let subscription = Subscription::new("s", ["a.b"]).unwrap().policy(policy.clone());
        let subscription = batch.into_iter().fold(subscription, Subscription::batch);
        let admin = fixture.admin().await;
        let engine = match self {
            Self::Handler => engine.subscribe(subscription, move |delivery: Delivery| {
                let script = script.clone();
                async move { script.outcome(delivery.event.payload.as_json()).await }
            }),
            Self::Piped => {
                piped::connect((&policy, batch), drain_limit, script).await.configure(engine)
            }
            Self::Sink | Self::Sql => {
                let sink = sink(fixture, self, script).await;
                let subscription = subscription.sink(sink.kind, Settings::default());
                admin.with_sinks([sink.clone()]).create_subscription(&subscription).await.unwrap();
                engine.sink(sink)
            }
            Self::Webhook => return webhook(fixture, engine, &policy, script).await,
            Self::PulledEvents | Self::PulledJobs => {
                if self == Self::PulledJobs {
                    let kind = Kind::<()>::named("s").unwrap().policy(policy).for_pull();
                    admin.declare_kind(kind).await.unwrap();
                } else {
                    let subscription = subscription.sink(SinkKind::Pull, Settings::default());
                    admin.create_subscription(&subscription).await.unwrap();
                }
                tokio::spawn(pull(self, admin, script, pulled));
                engine
            }
        };
        engine.start().await.unwrap()
    }
}

/// A broker's sink, or with a function that of the database.
struct Scripted(Script, Option<SqlFunction>);

impl Sink for Scripted {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        let each = batch.iter().enumerate().map(move |(index, outgoing)| async move {
            answers.set(index, self.0.outcome(outgoing.event.payload.as_json()).await);
        });
        Box::pin(async { drop(join_all(each).await) })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async { Ok("ready".to_owned()) })
    }

    fn function(&self) -> Option<&SqlFunction> {
        self.1.as_ref()
    }
}

async fn sink(fixture: &Fixture, consumer: Consumer, script: Script) -> SinkType {
    let mut kind = SinkKind::Mqtt;
    let mut function = None;
    if consumer == Consumer::Sql {
        fixture.sql(&FUNCTION.replace("{output}", OUTPUT)).await;
        tokio::spawn(watch_calls(Arc::new(fixture.db.client().await), script.clone()));
        let envelope = Envelope::new(Format::Structured, "/test").unwrap();
        kind = SinkKind::Sql;
        function = Some(SqlFunction { name: "public.take".into(), envelope });
    }
    SinkType::new(kind, "Does as it is told.", Vec::new(), 10, move |_| {
        Ok(Arc::new(Scripted(script.clone(), function.clone())))
    })
}

/// Shows each call in `pg_stat_activity`, because its rows are invisible, and waits for a reply.
const FUNCTION: &str = "
    create table public.reply (call text primary key, is_done boolean);
    create sequence public.calls;
    create function public.take(event jsonb) returns jsonb language plpgsql as $$
    declare
      this text := format('call %s %s', nextval('public.calls'), event ->> 'data');
    begin
      perform set_config('application_name', this, true);
      while not exists (select from public.reply where call = this) loop
        perform pg_sleep(0.01);
      end loop;
      assert (select is_done from public.reply where call = this), 'as told';
      return '{output}';
    end $$";

/// Reports each call of the function as a run, for as long as the call lasts.
async fn watch_calls(client: Arc<Client>, script: Script) {
    async fn calls(client: &Client) -> Vec<String> {
        let sql = "select application_name from pg_stat_activity
            where datname = current_database() and application_name like 'call %'";
        client.query(sql, &[]).await.unwrap_or_default().iter().map(|row| row.get(0)).collect()
    }
    let mut running = HashMap::new();
    let mut ticks = tokio::time::interval(LOOK_EVERY);
    loop {
        ticks.tick().await;
        let calls = calls(&client).await;
        // Dropping the set aborts the task, and with it the run.
        running.retain(|call, _| calls.contains(call));
        for call in calls {
            let client = Arc::clone(&client);
            let script = script.clone();
            running.entry(call.clone()).or_insert_with(|| {
                JoinSet::from_iter([async move {
                    let reply = script.ask(call.rsplit(' ').next().unwrap()).await;
                    let insert = "insert into public.reply values ($1, $2)";
                    client.execute(insert, &[&call, &matches!(reply, Reply::Done)]).await.unwrap();
                }])
            });
        }
    }
}

/// Starts an engine that sends to one endpoint, and gives the deliveries `policy`.
async fn webhook(
    fixture: &Fixture,
    engine: EngineBuilder,
    policy: &Policy,
    script: Script,
) -> Handle {
    let receiver = Receiver::with(move |_, request| {
        let script = script.clone();
        let body: serde_json::Value = serde_json::from_slice(&request.body).unwrap();
        async move {
            match script.ask(&body["data"].to_string()).await {
                Reply::Done => {
                    let length = OUTPUT.len();
                    format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n{OUTPUT}").into()
                }
                Reply::Fail => status(500),
                Reply::Snooze(wait) => {
                    with_headers(429, &format!("retry-after: {}\r\n", wait.as_secs()))
                }
            }
        }
    })
    .await;
    let webhooks = webhooks();
    let admin = fixture.admin().await;
    let mut settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    settings.running_max = policy.lanes.map_or(10, |lanes| lanes.running_max);
    admin.endpoints(&webhooks).create("", &settings, Signing::Hmac, None).await.unwrap();
    let engine = engine.webhooks(webhooks).start().await.unwrap();
    let set = "update postrider.subscription
        set max_attempts = $1, backoff = $2::text::jsonb, timeout_ms = $3::bigint
        where name = 'webhook.delivery'";
    let backoff = serde_json::to_string(&policy.backoff).unwrap();
    fixture
        .client
        .execute(set, &[&policy.max_attempts, &backoff, &policy.timeout_ms])
        .await
        .unwrap();
    engine
}

/// A client that pulls until the test ends.
async fn pull(consumer: Consumer, admin: Admin, script: Script, pulled: watch::Sender<()>) {
    let request = PullRequest { wait: Duration::from_millis(50), ..PullRequest::default() };
    while !pulled.is_closed() {
        let jobs: Vec<(Receipt, String, u64)> = if consumer == Consumer::PulledJobs {
            let jobs = admin.pull_jobs("s", &request).await.unwrap().into_iter();
            jobs.map(|job| (job.receipt, job.arguments.get().to_owned(), job.timeout_ms)).collect()
        } else {
            let events = admin.pull_deliveries("s", &request).await.unwrap().into_iter();
            let jobs = events.map(|delivery| {
                let json = delivery.pulled.event.payload.as_json().unwrap().to_owned();
                (delivery.pulled.receipt, json, delivery.timeout.as_millis().try_into().unwrap())
            });
            jobs.collect()
        };
        for job in jobs {
            tokio::spawn(work(consumer, admin.clone(), script.clone(), job));
        }
        pulled.send_replace(());
    }
}

/// Runs a pulled job as the manual says: extends its lease, and refuses it once that fails. The
/// lease of an event does not end at its timeout, so the client keeps that time itself.
async fn work(consumer: Consumer, admin: Admin, script: Script, job: (Receipt, String, u64)) {
    let (receipt, json, timeout_ms) = job;
    let timeout = tokio::time::sleep(Duration::from_millis(timeout_ms));
    let receipts = [receipt];
    let is_stale = async {
        let mut ticks = tokio::time::interval(LOOK_EVERY);
        while admin.extend(&receipts, PATIENCE).await.unwrap() == [ReceiptStatus::Taken] {
            ticks.tick().await;
        }
    };
    let reply = tokio::select! {
        reply = script.ask(&json) => Some(reply),
        () = is_stale => None,
        () = timeout, if consumer == Consumer::PulledEvents => None,
    };
    let refusal = |error: String| Refusal { error, ..Refusal::default() };
    let answered = match reply {
        Some(Reply::Done) => admin.acknowledge_with(&receipts, &[output()]).await,
        Some(Reply::Fail) => admin.refuse(&receipts, &refusal("as told".into())).await,
        Some(Reply::Snooze(wait)) => admin.snooze(&receipts, wait).await,
        None => admin.refuse(&receipts, &refusal(format!("stopped; it had {timeout_ms} ms"))).await,
    };
    answered.unwrap();
}

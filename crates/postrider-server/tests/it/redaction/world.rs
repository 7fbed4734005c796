//! A database in which every input has a marked value, and every handler quotes what it gets.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::post;
use postrider::{
    Backoff, Batch, Database, Delivery, Engine, EngineBuilder, EventType, HandlerError, Job, Kind,
    NewJob, OnFailure, Outcome, Policy, StepOptions, Subscription, Wait,
};
use postrider_testkit::by_tier;
use ring::hmac::HMAC_SHA256;
use serde_json::{Value, json};

use crate::fleet_web::List;
use crate::http::{MASTER_KEY, Served};
use crate::incoming::signature;
use crate::program::Program;

/// A name, a path, and a path with a wildcard. A form is an index into these.
const RULES: &str = "email,$.customer.phone,$.items.*.card";
const MARKER_PREFIX: &str = "zq-";

/// The error of the jobs in which nothing is masked.
pub(super) const HARMLESS: &str = "harmless";

/// The ways in which a value reaches an enqueued job.
const JOB_INPUTS: [&str; 11] = [
    "log",
    "arguments",
    "header",
    "step",
    "wait",
    "progress",
    "output",
    "forgotten",
    "child",
    "grandchild",
    "condition",
];

/// Commands that need no running engine.
const DECLARATIONS: &str = "
    types declare order.placed --external; types declare order.viewed --external;
    types declare order.cancelled --external; types declare stock.changed --external;
    subscriptions create fetch --type stock.changed --sink pull;
    subscriptions create odd --type order.cancelled --filter $.data.contact.Email.datetime();
    subscriptions create out --type order.cancelled --sink sql --set function=public.take;
    subscriptions pause out;
    sources create shop --preset hmac --secret one --signature-header X-Signature";

/// A value that the rule of one form masks.
#[derive(Clone)]
struct Secret {
    marker: String,
    form: u64,
}

impl Secret {
    fn new(input: &str, form: u64) -> Self {
        Self { marker: format!("{MARKER_PREFIX}{input}-{form}"), form }
    }

    fn document(&self) -> Value {
        match self.form {
            0 => json!({ "contact": { "Email": self.marker } }),
            1 => json!({ "customer": { "phone": self.marker } }),
            _ => json!({ "items": [{ "card": self.marker }] }),
        }
    }

    fn headers(&self) -> Value {
        match self.form {
            0 => json!({ "email": self.marker }),
            _ => json!({ "context": self.document().to_string() }),
        }
    }
}

/// Returns the markers in a text.
pub(super) fn markers_in(text: &str) -> BTreeSet<String> {
    let marker = |(start, _): (usize, &str)| {
        let rest = &text[start..];
        let name = rest.split(|c: char| !c.is_ascii_lowercase() && c != '-').next().unwrap();
        // A marker that a page has cut short still counts.
        let form = rest[name.len()..].chars().next().filter(char::is_ascii_digit);
        name.chars().chain(form).collect()
    };
    text.match_indices(MARKER_PREFIX).map(marker).collect()
}

/// Returns an error with a stack that quotes the markers of a text, outside any masked field.
fn quote(text: &str) -> String {
    let markers = Vec::from_iter(markers_in(text)).join(" ");
    let cause = if markers.is_empty() { HARMLESS } else { &markers };
    format!("cannot use {cause}\n  at send({cause})")
}

fn quote_event(delivery: &Delivery) -> String {
    let text = json!(delivery.event).to_string();
    match &delivery.event.payload {
        postrider::Payload::Json(_) => quote(&text),
        postrider::Payload::Bytes { .. } => quote(&Secret::new("bytes", 0).marker),
    }
}

/// Gets a secret in the way that the arguments name, and quotes it in an earlier error, a step, its
/// progress, and its last error or its output.
async fn work(job: Job<Value>) -> Result<Outcome, HandlerError> {
    let input = job.arguments["input"].as_str().unwrap();
    let secret = Secret::new(input, job.arguments["form"].as_u64().unwrap());
    let steps = job.steps();

    let got = match input {
        "step" | "forgotten" | "periodic" => {
            steps.run("load", async { Ok(json!({ "response": secret.document() })) }).await?
        }
        "wait" => {
            let subject = format!("parcel:{}", secret.form);
            let wait = Wait::new("parcel.packed", subject, Duration::from_secs(3600));
            let filter = format!("$.data.** == \"{}\"", secret.marker);
            json!(steps.wait("packed", wait.filter(filter)).await?)
        }
        "child" | "grandchild" => {
            let mut arguments = if input == "child" { secret.document() } else { json!({}) };
            arguments["form"] = json!(secret.form);
            arguments["depth"] = json!(u8::from(input == "grandchild"));
            let child = steps.call::<Value>(
                "call",
                NewJob::new("child").unwrap().arguments(&arguments).unwrap(),
            );
            json!(child.await?.unwrap_err().error)
        }
        "condition" => {
            let wait = Wait::new("parcel.packed", "any", Duration::from_secs(3600));
            json!(steps.wait_until("check", wait, async { Ok(Some(secret.document())) }).await?)
        }
        "progress" | "output" | "log" => secret.document(),
        "none" => json!(steps.call::<Value>("call", NewJob::new("idle").unwrap()).await??),
        _ => json!([job.arguments, job.headers()]),
    };
    let text = quote(&got.to_string());

    steps.run("quote", async { Ok(text.clone()) }).await?;
    job.log(&text);
    if input == "log" {
        job.log(&got);
    }
    steps.report_progress(&if input == "progress" { got.clone() } else { json!(text) }).await?;
    if job.attempt == 1 || job.arguments["succeeds"] != true {
        let fail = async || Err::<(), _>(HandlerError::retry(text.clone()));
        steps.run_with("try", StepOptions::new().max_attempts(1), fail()).await?.unwrap_err();
        steps.run("send", fail()).await?;
    }
    Ok(Outcome::done_with(&if input == "output" { got } else { json!(text) }).unwrap())
}

/// Fails with the secret in its arguments, or with one that only the output of its own child has.
async fn child(job: Job<Value>) -> Result<Outcome, HandlerError> {
    let form = job.arguments["form"].as_u64().unwrap();
    let got = match job.arguments["depth"].as_u64() {
        Some(0) => job.arguments.clone(),
        Some(1) => {
            let request =
                NewJob::new("child").unwrap().arguments(&json!({ "form": form })).unwrap();
            job.steps().call("call", request).await??
        }
        _ => return Ok(Outcome::done_with(&Secret::new("grandchild", form).document()).unwrap()),
    };
    Ok(Outcome::Discard(quote(&got.to_string())))
}

/// Completes the deliveries that have a secret, and quotes it in the errors of the others.
async fn index(batch: Batch) {
    let quotes = Vec::from_iter(batch.deliveries().iter().map(quote_event));
    for (index, own) in quotes.iter().enumerate() {
        if own.contains(HARMLESS) {
            batch.fail(index, HandlerError::permanent(quote(&quotes.concat())));
        }
    }
}

fn worker(program: &Program) -> EngineBuilder {
    let backoff = Backoff::List { delays_ms: vec![1] };
    let twice = Policy { max_attempts: 2, backoff, ..Policy::default() };
    let subscription =
        |name: &str, globs: &[&str]| Subscription::new(name, globs.to_vec()).unwrap();
    let mail = subscription("mail", &["order.placed", "incoming.shop.**"]);
    let fail = async |delivery: Delivery| Outcome::Discard(quote_event(&delivery));

    let builder = Engine::builder(Database::new(&program.db.url()).unwrap());
    ["parcel.packed", "page.viewed", "mail.failed"]
        .into_iter()
        .fold(builder, |builder, name| builder.declare(EventType::new(name).unwrap()))
        .handle(Kind::named("work").unwrap().policy(twice), work)
        .handle(Kind::named("child").unwrap().discard_event("mail.failed"), child)
        .handle(Kind::named("idle").unwrap(), async |_: Job<Value>| Outcome::Done(None))
        .subscribe(mail.in_order(OnFailure::Park).discard_event("mail.failed"), fail)
        .subscribe(subscription("compensate", &["mail.failed"]), fail)
        .subscribe_batch(subscription("search", &["page.viewed"]).batch(10), index)
}

/// Starts a receiver that quotes what it gets. To a harmless event it answers with its own secret.
async fn receiver() -> String {
    let answer = |status: StatusCode| {
        post(async move |request: String| {
            let form = request.split_once("\"form\":").map(|(_, rest)| rest.trim_start());
            let form = form.map(|rest| rest[..1].parse().unwrap());
            let own = form.map(|form| Secret::new("response", form).document().to_string());
            let body = own.unwrap_or_else(|| quote(&request).replace('\n', ""));
            (status, [("x-detail", body.clone())], body)
        })
    };
    let router = Router::new()
        .route("/accept", answer(StatusCode::OK))
        .route("/refuse", answer(StatusCode::UNPROCESSABLE_ENTITY));

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

/// A redacting server with a fleet, on a database in which nothing moves any more.
pub(super) struct World {
    pub(super) served: Served,
    /// Every marked value.
    pub(super) markers: BTreeSet<String>,
    /// The number of inputs so far.
    inputs: u64,
    _fleet: List,
}

impl World {
    pub(super) async fn new() -> Self {
        let program = Program::migrated().await;
        let function = "create function public.take(event jsonb) returns void language sql as ''";
        program.client.batch_execute(function).await.unwrap();
        for line in DECLARATIONS.split(';') {
            let mut command = program.command(&Vec::from_iter(line.split_whitespace()));
            command.env("POSTRIDER_MASTER_KEY", MASTER_KEY);
            crate::program::end(command).await.code(0);
        }
        worker(&program).declare_only().await.unwrap();

        let fleet = List::of(&program, &[]);
        let served = Served::serve(program, &["--redact", RULES, "--fleet", fleet.path()]).await;
        let mut world = Self { served, markers: BTreeSet::new(), inputs: 0, _fleet: fleet };
        world.add_endpoints().await;
        world.record_events().await;
        world.enqueue_jobs().await;
        world.run_handlers().await;
        world.refuse_pulled_events().await;
        world.add_copies().await;
        world
    }

    /// Returns an input's secrets: one for each form, or in the short tier for the next form.
    fn secrets(&mut self, input: &str) -> Vec<Secret> {
        self.inputs += 1;
        let forms = by_tier(vec![self.inputs % 3], vec![0, 1, 2]);
        Vec::from_iter(forms.into_iter().map(|form| self.secret(input, form)))
    }

    fn secret(&mut self, input: &str, form: u64) -> Secret {
        let secret = Secret::new(input, form);
        self.markers.insert(secret.marker.clone());
        secret
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let response = self.served.post(path, "", &body).await;
        let status = response.status();
        let text = response.text().await.unwrap();
        assert!(status.is_success(), "{path}: {text}");
        text.parse().unwrap_or_default()
    }

    async fn sql(&self, statements: &str) {
        self.served.program.client.batch_execute(statements).await.unwrap();
    }

    async fn record(&self, event_type: &str, data: Value, headers: Value) {
        let subject = uuid::Uuid::new_v4().to_string();
        let event =
            json!({ "type": event_type, "subject": subject, "data": data, "headers": headers });
        self.post("/v1/events", event).await;
    }

    async fn add_endpoints(&self) {
        let url = receiver().await;
        let accepting = format!("{url}/accept");
        for endpoint in [
            json!({ "url": accepting, "types": ["order.placed", "order.viewed"] }),
            json!({ "url": format!("{url}/refuse"), "types": ["order.cancelled"],
                "permanent_statuses": [422] }),
            json!({ "url": accepting, "types": ["order.cancelled"],
                "filter": "$.data.contact.Email.datetime()" }),
        ] {
            self.post("/v1/endpoints", endpoint).await;
        }
    }

    async fn record_events(&mut self) {
        for secret in self.secrets("payload") {
            self.record("order.placed", secret.document(), json!({})).await;
        }
        for secret in self.secrets("eventheader") {
            self.record("order.placed", json!({}), secret.headers()).await;
        }
        for secret in self.secrets("response") {
            self.record("order.viewed", json!({ "form": secret.form }), json!({})).await;
        }
        let filtered = self.secret("filter", 0).document();
        self.record("order.cancelled", filtered, json!({})).await;
        let bytes = self.secret("bytes", 0).marker;
        self.sql(&format!(
            "select postrider.record('order.placed', 'bytes', body => '{bytes}',
               content_type => 'text/plain')"
        ))
        .await;

        for secret in self.secrets("incoming") {
            let body = secret.document().to_string();
            for (key, is_accepted) in [("one", true), ("wrong", false)] {
                let request = self.served.client.post(format!("{}/incoming/shop", self.served.url));
                let request = request
                    .header("content-type", "application/json")
                    .header("x-signature", signature(HMAC_SHA256, key, body.as_bytes()));
                let response = request.body(body.clone()).send().await.unwrap();
                assert_eq!(response.status().is_success(), is_accepted);
            }
        }

        for (input, event_type) in [("batch", "page.viewed"), ("pull", "stock.changed")] {
            let mut documents = Vec::from_iter(self.secrets(input).iter().map(Secret::document));
            documents.push(json!({}));
            let event = |data| json!({ "type": event_type, "subject": input, "data": data });
            self.post("/v1/events/batch", documents.into_iter().map(event).collect()).await;
        }
    }

    async fn enqueue_jobs(&mut self) {
        for input in JOB_INPUTS {
            for secret in self.secrets(input) {
                let endings = match input {
                    "output" => &[true][..],
                    "forgotten" | "child" | "condition" => &[false],
                    _ => &[true, false],
                };
                for succeeds in endings {
                    let mut job = json!({ "kind": "work", "group": "all", "arguments": {} });
                    match input {
                        "arguments" => job["arguments"] = secret.document(),
                        "header" => job["headers"] = secret.headers(),
                        _ => {}
                    }
                    job["arguments"]["input"] = json!(input);
                    job["arguments"]["form"] = json!(secret.form);
                    job["arguments"]["succeeds"] = json!(succeeds);
                    self.post("/v1/jobs", job).await;
                }
                if input == "wait" {
                    let subject = format!("parcel:{}", secret.form);
                    let data = secret.document();
                    let event =
                        json!({ "type": "parcel.packed", "subject": subject, "data": data });
                    self.post("/v1/events", event).await;
                }
            }
        }
        let harmless = json!({ "input": "none", "form": 0 });
        self.post("/v1/jobs", json!({ "kind": "work", "arguments": harmless })).await;

        for input in ["periodic", "schedule"] {
            for secret in self.secrets(input) {
                let name = format!("{input}{}", secret.form);
                let mut arguments = if input == "schedule" { secret.document() } else { json!({}) };
                arguments["input"] = json!(input);
                arguments["form"] = json!(secret.form);
                let schedule = json!({ "name": name, "kind": "work", "cron": "0 0 29 2 *",
                    "arguments": arguments });
                self.post("/v1/periodic", schedule).await;
                self.post(&format!("/v1/periodic/{name}/run"), json!({})).await;

                let set =
                    "select postrider.set_schedule('work', $1, '0 0 29 2 *', $2::text::jsonb)";
                let client = &self.served.program.client;
                client.execute(set, &[&name, &arguments.to_string()]).await.unwrap();
            }
        }
    }

    async fn run_handlers(&self) {
        let program = &self.served.program;
        let owed = "select count(*) from postrider.owed";
        program.wait_for_count("the batch is fanned out", owed, 0).await;

        let engine = worker(program).start().await.unwrap();
        let left = "select (select count(*) from postrider.owed) + count(*) from postrider.job j
            join postrider.subscription s on s.id = j.subscription_id
            where s.name not in ('fetch', 'out')";
        program.wait_for_count("the handlers have run", left, 0).await;

        // This one fails in a call of its own.
        self.record("page.viewed", json!({}), json!({})).await;
        program.wait_for_count("the last handler has run", left, 0).await;
        engine.shutdown().await;

        let forgetful =
            "select id from postrider.job_history where arguments ->> 'input' = 'forgotten'";
        for row in program.client.query(forgetful, &[]).await.unwrap() {
            let path = format!("/v1/jobs/{}/retry-from-step", row.get::<_, i64>(0));
            self.post(&path, json!({ "step": "load" })).await;
        }
    }

    /// Gives all events of a pull one error, which quotes them all.
    async fn refuse_pulled_events(&self) {
        let pulled = self.post("/v1/subscriptions/fetch/pull", json!({ "events_max": 9 })).await;
        let events = pulled.as_array().unwrap();
        assert!(events.len() > 1, "{pulled}");

        let receipts = Vec::from_iter(events.iter().map(|event| &event["receipt"]));
        let error = quote(&pulled.to_string());
        let refusal = json!({ "receipts": receipts, "error": error, "permanent": true });
        self.post("/v1/pull/refuse", refusal).await;
    }

    /// Stores the errors of a fan-out, a replay and a sink, which no handler can cause, and lets an
    /// admin select jobs by their error.
    async fn add_copies(&mut self) {
        let poisoned = self.secret("fanout", 1);
        let document = poisoned.document();
        let error = quote(&poisoned.marker);
        self.sql(&format!(
            "select postrider.record('order.placed', 'poisoned', '{document}');
             with owed as (delete from postrider.owed returning seq, occurred_at)
             insert into postrider.fanout_failure
               (seq, occurred_at, tenant, key, type, attempts, poisoned_at, last_error)
             select seq, occurred_at, '', 'poisoned', 'order.placed', 5, now(), '{error}' from owed"
        ))
        .await;

        // A replay's last step waits for its jobs, and nobody handles those of `out`.
        self.post("/v1/replays", json!({ "subscription": "out", "since": "beginning" })).await;
        let marker = Secret::new("filter", 0).marker;
        let error = quote(&marker);
        self.sql(&format!(
            "update postrider.replay set due_at = now() + '1 day', last_error = '{error}',
                 advanced_at = now() - interval '1 hour';
             update postrider.job set last_error = '{error}', unreached_since = now(),
                 due_at = now() + '1 day'
               where subscription_id = (select id from postrider.subscription where name = 'out');
             insert into postrider.alert (cause, about, details, raised_at, seen_at, cleared_at)
             values ('failing_endpoint', 'out',
               jsonb_build_object('sink', 'sql', 'reason', '{error}'), now(), now(), now())"
        ))
        .await;

        let similar = json!({ "action": "retry", "subscription": "out",
            "states": ["retryable"], "error": marker });
        self.post("/v1/jobs/bulk", similar).await;
    }
}

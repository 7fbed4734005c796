//! The handlers and the receiver of the twins, which note what they see.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::{HeaderMap, Uri};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use postrider::{
    Backoff, Database, Delivery, Engine, EngineBuilder, HandlerError, Job, Kind, Lanes, NewJob,
    OnFailure, Outcome, Policy, StepOptions, Subscription, Wait,
};
use ring::hmac;
use serde_json::Value;

/// What one tenant's handlers and receivers have seen, by recipient.
pub(super) type Seen = BTreeMap<String, Vec<String>>;

/// Marks the recipients whose order is promised.
const IN_ORDER: &str = "in order";

/// How many timeouts and delays a job may have to outlast in a row.
pub(super) const WAITS_MAX: usize = 3;

const HOUR: Duration = Duration::from_secs(3600);

#[derive(Default)]
pub(super) struct Witness {
    seen: Mutex<BTreeMap<String, Seen>>,
    /// The only valid secret of each endpoint, by the path of its URL.
    pub(super) secrets: Mutex<BTreeMap<String, String>>,
    /// Whether the fault that parks keys has been removed.
    pub(super) is_mended: AtomicBool,
}

fn number(data: &Value) -> u64 {
    data["number"].as_u64().unwrap_or(1)
}

/// A child, whose number decides whether it fails, and whether it has an output.
async fn pack(job: Job<u64>) -> Result<Outcome, HandlerError> {
    match job.arguments % 3 {
        0 => Err(HandlerError::permanent("broken")),
        1 => Ok(Outcome::Done(None)),
        _ => Ok(Outcome::done_with(&job.arguments)?),
    }
}

/// Returns the number of the first payment of a job's order that came after the job.
async fn later_payment(database: &Database, job: &Job<Value>) -> Result<Option<i64>, HandlerError> {
    let query = "select min((data -> 'number')::bigint) from postrider.event
        where type = 'order.paid' and tenant = $1 and subject = $2
          and data -> 'number' > $3::text::jsonb";
    let after = number(&job.arguments).to_string();
    let client = database.connect().await?;
    Ok(client.query_one(query, &[&job.tenant, &job.key, &after]).await?.get(0))
}

impl Witness {
    /// Returns what a tenant has seen, sorted wherever no order is promised.
    pub(super) fn seen(&self, tenant: &str) -> Seen {
        let mut seen = self.seen.lock().unwrap().get(tenant).cloned().unwrap_or_default();
        for (_, lines) in seen.iter_mut().filter(|(name, _)| !name.contains(IN_ORDER)) {
            lines.sort();
        }
        seen
    }

    fn note(&self, tenant: &str, recipient: String, line: String) {
        let mut seen = self.seen.lock().unwrap();
        seen.entry(tenant.to_owned()).or_default().entry(recipient).or_default().push(line);
    }

    /// Starts the receiver of all endpoints, and returns its URL. A path starts with the tenant.
    pub(super) async fn receive(self: &Arc<Self>) -> String {
        let witness = Arc::clone(self);
        let receive = async move |uri: Uri, headers: HeaderMap, body: String| {
            let (tenant, endpoint) = uri.path()[1..].split_once('/').unwrap();
            let is_signed = witness.is_signed(uri.path(), &headers, &body);
            let data = &body.parse::<Value>().unwrap()["data"];
            witness.note(tenant, format!("endpoint {endpoint}"), format!("{data} {is_signed}"));
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let routes = axum::Router::new().fallback(receive);
        tokio::spawn(async move { axum::serve(listener, routes).await });
        url
    }

    /// Returns whether a request is signed with the current secret, and with no other.
    fn is_signed(&self, path: &str, headers: &HeaderMap, body: &str) -> bool {
        let header = |name: &str| headers[name].to_str().unwrap();
        let secret = STANDARD.decode(&self.secrets.lock().unwrap()[path]["whsec_".len()..]);
        let key = hmac::Key::new(hmac::HMAC_SHA256, &secret.unwrap());
        let content = format!("{}.{}.{body}", header("webhook-id"), header("webhook-timestamp"));
        let signature = STANDARD.encode(hmac::sign(&key, content.as_bytes()));
        header("webhook-signature") == format!("v1,{signature}")
    }

    /// Returns an engine with all handlers.
    pub(super) fn engine(self: &Arc<Self>, url: &str) -> EngineBuilder {
        let backoff = Backoff::list([Duration::from_millis(20)]).unwrap();
        let ordered = |name: &str| {
            let policy = Policy { backoff: backoff.clone(), ..Policy::default() };
            Subscription::new(name, ["entry.*"]).unwrap().policy(policy).in_order(OnFailure::Block)
        };
        let news = Subscription::new("news", ["group.*", "job.*", "incoming.**"]).unwrap();
        let mut engine = Engine::builder(Database::new(url).unwrap());

        for subscription in [ordered("single"), ordered("batched").batch(5), news] {
            let witness = Arc::clone(self);
            engine = engine.subscribe(subscription, move |delivery: Delivery| {
                std::future::ready(witness.deliver(&delivery))
            });
        }

        let kind = |name: &str| Kind::named(name).unwrap().discard_event("job.failed");
        let post = kind("post").lanes(Lanes::in_order(OnFailure::Park));
        for kind in [post, kind("mail"), kind("remind"), kind("digest")] {
            let witness = Arc::clone(self);
            engine =
                engine.handle(kind, move |job: Job<Value>| std::future::ready(witness.work(&job)));
        }

        let witness = Arc::clone(self);
        let database = Database::new(url).unwrap();
        let ship = kind("ship").policy(Policy { backoff, ..Policy::default() });
        engine = engine
            .handle(ship, move |job| Arc::clone(&witness).ship(job, database.clone()))
            .handle(Kind::named("pack").unwrap(), pack);

        let witness = Arc::clone(self);
        engine.handle(kind("fulfil"), move |job| Arc::clone(&witness).fulfil(job))
    }

    fn deliver(&self, delivery: &Delivery) -> Result<(), HandlerError> {
        let Delivery { event, subscription, attempt, .. } = delivery;
        let data: Value = event.data().unwrap();
        if &**subscription == "news" {
            let line = format!("{} {data}", event.subject.replace(char::is_numeric, ""));
            let name = event.event_type.replace(&event.tenant, "tenant");
            self.note(&event.tenant, name, line);
        } else if number(&data).is_multiple_of(4) && *attempt == 1 {
            return Err(HandlerError::retry("not yet"));
        } else {
            let name = format!("{subscription} {} {IN_ORDER}", event.key);
            self.note(&event.tenant, name, data.to_string());
        }
        Ok(())
    }

    fn work(&self, job: &Job<Value>) -> Result<(), HandlerError> {
        let name = match &*job.kind {
            "post" => format!("post {} {IN_ORDER}", job.key.as_deref().unwrap()),
            kind => kind.to_owned(),
        };
        self.note(&job.tenant, name, format!("{} attempt {}", job.arguments, job.attempt));

        if number(&job.arguments).is_multiple_of(5) && !self.is_mended.load(SeqCst) {
            return Err(HandlerError::permanent("refused"));
        }
        Ok(())
    }

    /// Uses up the attempts of a step, and waits for children, a condition and one of two types. It
    /// reads the results of the children last, so that a move can come in between.
    async fn ship(
        self: Arc<Self>,
        job: Job<Value>,
        database: Database,
    ) -> Result<(), HandlerError> {
        let steps = job.steps();
        let own = number(&job.arguments);
        let order = job.arguments["order"].as_str().unwrap();

        let print = async {
            self.note(&job.tenant, "label".to_owned(), own.to_string());
            Err::<(), _>(HandlerError::retry("no paper"))
        };
        let label = steps.run_with("label", StepOptions::new().max_attempts(2), print).await?;

        let parcels = (own..own + 3).map(|parcel| {
            let delay = if parcel.is_multiple_of(6) { HOUR } else { Duration::ZERO };
            NewJob::new("pack").unwrap().arguments(&parcel).unwrap().key(order).delay(delay)
        });
        let mut children = steps.map::<Value>("parcels", Vec::from_iter(parcels)).await?;

        let payments = Wait::new("order.paid", order, HOUR);
        let paid = steps.wait_until("paid", payments, later_payment(&database, &job)).await?;

        let news = Wait::any_of(["entry.made", "incoming.**"], order, HOUR);
        let news = steps.wait("news", news.filter(format!("$.data.number > {}", own + 20))).await?;
        let news = news.map(|event| number(&event.data().unwrap()));

        let mut packed = Vec::new();
        while let Some(result) = children.next().await? {
            packed.push(result.map_err(|failure| failure.error));
        }
        let line = format!("{own} {label:?} {packed:?} {paid:?} {news:?}");
        self.note(&job.tenant, "ship".to_owned(), line);
        Ok(())
    }

    /// Reserves once, and then waits for two payments.
    async fn fulfil(self: Arc<Self>, job: Job<Value>) -> Result<(), HandlerError> {
        let steps = job.steps();
        let reserve = async {
            self.note(&job.tenant, "reserve".to_owned(), job.arguments.to_string());
            Ok(())
        };
        steps.run("reserve", reserve).await?;

        let order = job.arguments["order"].as_str().unwrap();
        let mut payments = Vec::new();
        for name in ["first", "second"] {
            let wait = Wait::new("order.paid", order, HOUR);
            let paid = steps.wait(name, wait).await?;
            payments.push(paid.map(|event| event.data::<Value>().unwrap()["number"].as_u64()));
        }
        self.note(&job.tenant, "fulfil".to_owned(), format!("{} {payments:?}", job.arguments));
        Ok(())
    }
}

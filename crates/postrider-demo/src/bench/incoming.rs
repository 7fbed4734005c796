//! Compares signed requests to a source with `POST /v1/events` under a producer's token.
//!
//! Both sides send the same data over TCP to one server, beside a relay. Every request must have
//! become an event.

use std::net::SocketAddr;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use postrider_http_client::{Client, Guard, HeaderMap, Method, Target};
use postrider_webhook::{Message, SigningSecret};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{order, quotient};
use super::{BenchError, Settings, web};

const SENDERS: usize = 32;
const SIDES: [&str; 2] = ["api", "incoming"];

#[derive(Clone)]
struct Sender {
    client: Client,
    address: SocketAddr,
    secret: SigningSecret,
    token: String,
}

pub(crate) async fn incoming(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let engine = db.engine()?.start().await?;
    let server = web::serve(db, settings.program.pages, &engine).await?;
    let sender = Sender::set_up(server.address).await?;

    let mut rounds = Vec::new();
    let mut sent = 0.0;
    for side in SIDES {
        sent += sender.load(side, Duration::from_secs(1)).await?;
    }

    for round in 0..settings.rounds {
        let mut rates = json!({});
        for side in order(round, SIDES.len()) {
            let name = SIDES[side];
            let started = Instant::now();
            let requests = sender.load(name, Duration::from_secs(settings.seconds)).await?;
            let rate = requests / started.elapsed().as_secs_f64();
            eprintln!("round {}: {name} {rate:.0} requests/s", round + 1);
            rates[name] = json!(rate);
            sent += requests;
        }
        rounds.push(rates);
    }

    server.close().await;
    engine.shutdown().await;
    let events = db.number("select count(*)::float8 from {schema}.event").await?;
    if events != sent {
        return Err(BenchError::new(format!("{sent} requests became {events} events")));
    }

    let ratio = median(rounds.iter().map(|round| quotient(round, "incoming", "api")));
    let metrics = vec![Metric::at_least("incoming_vs_api", ratio, 0.8)];
    Ok(Report { name: "incoming", metrics, rounds })
}

impl Sender {
    /// Creates the source and the token.
    async fn set_up(address: SocketAddr) -> Result<Self, BenchError> {
        let client = Client::new(Guard::default().allow("127.0.0.1").map_err(BenchError::new)?);
        let text = SigningSecret::generate_hmac();
        let secret = SigningSecret::parse(&text).map_err(BenchError::from_display)?;
        let sender = Self { client, address, secret, token: String::new() };

        let source =
            json!({"name": "shop", "preset": "standard", "secret": *text, "rate": "1000000/1s"});
        sender.post("/v1/sources", &[], source.to_string()).await?;

        let token = json!({"name": "shop", "role": "producer"});
        let created = sender.post("/v1/tokens", &[], token.to_string()).await?;
        let created: Value = serde_json::from_slice(&created).map_err(BenchError::from_display)?;
        Ok(Self {
            token: format!("Bearer {}", created["token"].as_str().unwrap_or_default()),
            ..sender
        })
    }

    /// Sends for `time`, and returns the number of requests.
    async fn load(&self, side: &'static str, time: Duration) -> Result<f64, BenchError> {
        let end = Instant::now() + time;
        let mut senders = JoinSet::new();
        for sender in vec![self.clone(); SENDERS] {
            senders.spawn(async move {
                let mut sent = 0.0;
                while Instant::now() < end {
                    sender.send(side).await?;
                    sent += 1.0;
                }
                Ok::<f64, BenchError>(sent)
            });
        }
        senders.join_all().await.into_iter().sum()
    }

    async fn send(&self, side: &str) -> Result<Vec<u8>, BenchError> {
        let id = uuid::Uuid::new_v4().to_string();
        let data = json!({"id": id, "amount": 1200, "note": "x".repeat(500)});
        let body = json!({"type": "order.placed", "subject": id, "data": data}).to_string();

        if side == "api" {
            return self.post("/v1/events", &[("authorization", &self.token)], body).await;
        }

        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let message = Message::new(&id, now, body.as_bytes()).map_err(BenchError::from_display)?;
        let signature = self.secret.sign(&message);
        let now = now.to_string();
        let headers =
            [("webhook-id", &*id), ("webhook-timestamp", &now), ("webhook-signature", &signature)];
        self.post("/incoming/shop", &headers, body).await
    }

    async fn post(
        &self,
        path: &str,
        pairs: &[(&'static str, &str)],
        body: String,
    ) -> Result<Vec<u8>, BenchError> {
        let target = Target::parse(&format!("http://{}{path}", self.address), self.client.guard());
        let target = target.map_err(BenchError::from_display)?;

        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.insert(*name, value.parse().map_err(BenchError::from_display)?);
        }

        let sent =
            self.client.send(&target, Method::POST, headers, body.into(), Duration::from_secs(60));
        match sent.await.map_err(BenchError::from_display)? {
            answer if answer.status < 300 => Ok(answer.body),
            answer => Err(BenchError::new(String::from_utf8_lossy(&answer.body))),
        }
    }
}

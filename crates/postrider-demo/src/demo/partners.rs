//! Three webhook receivers: `prompt` accepts immediately, `shaky` rejects the first few webhooks
//! and then recovers, and `slow` responds slowly.
//!
//! Each webhook is stored in the shop's table before the response is sent. If that fails, the
//! response is 500 and the webhook is retried. A webhook with an invalid signature is never
//! accepted.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use postrider::admin::Admin;
use postrider::webhook::{Client, EndpointSettings, Guard, MasterKeys, Signing, Webhooks};
use postrider_webhook::{Now, VerifyingSecret, verify};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::Instant;
use tokio_postgres::Statement;
use uuid::Uuid;

use super::db::DemoDb;
use super::failure::Failure;
use super::tally::Tally;
use super::view::View;

/// Partners get only this many orders, so the number of webhooks is bounded. Each order change
/// produces two events: one from the shop and one from the watched table.
const ORDERS: i64 = 15;
/// How many webhooks `shaky` rejects. Five failures in a row would suspend its deliveries for
/// minutes, and each 503 would do so for seconds.
const REFUSED: usize = 3;
/// The response time of `slow`, and its concurrency limit.
const SLOW: Duration = Duration::from_millis(300);
const SLOW_CONCURRENCY: i32 = 4;
const BODY_BYTES_MAX: usize = 64 << 10;

/// Configures webhook delivery to localhost. `key` encrypts the endpoint secrets.
pub(super) fn webhooks(key: &str) -> Result<Webhooks, Failure> {
    let guard = Guard::default().allow("127.0.0.1").map_err(Failure::new)?;
    Ok(Webhooks::new(Some(MasterKeys::parse(key)?), Client::new(guard)))
}

/// The running receivers, which stop when this is dropped.
pub(super) struct Partners(JoinHandle<()>);

impl Drop for Partners {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// The request handler shared by all three partners.
struct Receiver {
    client: tokio_postgres::Client,
    insert: Statement,
    secrets: HashMap<&'static str, VerifyingSecret>,
    /// The events that `shaky` rejected, and when.
    refused: Mutex<HashMap<Uuid, Instant>>,
    has_recovered: AtomicBool,
    tally: Arc<Tally>,
    view: View,
}

impl Partners {
    /// Creates the three endpoints and starts serving them.
    pub(super) async fn open(
        db: &DemoDb,
        view: &View,
        tally: &Arc<Tally>,
    ) -> Result<Self, Failure> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let admin = Admin::connect(&db.database("setup"), &db.schema()).await?;
        let endpoints = admin.endpoints(&webhooks(db.master_key())?);

        let mut secrets = HashMap::new();
        for name in ["prompt", "shaky", "slow"] {
            let mut settings = EndpointSettings::new(format!("http://{address}/{name}"), ["**"])?;
            settings.description = name.to_owned();
            settings.subjects = (1..=ORDERS).map(|order| format!("order:{order}")).collect();
            settings.running_max = if name == "slow" { SLOW_CONCURRENCY } else { 1 };
            let created = endpoints.create("", &settings, Signing::Hmac, None).await?;
            let secret = VerifyingSecret::parse(&created.secret);
            secrets.insert(name, secret.map_err(|error| Failure::new(error.to_string()))?);
        }

        let client = db.database("partners").connect().await?;
        let insert = client.prepare(include_str!("sql/webhook_insert.sql")).await?;
        let receiver = Receiver {
            client,
            insert,
            secrets,
            refused: Mutex::default(),
            has_recovered: AtomicBool::new(false),
            tally: Arc::clone(tally),
            view: view.clone(),
        };
        Ok(Self(tokio::spawn(serve(listener, Arc::new(receiver)))))
    }
}

async fn serve(listener: TcpListener, receiver: Arc<Receiver>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            Ok((stream, _)) = listener.accept() => {
                connections.spawn(serve_connection(stream, Arc::clone(&receiver)));
            }
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn serve_connection(stream: TcpStream, receiver: Arc<Receiver>) {
    let service = service_fn(move |request| {
        let receiver = Arc::clone(&receiver);
        async move { Ok::<_, !>(response(receiver.respond(request).await)) }
    });
    // The sender notices a broken connection and retries.
    let _ = hyper::server::conn::http1::Builder::new()
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

impl Receiver {
    async fn respond(&self, request: Request<Incoming>) -> StatusCode {
        let (parts, body) = request.into_parts();
        let name = parts.uri.path().trim_start_matches('/');
        let header = |name| parts.headers.get(name).and_then(|value| value.to_str().ok());
        let id = header("webhook-id").unwrap_or_default();
        let at = header("webhook-timestamp").unwrap_or_default();
        let signatures = header("webhook-signature").unwrap_or_default();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await;
        let (Some(secret), Ok(event), Ok(body)) = (self.secrets.get(name), id.parse(), body) else {
            return StatusCode::BAD_REQUEST;
        };

        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
        let secret = std::slice::from_ref(secret);
        let is_genuine = verify(secret, id, at, signatures, &body.to_bytes(), Now::At(now)).is_ok();
        let status = if !is_genuine {
            StatusCode::UNAUTHORIZED
        } else if name == "shaky" && self.refuses(event) {
            StatusCode::INTERNAL_SERVER_ERROR
        } else {
            StatusCode::OK
        };

        if name == "slow" {
            tokio::time::sleep(SLOW).await;
        }

        let is_accepted = status == StatusCode::OK;
        let row: [&(dyn tokio_postgres::types::ToSql + Sync); 4] =
            [&name, &event, &is_genuine, &is_accepted];
        if self.client.execute(&self.insert, &row).await.is_err() {
            return StatusCode::INTERNAL_SERVER_ERROR;
        }

        let tally = if is_accepted { &self.tally.webhooks } else { &self.tally.refused_webhooks };
        tally.fetch_add(1, Ordering::AcqRel);
        status
    }

    /// Decides whether `shaky` rejects this webhook. It rejects the first few once each, but none
    /// after a kill: the kill has already used an attempt, so the next backoff would be long.
    fn refuses(&self, event: Uuid) -> bool {
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(at) = refused.get(&event) {
            if !self.has_recovered.swap(true, Ordering::AcqRel) {
                let waited = at.elapsed().as_secs_f64();
                self.view.print(&format!(
                    "Partner shaky has recovered: it accepted a webhook that it rejected \
                     {waited:.1} s ago."
                ));
            }
            return false;
        }

        if refused.len() >= REFUSED || self.tally.kills.load(Ordering::Acquire) > 0 {
            return false;
        }

        if refused.is_empty() {
            self.view.print(
                "Partner shaky responds to its first webhooks with 500. Each is retried after at \
                 least 5 s.",
            );
        }
        refused.insert(event, Instant::now());
        true
    }
}

fn response(status: StatusCode) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::new()));
    *response.status_mut() = status;
    response
}

//! `POST /incoming/NAME`: the URL of a source. A request needs a signature, and no token.
//!
//! A success has no body unless a handshake asks for one, because Slack would show it in the chat.
//!
//! A signature covers the whole body, so anybody can make the server take one in. A body therefore
//! arrives in a [`spool`], where a slow sender delays nobody, and only a complete one waits for
//! its [`turn`] to be loaded, verified and recorded.

mod buffer;
mod detached;
mod encoding;
mod spool;
mod turn;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::extract::{Path, State};
use axum::http::header::{ACCEPT_ENCODING, WWW_AUTHENTICATE};
use axum::http::{Extensions, HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use http_body_util::BodyExt as _;
use postrider::admin::{Admin, Incoming, Unread};
use postrider::webhook::RequestBody;
use postrider::webhook::{Reply, RequestOutcome, Webhooks};
use tokio::time::{Instant, timeout};

pub(crate) use self::detached::Detached;
use self::encoding::Encoding;
use self::spool::{SMALL_BYTES_MAX, Spool};
use self::turn::Turn;
use super::Problem;
use super::fleet::Scope;
use super::limits::{Overtime, timeout_problem};

/// The time for reading a small body. Few senders wait longer for the whole exchange.
const BODY_TIME: Duration = Duration::from_secs(10);
/// Each byte that arrives adds to that time, for a rate of 500 kB per second.
const TIME_PER_BYTE: Duration = Duration::from_micros(2);

pub(super) fn router<S>(admin: &Admin, webhooks: &Webhooks) -> Router<S> {
    Router::new()
        .route("/incoming/{name}", post(receive))
        .route("/incoming/{name}/", post(receive))
        .with_state(Arc::new(Receivers {
            main: Incoming::new(admin, webhooks).into(),
            webhooks: webhooks.clone(),
        }))
}

struct Receivers {
    main: Arc<Incoming>,
    webhooks: Webhooks,
}

impl Receivers {
    /// Returns the receiver of the request's database, and its turn if that is a listed one.
    async fn of(&self, request: &Extensions) -> Result<(Arc<Incoming>, impl Send + use<>), Reply> {
        let Some(scope) = request.get::<Scope>().filter(|scope| scope.listed().is_some()) else {
            return Ok((Arc::clone(&self.main), None));
        };
        let (outcome, text) = match scope.incoming(&self.webhooks).await {
            Ok((incoming, turn)) => return Ok((incoming, Some(turn))),
            // Strangers do not learn which databases exist.
            Err(problem) if problem.status() == StatusCode::NOT_FOUND => {
                (RequestOutcome::UnknownSource, "there is no such source")
            }
            Err(_) => (RequestOutcome::Unavailable, ""),
        };
        Err(Reply { outcome, text: text.to_owned() })
    }
}

async fn receive(
    State(receivers): State<Arc<Receivers>>,
    Path(name): Path<String>,
    extensions: Extensions,
    headers: HeaderMap,
    body: Body,
) -> Response {
    // The request may wait long behind large bodies. That is better than a timeout, because its
    // sender may never repeat it.
    if let Some(overtime) = extensions.get::<Overtime>() {
        overtime.ask(timed_out);
    }

    let request = Request { receivers, name, extensions, headers };
    Box::pin(request.handle(body)).await.map_or_else(respond, respond)
}

/// A request without its body. It takes a turn in a listed database only while it queries it.
struct Request {
    receivers: Arc<Receivers>,
    name: String,
    extensions: Extensions,
    headers: HeaderMap,
}

impl Request {
    async fn handle(self, body: Body) -> Result<Reply, Reply> {
        let announced = body.size_hint().lower().try_into().unwrap_or(usize::MAX);
        let mut limit = self.body_limit(announced).await?;
        let encoding = Encoding::of(&self.headers);
        let spool = self.read(body, &mut limit).await?;

        // A large body is recorded in a task that outlives the connection, because GitHub hangs up
        // after ten seconds and does not send the request again.
        let is_large = spool.len() > SMALL_BYTES_MAX;
        let detached = self.extensions.get::<Detached>().filter(|_| is_large);
        let entry = detached.and_then(|detached| detached.enter(self.source_in_fleet()));
        let recorded = self.record(spool, encoding, limit);
        let Some(entry) = entry else { return recorded.await };

        let task = tokio::spawn(async move {
            let _entry = entry;
            recorded.await
        });
        task.await.unwrap_or_else(|_| Err(unavailable()))
    }

    /// Returns the source's name, after that of its database if that is a listed one.
    fn source_in_fleet(&self) -> String {
        match Scope::listed_in(&self.extensions) {
            Some(database) => format!("{database}:{}", self.name),
            None => self.name.clone(),
        }
    }

    async fn read(&self, mut body: Body, limit: &mut usize) -> Result<Spool, Reply> {
        let mut spool = Spool::new();
        // Only the time spent waiting for the sender counts.
        let mut time_left = BODY_TIME;
        loop {
            let asked_at = Instant::now();
            let chunk = match timeout(time_left, body.frame()).await {
                Ok(None) => return Ok(spool),
                Ok(Some(Ok(frame))) => frame.into_data().unwrap_or_default(),
                Ok(Some(Err(_))) | Err(_) => return Err(self.refuse(Unread::Incomplete).await),
            };
            let earned = TIME_PER_BYTE * u32::try_from(chunk.len()).unwrap_or(u32::MAX);
            time_left = (time_left + earned).saturating_sub(asked_at.elapsed());

            let length = spool.len() + chunk.len();
            if length > *limit {
                *limit = self.body_limit(length).await?;
            }
            if let Err(error) = spool.push(chunk).await {
                return Err(self.lose(&error).await);
            }
        }
    }

    async fn record(
        self,
        spool: Spool,
        encoding: Encoding,
        mut limit: usize,
    ) -> Result<Reply, Reply> {
        // The size of a compressed body is known only once it is decoded. So each pass decodes up
        // to the size of its turn, and a body that is larger takes a larger turn in the next.
        let mut length = spool.len();
        let spool = Arc::new(spool);
        let scope = self.extensions.get::<Scope>();
        let mut large_turn_in_database = None;

        let body = loop {
            // The database's turn is taken before that of the process, so that requests which wait
            // for a busy database do not use up the turns of the process.
            if let Some(scope) = scope
                && length > SMALL_BYTES_MAX
                && large_turn_in_database.is_none()
            {
                large_turn_in_database = scope.large_body_turn().await;
            }

            let turn = Turn::take(length, encoding).await;
            let bytes_max = turn.bytes_max().min(limit);
            match turn.load(Arc::clone(&spool), encoding, bytes_max).await {
                Ok(Some(body)) => break body,
                Ok(None) => length = bytes_max + 1,
                Err(error) => return Err(self.lose(&error).await),
            }
            if length > limit {
                limit = self.body_limit(length).await?;
            }
        };
        drop(spool);

        if encoding == Encoding::Unknown && matches!(body, RequestBody::Undecodable(_)) {
            return Err(self.refuse(Unread::UnsupportedEncoding).await);
        }

        let (incoming, _turn) = self.receivers.of(&self.extensions).await?;
        Ok(incoming.receive(&self.name, &self.headers, &body).await)
    }

    /// Returns the source's body limit, or a refusal if `length` is over it. A caller asks again
    /// before it refuses a body, because the limit may have been raised just now.
    async fn body_limit(&self, length: usize) -> Result<usize, Reply> {
        let (incoming, _turn) = self.receivers.of(&self.extensions).await?;
        incoming.body_limit(&self.name, &self.headers, length).await
    }

    async fn refuse(&self, why: Unread) -> Reply {
        match self.receivers.of(&self.extensions).await {
            Ok((incoming, _turn)) => incoming.unread(&self.name, &self.headers, why),
            Err(reply) => reply,
        }
    }

    async fn lose(&self, error: &std::io::Error) -> Reply {
        tracing::error!(source = self.name, %error, "could not read a body's temporary file");
        self.refuse(Unread::Lost).await
    }
}

/// The header that tells a sender how its request has ended.
const OUTCOME_HEADER: &str = "postrider-outcome";

fn unavailable() -> Reply {
    Reply { outcome: RequestOutcome::Unavailable, text: String::new() }
}

/// Answers a request whose overtime has run out.
pub(super) fn timed_out() -> Response {
    let outcome = [(OUTCOME_HEADER, RequestOutcome::Unavailable.as_str())];
    (outcome, timeout_problem().retry_after(5)).into_response()
}

fn respond(Reply { outcome, text }: Reply) -> Response {
    let status = StatusCode::from_u16(outcome.status()).unwrap_or(StatusCode::SERVICE_UNAVAILABLE);
    let problem = |detail: &str| Problem::new(status, outcome.as_str(), detail);

    let mut response = match outcome {
        _ if status.is_success() => text.into_response(),
        // The reason is left out, because it may name a master key.
        RequestOutcome::Unavailable => problem("try again later").retry_after(5).into_response(),
        RequestOutcome::OverRate | RequestOutcome::Backpressure => {
            problem(&text).retry_after(5).into_response()
        }
        RequestOutcome::UnsupportedEncoding => {
            ([(ACCEPT_ENCODING, "gzip, deflate")], problem(&text)).into_response()
        }
        _ => problem(&text).into_response(),
    };

    response.headers_mut().remove(WWW_AUTHENTICATE);
    ([(OUTCOME_HEADER, outcome.as_str())], response).into_response()
}

//! `POST /incoming/NAME`: the URL of a source. A request needs a signature, and no token.
//!
//! A success has no body unless a handshake asks for one, because Slack would show it in the chat.

use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody as _, to_bytes};
use axum::extract::{Path, State};
use axum::http::header::WWW_AUTHENTICATE;
use axum::http::{Extensions, HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use http_body_util::LengthLimitError;
use postrider::admin::{Admin, Incoming};
use postrider::webhook::{Reply, RequestOutcome, Webhooks};

use super::Problem;
use super::fleet::Scope;

/// The timeout for reading a body. Few senders wait longer for the whole exchange.
const BODY_TIME_MAX: Duration = Duration::from_secs(10);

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
    request: Extensions,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let length = body.size_hint().lower().try_into().unwrap_or(usize::MAX);
    let reply = async {
        let (incoming, turn) = receivers.of(&request).await?;
        let limit = incoming.body_limit(&name, &headers, length).await?;
        // A slow sender must not hold up others.
        drop(turn);
        let body = tokio::time::timeout(BODY_TIME_MAX, to_bytes(body, limit)).await;
        let (incoming, _turn) = receivers.of(&request).await?;
        Ok::<_, Reply>(match body {
            Ok(Ok(body)) => incoming.receive(&name, &headers, &body).await,
            Ok(Err(error)) => incoming.unread(&name, &headers, is_too_long(&error)).await,
            Err(_) => incoming.unread(&name, &headers, false).await,
        })
    };
    reply.await.map_or_else(respond, respond)
}

fn is_too_long(error: &axum::Error) -> bool {
    error.source().is_some_and(<dyn std::error::Error>::is::<LengthLimitError>)
}

fn respond(Reply { outcome, text }: Reply) -> Response {
    let status = StatusCode::from_u16(outcome.status()).unwrap_or(StatusCode::SERVICE_UNAVAILABLE);
    let problem = |detail: &str| Problem::new(status, outcome.as_str(), detail);
    let mut response = match outcome {
        _ if status.is_success() => text.into_response(),
        // The reason may name a master key.
        RequestOutcome::Unavailable => problem("try again later").retry_after(5).into_response(),
        RequestOutcome::OverRate | RequestOutcome::Backpressure => {
            problem(&text).retry_after(5).into_response()
        }
        _ => problem(&text).into_response(),
    };
    response.headers_mut().remove(WWW_AUTHENTICATE);
    ([("postrider-outcome", outcome.as_str())], response).into_response()
}

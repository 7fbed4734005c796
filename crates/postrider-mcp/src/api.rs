//! Requests to the API, and failures in its format.

use axum::body::{Body, to_bytes};
use axum::http::header::RETRY_AFTER;
use axum::http::{Method, Request, StatusCode};
use postrider_http::Delegate;
use rmcp::model::JsonObject;
use serde_json::Value;

/// A request to the API.
#[derive(Debug, Clone)]
pub(crate) struct Call {
    pub(crate) method: Method,
    /// The path and the query.
    pub(crate) target: String,
    pub(crate) body: JsonObject,
    pub(crate) idempotency_key: Option<String>,
}

impl Call {
    pub(crate) fn get(target: String) -> Self {
        Self { method: Method::GET, target, body: JsonObject::new(), idempotency_key: None }
    }

    /// Performs the request and returns the response as text, so that numbers keep their digits.
    pub(crate) async fn send(self, caller: &Delegate) -> Result<String, Failure> {
        let mut request = Request::builder().method(self.method).uri(self.target);
        if let Some(key) = self.idempotency_key {
            request = request.header("idempotency-key", key.into_bytes());
        }

        let request = request.body(Body::from(Value::from(self.body).to_string()));
        let request = request.map_err(|_| Failure::invalid("arguments", "are too long"))?;

        let (response, body) = Box::pin(caller.call(request)).await.into_parts();
        // The response is already in memory.
        let body = to_bytes(body, usize::MAX).await.map_err(|_| Failure::unreadable())?;
        if response.status.is_success() {
            return String::from_utf8(body.into()).map_err(|_| Failure::unreadable());
        }

        let failure = serde_json::from_slice(&body).map(Failure).unwrap_or_else(|_| {
            Failure::new(StatusCode::NOT_FOUND, "not_found", "nothing has this id or name")
        });
        let wait = response.headers.get(RETRY_AFTER).and_then(|seconds| seconds.to_str().ok());
        Err(match wait {
            Some(seconds) if !failure.0.contains_key("hint") => {
                failure.hint(&format!("try again in {seconds} s"))
            }
            _ => failure,
        })
    }

    /// Performs the request and returns the named fields of the response. The others are not
    /// parsed: a payload may be large, or have numbers and nesting that a [`Value`] cannot.
    pub(crate) async fn read(self, caller: &Delegate, fields: &[&str]) -> Result<Value, Failure> {
        let text = self.send(caller).await?;
        let all = crate::shorten::members(&text).ok_or_else(Failure::unreadable)?;
        let mut named = JsonObject::new();

        for (name, json) in all.into_iter().filter(|(name, _)| fields.contains(&name.as_str())) {
            let value = serde_json::from_str(json.get()).map_err(|_| Failure::unreadable())?;
            named.insert(name, value);
        }
        Ok(named.into())
    }
}

/// Percent-encodes a path segment or a query value.
pub(crate) fn encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>().replace('+', "%20")
}

/// The reason that a tool did nothing or failed, as a problem document of the API.
#[derive(Debug)]
pub(crate) struct Failure(JsonObject);

impl Failure {
    pub(crate) fn new(status: StatusCode, code: &str, detail: &str) -> Self {
        let mut problem = JsonObject::new();
        problem.insert("status".into(), status.as_u16().into());
        Self(problem).with("type", &format!("urn:postrider:{code}")).with("detail", detail)
    }

    pub(crate) fn invalid(argument: &str, problem: &str) -> Self {
        let detail = format!("{argument}: {problem}");
        Self::new(StatusCode::BAD_REQUEST, "invalid", &detail).with("field", argument)
    }

    pub(crate) fn conflict(detail: &str) -> Self {
        Self::new(StatusCode::CONFLICT, "conflict", detail)
    }

    pub(crate) fn unreadable() -> Self {
        let detail = "the response of the API could not be read; please report it";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "bug", detail)
    }

    pub(crate) fn hint(self, hint: &str) -> Self {
        self.with("hint", hint)
    }

    fn with(mut self, field: &str, text: &str) -> Self {
        self.0.insert(field.to_owned(), text.into());
        self
    }

    pub(crate) fn json(self) -> String {
        Value::from(self.0).to_string()
    }
}

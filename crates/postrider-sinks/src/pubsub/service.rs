//! The requests to Pub/Sub, and the meaning of its errors.

use bytes::Bytes;
use http::{HeaderValue, Method, Request, header};
use postrider_core::cloudevents::{Envelope, SOURCE_SETTING};
use postrider_core::{Invalid, Outgoing, Settings};
use reqsign_google::Token;
use serde_json::{Value, json};

use super::credentials::Source;
use super::topic::Topic;
use super::{ORDERING_KEY, TOPIC, message};
use crate::cloud::{Cause, Endpoint, Failure, Packing, Prepared, Rules, Service, blames_size};
use crate::login::{Found, Login, first_line};

const TITLE: &str = "Pub/Sub";
const DEFAULT_ENDPOINT: &str = "https://pubsub.googleapis.com";
/// The variable with which `gcloud` replaces the endpoint.
const ENDPOINT_VARIABLE: &str = "CLOUDSDK_API_ENDPOINT_OVERRIDES_PUBSUB";
/// The variable with which Google's client libraries use an emulator, as `host:port`.
const EMULATOR_VARIABLE: &str = "PUBSUB_EMULATOR_HOST";
/// The permission that publishing needs.
const PUBLISH: &str = "pubsub.topics.publish";
/// The maximum number of messages per request.
const MESSAGES_MAX: usize = 1000;
/// The size to which requests are filled. Pub/Sub allows ten times as much, but takes 1 MB per
/// second and ordering key.
const REQUEST_BYTES_MAX: usize = 1_000_000;
/// The status that the emulator gives for permissions, which it does not have.
const UNIMPLEMENTED: &str = "UNIMPLEMENTED";

/// Publishes to the topics of one subscription.
pub(super) struct PubSub {
    topic: Topic,
    endpoint: Endpoint,
    envelope: Envelope,
    is_ordered: bool,
    /// `None` for an endpoint that gets no credentials, such as an emulator.
    source: Option<Source>,
    login: Login<Token>,
}

impl PubSub {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let topic = Topic::parse(settings.text(TOPIC.name))?;
        let settings = &mut settings.clone();
        let emulator = std::env::var(EMULATOR_VARIABLE).unwrap_or_default();
        if !emulator.is_empty() && settings.text("url").is_empty() {
            settings.set("url", format!("http://{}", emulator.trim_start_matches("http://")));
        }

        let default = Some(DEFAULT_ENDPOINT.to_owned());
        let endpoint = Endpoint::of(settings, &[ENDPOINT_VARIABLE], default, is_official)?;

        if settings.text(SOURCE_SETTING.name).len() > message::VALUE_BYTES_MAX {
            let problem = format!("is longer than {} bytes", message::VALUE_BYTES_MAX);
            return Err(Invalid::new(SOURCE_SETTING.name, problem));
        }

        let source = Some(Source::of(settings)?);
        Ok(Self {
            topic,
            envelope: Envelope::of(settings)?,
            is_ordered: settings.flag(ORDERING_KEY.name),
            source: source.filter(|source| endpoint.is_trusted || matches!(source, Source::Key(_))),
            endpoint,
            login: Login::new(),
        })
    }

    /// Calls a method of the topic `id`, or without a body reads the topic.
    async fn call(
        &self,
        found: Option<&Found<Token>>,
        id: &str,
        method: Option<(&str, String)>,
    ) -> Result<Value, Failure> {
        let url = format!("{}{}", self.endpoint, self.topic.path(id));
        let (verb, url, body) = match method {
            Some((method, body)) => (Method::POST, format!("{url}:{method}"), body),
            None => (Method::GET, url, String::new()),
        };

        let mut request = Request::builder()
            .method(verb)
            .uri(url)
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(Found { credential, source }) = found {
            let invalid = |_| Failure::new(Cause::Login, format!("{source} gave an invalid token"));
            let value = HeaderValue::try_from(format!("Bearer {}", credential.access_token()));
            request = request.header(header::AUTHORIZATION, value.map_err(invalid)?);
        }

        let request = request.body(Bytes::from(body));
        let request = request.map_err(|error| Failure::new(Cause::Other, error.to_string()))?;

        let response = self.endpoint.send(request).await?;
        let status = response.status().as_u16();
        match serde_json::from_slice::<Value>(response.body()) {
            Ok(json) if status == 200 && json.is_object() => Ok(json),
            Ok(json) if json["error"]["status"].is_string() => {
                Err(refusal(&json["error"], id, found))
            }
            _ => Err(Failure::foreign(TITLE, &self.endpoint, status)),
        }
    }

    /// Returns whether the credentials may publish to the topic `id`.
    async fn may_publish(&self, found: Option<&Found<Token>>, id: &str) -> Result<bool, Failure> {
        let asked = json!({ "permissions": [PUBLISH] }).to_string();
        match self.call(found, id, Some(("testIamPermissions", asked))).await {
            Ok(granted) => Ok(granted["permissions"][0] == PUBLISH),
            Err(failure) if failure.text.contains(UNIMPLEMENTED) => {
                self.call(found, id, None).await.map(|topic| topic["name"].is_string())
            }
            Err(failure) => Err(failure),
        }
    }
}

impl Service for PubSub {
    type Credentials = Option<Found<Token>>;
    type Message = String;

    fn rules(&self) -> Rules {
        Rules {
            messages_max: MESSAGES_MAX,
            bytes_max: REQUEST_BYTES_MAX,
            packing: if self.is_ordered { Packing::SameKey } else { Packing::Mixed },
            has_one_destination: self.topic.is_fixed(),
        }
    }

    fn prepare(&self, outgoing: &Outgoing) -> Result<Prepared<String>, String> {
        let destination = self.topic.id_for(&outgoing.event)?;
        let message = message::of(outgoing, &self.envelope, self.is_ordered)?;
        Ok(Prepared { destination, bytes: message.len(), message })
    }

    async fn credentials(&self) -> Result<Self::Credentials, String> {
        let Some(source) = &self.source else { return Ok(None) };
        self.login.get(Box::pin(source.load(self.login.context()))).await.map(Some)
    }

    fn forget_credentials(&self) {
        self.login.forget();
    }

    async fn send(
        &self,
        found: &Self::Credentials,
        id: &str,
        messages: &[&String],
    ) -> Result<Vec<Result<(), Failure>>, Failure> {
        let texts: Vec<&str> = messages.iter().map(|message| message.as_str()).collect();
        let body = format!(r#"{{"messages":[{}]}}"#, texts.join(","));
        let published = self.call(found.as_ref(), id, Some(("publish", body))).await?;

        let is_id = |id: &Value| id.as_str().is_some_and(|id| !id.trim().is_empty());
        match published["messageIds"].as_array() {
            Some(ids) if ids.len() == messages.len() && ids.iter().all(is_id) => {
                Ok(vec![Ok(()); ids.len()])
            }
            _ => Err(Failure::foreign(TITLE, &self.endpoint, 200)),
        }
    }

    fn unchecked(&self) -> Option<&'static str> {
        let of_template = "whether the topics exist, and whether the login may publish to them";
        (!self.topic.is_fixed()).then_some(of_template)
    }

    async fn check(&self, found: &Self::Credentials) -> Result<String, Failure> {
        let id = self.topic.sample();
        let found = found.as_ref();
        let accepts = format!("{TITLE} at {} accepts {}", self.endpoint, caller(found));
        match (self.may_publish(found, &id).await, self.topic.is_fixed()) {
            (Ok(true), true) => Ok(format!("{accepts} for the topic `{id}`")),
            (Ok(false), true) => {
                let text = format!(
                    "the topic `{id}` does not exist, or {} may not publish to it; grant \
                     roles/pubsub.publisher",
                    caller(found)
                );
                Err(Failure::new(Cause::Denied, text))
            }
            // The topic depends on the event, so only the login can be checked.
            (Ok(_) | Err(Failure { cause: Cause::Missing, .. }), false) => Ok(accepts),
            (Err(failure), _) => Err(failure),
        }
    }
}

/// Returns whether Pub/Sub runs at `host`: globally, or in one location or region.
fn is_official(host: &str) -> bool {
    let Some(name) = host.strip_suffix(".googleapis.com") else { return false };
    match name.split('.').collect::<Vec<_>>()[..] {
        ["pubsub"] | ["pubsub", _, "rep"] => true,
        [label] => label.ends_with("-pubsub"),
        _ => false,
    }
}

fn caller(found: Option<&Found<Token>>) -> String {
    match found {
        Some(found) => format!("the credentials from {}", found.source),
        None => "requests without credentials".to_owned(),
    }
}

/// Classifies and explains an error about the topic `id`.
fn refusal(error: &Value, id: &str, found: Option<&Found<Token>>) -> Failure {
    let status = error["status"].as_str().unwrap_or_default();
    let mut said = format!("{status}: {}", error["message"].as_str().unwrap_or_default());
    if let Some(found) = found {
        said = said.replace(found.credential.access_token(), postrider_core::settings::HIDDEN);
    }

    let said = first_line(&said);
    let caller = caller(found);

    let (cause, text) = match status {
        "UNAUTHENTICATED" | "PERMISSION_DENIED" if found.is_none() => (
            Cause::Login,
            format!(
                "{TITLE} needs a login ({said}), but this `url` does not get the machine's \
                 credentials; set `credentials`, or replace `url` with {ENDPOINT_VARIABLE} on the \
                 machine that sends"
            ),
        ),
        "UNAUTHENTICATED" => {
            (Cause::Login, format!("{TITLE} refused the login ({said}); check {caller}"))
        }
        // A precondition is a usable encryption key, or an allowed region.
        "PERMISSION_DENIED" | "FAILED_PRECONDITION" => (
            Cause::Denied,
            format!(
                "{caller} cannot use the topic `{id}` ({said}); check for \
                 roles/pubsub.publisher, and the topic's encryption key and storage policy"
            ),
        ),
        "NOT_FOUND" => (Cause::Missing, format!("the topic `{id}` does not exist ({said})")),
        "INVALID_ARGUMENT" => {
            let cause = if blames_size(&said) { Cause::Permanent } else { Cause::Other };
            (cause, format!("the topic `{id}` refused the message ({said})"))
        }
        _ => (Cause::Outage, format!("{TITLE} is unavailable or throttling ({said})")),
    };
    Failure::new(cause, text)
}

//! What Amazon SQS and SNS share: everything except the encoding of requests and responses.
//!
//! The ARN of the queue or topic gives the region and the default endpoint. A name that ends in
//! `.fifo` gets a message group and a deduplication id with each message.

mod arn;
mod config;
mod errors;
mod message;

use std::marker::PhantomData;
use std::sync::Arc;

use bytes::Bytes;
use postrider_core::cloudevents::{Envelope, FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Invalid, Outgoing, Setting, SettingKind, Settings, SinkType};
use reqsign_aws_v4::{Credential, RequestSigner};
use reqsign_core::SignRequest as _;
use serde::Deserialize;

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use crate::cloud::{self, Batches, Cause, Endpoint, Failure, Packing, Prepared, Rules, Service};
use crate::login::aws::{ACCESS_KEY_ID, ACCESS_KEY_SECRET, PROFILE, Source};
use crate::login::{Found, Login, sha256_hex};
pub(crate) use arn::Arn;
use errors::Refusal;
pub(crate) use message::Message;

/// The maximum number of events per batch. On a FIFO destination, those with the same key are sent
/// one after another, which must fit into an attempt.
const BATCH_MAX: usize = 100;
/// The maximum number of messages per request.
const ENTRIES_MAX: usize = 10;

const URL: Setting = Setting::optional(
    "url",
    SettingKind::Url(cloud::SCHEMES),
    "The endpoint, if not the region's own, such as http://localhost:5000 for an emulator.",
);

/// What differs between SQS and SNS.
pub(crate) trait Api: Send + Sync + 'static {
    /// The name of the sink, and of the service in ARNs, host names and signatures.
    const SERVICE: &str;
    /// The name of the service in messages.
    const TITLE: &str;
    /// The setting that has the ARN. Its name is the word for a destination.
    const DESTINATION: Setting;
    /// The maximum length of a destination's name.
    const NAME_BYTES_MAX: usize;
    /// The total size of messages that a request can contain by default.
    const REQUEST_BYTES_MAX: usize;
    /// The environment variable that replaces the default endpoint.
    const ENDPOINT_VARIABLE: &str;
    /// The permission that a check needs.
    const CHECK_PERMISSION: &str;

    /// Builds the request that sends messages. The id of each entry is its index.
    fn send(target: &Target<'_>, messages: &[&Message]) -> Call;

    /// Reads the response to [`Api::send`].
    fn results(body: &[u8]) -> Option<Results>;

    /// Builds the request that reads the destination's attributes.
    fn describe(target: &Target<'_>) -> Call;

    /// Returns whether `body` is a response to [`Api::describe`].
    fn is_description(body: &[u8]) -> bool;
}

/// One queue or topic.
pub(crate) struct Target<'a> {
    #[cfg_attr(not(feature = "sqs"), expect(dead_code, reason = "only a queue has a URL"))]
    pub(crate) endpoint: &'a Endpoint,
    pub(crate) arn: &'a Arn,
    pub(crate) name: &'a str,
}

/// A request that is not yet signed.
pub(crate) struct Call {
    pub(crate) headers: Vec<(&'static str, &'static str)>,
    pub(crate) body: String,
}

/// The results of the entries of a request.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Results {
    #[serde(default)]
    pub(crate) successful: Vec<Entry>,
    #[serde(default)]
    pub(crate) failed: Vec<Entry>,
}

/// The result of one entry. A successful one has only `id` and `message_id`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(crate) struct Entry {
    id: String,
    message_id: Option<String>,
    code: String,
    message: Option<String>,
    sender_fault: bool,
}

impl Results {
    /// Returns whether the service has given the entry `id` a message id.
    fn has_message_id(&self, id: &str) -> bool {
        let entries = self.successful.iter().filter(|entry| entry.id == id);
        entries.flat_map(|entry| &entry.message_id).any(|given| !given.trim().is_empty())
    }
}

/// Describes the sink for a service.
pub(crate) fn sink_type<A: Api>(summary: &'static str) -> SinkType {
    let login = [ACCESS_KEY_ID, ACCESS_KEY_SECRET, PROFILE];
    let settings = [A::DESTINATION, FORMAT_SETTING, SOURCE_SETTING].into_iter().chain(login);
    let settings = settings.chain([URL, CA_FILE, CA_FILE_ONLY]).collect();
    SinkType::new(cloud::kind(A::SERVICE), summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Batches(Aws::<A>::open(settings)?)))
    })
}

struct Aws<A> {
    arn: Arn,
    endpoint: Endpoint,
    envelope: Envelope,
    source: Source,
    login: Login<Credential>,
    api: PhantomData<A>,
}

impl<A: Api> Aws<A> {
    fn open(settings: &Settings) -> Result<Self, Invalid> {
        let arn = Arn::parse::<A>(settings.text(A::DESTINATION.name))?;
        let variables = [A::ENDPOINT_VARIABLE, "AWS_ENDPOINT_URL"];
        let default = config::endpoint(&arn, settings.text(PROFILE.name));
        let endpoint = Endpoint::of(settings, &variables, default, |host| arn.is_served_by(host))?;

        let source = Source::of(settings)?;
        if !endpoint.is_trusted && !matches!(source, Source::Keys(_)) {
            let problem = format!(
                "is not an https endpoint of {} in {}, so it does not get the machine's \
                 credentials; set `access_key_id` and `access_key_secret`, or replace `url` with \
                 {} on the machine that sends",
                A::TITLE,
                arn.region,
                A::ENDPOINT_VARIABLE
            );
            return Err(Invalid::new("url", problem));
        }

        let envelope = Envelope::of(settings)?;
        Ok(Self { arn, endpoint, envelope, source, login: Login::new(), api: PhantomData })
    }

    fn target<'a>(&'a self, name: &'a str) -> Target<'a> {
        Target { endpoint: &self.endpoint, arn: &self.arn, name }
    }

    /// Signs and sends a request about the destination `name`, and returns the body of a success.
    async fn call(
        &self,
        found: &Found<Credential>,
        name: &str,
        call: Call,
    ) -> Result<Bytes, Failure> {
        let unsigned = |error: String| {
            let source = found.source;
            let text = format!("cannot sign with the credentials from {source}: {error}");
            Failure::new(Cause::Login, text)
        };

        // Without this header the signature would not cover the body, which only S3 allows.
        let mut request = http::Request::post(format!("{}/", self.endpoint))
            .header("x-amz-content-sha256", sha256_hex(call.body.as_bytes()));
        for (name, value) in call.headers {
            request = request.header(name, value);
        }
        let request = request.body(Bytes::from(call.body));
        let (mut head, body) = request.map_err(|error| unsigned(error.to_string()))?.into_parts();

        RequestSigner::new(A::SERVICE, &self.arn.region)
            .sign_request(self.login.context(), &mut head, Some(&found.credential), None)
            .await
            .map_err(|error| unsigned(error.to_string()))?;

        let response = self.endpoint.send(http::Request::from_parts(head, body)).await?;
        let status = response.status().as_u16();
        if status == 200 {
            return Ok(response.into_body());
        }
        Err(match Refusal::read(status, response.body()) {
            Some(refusal) => refusal.failure::<A>(name, found),
            None => Failure::foreign(A::TITLE, &self.endpoint, status),
        })
    }
}

impl<A: Api> Service for Aws<A> {
    type Credentials = Found<Credential>;
    type Message = Message;

    fn rules(&self) -> Rules {
        Rules {
            messages_max: ENTRIES_MAX,
            bytes_max: A::REQUEST_BYTES_MAX,
            packing: if self.arn.is_fifo { Packing::DistinctKeys } else { Packing::Mixed },
            has_one_destination: self.arn.is_fixed(),
        }
    }

    fn prepare(&self, outgoing: &Outgoing) -> Result<Prepared<Message>, String> {
        let destination = self.arn.name_for::<A>(&outgoing.event)?;
        let message = Message::of(outgoing, &self.envelope, self.arn.is_fifo)?;
        Ok(Prepared { destination, bytes: message.bytes(), message })
    }

    async fn credentials(&self) -> Result<Found<Credential>, String> {
        self.login.get(Box::pin(self.source.load(self.login.context(), &self.arn.region))).await
    }

    fn forget_credentials(&self) {
        self.login.forget();
    }

    async fn send(
        &self,
        found: &Found<Credential>,
        name: &str,
        messages: &[&Message],
    ) -> Result<Vec<Result<(), Failure>>, Failure> {
        let body = self.call(found, name, A::send(&self.target(name), messages)).await?;
        let results = A::results(&body)
            .filter(|results| !results.successful.is_empty() || !results.failed.is_empty())
            .ok_or_else(|| Failure::foreign(A::TITLE, &self.endpoint, 200))?;

        let result = |index: usize| {
            let id = index.to_string();
            match results.failed.iter().find(|entry| entry.id == id) {
                Some(entry) => Err(Refusal::of(entry).failure::<A>(name, found)),
                None if results.has_message_id(&id) => Ok(()),
                None => {
                    let text =
                        format!("{} gave the message no id, so it may not have it", A::TITLE);
                    Err(Failure::new(Cause::Other, text))
                }
            }
        };
        Ok((0..messages.len()).map(result).collect())
    }

    fn unchecked(&self) -> Option<&'static str> {
        Some(if self.arn.is_fixed() {
            "whether the credentials may send to it"
        } else {
            "whether the destinations exist, and whether the credentials may send to them"
        })
    }

    async fn check(&self, found: &Found<Credential>) -> Result<String, Failure> {
        let name = self.arn.sample();
        let noun = A::DESTINATION.name;
        let source = found.source;
        let service = format!("{} at {}", A::TITLE, self.endpoint);
        let accepts = format!("{service} accepts the credentials from {source}");

        let described = self.call(found, &name, A::describe(&self.target(&name))).await;
        match (described, self.arn.is_fixed()) {
            (Ok(body), _) if !A::is_description(&body) => {
                Err(Failure::foreign(A::TITLE, &self.endpoint, 200))
            }
            (Ok(_), true) => Ok(format!("{accepts} and has the {noun} `{name}`")),
            // The name depends on the event, so only the login can be checked.
            (Ok(_) | Err(Failure { cause: Cause::Missing | Cause::Denied, .. }), false) => {
                Ok(accepts)
            }
            (Err(Failure { cause: Cause::Denied, text }), true) => {
                let text = format!("{text}; a check needs {}, unlike sending", A::CHECK_PERMISSION);
                Err(Failure::new(Cause::Denied, text))
            }
            (Err(failure), _) => Err(failure),
        }
    }
}

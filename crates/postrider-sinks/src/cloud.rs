//! What the sinks for cloud services share. Each sends batches of messages in HTTP requests.
//!
//! A [`Service`] builds the messages and makes the requests. [`Batches`] decides which messages
//! share a request, and turns each [`Failure`] into the results of its events.

mod batches;
mod endpoint;
mod plan;

use postrider_core::{Outgoing, SinkKind};

pub(crate) use batches::Batches;
pub(crate) use endpoint::{Endpoint, SCHEMES};
pub(crate) use plan::{Packing, Rules};

/// A cloud service that takes messages.
pub(crate) trait Service: Send + Sync + 'static {
    /// What authorizes a request.
    type Credentials: Send + Sync;
    /// A message in the service's terms.
    type Message: Send + Sync;

    /// Returns the limits of a request.
    fn rules(&self) -> Rules;

    /// Builds an event's message, or explains why it can never be sent.
    fn prepare(&self, outgoing: &Outgoing) -> Result<Prepared<Self::Message>, String>;

    /// Returns credentials that last for a batch.
    fn credentials(&self) -> impl Future<Output = Result<Self::Credentials, String>> + Send;

    /// Drops the cached credentials, because the service refused them.
    fn forget_credentials(&self);

    /// Sends messages to one destination in one request, and returns a result for each.
    fn send(
        &self,
        credentials: &Self::Credentials,
        destination: &str,
        messages: &[&Self::Message],
    ) -> impl Future<Output = Result<Vec<Result<(), Failure>>, Failure>> + Send;

    /// Returns what sending needs, but a check cannot see.
    fn unchecked(&self) -> Option<&'static str>;

    /// Describes the destination without sending anything.
    fn check(
        &self,
        credentials: &Self::Credentials,
    ) -> impl Future<Output = Result<String, Failure>> + Send;
}

/// A message that is ready to be sent.
pub(crate) struct Prepared<M> {
    /// The name of the queue or topic.
    pub(crate) destination: String,
    /// The size that counts against the limit of a request.
    pub(crate) bytes: usize,
    pub(crate) message: M,
}

/// Why a request, or one message in it, was not accepted.
#[derive(Debug, Clone)]
pub(crate) struct Failure {
    pub(crate) cause: Cause,
    pub(crate) text: String,
}

/// The kinds of failure, which differ in what happens to the events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The service is unreachable, failing or throttling.
    Outage,
    /// The service does not accept the credentials.
    Login,
    /// The credentials are valid, but may not be used for this destination.
    Denied,
    /// The destination does not exist.
    Missing,
    /// The destination will never accept the message.
    Permanent,
    /// The message was refused for another reason.
    Other,
}

impl Failure {
    pub(crate) fn new(cause: Cause, text: impl Into<String>) -> Self {
        Self { cause, text: text.into() }
    }

    /// Describes a response that is not in the service's format, such as a gateway's error page.
    pub(crate) fn foreign(service: &str, endpoint: &Endpoint, status: u16) -> Self {
        if status == 413 {
            return Self::new(Cause::Permanent, format!("the message is too large for {endpoint}"));
        }
        let text = format!(
            "{endpoint} answered with status {status}, but not as {service} does; if this lasts, \
             check `url` and any gateway in between"
        );
        Self::new(if matches!(status, 401 | 403) { Cause::Login } else { Cause::Outage }, text)
    }
}

/// Returns whether a service's error message blames the size. No service has a code for that.
pub(crate) fn blames_size(message: &str) -> bool {
    let phrases = ["must be shorter than", "too long", "too large", "size exceeds"];
    phrases.iter().any(|phrase| message.contains(phrase))
}

/// Registers the name of a cloud sink. It is stored like that of a custom sink, which programs
/// that do not know it leave alone.
pub(crate) fn kind(name: &str) -> SinkKind {
    SinkKind::custom(name).expect("the name is valid, and the registry holds 100,000")
}

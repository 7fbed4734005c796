//! Webhooks: endpoints of tenants, and signed requests to them.
//!
//! What it is: one subscription stands for all endpoints. Its job for an event is expanded into one
//! delivery for each endpoint that wants the event, and each delivery is a job in the lane
//! of its endpoint. This module builds, sends and judges the requests, without a database; the
//! engine runs the jobs. The command line, the API and the panel use [`Endpoints`].
//!
//! How it fails: a receiver that fails costs nobody else anything: it is held, warned about and in
//! the end disabled (`health`). Invariants: every request goes through the one guarded client;
//! secrets are sealed at rest; a delivery keeps the id of its event through all attempts.

pub(crate) mod alerts;
mod change;
mod consent;
mod endpoint;
pub(crate) mod health;
mod message;
pub(crate) mod policy;
mod send;
pub(crate) mod verdict;

use std::time::Duration;

pub use endpoint::{BodyFormat, Endpoint, EndpointSettings, EndpointState, Signing};
pub use postrider_http_client::{CertificateFileError, Client, Guard};

pub(crate) use change::Headers;
pub(crate) use consent::{Consent, allowed_rate};
pub(crate) use endpoint::refused;
pub(crate) use message::Content;
pub(crate) use send::Loaded;

pub use crate::MasterKeys;
pub use crate::admin::{
    Delivered, DeliveryFilter, EndpointCreated, EndpointMade, Endpoints, EventReceiver, Recalled,
    Recovered, Recovering, Recovery, TestSent, WhyNot,
};
pub(crate) use crate::master_keys::Sealed;
use crate::{Error, ErrorKind};

/// The subscription that stands for all endpoints.
pub const FANOUT: &str = "webhook.fanout";
/// The kind of jobs that deliveries to endpoints are.
pub const DELIVERY: &str = "webhook.delivery";
/// The queue in which they run: its limit is how many requests a process has open at once.
pub const QUEUE: &str = "webhook";
/// That limit unless told otherwise. A slow endpoint takes a quarter of it at most.
pub(crate) const SLOTS_DEFAULT: usize = 200;

/// How long a request may take, answer included, by default. Standard Webhooks recommends 15 to
/// 30 seconds; the lower end lets a request finish within the 20 seconds of a shutdown.
const DEADLINE: Duration = Duration::from_secs(15);

/// How this instance sends webhooks.
///
/// ```
/// use postrider::webhook::{Client, Guard, MasterKeys, Webhooks};
/// let keys = MasterKeys::parse(&MasterKeys::generate())?;
/// let webhooks = Webhooks::new(Some(keys), Client::new(Guard::default())).source("/shop")?;
/// # Ok::<(), postrider::Error>(())
/// ```
#[derive(Debug, Clone)]
pub struct Webhooks {
    pub(crate) keys: Option<MasterKeys>,
    pub(crate) client: Client,
    pub(crate) envelopes: message::Envelopes,
    pub(crate) deadline: Duration,
    pub(crate) consent_origin: Option<String>,
    pub(crate) listener: Option<std::sync::Arc<alerts::Listener>>,
}

impl Webhooks {
    /// Sends through `client`. Without master keys no secret can be stored or used: endpoints can
    /// be looked at, and that is all.
    #[must_use]
    pub fn new(keys: Option<MasterKeys>, client: Client) -> Self {
        let envelopes = message::Envelopes::new("/postrider").expect("a good URI reference");
        let (deadline, consent_origin, listener) = (DEADLINE, None, None);
        Self { keys, client, envelopes, deadline, consent_origin, listener }
    }

    /// Sends through another client, with another guard.
    #[must_use]
    pub fn client(self, client: Client) -> Self {
        Self { client, ..self }
    }

    /// Names this instance in CloudEvents: their `source`, a URI reference. Defaults to
    /// `/postrider`.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when it is no URI reference.
    pub fn source(mut self, source: &str) -> Result<Self, Error> {
        self.envelopes = message::Envelopes::new(source)?;
        Ok(self)
    }

    /// Sets how long a request may take, answer included: 10 milliseconds to 30 seconds. Defaults
    /// to 15 seconds.
    #[must_use]
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline.clamp(Duration::from_millis(10), Duration::from_secs(30));
        self
    }

    /// Asks each new receiver whether it agrees, as CloudEvents describe it, and refuses those that
    /// do not. `origin` is the name under which this instance asks, such as `hooks.example.com`.
    #[must_use]
    pub fn ask_for_consent(mut self, origin: impl Into<String>) -> Self {
        self.consent_origin = Some(origin.into());
        self
    }

    /// Refuses to go on without a master key, before anything is begun that needs one.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when there is none.
    pub fn check_keys(&self) -> Result<(), Error> {
        self.keys().map(|_| ())
    }

    /// The keys, which whoever has to do with secrets needs.
    pub(crate) fn keys(&self) -> Result<&MasterKeys, Error> {
        self.keys.as_ref().ok_or_else(|| {
            let message = "there is no master key, and secrets are not stored in the clear";
            Error::new(ErrorKind::Configuration, message)
                .with_field("master_key")
                .with_hint("set POSTRIDER_MASTER_KEY to what `openssl rand -base64 32` prints")
        })
    }
}

//! The settings of the operator's webhook for alerts.

use std::sync::Arc;
use std::time::Duration;

use postrider_http_client::Target;
use postrider_webhook::SigningSecret;

use super::{Webhooks, refused};
use crate::Error;

/// The job kind of alert notifications.
pub(crate) const ALERT: &str = "webhook.alert";
/// How long the check of the receiver's address waits for the resolver.
const LOOKUP_MAX: Duration = Duration::from_secs(5);

/// The receiver of alert notifications.
#[derive(Debug)]
pub(crate) struct Listener {
    pub(crate) target: Target,
    pub(crate) secret: SigningSecret,
}

impl Webhooks {
    /// Sends a webhook to `url` whenever an alert is raised or cleared, signed with `secret`
    /// (`whsec_…`). The address guard applies as for any other webhook.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for an invalid or blocked URL, or an invalid secret.
    pub fn tell_alerts(mut self, url: &str, secret: &str) -> Result<Self, Error> {
        let target = Target::parse(url, self.client.guard())
            .map_err(|problem| refused("alert_webhook", &problem.to_string()))?;
        let secret = postrider_webhook::canonical_secret(secret)
            .and_then(|text| SigningSecret::parse(&text))
            .map_err(|problem| refused("alert_webhook_secret", &problem.to_string()))?;
        self.listener = Some(Arc::new(Listener { target, secret }));
        Ok(self)
    }

    /// Looks up the host of the alert webhook, if there is one, and sends nothing.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] if the host has an address that the guard blocks.
    pub async fn check_alert_address(&self) -> Result<(), Error> {
        let Some(listener) = &self.listener else { return Ok(()) };
        if !self.client.blocks(&listener.target, LOOKUP_MAX).await {
            return Ok(());
        }

        let problem = "its host has an address that is not allowed, so no alert will arrive";
        Err(refused("alert_webhook", problem).with_hint("add that address to --webhook-allow"))
    }
}

//! The settings of the operator's webhook for alerts.

use std::sync::Arc;

use postrider_http_client::Target;
use postrider_webhook::SigningSecret;

use super::{Webhooks, refused};
use crate::Error;

/// The job kind of alert notifications.
pub(crate) const ALERT: &str = "webhook.alert";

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
}

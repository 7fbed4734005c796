//! The settings of the operator's webhook for alerts.

use std::sync::Arc;

use postrider_http_client::Target;
use postrider_webhook::SigningSecret;

use super::{Webhooks, refused};
use crate::Error;

/// The kind of jobs that tell of alerts.
pub(crate) const ALERT: &str = "webhook.alert";

/// Who is told.
#[derive(Debug)]
pub(crate) struct Listener {
    pub(crate) target: Target,
    pub(crate) secret: SigningSecret,
}

impl Webhooks {
    /// Tells a webhook at `url` of each alert that is raised or cleared, signed with `secret`
    /// (`whsec_…`). Its address must be one that webhooks may go to.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a URL that may not be called, or what is no secret.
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

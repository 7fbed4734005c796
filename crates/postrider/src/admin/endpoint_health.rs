//! Failing endpoints: when they are tried next, trying them now, and recovery after a test.

use std::collections::HashMap;

use super::endpoints::not_found;
use super::{Admin, Endpoints, HeldKey};
use crate::model::attention::Concern;
use crate::webhook::{DELIVERY, EndpointHealth, EndpointState};
use crate::{Error, ErrorKind};

impl Endpoints {
    /// Returns an endpoint's failures, its waiting deliveries and the time of its next attempt.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist.
    pub async fn health(&self, id: i64) -> Result<EndpointHealth, Error> {
        self.get(id).await?;
        self.admin.store.endpoint_health(id).await?.ok_or_else(|| not_found(id))
    }

    /// Returns the part of [`Admin::attention`] that is about these endpoints.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn concerns(&self) -> Result<Vec<Concern>, Error> {
        self.admin.store.endpoint_concerns(self.tenant.as_deref()).await
    }

    /// Tries an endpoint's waiting deliveries now instead of after their backoff, and returns its
    /// health before the attempt. A held endpoint gets one delivery, and the rest if that succeeds.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist; [`ErrorKind::Conflict`] when it is
    /// disabled or its deliveries are paused.
    pub async fn retry(&self, id: i64) -> Result<EndpointHealth, Error> {
        let endpoint = self.get(id).await?;
        let health = self.health(id).await?;

        if endpoint.state == EndpointState::Disabled {
            return Err(Error::new(ErrorKind::Conflict, format!("endpoint {id} is disabled"))
                .with_hint("enable it, then redeliver the events that it missed"));
        }
        if health.waiting.at_least > 0 && health.next_attempt_at.is_none() {
            let message = format!("deliveries to endpoint {id} are paused");
            return Err(Error::new(ErrorKind::Conflict, message)
                .with_hint("they continue when an operator resumes them"));
        }

        let kind = self.admin.store.delivery_kind().await?;
        self.acting("endpoint.retry", id).retry_endpoint(kind, &endpoint).await?;
        Ok(health)
    }

    /// Treats an accepted test like a successful delivery, and sends the waiting deliveries.
    pub(super) async fn test_succeeded(&self, id: i64) -> Result<(), Error> {
        if self.get(id).await?.state != EndpointState::Failing {
            return Ok(());
        }

        let kind = self.admin.store.delivery_kind().await?;
        let store = self.acting("endpoint.resume", id);
        store.endpoint_recovered(kind, id).await?;

        // The endpoint keeps failing until a `Retry-After` of its receiver has passed.
        let endpoint = self.get(id).await?;
        if endpoint.state == EndpointState::Healthy {
            store.retry_endpoint(kind, &endpoint).await?;
        }
        Ok(())
    }
}

impl HeldKey {
    /// Returns the id of the endpoint, if this key is that of an endpoint's webhook deliveries.
    #[must_use]
    pub fn endpoint_id(&self) -> Option<i64> {
        self.key.parse().ok().filter(|_| self.subscription == DELIVERY)
    }
}

impl Admin {
    /// Returns the URLs of endpoints by id, omitting deleted endpoints.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn endpoint_urls(&self, ids: &[i64]) -> Result<HashMap<i64, String>, Error> {
        self.store.endpoint_urls(ids).await
    }

    /// Returns the URLs of the endpoints among these keys, by [`HeldKey::endpoint_id`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn held_endpoint_urls(
        &self,
        keys: &[HeldKey],
    ) -> Result<HashMap<i64, String>, Error> {
        let ids: Vec<i64> = keys.iter().filter_map(HeldKey::endpoint_id).collect();
        self.store.endpoint_urls(&ids).await
    }
}

//! Imports endpoints that another sender has served, in steps, so that a caller can check all of
//! them before it stores the first.
//!
//! An endpoint is known by its tenant and URL. One that exists is never changed, because its tenant
//! may have edited it or rotated its secret since. One that is gone stays so, because its tenant
//! may have left. Each is stored in a transaction of its own: a long one would hold the routing
//! lock, and a declaration that waits for that stops the fan-out.

use std::time::Duration;

use serde::Serialize;

use super::{Endpoints, NewSecret};
use crate::fields::{ENDPOINT, Values};
use crate::store::EndpointPut;
use crate::webhook::{Consent, refused};
use crate::{Error, Globs};

/// A valid endpoint of an import.
pub struct EndpointImport {
    /// The event types that it receives.
    pub types: Globs,
    /// What the import has found or done so far.
    pub outcome: ImportOutcome,
    was_removed: bool,
    values: Values,
    secret: NewSecret,
    consent: Option<Consent>,
}

#[doc(hidden)]
impl EndpointImport {
    /// Returns whether the endpoint has existed, and was deleted or got another URL.
    #[must_use]
    pub fn was_removed(&self) -> bool {
        self.was_removed
    }

    /// Lets the import create the endpoint even if it was removed.
    pub fn recreate(&mut self) {
        self.outcome.is_new |= self.was_removed;
    }
}

/// What an import does with one endpoint.
#[derive(Debug, Serialize)]
pub struct ImportOutcome {
    /// The id, once the endpoint exists.
    pub id: Option<i64>,
    /// The tenant.
    pub tenant: String,
    /// The normalized URL.
    pub url: String,
    /// Whether this import creates the endpoint.
    pub is_new: bool,
    /// The keys of the settings in which an existing endpoint differs.
    pub differences: Vec<&'static str>,
}

#[doc(hidden)]
impl Endpoints {
    /// Validates an endpoint and compares it with the stored one. Changes and sends nothing.
    pub async fn check_import(&self, given: Values) -> Result<EndpointImport, Error> {
        let values = self.checked(None, given)?;
        let tenant = values.text("tenant").to_owned();
        if !self.may_see(&tenant) {
            return Err(refused("tenant", "must be your own tenant"));
        }
        if values.get("secret").is_null() {
            return Err(refused("secret", "is required: give the one that the receiver has"));
        }

        let secret = NewSecret::of(&values)?;
        let store = &self.admin.store;
        if let Some(filter) = values.get("filter").as_str() {
            store.check_endpoint_filter(filter).await?;
        }

        let url = values.text("url").to_owned();
        let id = store.endpoint_at(&tenant, &url).await?;
        let differences = match id {
            Some(id) => self.differences(id, &values, &secret).await?,
            None => Vec::new(),
        };

        let was_removed = id.is_none() && store.is_former_endpoint(&tenant, &url).await?;
        let is_new = id.is_none() && !was_removed;

        let outcome = ImportOutcome { id, tenant, url, is_new, differences };
        let types = values.typed("types")?;
        Ok(EndpointImport { types, outcome, was_removed, values, secret, consent: None })
    }

    /// Checks that this process has the master key that is in use.
    pub async fn check_master_key(&self) -> Result<(), Error> {
        self.master_keys().await.map(drop)
    }

    /// Asks the receiver of a new endpoint for consent, if that is required and not yet given.
    pub async fn ask_import(&self, import: &mut EndpointImport) -> Result<(), Error> {
        if import.outcome.is_new && import.consent.is_none() {
            import.consent = self.webhooks.consent(&import.values, self.is_portal()).await?;
        }
        Ok(())
    }

    /// Creates the endpoint, if it is new.
    pub async fn store_import(&self, import: &mut EndpointImport) -> Result<(), Error> {
        if import.outcome.id.is_some() || !import.outcome.is_new {
            return Ok(());
        }
        self.master_keys().await?;
        self.ask_import(import).await?;

        let (id, secret_id) = self.admin.store.endpoint_numbers().await?;
        let store = self.acting("endpoint.create", id);
        store.set_up_endpoints().await?;

        let EndpointImport { outcome, values, secret, consent, .. } = import;
        let put = EndpointPut {
            id,
            tenant: &outcome.tenant,
            values,
            consent: *consent,
            file: None,
            request: None,
            of_portal_max: self.of_portal_max,
            is_import: true,
        };
        let first_secret = secret.put(secret_id, Duration::ZERO);
        let before = store.put_endpoint(&put, &first_secret, &self.webhooks).await?;

        outcome.id = before.or(Some(id));
        if let Some(before) = before {
            outcome.is_new = false;
            outcome.differences = self.differences(before, values, secret).await?;
        }
        Ok(())
    }

    async fn differences(
        &self,
        id: i64,
        given: &Values,
        secret: &NewSecret,
    ) -> Result<Vec<&'static str>, Error> {
        let store = &self.admin.store;
        let stored = self.values(&self.get(id).await?).await?;
        let secrets = self.secrets(id).await?;

        let is_same_filter = match (given.get("filter").as_str(), stored.get("filter").as_str()) {
            (Some(given), Some(stored)) => store.is_same_filter(given, stored).await?,
            (given, stored) => given == stored,
        };
        let differs = |key: &&str| match *key {
            "secret" => secrets.first() != Some(&secret.text),
            "filter" => !is_same_filter,
            key => given.get(key) != stored.get(key),
        };
        Ok(ENDPOINT.fields().map(|field| field.key).filter(differs).collect())
    }
}

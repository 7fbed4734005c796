//! Creates and updates endpoints from [`Values`]. The methods that take [`EndpointSettings`] are
//! built on these, and document their errors.

use std::time::Duration;

use postrider_http_client::Target;

use super::{EndpointCreated, EndpointMade, Endpoints, NewSecret, not_found};
use crate::fields::{ENDPOINT_UPDATE, Values};
use crate::model::request_key::RequestKey;
use crate::store::{EndpointChange, EndpointPut};
use crate::webhook::{
    Endpoint, EndpointSettings, EndpointState, SealedSettings, SecretAccess, SecretText, login,
    refused, style,
};
use crate::{Error, ErrorKind};

#[doc(hidden)]
impl Endpoints {
    /// Creates an endpoint. `file` has the name of a plan file and the endpoint's name in it.
    pub async fn create_from(
        &self,
        values: &Values,
        file: Option<(&str, &str)>,
    ) -> Result<EndpointCreated, Error> {
        match self.insert(values, file, None).await? {
            EndpointMade::Now(created) => Ok(created),
            EndpointMade::Before(_) => {
                Err(Error::new(ErrorKind::Bug, "a newly created endpoint already existed"))
            }
        }
    }

    /// Creates an endpoint, unless a request with the same idempotency key already did.
    pub async fn create_once_from(
        &self,
        values: &Values,
        key: Option<&RequestKey>,
    ) -> Result<EndpointMade, Error> {
        self.insert(values, None, key).await
    }

    async fn insert(
        &self,
        values: &Values,
        file: Option<(&str, &str)>,
        request: Option<&RequestKey>,
    ) -> Result<EndpointMade, Error> {
        let tenant = values.text("tenant");
        if !self.may_see(tenant) {
            return Err(refused("tenant", "must be your own tenant"));
        }

        self.master_keys().await?;
        let values = &self.checked(None, values.clone())?;
        let new_secret = NewSecret::of(values)?;
        let consent = self.webhooks.consent(values, self.is_portal()).await?;

        let (id, secret_id) = self.admin.store.endpoint_numbers().await?;
        let store = self.acting("endpoint.create", id);
        store.set_up_endpoints().await?;

        let of_portal_max = self.of_portal_max;
        let put = EndpointPut {
            id,
            tenant,
            values,
            consent,
            file,
            request,
            of_portal_max,
            is_import: false,
        };
        let secret = new_secret.put(secret_id, Duration::ZERO);
        if let Some(before) = store.put_endpoint(&put, &secret, &self.webhooks).await? {
            return Ok(EndpointMade::Before(self.get(before).await?));
        }

        let endpoint = self.get(id).await?;
        Ok(EndpointMade::Now(EndpointCreated { endpoint, secret: new_secret.shown }))
    }

    /// Updates the given settings, for a caller who may read secrets.
    pub async fn patch(&self, id: i64, given: &Values) -> Result<Endpoint, Error> {
        self.change(id, given, SecretAccess::Known).await
    }

    /// Updates the given settings, for a caller who may not read secrets.
    pub async fn patch_sealed(&self, id: i64, given: &Values) -> Result<Endpoint, Error> {
        self.change(id, given, SecretAccess::Sealed).await
    }

    async fn change(
        &self,
        id: i64,
        given: &Values,
        access: SecretAccess,
    ) -> Result<Endpoint, Error> {
        let given = style::with_removals(login::with_removals(given.clone()));
        let endpoint = self.get(id).await?;
        let sealed = self.admin.store.sealed_settings(id, &self.webhooks).await;
        let lacked_key = sealed.is_err();
        if lacked_key {
            // A process that merely has the wrong key must not replace anything.
            self.master_keys().await?;
        }

        let before = endpoint.values_before(sealed, &given);
        let before = before.map_err(|error| self.without_key_details(error))?;
        let after = self.checked(Some(&before), before.clone().with(&given))?;
        if !SealedSettings::of(&after)?.is_empty() {
            self.master_keys().await?;
        }

        let mut changes = after.clone().changed_from(&before);
        // A secret that is given counts as a change even if it equals the stored one, so that it
        // replaces a secret that someone else sets meanwhile.
        for field in ENDPOINT_UPDATE.fields().filter(|f| f.kind.is_sealed() && given.has(f.key)) {
            changes.set(field.key, after.get(field.key).clone());
        }

        // Access is checked before the new URL is asked for consent, which sends it a request. The
        // store checks again when it writes.
        access.check(&before, &changes, self.webhooks.client.guard())?;
        let consent = if changes.has("url") {
            self.webhooks.consent(&after, self.is_portal()).await?
        } else {
            None
        };

        let change = EndpointChange { id, changes: &changes, access, consent };
        if !self.acting("endpoint.update", id).change_endpoint(&change, &self.webhooks).await? {
            return Err(not_found(id));
        }

        if lacked_key && endpoint.state == EndpointState::Failing && self.can_decrypt(id).await? {
            return self.enable(id).await;
        }
        self.get(id).await
    }

    /// Returns an endpoint's settings, including header values and the login's secrets.
    pub async fn values(&self, endpoint: &Endpoint) -> Result<Values, Error> {
        let sealed = self.admin.store.sealed_settings(endpoint.id, &self.webhooks).await;
        Ok(endpoint.values_with(&sealed.map_err(|error| self.without_key_details(error))?))
    }

    /// Checks ahead of an update that the endpoint's secrets fit a preset, which is empty for none.
    pub async fn check_preset(&self, id: i64, preset: &str) -> Result<(), Error> {
        self.secrets(id).await?.iter().try_for_each(|secret| secret.check_fit(preset))
    }

    /// Returns whether `secret` is the endpoint's current secret.
    pub async fn signs_with(&self, id: i64, secret: &str) -> Result<bool, Error> {
        let given = SecretText::read(secret, self.get(id).await?.values().text("preset"));
        let secrets = self.secrets(id).await?;
        Ok(given.is_ok_and(|given| secrets.first() == Some(&given)))
    }

    /// Returns the secrets that sign, the current one first.
    pub(super) async fn secrets(&self, id: i64) -> Result<Vec<SecretText>, Error> {
        self.get(id).await?;
        let mut loaded = self.admin.store.endpoints_to_call(&[id], &self.webhooks).await?;
        Ok(loaded.remove(&id).ok_or_else(|| not_found(id))??.secret_texts)
    }

    /// Validates settings and returns them as they would be stored, with their defaults. `before`
    /// has those of an endpoint that exists.
    pub fn checked(&self, before: Option<&Values>, values: Values) -> Result<Values, Error> {
        let mut values = values.with_defaults();
        let target = Target::parse(values.text("url"), self.webhooks.client.guard())
            .map_err(|problem| refused("url", &problem.to_string()))?;
        values.set("url", target.as_str());

        values.check()?;
        EndpointSettings::of(&values)?.check()?;
        login::check(&mut values, self.webhooks.client.guard())?;
        login::check_expiry(before, &values)?;
        style::check(&mut values)?;
        Ok(values)
    }
}

//! Creating and updating endpoints.
//!
//! An update is atomic, applies to the current row under its lock, and never restores a deleted
//! endpoint. A sealed value is bound to its tenant and row.

use std::time::Duration;

use serde_json::json;
use time::format_description::well_known::Rfc3339;

use super::endpoint::{one, open_secrets, open_settings, sealing_context, stored_endpoint};
use super::endpoint_lane::EndpointLane;
use super::event_type::StoredType;
use super::{PooledTransaction, Store, micros};
use crate::fields::Values;
use crate::model::request_key::RequestKey;
use crate::sql;
use crate::webhook::{
    Consent, EndpointSettings, MasterKeys, SealedSettings, SecretAccess, Webhooks, login, style,
};
use crate::{Error, ErrorKind};

/// A new endpoint.
pub(crate) struct EndpointPut<'a> {
    pub(crate) id: i64,
    pub(crate) tenant: &'a str,
    pub(crate) values: &'a Values,
    /// The receiver's consent, if it was requested.
    pub(crate) consent: Option<Consent>,
    /// The plan file that creates the endpoint, and the endpoint's name in that file.
    pub(crate) file: Option<(&'a str, &'a str)>,
    /// The idempotency key of the request.
    pub(crate) request: Option<&'a RequestKey>,
    /// The tenant's limit on endpoints created in the portal.
    pub(crate) of_portal_max: Option<i64>,
    /// Whether an endpoint of the tenant with the same URL makes this a repeated request.
    pub(crate) is_import: bool,
}

/// A change of an endpoint.
pub(crate) struct EndpointChange<'a> {
    pub(crate) id: i64,
    /// The values to write. Other settings stay as they are, however stale the caller's view.
    pub(crate) changes: &'a Values,
    /// The caller's access to the secrets.
    pub(crate) access: SecretAccess,
    /// The consent of the receiver at a new URL, if it was requested.
    pub(crate) consent: Option<Consent>,
}

/// A secret to store.
pub(crate) struct SecretPut<'a> {
    pub(crate) id: i64,
    pub(crate) text: &'a str,
    pub(crate) public_key: Option<String>,
    /// How long the previous secret keeps signing.
    pub(crate) overlap: Duration,
}

/// The values to write to an endpoint's row.
struct EndpointRow<'a> {
    id: i64,
    tenant: &'a str,
    values: &'a Values,
    has_consented: bool,
    /// How many requests a minute the receiver allows.
    per_minute: Option<i32>,
}

impl Store {
    /// Stores a new endpoint with its secret. A repeated request stores nothing and returns the
    /// endpoint that the first request created.
    pub(crate) async fn put_endpoint(
        &self,
        put: &EndpointPut<'_>,
        secret: &SecretPut<'_>,
        webhooks: &Webhooks,
    ) -> Result<Option<i64>, Error> {
        // Query the kind first: taking a second connection while holding one could deadlock.
        let keys = webhooks.keys()?;
        let kind = self.delivery_kind().await?;

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        if let Some(request) = put.request {
            if let Some(before) = self.take_request_key(&transaction, request).await? {
                return Ok(Some(before.id));
            }
            self.keep_request_key(&transaction, request, put.id).await?;
        }

        if put.is_import {
            self.query_on(&transaction, sql::EndpointQuotaLock { tenant: &put.tenant }).await?;
            let url = put.values.text("url");
            let query = sql::EndpointAtUrl { tenant: &put.tenant, url: &url };
            if let Some(before) = self.query_on(&transaction, query).await?.first() {
                return Ok(Some(before.try_get("id")?));
            }
        }

        if let Some(most) = put.of_portal_max {
            self.check_endpoint_quota(&transaction, put.tenant, most).await?;
        }

        // Keeps matching types from being declared concurrently.
        self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;
        let id = put.id;
        let tenant = put.tenant;
        let values = put.values;
        let settings = &EndpointSettings::of(values)?;
        let per_minute = put.consent.and_then(|consent| consent.per_minute);
        let has_consented = put.consent.is_some();

        self.check_filter(&transaction, settings.filter.as_deref(), None).await?;
        let row = EndpointRow { id, tenant, values, has_consented, per_minute };
        self.put_row(&transaction, &row, keys).await?;
        self.put_secret(&transaction, id, tenant, secret, keys).await?;
        if let Some((file, name)) = put.file {
            self.note_endpoint(&transaction, file, name, id).await?;
        }

        let lane = EndpointLane::new(id, tenant, settings, per_minute);
        if !lane.is_plain() {
            self.put_endpoint_lane(&transaction, kind, &lane).await?;
        }

        transaction.commit().await?;
        Ok(None)
    }

    /// Fails if the tenant has already created `most` endpoints in its portal. Blocks concurrent
    /// creations until the transaction ends.
    async fn check_endpoint_quota(
        &self,
        transaction: &PooledTransaction<'_>,
        tenant: &str,
        most: i64,
    ) -> Result<(), Error> {
        self.query_on(transaction, sql::EndpointQuotaLock { tenant: &tenant }).await?;

        // A separate statement, so that it sees the previous lock holder's changes.
        let rows = self.query_on(transaction, sql::AuditEndpoints { tenant: &tenant }).await?;
        if one(&rows)?.try_get::<_, i64>("made")? < most {
            return Ok(());
        }

        let message = format!("the limit of {most} endpoints has been reached");
        Err(Error::new(ErrorKind::Conflict, message).with_hint("delete one first"))
    }

    /// Updates an endpoint, preserving concurrent changes. Returns whether the endpoint exists.
    pub(crate) async fn change_endpoint(
        &self,
        change: &EndpointChange<'_>,
        webhooks: &Webhooks,
    ) -> Result<bool, Error> {
        let id = change.id;
        let keys = webhooks.keys()?;
        let kind = self.delivery_kind().await?;

        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;
        let locked = self.query_on(&transaction, sql::EndpointLock { id: &id }).await?;
        let Some(locked) = locked.first() else { return Ok(false) };
        let lane = EndpointLane::of(locked)?;

        let (tenant, stored, allowed) =
            self.stored_settings(&transaction, change, webhooks).await?;
        let values = &mut stored.clone().with(change.changes);
        login::check(values, webhooks.client.guard())?;
        style::check(values)?;
        if change.changes.has("preset") {
            self.check_secrets_fit(&transaction, id, values.text("preset"), keys).await?;
        }

        let settings = &EndpointSettings::of(values)?;
        change.access.check(&stored, change.changes, webhooks.client.guard())?;
        self.check_filter(&transaction, settings.filter.as_deref(), stored.get("filter").as_str())
            .await?;

        let per_minute = if change.changes.has("url") {
            change.consent.and_then(|consent| consent.per_minute)
        } else {
            allowed
        };
        let has_consented = change.consent.is_some();
        let row = EndpointRow { id, tenant: &tenant, values, has_consented, per_minute };
        self.put_row(&transaction, &row, keys).await?;

        let limited = lane.with(settings, per_minute);
        if !lane.is_plain() || !limited.is_plain() {
            self.put_endpoint_lane(&transaction, kind, &limited).await?;
        }

        transaction.commit().await?;
        Ok(true)
    }

    /// Rejects a preset, or the lack of one, whose receivers could not use the endpoint's secrets.
    async fn check_secrets_fit(
        &self,
        transaction: &PooledTransaction<'_>,
        id: i64,
        preset: &str,
        keys: &MasterKeys,
    ) -> Result<(), Error> {
        let rows = self.query_on(transaction, sql::EndpointRead { ids: &vec![id] }).await?;
        let row = one(&rows)?;
        let secrets = open_secrets(row, keys, id, row.try_get("tenant")?)?;
        secrets.iter().try_for_each(|secret| secret.check_fit(preset))
    }

    /// Validates the filter of an endpoint that is not stored yet.
    pub(crate) async fn check_endpoint_filter(&self, filter: &str) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.check_filter(&transaction, Some(filter), None).await?;
        transaction.commit().await
    }

    /// Reads a locked endpoint's tenant, settings and permitted requests per minute. This is a
    /// separate statement so that it sees the previous lock holder's changes.
    async fn stored_settings(
        &self,
        transaction: &PooledTransaction<'_>,
        change: &EndpointChange<'_>,
        webhooks: &Webhooks,
    ) -> Result<(String, Values, Option<i32>), Error> {
        let id = change.id;
        let query = sql::EndpointList {
            tenant: &None::<&str>,
            id: &id,
            before: &None::<i64>,
            limit: &1_i64,
        };
        let rows = self.query_on(transaction, query).await?;
        let row = one(&rows)?;

        let endpoint = stored_endpoint(row)?;
        let sealed = open_settings(row, webhooks, id, &endpoint.tenant);
        let settings = endpoint.values_before(sealed, change.changes)?;
        Ok((endpoint.tenant, settings, row.try_get("allowed_per_minute")?))
    }

    /// Writes an endpoint's row and globs. The caller holds the routing lock in share mode.
    async fn put_row(
        &self,
        transaction: &PooledTransaction<'_>,
        row: &EndpointRow<'_>,
        keys: &MasterKeys,
    ) -> Result<(), Error> {
        let settings = EndpointSettings::of(row.values)?;
        let secret = SealedSettings::of(row.values)?;
        let expires_at = secret.login.certificate_expires_at()?;

        let sealed = (!secret.is_empty()).then(|| {
            let text = serde_json::to_vec(&secret).unwrap_or_default();
            keys.seal(&sealing_context("headers", row.tenant, row.id), &text)
        });

        let globs = settings.types.to_texts();
        let subjects = (!settings.subjects.is_empty()).then_some(&settings.subjects);
        // A setting goes to the column of its name, except for these.
        let mut columns = row.values.to_public_json();
        for (column, value) in [
            ("id", json!(row.id)),
            ("globs", json!(globs)),
            ("subjects", json!(subjects)),
            ("subject_patterns", json!(subjects.map(|_| settings.subject_patterns()))),
            ("header_names", json!(Vec::from_iter(secret.headers.keys()))),
            ("style", json!((!secret.style.is_empty()).then_some(&secret.style))),
            ("login_secrets", json!(secret.login.secret_keys())),
            (
                "client_certificate_expires_at",
                json!(expires_at.and_then(|at| at.format(&Rfc3339).ok())),
            ),
            ("headers_key_id", json!(sealed.as_ref().map(|sealed| &sealed.key_id))),
            ("rate_jobs", json!(settings.rate.map(|rate| rate.jobs))),
            ("rate_per_ms", json!(settings.rate.map(|rate| rate.per_ms))),
            ("allowed_per_minute", json!(row.per_minute)),
        ] {
            columns[column] = value;
        }

        let bytes = sealed.as_ref().map(|sealed| &sealed.bytes);
        let query = sql::EndpointPut {
            columns: &columns,
            headers_sealed: &bytes,
            has_consented: &row.has_consented,
        };
        self.query_on(transaction, query).await?;
        self.put_globs(transaction, row, &globs).await
    }

    /// Writes the globs of an endpoint, and which types they match.
    async fn put_globs(
        &self,
        transaction: &PooledTransaction<'_>,
        row: &EndpointRow<'_>,
        globs: &[String],
    ) -> Result<(), Error> {
        let query =
            sql::EndpointGlobsPut { endpoint_id: &row.id, tenant: &row.tenant, globs: &globs };
        self.query_on(transaction, query).await?;

        let rows = self.query_on(transaction, sql::TypeList).await?;
        let types =
            rows.iter().map(super::event_type::stored_type).collect::<Result<Vec<_>, _>>()?;
        let types: Vec<&StoredType> = types.iter().collect();
        self.put_endpoint_types(transaction, globs, &types).await
    }

    async fn put_secret(
        &self,
        transaction: &PooledTransaction<'_>,
        endpoint: i64,
        tenant: &str,
        secret: &SecretPut<'_>,
        keys: &MasterKeys,
    ) -> Result<(), Error> {
        let sealed =
            keys.seal(&sealing_context("secret", tenant, secret.id), secret.text.as_bytes());
        let overlap = micros(secret.overlap);

        let query = sql::EndpointSecretPut {
            secret_id: &secret.id,
            endpoint_id: &endpoint,
            key_id: &sealed.key_id,
            sealed: &sealed.bytes,
            public_key: &secret.public_key,
            overlap_us: &overlap,
        };
        self.query_on(transaction, query).await?;
        Ok(())
    }

    /// Gives an endpoint of `tenant` a new secret. Returns whether the endpoint exists.
    pub(crate) async fn rotate_secret(
        &self,
        endpoint: i64,
        tenant: &str,
        secret: &SecretPut<'_>,
        keys: &MasterKeys,
    ) -> Result<bool, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let lock = sql::EndpointLock { id: &endpoint };
        if self.query_on(&transaction, lock).await?.is_empty() {
            return Ok(false);
        }

        self.put_secret(&transaction, endpoint, tenant, secret, keys).await?;
        transaction.commit().await?;
        Ok(true)
    }
}

//! Tables `endpoint` and `endpoint_secret`: reading endpoints, and rotating the master key.
//!
//! A sealed value is bound to its tenant and row, even after it is rewrapped.

use std::collections::{BTreeMap, HashMap};

use postrider_core::{Check, EventType, Exposure, Globs, Rate, SinkKind, Subscription, TypeName};
use postrider_http_client::{HeaderMap, HeaderName, HeaderValue, Target};
use time::OffsetDateTime;
use tokio_postgres::Row;

use super::Store;
use crate::sql;
use crate::webhook::style::Style;
use crate::webhook::{
    BodyFormat, DELIVERY, Endpoint, EndpointState, FANOUT, Loaded, MasterKeys, Sealed,
    SealedSettings, SecretText, Webhooks, allowed_rate, policy,
};
use crate::{Error, ErrorKind};

/// The maximum number of sealed values per chunk.
const SEALED_CHUNK: i64 = 500;

impl Store {
    /// Declares the subscription and job kind that all endpoints share, and the event types that
    /// report failing endpoints.
    pub(crate) async fn set_up_endpoints(&self) -> Result<(), Error> {
        let known = self.subscriptions().await?;
        let exists = |name| known.iter().any(|known| known.declared.name == name);
        if exists(FANOUT) && exists(DELIVERY) {
            return Ok(());
        }

        let mut fanout = Subscription::new(FANOUT, ["**"])?;
        fanout.sink = SinkKind::Webhook;

        let own = |name: &str, description: &str| {
            Ok::<_, Error>(EventType {
                name: TypeName::parse(name)?,
                description: description.to_owned(),
                exposure: Exposure::Internal,
                version: 1,
                schema: None,
                check: Check::default(),
            })
        };
        let types = [
            own("postrider.endpoint.failing", "An endpoint fails and will be disabled.")?,
            own("postrider.endpoint.disabled", "An endpoint gets no webhooks any more.")?,
        ];

        let kind = policy::kind().into_subscription();
        self.declare(&types, &[fanout, kind], None).await?;
        Ok(())
    }

    /// Declares again the subscription and job kind that endpoints share. Before schema 45, an
    /// operator could delete them.
    pub(crate) async fn restore_endpoints(&self) -> Result<(), Error> {
        if self.has_endpoints().await? { self.set_up_endpoints().await } else { Ok(()) }
    }

    /// Whether any endpoint exists.
    pub(crate) async fn has_endpoints(&self) -> Result<bool, Error> {
        Ok(!self.endpoints(None, None, None, 1).await?.is_empty())
    }

    /// Draws the ids of a new endpoint and of a new secret.
    pub(crate) async fn endpoint_numbers(&self) -> Result<(i64, i64), Error> {
        // Unaudited, because `nextval` sometimes takes a transaction id, which would count as a
        // change.
        let rows = self.unaudited().query(sql::EndpointNumber).await?;
        let row = one(&rows)?;
        Ok((row.try_get("endpoint_id")?, row.try_get("secret_id")?))
    }

    /// Lists endpoints with their sealed values, newest first.
    pub(crate) async fn endpoints(
        &self,
        tenant: Option<&str>,
        id: Option<i64>,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<Endpoint>, Error> {
        let query = sql::EndpointList { tenant: &tenant, id: &id, before: &before, limit: &limit };
        let rows = self.query(query).await?;
        rows.iter().map(stored_endpoint).collect()
    }

    /// Finds a tenant's oldest endpoint with a URL.
    pub(crate) async fn endpoint_at(&self, tenant: &str, url: &str) -> Result<Option<i64>, Error> {
        let rows = self.query(sql::EndpointAtUrl { tenant: &tenant, url: &url }).await?;
        Ok(rows.first().map(|row| row.try_get("id")).transpose()?)
    }

    /// Returns whether a tenant has deleted an endpoint with this URL, or given it another.
    pub(crate) async fn is_former_endpoint(&self, tenant: &str, url: &str) -> Result<bool, Error> {
        Ok(!self.query(sql::EndpointIsFormer { tenant: &tenant, url: &url }).await?.is_empty())
    }

    /// The endpoints whose client certificate is about to expire, with the milliseconds left.
    pub(crate) async fn expiring_certificates(&self) -> Result<Vec<(String, i64)>, Error> {
        let rows = self.query(sql::EndpointExpiring).await?;
        let name = |id: i64| format!("that of endpoint {id}");
        rows.iter().map(|row| Ok((name(row.try_get("id")?), row.try_get("left_ms")?))).collect()
    }

    /// The headers and the login of an endpoint, decrypted.
    pub(crate) async fn sealed_settings(
        &self,
        id: i64,
        webhooks: &Webhooks,
    ) -> Result<SealedSettings, Error> {
        let rows = self.query(sql::EndpointRead { ids: &vec![id] }).await?;
        let Some(row) = rows.first() else { return Ok(SealedSettings::default()) };
        open_settings(row, webhooks, id, row.try_get("tenant")?)
    }

    /// Rewraps one chunk of the values that are sealed under older master keys. Returns the number
    /// changed and whether more may remain.
    pub(crate) async fn rewrap(&self, keys: &MasterKeys) -> Result<(i64, bool), Error> {
        let query =
            sql::EndpointSealed { current_key_id: &keys.current_id(), limit: &SEALED_CHUNK };
        let rows = self.query(query).await?;

        let mut changed = 0;
        for row in &rows {
            let kind: &str = row.try_get("kind")?;
            let id: i64 = row.try_get("id")?;
            let tenant: &str = row.try_get("tenant")?;
            let key_id: String = row.try_get("key_id")?;
            let bytes: Vec<u8> = row.try_get("sealed")?;

            let context = sealing_context(kind, tenant, id);
            let sealed = crate::webhook::Sealed { key_id, bytes };
            let anew = keys.seal(&context, &keys.open(&context, &sealed)?);

            let query = sql::EndpointRewrap {
                sort: &kind,
                id: &id,
                old_sealed: &sealed.bytes,
                key_id: &anew.key_id,
                new_sealed: &anew.bytes,
            };
            let rows = self.query(query).await?;
            changed += one(&rows)?.try_get::<_, i64>("changed")?;
        }

        Ok((changed, i64::try_from(rows.len()).unwrap_or(0) == SEALED_CHUNK))
    }

    /// Loads and decrypts endpoints by id. An endpoint that cannot be decrypted maps to its error;
    /// a deleted endpoint is absent.
    pub(crate) async fn endpoints_to_call(
        &self,
        ids: &[i64],
        webhooks: &Webhooks,
    ) -> Result<HashMap<i64, Result<Loaded, Error>>, Error> {
        let rows = self.query(sql::EndpointRead { ids: &ids }).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, loaded(row, webhooks)))).collect()
    }
}

/// Reads a row of `endpoint_list`.
pub(super) fn stored_endpoint(row: &Row) -> Result<Endpoint, Error> {
    let disabled_at: Option<OffsetDateTime> = row.try_get("disabled_at")?;
    let failing_since: Option<OffsetDateTime> = row.try_get("failing_since")?;
    let format: &str = row.try_get("format")?;
    let own = row.try_get::<_, Option<i32>>("rate_jobs")?.zip(row.try_get("rate_per_ms")?);
    let own_rate = own.map(|(jobs, per_ms)| Rate { jobs, per_ms });

    Ok(Endpoint {
        id: row.try_get("id")?,
        tenant: row.try_get("tenant")?,
        url: row.try_get("url")?,
        description: row.try_get("description")?,
        types: Globs::parse(row.try_get::<_, Vec<String>>("globs")?)?,
        subjects: row.try_get::<_, Option<_>>("subjects")?.unwrap_or_default(),
        filter: row.try_get("filter_text")?,
        header_names: row.try_get("header_names")?,
        login_secrets: row.try_get("login_secrets")?,
        client_certificate_expires_at: row.try_get("client_certificate_expires_at")?,
        format: format.parse().unwrap_or(BodyFormat::Standard),
        permanent_statuses: row.try_get("permanent_statuses")?,
        running_max: row.try_get("running_max")?,
        rate: allowed_rate(own_rate, row.try_get("allowed_per_minute")?),
        own_rate,
        other_settings: Endpoint::other_settings(&row.try_get("as_json")?),
        state: match (disabled_at.is_some(), failing_since) {
            (true, _) => EndpointState::Disabled,
            (false, Some(_)) => EndpointState::Failing,
            (false, None) => EndpointState::Healthy,
        },
        disabled_reason: row.try_get("disabled_reason")?,
        disabled_at,
        failing_since,
        warned_percent: row.try_get("warned_percent")?,
        last_error: row.try_get("last_error")?,
        public_key: row.try_get("public_key")?,
        old_secret_expires_at: row.try_get("old_secret_expires_at")?,
        consented_at: row.try_get("consented_at")?,
        created_at: row.try_get("created_at")?,
    })
}

pub(super) fn one(rows: &[Row]) -> Result<&Row, Error> {
    rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "a statement returned no row"))
}

/// The associated data that binds a sealed secret or sealed headers to their row.
pub(crate) fn sealing_context(kind: &str, tenant: &str, id: i64) -> String {
    format!("{kind} {id} {tenant}")
}

/// Reads a row of `endpoint_read`, and decrypts all that a request needs.
fn loaded(row: &Row, webhooks: &Webhooks) -> Result<Loaded, Error> {
    let id: i64 = row.try_get("id")?;
    let tenant: &str = row.try_get("tenant")?;
    let format: &str = row.try_get("format")?;
    let url: &str = row.try_get("url")?;

    let secrets = open_secrets(row, webhooks.keys()?, id, tenant)?;
    let sealed = open_settings(row, webhooks, id, tenant)?;

    Ok(Loaded {
        id,
        target: Target::parse(url, webhooks.client.guard()),
        format: format.parse().unwrap_or(BodyFormat::Standard),
        headers: header_map(&sealed.headers),
        login: webhooks.logins.get(&sealed.login, &webhooks.client)?,
        secrets: secrets.iter().map(SecretText::key).collect::<Result<_, _>>()?,
        secret_texts: secrets,
        style: Style::new(&sealed.style)?,
        permanent_statuses: row.try_get("permanent_statuses")?,
        disabled_reason: row.try_get("disabled_reason")?,
        is_failing: row.try_get("is_failing")?,
    })
}

/// Decrypts an endpoint's signing secrets, the current one first.
pub(super) fn open_secrets(
    row: &Row,
    keys: &MasterKeys,
    id: i64,
    tenant: &str,
) -> Result<Vec<SecretText>, Error> {
    let secret_ids: Option<Vec<i64>> = row.try_get("ids")?;
    let key_ids: Option<Vec<String>> = row.try_get("key_ids")?;
    let sealed: Option<Vec<Vec<u8>>> = row.try_get("sealed")?;

    let secret_ids = secret_ids.unwrap_or_default().into_iter();
    let sealed = key_ids.unwrap_or_default().into_iter().zip(sealed.unwrap_or_default());
    let mut secrets = secret_ids.zip(sealed).map(|(secret_id, (key_id, bytes))| {
        let context = sealing_context("secret", tenant, secret_id);
        let text = keys.open(&context, &Sealed { key_id, bytes })?;
        Ok::<_, Error>(SecretText(String::from_utf8_lossy(&text).into_owned().into()))
    });

    // Only the current secret must decrypt, so that a rotation replaces one whose key is lost.
    let Some(current) = secrets.next().transpose()? else {
        return Err(Error::new(ErrorKind::Conflict, format!("endpoint {id} has no secret"))
            .with_hint(format!("create one: postrider endpoints rotate {id}")));
    };
    Ok(std::iter::once(current).chain(secrets.filter_map(Result::ok)).collect())
}

/// Decrypts an endpoint's custom headers, login and style.
pub(super) fn open_settings(
    row: &Row,
    webhooks: &Webhooks,
    id: i64,
    tenant: &str,
) -> Result<SealedSettings, Error> {
    let sealed: Option<Vec<u8>> = row.try_get("headers_sealed")?;
    let key_id: Option<String> = row.try_get("headers_key_id")?;
    let (Some(bytes), Some(key_id)) = (sealed, key_id) else {
        return Ok(SealedSettings::default());
    };

    let context = sealing_context("headers", tenant, id);
    let text = webhooks.keys()?.open(&context, &Sealed { key_id, bytes })?;
    serde_json::from_slice(&text).map_err(|error| {
        Error::new(ErrorKind::Bug, "the decrypted headers are not JSON").with_source(error)
    })
}

fn header_map(headers: &BTreeMap<String, String>) -> HeaderMap {
    let parsed = headers.iter().filter_map(|(name, value)| {
        let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
        Some((name, HeaderValue::from_bytes(value.as_bytes()).ok()?))
    });
    parsed.collect()
}

//! Writing sources, reading them with their secrets, and recording their requests.

use std::time::Duration;

use serde_json::Value;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::Store;
use super::endpoint::sealing_context;
use crate::fields::{SOURCE, Values};
use crate::sql;
use crate::webhook::Sealed;
use crate::webhook::incoming::{Arrival, RequestOutcome};
use crate::{Error, ErrorKind, MasterKeys};

/// The maximum number of sources. Each listener keeps all of them in memory.
pub(crate) const SOURCES_MAX: i64 = 1000;

/// A row of `source`.
pub(crate) struct StoredSource {
    pub(crate) name: String,
    pub(crate) revision: Uuid,
    /// The settings other than the secret.
    pub(crate) values: Values,
    /// How much longer the previous secret is accepted.
    pub(crate) overlap_left: Duration,
    sealed: Sealed,
}

impl StoredSource {
    /// Decrypts the secret, followed by the previous one if there is one.
    pub(crate) fn secrets(&self, keys: &MasterKeys) -> Result<Vec<String>, Error> {
        serde_json::from_slice(&keys.open(&context_of(&self.name), &self.sealed)?)
            .map_err(|_| Error::new(ErrorKind::Bug, "the secrets of a source are malformed"))
    }
}

fn context_of(name: &str) -> String {
    sealing_context("source", name, 0)
}

fn seal(values: &Values, previous: Option<&str>, keys: &MasterKeys) -> Sealed {
    let secrets = Value::from_iter([values.text("secret")].into_iter().chain(previous));
    keys.seal(&context_of(values.text("name")), secrets.to_string().as_bytes())
}

impl Store {
    /// One source or all.
    pub(crate) async fn stored_sources(
        &self,
        name: Option<&str>,
    ) -> Result<Vec<StoredSource>, Error> {
        self.query(sql::SourceRead { name: &name }).await?.iter().map(stored).collect()
    }

    /// Creates a source. Returns false if its name is taken, or there are too many.
    pub(crate) async fn create_source(
        &self,
        values: &Values,
        plan_file: Option<&str>,
        keys: &MasterKeys,
    ) -> Result<bool, Error> {
        let settings = values.to_public_json();
        let Sealed { key_id, bytes } = seal(values, None, keys);
        let query = sql::SourcePutNew {
            settings: &settings,
            key_id: &key_id,
            sealed: &bytes,
            plan_file: &plan_file,
            sources_max: &SOURCES_MAX,
        };
        Ok(!self.query(query).await?.is_empty())
    }

    /// Replaces the settings that were read as `before`. Returns false if they have changed since.
    pub(crate) async fn change_source(
        &self,
        before: &StoredSource,
        values: &Values,
        keys: &MasterKeys,
    ) -> Result<bool, Error> {
        // A secret whose master key is lost can still be replaced.
        let secrets = before.secrets(keys).unwrap_or_default();
        let is_rotated = secrets.first().is_some_and(|secret| secret != values.text("secret"));
        let previous = secrets.get(usize::from(!is_rotated)).map(String::as_str);

        let settings = values.to_public_json();
        let Sealed { key_id, bytes } = seal(values, previous, keys);
        let query = sql::SourcePutChange {
            settings: &settings,
            key_id: &key_id,
            sealed: &bytes,
            revision: &before.revision,
            is_new_secret: &is_rotated,
        };
        Ok(!self.query(query).await?.is_empty())
    }

    /// Deletes a source. Returns whether it existed.
    pub(crate) async fn delete_source(&self, name: &str) -> Result<bool, Error> {
        Ok(!self.query(sql::SourceDelete { name: &name }).await?.is_empty())
    }

    /// Records and commits a request's event. Returns `None` if the source has changed.
    pub(crate) async fn record_incoming(
        &self,
        source: &StoredSource,
        arrival: &Arrival,
    ) -> Result<Option<RequestOutcome>, Error> {
        let data = arrival.data.as_deref().and_then(|data| str::from_utf8(data).ok());
        let (body, content_type) =
            data.is_none().then_some((&arrival.body[..], &arrival.content_type)).unzip();

        let query = sql::SourceRecord {
            source: &source.name,
            revision: &source.revision,
            sender_id: &arrival.sender_id.as_bytes(),
            event_type: &arrival.event_type,
            subject: &arrival.subject,
            data: &data,
            body: &body,
            content_type: &content_type,
            headers: &Json(&arrival.headers),
        };

        let row = self.only_row(query).await?;
        Ok(row.try_get::<_, Option<&str>>("outcome")?.and_then(RequestOutcome::from_name))
    }

    /// Adds to the counts of outcomes; see `source_count.sql`.
    pub(crate) async fn count_requests(&self, counts: &Value) -> Result<(), Error> {
        self.query(sql::SourceCount { outcomes: counts }).await.map(drop)
    }
}

fn stored(row: &Row) -> Result<StoredSource, Error> {
    let left_ms = row.try_get::<_, Option<i64>>("overlap_left_ms")?.unwrap_or(0);
    Ok(StoredSource {
        name: row.try_get("name")?,
        revision: row.try_get("revision")?,
        values: Values::of(&SOURCE, &row.try_get("settings")?),
        overlap_left: Duration::from_millis(left_ms.try_into().unwrap_or(0)),
        sealed: Sealed { key_id: row.try_get("key_id")?, bytes: row.try_get("sealed")? },
    })
}

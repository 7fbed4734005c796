//! Compares a process's master keys with those in use, before a wrong key does harm.
//!
//! Running engines decide which key is right, so restarting them with a new key replaces a lost
//! one. This guards against mistakes and takes no locks.

use postrider_core::Settings;
use postrider_core::settings::{SEALED, holds_secret};
use tokio_postgres::Row;

use super::{PULL_VERSION, Store};
use crate::sql;
use crate::{Error, ErrorKind, MasterKeys};

/// The ids of the master keys in use.
struct InUse {
    of_engines: Vec<String>,
    /// Whether engines are running, and all are known to have no key.
    engines_have_none: bool,
    of_secrets: Vec<String>,
}

/// A master key that stored secrets need, and how many objects have such a secret.
pub(crate) struct NeededKey {
    pub(crate) id: String,
    pub(crate) endpoints: i64,
    /// The endpoints with a login or custom headers.
    pub(crate) logins: i64,
    pub(crate) sources: i64,
    pub(crate) sinks: i64,
    /// The running engines that have the key.
    pub(crate) engines_with: i64,
    /// The running engines that have only other keys.
    pub(crate) engines_without: i64,
}

impl Store {
    /// Returns the keys of all stored secrets that are in use.
    pub(crate) async fn needed_master_keys(&self) -> Result<Vec<NeededKey>, Error> {
        let key = |row: &Row| {
            Ok(NeededKey {
                id: row.try_get("key_id")?,
                endpoints: row.try_get("endpoints")?,
                logins: row.try_get("logins")?,
                sources: row.try_get("sources")?,
                sinks: row.try_get("sinks")?,
                engines_with: row.try_get("engines_with")?,
                engines_without: row.try_get("engines_without")?,
            })
        };
        let rows = self.query(sql::DoctorMasterKeys { pull_version: &PULL_VERSION }).await?;
        rows.iter().map(key).collect()
    }

    async fn master_keys_in_use(&self) -> Result<InUse, Error> {
        let rows = self.query(sql::MasterKeysInUse { pull_version: &PULL_VERSION }).await?;
        let row =
            rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "no row of master keys"))?;
        Ok(InUse {
            of_engines: row.try_get("of_engines")?,
            engines_have_none: row.try_get("engines_have_none")?,
            of_secrets: row.try_get("of_secrets")?,
        })
    }

    /// Rejects encrypting with a key that differs from those in use.
    pub(crate) async fn check_master_key(&self, keys: &MasterKeys) -> Result<(), Error> {
        let InUse { of_engines, engines_have_none, of_secrets } = self.master_keys_in_use().await?;
        let current = keys.current_id();
        if of_engines.iter().any(|id| id == current) {
            return Ok(());
        }

        let is_stored = |id: &str| of_secrets.iter().any(|stored| stored == id);
        // If stored secrets use this key too, the engines are the ones that lack a key.
        if !of_engines.is_empty() && !is_stored(current) {
            return Err(mismatch(current, "the running servers", &of_engines));
        }
        if !of_secrets.is_empty() && !keys.ids().any(is_stored) {
            return Err(mismatch(current, "the stored secrets", &of_secrets));
        }

        if engines_have_none || !of_engines.is_empty() {
            tracing::warn!(
                "no running server has the master key {current}; nothing that needs this secret \
                 is sent until one is started with that key"
            );
        }
        Ok(())
    }

    /// Checks the master key, if it will encrypt any of these sink settings.
    pub(crate) async fn check_master_key_for(&self, settings: &Settings) -> Result<(), Error> {
        let has_secret = settings
            .iter()
            .any(|(name, value)| holds_secret(name, value) && !value.starts_with(SEALED));
        match &self.keys {
            Some(keys) if has_secret => self.check_master_key(keys).await,
            _ => Ok(()),
        }
    }

    /// Logs a warning if stored secrets need a key other than `ids`.
    pub(crate) async fn warn_of_missing_master_keys(&self, ids: &[String]) -> Result<(), Error> {
        let mut missing = self.master_keys_in_use().await?.of_secrets;
        missing.retain(|id| !ids.contains(id));
        if !missing.is_empty() {
            tracing::warn!(
                "stored secrets need the master key {}, which this process lacks; add it to \
                 POSTRIDER_MASTER_KEY or, if it is lost, replace those secrets \
                 (postrider endpoints rotate ID, postrider sources update NAME --secret SECRET)",
                missing.join(", ")
            );
        }
        Ok(())
    }
}

fn mismatch(current: &str, users: &str, ids: &[String]) -> Error {
    let message =
        format!("wrong master key: this is {current}, but {users} use {}", ids.join(", "));
    Error::new(ErrorKind::Configuration, message).with_field("master_key").with_hint(
        "use the server's key (beside `postrider up`, set none); to introduce a new key, start the \
         server with it first",
    )
}

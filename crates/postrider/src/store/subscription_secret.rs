//! Encryption of the secrets in sink settings.
//!
//! The store seals secrets on write and opens them on read, so no caller can store plaintext by
//! mistake. A sealed value is bound to its subscription and setting. The nonce is a keyed hash of
//! the secret and its location; with a random nonce, every redeclaration would look like a change.
//!
//! Sealing without a master key yields [`ErrorKind::Configuration`]. A value that cannot be opened
//! stays sealed, and the sink reports the problem.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use postrider_core::Settings;
use postrider_core::settings::{SEALED, holds_secret};
use tokio_postgres::types::Json;

use super::Store;
use crate::master_keys::{MASTER_KEY_HINT, Sealed};
use crate::sql;
use crate::{Error, ErrorKind, MasterKeys};

impl Store {
    /// Sets the master keys for sink settings.
    pub(crate) fn with_keys(mut self, keys: Option<MasterKeys>) -> Self {
        self.keys = keys;
        self
    }

    /// Seals the secrets in a subscription's settings.
    pub(super) fn seal(
        &self,
        subscription: &str,
        settings: &Settings,
    ) -> Result<BTreeMap<String, String>, Error> {
        let mut stored = settings.to_stored();
        for (name, value) in &mut stored {
            if !holds_secret(name, value) || value.starts_with(SEALED) {
                continue;
            }

            let Some(keys) = &self.keys else {
                let message =
                    format!("`{name}` contains a secret, but there is no master key to encrypt it");
                return Err(Error::new(ErrorKind::Configuration, message)
                    .with_field(name.clone())
                    .with_hint(MASTER_KEY_HINT));
            };

            *value = sealed(keys, &sealing_context(subscription, name), value.as_bytes());
        }
        Ok(stored)
    }

    /// Opens the secrets in a subscription's settings. Values without a matching key stay sealed.
    pub(super) fn open(&self, subscription: &str, stored: Settings) -> Settings {
        let Some(keys) = &self.keys else { return stored };
        let opened = |(name, value): (&str, &str)| {
            let plain = opened(keys, &sealing_context(subscription, name), value);
            (name.to_owned(), plain.unwrap_or_else(|| value.to_owned()))
        };
        stored.iter().map(opened).collect()
    }

    /// Reseals all subscription secrets under the first of `keys`, and returns the number of
    /// subscriptions changed. An unopenable secret is an error, because the caller is about to
    /// discard a key.
    #[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "used for endpoints"))]
    pub(crate) async fn reseal_settings(&self, keys: &MasterKeys) -> Result<i64, Error> {
        let store = self.clone().with_keys(Some(keys.clone()));
        let mut changed = 0;

        for row in self.query(sql::SubscriptionList).await? {
            let id: i32 = row.try_get("id")?;
            let name: &str = row.try_get("name")?;
            let Json(before): Json<BTreeMap<String, String>> = row.try_get("settings")?;

            let opened = store.open(name, before.clone().into_iter().collect());
            if let Some((setting, _)) = opened.iter().find(|(_, value)| value.starts_with(SEALED)) {
                let message =
                    format!("`{setting}` of `{name}` cannot be decrypted with any master key");
                return Err(Error::new(ErrorKind::Configuration, message)
                    .with_field("master_key")
                    .with_hint("add the key that it was encrypted with, after the new one"));
            }

            let after = store.seal(name, &opened)?;
            if after != before {
                let query = sql::SubscriptionReseal {
                    id: &id,
                    old_settings: &Json(before),
                    new_settings: &Json(after),
                };
                changed += self.query(query).await?.len();
            }
        }
        Ok(i64::try_from(changed).unwrap_or(i64::MAX))
    }
}

/// The associated data that binds a sealed value to its setting.
fn sealing_context(subscription: &str, setting: &str) -> String {
    format!("sink {subscription} {setting}")
}

fn sealed(keys: &MasterKeys, context: &str, plain: &[u8]) -> String {
    let sealed = keys.seal_deterministic(context, plain);
    format!("{SEALED}{}:{}", sealed.key_id, STANDARD.encode(sealed.bytes))
}

/// The plaintext of a sealed value, if a key opens it.
fn opened(keys: &MasterKeys, context: &str, value: &str) -> Option<String> {
    let (key_id, bytes) = value.strip_prefix(SEALED)?.split_once(':')?;
    let sealed = Sealed { key_id: key_id.to_owned(), bytes: STANDARD.decode(bytes).ok()? };
    let plain = keys.open(context, &sealed).ok()?;
    String::from_utf8(plain.to_vec()).ok()
}

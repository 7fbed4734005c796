//! Secrets in the settings of sinks: sealed on their way into a table, opened on their way out.
//!
//! How it fails: [`ErrorKind::Configuration`] for a secret that no master key is there to seal.
//! What cannot be opened stays sealed, and the sink says so. Invariants: no secret is stored in the
//! clear; a seal is bound to its subscription and setting; the same secret is sealed alike, so that
//! declaring it again changes nothing.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use postrider_core::Settings;
use postrider_core::settings::{SEALED, holds_secret};
use tokio_postgres::types::Json;

use super::{Param, Store};
use crate::master_keys::Sealed;
use crate::{Error, ErrorKind, MasterKeys};

impl Store {
    /// The same with master keys for the settings of sinks.
    pub(crate) fn with_keys(mut self, keys: Option<MasterKeys>) -> Self {
        self.keys = keys;
        self
    }

    /// The settings of a subscription as they are stored.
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
                    format!("`{name}` holds a secret, and there is no master key to seal it");
                return Err(Error::new(ErrorKind::Configuration, message)
                    .with_field(name.clone())
                    .with_hint(
                        "set POSTRIDER_MASTER_KEY here and where events are sent; make one: \
                                openssl rand -base64 32",
                    ));
            };
            *value = sealed(keys, &place(subscription, name), value.as_bytes());
        }
        Ok(stored)
    }

    /// The settings of a subscription as they were given. What no key of this process opens stays
    /// sealed.
    pub(super) fn open(&self, subscription: &str, stored: Settings) -> Settings {
        let Some(keys) = &self.keys else { return stored };
        let opened = |(name, value): (&str, &str)| {
            let plain = opened(keys, &place(subscription, name), value);
            (name.to_owned(), plain.unwrap_or_else(|| value.to_owned()))
        };
        stored.iter().map(opened).collect()
    }

    /// Seals the secrets of all subscriptions under the first of `keys`. Returns how many
    /// subscriptions that changed. A secret that none of them opens is an error: whoever asks is
    /// about to throw a key away.
    #[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "done with endpoints"))]
    pub(crate) async fn reseal_settings(&self, keys: &MasterKeys) -> Result<i64, Error> {
        let store = self.clone().with_keys(Some(keys.clone()));
        let mut changed = 0;
        for row in self.query(&self.statements.subscription_list, &[]).await? {
            let (id, name): (i32, &str) = (row.try_get("id")?, row.try_get("name")?);
            let Json(before): Json<BTreeMap<String, String>> = row.try_get("settings")?;
            let opened = store.open(name, before.clone().into_iter().collect());
            if let Some((setting, _)) = opened.iter().find(|(_, value)| value.starts_with(SEALED)) {
                let message =
                    format!("`{setting}` of `{name}` opens under none of the master keys");
                return Err(Error::new(ErrorKind::Configuration, message)
                    .with_field("master_key")
                    .with_hint("add the key that it was sealed under, after the new one"));
            }
            let after = store.seal(name, &opened)?;
            if after != before {
                let params: &[Param<'_>] = &[&id, &Json(before), &Json(after)];
                changed += self.query(&self.statements.subscription_reseal, params).await?.len();
            }
        }
        Ok(i64::try_from(changed).unwrap_or(i64::MAX))
    }
}

/// What a seal is bound to.
fn place(subscription: &str, setting: &str) -> String {
    format!("sink {subscription} {setting}")
}

fn sealed(keys: &MasterKeys, place: &str, plain: &[u8]) -> String {
    let sealed = keys.seal_alike(place, plain);
    format!("{SEALED}{}:{}", sealed.key_id, STANDARD.encode(sealed.bytes))
}

/// What is in a seal, if a key opens it.
fn opened(keys: &MasterKeys, place: &str, value: &str) -> Option<String> {
    let (key_id, bytes) = value.strip_prefix(SEALED)?.split_once(':')?;
    let sealed = Sealed { key_id: key_id.to_owned(), bytes: STANDARD.decode(bytes).ok()? };
    let plain = keys.open(place, &sealed).ok()?;
    String::from_utf8(plain.to_vec()).ok()
}

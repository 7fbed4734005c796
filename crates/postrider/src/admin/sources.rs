//! Sources of incoming webhooks: create, list, update and delete.

use serde_json::Value;

use super::Admin;
use crate::fields::{SOURCE, Values, default_body_limit};
use crate::model::source::WebhookSource;
use crate::store::Store;
use crate::store::source_settings::{SOURCES_MAX, StoredSource};
use crate::webhook::incoming::Reader;
use crate::webhook::{Webhooks, refused};
use crate::{Error, ErrorKind, MasterKeys};

/// The sources of incoming webhooks. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Sources {
    admin: Admin,
    webhooks: Webhooks,
}

impl Admin {
    /// Returns a handle for the sources. `webhooks` provides the keys that encrypt their secrets.
    #[must_use]
    pub fn sources(&self, webhooks: &Webhooks) -> Sources {
        Sources { admin: self.clone(), webhooks: webhooks.clone() }
    }
}

impl Sources {
    /// Returns all sources, by name.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn list(&self) -> Result<Vec<WebhookSource>, Error> {
        self.admin.store.sources(None).await
    }

    /// Returns one source.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when it does not exist.
    pub async fn get(&self, name: &str) -> Result<WebhookSource, Error> {
        self.admin.store.sources(Some(known(name)?)).await?.pop().ok_or_else(|| not_found(name))
    }

    /// Deletes a source. Its events stay.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when it does not exist.
    pub async fn delete(&self, name: &str) -> Result<(), Error> {
        let is_deleted = self.acting("source.delete", name).delete_source(known(name)?).await?;
        if is_deleted { Ok(()) } else { Err(not_found(name)) }
    }

    fn acting(&self, action: &'static str, name: &str) -> Store {
        self.admin.store.acting(action, format_args!("source/{name}"))
    }

    async fn stored(&self, name: &str) -> Result<StoredSource, Error> {
        let mut found = self.admin.store.stored_sources(Some(known(name)?)).await?;
        found.pop().ok_or_else(|| not_found(name))
    }

    /// Returns the master keys, provided that they are the ones in use.
    async fn master_keys(&self) -> Result<&MasterKeys, Error> {
        let keys = self.webhooks.keys()?;
        self.admin.store.check_master_key(keys).await.map(|()| keys)
    }
}

#[doc(hidden)]
impl Sources {
    /// Creates a source, which belongs to `plan_file` if there is one.
    pub async fn create(
        &self,
        values: &Values,
        plan_file: Option<&str>,
    ) -> Result<WebhookSource, Error> {
        let values = Self::checked(values.clone())?;
        let name = values.text("name");
        let keys = self.master_keys().await?;
        if self.acting("source.create", name).create_source(&values, plan_file, keys).await? {
            return self.get(name).await;
        }

        let message = if self.admin.store.sources(Some(name)).await?.is_empty() {
            format!("the limit of {SOURCES_MAX} sources has been reached")
        } else {
            format!("name: `{name}` is already in use")
        };
        Err(Error::new(ErrorKind::Conflict, message).with_field("name"))
    }

    /// Updates the given settings, none of which may be fixed.
    pub async fn update(&self, name: &str, given: &Values) -> Result<WebhookSource, Error> {
        let before = self.stored(name).await?;
        let keys = self.master_keys().await?;
        let mut values = before.values.clone().with(given);
        if !given.has("secret") {
            values.set("secret", before.secrets(keys)?.into_iter().next());
        }

        let values = Self::checked(values)?;
        if !self.acting("source.update", name).change_source(&before, &values, keys).await? {
            let message = format!("the source `{name}` was changed by someone else just now");
            return Err(Error::new(ErrorKind::Conflict, message).with_hint("try again"));
        }
        self.get(name).await
    }

    /// Returns a source's settings. They include its secret, unless the master key for it is lost.
    pub async fn values(&self, name: &str) -> Result<Values, Error> {
        let mut stored = self.stored(name).await?;
        let secret = stored.secrets(self.webhooks.keys()?).into_iter().flatten().next();
        stored.values.set("secret", secret);
        Ok(stored.values)
    }

    /// Validates settings and returns them as they would be stored, with their defaults.
    pub fn checked(mut values: Values) -> Result<Values, Error> {
        // A secret that was pasted or read from a file often ends with a line break.
        values.set("secret", values.text("secret").trim().to_owned());
        for field in SOURCE.fields() {
            if values.get(field.key) == "" {
                values.set(field.key, Value::Null);
            }
        }
        if values.get("body_bytes_max").is_null() {
            values.set("body_bytes_max", default_body_limit(values.text("preset")));
        }

        let values = values.with_defaults();
        values.check()?;
        if !is_name(values.text("name")) {
            return Err(refused("name", "may have only letters, digits, `_` and `-`"));
        }
        if values.text("tenant").contains(char::is_control) {
            return Err(refused("tenant", "contains a control character"));
        }
        Reader::new(&values)?.check_secret(values.text("secret"))?;
        Ok(values)
    }
}

fn is_name(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
}

/// Rejects a name that no source can have.
fn known(name: &str) -> Result<&str, Error> {
    if is_name(name) { Ok(name) } else { Err(not_found(name)) }
}

fn not_found(name: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("there is no source `{name}`"))
        .with_hint("see: postrider sources list")
}

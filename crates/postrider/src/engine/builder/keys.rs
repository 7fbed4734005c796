//! Checks at startup that the engine can decrypt the stored secrets.

use super::EngineBuilder;
use crate::store::Store;
use crate::{Error, MasterKeys};

impl EngineBuilder {
    /// Returns the ids of the engine's master keys. A missing key is only a warning, because all
    /// other work can go on.
    pub(super) async fn check_master_keys(&self, store: &Store) -> Result<Vec<String>, Error> {
        #[cfg(feature = "webhook")]
        let of_webhooks = self.webhooks.as_ref().map(|webhooks| webhooks.keys.as_ref());
        #[cfg(not(feature = "webhook"))]
        let of_webhooks: Option<Option<&MasterKeys>> = None;

        let keys = self.keys.iter().chain(of_webhooks.flatten());
        let mut ids: Vec<String> = keys.flat_map(MasterKeys::ids).map(str::to_owned).collect();
        ids.sort_unstable();
        ids.dedup();

        if of_webhooks.is_some() || !ids.is_empty() {
            store.warn_of_missing_master_keys(&ids).await?;
        }
        Ok(ids)
    }
}

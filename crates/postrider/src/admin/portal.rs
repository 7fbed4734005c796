//! The revocation of portal links.
//!
//! Links are signed and not stored. Each carries its tenant's *generation*, which every revocation
//! raises, so no clock decides whether a link is older than a revocation.

use super::Admin;
use crate::Error;
use crate::fields::limits::{TENANT_BYTES_MAX, check_length};

impl Admin {
    /// Revokes all portal links that a tenant has now. Links that are created later work.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a tenant that is too long.
    pub async fn revoke_portal_links(&self, tenant: &str) -> Result<(), Error> {
        check_length("tenant", tenant, TENANT_BYTES_MAX)?;
        let store = self.store.acting("portal.revoke", format_args!("tenant/{tenant}"));
        store.revoke_portal_links(tenant).await
    }

    /// Returns the generation that a tenant's portal links must carry.
    #[doc(hidden)]
    pub async fn portal_generation(&self, tenant: &str) -> Result<i64, Error> {
        self.store.portal_generation(tenant).await
    }
}

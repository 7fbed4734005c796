//! Table `portal_revocation`: which of a tenant's portal links are still valid.

use super::Store;
use crate::{Error, sql};

impl Store {
    /// The generation of a tenant's portal links, which each revocation raises.
    pub(crate) async fn portal_generation(&self, tenant: &str) -> Result<i64, Error> {
        let rows = self.query(sql::PortalGeneration { tenant: &tenant }).await?;
        Ok(rows.first().map_or(Ok(0), |row| row.try_get("generation"))?)
    }

    /// Revokes the portal links that a tenant has now.
    pub(crate) async fn revoke_portal_links(&self, tenant: &str) -> Result<(), Error> {
        self.query(sql::PortalRevoke { tenant: &tenant }).await.map(drop)
    }
}

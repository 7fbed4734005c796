//! Table `web_session`: sign-ins to the panel, stored as keyed hashes.

use time::OffsetDateTime;

use super::Store;
use super::access_token::holder;
use crate::Error;
use crate::model::access::Holder;
use crate::sql;

impl Store {
    /// The holder of the active session with this hash.
    pub(crate) async fn find_session(&self, hash: &[u8]) -> Result<Option<Holder>, Error> {
        let rows = self.query(sql::WebSessionFind { hash: &hash }).await?;
        rows.first().map(holder).transpose()
    }

    /// Opens a session for a token. Returns its expiry, or `None` if the token is not active.
    pub(crate) async fn sign_in(
        &self,
        hash: &[u8],
        token_id: i32,
        lifetime_s: i64,
    ) -> Result<Option<OffsetDateTime>, Error> {
        let query =
            sql::WebSessionSignIn { hash: &hash, token_id: &token_id, lifetime_s: &lifetime_s };
        let rows = self.query(query).await?;
        rows.first().map(|row| Ok(row.try_get("expires_at")?)).transpose()
    }

    /// Ends a session.
    pub(crate) async fn sign_out(&self, hash: &[u8]) -> Result<(), Error> {
        self.query(sql::WebSessionSignOut { hash: &hash }).await?;
        Ok(())
    }
}

//! Table `web_session`: sign-ins to the panel, stored as keyed hashes.

use time::OffsetDateTime;

use super::access_token::holder;
use super::{Param, Store};
use crate::Error;
use crate::model::access::Holder;

impl Store {
    /// The holder of the active session with this hash.
    pub(crate) async fn find_session(&self, hash: &[u8]) -> Result<Option<Holder>, Error> {
        let params: &[Param<'_>] = &[&hash, &self.clock.shift()];
        let rows = self.query(&self.statements.web_session_find, params).await?;
        rows.first().map(holder).transpose()
    }

    /// Opens a session for a token. Returns its expiry, or `None` if the token is not active.
    pub(crate) async fn sign_in(
        &self,
        hash: &[u8],
        token_id: i32,
        lifetime_s: i64,
    ) -> Result<Option<OffsetDateTime>, Error> {
        let params: &[Param<'_>] = &[&hash, &token_id, &lifetime_s, &self.clock.shift()];
        let rows = self.query(&self.statements.web_session_sign_in, params).await?;
        rows.first().map(|row| Ok(row.try_get("expires_at")?)).transpose()
    }

    /// Ends a session.
    pub(crate) async fn sign_out(&self, hash: &[u8]) -> Result<(), Error> {
        self.query(&self.statements.web_session_sign_out, &[&hash]).await?;
        Ok(())
    }
}

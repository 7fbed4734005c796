//! Tokens, sessions of the panel, and the audit log.
//!
//! How it fails: the database's error. Invariant: tokens and sessions are known here by their keyed
//! hashes alone.

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::{Param, Store};
use crate::model::access::{Holder, NewToken, TokenInfo};
use crate::model::audit::{AuditEntry, AuditFilter};
use crate::{Error, ErrorKind};

impl Store {
    /// The key of the hashes.
    pub(crate) async fn access_key(&self) -> Result<Vec<u8>, Error> {
        let rows = self.query(&self.statements.access_key, &[]).await?;
        let none = || Error::new(ErrorKind::Bug, "the key of the tokens is gone");
        Ok(rows.first().ok_or_else(none)?.try_get("key")?)
    }

    /// Whether no token was ever made.
    pub(crate) async fn access_is_open(&self) -> Result<bool, Error> {
        let rows = self.query(&self.statements.access_is_open, &[]).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("is_open")?))
    }

    /// Makes a token, unless one of its name is in force.
    pub(crate) async fn insert_token(&self, new: &NewToken) -> Result<Option<TokenInfo>, Error> {
        let lifetime = i64::try_from(new.lifetime.as_secs()).unwrap_or(i64::MAX);
        let hash: &[u8] = &new.hash;
        let params: &[Param<'_>] =
            &[&new.name, &new.role.as_str(), &hash, &lifetime, &self.clock.shift()];
        let rows = self.query(&self.statements.token_insert, params).await?;
        rows.first().map(token).transpose()
    }

    /// A page of tokens, and one more when there is another page.
    pub(crate) async fn tokens(
        &self,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<TokenInfo>, Error> {
        let rows = self.query(&self.statements.token_list, &[&before, &(limit + 1)]).await?;
        rows.iter().map(token).collect()
    }

    /// Revokes a token. Returns whether one of this name was in force.
    pub(crate) async fn revoke_token(&self, name: &str) -> Result<bool, Error> {
        let params: &[Param<'_>] = &[&name, &self.clock.shift()];
        Ok(!self.query(&self.statements.token_revoke, params).await?.is_empty())
    }

    /// Whose token has this hash, if it is in force.
    pub(crate) async fn find_token(&self, hash: &[u8]) -> Result<Option<Holder>, Error> {
        let params: &[Param<'_>] = &[&hash, &self.clock.shift()];
        let rows = self.query(&self.statements.token_find, params).await?;
        rows.first().map(holder).transpose()
    }

    /// Whose session has this hash, if it is in force.
    pub(crate) async fn find_session(&self, hash: &[u8]) -> Result<Option<Holder>, Error> {
        let params: &[Param<'_>] = &[&hash, &self.clock.shift()];
        let rows = self.query(&self.statements.web_session_find, params).await?;
        rows.first().map(holder).transpose()
    }

    /// Opens a session of a token. Returns when it ends, or `None` when the token is not in force.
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

    /// Makes the transaction one that is noted.
    pub(crate) async fn mark_change(&self) -> Result<(), Error> {
        self.query(&self.statements.audit_mark, &[]).await?;
        Ok(())
    }

    /// A page of the audit log, and one more when there is another page.
    pub(crate) async fn audit(&self, filter: &AuditFilter) -> Result<Vec<AuditEntry>, Error> {
        let limit = filter.limit + 1;
        let params: &[Param<'_>] = &[&filter.before, &filter.actor, &filter.target, &limit];
        let rows = self.query(&self.statements.audit_list, params).await?;
        let entry = |row: &Row| {
            Ok(AuditEntry {
                id: row.try_get("id")?,
                at: row.try_get("at")?,
                actor: row.try_get("actor")?,
                via: row.try_get("via")?,
                action: row.try_get("action")?,
                target: row.try_get("target")?,
            })
        };
        rows.iter().map(entry).collect()
    }
}

fn token(row: &Row) -> Result<TokenInfo, Error> {
    Ok(TokenInfo {
        id: row.try_get("id")?,
        name: row.try_get("name")?,
        role: row.try_get::<_, &str>("role")?.parse()?,
        created_at: row.try_get("created_at")?,
        expires_at: row.try_get("expires_at")?,
        revoked_at: row.try_get("revoked_at")?,
        used_at: row.try_get("used_at")?,
    })
}

fn holder(row: &Row) -> Result<Holder, Error> {
    Ok(Holder {
        token_id: row.try_get("id")?,
        name: row.try_get("name")?,
        role: row.try_get::<_, &str>("role")?.parse()?,
        expires_at: row.try_get("expires_at")?,
    })
}

//! Tables `access_token` and `access_key`: API tokens, stored as keyed hashes.

use std::collections::HashMap;

use tokio_postgres::Row;

use super::Store;
use crate::model::access::{Holder, NewToken, TokenInfo};
use crate::sql;
use crate::{Error, ErrorKind};

impl Store {
    /// The key used to hash tokens.
    pub(crate) async fn access_key(&self) -> Result<Vec<u8>, Error> {
        let rows = self.query(sql::AccessKey).await?;
        let none = || Error::new(ErrorKind::Bug, "the token hashing key is missing");
        Ok(rows.first().ok_or_else(none)?.try_get("key")?)
    }

    /// Whether no token has ever been created.
    pub(crate) async fn access_is_open(&self) -> Result<bool, Error> {
        let rows = self.query(sql::AccessIsOpen).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("is_open")?))
    }

    /// Creates a token, unless an active token has the same name.
    pub(crate) async fn insert_token(
        &self,
        new: &NewToken,
        handles: &[String],
    ) -> Result<Option<TokenInfo>, Error> {
        let lifetime = i64::try_from(new.lifetime.as_secs()).unwrap_or(i64::MAX);
        let hash: &[u8] = &new.hash;

        let query = sql::TokenInsert {
            name: &new.name,
            role: &new.role.as_str(),
            hash: &hash,
            lifetime_s: &lifetime,
            handles: &handles,
        };

        let rows = self.query(query).await?;
        rows.first().map(token).transpose()
    }

    /// The handlers that tokens name, by token.
    pub(crate) async fn token_handles(
        &self,
        ids: &[i32],
    ) -> Result<HashMap<i32, Vec<String>>, Error> {
        let rows = self.query(sql::TokenHandles { ids: &ids }).await?;
        rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("handles")?))).collect()
    }

    /// The names of tokens in use that expire soon, with the milliseconds that they have left.
    pub(crate) async fn expiring_tokens(&self) -> Result<Vec<(String, i64)>, Error> {
        let rows = self.query(sql::TokenExpiring).await?;
        rows.iter().map(|row| Ok((row.try_get("name")?, row.try_get("left_ms")?))).collect()
    }

    /// A page of tokens, plus an extra row if another page follows.
    pub(crate) async fn tokens(
        &self,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<TokenInfo>, Error> {
        let rows = self.query(sql::TokenList { before: &before, limit: &(limit + 1) }).await?;
        rows.iter().map(token).collect()
    }

    /// Revokes a token. Returns whether an active token had this name.
    pub(crate) async fn revoke_token(&self, name: &str) -> Result<bool, Error> {
        Ok(!self.query(sql::TokenRevoke { name: &name }).await?.is_empty())
    }

    /// Creates or renews a person's token. Returns `None` if it was revoked in the meantime.
    pub(crate) async fn put_person(&self, new: &NewToken) -> Result<Option<Holder>, Error> {
        let lifetime = i64::try_from(new.lifetime.as_secs()).unwrap_or(i64::MAX);
        let hash: &[u8] = &new.hash;
        self.query(sql::TokenPersonRelease { hash: &hash }).await?;

        let query = sql::TokenPersonPut {
            name: &new.name,
            role: &new.role.as_str(),
            hash: &hash,
            lifetime_s: &lifetime,
        };
        let rows = self.query(query).await?;
        rows.first().map(holder).transpose()
    }

    /// Revokes a person's token, if it is active.
    pub(crate) async fn revoke_person(&self, hash: &[u8]) -> Result<(), Error> {
        self.query(sql::TokenPersonRevoke { hash: &hash }).await?;
        Ok(())
    }

    /// The holder of the active token with this hash.
    pub(crate) async fn find_token(&self, hash: &[u8]) -> Result<Option<Holder>, Error> {
        let rows = self.query(sql::TokenFind { hash: &hash }).await?;
        rows.first().map(holder).transpose()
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

pub(super) fn holder(row: &Row) -> Result<Holder, Error> {
    Ok(Holder {
        token_id: row.try_get("id")?,
        name: row.try_get("name")?,
        role: row.try_get::<_, &str>("role")?.parse()?,
        expires_at: row.try_get("expires_at")?,
    })
}

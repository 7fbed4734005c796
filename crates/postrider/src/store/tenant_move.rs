//! Tables `tenant_move` and `tenant_move_row`; see `sql/functions/moves`.

use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio_postgres::{Client, Row};
use zeroize::Zeroizing;

use super::endpoint::{one, sealing_context};
use super::endpoint_lane::EndpointLane;
use super::event_type::stored_type;
use super::{PooledTransaction, Store};
use crate::master_keys::{MASTER_KEY_HINT, Sealed};
use crate::sql;
use crate::sql::calls::{self, Call};
use crate::{Error, ErrorKind, MasterKeys};

/// A session in the main database that keeps other commands from the same move. It also moves the
/// shard, so that after a kill the lock lasts for as long as Citus continues.
pub(crate) struct MoveLock(Client);

impl MoveLock {
    pub(crate) async fn try_take(&self, main: &Store, target: &str) -> Result<bool, Error> {
        let key = main.schema.key(&format!("move to {target}")).to_string();
        let call = Call::from(calls::MoveLock { key: Some(&key) });
        let params = call.typed();

        let taking = self.0.query_typed(call.template(), &params);
        let rows = main.pool.database.in_time(async { Ok(taking.await?) }).await?;
        Ok(one(&rows)?.try_get(0)?)
    }

    /// Moves a Citus shard to the node `to`. Has no time limit, because a large shard takes hours.
    pub(crate) async fn move_shard(&self, shard: i64, to: &str, mode: &str) -> Result<(), Error> {
        let shard = shard.to_string();
        let call = calls::CitusMoveShard { node: Some(to), shard: Some(&shard) };
        let call = Call::from(call).with("{mode}", mode);

        self.0.query_typed(call.template(), &call.typed()).await?;
        Ok(())
    }
}

impl Store {
    pub(crate) async fn move_lock(&self) -> Result<MoveLock, Error> {
        let client = self.pool.database.connect().await?;
        client.batch_execute("set statement_timeout = 0; set idle_session_timeout = 0").await?;
        Ok(MoveLock(client))
    }

    /// Calls the SQL function `tenant_STEP`.
    pub(crate) async fn move_step<T: DeserializeOwned>(
        &self,
        step: &str,
        plan: &Value,
    ) -> Result<T, Error> {
        parse(self.text_of(step_call(step, &plan.to_string())).await?.as_deref())
    }

    /// Checks that the secrets of the moving endpoints can be decrypted, and used in `target`.
    pub(crate) async fn check_moving_secrets(
        &self,
        target: &Self,
        tenant: &str,
        shard: Option<i64>,
    ) -> Result<(), Error> {
        let shard = shard.map(|shard| shard.to_string());
        let sealed = calls::MoveSealed { tenant: Some(tenant), shard: shard.as_deref() };

        let rows = self.rows_of(&self.connection().await?, sealed.into()).await?;
        rows.iter().try_for_each(|row| self.open_moving(row).map(drop))?;
        if rows.is_empty() { Ok(()) } else { target.check_master_key(self.moving_keys()?).await }
    }

    /// Inserts the rows of an export.
    pub(crate) async fn import(&self, export: &str) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        // The routing lock keeps types from being declared, and partitions from being dropped.
        self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;
        self.rows_of(&transaction, step_call("import", export)).await?;
        for row in self.rows_of(&transaction, calls::MoveUnbound.into()).await? {
            self.bind(&transaction, &row).await?;
        }
        transaction.commit().await
    }

    /// Seals a copied value for its new row, and gives a copied endpoint its types and its lane.
    async fn bind(&self, transaction: &PooledTransaction<'_>, row: &Row) -> Result<(), Error> {
        let kind: &str = row.try_get("kind")?;
        let id: i64 = row.try_get("new_id")?;

        if let Some(plain) = self.open_moving(row)? {
            let new = self
                .moving_keys()?
                .seal(&sealing_context(kind, row.try_get("tenant")?, id), &plain);
            let old: &[u8] = row.try_get("sealed")?;
            let query = sql::EndpointRewrap {
                sort: &kind,
                id: &id,
                old_sealed: &old,
                key_id: &new.key_id,
                new_sealed: &new.bytes,
            };
            self.query_on(transaction, query).await?;
        }

        if kind == "secret" {
            return Ok(());
        }

        let types = self.query_on(transaction, sql::TypeList).await?;
        let types = types.iter().map(stored_type).collect::<Result<Vec<_>, _>>()?;
        let globs: Vec<String> = row.try_get("globs")?;
        self.put_endpoint_types(transaction, &globs, &Vec::from_iter(&types)).await?;

        let locked = self.query_on(transaction, sql::EndpointLock { id: &id }).await?;
        let lane = EndpointLane::of(one(&locked)?)?;
        self.put_endpoint_lane(transaction, row.try_get("delivery_kind")?, &lane).await
    }

    /// Decrypts a value under its id in the source. A replaced secret may have lost its key.
    fn open_moving(&self, row: &Row) -> Result<Option<Zeroizing<Vec<u8>>>, Error> {
        let Some(bytes) = row.try_get("sealed")? else { return Ok(None) };
        let context =
            sealing_context(row.try_get("kind")?, row.try_get("tenant")?, row.try_get("old_id")?);
        let sealed = Sealed { key_id: row.try_get("key_id")?, bytes };
        let plain = self.moving_keys()?.open(&context, &sealed);
        if row.try_get("is_replaced")? { Ok(plain.ok()) } else { plain.map(Some) }
    }

    fn moving_keys(&self) -> Result<&MasterKeys, Error> {
        self.keys.as_ref().ok_or_else(|| {
            Error::new(ErrorKind::Configuration, "moving endpoints needs the master key")
                .with_hint(MASTER_KEY_HINT)
        })
    }
}

fn step_call<'a>(step: &str, input: &'a str) -> Call<'a> {
    Call::from(calls::MoveStep { input: Some(input) }).with("{step}", step)
}

fn parse<T: DeserializeOwned>(answer: Option<&str>) -> Result<T, Error> {
    serde_json::from_str(answer.unwrap_or("null")).map_err(|error| {
        Error::new(ErrorKind::Bug, "a step of a move gave an unexpected answer").with_source(error)
    })
}

//! The statements that set up a Citus cluster; see `citus.sql`. They are calls, not
//! prepared statements, because only a server with Citus can run them.

use tokio_postgres::{GenericClient as _, Row};

use super::{Connection, Store};
use crate::Error;
use crate::sql::calls::{self, Call};

impl Store {
    /// Runs a call in its own transaction, and returns its first value.
    pub(super) async fn text_of(&self, call: Call<'_>) -> Result<Option<String>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let rows = self.rows_of(&transaction, call).await?;
        transaction.commit().await?;

        Ok(rows.first().map_or(Ok(None), |row| row.try_get(0))?)
    }

    /// Runs a call on `client`.
    pub(super) async fn rows_of<C: Connection>(
        &self,
        client: &C,
        call: Call<'_>,
    ) -> Result<Vec<Row>, Error> {
        let text = self.schema.render(call.template());
        client.answer(client.plain().query_typed(&text, &call.typed())).await
    }

    /// Whether this is the coordinator of a Citus cluster. Postrider need not be installed.
    pub(crate) async fn is_coordinator(&self) -> Result<bool, Error> {
        Ok(self.text_of(calls::CitusIsInstalled.into()).await?.is_some()
            && self.text_of(calls::CitusIsCoordinator.into()).await?.is_some())
    }

    /// Removes the functions and types that Citus has copied for an older program.
    pub(crate) async fn forget_copies(&self) -> Result<(), Error> {
        self.text_of(calls::CitusForgetCopies.into()).await.map(drop)
    }

    /// Lets the coordinator reach the shards of `table`. Returns the grants to repeat on each node.
    pub(crate) async fn distribute_calls(&self, table: Option<&str>) -> Result<String, Error> {
        self.text_of(calls::CitusDistribute { table }.into()).await?;
        Ok(self.text_of(calls::CitusGrants.into()).await?.unwrap_or_default())
    }

    /// Makes a node accept routed calls, or the coordinator send them. Then runs `grants` there.
    pub(crate) async fn route_calls(&self, grants: &str) -> Result<(), Error> {
        let locally = "set local citus.enable_ddl_propagation = off; select {schema}.citus_renew()";
        self.run_all(&[self.schema.render(locally), grants.to_owned()]).await
    }
}

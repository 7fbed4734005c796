//! The statements that set up a Citus cluster; see `sql/functions/citus.sql`. They are not in the
//! list of statements, because only a server with Citus can run them.

use tokio_postgres::types::Type;
use tokio_postgres::{GenericClient as _, Row};

use super::{Connection, Param, Store};
use crate::Error;

const GRANTS: &str = concat!(
    include_str!("../../sql/queries/privileges/privileges.sql"),
    include_str!("../../sql/citus/grants.sql")
);

impl Store {
    /// Runs a statement with text parameters in its own transaction, and returns its first value.
    pub(super) async fn text_of(
        &self,
        template: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let rows = self.rows_of(&transaction, template, params).await?;
        transaction.commit().await?;
        Ok(rows.first().map_or(Ok(None), |row| row.try_get(0))?)
    }

    /// Runs a statement with text parameters.
    pub(super) async fn rows_of<C: Connection>(
        &self,
        client: &C,
        template: &str,
        params: &[Option<&str>],
    ) -> Result<Vec<Row>, Error> {
        let text = self.schema.render(template);
        let typed = Vec::from_iter(params.iter().map(|param| (param as Param<'_>, Type::TEXT)));
        client.answer(client.plain().query_typed(&text, &typed)).await
    }

    /// Whether this is the coordinator of a Citus cluster. Postrider need not be installed.
    pub(crate) async fn is_coordinator(&self) -> Result<bool, Error> {
        let catalog = "select to_regclass('pg_catalog.pg_dist_local_group')::text";
        let group = "select '' from pg_catalog.pg_dist_local_group where groupid = 0";
        Ok(self.text_of(catalog, &[]).await?.is_some() && self.text_of(group, &[]).await?.is_some())
    }

    /// Removes the functions and types that Citus has copied for an older program.
    pub(crate) async fn forget_copies(&self) -> Result<(), Error> {
        self.text_of(include_str!("../../sql/citus/forget_copies.sql"), &[]).await.map(drop)
    }

    /// Lets the coordinator reach the shards of `table`. Returns the grants to repeat on each node.
    pub(crate) async fn distribute_calls(&self, table: Option<&str>) -> Result<String, Error> {
        let call = "select {schema}.citus_distribute({schema}.citus_choose($1))::text";
        self.text_of(call, &[table]).await?;
        Ok(self.text_of(GRANTS, &[None]).await?.unwrap_or_default())
    }

    /// Makes a node accept routed calls, or the coordinator send them. Then runs `grants` there.
    pub(crate) async fn route_calls(&self, grants: &str) -> Result<(), Error> {
        let locally = "set local citus.enable_ddl_propagation = off; select {schema}.citus_renew()";
        self.run_all(&[self.schema.render(locally), grants.to_owned()]).await
    }
}

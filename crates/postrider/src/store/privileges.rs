//! The privileges that database roles need, all listed in `privileges.sql`.
//!
//! Missing privileges yield [`ErrorKind::Configuration`] with the grants to run. A started engine
//! can therefore run all its statements, unless a privilege is revoked later.

use super::Store;
use crate::sql;
use crate::{Error, ErrorKind};

/// The privileges that a role lacks on one object.
#[derive(Debug, Clone)]
pub(crate) struct Lacking {
    pub(crate) object: String,
    pub(crate) privileges: String,
    pub(crate) role: String,
}

impl Lacking {
    /// The statement that grants them.
    pub(crate) fn grant(&self) -> String {
        let Self { object, privileges, role } = self;
        format!("grant {privileges} on {object} to {role}")
    }
}

impl Store {
    /// The privileges that this kind of role needs and the current role lacks.
    pub(crate) async fn lacking(&self, kind: &str) -> Result<Vec<Lacking>, Error> {
        let rows = self.query(sql::PrivilegesMissing { role_kind: &kind }).await?;
        rows.iter()
            .map(|row| {
                Ok(Lacking {
                    object: row.try_get("object")?,
                    privileges: row.try_get("privileges")?,
                    role: row.try_get("role")?,
                })
            })
            .collect()
    }

    /// Fails if the current role lacks a privilege that this kind of role needs.
    pub(crate) async fn check_privileges(&self, kind: &str) -> Result<(), Error> {
        let lacking = self.lacking(kind).await?;
        let Some(first) = lacking.first() else { return Ok(()) };

        let named: Vec<String> =
            lacking.iter().map(|lack| format!("{} on {}", lack.privileges, lack.object)).collect();
        let grants: Vec<String> = lacking.iter().map(Lacking::grant).collect();

        let message = format!("the role {} lacks privileges: {}", first.role, named.join("; "));
        Err(Error::new(ErrorKind::Configuration, message)
            .with_hint(format!("as the owner of the schema, run: {}", grants.join("; "))))
    }

    /// The schema's owner, if the schema exists.
    pub(crate) async fn schema_owner(&self) -> Result<Option<String>, Error> {
        let rows = self.query(sql::SchemaOwner).await?;
        rows.first().map(|row| Ok(row.try_get("owner")?)).transpose()
    }

    /// The statements that make `name` a role of this kind.
    pub(crate) async fn role_statements(
        &self,
        kind: &str,
        name: &str,
    ) -> Result<Vec<String>, Error> {
        let rows = self.query(sql::RoleStatements { role_kind: &kind, role: &name }).await?;
        rows.iter().map(|row| Ok(row.try_get("statement")?)).collect()
    }

    /// Runs statements without parameters in one transaction, all or none.
    pub(crate) async fn run_all(&self, statements: &[String]) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.command(&transaction, &statements.join(";\n")).await?;
        transaction.commit().await
    }
}

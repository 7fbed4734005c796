//! The user's database functions that SQL sinks call.
//!
//! An unsuitable function yields [`ErrorKind::Invalid`] with advice. Calls use only names that the
//! database itself has quoted.

use super::Store;
use crate::sql;
use crate::sql::calls::{self, Call};
use crate::{Error, ErrorKind};

/// The SQLSTATE for a schema that the role cannot access.
const DENIED: &str = "42501";
/// The SQLSTATE classes for a malformed name.
const NO_NAMES: [&str; 2] = ["22", "42"];

/// A function that can take events.
#[derive(Debug, Clone)]
pub(crate) struct Callable {
    pub(crate) name: String,
    pub(crate) gives_output: bool,
}

impl Store {
    /// Finds a function that takes one `jsonb` and that the role may execute.
    pub(crate) async fn find_function(&self, name: &str) -> Result<Callable, Error> {
        let refused =
            |message: String| Error::new(ErrorKind::Invalid, message).with_field("function");

        let rows = match self.query(sql::FunctionFind { name: &name }).await {
            Err(error) => match error.sqlstate() {
                Some(DENIED) => {
                    let hint = "grant usage on its schema, and execute on the function";
                    return Err(refused(format!("{name}: {error}")).with_hint(hint));
                }
                Some(state) if NO_NAMES.iter().any(|class| state.starts_with(class)) => {
                    return Err(refused(format!("`{name}` is not a valid function name")));
                }
                _ => return Err(error),
            },
            Ok(rows) => rows,
        };

        let Some(row) = rows.first() else {
            let hint = format!("create function {name}(event jsonb) returns void …");
            return Err(refused(format!("there is no function {name}(jsonb)")).with_hint(hint));
        };

        let found: String = row.try_get("name")?;
        if !row.try_get::<_, bool>("can_take")? {
            let message = format!("{found}(jsonb) is not a plain function that returns one value");
            return Err(refused(message));
        }

        if !row.try_get::<_, bool>("may_call")? {
            let role: String = row.try_get("role")?;
            let hint = format!(
                "grant execute on function {found}(jsonb) to {role}, and usage on its schema"
            );
            return Err(refused(format!("the role {role} may not call {found}")).with_hint(hint));
        }

        let gives_output = row.try_get("gives_output")?;
        Ok(Callable { name: found, gives_output })
    }
}

impl Callable {
    /// Calls the function with an event in `transaction`, and returns any output.
    pub(crate) async fn call(
        &self,
        transaction: &tokio_postgres::Transaction<'_>,
        event: &str,
    ) -> Result<Option<String>, Error> {
        let call = calls::SinkFunction { event: Some(event) };
        let call = Call::from(call).with("{function}", &self.name);

        let row = transaction.query_typed(call.template(), &call.typed()).await?;
        let output = row.first().map(|row| row.try_get::<_, Option<String>>(0)).transpose()?;
        Ok(output.flatten().filter(|_| self.gives_output))
    }
}

//! Gives a listed database the declarations of the main one.

use postrider::ErrorKind;
use postrider::admin::Admin;
use tokio::sync::OnceCell;

use super::note;
use crate::cli::context::Context;
use crate::cli::failure::Failure;

/// A connection to the main database, shared by all databases that join the fleet.
#[derive(Default)]
pub(in crate::cli) struct Joining(OnceCell<Admin>);

impl Joining {
    pub(in crate::cli) async fn main(&self, context: &Context) -> Result<&Admin, Failure> {
        let main = self.0.get_or_try_init(async || context.in_main().admin().await).await;
        main.map_err(|failure| failure.prefixed("the main database: "))
    }

    /// Lets the context's database join, if it is a listed one. If a plan must be applied first,
    /// returns a warning instead of failing, so that a script continues to its `apply`.
    pub(in crate::cli) async fn join(&self, context: &Context) -> Result<Option<String>, Failure> {
        if context.listed().is_none() {
            return Ok(None);
        }

        let admin = context.admin().await?;
        match Box::pin(admin.join_fleet(self.main(context).await?)).await {
            Ok(true) => note("joined the fleet, with the declarations of `main`"),
            Ok(false) => {}
            Err(error) if error.kind() == ErrorKind::Conflict => {
                let hint = error.hint().unwrap_or_default();
                return Ok(Some(format!("warning: not served yet: {error}; {hint}")));
            }
            Err(error) => return Err(error.into()),
        }
        Ok(None)
    }
}

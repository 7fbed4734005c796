//! The connection pool. Its connections are opened in the same way as single ones.

use deadpool::managed::{self, Metrics, RecycleError, RecycleResult};
use deadpool_postgres::ClientWrapper;

use crate::{Database, Error};

pub(crate) type Pool = managed::Pool<Manager>;
pub(crate) type Object = managed::Object<Manager>;
pub(crate) type PoolError = managed::PoolError<Error>;

/// Opens connections for the pool, and discards closed ones.
#[derive(Debug)]
pub(crate) struct Manager(pub(super) Database);

impl managed::Manager for Manager {
    type Type = ClientWrapper;
    type Error = Error;

    async fn create(&self) -> Result<ClientWrapper, Error> {
        // Boxed, because the future of every statement would otherwise have room for a whole login.
        let (client, driver) = Box::pin(self.0.connect_with(|_| ())).await?;
        Ok(ClientWrapper::new(client, tokio::spawn(driver)))
    }

    async fn recycle(&self, client: &mut ClientWrapper, _: &Metrics) -> RecycleResult<Error> {
        if client.is_closed() {
            Err(RecycleError::message("the connection is closed"))
        } else {
            Ok(())
        }
    }
}

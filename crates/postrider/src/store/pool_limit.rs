//! A limit on a pool that changes while it is in use.
//!
//! deadpool's `resize` cannot do that: a pool that is not full keeps its permits when it shrinks,
//! and gains more whenever it grows again.

use std::sync::{Arc, Mutex, PoisonError};

use deadpool_postgres::TimeoutType;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::connect::{POOL_WAIT, PoolError};

pub(super) struct PoolLimit {
    free: Arc<Semaphore>,
    size: Mutex<usize>,
}

impl PoolLimit {
    pub(super) fn new(size: usize) -> Self {
        Self { free: Arc::new(Semaphore::new(size)), size: Mutex::new(size) }
    }

    /// Waits for the permit to check out a connection.
    pub(super) async fn acquire(&self) -> Result<OwnedSemaphorePermit, PoolError> {
        let permit = tokio::time::timeout(POOL_WAIT, Arc::clone(&self.free).acquire_owned()).await;
        permit.map_err(|_| PoolError::Timeout(TimeoutType::Wait))?.map_err(|_| PoolError::Closed)
    }

    /// Returns the new limit, which is never below the number of permits in use.
    pub(super) fn set(&self, wanted: usize) -> usize {
        let mut size = self.size.lock().unwrap_or_else(PoisonError::into_inner);
        self.free.add_permits(wanted.saturating_sub(*size));
        *size = wanted.max(*size) - self.free.forget_permits(size.saturating_sub(wanted));
        *size
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::try_join_all;
    use postrider_testkit::TestDatabase;

    use crate::store::Store;
    use crate::{Database, Fleet, Schema};

    #[tokio::test]
    async fn a_pool_keeps_its_limit_however_often_it_shrinks_and_grows() {
        let db = TestDatabase::create().await;
        let main = Database::new(&db.url()).unwrap().pool_size(5);
        let fleet = Fleet::query("select 'a' as name, 'postgres' as dbname");
        let list = fleet.list(&main).await.unwrap();
        let store = Store::new(list.databases[0].database(), &Schema::default()).unwrap();
        let open = || store.source.pool.status().size;
        let check_out = async |n| try_join_all((0..n).map(|_| store.connection())).await.unwrap();

        for size in [2, 4, 2, 4] {
            assert_eq!(store.resize(size), size);
            let connections = check_out(size).await;
            // One more user waits for these, and opens no connection.
            futures_util::join!(check_out(1), async { drop(connections) });
            assert_eq!(open(), size);
        }

        let _connections = check_out(3).await;
        assert_eq!((store.resize(2), open()), (3, 3));
    }
}

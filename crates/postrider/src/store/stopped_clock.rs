//! For unit tests of loops: a real database, while tokio's clock moves only when the test says so.

use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::sync::mpsc;
use std::time::Duration;

use postrider_testkit::TestDatabase;
use tokio_postgres::Client;

use super::Store;
use crate::{Database, Schema, migrate};

/// A migrated database. The clock stands still for as long as this value lives.
pub(crate) struct StoppedClock {
    pub(crate) database: Database,
    pub(crate) store: Store,
    client: Client,
    _test_database: TestDatabase,
    _ends_blocking_task: mpsc::Sender<()>,
}

impl StoppedClock {
    pub(crate) async fn new() -> Self {
        // The integration tests use the same key, so one template serves both.
        let schema = Schema::default();
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        let key = format!("postrider {}", hasher.hash_one(migrate::print(&schema)));
        let install = async |url: String| {
            let mut client = Database::new(&url).unwrap().connect().await.unwrap();
            migrate::apply(&mut client, &schema).await.unwrap();
        };
        let test_database = TestDatabase::create_from_template(&key, install).await.temporary();

        let database = Database::new(&test_database.url()).unwrap();
        let store = Store::new(&database, &schema);
        let client = test_database.client().await;
        client.batch_execute("set search_path = postrider").await.unwrap();

        // A paused clock jumps to the next timeout whenever all tasks wait for the database, unless
        // a blocking task runs.
        let (sender, receiver) = mpsc::channel();
        tokio::task::spawn_blocking(move || receiver.recv());
        tokio::time::pause();

        Self { database, store, client, _test_database: test_database, _ends_blocking_task: sender }
    }

    pub(crate) async fn sql(&self, statements: &str) {
        self.client.batch_execute(statements).await.unwrap();
    }

    pub(crate) async fn count(&self, rows: &str) -> i64 {
        self.client.query_one(&format!("select count(*) from {rows}"), &[]).await.unwrap().get(0)
    }
}

/// Runs `work`, and lets `duration` pass while it waits for its first statement.
pub(crate) async fn taking<T>(duration: Duration, work: impl Future<Output = T>) -> T {
    futures_util::future::join(work, tokio::time::advance(duration)).await.0
}

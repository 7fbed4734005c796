//! A connection of an actor or the driver, which is reused for all interleavings of a world.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use postrider::for_tests;
use postrider_testkit::TestDatabase;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, Error, Row, SimpleQueryMessage, Statement};

use super::text::{Texts, first_word};

/// Planning would take most of the time, and would call `pause` before the snapshot is taken.
const SETTINGS: &str = "set search_path = public, postrider; set synchronous_commit = off;
    set plan_cache_mode = force_generic_plan; set timezone = 'UTC'";

/// The columns of the first row of each statement in a step.
pub(super) type Columns = Vec<(String, Option<String>)>;

pub(super) struct Connection {
    pub(super) client: Arc<Client>,
    pub(super) pid: i32,
    prepared: HashSet<String>,
    queries: HashMap<String, Statement>,
}

impl Connection {
    pub(super) async fn open(database: &TestDatabase) -> Self {
        let client = database.client().await;
        for_tests::set_up(&client).await.unwrap();
        client.batch_execute(SETTINGS).await.unwrap();
        let pid = client.query_one("select pg_backend_pid()", &[]).await.unwrap().get(0);
        Self { client: Arc::new(client), pid, prepared: HashSet::new(), queries: HashMap::new() }
    }

    /// Prepares the engine's statements that `sql` executes.
    pub(super) async fn prepare(&mut self, sql: &str, texts: &Texts) {
        for name in sql.split("execute ").skip(1).map(first_word) {
            if self.prepared.insert(name.to_owned())
                && let Some(preparation) = texts.preparation(name)
            {
                self.must(&preparation).await;
            }
        }
    }

    /// Drops an actor's prepared statements, which may have been patched.
    pub(super) async fn unprepare(&mut self) {
        self.prepared.clear();
        self.must("deallocate all").await;
    }

    pub(super) async fn must(&self, sql: &str) {
        if let Err(error) = self.client.batch_execute(sql).await {
            panic!("{} in: {sql}", describe(&error));
        }
    }

    pub(super) async fn query(
        &mut self,
        sql: &str,
        params: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, Error> {
        if !self.queries.contains_key(sql) {
            let statement = self.client.prepare(sql).await?;
            self.queries.insert(sql.to_owned(), statement);
        }
        self.client.query(&self.queries[sql], params).await
    }
}

pub(super) async fn run(client: &Client, sql: &str) -> Result<Columns, Error> {
    let mut columns = Columns::new();
    let mut filled = 0;
    for message in client.simple_query(sql).await? {
        match message {
            SimpleQueryMessage::RowDescription(names) => {
                filled = columns.len();
                columns.extend(names.iter().map(|column| (column.name().to_owned(), None)));
            }
            SimpleQueryMessage::Row(row) => {
                for (index, column) in columns[filled..].iter_mut().enumerate() {
                    column.1 = row.get(index).map(str::to_owned);
                }
                filled = columns.len();
            }
            _ => {}
        }
    }
    Ok(columns)
}

pub(super) fn describe(error: &Error) -> String {
    match error.as_db_error() {
        Some(error) => format!("error {}: {}", error.code().code(), error.message()),
        None => error.to_string(),
    }
}

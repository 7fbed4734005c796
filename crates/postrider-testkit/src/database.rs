//! A fresh database for one test.

use crate::connection::{connect, execute};
use crate::server::TestServer;
use crate::{connection, sweeper, template, url};
use tokio_postgres::Client;

/// Returns a row if the server supports `create database … strategy`.
const HAS_STRATEGIES: &str = "select 1 where current_setting('server_version_num')::int >= 150000";

/// A fresh database for one test, on the server of [`TestServer::shared`].
///
/// Dropping the value leaves the database in place, because `Drop` cannot await and a private
/// server deletes its databases on exit. On a long-lived server, call [`Self::drop`] or
/// [`Self::temporary`]. Databases left by failed tests are named `t_` plus 16 hexadecimal digits,
/// the first eight of which are the id of the creating process.
#[derive(Debug)]
pub struct TestDatabase {
    /// The URL of the maintenance database.
    server_url: String,
    name: String,
    is_temporary: bool,
}

impl TestDatabase {
    /// Creates an empty database with a name of its own. It does not have Postrider's schema yet:
    /// install that with `migrate_on_start` on your engine's builder.
    ///
    /// Postrider's helpers for tests accept it as a test database.
    ///
    /// # Panics
    ///
    /// When there is no server, or it does not let us create a database.
    pub async fn create() -> Self {
        Self::create_on(&TestServer::shared().await).await
    }

    /// Creates an empty database on a specific server, given the URL of any database on it.
    ///
    /// # Panics
    ///
    /// When the server cannot be reached, or does not let us create a database.
    pub async fn create_on(server_url: &str) -> Self {
        Self::create_with(&connect(server_url).await, server_url.to_owned(), None).await
    }

    /// Copies a template database, which is much faster than preparing each one from scratch.
    ///
    /// The first call with a given `key`, across all processes that use the server, creates the
    /// template and runs `prepare` with its URL. Other calls wait. Any sessions still open when
    /// `prepare` returns are terminated. If it panics, the next call tries again.
    ///
    /// The template lasts as long as the server, so the key should include everything its content
    /// depends on, such as a digest of the migrations.
    ///
    /// # Panics
    ///
    /// When there is no server, or it does not let us create a database.
    ///
    /// ```no_run
    /// # async fn example() {
    /// use postrider_testkit::TestDatabase;
    ///
    /// let database = TestDatabase::create_from_template("shop, version 3", async |url: String| {
    ///     let (client, connection) =
    ///         tokio_postgres::connect(&url, tokio_postgres::NoTls).await.unwrap();
    ///     tokio::spawn(connection);
    ///     client.batch_execute("create table orders (id bigint)").await.unwrap();
    /// })
    /// .await;
    /// # }
    /// ```
    pub async fn create_from_template<F>(key: &str, prepare: F) -> Self
    where
        F: AsyncFnOnce(String),
    {
        let server_url = TestServer::shared().await;
        let maintenance = connect(&server_url).await;
        let template = template::ensure(&maintenance, &server_url, key, prepare).await;
        Self::create_with(&maintenance, server_url, Some(&template)).await
    }

    async fn create_with(maintenance: &Client, server_url: String, template: Option<&str>) -> Self {
        let name = format!("t_{:08x}{}", std::process::id(), &random_hex()[..8]);
        let mut create = format!("create database {name}");
        if let Some(template) = template {
            create.push_str(&format!(" template {template}"));
            // Twice as fast as the default strategy, which copies pages through the WAL.
            if connection::returns_row(maintenance, HAS_STRATEGIES).await {
                create.push_str(" strategy file_copy");
            }
        }

        execute(maintenance, &create).await;
        Self { server_url, name, is_temporary: false }
    }

    /// Has the database dropped in the background once this value is dropped, unless the test
    /// panics. That keeps a run of many tests small. The last few may outlive the process.
    #[must_use]
    pub fn temporary(mut self) -> Self {
        self.is_temporary = true;
        self
    }

    /// The URL of the database, with full privileges.
    pub fn url(&self) -> String {
        url::with_database(&self.server_url, &self.name)
    }

    /// The name of the database.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Opens a connection, driven by a task on the current runtime until the client is dropped.
    ///
    /// # Panics
    ///
    /// When the server cannot be reached, for example because the test has stopped it.
    pub async fn client(&self) -> Client {
        connect(&self.url()).await
    }

    /// Drops the database, terminating any open sessions.
    ///
    /// # Panics
    ///
    /// When the server cannot be reached.
    pub async fn drop(mut self) {
        self.is_temporary = false;
        execute(&connect(&self.server_url).await, &self.drop_statement()).await;
    }

    fn drop_statement(&self) -> String {
        format!("drop database if exists {} with (force)", self.name)
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        if self.is_temporary && !std::thread::panicking() {
            sweeper::execute_later(self.server_url.clone(), self.drop_statement());
        }
    }
}

pub(crate) fn random_hex() -> String {
    let mut bytes = [0; 8];
    getrandom::fill(&mut bytes).expect("the operating system gives random bytes");
    format!("{:016x}", u64::from_ne_bytes(bytes))
}

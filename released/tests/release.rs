//! The releases, and databases with their data.

use std::path::{Path, PathBuf};

use postrider::{Database, Engine};
use postrider_testkit::{TestDatabase, by_tier, key_of_this_build, wait_until};
use time::OffsetDateTime;
use time::macros::datetime;
use tokio_postgres::Client;

use crate::dump::Dump;
use crate::programs::{Program, TIMEOUT};

/// The key that encrypts the secrets in every dump.
pub(crate) const MASTER_KEY: &str = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=";

/// A release.
#[derive(Clone, Copy)]
pub(crate) struct Release {
    /// The version of its schema, which is the name of its folder.
    pub(crate) schema: i32,
    /// When the dump was taken.
    dumped_at: OffsetDateTime,
    /// The subjects of the orders that were fanned out after the plan was applied, in order.
    pub(crate) late: &'static [&'static str],
    /// The subjects of the events that are owed in the dump, in order.
    pub(crate) owed: &'static [&'static str],
    /// The subjects that were erased, whose jobs were cancelled.
    pub(crate) erased: &'static [&'static str],
}

/// All releases, oldest first.
pub(crate) const RELEASES: [Release; 6] = [
    Release {
        schema: 26,
        dumped_at: datetime!(2026-12-21 13:40:31 UTC),
        late: &[],
        owed: &["owed:1", "owed:2"],
        erased: &[],
    },
    Release {
        schema: 43,
        dumped_at: datetime!(2026-12-26 19:49:43 UTC),
        late: &[],
        // The last is a row of the adopted outbox, whose subject is its type.
        owed: &["owed:1", "owed:2", "order.placed"],
        erased: &["order:3"],
    },
    Release {
        schema: 56,
        dumped_at: datetime!(2026-12-30 13:31:07 UTC),
        late: &["owed:1", "owed:2", "order.placed"],
        owed: &["owed:3", "owed:4"],
        erased: &["order:3"],
    },
    Release {
        schema: 69,
        dumped_at: datetime!(2027-01-01 13:05:14 UTC),
        late: &["owed:1", "owed:2", "order.placed"],
        owed: &["owed:3", "owed:4"],
        erased: &["order:3"],
    },
    Release {
        schema: 80,
        dumped_at: datetime!(2027-01-04 21:55:14 UTC),
        late: &["owed:1", "owed:2", "order.placed"],
        owed: &["owed:3", "owed:4"],
        erased: &["order:3"],
    },
    Release {
        schema: 92,
        dumped_at: datetime!(2027-01-10 12:06:46 UTC),
        late: &["owed:1", "owed:2", "order.placed"],
        owed: &["owed:3", "owed:4"],
        erased: &["order:3"],
    },
];

/// When the dumps of rare states were taken, all within minutes. A later one needs its own time.
const RARE_DUMPED_AT: OffsetDateTime = datetime!(2027-01-10 12:07:09 UTC);

/// Lists what no migration may lose or change: each event with its content, and each job.
const CONTENTS: &str = "
    select concat_ws(' ', 'event', seq, id, tenant, type, subject, key, data, body, headers)
    from postrider.event
    union all select concat_ws(' ', 'job', id, state, event_seq, arguments) from postrider.job
    union all select concat_ws(' ', 'job', id, state, event_seq, arguments)
    from postrider.job_history";

/// Returns the release with this schema.
pub(crate) const fn release(schema: i32) -> Release {
    let mut index = 0;
    while RELEASES[index].schema != schema {
        index += 1;
    }
    RELEASES[index]
}

/// Returns the release with this schema and the later ones, for testing what it introduced. Outside
/// the long tier, only the newest of those is among them.
pub(crate) fn since(schema: i32) -> impl Iterator<Item = Release> {
    let newest = RELEASES[RELEASES.len() - 1].schema;
    RELEASES.into_iter().filter(move |release| {
        by_tier([schema, newest].contains(&release.schema), release.schema >= schema)
    })
}

impl Release {
    /// Returns the path of a file in the release's folder.
    fn file(self, name: &str) -> PathBuf {
        let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../released");
        releases.join(self.schema.to_string()).join(name)
    }

    /// Returns the dump that has one of everything.
    pub(crate) fn dump(self) -> Dump {
        Dump { file: self.file("database.sql"), dumped_at: self.dumped_at }
    }

    /// Returns the dump of states that the other one lacks.
    pub(crate) fn rare_dump(self) -> Dump {
        Dump { file: self.file("rare.sql.gz"), dumped_at: RARE_DUMPED_AT }
    }

    /// Reads a secret from the README, which lists those shown once when the dump was created.
    pub(crate) fn secret(self, name: &str) -> String {
        let readme = std::fs::read_to_string(self.file("README.md")).unwrap();
        let row = readme.lines().find(|line| line.starts_with(&format!("| `{name}` |")));
        let row = row.unwrap_or_else(|| panic!("the README has no row for {name}"));
        row.split('`').nth(3).unwrap().to_owned()
    }
}

/// A database with the data of a release, for one test.
pub(crate) struct Restored {
    pub(crate) db: TestDatabase,
    pub(crate) client: Client,
}

impl Restored {
    /// Restores a dump as if its release had been stopped for `days` days, and does not migrate it.
    pub(crate) async fn untouched(dump: &Dump, days: i64) -> Self {
        let db = TestDatabase::create().await.temporary();
        dump.restore(&db.url(), days).await;
        Self::of(db).await
    }

    /// Restores the release's dump and migrates it.
    pub(crate) async fn migrated(release: Release) -> Self {
        Self::from_template(&release.dump()).await
    }

    /// Restores the release's dump of rare states and migrates it.
    pub(crate) async fn rare(release: Release) -> Self {
        Self::from_template(&release.rare_dump()).await
    }

    /// Restores and migrates the dump as if the release had been stopped for `days` days.
    pub(crate) async fn migrated_after(release: Release, days: i64) -> Self {
        let restored = Self::untouched(&release.dump(), days).await;
        migrate(&restored.db.url()).await;
        restored
    }

    async fn from_template(dump: &Dump) -> Self {
        let key = format!("{} {}", dump.file.display(), key_of_this_build());
        let db = TestDatabase::create_from_template(&key, async |url: String| {
            dump.restore(&url, 0).await;
            migrate(&url).await;
        });
        Self::of(db.await.temporary()).await
    }

    async fn of(db: TestDatabase) -> Self {
        let client = db.client().await;
        Self { db, client }
    }

    /// Returns today's program.
    pub(crate) fn program(&self) -> Program {
        Program::on(&self.db.url())
    }

    /// Cancels the replay and deletes the retention rule of the dump, which keep old events.
    pub(crate) async fn let_events_expire(&self, release: Release) {
        if release.schema >= 43 {
            self.program().ok(&["replays", "cancel", "1"]).await;
            self.program().ok(&["retention", "delete", "payment.*"]).await;
        }
    }

    /// Runs today's maintenance once.
    pub(crate) async fn maintain(&self) {
        let engine = Engine::builder(self.database()).start();
        let engine = engine.await.unwrap();
        engine.maintain().await.unwrap();
        engine.shutdown().await;
    }

    /// Returns the id of the job with this kind and these arguments, which differs between dumps.
    pub(crate) async fn job_id(&self, kind: &str, arguments: &str) -> String {
        let jobs = "select id, subscription_id, arguments from postrider.job
            union all select id, subscription_id, arguments from postrider.job_history";
        let id = format!(
            "select job.id::text from ({jobs}) job
             join postrider.subscription kind on kind.id = job.subscription_id
             where kind.name = '{kind}' and job.arguments = '{arguments}'"
        );
        self.texts(&id).await.remove(0)
    }

    /// Returns the database, as the library takes it.
    pub(crate) fn database(&self) -> Database {
        Database::new(&self.db.url()).unwrap()
    }

    /// Runs a query and returns the first column as strings.
    pub(crate) async fn texts(&self, sql: &str) -> Vec<String> {
        let rows = self.client.query(sql, &[]).await;
        let rows = rows.unwrap_or_else(|error| panic!("{sql}: {error:?}"));
        rows.iter().map(|row| row.get(0)).collect()
    }

    /// Waits until a query returns these texts.
    pub(crate) async fn wait_for(&self, sql: &str, expected: &[&str]) {
        wait_until(&format!("`{sql}` returns {expected:?}"), TIMEOUT, async || {
            let found = self.texts(sql).await;
            (found == expected).then_some(()).ok_or(format!("{found:?}"))
        })
        .await;
    }
}

/// Migrates a database, and asserts that it has kept all its events and jobs.
async fn migrate(url: &str) {
    let client = Database::new(url).unwrap().connect().await.unwrap();
    let contents = async || {
        let rows = client.query(CONTENTS, &[]).await.unwrap();
        Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0)))
    };

    let mut lost = contents().await;
    Program::on(url).ok(&["migrate"]).await;

    let kept = contents().await;
    lost.retain(|row| !kept.contains(row));
    assert!(lost.is_empty(), "the migration has lost or changed {lost:#?}");
}

//! Writers and ordered handlers on a fleet, whose history `postrider check` judges.

use std::collections::HashSet;
use std::error::Error;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use postrider::{
    Database, Delivery, Engine, EventType, Fleet, Handle, Job, Kind, Lanes, NewEvent, OnFailure,
    Recorder, Schema, Subscription,
};
use postrider_testkit::wait_until;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio_postgres::Client;

use crate::program::{PATIENCE, command, end};

/// The application's table. Its rows decide which transactions have committed.
pub(crate) const ENTRIES: &str =
    "create table entries (tenant text, item text, primary key (tenant, item))";
const RECIPIENTS: [&str; 3] = ["single", "batched", "post"];
/// The time per transaction that limits a writer's load.
const PAUSE: Duration = Duration::from_millis(50);

/// The writer of some tenants, which it changes in one transaction.
pub(crate) struct Writer {
    tenants: Vec<String>,
    /// A busy writer has one key, and pauses inside its transactions. So whoever locks the tables
    /// comes between two of its writes to that key.
    is_busy: bool,
    /// Its database, and its connection. Locked during each transaction.
    place: tokio::sync::Mutex<(String, Option<Client>)>,
    commits: AtomicUsize,
}

#[derive(Default)]
struct History {
    lines: Mutex<Vec<Value>>,
    is_over: AtomicBool,
}

pub(crate) struct Load {
    history: Arc<History>,
    writers: Vec<Arc<Writer>>,
    tasks: JoinSet<()>,
    engine: Handle,
}

impl History {
    fn note(&self, fact: &str, value: &Value) {
        let mut lines = self.lines.lock().unwrap();
        let at = u64::try_from(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros()).unwrap();
        lines.push(json!({"at": at, "by": "test", fact: value}));
    }

    fn handle(&self, recipient: &str, item: &str) -> std::future::Ready<()> {
        for fact in ["started", "succeeded"] {
            self.note(fact, &json!({"recipient": recipient, "item": item}));
        }
        std::future::ready(())
    }
}

impl Writer {
    async fn run(self: Arc<Self>, history: Arc<History>) {
        for position in (1..).take_while(|_| !history.is_over.load(SeqCst)) {
            let mut place = self.place.lock().await;
            let written = self.write(&mut place, position, &history).await;
            drop(place);

            if written.is_ok() {
                self.commits.fetch_add(1, SeqCst);
            }
            if written.is_err() || !self.is_busy {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    async fn write(
        &self,
        (url, kept): &mut (String, Option<Client>),
        position: u64,
        history: &History,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let mut client = match kept.take() {
            Some(client) => client,
            None => Database::new(url)?.connect().await?,
        };
        let recorder = Recorder::new(&Schema::default());
        let key = format!("key {}", if self.is_busy { 0 } else { position % 3 });
        let mut transaction = client.transaction().await?;
        for tenant in &self.tenants {
            let item = format!("{tenant} {position}");
            let items = json!([
                {"item": item, "tenant": tenant, "key": key, "position": position, "to": RECIPIENTS}
            ]);
            history.note("produced", &json!({"transaction": item, "items": items}));
            transaction.execute("insert into entries values ($1, $2)", &[tenant, &item]).await?;
            transaction.execute("select postrider.lock_key($1, $2)", &[&key, tenant]).await?;
            let event = NewEvent::new("entry.made", &item)?.key(&key)?.tenant(tenant)?;
            recorder.record(&mut transaction, &event).await?;
            let job =
                "select postrider.enqueue('post', to_jsonb($1::text), tenant => $2, key => $3)";
            transaction.execute(job, &[&item, tenant, &key]).await?;
        }
        if self.is_busy {
            tokio::time::sleep(PAUSE).await;
        }
        match position % 7 {
            0 => transaction.rollback().await?,
            _ => transaction.commit().await?,
        }
        *kept = Some(client);
        Ok(())
    }
}

impl Load {
    /// Serves a fleet, and starts a writer for each pair of a URL and tenants. The first is busy.
    pub(crate) async fn start(main: &str, fleet: Fleet, writers: &[(&str, &[&str])]) -> Self {
        let history = Arc::new(History::default());
        for name in RECIPIENTS {
            history.note("recipient", &json!({"name": name, "ordered": true}));
        }
        let builder = || {
            let [single, batched, jobs] = [(); 3].map(|()| Arc::clone(&history));
            let order = || Lanes::in_order(OnFailure::Block);
            let ordered = |name: &str| Subscription::new(name, ["entry.*"]).unwrap().lanes(order());
            Engine::builder(Database::new(main).unwrap())
                .fleet(fleet.clone())
                .declare(EventType::new("entry.made").unwrap())
                .subscribe(ordered("single"), move |it: Delivery| {
                    single.handle("single", &it.event.subject)
                })
                .subscribe(ordered("batched").batch(20), move |it: Delivery| {
                    batched.handle("batched", &it.event.subject)
                })
                .handle(Kind::named("post").unwrap().lanes(order()), move |job: Job<String>| {
                    jobs.handle("post", &job.arguments)
                })
        };
        builder().declare_only().await.unwrap();
        let engine = builder().start().await.unwrap();
        let writers = Vec::from_iter(writers.iter().enumerate().map(|(index, (url, tenants))| {
            Arc::new(Writer {
                tenants: tenants.iter().map(ToString::to_string).collect(),
                is_busy: index == 0,
                place: (url.to_string(), None).into(),
                commits: 0.into(),
            })
        }));
        let tasks = writers.iter().map(|it| Arc::clone(it).run(Arc::clone(&history))).collect();
        Self { history, writers, tasks, engine }
    }

    pub(crate) fn note(&self, fact: &str, value: &Value) {
        self.history.note(fact, value);
    }

    /// Sends the first writer to another database.
    pub(crate) async fn switch(&self, url: &str) {
        *self.writers[0].place.lock().await = (url.to_owned(), None);
    }

    /// Waits until every writer has ended some more transactions.
    pub(crate) async fn continues(&self) {
        self.writers.iter().for_each(|writer| writer.commits.store(0, SeqCst));
        wait_until("all writers continue", PATIENCE, async || {
            let stuck = self.writers.iter().find(|writer| writer.commits.load(SeqCst) < 8);
            stuck.map_or(Ok(()), |writer| Err(format!("not that of {:?}", writer.tenants)))
        })
        .await;
    }

    /// Ends the load, and has its history and the tables of the `databases` checked.
    pub(crate) async fn check(self, databases: &[String]) {
        let Self { history, tasks, engine, .. } = self;
        history.is_over.store(true, SeqCst);
        tasks.join_all().await;
        let left = "select count(*) from (select from postrider.owed union all
            select from postrider.fanout_failure union all select from postrider.job union all
            select from pg_prepared_xacts where database = current_database()) rows";
        let mut committed = HashSet::<String>::new();
        for url in databases {
            let client = Database::new(url).unwrap().connect().await.unwrap();
            wait_until("all work is done", PATIENCE * 3, async || {
                let left: i64 = client.query_one(left, &[]).await.unwrap().get(0);
                (left == 0).then_some(()).ok_or(format!("{left} rows are left"))
            })
            .await;
            let rows = client.query("select item from entries", &[]).await.unwrap();
            committed.extend(rows.iter().map(|row| row.get::<_, String>(0)));
        }
        engine.shutdown().await;
        let lines = history.lines.lock().unwrap().clone();
        for name in lines.iter().filter_map(|line| line["produced"]["transaction"].as_str()) {
            let outcome = if committed.contains(name) { "committed" } else { "rolled_back" };
            history.note("ended", &json!({"transaction": name, "outcome": outcome}));
        }
        let file = std::env::temp_dir().join(format!("{}.jsonl", uuid::Uuid::new_v4()));
        let lines = Vec::from_iter(history.lines.lock().unwrap().iter().map(Value::to_string));
        std::fs::write(&file, lines.join("\n")).unwrap();
        for url in databases {
            let mut check = command(&["check", "--at-rest", "--database-url", url, "--history"]);
            check.arg(&file);
            println!("{}", end(check).await.code(0).out);
        }
        std::fs::remove_file(file).unwrap();
    }
}

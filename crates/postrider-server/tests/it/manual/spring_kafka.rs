//! Runs `examples/spring-kafka` against Apache Kafka, and kills both of its applications.

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use postrider_testkit::by_tier;
use reqwest::Url;
use serde_json::{Value, json};

use super::{ROOT, Shell, blocks, page};
use crate::program::{PATIENCE, Program, Running};

/// Enough orders to reach each of the topic's three partitions.
const SOME: i64 = 30;

/// Copies the example. The library's `.mvn` has the options that the static checks need.
const COPY: &str = r#""$ROOT/clients/java/install.sh"
    cp -R "$ROOT"/examples/spring-kafka/* "$ROOT/clients/java/.mvn" .
    rm -rf ./*/target"#;

/// The sessions that wait in [`Application::hold_inserts`], whose locks have the class 9.
const HELD: &str = "from pg_locks
    where locktype = 'advisory' and not granted and classid = 9
      and database = (select oid from pg_database where datname = current_database())";

/// One of the two applications, with its own database.
struct Application {
    program: Program,
    shell: Shell,
    script: String,
    process: Option<Process>,
}

/// Dropping it kills the JVM and its engine at once, as the loss of their machine would.
struct Process {
    group: Pid,
    running: Running,
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = killpg(self.group, Signal::SIGKILL);
    }
}

impl Application {
    async fn new(built: &Shell, name: &str, settings: &str) -> Self {
        let program = Program::empty().await;
        let url = Url::parse(&program.db.url()).unwrap();
        let address = format!("{}:{}", url.host_str().unwrap(), url.port().unwrap_or(5432));
        let shell = Shell::new()
            .with("SPRING_DATASOURCE_URL", &format!("jdbc:postgresql://{address}{}", url.path()))
            .with("SPRING_DATASOURCE_USERNAME", url.username())
            .with("SPRING_DATASOURCE_PASSWORD", url.password().unwrap_or_default());

        let jar = built.directory.join(format!("{name}/target/{name}.jar"));
        let java = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.io.tmpdir=$PWD";
        let script = format!("exec {java} -jar {} {settings}", jar.display());
        Self { program, shell, script, process: None }
    }

    /// Starts the application, and returns the rest of the line that has `words`.
    async fn start(&mut self, words: &str) -> String {
        let child = self.shell.command(&self.script).process_group(0).spawn().unwrap();
        let group = Pid::from_raw(child.id().unwrap().try_into().unwrap());
        let process = self.process.insert(Process { group, running: Running::spawned(child) });
        process.running.wait_for(words).await.split_once(words).unwrap().1.to_owned()
    }

    /// Makes each insert into `table` wait, until the next kill.
    async fn hold_inserts(&self, table: &str) {
        let hold = format!(
            "create or replace function public.hold() returns trigger language plpgsql
               set lock_timeout = 0 as $$
               begin
                 perform pg_advisory_xact_lock_shared(9, hashtext(tg_argv[0]));
                 return new;
               end $$;
             create trigger hold before insert on {table}
               for each row execute function public.hold('{table}');
             select pg_advisory_lock(9, hashtext('{table}'))"
        );
        self.program.client.batch_execute(&hold).await.unwrap();
    }

    async fn wait_for_held_tables(&self, count: i64) {
        let tables = format!("select count(distinct objid) {HELD}");
        self.program.wait_for_count("the inserts are held", &tables, count).await;
    }

    async fn kill(&mut self) {
        self.process = None;

        // A held statement does not notice that its client is gone, and could still commit.
        let release =
            format!("select pg_terminate_backend(pid) {HELD}; select pg_advisory_unlock_all()");
        self.program.client.batch_execute(&release).await.unwrap();
    }

    async fn amounts(&self, table: &str) -> Vec<(i64, i64)> {
        let rows = self.program.client.query(&format!("table {table} order by 1"), &[]).await;
        rows.unwrap().iter().map(|row| (row.get(0), row.get(1))).collect()
    }
}

struct Shop {
    orders: Application,
    ledger: Application,
    servers: String,
    topic: String,
    http: reqwest::Client,
    orders_url: String,
    /// The orders from 1 to this id were confirmed to their customers.
    placed: i64,
    _built: Shell,
}

impl Shop {
    /// Follows the example's page, and lets its build check the format and the code too.
    async fn start() -> Self {
        let [build, subscribe] = blocks(&page("examples/spring-kafka/README.md"), "sh");
        let built = Shell::new().inheriting().with("ROOT", ROOT);
        built.ok(&format!("{COPY}\n{} --batch-mode -Pchecks", build.trim())).await;

        let servers = std::env::var("POSTRIDER_TEST_KAFKA_URL").unwrap().replace("kafka://", "");
        let topic = format!("orders-{}", uuid::Uuid::new_v4());
        // With an instance id, the group does not wait for the killed consumer.
        let consumer = format!(
            "--ledger.topic={topic} --spring.kafka.bootstrap-servers={servers} \
             --spring.kafka.consumer.group-id={topic} \
             --spring.kafka.consumer.properties.group.instance.id=ledger"
        );
        let ledger = Application::new(&built, "ledger", &consumer).await;
        let orders = Application::new(&built, "orders", "--server.port=0").await;

        let subscribe = subscribe.replace("localhost:9092", &servers);
        let subscribe = subscribe.replace("topic=orders", &format!("topic={topic}"));
        Shell::new().with("DATABASE_URL", &orders.program.db.url()).ok(&subscribe).await;

        let _ = postrider_tls::provider().install_default();
        let http = reqwest::Client::builder().no_proxy().timeout(PATIENCE).build().unwrap();
        let orders_url = String::new();
        let mut shop =
            Self { orders, ledger, servers, topic, http, orders_url, placed: 0, _built: built };
        shop.start_ledger().await;
        shop.start_orders().await;
        shop
    }

    async fn start_ledger(&mut self) {
        self.ledger.start("Started LedgerService").await;
    }

    async fn start_orders(&mut self) {
        let rest = self.orders.start("Tomcat started on port ").await;
        self.orders_url = format!("http://127.0.0.1:{}/orders", rest.split(' ').next().unwrap());
    }

    /// Places orders in the background until a request fails, and yields the last confirmed id.
    fn start_placing(&self, count: i64) -> tokio::task::JoinHandle<i64> {
        let http = self.http.clone();
        let url = self.orders_url.clone();
        let before = self.placed;

        tokio::spawn(async move {
            for id in before + 1..=before + count {
                match http.put(format!("{url}/{id}?cents={}", 100 * id)).send().await {
                    Ok(answer) => assert!(answer.status().is_success(), "{answer:?}"),
                    Err(_) => return id - 1,
                }
            }
            before + count
        })
    }

    async fn place(&mut self, count: i64) {
        assert_eq!(self.start_placing(count).await.unwrap(), self.placed + count);
        self.placed += count;
    }

    async fn wait_for_entries(&self, orders: i64) {
        let booked = format!("select least(count(distinct order_id), {orders}) from ledger");
        self.ledger.program.wait_for_count("the orders are booked", &booked, orders).await;
    }

    /// Kills the order service when Kafka has a record whose delivery is not completed, and another
    /// order has no event yet.
    async fn kill_orders_halfway(&mut self) {
        self.wait_for_deliveries().await;
        self.orders.hold_inserts("postrider.job_history").await;
        self.place(1).await;
        self.orders.wait_for_held_tables(1).await;

        self.orders.hold_inserts("postrider.event").await;
        let unanswered = self.start_placing(1);
        self.orders.wait_for_held_tables(2).await;
        self.orders.kill().await;

        assert_eq!(unanswered.await.unwrap(), self.placed);
        assert_eq!(self.orders.program.count("select count(*) from orders").await, self.placed);
        self.start_orders().await;
    }

    /// Kills the consumer when the inbox has accepted an event whose entry is not written.
    async fn kill_ledger_halfway(&mut self) {
        self.ledger.hold_inserts("public.ledger").await;
        self.place(SOME).await;
        self.ledger.wait_for_held_tables(1).await;
        self.ledger.kill().await;
        self.start_ledger().await;
    }

    async fn kill_both_under_load(&mut self) {
        let placing = self.start_placing(100_000);
        self.wait_for_entries(self.placed + 10 * SOME).await;
        self.ledger.kill().await;
        self.orders.kill().await;
        self.placed = placing.await.unwrap();

        self.start_ledger().await;
        self.start_orders().await;
    }

    /// Waits until each event has been sent for the last time, which can take a lease.
    async fn wait_for_deliveries(&self) {
        let left = "select (select count(*) from postrider.owed) + count(*) from postrider.job";
        self.orders.program.wait_for_count("no delivery is left", left, 0).await;
    }

    async fn records(&self) -> Vec<Value> {
        let broker = std::env::var("POSTRIDER_TEST_KAFKA").unwrap();
        let broker: Value = serde_json::from_str(&broker).unwrap();
        let read = self.http.post(format!("{}/read", broker["clients_url"].as_str().unwrap()));
        let read = read.json(&json!({ "servers": self.servers, "topic": self.topic }));
        read.send().await.unwrap().json().await.unwrap()
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_order_is_booked_once_although_both_applications_are_killed() {
    let mut shop = Shop::start().await;
    shop.place(SOME).await;

    shop.kill_orders_halfway().await;
    shop.kill_ledger_halfway().await;
    for _ in 0..by_tier(0, 5) {
        shop.kill_both_under_load().await;
    }

    // These orders follow all repetitions in the topic, so the consumer has then seen those.
    shop.wait_for_deliveries().await;
    shop.place(SOME).await;
    shop.wait_for_entries(shop.placed).await;

    let expected: Vec<_> = (1..=shop.placed).map(|id| (id, 100 * id)).collect();
    assert_eq!(shop.orders.amounts("orders").await, expected);
    assert_eq!(shop.ledger.amounts("ledger").await, expected);
    assert!(shop.records().await.len() > expected.len(), "no kill made Kafka repeat a record");
}

//! A fleet of real processes on two servers, under load and random faults.

use std::path::PathBuf;
use std::time::Duration;

use nix::sys::signal::Signal;
use postrider::Database;
use postrider_embedded::PrivateServer;
use postrider_testkit::{TestDatabase, TestServer, wait_until};
use tokio::task::JoinSet;

use crate::program::{Running, command, end};

const PATIENCE: Duration = Duration::from_secs(180);

#[derive(Debug, Clone, Copy)]
enum Fault {
    Join,
    Leave,
    KillProcess,
    FreezeProcess,
    KillServer,
}

struct World {
    processes: Vec<Running>,
    producers: JoinSet<()>,
    /// The URLs, and whether each is listed. They alternate between the servers.
    databases: Vec<(String, bool)>,
    servers: [PrivateServer; 2],
    main: String,
    file: PathBuf,
}

fn random(below: usize) -> usize {
    usize::from(uuid::Uuid::new_v4().as_fields().1) % below
}

async fn shop(server: &PrivateServer) -> String {
    let database = TestDatabase::create_on(&server.url()).await;
    end(command(&["migrate", "--database-url", &database.url()])).await.code(0);
    database.client().await.batch_execute(include_str!("fleet.sql")).await.unwrap();
    database.url()
}

/// Returns the orders, and the deliveries that are missing or misplaced.
async fn verdict(client: &tokio_postgres::Client) -> [i64; 3] {
    let row = client.query_one("table verdict", &[]).await.unwrap();
    [row.get(0), row.get(1), row.get(2)]
}

/// Places orders whenever the database takes them, and rolls some back.
async fn produce(url: String) {
    let mut pace = tokio::time::interval(Duration::from_millis(300));
    pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        pace.tick().await;
        let Ok(client) = Database::new(&url).unwrap().connect().await else { continue };
        let order = ["begin; select place_order(); rollback", "select place_order()"];
        while client.batch_execute(order[random(8).min(1)]).await.is_ok() {
            pace.tick().await;
        }
    }
}

impl World {
    fn command(&self, line: &str) -> tokio::process::Command {
        let mut command = command(&Vec::from_iter(line.split(' ')));
        command.env("DATABASE_URL", &self.main).env("POSTRIDER_FLEET", &self.file);
        command
    }

    async fn serve(&mut self) {
        let process = Running::spawn(self.command("serve --fleet-sleep-after 1s"));
        process.wait_for("ready: ").await;
        self.processes.push(process);
    }

    fn write_list(&self) {
        let listed = self.databases.iter().enumerate().filter(|(_, (_, is_listed))| *is_listed);
        let lines = Vec::from_iter(listed.map(|(number, (url, _))| format!("d{number} {url}")));
        std::fs::write(self.file.with_extension("new"), lines.join("\n")).unwrap();
        std::fs::rename(self.file.with_extension("new"), &self.file).unwrap();
    }

    async fn join(&mut self) {
        let url = shop(&self.servers[self.databases.len() % 2]).await;
        self.producers.spawn(produce(url.clone()));
        self.databases.push((url, true));
        self.write_list();
    }

    /// Waits until the listed databases of these servers have delivered a new order.
    async fn progress(&self, servers: &[usize]) {
        for (number, (url, is_listed)) in self.databases.iter().enumerate() {
            if *is_listed && servers.contains(&(number % 2)) {
                let client = Database::new(url).unwrap().connect().await.unwrap();
                let [before, ..] = verdict(&client).await;
                wait_until("a database delivers", PATIENCE, async || {
                    let [orders, missing, _] = verdict(&client).await;
                    let logs = || Vec::from_iter(self.processes.iter().map(Running::err));
                    let state = || format!("d{number}: {missing} of {orders}: {:#?}", logs());
                    (orders - missing > before).then_some(()).ok_or_else(state)
                })
                .await;
            }
        }
    }

    async fn suffer(&mut self, fault: Fault) {
        println!("{fault:?}");
        match fault {
            Fault::Join => self.join().await,
            Fault::Leave => {
                let number = random(self.databases.len());
                self.databases[number].1 ^= true;
                self.write_list();
            }
            Fault::KillProcess => {
                self.processes.remove(random(3)).signal(Signal::SIGKILL);
                self.progress(&[0, 1]).await;
                self.serve().await;
            }
            Fault::FreezeProcess => {
                let process = &self.processes[random(3)];
                process.signal(Signal::SIGSTOP);
                self.progress(&[0, 1]).await;
                process.signal(Signal::SIGCONT);
            }
            Fault::KillServer => {
                // The first server also has the main database.
                let number = random(2);
                self.servers[number].kill_hard().await;
                self.progress(&[1 - number]).await;
                self.servers[number].restart().await.unwrap();
            }
        }
        self.progress(&[0, 1]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: waits for real leases"]
async fn torture_loses_repeats_and_reorders_nothing() {
    let servers = [TestServer::own().await, TestServer::own().await];
    let main = shop(&servers[0]).await;
    let file = servers[0].log_file().with_file_name("fleet");
    let mut world = World {
        processes: Default::default(),
        producers: Default::default(),
        databases: Default::default(),
        servers,
        main,
        file,
    };
    world.write_list();
    let ledger = "subscriptions create ledger --type order.* --in-order block --sink sql \
        --set function=public.book";
    for line in ["types declare order.placed", ledger] {
        end(world.command(line)).await.code(0);
    }
    for _ in 0..3 {
        world.join().await;
        world.serve().await;
    }
    world.progress(&[0, 1]).await;
    let rounds = postrider_testkit::by_tier(1, 5);
    for _ in 0..rounds {
        use Fault::{FreezeProcess, Join, KillProcess, KillServer, Leave};
        let mut faults = vec![Join, Leave, KillProcess, FreezeProcess, KillServer];
        while !faults.is_empty() {
            world.suffer(faults.remove(random(faults.len()))).await;
        }
    }
    world.databases.iter_mut().for_each(|(_, is_listed)| *is_listed = true);
    world.write_list();
    world.producers.shutdown().await;
    for (url, _) in &world.databases {
        let client = Database::new(url).unwrap().connect().await.unwrap();
        wait_until("every order is booked once, in its place", PATIENCE, async || {
            let found = verdict(&client).await;
            let is_whole = found[0] > 0 && found[1..] == [0, 0];
            is_whole.then(|| println!("{found:?}")).ok_or(format!("{found:?}"))
        })
        .await;
    }
    end(world.command("check")).await.code(0);
}

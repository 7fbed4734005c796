//! Two tenants with the same history, of which one is moved back and forth and the other stays.
//!
//! The driver is the application and the operator. It runs `tenants move`, kills and repeats the
//! command, and switches the tenant's writes between two transactions. In the end, handlers and
//! receivers must have seen the same of both twins.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use postrider_checker::now;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio_postgres::Client;

use super::observations;
use super::twins::{History, TENANT};
use super::writes::write_surely;
use crate::databases::FIRST;
use crate::http::{self, Message};
use crate::killer::Killer;
use crate::names::TWIN_CHANGED;
use crate::random::Random;
use crate::world::World;
use crate::world::observations::{Attempt, Work};
use crate::{Result, pause, signature};

const MOVER: &str = "mover";
const STAYER: &str = "stayer";
const TWINS: [&str; 2] = [MOVER, STAYER];

/// The database in which both twins begin.
const START: &str = FIRST[0];
/// The minimum number of moves, even if the load is over.
const MOVES_MIN: u32 = 2;

/// The receiver of one endpoint of one twin.
struct Receiver {
    world: Rc<World>,
    tenant: &'static str,
    name: &'static str,
    secret: RefCell<String>,
    random: RefCell<Random>,
}

/// Gives each twin an endpoint of its own, and one from a plan file that both databases have. The
/// second is rotated, so that the other database has the wrong secret for it.
pub(super) async fn set_up(world: &Rc<World>) -> Result {
    let mut plan_file = "name = \"twins\"\n".to_owned();
    let mut planned = Vec::new();
    for tenant in TWINS {
        world.observations.borrow_mut().of(tenant).home = START;

        let (receiver, url) = Receiver::start(world, tenant, "twin-endpoint").await?;
        let create = format!("endpoints create {url} --tenant {tenant} --type {TWIN_CHANGED}");
        receiver.learn_secret(&create).await?;

        let (receiver, url) = Receiver::start(world, tenant, "twin-planned-endpoint").await?;
        plan_file += &format!(
            "[endpoints.{tenant}]\nurl = '{url}'\ntenant = '{tenant}'\ntypes = ['{TWIN_CHANGED}']\n"
        );
        planned.push((receiver, url));
    }

    world.sandbox.write("twins.toml", plan_file.as_bytes(), 0o644)?;
    for database in FIRST {
        world.operate_in(database, "apply twins.toml").await?;
    }

    for (receiver, url) in planned {
        let sql = format!("select id from postrider.endpoint where url = '{url}'");
        let id = world.postgres.run_in(START, &sql).await?.concat().concat();
        receiver.learn_secret(&format!("endpoints rotate {id} --overlap 0s")).await?;
    }

    Ok(())
}

impl Receiver {
    /// Returns the receiver and its URL.
    async fn start(
        world: &Rc<World>,
        tenant: &'static str,
        name: &'static str,
    ) -> Result<(Rc<Self>, String)> {
        let random = Random::new(world.plan.seed, &format!("{name} {tenant}")).into();
        let secret = RefCell::default();
        let receiver = Rc::new(Self { world: Rc::clone(world), tenant, name, secret, random });

        let serving = Rc::clone(&receiver);
        let url = http::serve(world, name, async move |request| serving.answer(&request)).await?;
        Ok((receiver, url))
    }

    /// Runs a command that prints the endpoint's new secret.
    async fn learn_secret(&self, command: &str) -> Result {
        let output = self.world.operate_in(START, &format!("{command} --json")).await?;
        let output: Value = serde_json::from_str(&output)?;
        self.secret.replace(output["secret"].as_str().ok_or("no secret was printed")?.into());
        Ok(())
    }

    fn answer(&self, request: &Message) -> Message {
        let Self { world, tenant, name, .. } = self;
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        let label = body["data"]["label"].as_str().unwrap_or_default().into();
        let work = Work { recipient: (*name).into(), label };

        if !self.has_valid_signature(request) {
            let summary = format!("{work} of {tenant} is not signed with the endpoint's secret");
            world.journal.find("twins", summary, now(), now(), Vec::new());
        }
        if world.has_load.get() && self.random.borrow_mut().one_in(15) {
            return Message::response(500, "");
        }

        let attempt = Attempt { tenant: (*tenant).into(), work, position_in_key: None };
        observations::succeed(world, attempt);
        Message::response(200, "")
    }

    fn has_valid_signature(&self, request: &Message) -> bool {
        let id = request.header("webhook-id");
        let timestamp = request.header("webhook-timestamp");
        let due = signature::standard(&self.secret.borrow(), id, timestamp, &request.body);
        due.is_ok_and(|due| request.header("webhook-signature") == due)
    }
}

/// Writes the history and moves the tenant, until the load is over and the last move has ended.
pub(super) async fn run(world: Rc<World>) {
    // The writes must not switch while the outcome of a transaction is unknown.
    let writing = Mutex::new(());
    let has_ended = Cell::new(false);

    let moving = async {
        keep_moving(&world, &writing).await;
        has_ended.set(true);
    };
    tokio::join!(keep_writing(&world, &writing, &has_ended), moving);
}

/// Writes 5 to 25 transactions a second for each twin, until the last move has ended.
async fn keep_writing(world: &World, writing: &Mutex<()>, has_ended: &Cell<bool>) {
    let mut history = History::new(world.plan.seed);
    let mut random = Random::new(world.plan.seed, "twins' pauses");
    let mut clients = BTreeMap::new();
    let gap_ms = 4000 / world.plan.rate.clamp(20, 100);

    for number in (1..).take_while(|_| !has_ended.get()) {
        let turn = writing.lock().await;
        write(world, &mut clients, number, &history.next_transaction()).await;
        drop(turn);
        pause(random.between(0, 2 * gap_ms)).await;
    }

    let _turn = writing.lock().await;
    write(world, &mut clients, 0, &history.finish()).await;
}

/// Writes the same statements for both twins. In the same database they share the transaction, so
/// that their deliveries share batches.
async fn write(
    world: &World,
    clients: &mut BTreeMap<&'static str, Option<Client>>,
    number: u32,
    statements: &str,
) {
    let mut by_database = BTreeMap::<_, String>::new();
    for tenant in TWINS {
        *by_database.entry(home(world, tenant)).or_default() += &statements.replace(TENANT, tenant);
    }

    for (database, statements) in by_database {
        let client = clients.entry(database).or_default();
        write_surely(world, database, client, &format!("twins {number}"), &statements).await;
    }
}

fn home(world: &World, tenant: &str) -> &'static str {
    world.observations.borrow_mut().of(tenant).home
}

/// Moves the tenant every few seconds, at least there and back. Some moves are cancelled.
async fn keep_moving(world: &World, writing: &Mutex<()>) {
    let mut random = Random::new(world.plan.seed, "moves");
    let mut killer = Killer::new(world, "move");

    let mut finished = 0;

    loop {
        pause(random.between(1000, 4000)).await;
        if finished >= MOVES_MIN && !world.has_load.get() {
            break;
        }

        let target = if home(world, MOVER) == FIRST[0] { FIRST[1] } else { FIRST[0] };
        let command = format!("tenants move {MOVER} --to {target} --wait 90s");
        world.journal.say(&format!("{MOVER} is being moved to {target}"));
        world.is_moving.set(true);
        killer.insist(world, &command).await;

        // The application copies its data, while it still writes to the old database.
        pause(random.between(0, 1000)).await;
        if random.one_in(5) {
            killer.insist(world, &format!("{command} --cancel")).await;
            world.journal.count("moves", "cancelled", 1);
        } else {
            switch(world, writing, target).await;
            pause(random.between(0, 1000)).await;
            killer.insist(world, &format!("{command} --switched")).await;
            world.journal.count("moves", "finished", 1);
            finished += 1;
        }
        world.is_moving.set(false);
    }
}

async fn switch(world: &World, writing: &Mutex<()>, target: &'static str) {
    let _turn = writing.lock().await;
    world.journal.log("driver", &format!("{MOVER} now writes to {target}"));

    let mut observations = world.observations.borrow_mut();
    let mover = observations.of(MOVER);
    mover.home = target;
    mover.has_moved = true;
}

/// Compares what was seen of the twins, once the run is at rest.
pub(super) fn judge(world: &World) {
    let journal = &world.journal;
    let find = |summary| journal.find("twins", summary, journal.began, now(), Vec::new());
    let moved = world.observations.borrow_mut().of(MOVER).done();
    let stayed = world.observations.borrow_mut().of(STAYER).done();
    journal.count("checked", "twins", moved.union(&stayed).count() as u64);

    for (one, other, who) in [(&stayed, &moved, "stayed"), (&moved, &stayed, "moved")] {
        for work in one.difference(other) {
            let summary = format!("only the twin that {who} had {work}");
            // A report keeps only the first few.
            journal.log("driver", &summary);
            find(summary);
        }
    }
}

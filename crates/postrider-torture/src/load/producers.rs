//! Business transactions that record events, enqueue jobs and write to the watched and the adopted
//! table.

use std::rc::Rc;
use std::time::Duration;

use postrider_checker::{Fact, Item, Outcome, now};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};
use tokio_postgres::Client;

use super::writes::{connect, judge_failure, may_be_undone};
use crate::kinds::Load;
use crate::postgres::{MAIN, rows, value};
use crate::random::Random;
use crate::recipients::{BURST, LARGE, ORDERS, RARE, SKEWED, WATCHED};
use crate::world::World;
use crate::{Result, pause};

/// The number of producers that share the plan's rate.
const PRODUCERS: u32 = 4;
/// The account of the open writer, which no other producer waits for.
const RESERVED_ACCOUNT: u32 = 1000;
/// Two unique chores that the open writer enqueues again, the newer one first. An operator's
/// command that locks them by id and waits would deadlock with it.
const OLDER_CHORE: &str = "older";
const NEWER_CHORE: &str = "newer";

/// An item that is a row of the adopted table. Its event has the watched table's type.
const OUTBOX_ROW: &str = "outbox";

/// A planned transaction.
struct Business {
    /// The accounts that it locks, which take turns as the keys of its items.
    accounts: Vec<u32>,
    /// The types of its events and the kinds of its jobs.
    items: Vec<&'static str>,
    /// The time for which it stays open after writing them.
    open_ms: u32,
    /// An item that is written after that time, and undone by a savepoint.
    afterthought: Option<&'static str>,
    commits: bool,
}

/// Returns the mean number of orders in a transaction. At high rates transactions grow instead of
/// multiplying, so that the producers keep up on a busy machine.
fn mean_orders(world: &World) -> u32 {
    (world.plan.rate / 40).max(2)
}

pub(super) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    let interval = Duration::from_secs(1) * mean_orders(world) * PRODUCERS / world.plan.rate;
    let mut streams = vec![(None, interval); PRODUCERS as usize];
    streams.push((Some(RARE), Duration::from_secs(1)));
    if world.plan.has(Load::Large) {
        streams.push((Some(LARGE), Duration::from_secs(6)));
    }
    if world.plan.has(Load::Batches) {
        // As many events again as the plan's rate, within what the slowest recipient can drain.
        streams.push((Some(BURST), Duration::from_secs(100) / world.plan.rate.clamp(20, 100)));
    }
    if world.recipients.iter().any(|recipient| recipient.types.contains(&SKEWED)) {
        streams.push((Some(SKEWED), Duration::from_secs(30) / world.plan.rate.clamp(20, 100)));
    }

    let start = |(number, (only, interval))| {
        let random = Random::new(world.plan.seed, &format!("producer {number}"));
        crate::spawn(produce(Rc::clone(world), random, only, interval))
    };
    streams.into_iter().enumerate().map(start).collect()
}

async fn produce(world: Rc<World>, mut random: Random, only: Option<&'static str>, gap: Duration) {
    let mut client = None;
    let mut due = Instant::now();

    while world.has_load.get() {
        if world.witness.is_outrun() {
            pause(100).await;
            continue;
        }

        let business = draw(&world, &mut random, only);
        let began = now();
        if client.is_none() {
            client = connect(&world, MAIN).await.ok();
        }
        match &client {
            None => pause(300).await,
            Some(open) => {
                if let Err(error) = transact(&world, open, &business).await {
                    judge_failure(&world, &*error, began);
                    client = None;
                }
            }
        }

        // A producer that fell behind catches up by at most a second.
        due = due.max(Instant::now() - Duration::from_secs(1)) + gap * random.between(5, 15) / 10;
        sleep_until(due).await;
    }
}

/// Keeps a transaction with events open, and commits it long after later ones.
pub(crate) async fn write_slowly(world: &World, seconds: u32) -> Result {
    let client = connect(world, MAIN).await?;
    let began = now();

    let write = async |items, open_ms, afterthought| {
        let accounts = vec![RESERVED_ACCOUNT];
        let business = Business { accounts, items, open_ms, afterthought, commits: true };
        let written = Box::pin(transact(world, &client, &business)).await;
        written.inspect_err(|error| judge_failure(world, &**error, began))
    };

    let mut items = ORDERS.to_vec();
    let has_chores = world.plan.has(Load::Bulk);
    items.extend(world.plan.has(Load::Watches).then_some(WATCHED));
    items.extend(world.plan.has(Load::Jobs).then_some("jobs-ordered"));
    if has_chores {
        write(vec![OLDER_CHORE, NEWER_CHORE], 0, None).await?;
        items.push(NEWER_CHORE);
    }

    write(items, seconds * 1000, has_chores.then_some(OLDER_CHORE)).await
}

/// Records 3,000 orders as fast as one connection can.
pub(crate) async fn write_burst(world: &World) -> Result {
    let client = connect(world, MAIN).await?;
    let began = now();

    for account in 1..=100 {
        let accounts = vec![account];
        let items = ORDERS.repeat(10);
        let business = Business { accounts, items, open_ms: 0, afterthought: None, commits: true };
        let written = Box::pin(transact(world, &client, &business)).await;
        written.inspect_err(|error| judge_failure(world, &**error, began))?;
    }

    Ok(())
}

fn draw(world: &World, random: &mut Random, only: Option<&'static str>) -> Business {
    let mut items = match only {
        Some(BURST) => return draw_burst(random),
        Some(SKEWED) => return draw_skewed(random),
        Some(LARGE) => vec![LARGE; 5],
        Some(name) => vec![name],
        None => {
            let count = random.between(1, 2 * mean_orders(world) - 1);
            (0..count).map(|_| random.pick(&ORDERS)).collect()
        }
    };

    let extras = [
        (Load::Watches, WATCHED, 6),
        (Load::Adoptions, OUTBOX_ROW, 6),
        (Load::Jobs, "jobs", 6),
        (Load::Jobs, "jobs-ordered", 10),
        (Load::Bulk, "chores", if only.is_some() { 1 } else { 50 }),
    ];
    for (load, name, chances) in extras {
        if random.one_in(chances) && world.plan.has(load) {
            items.push(name);
        }
    }

    // At most one transaction in two seconds stays open.
    let stays_open = random.one_in((2 * world.plan.rate / mean_orders(world)).max(10));
    let open_ms = random.between(1, 300) * u32::from(stays_open);

    let account = random.between(1, world.plan.rate.clamp(6, RESERVED_ACCOUNT - 1));
    let accounts = vec![account];
    Business { accounts, items, open_ms, afterthought: None, commits: !random.one_in(12) }
}

/// Draws 100 events on average, for few or many keys. The largest bursts make batches that
/// PostgreSQL stores out of line.
fn draw_burst(random: &mut Random) -> Business {
    let count = if random.one_in(20) { 600 } else { random.between(10, 140) };
    let accounts = (1..=random.between(count / 8, count)).collect();
    let items = vec![BURST; count as usize];
    Business { accounts, items, open_ms: 0, afterthought: None, commits: !random.one_in(12) }
}

/// Draws 30 events on average, most of them for a few keys.
fn draw_skewed(random: &mut Random) -> Business {
    let count = if random.one_in(20) { 200 } else { random.between(2, 40) };
    let accounts = (0..count).map(|_| random.skewed()).collect();
    let items = vec![SKEWED; count as usize];
    Business { accounts, items, open_ms: 0, afterthought: None, commits: !random.one_in(12) }
}

/// Returns statements that create one item, and return its name unless it is a duplicate.
fn statement(name: &str, account: u32, number: u64) -> String {
    let key = format!("'account:{account}'");
    let tenant = format!("tenant => 't{}'", account % 2);

    match name {
        WATCHED => format!(
            "update torture.account set balance = balance + 1 where id = {account};
             select id, type from postrider.event
             where seq = (select currval('postrider.event_seq'));"
        ),
        OUTBOX_ROW => format!(
            "insert into torture.outbox (type, subject)
             values ('{WATCHED}', {key}) returning id, type;"
        ),
        _ if name.contains('.') => {
            let size = if name == LARGE { 200_000 } else { 20 };
            let data = format!("jsonb_build_object('text', repeat('x', {size}))");
            format!("select postrider.record('{name}', {key}, {data}, {tenant}), '{name}';")
        }
        _ => {
            let (kind, options) = match (name, number % 3) {
                (OLDER_CHORE | NEWER_CHORE, _) => {
                    ("chores", ", delay => '5 min', unique_by => '{name}'")
                }
                ("jobs-ordered", _) | ("jobs", 0) => (name, ""),
                (_, 1) => (name, ", delay => '2 s', unique_by => '{account}'"),
                _ => (name, ", delay => '3 s'"),
            };
            format!(
                r#"select 'task-{number}', '{kind}' from postrider.enqueue('{kind}',
                   '{{"item": "task-{number}", "account": {account}, "name": "{name}"}}',
                   key => {key}, {tenant}{options}) where result = 'inserted';"#
            )
        }
    }
}

/// Describes an item. The caller holds the account's lock, so positions follow the commit order.
fn item(world: &World, account: u32, id: &str, name: &str) -> Item {
    let tenant = if name == WATCHED { String::new() } else { format!("t{}", account % 2) };
    let recipients = world.recipients.iter();
    let to = recipients.filter(|to| to.name == name || to.wants(name, &tenant));
    if name == SKEWED {
        world.ledger.skewed_accounts.borrow_mut().insert(id.into(), account);
    }

    Item {
        item: id.into(),
        to: to.map(|recipient| recipient.name.clone()).collect(),
        tenant,
        key: format!("account:{account}"),
        position: Some(world.ledger.next()),
        maybe_to: Vec::new(),
    }
}

async fn transact(world: &World, client: &Client, business: &Business) -> Result {
    let ledger = &world.ledger;
    let journal = &world.journal;
    let accounts = &business.accounts;
    let number = ledger.next();
    let began = now();

    let mut sql = format!(
        "begin; insert into torture.transaction values ({number});
         select pg_current_xact_id() from (
           select from torture.account where id = any(array{accounts:?}) order by id for update) a
         having count(*) > 0;"
    );
    let keys = || accounts.iter().copied().cycle();
    sql.extend(keys().zip(&business.items).map(|(key, name)| statement(name, key, ledger.next())));

    let rows = rows(client, &sql).await?;
    let (first, rows) = rows.split_first().ok_or("the account is missing")?;
    let items = keys().zip(rows).map(|(key, row)| item(world, key, &row[0], &row[1])).collect();
    let transaction = number.to_string();
    let xid = Some(first[0].parse()?);
    journal.record(Fact::Produced { transaction: transaction.clone(), xid, items });

    if business.open_ms > 0 {
        pause(business.open_ms).await;
    }

    let undone = |name| {
        format!("savepoint s; {} rollback to s;", statement(name, accounts[0], ledger.next()))
    };
    let end = if business.commits { "commit" } else { "rollback" };
    let sql = business.afterthought.map(undone).unwrap_or_default() + end;
    let result = client.batch_execute(&sql).await;

    let (outcome, word) = match (business.commits, &result) {
        (false, _) => (Outcome::RolledBack, "rolled back"),
        (true, Ok(())) => (Outcome::Committed, "committed"),
        (true, Err(_)) => (Outcome::Unknown, "ambiguous"),
    };

    let may_be_undone = may_be_undone(world, began);
    if business.commits && (result.is_err() || may_be_undone) {
        ledger.in_doubt.borrow_mut().push((number, may_be_undone));
    }

    journal.record(Fact::Ended { transaction, outcome });
    for row in rows {
        journal.count(if row[1].contains('.') { "events" } else { "jobs" }, word, 1);
    }

    Ok(result?)
}

/// Decides doubtful transactions by their business rows, if the server may have reused transaction
/// ids. Otherwise the checker asks `pg_xact_status`.
pub(crate) async fn resolve(world: &World, client: &Client) -> Result {
    let faults = world.journal.faults_between(0, now());
    if !faults.iter().any(|fault| fault.kind.changes_server()) {
        return Ok(());
    }

    for (number, may_be_undone) in world.ledger.in_doubt.take() {
        let sql = format!("select id from torture.transaction where id = {number}");
        let outcome = if !value(client, &sql).await?.is_empty() {
            Outcome::Committed
        } else if may_be_undone {
            world.journal.count("transactions", "undone", 1);
            Outcome::Lost
        } else {
            Outcome::RolledBack
        };
        world.journal.record(Fact::Ended { transaction: number.to_string(), outcome });
    }

    Ok(())
}

//! Two tenants get the same random history. One of them moves, and must end as the other.
//!
//! `POSTRIDER_TEST_SEED` repeats the history of one seed.

mod history;
mod witness;

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use nix::sys::signal::Signal;
use postrider::admin::Admin;
use postrider::webhook::{Client, EndpointSettings, Guard, MasterKeys, Signing, Webhooks};
use postrider::{Database, Handle, Schema};
use postrider_testkit::{seeds_by_tier, wait_until};

use self::history::{Change, History, SUBJECTS};
use self::witness::{WAITS_MAX, Witness};
use super::{MASTER_KEY, Pair, sql};
use crate::program::{PATIENCE, Program, Running, end};

const MOVER: &str = "acme";
const STAYER: &str = "stays";
const NAMES: [&str; 2] = ["main", "new"];
/// The subscriptions whose keys are paused.
const ORDERED: [&str; 2] = ["single", "batched"];
const FIRST_SECRET: &str = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

/// Makes the transactions of a move small, and stops the one at which the countdown reaches zero.
const COUNTDOWN: &str = "
    do $$ begin
      execute format('alter database %I set postrider.move_rows = 7', current_database());
    end $$;
    create sequence public.countdown minvalue -1000 start 1;
    create function public.count_down() returns trigger language plpgsql as $$ begin
      perform pg_advisory_xact_lock(7) where nextval('public.countdown') = 0;
      return null;
    end $$;
    create trigger count_down after insert or update on postrider.tenant_move
      for each row execute function public.count_down();
    select pg_advisory_lock(7)";
const STOPPED: &str = "from pg_locks l join pg_database d on d.oid = l.database
    where d.datname = current_database() and l.locktype = 'advisory' and l.objid = 7
      and not l.granted";

/// Counts the work that will go on without a change of the time or by an operator.
const BUSY: &str = "select count(*) from (
    select from postrider.owed union all select from postrider.fanout_failure
    union all select from postrider.wait_feed union all select from postrider.wait_call
    union all select from postrider.group_call
    union all select from postrider.job j left join postrider.lane l on l.id = j.lane_id
      where j.due_at < now() + interval '10 minutes'
        and (l.held in ('parked', 'paused')) is not true) work";

struct Twins {
    pair: Pair,
    history: History,
    witness: Arc<Witness>,
    receiver: String,
    engines: Vec<Handle>,
    /// The index of the database to which the mover writes.
    home: usize,
    kills: usize,
}

fn webhooks() -> Webhooks {
    let guard = Guard::default().allow("127.0.0.1").unwrap();
    Webhooks::new(Some(MasterKeys::parse(MASTER_KEY).unwrap()), Client::new(guard))
}

impl Twins {
    async fn new(seed: u64) -> Self {
        let witness = Arc::new(Witness::default());
        let mut twins = Self {
            pair: Pair::new().await,
            history: History::new(seed),
            receiver: witness.receive().await,
            witness,
            engines: Vec::new(),
            home: 0,
            kills: 0,
        };
        // The same kind must not have the same id in both databases.
        sql(&twins.pair.new, "select setval('postrider.subscription_id_seq', 3)").await;
        twins.apply_plan().await;
        twins.everywhere(COUNTDOWN).await;
        twins.start_engines().await;
        twins
    }

    async fn apply_plan(&self) {
        let mut plan = r#"
            [types."entry.made"]
            exposure = "external"
            [types."order.paid"]
            [types."group.done"]
            [types."job.failed"]
        "#
        .to_owned();
        for tenant in [MOVER, STAYER] {
            let path = format!("/{tenant}/planned");
            plan += &format!(
                r#"[endpoints.{tenant}]
                url = "{}{path}"
                preset = "stripe"
                tenant = "{tenant}"
                types = ["entry.*"]
                secret = {{ env = "SECRET" }}
                "#,
                self.receiver
            );
            self.witness.secrets.lock().unwrap().insert(path, FIRST_SECRET.to_owned());
            let source = format!("--preset github --secret s --tenant {tenant} --in main");
            self.pair.ok(&format!("sources create {tenant} {source}")).await;
        }

        let file = self.pair.file.with_extension("toml");
        std::fs::write(&file, format!("name = \"shop\"\n{plan}")).unwrap();
        let mut apply = self.pair.command(&format!("apply {}", file.display()));
        apply.env("SECRET", FIRST_SECRET);
        end(apply).await.code(0);
        std::fs::remove_file(file).unwrap();
    }

    fn databases(&self) -> [&Program; 2] {
        [&self.pair.main, &self.pair.new]
    }

    /// Returns each twin with the index of its database.
    fn homes(&self) -> [(&'static str, usize); 2] {
        [(MOVER, self.home), (STAYER, 0)]
    }

    async fn admin(&self, database: usize) -> Admin {
        let database = Database::new(&self.databases()[database].db.url()).unwrap();
        Admin::connect(&database, &Schema::default()).await.unwrap()
    }

    async fn everywhere(&self, statements: &str) {
        for program in self.databases() {
            sql(program, statements).await;
        }
    }

    async fn start_engines(&mut self) {
        if self.engines.is_empty() {
            for url in self.databases().map(|program| program.db.url()) {
                let engine = self.witness.engine(&url).webhooks(webhooks());
                self.engines.push(engine.start().await.unwrap());
            }
        }
    }

    async fn stop_engines(&mut self) {
        for engine in self.engines.drain(..) {
            engine.shutdown().await;
        }
    }

    async fn settle(&mut self) {
        self.start_engines().await;
        self.everywhere("update postrider.subscription set paused_at = null").await;
        for program in self.databases() {
            program.wait_for_count("no work is due", BUSY, 0).await;
        }
    }

    async fn call(&self, call: &str) {
        for (tenant, home) in self.homes() {
            let call = call.replace("$tenant", &format!("'{tenant}'"));
            sql(self.databases()[home], &format!("select postrider.{call}")).await;
        }
    }

    async fn write(&mut self, calls: u64) {
        for _ in 0..calls {
            let call = self.history.call();
            self.call(&call).await;
        }
    }

    async fn change(&mut self, change: Change) {
        println!("{change:?}");
        self.settle().await;
        for (tenant, home) in self.homes() {
            let place = format!("--tenant {tenant} --in {}", NAMES[home]);
            match change {
                Change::CreateEndpoint(number) => self.create_endpoint(tenant, home, number).await,
                Change::RotateSecrets => self.rotate_secrets(tenant, home).await,
                Change::PauseKey(key) => {
                    for name in ORDERED {
                        self.pair.ok(&format!("keys pause {name} order:{key} {place}")).await;
                    }
                }
                Change::Erase { subject, deletes } => {
                    let flag = if deletes { " --delete" } else { "" };
                    let line = format!("erase --subject order:{subject} --tenant {tenant} --yes");
                    self.pair.ok(&format!("{line}{flag}")).await;
                }
            }
        }
        // An erasure frees keys and ends groups.
        self.settle().await;
    }

    async fn create_endpoint(&self, tenant: &str, home: usize, number: u64) {
        let path = format!("/{tenant}/{number}");
        let url = format!("{}{path}", self.receiver);
        let settings = EndpointSettings::new(url, ["entry.*"]).unwrap();
        let portal = self.admin(home).await.endpoints(&webhooks()).of_tenant(tenant).of_portal(100);
        let created = portal.create(tenant, &settings, Signing::Hmac, None).await.unwrap();
        self.witness.secrets.lock().unwrap().insert(path, created.secret);
    }

    async fn rotate_secrets(&self, tenant: &str, home: usize) {
        let endpoints = self.admin(home).await.endpoints(&webhooks());
        let own = "select id, url from postrider.endpoint where tenant = $1";
        for row in self.databases()[home].client.query(own, &[&tenant]).await.unwrap() {
            let secret = endpoints.rotate_secret(row.get(0), Duration::ZERO, None).await.unwrap();
            let path = row.get::<_, &str>(1)[self.receiver.len()..].to_owned();
            self.witness.secrets.lock().unwrap().insert(path, secret);
        }
    }

    /// Leaves work waiting, in one of the ways in which a move may find it.
    async fn fall_behind(&mut self) {
        match self.history.random.below(3) {
            0 => self.stop_engines().await,
            1 => self.everywhere("update postrider.subscription set paused_at = now()").await,
            _ => {}
        }
        self.write(12).await;
    }

    /// Runs the command. It is killed in a random one of its first `transactions`, and the
    /// application writes before it is repeated.
    async fn run_killed(&mut self, line: &str, transactions: u64) {
        let countdown = 1 + self.history.random.below(transactions);
        let database = self.history.random.below(2) as usize;
        println!("{line}; killed in transaction {countdown} of {}", NAMES[database]);
        let program = self.databases()[database];
        sql(program, &format!("select setval('countdown', -{countdown})")).await;

        let mut running = Running::spawn(self.pair.command(line));
        let is_stopped = wait_until("the command is stopped or ends", PATIENCE, async || {
            let is_stopped = program.count(&format!("select count(*) {STOPPED}")).await > 0;
            let has_failed = running.err().iter().any(|line| line.starts_with("error"));
            assert!(!has_failed, "{:?}", running.err());
            let is_over = is_stopped || !running.out().is_empty();
            is_over.then_some(is_stopped).ok_or(format!("{:?}", running.err()))
        })
        .await;

        if is_stopped {
            running.signal(Signal::SIGKILL);
        }
        running.exit_code().await;
        let end_it = format!("select pg_terminate_backend(l.pid, 60000) {STOPPED}");
        sql(program, &format!("{end_it}; select setval('countdown', 1)")).await;

        self.write(3).await;
        if is_stopped {
            self.kills += 1;
            self.pair.ok(line).await;
        }
    }

    async fn move_away(&mut self, is_cancelled: bool) {
        let target = 1 - self.home;
        let line =
            format!("tenants move {MOVER} --from {} --to {}", NAMES[self.home], NAMES[target]);
        self.fall_behind().await;
        self.run_killed(&line, 10).await;
        self.write(6).await;
        for call in self.history.ordered_jobs() {
            self.call(&call).await;
        }
        if is_cancelled {
            return self.run_killed(&format!("{line} --cancel"), 10).await;
        }

        self.home = target;
        for call in self.history.repetitions().into_iter().chain(self.history.ordered_jobs()) {
            self.call(&call).await;
        }
        self.write(10).await;
        self.run_killed(&format!("{line} --switched"), 50).await;
    }

    /// Removes every reason for which work still waits.
    async fn finish_work(&mut self) {
        let last_group = self.history.close_group();
        self.call(&last_group).await;
        self.settle().await;
        for _ in 0..WAITS_MAX {
            self.stop_engines().await;
            self.everywhere("select postrider.advance_time('2 days')").await;
            self.settle().await;
        }

        self.witness.is_mended.store(true, SeqCst);
        for (tenant, home) in self.homes() {
            let admin = self.admin(home).await;
            let client = &self.databases()[home].client;
            let discarded = "select id from postrider.job_history
                where tenant = $1 and state = 'discarded' and last_error = 'refused'";
            for row in client.query(discarded, &[&tenant]).await.unwrap() {
                admin.retry_job(row.get(0)).await.unwrap();
            }
            let paused = "select s.name || ' ' || l.key
                from postrider.lane l join postrider.subscription s on s.id = l.subscription_id
                where l.tenant = $1 and l.held = 'paused'";
            for row in client.query(paused, &[&tenant]).await.unwrap() {
                let place = format!("--tenant {tenant} --in {}", NAMES[home]);
                self.pair.ok(&format!("keys release {} {place}", row.get::<_, &str>(0))).await;
            }
        }
        self.settle().await;
        self.stop_engines().await;
    }

    /// Returns the exit code and the report of `erase --check` in one database.
    async fn erasable(&self, selection: &str, database: usize) -> (i32, String) {
        let line = format!("erase --check --json {selection} --in {}", NAMES[database]);
        let ended = end(self.pair.command(&line)).await;
        (ended.code, ended.out.replace(MOVER, STAYER))
    }

    async fn compare(&mut self, seed: u64) {
        let expected = self.witness.seen(STAYER);
        let seen = self.witness.seen(MOVER);
        for (recipient, lines) in &expected {
            assert_eq!(seen.get(recipient), Some(lines), "seed {seed}: what {recipient} saw");
        }
        assert_eq!(seen, expected, "seed {seed}");
        assert!(seen.len() > 10, "seed {seed}: the history has reached only {seen:?}");
        assert!(seen.contains_key("label"), "seed {seed}: the history has no parent");
        assert!(!format!("{seen:?}").contains("false"), "seed {seed}: a signature is wrong");

        let jobs = "select count(*) from postrider.job";
        for program in self.databases() {
            assert_eq!(program.count(jobs).await, 0, "seed {seed}: jobs are left");
        }
        self.pair.ok("check").await;

        let subject = format!("--subject order:{}", self.history.random.below(SUBJECTS));
        let of_mover = format!("{subject} --tenant {MOVER}");
        let expected = self.erasable(&format!("{subject} --tenant {STAYER}"), 0).await;
        assert_eq!(self.erasable(&of_mover, self.home).await, expected, "seed {seed}");
        let left_behind = self.erasable(&of_mover, 1 - self.home).await;
        assert_eq!(left_behind.0, 0, "seed {seed}: {}", left_behind.1);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_tenant_that_moves_ends_as_its_twin_that_stays() {
    let mut kills = 0;
    for seed in seeds_by_tier(2) {
        let mut twins = Twins::new(seed).await;
        twins.write(20).await;
        twins.change(Change::CreateEndpoint(0)).await;
        twins.change(Change::RotateSecrets).await;

        let moves = 1 + twins.history.random.below(2) + seed % 2;
        for number in 0..moves {
            let is_cancelled = number > 0 && twins.history.random.below(3) == 0;
            twins.move_away(is_cancelled).await;
            twins.write(12).await;
            let change = twins.history.change();
            twins.change(change).await;
        }

        twins.finish_work().await;
        twins.compare(seed).await;
        kills += twins.kills;
    }

    let is_one_seed = std::env::var_os("POSTRIDER_TEST_SEED").is_some();
    assert!(kills > 0 || is_one_seed, "no command was killed");
}

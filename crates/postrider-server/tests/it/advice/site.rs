//! An installation: its database, its deployed code, and an operator's shell.
//!
//! Engines run only inside [`Site::work`] and [`Site::reports`], so nothing moves between them.

use std::collections::BTreeMap;
use std::time::Duration;

use postrider::admin::{Admin, Alert, AlertCause, ConcernKind, Examination, Limits};
use postrider::webhook::{Client, Guard, Webhooks};
use postrider::{
    Backoff, Database, Delivery, Engine, EngineBuilder, Job, Kind, MasterKeys, Policy, Schema,
    Subscription,
};
use tokio::process::Command;

use super::outside::{Fate, Outside};
use super::report::Report;
use crate::http::MASTER_KEY;
use crate::program::{Ended, PATIENCE, Program, end};

/// The checks that other tests on the same server can set off, and the sum of all alerts.
const SHARED_CHECKS: [&str; 6] =
    ["alerts", "clock", "connections", "notifications", "vacuum horizon", "wake-up"];
const SHARED_CONCERNS: [ConcernKind; 2] =
    [ConcernKind::HeldSnapshot, ConcernKind::NotificationQueue];

/// The words of the commands that change nothing.
const LOOKING: [&str; 6] = [" list", " show", " errors", " rows", " status", " --help"];

/// Alerts are raised at once, and a SQL sink has a table for its work.
const SET_UP: &str = "
    update postrider.setting
    set alert_owed_age_max_s = 0, alert_owed_max = 10, alert_pinned_max = 0;
    create table public.sunk (label text)";

/// A part of the deployed program.
type Code = Box<dyn Fn(EngineBuilder) -> EngineBuilder>;

pub(super) struct Site {
    pub(super) program: Program,
    pub(super) admin: Admin,
    pub(super) database: Database,
    pub(super) outside: Outside,
    pub(super) has_engine: bool,
    /// Whether the engine stays up, so that the doctor sees it. Otherwise it runs as under a
    /// scheduler, which takes a test half the time.
    pub(super) is_engine_seen: bool,
    /// The master keys of the operator.
    pub(super) keys: String,
    /// The master keys of the engines.
    pub(super) engine_keys: Option<String>,
    code: BTreeMap<String, Code>,
    /// Statements to run after the recovery, each with a query that must then be true.
    probes: Vec<(String, String)>,
}

/// Returns a policy whose attempts are ten minutes apart.
pub(super) fn attempts(max_attempts: i32) -> Policy {
    let backoff = Backoff::list([Duration::from_secs(600)]).unwrap();
    Policy { max_attempts, backoff, ..Policy::default() }
}

impl Site {
    pub(super) async fn new() -> Self {
        let program = Program::migrated().await;
        program.client.batch_execute(SET_UP).await.unwrap();
        let database = Database::new(&program.db.url()).unwrap();
        let admin = Admin::connect(&database, &Schema::default()).await.unwrap();

        let mut site = Self {
            program,
            admin,
            database,
            outside: Outside::default(),
            has_engine: true,
            is_engine_seen: false,
            keys: MASTER_KEY.to_owned(),
            engine_keys: Some(MASTER_KEY.to_owned()),
            code: BTreeMap::new(),
            probes: Vec::new(),
        };
        site.deploy_sinks();
        site
    }

    pub(super) async fn sql(&self, statements: &str) {
        let result = self.program.client.batch_execute(statements).await;
        result.unwrap_or_else(|error| panic!("{statements}: {error:?}"));
    }

    /// Returns a command line as an operator's shell would run it.
    pub(super) fn shell(&self, line: &str) -> Command {
        let words = Vec::from_iter(line.split_whitespace().skip(1));
        let own = self.program.command(&words);

        let mut shell = Command::new("sh");
        shell.arg("-c").arg(line.replacen("postrider", "exec \"$0\"", 1));
        shell.arg(own.as_std().get_program());
        for (name, value) in own.as_std().get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }

        shell.env("POSTRIDER_MASTER_KEY", &self.keys).env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
        shell.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped());
        shell.stdin(std::process::Stdio::null()).kill_on_drop(true);
        shell
    }

    /// Runs a command line, which must succeed.
    pub(super) async fn run(&self, line: &str) -> Ended {
        let ended = end(self.shell(line)).await;
        assert_eq!(ended.code, 0, "{line}: {ended:?}");
        ended
    }

    /// Returns one field of each item that a command lists. The list must not be empty.
    pub(super) async fn listed(&self, line: &str, field: &str) -> Vec<String> {
        let page = self.run(&format!("{line} --json")).await.json();
        let items = page.get("items").unwrap_or(&page).as_array().filter(|all| !all.is_empty());
        let items = items.unwrap_or_else(|| panic!("{line} lists nothing: {page}"));
        items.iter().map(|item| item[field].to_string().trim_matches('"').to_owned()).collect()
    }

    /// Runs the command or the statement with which an advice ends.
    pub(super) async fn run_last_words(&self, report: &Report) {
        match report.last_words() {
            line if line.starts_with("postrider ") => drop(self.run(line).await),
            statement => self.sql(statement).await,
        }
    }

    /// Runs the commands of an advice that only show something, and need nothing filled in.
    pub(super) async fn run_commands_that_look(&self, report: &Report) {
        for line in report.commands() {
            let is_whole = !line.contains(char::is_uppercase);
            if is_whole && LOOKING.iter().any(|word| line.contains(word)) {
                self.run(line).await;
            }
        }
    }

    /// Adds a part to the program, or replaces the one of that name.
    pub(super) fn deploy(
        &mut self,
        name: &str,
        code: impl Fn(EngineBuilder) -> EngineBuilder + 'static,
    ) {
        self.code.insert(name.to_owned(), Box::new(code));
    }

    pub(super) fn deploy_sinks(&mut self) {
        self.deploy("sinks", |builder| builder.sink(postrider_sinks::sql()));
    }

    pub(super) fn withdraw(&mut self, name: &str) {
        self.code.remove(name);
    }

    /// Deploys a handler that does the work whose label is a job's arguments.
    pub(super) async fn handle(&mut self, kind: Kind<String>) {
        let outside = self.outside.clone();
        let handler = move |job: Job<String>| std::future::ready(outside.work(&job.arguments));
        let name = kind.name().to_owned();
        self.deploy(&name, move |builder| builder.handle(kind.clone(), handler.clone()));
        self.declare().await;
    }

    /// Deploys a handler that does the work whose label is an event's subject.
    pub(super) async fn subscribe(&mut self, subscription: Subscription) {
        let outside = self.outside.clone();
        let handler = move |of: Delivery| std::future::ready(outside.work(&of.event.subject));
        let name = subscription.name.clone();
        self.deploy(&name, move |builder| builder.subscribe(subscription.clone(), handler.clone()));
        self.declare().await;
    }

    pub(super) async fn declare(&self) {
        self.builder().declare_only().await.unwrap();
    }

    /// Enqueues the work `KIND:1` and so on under one key, to be done once each.
    pub(super) async fn enqueue(&self, kind: &str, jobs: usize) {
        for number in 1..=jobs {
            let label = format!("{kind}:{number}");
            self.outside.expect(&label, Fate::Once);
            self.sql(&format!("select postrider.enqueue('{kind}', '\"{label}\"', key => 'k')"))
                .await;
        }
    }

    /// Gives a kind the jobs that no advice may run: an expired, a cancelled and a scheduled one.
    pub(super) async fn add_bystanders(&mut self, kind: &str) {
        let enqueue = |name: &str, option: &str| {
            format!("postrider.enqueue('{kind}', '\"{kind}:{name}\"', key => '{name}', {option})")
        };
        let expired = enqueue("expired", "expires_after => '1 microsecond'");
        let cancelled = enqueue("cancelled", "delay => '1 day'");
        let scheduled = enqueue("scheduled", "delay => '300 days'");
        self.sql(&format!("select {expired}, {scheduled}")).await;
        self.sql(&format!("select postrider.cancel_job(job_id) from {cancelled}")).await;

        for name in ["expired", "cancelled", "scheduled"] {
            self.outside.expect(&format!("{kind}:{name}"), Fate::Never);
        }
        let stays = format!(
            "select count(*) = 1 from postrider.job
             where arguments = '\"{kind}:scheduled\"' and due_at > now() + '290 days'"
        );
        self.probe("select", &stays);
    }

    /// Declares the external type `NAME.happened`.
    pub(super) async fn declare_type(&self, name: &str) {
        let event_type = postrider::EventType::new(format!("{name}.happened")).unwrap();
        self.admin.declare_types(&[event_type.external()]).await.unwrap();
    }

    /// Records an event whose subject and payload are a label, to be handled once.
    pub(super) async fn record(&self, name: &str, number: usize) {
        let label = format!("{name}:{number}");
        self.outside.expect(&label, Fate::Once);
        let record = format!("postrider.record('{name}.happened', '{label}', '\"{label}\"', 'k')");
        self.sql(&format!("select {record}")).await;
    }

    /// Notes a statement to run after the recovery, and a query that must then be true.
    pub(super) fn probe(&mut self, statement: &str, query: &str) {
        self.probes.push((statement.to_owned(), query.to_owned()));
    }

    /// Leaves an engine that counts as running, but does nothing.
    pub(super) async fn freeze_engine(&mut self) {
        self.has_engine = false;
        self.sql(
            "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
             values (gen_random_uuid(), 'frozen', '0', true, now(), now() + '1 day')",
        )
        .await;
    }

    pub(super) async fn start_engine(&mut self) {
        self.has_engine = true;
        self.is_engine_seen = true;
        self.withdraw("without relay");
        self.sql("delete from postrider.session where name = 'frozen'").await;
    }

    fn builder(&self) -> EngineBuilder {
        let mut builder = Engine::builder(self.database.clone()).without_app();
        if let Some(keys) = &self.engine_keys {
            let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
            builder = builder.webhooks(Webhooks::new(MasterKeys::parse(keys).ok(), client));
        }
        self.code.values().fold(builder, |builder, code| code(builder))
    }

    /// Lets the engine do all that is due, if there is one.
    pub(super) async fn work(&self) {
        if self.has_engine {
            let run = self.builder().run_once(PATIENCE, std::future::pending());
            Box::pin(run).await.unwrap();
        }
    }

    /// Lets an hour pass, which is more than any backoff here, and the engine work.
    pub(super) async fn wait_an_hour(&self) {
        self.sql("select postrider.advance_time('1 hour')").await;
        self.work().await;
    }

    /// Lets the engine work, and returns what the doctor and the alerts then report.
    pub(super) async fn reports(&self) -> Vec<Report> {
        self.work().await;
        let engine = match self.has_engine && self.is_engine_seen {
            true => Some(Box::pin(self.builder().start()).await.unwrap()),
            false => None,
        };

        let keys = MasterKeys::parse(&self.keys).unwrap();
        let schema = Schema::default();
        let examination = Examination::new(&self.database, &schema, Limits::default());
        let mut findings = examination.master_keys(Some(&keys)).run().await.unwrap().findings;
        findings.retain(|finding| !SHARED_CHECKS.contains(&finding.check));
        if self.has_engine && !self.is_engine_seen {
            findings.retain(|finding| finding.check != "processes");
        }

        let mut concerns = self.admin.attention().await.unwrap().items;
        concerns.retain(|concern| !SHARED_CONCERNS.contains(&concern.kind));
        if let Some(engine) = engine {
            engine.shutdown().await;
        }

        // An alert has the advice of its concern, so following the one is following the other.
        for alert in self.alerts().await {
            let concern = concerns.iter().find(|concern| concern.has_raised(&alert));
            assert!(concern.is_none_or(|concern| concern.advice == alert.advice), "{alert:#?}");
        }

        let findings = findings.into_iter().filter_map(Report::of_finding);
        findings.chain(concerns.into_iter().map(Report::of_concern)).collect()
    }

    async fn alerts(&self) -> Vec<Alert> {
        let shared = [AlertCause::HeldSnapshot, AlertCause::NotificationQueue];
        let mut alerts = self.admin.alerts(false).await.unwrap();
        alerts.retain(|alert| !shared.contains(&alert.cause));
        alerts
    }

    /// Asserts that the installation is sound, that no alert is left, and that no harm was done.
    pub(super) async fn verify(self) {
        self.run("postrider check").await.says("no violation found");

        // An alert is cleared when its cause has been gone for a minute.
        if !self.alerts().await.is_empty() {
            let engine = Box::pin(self.builder().start()).await.unwrap();
            engine.advance_clock(Duration::from_secs(61));
            engine.maintain().await.unwrap();
            engine.shutdown().await;
        }
        let alerts = self.alerts().await;
        assert!(alerts.is_empty(), "{alerts:#?}");

        for (statement, query) in &self.probes {
            self.sql(statement).await;
            let holds: bool = self.program.client.query_one(query, &[]).await.unwrap().get(0);
            assert!(holds, "after {statement}: {query}");
        }

        for row in self.program.client.query("select label from public.sunk", &[]).await.unwrap() {
            self.outside.work(row.get(0)).unwrap();
        }
        self.outside.verify();
    }
}

/// Returns a kind whose jobs have a label as their arguments.
pub(super) fn kind(name: &str, max_attempts: i32) -> Kind<String> {
    Kind::named(name).unwrap().policy(attempts(max_attempts))
}

/// Returns a subscription to the type `NAME.happened`.
pub(super) fn subscription(name: &str) -> Subscription {
    Subscription::new(name, [format!("{name}.happened")]).unwrap().policy(attempts(5))
}

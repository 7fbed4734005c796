//! What the commands say about endpoints that lose webhooks, and that following it helps.

use postrider::MasterKeys;
use postrider_testkit::free_port;
use serde_json::{Value, json};

use crate::doctor::{examine, expect};
use crate::http::MASTER_KEY;
use crate::plan::Written;
use crate::program::{Ended, Program, Running, end};

/// A database with an external type, and a receiver.
pub(crate) struct Stage {
    pub(crate) program: Program,
    url: String,
    _receiver: Running,
}

impl Stage {
    pub(crate) async fn new() -> Self {
        let program = Program::migrated().await;
        program.ok(&["types", "declare", "order.placed", "--external"]).await;

        let receiver = program.start(&["listen", "--address", "127.0.0.1:0"]);
        let line = receiver.wait_for("listening on http://").await;
        let url = line.split_whitespace().nth(2).unwrap().trim_end_matches(';').to_owned();
        Self { program, url, _receiver: receiver }
    }

    /// Runs a command line with the master key and `variables`. `RECEIVER` stands for that URL.
    pub(crate) async fn run_with(&self, line: &str, variables: &[(&str, &str)]) -> Ended {
        let line = line.replace("RECEIVER", &self.url);
        let mut command = self.program.command(&Vec::from_iter(line.split_whitespace()));
        for name in ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"] {
            command.env_remove(name).env_remove(name.to_lowercase());
        }

        command.env("POSTRIDER_MASTER_KEY", MASTER_KEY).env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
        command.envs(variables.iter().copied());
        end(command).await
    }

    pub(crate) async fn ok(&self, line: &str) -> Ended {
        self.run_with(line, &[]).await.code(0)
    }

    pub(crate) async fn sql(&self, sql: &str) {
        self.program.client.batch_execute(sql).await.unwrap();
    }

    /// Returns the subjects of an endpoint's completed deliveries, newest first.
    async fn delivered(&self, endpoint: i64) -> Value {
        let line = format!("deliveries list {endpoint} --state completed --json");
        let page = self.ok(&line).await.json();
        page["items"].as_array().unwrap().iter().map(|item| item["subject"].clone()).collect()
    }
}

pub(crate) fn has_finding(report: &Value, check: &str) -> bool {
    report["findings"].as_array().unwrap().iter().any(|finding| finding["check"] == check)
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_commands_that_enable_prints_send_exactly_what_was_missed() {
    let stage = Stage::new().await;
    stage.ok("record order.placed earlier").await;
    stage.ok("serve --once").await;
    stage.ok("endpoints create RECEIVER --type **").await;
    stage.ok("record order.placed delivered").await;
    stage.ok("serve --once").await;
    stage.sql("delete from postrider.job_history").await;

    stage.ok("keys pause webhook.delivery 1").await;
    stage.ok("record order.placed waiting").await;
    stage.ok("serve --once").await;
    stage.ok("endpoints disable 1").await;
    stage.ok("keys release webhook.delivery 1").await;

    // The endpoint is disabled an hour after these events, and misses one more.
    stage.sql("update postrider.endpoint set disabled_at = disabled_at + interval '1 hour'").await;
    stage.ok("record order.placed missed").await;
    let later = "update postrider.event set occurred_at = occurred_at + interval '1 hour'
        where subject = 'missed';
        update postrider.owed set occurred_at = occurred_at + interval '1 hour'";
    stage.sql(later).await;
    stage.ok("serve --once").await;

    let enabled = stage.ok("endpoints enable 1").await;
    let commands = enabled.err.lines().filter_map(|line| line.strip_prefix("  postrider "));
    for line in commands {
        assert_eq!(stage.ok(line).await.says("1 event will").err, "");
    }

    stage.ok("serve --once").await;
    assert_eq!(stage.delivered(1).await, json!(["missed", "waiting"]));
    assert_eq!(stage.ok("endpoints enable 1").await.err, "");
}

#[tokio::test]
async fn a_redelivery_warns_of_events_that_are_older_than_the_endpoint() {
    let stage = Stage::new().await;
    stage.ok("record order.placed older").await;
    stage.ok("endpoints create RECEIVER --type **").await;
    stage.ok("record order.placed newer").await;
    stage.ok("endpoints disable 1").await;
    stage.ok("serve --once").await;
    stage.ok("endpoints enable 1").await;

    let redeliver = "deliveries redeliver --endpoint 1 --dry-run --json --since";
    let far = stage.ok(&format!("{redeliver} 1d")).await.complains("1 of them is older than the");
    assert_eq!((&far.json()["events"], &far.json()["before_creation"]), (&json!(2), &json!(1)));

    let since = far.err.split_whitespace().last().unwrap();
    let near = stage.ok(&format!("{redeliver} {since}")).await;
    assert_eq!((&near.json()["events"], near.err.as_str()), (&json!(1), ""));
}

#[tokio::test]
async fn an_endpoint_whose_master_key_is_lost_is_repaired_and_keeps_its_deliveries() {
    let stage = Stage::new().await;
    stage.ok("endpoints create RECEIVER --type ** --header x-a:old --preset github").await;
    stage.ok("endpoints create RECEIVER --type ** --preset github").await;
    let login = "--oauth-token-url RECEIVER --oauth-client-id shop --oauth-client-secret hush";
    stage.ok(&format!("endpoints create RECEIVER --type none {login}")).await;

    let key = MasterKeys::generate().to_string();
    let variables = [("POSTRIDER_MASTER_KEY", key.as_str())];
    let run = async |line: &str| stage.run_with(line, &variables).await;
    run("endpoints update 1 --reset header").await.code(2);

    // An engine that runs with the new key makes it the one in use.
    let mut serve = stage.program.command(&["serve", "--webhook-allow", "127.0.0.1"]);
    serve.envs(variables);
    let _engine = Running::spawn(serve);
    stage.ok("record order.placed waiting").await;
    let failing = "select count(*) from postrider.endpoint where failing_since is not null";
    stage.program.wait_for_count("the endpoints fail", failing, 2).await;

    run("endpoints rotate 1 --overlap 0s").await.code(0).complains("still sends nothing");
    assert_eq!(run("endpoints rotate 2 --overlap 0s").await.code(0).err, "");
    run("endpoints rotate 3 --overlap 0s").await.code(0).complains("still sends nothing");

    run("endpoints update 1 --label a").await.code(2).complains("in one update: headers");
    run("endpoints update 3 --label a").await.code(2).complains("update: oauth_client_secret");
    let repaired = run("endpoints update 1 --header x-a:new --json").await.code(0).json();
    assert_eq!((&repaired["preset"], &repaired["state"]), (&json!("github"), &json!("healthy")));
    let repaired = run("endpoints update 3 --oauth-client-secret new --json").await.code(0).json();
    assert_eq!(repaired["oauth_client_id"], "shop");

    assert_eq!(run("endpoints rotate 1 --overlap 0s").await.code(0).err, "");
    assert_eq!(run("endpoints show 2 --json").await.json()["preset"], "github");
    let done = "select count(*) from postrider.job_history
        where state = 'completed' and key in ('1', '2')";
    stage.program.wait_for_count("the waiting deliveries arrive", done, 2).await;
}

#[tokio::test]
async fn a_plan_warns_of_an_endpoint_that_signs_with_another_secret_than_its_variable() {
    const FIRST: &str = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
    const SECOND: &str = "whsec_BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB";

    let stage = Stage::new().await;
    let entry = "[endpoints.billing]\ntypes = ['**']\nsecret = { env = 'BILLING' }";
    let file = Written::new(&stage.program, &format!("{entry}\nurl = '{}'", stage.url));
    let run = async |command: &str, secret: &str| {
        stage.run_with(&format!("{command} {}", file.path()), &[("BILLING", secret)]).await.code(0)
    };

    run("apply", FIRST).await;
    assert_eq!(run("plan --check", FIRST).await.err, "");
    assert_eq!(run("plan --check", "").await.err, "");
    for command in ["plan --check", "apply"] {
        let warned =
            run(command, SECOND).await.complains("endpoints rotate 1 --secret \"$BILLING\"");
        assert!(!warned.err.contains("whsec_"), "{warned:?}");
    }

    stage.ok(&format!("endpoints rotate 1 --secret {SECOND}")).await;
    assert_eq!(run("plan --check", SECOND).await.err, "");
}

#[tokio::test]
async fn the_doctor_warns_of_events_that_lack_the_tenant_which_their_endpoints_have() {
    const CHECK: &str = "webhook tenants";
    let stage = Stage::new().await;
    let warns = async || has_finding(&examine(&stage.program).await, CHECK);

    // An event without a tenant may concern no customer.
    stage.ok("endpoints create RECEIVER --type ** --tenant acme").await;
    stage.ok("record order.placed order:1").await;
    stage.ok("record order.placed order:2 --tenant acme").await;
    assert!(!warns().await);

    stage.ok("endpoints update 1 --type order.*").await;
    let words = ["1 of order.placed", "postrider endpoints why 1 1;"];
    expect(&examine(&stage.program).await, CHECK, "warning", &words);
    stage.ok("endpoints update 1 --type invoice.*").await;
    assert!(!warns().await);

    stage.ok("endpoints update 1 --type order.placed").await;
    assert!(warns().await);
    stage.ok("endpoints create RECEIVER --type order.placed").await;
    assert!(!warns().await, "an endpoint without a tenant gets the event");
    stage.ok("endpoints delete 2").await;

    let right = "select postrider.record('order.placed', 'order:3', tenant => 'acme')
        from generate_series(1, 1000)";
    stage.sql(right).await;
    assert!(!warns().await);
}

#[tokio::test]
async fn an_unreachable_receiver_is_explained_in_a_test_and_in_the_list_of_deliveries() {
    let stage = Stage::new().await;
    let closed = format!("http://127.0.0.1:{}/", free_port());
    stage.ok(&format!("endpoints create {closed} --type **")).await;

    let ignored = ("HTTPS_PROXY", closed.as_str());
    let test = async |variables: &[(&str, &str)]| {
        stage.run_with("endpoints test 1", variables).await.code(1).err
    };
    assert!(test(&[ignored]).await.contains("HTTPS_PROXY is ignored"));
    assert!(!test(&[]).await.contains("ignored"));
    assert!(!test(&[ignored, ("POSTRIDER_WEBHOOK_PROXY_URL", &closed)]).await.contains("ignored"));

    stage.ok("record order.placed order:1").await;
    stage.ok("serve --once").await;
    stage.ok("deliveries list 1").await.complains("TRIES does not count");

    stage.ok("endpoints update 1 --url RECEIVER").await;
    stage.ok("endpoints test 1").await;
    stage.ok("serve --once").await;
    assert_eq!(stage.ok("deliveries list 1").await.says("completed").err, "");
}

//! What a move refuses, what it reports, and what the databases refuse because of it.

use postrider::admin::{Admin, ConcernKind};
use postrider::{Database, Schema};

use super::{JOBS, MOVE, Pair, RECORD, sql};
use crate::program::{Program, Running, end};

const MOVES: &str = "select count(*) from postrider.tenant_move";

async fn refusal(program: &Program, statements: &str) -> String {
    let error = program.client.batch_execute(statements).await.unwrap_err();
    error.as_db_error().unwrap().message().to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn what_would_fare_otherwise_in_the_target_is_refused_before_the_hold() {
    let pair = Pair::new().await;
    sql(&pair.main, RECORD).await;
    let cases = [
        (
            "update postrider.event_type set exposure = 'internal' where type = 'a.b'",
            "new has other settings for type `a.b`",
        ),
        ("update postrider.setting set data_bytes_max = 300000", "setting `data_bytes_max`"),
    ];
    for (difference, reason) in cases {
        sql(&pair.main, difference).await;
        pair.move_with("--run true").await.code(1).complains(reason);
    }
    assert_eq!(pair.main.count(MOVES).await + pair.new.count(MOVES).await, 0);

    pair.move_with("--run true --allow-differences").await.code(0).says("moved from");

    sql(&pair.main, "update postrider.event_type set exposure = 'external' where type = 'a.b'")
        .await;
    sql(&pair.new, "update postrider.setting set data_bytes_max = 300000").await;
    sql(&pair.new, "update postrider.subscription set paused_at = now()").await;
    let back = end(pair.command("tenants move acme --to main")).await;
    back.code(1).complains("paused, but would run in main: later");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unfinished_move_raises_an_alert_and_guards_what_it_copies() {
    let pair = Pair::new().await;
    pair.ok("endpoints create http://127.0.0.1:1024/ --type a.b --tenant acme --in main").await;
    sql(&pair.main, "select postrider.enqueue('later', tenant => 'acme')").await;
    pair.ok(MOVE).await;

    let database = Database::new(&pair.new.db.url()).unwrap();
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    let concerns = admin.attention().await.unwrap().items;
    let concern = concerns.iter().find(|it| it.kind == ConcernKind::UnfinishedMove).unwrap();
    assert!(concern.found.contains("tenant acme has been held"), "{}", concern.found);
    sql(&pair.main, "update postrider.tenant_move set started_at = now() - interval '1 hour'")
        .await;
    let served = Running::spawn(pair.main.command(&["serve"]));
    let alerts = "select count(*) from postrider.alert
        where cause = 'old_backlog' and details ->> 'waits_for' = 'move'";
    pair.main.wait_for_count("the alert is raised", alerts, 1).await;
    drop(served);

    sql(&pair.main, "select postrider.tenant_switch(to_jsonb(postrider.tenant_moving()))").await;
    for change in ["endpoints rotate main:1", "erase --tenant acme --in main"] {
        end(pair.command(change)).await.code(2).complains("is moving from main to new");
    }
    let cancel = "select postrider.cancel_job(1, 'acme')";
    for change in [cancel, "select postrider.close_group('g', 'a.b', 'acme')"] {
        assert_eq!(refusal(&pair.main, change).await, "the tenant has moved to the database new");
    }
    pair.move_with("--switched").await.code(0);

    // This is a retry by a statement that does not check for moves.
    let retry = "with gone as (delete from postrider.job_history returning *)
        insert into postrider.job
          (id, due_at, created_at, subscription_id, origin, priority, tenant)
        select id, now(), created_at, subscription_id, origin, priority, tenant from gone";
    assert_eq!(refusal(&pair.main, retry).await, "job 1 has moved to new:1");
    assert_eq!(pair.main.count(JOBS).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_source_moves_with_its_secret_and_its_old_address_says_where_to() {
    let pair = Pair::new().await;
    pair.ok("sources create shop --preset github --secret s --tenant acme --in main").await;
    let receive = "select postrider.record_incoming(name, revision, 'id', 'push', 's', '{}',
        null, null, '{}') from postrider.source";
    sql(&pair.main, receive).await;
    let sources = "select count(*) from postrider.source";

    pair.ok(MOVE).await.complains("have the sender of `shop` use /db/new/incoming/shop");
    assert_eq!(pair.new.count(sources).await, 1, "the sender can switch");
    pair.move_with("--cancel").await.code(0);
    assert_eq!(pair.new.count(sources).await, 0);

    pair.move_with("--run true").await.code(0);
    let secret = "select hashtextextended(sealed::text, 0) from postrider.source";
    assert_eq!(pair.new.count(secret).await, pair.main.count(secret).await);
    assert_eq!(
        pair.new.client.query_one(receive, &[]).await.unwrap().get::<_, &str>(0),
        "duplicate"
    );
    assert!(refusal(&pair.main, receive).await.contains("send to /db/new/incoming/shop"));

    sql(&pair.new, "delete from postrider.source").await;
    pair.ok("tenants move acme --to main --run true").await;
    assert_eq!(pair.main.count(sources).await, 0, "a deleted source does not return");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_held_move_is_reported_until_it_is_finished_or_cancelled_as_advised() {
    let pair = Pair::new().await;
    sql(&pair.main, "select postrider.enqueue('later', tenant => 'acme')").await;

    for flag in ["--cancel", "--switched"] {
        pair.ok(MOVE).await;
        pair.main.run(&["doctor"]).await.says("held for").says(flag);
        pair.main.ok(&["alerts", "list"]).await.says("held for");

        pair.move_with(flag).await.code(0);
        for program in [&pair.main, &pair.new] {
            for command in [&["doctor"][..], &["alerts", "list"]] {
                let report = program.run(command).await;
                assert!(!report.out.contains("held for"), "{report:?}");
            }
            program.ok(&["check"]).await;
        }
    }
}

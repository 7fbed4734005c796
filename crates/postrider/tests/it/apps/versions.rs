//! A start says when its declarations overwrite others, or are not applied.

use postrider::admin::{KeyRef, Timer, Watch};
use postrider::{EngineBuilder, Job, Kind, OnFailure, Periodic, Policy, Rate};
use serde_json::Value;

use crate::fixture::{Fixture, event_type};
use crate::support::{Seen, eager};
use crate::warnings::logged;

const TABLE: &str = "create table public.orders
    (id int primary key, state text, placed_at timestamptz, paid_at timestamptz)";

/// An app with one declaration of each sort, all of which differ after the edit.
fn shop(fixture: &Fixture, version: i32, is_edited: bool) -> EngineBuilder {
    let policy = Policy { max_attempts: if is_edited { 7 } else { 3 }, ..Policy::default() };
    let kind = Kind::named("expire").unwrap().policy(policy).version(version);
    let changed = event_type("changed").version(version);
    let cron = if is_edited { "0 0 2 1 *" } else { "0 0 1 1 *" };
    let column = if is_edited { "paid_at" } else { "placed_at" };

    // This one is never edited, and is stored in another spelling.
    let mut mail = eager("mail", &["changed"], 3);
    mail.filter = Some("$.data.op==\"created\"".to_owned());
    mail.version = version;

    fixture
        .engine()
        .declare(if is_edited { changed.external() } else { changed })
        .subscribe(mail, Seen::default().handler())
        .handle(kind, async |_: Job<Value>| ())
        .periodic(Periodic::new("yearly", "expire", cron).unwrap().version(version))
        .watch(Watch::new("orders", "changed", "order:{id}").columns([column]))
        .timer(Timer::new("expire", "orders", column))
}

pub(super) async fn warnings(words: &str, builder: EngineBuilder) -> Vec<String> {
    logged(words, async { builder.declare_only().await.unwrap() }).await
}

#[track_caller]
fn assert_names_each_edit(lines: &[String]) {
    let edits = ["type `changed`", "`expire`", "job `yearly`", "watch on", "timer of expire"];
    assert_eq!(lines.len(), edits.len(), "{lines:#?}");
    assert!(lines.iter().zip(edits).all(|(line, edit)| line.contains(edit)), "{lines:#?}");
}

#[tokio::test]
async fn a_change_without_a_higher_version_is_reported_while_other_workers_run() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    shop(&fixture, 1, true).declare_only().await.unwrap();
    assert_eq!(warnings("version", shop(&fixture, 1, false)).await, [""; 0]);

    let old = shop(&fixture, 1, false).start().await.unwrap();
    assert_eq!(warnings("version", shop(&fixture, 1, false)).await, [""; 0]);
    assert_names_each_edit(&warnings("same version", shop(&fixture, 1, true)).await);
    assert_eq!(warnings("version", shop(&fixture, 2, false)).await, [""; 0]);
    old.shutdown().await;
}

#[tokio::test]
async fn a_declaration_that_is_not_applied_is_reported_unless_newer_workers_run() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    let newer = shop(&fixture, 3, true).start().await.unwrap();
    assert_eq!(warnings("version", shop(&fixture, 2, false)).await, [""; 0]);
    newer.shutdown().await;

    assert_names_each_edit(&warnings("is not applied", shop(&fixture, 2, false)).await);
    assert_eq!(warnings("version", shop(&fixture, 2, true)).await, [""; 0]);
    assert_eq!(warnings("version", shop(&fixture, 4, false)).await, [""; 0]);
}

#[tokio::test]
async fn a_handler_that_takes_the_place_of_a_sink_says_so_once() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail"]).await;
    fixture.sql("update postrider.subscription set sink = 'pull'").await;

    let lines = warnings("had the sink `pull`", fixture.app(&["mail"])).await;
    assert!(matches!(&lines[..], [line] if line.contains("--handles mail")), "{lines:?}");
    assert_eq!(warnings("had the sink", fixture.app(&["mail"])).await, [""; 0]);
}

#[tokio::test]
async fn turning_batches_on_reports_the_rates_of_keys_that_end() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let admin = fixture.admin().await;
    let single = eager("mail", &["a.b"], 3).in_order(OnFailure::Block);
    let key = KeyRef { subscription: "mail", tenant: "", key: "k" };

    for (rate, expected) in [(Some(Rate { jobs: 1, per_ms: 1000 }), 1), (None, 0)] {
        admin.declare_subscriptions(std::slice::from_ref(&single)).await.unwrap();
        admin.limit_key(key, None, rate).await.unwrap();

        let batched = [single.clone().batch(10)];
        let declare = || async { admin.declare_subscriptions(&batched).await.unwrap() };
        assert_eq!(logged("no longer apply", declare()).await.len(), expected);
        assert_eq!(logged("no longer apply", declare()).await, [""; 0]);
    }
}

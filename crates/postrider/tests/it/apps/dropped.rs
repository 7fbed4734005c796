//! What an app has declared, and no running version still does, is named. A schedule pauses.

use postrider::{Delivery, Kind, Subscription};

use super::nightly;
use crate::fixture::{Fixture, event_type};

const NONE: [&str; 0] = [];

#[tokio::test]
async fn the_doctor_names_each_sort_until_it_is_deleted_or_taken_over() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    fixture.sql("create table public.orders (id int primary key)").await;

    let watch = postrider::admin::Watch::new("orders", "a", "order:{id}");
    let first = (fixture.app(&["kept", "purge"]).declare(event_type("a")))
        .subscribe(Subscription::new("mail", ["a"]).unwrap(), async |_: Delivery| ())
        .periodic(nightly("purge"))
        .watch(watch.clone());
    first.declare_only().await.unwrap();
    assert_eq!(fixture.found_by("dropped").await, NONE);

    fixture.app(&["kept"]).strict(false).declare_only().await.unwrap();
    let expected = [
        "job kind `purge` is no longer declared by its app; its jobs can still be enqueued",
        "periodic job `purge` is no longer declared by its app; it still enqueues jobs",
        "subscription `mail` is no longer declared by its app; it still gets events",
        "watch `public.orders a` is no longer declared by its app; it still records events",
    ];
    assert_eq!(fixture.found_by("dropped").await, expected);

    admin.declare_kind(Kind::<()>::named("purge").unwrap()).await.unwrap();
    admin.declare_periodic(&nightly("purge")).await.unwrap();
    admin.delete_subscription("mail").await.unwrap();
    admin.watch(&watch).await.unwrap();
    fixture.app(&["kept"]).declare_only().await.unwrap();
    assert_eq!(fixture.found_by("dropped").await, NONE);
    assert_eq!(fixture.paused_schedules().await, NONE);
}

#[tokio::test]
async fn a_schedule_pauses_when_the_last_old_worker_stops_whichever_started_last() {
    for has_old_started_last in [false, true] {
        let fixture = Fixture::new().await;
        let start_old = || fixture.app(&["purge"]).periodic(nightly("purge")).start();

        let mut old = start_old().await.unwrap();
        let new = fixture.app(&["purge"]).start().await.unwrap();
        if has_old_started_last {
            std::mem::replace(&mut old, start_old().await.unwrap()).shutdown().await;
        }
        assert_eq!(fixture.paused_schedules().await, NONE);
        assert_eq!(fixture.found_by("dropped").await, NONE);

        old.shutdown().await;
        assert_eq!(fixture.paused_schedules().await, ["purge"]);

        // A rollback resumes it.
        start_old().await.unwrap().shutdown().await;
        assert_eq!(fixture.paused_schedules().await, ["purge"]);
        new.shutdown().await;
        start_old().await.unwrap().shutdown().await;
        assert_eq!(fixture.paused_schedules().await, NONE);
    }
}

#[tokio::test]
async fn housekeeping_pauses_the_schedule_of_a_worker_that_has_died() {
    let fixture = Fixture::new().await;
    fixture.app(&["purge"]).periodic(nightly("purge")).declare_only().await.unwrap();
    let lives = "with o as (
        insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
        values (gen_random_uuid(), 'old', '0.3.0', false, now(), 'infinity') returning id)
        insert into postrider.registration
        select o.id, s.id, '{}' from o, postrider.subscription s";
    fixture.sql(lives).await;

    let new = fixture.app(&["purge"]).start().await.unwrap();
    new.maintain().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, NONE);

    fixture.sql("update postrider.session set expires_at = now() where name = 'old'").await;
    new.maintain().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, ["purge"]);
    new.shutdown().await;
}

#[tokio::test]
async fn a_new_schedule_is_not_dropped_by_the_workers_that_its_deployment_replaces() {
    let fixture = Fixture::new().await;
    let old = fixture.app(&["purge"]).start().await.unwrap();
    fixture.app(&["purge"]).periodic(nightly("purge")).declare_only().await.unwrap();

    old.maintain().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, NONE);
    old.shutdown().await;
}

#[tokio::test]
async fn an_app_is_known_by_its_name_or_else_by_a_shared_handler() {
    let fixture = Fixture::new().await;
    let shop = || fixture.app(&["mail", "purge"]).periodic(nightly("purge"));

    shop().declare_only().await.unwrap();
    fixture.app(&["other"]).declare_only().await.unwrap();
    shop().app_name("shop").declare_only().await.unwrap();
    fixture.app(&["mail"]).declare_only().await.unwrap();
    assert_eq!(fixture.found_by("dropped").await, NONE);

    fixture.app(&["all.new"]).app_name("shop").declare_only().await.unwrap();
    let paused = "periodic job `purge` is no longer declared by `shop`; it is paused";
    assert_eq!(fixture.found_by("dropped").await[1..], [paused]);
}

#[tokio::test]
async fn an_operator_has_the_last_word_on_a_pause() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let declare_with = || fixture.app(&["purge"]).periodic(nightly("purge")).declare_only();
    let declare_without = || fixture.app(&["purge"]).declare_only();

    declare_with().await.unwrap();
    declare_without().await.unwrap();
    admin.resume_periodic("purge").await.unwrap();
    declare_without().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, NONE);
    assert_eq!(fixture.found_by("dropped").await, NONE);

    // A pause lasts whether it comes before the app's own or on top of it.
    for is_before in [true, false] {
        admin.resume_periodic("purge").await.unwrap();
        declare_with().await.unwrap();
        if is_before {
            admin.pause_periodic("purge").await.unwrap();
        }
        declare_without().await.unwrap();
        admin.pause_periodic("purge").await.unwrap();

        declare_with().await.unwrap();
        assert_eq!(fixture.paused_schedules().await, ["purge"], "{is_before}");
    }
}

#[tokio::test]
async fn an_old_worker_that_comes_and_goes_drops_nothing_of_the_new_version() {
    let fixture = Fixture::new().await;
    let new = fixture.app(&["purge"]).periodic(nightly("purge")).start().await.unwrap();
    fixture.app(&["purge"]).start().await.unwrap().shutdown().await;

    new.shutdown().await;
    assert_eq!(fixture.paused_schedules().await, NONE);
}

#[tokio::test]
async fn a_program_without_an_app_drops_nothing_and_resumes_what_it_declares() {
    let fixture = Fixture::new().await;
    fixture.app(&["purge"]).periodic(nightly("purge")).declare_only().await.unwrap();
    fixture.app(&["purge"]).without_app().declare_only().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, NONE);

    fixture.app(&["purge"]).declare_only().await.unwrap();
    let tool = fixture.app(&["purge"]).without_app().periodic(nightly("purge"));
    tool.declare_only().await.unwrap();
    assert_eq!(fixture.paused_schedules().await, NONE);
}

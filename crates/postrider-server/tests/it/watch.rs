//! `watch`, `unwatch` and `rewatch`, and the related doctor findings.

use crate::plan::Written;
use crate::program::Program;

#[tokio::test(flavor = "multi_thread")]
async fn a_table_is_watched_listed_examined_mended_and_unwatched() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.changed"]).await;
    let table = "create table public.orders (id int primary key, state text)";
    program.client.batch_execute(table).await.unwrap();
    let watch = ["watch", "public.orders", "order.changed", "order:{id}", "--columns", "state"];
    let dry = program.ok(&[&watch[..], &["--dry-run"]].concat()).await;
    let triggers = "select count(*) from pg_trigger where tgrelid = 'public.orders'::regclass";
    assert_eq!(program.count(triggers).await, 0);
    program.client.batch_execute(&dry.says("create trigger").out).await.unwrap();
    program.ok(&watch).await.says("watched public.orders");
    program.ok(&["watch", "list"]).await.says("order:{id}").says("active");
    program.ok(&["doctor"]).await.says("1 watch records every change");

    program.client.batch_execute("alter table public.orders rename state to status").await.unwrap();
    let told = program.ok(&["doctor"]).await.says("state is now status");
    let told = told.says("run: postrider rewatch");
    assert!(told.out.contains("warning"), "{told:?}");
    program.ok(&["rewatch", "public.orders"]).await.says("rewatched public.orders");
    program.client.batch_execute("alter table public.orders drop status").await.unwrap();
    program.ok(&["doctor"]).await.says("watched columns have been dropped: status");
    let drop = "drop trigger postrider_watch_1_update on public.orders";
    program.client.batch_execute(drop).await.unwrap();
    program.run(&["doctor"]).await.code(1).says("a trigger is missing");
    program
        .ok(&["rewatch", "public.orders", "--change", "alter table public.orders add note text"])
        .await;
    program.client.batch_execute("drop table public.orders").await.unwrap();
    program.ok(&["doctor"]).await.says("run: postrider unwatch 'public.orders' order.changed");
    program.ok(&["unwatch", "public.orders", "order.changed"]).await.says("unwatched");
    let again = program.run(&["unwatch", "public.orders", "order.changed"]).await.code(1);
    again.complains("is not watched");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unsupported_watch_is_a_usage_error_with_advice() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a.b"]).await;
    program
        .run(&["watch", "public.orders", "a.b", "x"])
        .await
        .code(2)
        .complains("no table `public.orders`");
    program.client.batch_execute("create table public.orders (id int)").await.unwrap();
    let keyless = program.run(&["watch", "public.orders", "a.b", "x"]).await.code(2);
    keyless.complains("has no primary key").complains("add primary key");
    program.run(&["watch", "public.orders"]).await.code(2).complains("<TYPE>");
}

#[tokio::test(flavor = "multi_thread")]
async fn tombstones_stay_until_a_command_or_a_plan_turns_them_off() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a.b"]).await;
    program.client.batch_execute("create table public.orders (id int primary key)").await.unwrap();
    let has_tombstones =
        async || program.ok(&["watch", "list", "--json"]).await.json()[0]["tombstones"] == true;

    let watch = ["watch", "public.orders", "a.b", "{id}", "--tombstones"];
    program.ok(&[&watch[..], &["--dry-run"]].concat()).await.says("postrider-tombstone");
    program.ok(&watch).await;
    program.ok(&watch[..4]).await;
    program.ok(&["watch", "list"]).await.says("TOMBSTONES");
    assert!(has_tombstones().await);

    let entry = "[[watches]]\ntable = 'public.orders'\ntype = 'a.b'\nsubject = '{id}'\n";
    for (setting, code) in [("", 0), ("tombstones = true", 0), ("tombstones = false", 1)] {
        let file = Written::new(&program, &format!("{entry}{setting}"));
        program.run(&["plan", file.path(), "--check"]).await.code(code);
    }

    program.ok(&[&watch[..4], &["--tombstones=false"]].concat()).await;
    assert!(!has_tombstones().await);
}

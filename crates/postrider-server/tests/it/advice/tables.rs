//! The application's tables: watches, timers and adopted outboxes whose triggers have a fault.
//!
//! The names of the tables need quotes, so a command that does not quote them fails.

use std::time::Duration;

use postrider::admin::Timer;
use postrider::{Job, Subscription};

use super::outside::Fate;
use super::report::Report;
use super::site::{Site, kind, subscription};
use super::{Way, troubles, way};

troubles! {
    beside_work {
        a_watched_table_is_dropped: ["watches"],
        a_watched_table_is_replaced: ["watches"],
        the_triggers_of_a_watch_are_disabled: ["watches", "BrokenWatch"],
        a_watched_column_is_dropped: ["watches"],
        the_column_of_a_subject_is_dropped: ["watches"],
        a_watched_column_is_renamed: ["watches"],
        a_new_column_has_a_former_name: ["watches"],
        the_column_of_a_subject_is_nullable: ["watches"],
        a_trigger_changes_columns_that_updates_do_not_name: ["watches"],
        an_older_watch_lacks_a_new_column: ["watches"],
        a_writer_fires_no_triggers: ["watches"],
        a_snapshot_is_interrupted: ["snapshots"],
        the_table_of_a_timer_is_dropped: ["timers"],
        the_triggers_of_a_timer_are_disabled: ["timers"],
        the_column_of_a_timer_is_renamed: ["timers"],
        the_column_of_a_timer_is_dropped: ["timers"],
        the_rows_of_a_timer_change_unseen: ["timers"],
        a_timer_is_from_the_previous_release: ["timers"],
        older_code_declares_a_timer_differently: ["timers"],
        the_kind_of_a_timer_is_deleted: ["timers"],
        a_timer_has_not_covered_its_table: ["timers"],
        an_outbox_is_dropped: ["adoptions"],
        an_outbox_is_replaced: ["adoptions"],
        the_trigger_of_an_outbox_is_disabled: ["adoptions", "StalledAdoption"],
        the_takeover_of_an_outbox_is_interrupted: ["adoptions"],
        a_row_of_an_outbox_is_set_aside: ["adoptions"],
        nobody_receives_the_events_of_an_outbox: ["adoptions"],
    }
    stopping_work {}
}

fn table(name: &str) -> String {
    format!("public.\"Shop {name}\"")
}

/// Returns the statements that put a new table in the place of `TABLE`.
fn swap(name: &str) -> String {
    format!(
        "alter table TABLE rename to retired_{name};
         create table TABLE (like public.retired_{name} including all)"
    )
}

/// Watches a new table, and then runs `change`, in which `TABLE` stands for its name.
async fn watch(site: &Site, name: &str, flags: &str, change: &str) {
    let table = table(name);
    site.declare_type(name).await;
    site.sql(&format!("create table {table} (id int primary key, code int not null, note text)"))
        .await;
    site.run(&format!("postrider watch '{table}' {name}.happened '{name}:{{code}}' {flags}")).await;
    site.sql(&change.replace("TABLE", &table)).await;
}

/// As [`watch`]. After the recovery, an insert and an update must record their events.
async fn break_watch(site: &mut Site, name: &str, flags: &str, change: &str) {
    watch(site, name, flags, change).await;

    let table = table(name);
    let writes =
        format!("insert into {table} values (9, 8); update {table} set code = 9 where id = 9");
    let events = format!(
        "select count(*) = 2 from postrider.event where subject in ('{name}:8', '{name}:9')"
    );
    site.probe(&writes, &events);
}

async fn a_watched_table_is_dropped(site: &mut Site) {
    watch(site, "gone", "", "drop table TABLE cascade").await;
}

async fn a_watched_table_is_replaced(site: &mut Site) {
    break_watch(site, "swapped", "", &swap("swapped")).await;
}

async fn the_triggers_of_a_watch_are_disabled(site: &mut Site) {
    break_watch(site, "disabled", "", "alter table TABLE disable trigger user").await;
}

async fn a_watched_column_is_dropped(site: &mut Site) {
    break_watch(site, "narrowed", "--columns code,note", "alter table TABLE drop note").await;
}

async fn the_column_of_a_subject_is_dropped(site: &mut Site) {
    watch(site, "nameless", "", "alter table TABLE drop code").await;
    let insert = format!("insert into {} values (9)", table("nameless"));
    site.probe(&insert, "select count(*) = 1 from postrider.event where subject = 'nameless:9'");
}

async fn a_watched_column_is_renamed(site: &mut Site) {
    break_watch(site, "renamed", "", "alter table TABLE rename note to remark").await;
}

async fn a_new_column_has_a_former_name(site: &mut Site) {
    let change = "alter table TABLE rename note to remark; alter table TABLE add note int";
    break_watch(site, "reused", "", change).await;
}

async fn the_column_of_a_subject_is_nullable(site: &mut Site) {
    break_watch(site, "nullable", "", "alter table TABLE alter code drop not null").await;
}

async fn a_trigger_changes_columns_that_updates_do_not_name(site: &mut Site) {
    let change = "create function public.touch() returns trigger language plpgsql
          as 'begin return new; end';
        create trigger touch before update on TABLE for each row execute function public.touch()";
    break_watch(site, "touched", "--columns code --named-only", change).await;
}

async fn an_older_watch_lacks_a_new_column(site: &mut Site) {
    let change = "update postrider.watch set all_columns = null where type = 'older.happened';
        alter table TABLE add extra int";
    break_watch(site, "older", "--columns id,code,note", change).await;
}

fn loader(site: &Site) -> String {
    format!("loader_{}", site.program.db.name())
}

async fn a_writer_fires_no_triggers(site: &mut Site) {
    let role = loader(site);
    let change = format!(
        "create role {role}; grant insert on TABLE to {role};
         alter role {role} in database {} set session_replication_role = replica",
        site.program.db.name()
    );
    break_watch(site, "loaded", "", &change).await;
    site.probe(&format!("drop owned by {role}; drop role {role}"), "select true");
}

async fn a_snapshot_is_interrupted(site: &mut Site) {
    let change = "alter table TABLE disable trigger user;
        insert into TABLE values (1, 1);
        alter table TABLE enable trigger user;
        insert into postrider.watch_snapshot (watch_id, advanced_at)
          select id, now() - interval '1 hour' from postrider.watch where type = 'copied.happened'";
    watch(site, "copied", "", change).await;
    site.probe("select", "select count(*) = 1 from postrider.event where subject = 'copied:1'");
}

/// Creates a table and the kind of its timer.
async fn create_appointments(site: &mut Site, name: &str) {
    site.admin.declare_kind(kind(name, 1)).await.unwrap();
    site.sql(&format!("create table {} (id int primary key, at timestamptz)", table(name))).await;
}

async fn set_timer(site: &Site, name: &str) {
    site.run(&format!("postrider timers set {name} '{}' at", table(name))).await;
}

/// Sets a timer, and runs `change`. After the recovery, each row must have one job.
async fn break_timer(site: &mut Site, name: &str, change: &str) {
    create_appointments(site, name).await;
    set_timer(site, name).await;

    let table = table(name);
    let insert = |id: i32| format!("insert into {table} values ({id}, now() + '300 days')");
    site.sql(&format!("{}; {}; {}", insert(1), change.replace("TABLE", &table), insert(2))).await;
    site.probe(&insert(3), &has_jobs(name, 3));
}

fn has_jobs(name: &str, jobs: usize) -> String {
    format!(
        "select count(*) = {jobs} from postrider.job j
         join postrider.subscription s on s.id = j.subscription_id where s.name = '{name}'"
    )
}

async fn the_table_of_a_timer_is_dropped(site: &mut Site) {
    create_appointments(site, "lapse").await;
    set_timer(site, "lapse").await;
    site.sql(&format!("drop table {} cascade", table("lapse"))).await;
}

async fn the_triggers_of_a_timer_are_disabled(site: &mut Site) {
    break_timer(site, "remind", "alter table TABLE disable trigger user").await;
}

async fn the_column_of_a_timer_is_renamed(site: &mut Site) {
    break_timer(site, "nudge", "alter table TABLE rename at to starts_at").await;
}

async fn the_rows_of_a_timer_change_unseen(site: &mut Site) {
    break_timer(site, "restore", "set local session_replication_role = replica").await;
}

async fn the_column_of_a_timer_is_dropped(site: &mut Site) {
    create_appointments(site, "recall").await;
    set_timer(site, "recall").await;
    site.sql(&format!("alter table {} drop at, add ends_at date", table("recall"))).await;
}

async fn a_timer_is_from_the_previous_release(site: &mut Site) {
    let forget = "update postrider.watch_snapshot set memory_form = null
        where watch_id in (select id from postrider.watch where table_name = 'Shop inherit')";
    break_timer(site, "inherit", forget).await;
}

/// Deploys a version of the kind `greet`, whose timer is due `days` early.
fn deploy_greeting(site: &mut Site, version: i32, days: u64) {
    site.deploy("greet", move |builder| {
        let early = Duration::from_secs(days * 86_400);
        builder
            .handle(kind("greet", 1).version(version), async |_: Job<String>| ())
            .timer(Timer::new("greet", table("greet"), "at").before(early))
    });
}

async fn older_code_declares_a_timer_differently(site: &mut Site) {
    create_appointments(site, "greet").await;
    deploy_greeting(site, 2, 2);
    site.declare().await;

    deploy_greeting(site, 1, 1);
    site.is_engine_seen = true;
}

async fn the_kind_of_a_timer_is_deleted(site: &mut Site) {
    create_appointments(site, "expire").await;
    set_timer(site, "expire").await;
    site.admin.delete_subscription("expire").await.unwrap();
}

async fn a_timer_has_not_covered_its_table(site: &mut Site) {
    create_appointments(site, "renew").await;
    let table = table("renew");
    let set = format!(
        "insert into {table} values (1, now() + '300 days');
         select postrider.set_timer('renew', '{table}', 'at', existing_rows => false)"
    );
    site.sql(&set).await;
    site.probe("select", &has_jobs("renew", 1));
}

async fn create_outbox(site: &Site, name: &str) {
    site.declare_type(name).await;
    let outbox = format!(
        "create table {} (
           subject text, type text default '{name}.happened', payload text default '1',
           id uuid primary key default gen_random_uuid(), seq int generated always as identity,
           created_at timestamptz default now(), sent_at timestamptz)",
        table(name)
    );
    site.sql(&outbox).await;
}

/// Inserts a row into an outbox, whose event must be handled once.
async fn send(site: &Site, name: &str, number: usize) {
    let label = format!("{name}:{number}");
    site.outside.expect(&label, Fate::Once);
    site.sql(&format!("insert into {} values ('{label}')", table(name))).await;
}

/// Adopts an outbox that has delivered a row, and runs `change`.
async fn break_outbox(site: &mut Site, name: &str, change: &str) {
    create_outbox(site, name).await;
    site.subscribe(subscription(name)).await;
    site.run(&format!("postrider adopt outbox '{}' --apply", table(name))).await;
    send(site, name, 1).await;
    site.work().await;
    site.sql(&change.replace("TABLE", &table(name))).await;
}

async fn an_outbox_is_dropped(site: &mut Site) {
    break_outbox(site, "emptied", "drop table TABLE cascade").await;
}

async fn an_outbox_is_replaced(site: &mut Site) {
    break_outbox(site, "rebuilt", &swap("rebuilt")).await;
    send(site, "rebuilt", 2).await;
}

async fn the_trigger_of_an_outbox_is_disabled(site: &mut Site) {
    break_outbox(site, "silenced", "alter table TABLE disable trigger user").await;
    send(site, "silenced", 2).await;
}

async fn the_takeover_of_an_outbox_is_interrupted(site: &mut Site) {
    create_outbox(site, "halted").await;
    site.subscribe(subscription("halted")).await;
    site.outside.expect_order("halted");

    send(site, "halted", 1).await;
    site.sql(&format!("select postrider.adopt_begin('{}', '{{}}')", table("halted"))).await;
    send(site, "halted", 2).await;
}

async fn a_row_of_an_outbox_is_set_aside(site: &mut Site) {
    break_outbox(site, "odd", "insert into TABLE values ('odd', 'not.declared')").await;
}

async fn nobody_receives_the_events_of_an_outbox(site: &mut Site) {
    create_outbox(site, "unheard").await;
    site.run(&format!("postrider adopt outbox '{}' --apply --force", table("unheard"))).await;
    site.sql(&format!("insert into {} values ('by the old relay')", table("unheard"))).await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("run `postrider doctor` for the commands that repair it", follow_the_doctor),
        way("set it not null, or watch the table", async |site, _| {
            site.sql(&format!("alter table {} alter code set not null", table("nullable"))).await;
        }),
        way("or watch the table with another template", async |site, _| {
            let watch = format!("postrider watch '{}' nullable.happened", table("nullable"));
            site.run(&format!("{watch} 'nullable:{{id}}'")).await;
        }),
        way("repeat `postrider watch` with another template", async |site, _| {
            let watch = format!("postrider watch '{}' nameless.happened", table("nameless"));
            site.run(&format!("{watch} 'nameless:{{id}}'")).await;
        }),
        way("remove them from its declaration", async |site, _| {
            let watch = format!("postrider watch '{}' narrowed.happened", table("narrowed"));
            site.run(&format!("{watch} 'narrowed:{{code}}' --columns code")).await;
        }),
        way("without --columns for all", async |site, _| {
            let watch = format!("postrider watch '{}' older.happened", table("older"));
            site.run(&format!("{watch} 'older:{{code}}'")).await;
        }),
        way("reset that setting", async |site, _| {
            let database = site.program.db.name();
            site.sql(&format!("alter role {} in database {database} reset all", loader(site)))
                .await;
        }),
        way("enable always trigger", async |site, _| {
            let table = table("loaded");
            let names =
                format!("select tgname::text from pg_trigger where tgrelid = '{table}'::regclass");
            for row in site.program.client.query(&names, &[]).await.unwrap() {
                let name: &str = row.get(0);
                site.sql(&format!("alter table {table} enable always trigger {name}")).await;
            }
        }),
        way("or repeat it to go on", async |site, _| {
            site.run(&format!("postrider watch '{}' copied.happened --snapshot", table("copied")))
                .await;
        }),
        way("set the timer again", async |site, _| {
            site.admin.declare_kind(kind("expire", 1)).await.unwrap();
            set_timer(site, "expire").await;
        }),
        way("set the timer with columns that the table has", async |site, _| {
            site.run(&format!("postrider timers set recall '{}' ends_at", table("recall"))).await;
        }),
        way("raise the version of its job kind", async |site, _| deploy_greeting(site, 3, 1)),
        way("run with your earlier options", async |site, report| {
            site.run(report.command("postrider adopt outbox")).await;
        }),
        way("shows, then run", async |site, report| {
            site.run(report.command("postrider adopt rows")).await.says("not.declared");
            site.run("postrider types declare not.declared").await;
            site.subscribe(Subscription::new("undeclared", ["not.declared"]).unwrap()).await;
            site.run_last_words(report).await;
        }),
        way("keep the old relay until", async |site, _| {
            site.subscribe(subscription("unheard")).await;
            send(site, "unheard", 1).await;
        }),
    ]
}

/// Follows the doctor's finding about the table that an alert names.
async fn follow_the_doctor(site: &mut Site, alert: &Report) {
    let reports = site.reports().await;
    let is_of_doctor = |report: &&Report| {
        ["watches", "timers", "adoptions"].contains(&report.name.as_str())
            && report.found.contains(alert.about.trim_start_matches("public."))
    };
    let finding = reports.iter().find(is_of_doctor);
    let finding = finding.unwrap_or_else(|| panic!("the doctor is silent about {alert:#?}"));
    Box::pin(super::follow(site, finding, 0)).await;
}

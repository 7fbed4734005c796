//! Subscriptions, rules and schedules that do not do what was meant, and what an app has dropped.

use postrider::admin::{Timer, Watch};
use postrider::{Delivery, Engine, EngineBuilder, Job, Periodic, Subscription};

use super::jobs::bulk;
use super::site::{Site, kind, subscription};
use super::{Way, troubles, way};

troubles! {
    beside_work {
        a_glob_matches_no_type: ["subscriptions"],
        an_internal_type_is_withheld: ["exposure"],
        customers_get_what_a_worker_pulls: ["exposure"],
        a_filter_fails: ["filters"],
        no_type_follows_a_retention_rule: ["retention"],
        a_rule_outlasts_the_inbox: ["retention"],
        the_kind_of_a_schedule_is_deleted: ["schedules"],
        an_app_has_dropped_declarations: ["dropped"],
    }
    stopping_work {}
}

async fn a_glob_matches_no_type(site: &mut Site) {
    site.declare_type("refund").await;
    site.subscribe(Subscription::new("refund", ["refnud.*"]).unwrap()).await;
}

async fn an_internal_type_is_withheld(site: &mut Site) {
    site.run("postrider types declare fraud.flagged").await;
    site.run("postrider subscriptions create risk --type 'fraud.*' --sink pull").await;
}

async fn customers_get_what_a_worker_pulls(site: &mut Site) {
    site.declare_type("score").await;
    site.run("postrider subscriptions create score --type 'score.*' --sink pull").await;
    site.run("postrider endpoints create http://127.0.0.1:1024/ --type 'score.*'").await;
}

async fn a_filter_fails(site: &mut Site) {
    site.declare_type("big").await;
    site.subscribe(subscription("big").filter("$.data.double()")).await;
    site.record("big", 1).await;
}

async fn no_type_follows_a_retention_rule(site: &mut Site) {
    site.run("postrider retention set 'odrer.**' 9d").await;
}

async fn a_rule_outlasts_the_inbox(site: &mut Site) {
    site.declare_type("contract").await;
    site.sql("select postrider.first_time('consumer', gen_random_uuid(), now())").await;
    site.run("postrider retention set 'contract.*' 400d").await;
}

async fn the_kind_of_a_schedule_is_deleted(site: &mut Site) {
    site.admin.declare_kind(kind("digest", 1)).await.unwrap();
    site.sql("select postrider.set_schedule('digest', 'ann', '0 0 29 2 *', '\"digest\"')").await;
    site.admin.delete_subscription("digest").await.unwrap();
    tick(site).await;
}

/// Brings about a tick of the schedule. One for each hour would come again whenever a test waits.
async fn tick(site: &Site) {
    site.sql(
        "update postrider.schedule
         set due_at = now(), next_tick_at = now(), counts_from = now() - interval '1 day'",
    )
    .await;
}

/// Returns the app `shop`, without the declarations that it drops.
fn shop(site: &Site) -> EngineBuilder {
    let builder = Engine::builder(site.database.clone()).app_name("shop");
    builder.handle(kind("kept", 1), async |_: Job<String>| ())
}

async fn declare_whole_shop(site: &Site) {
    let whole = shop(site)
        .handle(kind("purge", 1), async |_: Job<String>| ())
        .subscribe(subscription("basket"), async |_: Delivery| ())
        .periodic(Periodic::new("yearly", "kept", "0 0 29 2 *").unwrap())
        .watch(Watch::new("public.basket", "basket.happened", "{id}"))
        .timer(Timer::new("kept", "public.basket", "ends_at"));
    whole.declare_only().await.unwrap();
}

async fn an_app_has_dropped_declarations(site: &mut Site) {
    site.declare_type("basket").await;
    site.sql("create table public.basket (id int primary key, ends_at timestamptz)").await;
    declare_whole_shop(site).await;
    shop(site).declare_only().await.unwrap();
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("declare the type, or correct the glob", async |site, _| {
            site.declare_type("refnud").await;
        }),
        way("declare the type, or correct the glob", async |site, _| {
            site.subscribe(subscription("refund").version(2)).await;
        }),
        way("declare the type with --external", async |site, _| {
            site.run("postrider types declare fraud.flagged --external").await;
        }),
        way("through a subscription whose sink is `handler`", async |site, _| {
            site.subscribe(Subscription::new("risk", ["fraud.*"]).unwrap().version(2)).await;
        }),
        way("give its subscription the sink `handler`", async |site, _| {
            site.subscribe(subscription("score").version(2)).await;
            site.run("postrider tokens create scorer --role consumer --handles score").await;
            site.run("postrider types declare score.happened --internal").await;
        }),
        way("correct the filter", async |site, _| {
            site.subscribe(subscription("big").filter("$.data != 1").version(2)).await;
            bulk(site, "retry", "discarded", "big").await;
        }),
        way("correct the rule or the setting that is named", async |site, report| {
            if report.found.contains("no declared type follows") {
                site.run("postrider retention delete 'odrer.**'").await;
            }
            if report.found.contains("inbox_retention") {
                site.sql("update postrider.setting set inbox_retention = '500 days'").await;
            }
        }),
        way("declare the kind, which ends this warning at the next tick", async |site, _| {
            site.handle(kind("digest", 1)).await;
            tick(site).await;
        }),
        way("delete the schedule", async |site, report| {
            for id in site.listed(report.command("postrider schedules list"), "id").await {
                site.run(&format!("postrider schedules delete {id}")).await;
            }
        }),
        way("declare it again, or", async |site, _| declare_whole_shop(site).await),
        way("resume it", async |site, _| {
            site.run("postrider periodic resume yearly").await;
        }),
    ]
}

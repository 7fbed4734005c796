//! Jobs that fail, hold their keys, or have nobody to run them.

use postrider::admin::PullRequest;
use postrider::{Lanes, OnFailure};

use super::outside::Fate;
use super::panel::press_on_alerts;
use super::report::Report;
use super::site::{Site, kind};
use super::{Way, troubles, way};

troubles! {
    beside_work {
        jobs_are_discarded: ["jobs"],
        a_key_has_gone_on_without_its_job: ["jobs"],
        jobs_keep_failing: ["jobs"],
        a_key_is_parked: ["held keys"],
        a_key_is_blocked: ["held keys"],
        no_worker_has_the_handler: ["handlers"],
        no_client_pulls: ["handlers"],
    }
    stopping_work {}
}

async fn jobs_are_discarded(site: &mut Site) {
    site.handle(kind("mail", 1)).await;
    site.add_bystanders("mail").await;
    site.outside.fail("mail:1");
    site.outside.fail("mail:3");
    site.enqueue("mail", 3).await;
}

async fn a_key_has_gone_on_without_its_job(site: &mut Site) {
    site.handle(kind("feed", 1).lanes(Lanes::in_order(OnFailure::Skip))).await;
    site.add_bystanders("feed").await;
    site.outside.fail("feed:1");
    site.enqueue("feed", 2).await;
}

async fn jobs_keep_failing(site: &mut Site) {
    site.handle(kind("sync", 100)).await;
    site.add_bystanders("sync").await;
    site.outside.fail("sync:1");
    site.enqueue("sync", 2).await;

    for _ in 0..3 {
        site.wait_an_hour().await;
    }
}

async fn a_key_is_parked(site: &mut Site) {
    hold_key(site, "ledger", OnFailure::Park).await;
}

async fn a_key_is_blocked(site: &mut Site) {
    hold_key(site, "stock", OnFailure::Block).await;
}

/// Lets the second of three ordered jobs fail for good.
async fn hold_key(site: &mut Site, name: &str, on_failure: OnFailure) {
    site.handle(kind(name, 1).lanes(Lanes::in_order(on_failure))).await;
    site.add_bystanders(name).await;
    site.outside.expect_order(name);
    site.outside.fail(&format!("{name}:2"));
    site.enqueue(name, 3).await;
}

async fn no_worker_has_the_handler(site: &mut Site) {
    site.admin.declare_kind(kind("report", 1)).await.unwrap();
    site.add_bystanders("report").await;
    site.enqueue("report", 2).await;
}

async fn no_client_pulls(site: &mut Site) {
    site.admin.declare_kind(kind("export", 1).for_pull()).await.unwrap();
    site.add_bystanders("export").await;
    site.enqueue("export", 2).await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("fix the cause, then retry them", async |site, Report { about, .. }| {
            site.outside.mend(about);
            bulk(site, "retry", "discarded", about).await;
        }),
        way("fix the cause, then retry them", async |site, Report { about, .. }| {
            site.outside.mend(about);
            press_on_alerts(site, &[&format!("Retry… {about}"), "Retry "]).await;
        }),
        way("retry only those that may arrive out of order", async |site, Report { about, .. }| {
            site.outside.mend(about);
            bulk(site, "retry", "discarded", about).await;
        }),
        way("and purge the others", async |site, Report { about, .. }| {
            site.outside.give_up(about);
            bulk(site, "purge", "discarded", about).await;
        }),
        way("fix the cause before the jobs run out of attempts", async |site, report| {
            site.outside.mend(&report.about);
            site.wait_an_hour().await;
        }),
        way("fix the cause before the jobs run out of attempts", async |site, report| {
            site.outside.mend(&report.about);
            press_on_alerts(site, &[&format!("Try now… {}", report.about), "Retry "]).await;
        }),
        way("then retry or skip the job", async |site, Report { about, .. }| {
            site.outside.mend(about);
            for job in site.listed(&format!("postrider keys list {about}"), "job_id").await {
                site.run(&format!("postrider jobs retry {job}")).await;
            }
        }),
        way("then retry or skip the job", async |site, Report { about, .. }| {
            site.outside.mend(about);
            press_on_alerts(site, &[&format!("Retry the job {about}")]).await;
        }),
        way("then retry or skip the job", skip_then_retry_all),
        way("start a worker for these jobs", async |site, report| {
            site.handle(kind(&report.about, 1)).await;
        }),
        way("start a client that pulls these jobs", pull_all),
        way("or pause or cancel them", async |site, Report { about, .. }| {
            site.outside.give_up(about);
            site.run(&format!("postrider subscriptions pause {about}")).await;
        }),
        way("or pause or cancel them", async |site, Report { about, .. }| {
            site.outside.give_up(about);
            bulk(site, "cancel", "pending", about).await;
        }),
    ]
}

pub(super) async fn bulk(site: &Site, action: &str, state: &str, name: &str) {
    site.run(&format!("postrider jobs bulk {action} --state {state} --subscription {name}")).await;
}

/// Skips the job that holds a key. A later retry of all discarded jobs must leave it alone.
async fn skip_then_retry_all(site: &mut Site, Report { about, .. }: &Report) {
    site.outside.expect(&format!("{about}:2"), Fate::Never);
    site.run(&format!("postrider keys release {about} k --skip")).await;
    site.work().await;

    site.outside.mend(about);
    bulk(site, "retry", "discarded", about).await;
}

async fn pull_all(site: &mut Site, report: &Report) {
    for job in site.admin.pull_jobs(&report.about, &PullRequest::default()).await.unwrap() {
        site.outside.work(job.arguments.get().trim_matches('"')).unwrap();
        site.admin.acknowledge(&[job.receipt]).await.unwrap();
    }
}

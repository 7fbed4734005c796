//! Jobs with steps that are held, wait in vain, or have lost a child; and groups.

use std::time::Duration;

use postrider::{HandlerError, Job, Kind, Lanes, NewJob, OnFailure, Wait};
use serde_json::{Value, json};

use super::jobs::bulk;
use super::outside::{Fate, Outside};
use super::report::Report;
use super::site::{Site, kind};
use super::{Way, troubles, way};

type Output = Result<(), HandlerError>;

const MINUTE: Duration = Duration::from_secs(60);
const MONTH: Duration = Duration::from_secs(30 * 24 * 3600);

troubles! {
    beside_work {
        a_parent_has_gone_on_without_its_child: ["jobs"],
        the_code_differs_from_the_stored_steps: ["held jobs"],
        a_version_is_rolled_back: ["held jobs"],
        parents_wait_for_each_other: ["wait cycles"],
        a_wake_up_is_lost: ["waits"],
        no_watch_wakes_a_condition: ["conditions"],
        a_condition_has_another_subject_than_its_watch: ["conditions"],
        a_step_has_failed_unseen: ["unseen failures"],
        a_group_is_left_open: ["groups"],
    }
    stopping_work {
        no_engine_wakes_jobs: ["waits", "StalledWaits"],
        no_engine_finishes_groups: ["groups"],
    }
}

/// Deploys a handler with steps, which gets the outside world and its job.
async fn deploy<F>(site: &mut Site, kind: Kind<String>, handler: fn(Outside, Job<String>) -> F)
where
    F: Future<Output = Output> + Send + 'static,
{
    let outside = site.outside.clone();
    let handler = move |job: Job<String>| handler(outside.clone(), job);
    let name = kind.name().to_owned();
    site.deploy(&name, move |builder| builder.handle(kind.clone(), handler.clone()));
    site.declare().await;
}

async fn a_parent_has_gone_on_without_its_child(site: &mut Site) {
    async fn order(outside: Outside, job: Job<String>) -> Output {
        let child = NewJob::new("part")?.arguments(&"part:1")?;
        let _compensated = job.steps().call::<Value>("part", child).await?;
        outside.work(&job.arguments)
    }

    site.handle(kind("part", 1)).await;
    site.add_bystanders("part").await;
    site.outside.fail("part:1");
    site.outside.expect("part:1", Fate::Never);
    deploy(site, kind("order", 1), order).await;
    site.enqueue("order", 1).await;
}

/// Takes a step with this name, which must never be repeated, and sleeps.
async fn charge_as(name: &str, outside: Outside, job: Job<String>) -> Output {
    job.steps().run(name, async { outside.work(&format!("{}:charge", job.kind)) }).await?;
    job.steps().sleep("rest", MINUTE).await?;
    outside.work(&job.arguments)
}

async fn charges(outside: Outside, job: Job<String>) -> Output {
    charge_as("charge", outside, job).await
}

async fn only_rests(outside: Outside, job: Job<String>) -> Output {
    job.steps().sleep("rest", MINUTE).await?;
    outside.work(&job.arguments)
}

/// Starts a job with a step and a sleep, under the given version of its kind.
async fn start_charge(site: &mut Site, name: &str, version: i32) {
    deploy(site, kind(name, 1).version(version), charges).await;
    site.outside.expect(&format!("{name}:charge"), Fate::Once);
    site.enqueue(name, 1).await;
    site.work().await;
}

async fn the_code_differs_from_the_stored_steps(site: &mut Site) {
    site.deploy("strict", |builder| builder.strict(true));
    start_charge(site, "signup", 1).await;
    deploy(site, kind("signup", 1), only_rests).await;
    site.wait_an_hour().await;
}

async fn a_version_is_rolled_back(site: &mut Site) {
    start_charge(site, "renewal", 2).await;
    deploy(site, kind("renewal", 1), charges).await;
    site.wait_an_hour().await;
}

async fn parents_wait_for_each_other(site: &mut Site) {
    async fn swap(_: Outside, job: Job<String>) -> Output {
        if !job.arguments.is_empty() {
            let child = NewJob::new("swap")?.arguments(&"")?.key(job.arguments.as_str());
            let _cancelled = job.steps().call::<Value>("other", child).await?;
        }
        Ok(())
    }

    deploy(site, kind("swap", 1).lanes(Lanes::in_order(OnFailure::Park)), swap).await;
    site.sql(
        r#"select postrider.enqueue('swap', '"b"', key => 'a'),
             postrider.enqueue('swap', '"a"', key => 'b')"#,
    )
    .await;
    site.work().await;

    // Choosing the child to watch is no due work, so a single run may end before that.
    site.sql("select postrider.finish_groups(0)").await;
    site.probe("select", "select count(*) = 0 from postrider.job where key in ('a', 'b')");
}

async fn waits_for_payment(outside: Outside, job: Job<String>) -> Output {
    let wait = Wait::new(format!("{}.happened", job.kind), job.arguments.as_str(), MONTH);
    job.steps().wait("paid", wait).await?;
    outside.work(&job.arguments)
}

/// Starts a job that waits for the event with its label.
async fn start_wait(site: &mut Site, name: &str) {
    site.declare_type(name).await;
    deploy(site, kind(name, 1), waits_for_payment).await;
    site.enqueue(name, 1).await;
    site.work().await;
}

async fn a_wake_up_is_lost(site: &mut Site) {
    start_wait(site, "checkout").await;
    site.sql(
        "create function public.swallow() returns trigger language plpgsql
           as 'begin return null; end';
         create trigger swallow before insert on postrider.wait_call
           for each row execute function public.swallow()",
    )
    .await;

    site.record("checkout", 1).await;
    site.work().await;
    site.sql("drop function public.swallow cascade").await;
}

async fn no_engine_wakes_jobs(site: &mut Site) {
    start_wait(site, "deposit").await;
    site.freeze_engine().await;
    site.record("deposit", 1).await;
    site.sql(
        "insert into postrider.wait_call (subject_hash, due_at) values (1, now() - interval '1 h')",
    )
    .await;
}

/// Waits until a table that is named like the job's kind has a row.
async fn waits_for_row(outside: Outside, job: Job<String>) -> Output {
    let wait = Wait::new(format!("{}.happened", job.kind), job.arguments.as_str(), MONTH);
    let is_ready = async { Ok(outside.work(&format!("{}:check", job.kind)).ok()) };
    job.steps().wait_until("ready", wait, is_ready).await?;
    outside.work(&job.arguments)
}

/// Starts a job whose condition comes true without waking it.
async fn miss_condition(site: &mut Site, name: &str) {
    site.outside.fail(&format!("{name}:check"));
    deploy(site, kind(name, 1), waits_for_row).await;
    site.enqueue(name, 1).await;
    site.work().await;

    site.outside.mend(name);
    site.sql(&format!("insert into public.{name} values (1)")).await;
}

async fn no_watch_wakes_a_condition(site: &mut Site) {
    site.declare_type("parcel").await;
    site.sql("create table public.parcel (id int primary key)").await;
    miss_condition(site, "parcel").await;
}

async fn a_condition_has_another_subject_than_its_watch(site: &mut Site) {
    site.declare_type("pallet").await;
    site.sql("create table public.pallet (id int primary key)").await;
    site.run("postrider watch pallet pallet.happened 'pallets/{id}'").await;
    miss_condition(site, "pallet").await;
}

async fn a_step_has_failed_unseen(site: &mut Site) {
    site.handle(kind("invoice", 1)).await;
    site.enqueue("invoice", 1).await;
    site.sql(
        "insert into postrider.job_step
           (job_id, name, tenant, started_at, finished_at, check_at, unseen_steps)
         select max(id), '', '', now(), now(), 'infinity', '{mail}' from postrider.job",
    )
    .await;
}

/// Runs the only job of a group, whose end must be announced once.
async fn run_group(site: &mut Site, name: &str) {
    site.declare_type(name).await;
    site.handle(kind(name, 1)).await;
    let label = json!(format!("{name}:1"));
    site.run(&format!("postrider jobs enqueue {name} --arguments '{label}' --group {name}")).await;
    site.work().await;

    let announced = format!("select count(*) = 1 from postrider.event where subject = '{name}'");
    site.probe("select", &announced);
    let age = format!(
        "update postrider.job_group set created_at = now() - interval '2 days'
         where name = '{name}';
         update postrider.job_history set finished_at = finished_at - interval '2 minutes',
           started_at = started_at - interval '2 minutes',
           created_at = created_at - interval '2 minutes'
         where arguments = '{label}'"
    );
    site.sql(&age).await;
}

async fn a_group_is_left_open(site: &mut Site) {
    run_group(site, "import").await;
}

async fn no_engine_finishes_groups(site: &mut Site) {
    run_group(site, "upload").await;
    site.freeze_engine().await;
    site.sql(
        "select postrider.close_group('upload', 'upload.happened');
         update postrider.job_group set closed_at = now() - interval '1 h' where name = 'upload'",
    )
    .await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("purge the children whose parent has moved on", async |site, report| {
            site.outside.mend(&report.about);
            bulk(site, "purge", "discarded", &report.about).await;
        }),
        way("deploy code that has their steps", async |site, _| {
            deploy(site, kind("signup", 1), charges).await;
        }),
        way("check the difference, and allow the jobs", allow),
        way("deploy that version again", async |site, _| {
            deploy(site, kind("renewal", 1).version(2), charges).await;
        }),
        way("or the older code under a higher version", async |site, _| {
            deploy(site, kind("renewal", 1).version(3), charges).await;
        }),
        way("fits these jobs, and allow them", allow),
        way("POSTRIDER_CONTINUE_AFTER_ROLLBACK=1", async |site, _| {
            site.deploy("continue", |builder| builder.continue_after_rollback(true));
        }),
        way("cancel one of these jobs", async |site, report| {
            site.run(&format!("postrider jobs cancel {}", report.word_after("the jobs"))).await;
        }),
        way("continue each with: postrider jobs retry ID", async |site, report| {
            site.run(&format!("postrider jobs retry {}", report.word_after("job"))).await;
        }),
        way("watch the table that the condition reads", async |site, report| {
            let line = report.command("postrider watch");
            site.run(&line.replace("TABLE TYPE SUBJECT", "parcel parcel.happened 'parcel:{id}'"))
                .await;
        }),
        way("give the condition and the watch the same subject", async |site, report| {
            let line = report.command("postrider watch");
            site.run(&line.replace("TABLE TYPE SUBJECT", "pallet pallet.happened 'pallet:{id}'"))
                .await;
        }),
        way("and make up for its work", async |site, report| {
            let job = report.word_after(": job");
            site.run(&format!("postrider jobs show {job}")).await.says("mail");
            site.run(&format!("postrider jobs bulk purge --id {job}")).await;
        }),
        way("close it: postrider groups list", async |site, report| {
            site.run(report.command("postrider groups list")).await.says("import");
            site.run("postrider groups close import --event import.happened").await;
        }),
    ]
}

async fn allow(site: &mut Site, report: &Report) {
    let name = report.about.trim_start_matches("code of ");
    site.run(&format!("postrider jobs allow --subscription {name}")).await;
}

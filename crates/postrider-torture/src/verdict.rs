//! Judges a run that has come to rest: completes the history, and applies all rules.

use postrider_checker::{Delivery, Fact, History, Micros, Options, Report, Scope, now};
use tokio_postgres::Client;

use crate::journal::{FINDINGS_MAX, SECOND};
use crate::kinds::{Kind, Load};
use crate::load::{self, producers, replays};
use crate::plan::Fault;
use crate::postgres::rows;
use crate::report::{Finding, INCOMPLETE, Moment, located};
use crate::world::World;
use crate::{Result, witness};

/// Adds the findings to the journal, and returns what could not be checked.
pub(crate) async fn judge(world: &World) -> Result<Vec<String>> {
    let journal = &world.journal;
    let client = world.postgres.connect().await?;

    journal.say("checking the history");
    while world.witness.read(&world.postgres, &world.journal).await? {}
    producers::resolve(world, &client).await?;
    record_effects(world, &client).await?;
    if world.plan.has(Load::Replays) {
        replays::record_expected(world, &client).await?;
    }
    journal.record(Fact::AtRest {});

    let history = History::open(std::slice::from_ref(&journal.history))?;
    let database = witness::database(&client);
    database.record_state(&history, &journal.driver).await?;
    let tables = database.inspect(&Scope::at_rest()).await?;
    let check = move || postrider_checker::check(&history, &Options::default());
    let mut report = tokio::task::spawn_blocking(check).await??;
    report.merge(tables);

    for name in world.listed.clone().into_inner() {
        report.merge(inspect_listed(world, name).await?);
    }

    if report.failed_checks > 0 {
        journal.count(INCOMPLETE, "checks", report.failed_checks.into());
    }
    for checked in &report.checked {
        journal.count("checked", checked.rule.name(), checked.cases);
    }

    add_findings(world, report.findings);

    judge_discards(world, &client).await?;
    load::judge(world, &client).await?;
    for summary in rows(&client, include_str!("sql/ticks.sql")).await?.concat() {
        journal.find("schedule", summary, journal.began, now(), Vec::new());
    }

    if world.plan.has(Load::Batches) && !count_batches(world, &client).await? {
        report.not_checked.push("batches, because none was completed".into());
    }

    Ok(report.not_checked)
}

/// Adds the checker's findings to the journal, at most [`FINDINGS_MAX`] for each rule.
fn add_findings(world: &World, found: Vec<postrider_checker::Finding>) {
    let mut findings = world.journal.findings.borrow_mut();
    for finding in found {
        let rule = finding.rule.name();
        if findings.iter().filter(|known| known.rule == rule).count() < FINDINGS_MAX {
            let timeline = finding.timeline.into_iter();
            let timeline =
                timeline.map(|line| Moment { at: line.at, by: line.by, text: line.text });
            findings.push(Finding { rule, summary: finding.summary, timeline: timeline.collect() });
        }
    }
}

/// Checks the tables of a database of the fleet, as `postrider check` does.
async fn inspect_listed(world: &World, name: &str) -> Result<Report> {
    let client = world.postgres.connect_to(name).await?;
    let mut report = witness::database(&client).inspect(&Scope::at_rest()).await?;
    for finding in &mut report.findings {
        finding.summary = located(name, std::mem::take(&mut finding.summary));
    }
    Ok(report)
}

/// Counts the completed batches, and returns whether there are any.
async fn count_batches(world: &World, client: &Client) -> Result<bool> {
    let subscriptions = rows(client, include_str!("sql/batches.sql")).await?;
    for row in &subscriptions {
        world.journal.count("batches", &row[0], row[1].parse()?);
        world.journal.count("batched jobs", &row[0], row[2].parse()?);
    }
    Ok(!subscriptions.is_empty())
}

async fn record_effects(world: &World, client: &Client) -> Result {
    let mut last = "0".to_owned();
    loop {
        let sql = format!("select * from torture.effect where id > {last} order by id limit 10000");
        let effects = rows(client, &sql).await?;
        let Some(newest) = effects.last() else { return Ok(()) };
        last.clone_from(&newest[0]);

        for row in effects {
            let recipient = row[1].clone();
            let item = row[2].clone();
            world.journal.record(Fact::Applied(Delivery {
                item,
                recipient,
                ..Delivery::default()
            }));
        }
    }
}

/// Reports the discarded jobs that no fault explains. No receiver fails often enough to use up a
/// job's attempts, so a job may only be discarded if its process died, or seemed dead to the
/// others.
async fn judge_discards(world: &World, client: &Client) -> Result {
    for row in rows(client, include_str!("sql/discarded.sql")).await? {
        let began: Micros = row[0].parse()?;
        let ended: Micros = row[1].parse()?;
        let faults = world.journal.faults_between(began - 5 * SECOND, ended);
        // The row's times are those of the server's clock.
        let nearby = world.journal.faults_between(began - 60 * SECOND, ended + 60 * SECOND);

        if nearby.iter().any(|fault| fault.kind == Kind::ClockStep) || explain(&faults, &row[2]) {
            world.journal.count("jobs", "discarded with their process", 1);
        } else {
            let timeline = vec![Moment::of_driver(began, "the last attempt began".into())];
            world.journal.find("attempt-lost", row[2].clone(), began, ended, timeline);
        }
    }

    Ok(())
}

/// Returns whether the faults explain a discarded job. Its error names a process that died.
fn explain(faults: &[Fault], error: &str) -> bool {
    faults.iter().any(|fault| {
        let is_named = fault.target.is_some_and(|target| error.contains(&target.to_string()));
        match fault.kind {
            // Only the load `neighbours` has timeouts that a freeze outlasts.
            Kind::Freeze => is_named || error.contains("took longer than"),
            Kind::Kill | Kind::Silence | Kind::Outage => is_named,
            // A process that stops while it cannot write leaves its jobs behind.
            Kind::Deploy | Kind::Pooler => {
                (is_named || fault.target.is_none())
                    && faults.iter().any(|other| other != fault && !other.kind.is_harmless())
            }
            kind => kind.rewinds(),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::Target::{TailA, TailB};

    #[test]
    fn only_the_loss_of_its_own_process_explains_a_discarded_job() {
        let fault =
            |kind, target| Fault { at: 0, kind, seconds: 20, target, point: None, variant: 0 };
        let outage = fault(Kind::Outage, None);
        let deploy = fault(Kind::Deploy, Some(TailA));
        let explains = |faults: &[Fault]| explain(faults, "died with its process (tail-a:7)");

        assert!(explains(&[fault(Kind::Kill, Some(TailA))]) && explains(&[outage, deploy]));
        assert!(!explains(&[outage, fault(Kind::Kill, Some(TailB))]) && !explains(&[deploy]));
    }
}

//! Events that are not fanned out, are refused, wait for their sink, or stay too long.

use std::time::Duration;

use postrider::admin::Erasure;

use super::jobs::bulk;
use super::outside::Fate;
use super::panel::Panel;
use super::site::{Site, subscription};
use super::{Way, troubles, way};

troubles! {
    beside_work {
        a_fan_out_fails: ["failing"],
        an_event_is_poisoned: ["poisoned", "PoisonedEvents"],
        a_sink_is_unreachable: ["sinks", "UnreachableSink"],
        a_backlog_limit_refuses_events: ["backpressure"],
        an_event_waits_for_weeks: ["inbox", "default partitions", "PinnedEvents"],
        a_replay_stands_still: ["replays"],
        an_erasure_is_interrupted: ["erasures"],
    }
    stopping_work {
        no_relay_runs: ["backlog", "Backlog", "OldBacklog"],
        the_relays_are_too_slow: ["backlog"],
        no_engine_has_the_sink: ["handlers"],
        no_engine_measures_a_backlog: ["backpressure"],
    }
}

/// Gives a recipient an event whose fan-out fails until [`mend_fan_outs`].
async fn fail_fan_out(site: &mut Site, name: &str) {
    site.declare_type(name).await;
    site.subscribe(subscription(name)).await;
    let id = format!("select id::bigint from postrider.subscription where name = '{name}'");
    let id = site.program.count(&id).await;

    let fault = format!(
        "create or replace function public.refuse() returns trigger language plpgsql
           as $$ begin raise 'no room for this job'; end $$;
         create trigger refuse_{name} before insert on postrider.job
           for each row when (new.subscription_id = {id}) execute function public.refuse()"
    );
    site.sql(&fault).await;
    site.record(name, 1).await;
    site.work().await;
}

async fn mend_fan_outs(site: &Site) {
    site.sql("drop function if exists public.refuse cascade").await;
}

async fn a_fan_out_fails(site: &mut Site) {
    fail_fan_out(site, "news").await;
}

async fn an_event_is_poisoned(site: &mut Site) {
    fail_fan_out(site, "audit").await;
    for _ in 0..5 {
        site.wait_an_hour().await;
    }
}

/// Records three ordered events for a SQL sink, whose function has the subscription's name.
async fn send_to_sink(site: &Site, name: &str) {
    site.declare_type(name).await;
    let function = format!(
        "create function public.{name}(event jsonb) returns void language sql
           as $$ insert into public.sunk values (event ->> 'subject') $$"
    );
    site.sql(&function).await;

    let create = format!("postrider subscriptions create {name} --type {name}.happened");
    site.run(&format!("{create} --in-order block --sink sql --set function=public.{name}")).await;
    site.outside.expect_order(name);
    for number in 1..=3 {
        site.record(name, number).await;
    }
}

async fn a_sink_is_unreachable(site: &mut Site) {
    send_to_sink(site, "books").await;
    site.sql("alter function public.books rename to mislaid").await;
}

async fn no_engine_has_the_sink(site: &mut Site) {
    site.withdraw("sinks");
    site.is_engine_seen = true;
    send_to_sink(site, "stats").await;
}

/// Gives a recipient two events that wait, because its subscription is paused.
async fn pause_with_events(site: &mut Site, name: &str) {
    site.declare_type(name).await;
    site.subscribe(subscription(name)).await;
    site.admin.pause_subscription(name).await.unwrap();
    site.record(name, 1).await;
    site.record(name, 2).await;
}

async fn a_backlog_limit_refuses_events(site: &mut Site) {
    pause_with_events(site, "clicks").await;
    site.run("postrider backpressure set --type clicks.happened --backlog-max 2").await;
    site.probe("select postrider.record('clicks.happened', 'accepted')", "select true");
}

async fn no_engine_measures_a_backlog(site: &mut Site) {
    site.declare_type("views").await;
    site.run("postrider backpressure set --type views.happened --backlog-max 9").await;
    site.freeze_engine().await;
    site.sql("update postrider.backlog_limit set due_at = now() - interval '1 hour'").await;
}

async fn an_event_waits_for_weeks(site: &mut Site) {
    site.work().await;
    pause_with_events(site, "archive").await;
    site.sql(
        "with moved as (
           update postrider.event set occurred_at = occurred_at - interval '28 days'
           where type = 'archive.happened' returning seq, occurred_at)
         update postrider.owed o set occurred_at = m.occurred_at from moved m where o.seq = m.seq",
    )
    .await;
}

async fn a_replay_stands_still(site: &mut Site) {
    site.declare_type("index").await;
    site.record("index", 1).await;
    site.work().await;

    site.subscribe(subscription("index")).await;
    site.outside.expect("index:1", Fate::AtMostOnce);
    site.run("postrider replay --subscription index --since beginning").await;
    site.run("postrider replays pause 1").await;
    site.sql("update postrider.replay set advanced_at = now() - interval '1 hour'").await;
}

async fn an_erasure_is_interrupted(site: &mut Site) {
    site.declare_type("person").await;
    site.sql("select postrider.record('person.happened', 'person:7', '\"secret\"')").await;
    site.work().await;

    site.admin.erase(&Erasure::of_subject("person:7"), Duration::ZERO).await.unwrap();
    site.sql("update postrider.erasure set continued_at = now() - interval '1 hour'").await;
    site.probe("select", "select count(*) = 0 from postrider.event where data = '\"secret\"'");
}

/// Records more events than the doctor takes for normal, of which one has a recipient.
async fn pile_up_events(site: &mut Site) {
    site.declare_type("flood").await;
    site.declare_type("drop").await;
    site.subscribe(subscription("drop")).await;
    site.sql("select count(postrider.record('flood.happened', 's')) from generate_series(1, 1000)")
        .await;
    site.record("drop", 1).await;
}

async fn no_relay_runs(site: &mut Site) {
    site.work().await;
    site.deploy("without relay", postrider::EngineBuilder::without_relay);
    pile_up_events(site).await;
}

async fn the_relays_are_too_slow(site: &mut Site) {
    site.work().await;
    site.freeze_engine().await;
    pile_up_events(site).await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("before the events are poisoned", async |site, report| {
            site.listed(report.command("postrider events list"), "seq").await;
            mend_fan_outs(site).await;
            site.wait_an_hour().await;
        }),
        way("then requeue or skip", async |site, _| {
            mend_fan_outs(site).await;
            for event in site.listed("postrider events list --state poisoned", "seq").await {
                site.run(&format!("postrider events requeue {event}")).await;
            }
        }),
        way("then requeue or skip", async |site, _| {
            site.outside.give_up("audit");
            site.outside.give_up("news");
            for event in site.listed("postrider events list --state poisoned", "seq").await {
                site.run(&format!("postrider events skip {event}")).await;
            }
        }),
        way("which may be the whole sink or one destination", async |site, _| {
            site.run("postrider jobs errors --state retryable --subscription books").await;
            site.sql("alter function public.mislaid rename to books").await;
            site.wait_an_hour().await;
        }),
        way("which may be the whole sink or one destination", async |site, _| {
            // The server tries again by itself within seconds, so the sink is mended last.
            let mut panel = Panel::open(site).await;
            panel.visit("/alerts").await;
            panel.press("Try now… books", &[]).await;
            site.sql("alter function public.mislaid rename to books").await;
            panel.press("Retry ", &[]).await;
            panel.close().await;
        }),
        way("start a process that has this sink", async |site, _| site.deploy_sinks()),
        way("deliver or cancel the waiting jobs", async |site, _| {
            site.run("postrider subscriptions resume clicks").await;
            site.work().await;
            measure_backlogs(site).await;
        }),
        way("deliver or cancel the waiting jobs", async |site, _| {
            site.outside.give_up("clicks");
            bulk(site, "cancel", "pending", "clicks").await;
            measure_backlogs(site).await;
        }),
        way("or raise the limit", async |site, _| {
            site.outside.give_up("clicks");
            site.run("postrider backpressure set --type clicks.happened --backlog-max 9").await;
        }),
        way("or remove the limit", async |site, report| {
            let name = report.about.trim_start_matches("type ");
            site.run(&format!("postrider backpressure remove --type {name}")).await;
            assert!(!site.reports().await.iter().any(|left| left.is_same_as(report)));
            site.start_engine().await;
        }),
        way("deliver the waiting events", async |site, _| {
            site.run("postrider subscriptions resume archive").await;
        }),
        way("or cancel and purge their jobs", async |site, _| {
            site.outside.give_up("archive");
            bulk(site, "cancel", "pending", "archive").await;
            bulk(site, "purge", "cancelled", "archive").await;
        }),
        way("or lengthen their retention", async |site, _| {
            site.outside.give_up("archive");
            site.run("postrider retention set '**' 60d").await;
        }),
        way("let it continue", async |site, report| {
            site.outside.expect("index:1", Fate::Once);
            site.run(&format!("postrider replays resume {}", report.word_after("replay"))).await;
        }),
        way("repeat it with the same selection", async |site, _| {
            site.run("postrider erase --subject person:7").await;
        }),
    ]
}

/// Lets the few seconds pass after which an engine measures again.
async fn measure_backlogs(site: &Site) {
    site.sql("update postrider.backlog_limit set due_at = now()").await;
}

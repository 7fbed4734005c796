//! Processes that are missing or dead, and a schema that needs care.

use super::report::Report;
use super::site::{Site, kind};
use super::{Way, troubles, way};

troubles! {
    beside_work {
        autovacuum_is_off_for_a_table: ["autovacuum"],
    }
    stopping_work {
        no_engine_runs: ["processes"],
        a_process_has_died: ["dead processes"],
        the_partitions_run_out: ["partitions"],
        the_functions_are_outdated: ["schema"],
        the_sequences_are_behind: ["move"],
    }
}

async fn autovacuum_is_off_for_a_table(site: &mut Site) {
    site.sql("alter table postrider.job set (autovacuum_enabled = false)").await;
}

/// Stops the engine, and enqueues a job that must run once it is back.
async fn no_engine_runs(site: &mut Site) {
    site.handle(kind("backup", 1)).await;
    site.work().await;
    site.has_engine = false;
    site.enqueue("backup", 1).await;
}

async fn a_process_has_died(site: &mut Site) {
    no_engine_runs(site).await;
    site.sql(
        "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
         values (gen_random_uuid(), 'dead', '0', true, now() - interval '1 hour',
           now() - interval '10 minutes')",
    )
    .await;
}

async fn the_partitions_run_out(site: &mut Site) {
    no_engine_runs(site).await;
    site.sql(
        "do $$ declare part record; begin
           for part in select name from postrider.partitions_of('event')
             where day > (now() at time zone 'UTC')::date + 1
           loop
             execute format('drop table postrider.%I', part.name);
           end loop;
         end $$",
    )
    .await;
}

async fn the_functions_are_outdated(site: &mut Site) {
    no_engine_runs(site).await;
    site.sql("update postrider.function_set set revision = revision - 1").await;
}

async fn the_sequences_are_behind(site: &mut Site) {
    no_engine_runs(site).await;
    site.sql("select setval(seqrelid, seqstart, false) from pg_sequence").await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("until an engine runs: postrider serve", start_engine),
        way("no relay is running: postrider serve", start_engine),
        way("a running engine creates them: postrider serve", start_engine),
        way("start an engine: it will rescue their jobs", start_engine),
        way("check that a relay is running", start_engine),
        way("check their logs, or start more", start_engine),
        way("run an engine of this version", start_engine),
        way("this warning ends an hour after", async |site, _| {
            site.sql(
                "update postrider.session set ended_at = ended_at - interval '61 minutes'
                 where end_reason = 'lost'",
            )
            .await;
        }),
    ]
}

async fn start_engine(site: &mut Site, _: &Report) {
    site.start_engine().await;
}

//! The verdict must be able to fail: each kind of data corruption trips exactly the expected
//! checks.

use postrider_testkit::TestDatabase;

use crate::support::ended;

/// A corruption, the verdict fields that must report it, and the SQL that reverts it.
struct Damage {
    what: &'static str,
    fields: &'static [&'static str],
    apply: &'static str,
    revert: &'static str,
}

const DAMAGES: &[Damage] = &[
    Damage {
        what: "a payment is missing in the ledger",
        fields: &["lost", "ledger_mismatch"],
        apply: "create table public.saved as select * from ledger limit 1;
            delete from ledger where event_id = (select event_id from public.saved)",
        revert: "insert into ledger select * from public.saved; drop table public.saved",
    },
    Damage {
        what: "a payment is booked twice",
        fields: &["ledger_mismatch"],
        apply: "create table public.saved as select * from ledger limit 1;
            insert into ledger select * from public.saved",
        revert: "delete from ledger where ctid = (select max(ctid) from ledger
            where event_id = (select event_id from public.saved)); drop table public.saved",
    },
    Damage {
        what: "a payment is booked with another amount",
        fields: &["ledger_mismatch"],
        apply: "create table public.saved as select * from ledger limit 1;
            update ledger set amount_cents = amount_cents + 1
            where event_id = (select event_id from public.saved)",
        revert: "update ledger set amount_cents = amount_cents - 1
            where event_id = (select event_id from public.saved); drop table public.saved",
    },
    Damage {
        what: "a step took effect twice",
        fields: &["process_mismatch"],
        apply: "insert into stock_move select order_id, step, gen_random_uuid() from stock_move
            where step = 'reserve' limit 1",
        revert: "delete from stock_move where step = 'reserve' and event_id is not null",
    },
    Damage {
        what: "processes did not continue after their wait",
        fields: &["process_mismatch"],
        apply: "create table public.saved as select * from stock_move where step <> 'reserve';
            delete from stock_move where step <> 'reserve'",
        revert: "insert into stock_move select * from public.saved; drop table public.saved",
    },
    Damage {
        what: "an event was never audited",
        fields: &["lost"],
        apply: "create table public.saved as select * from audit
            where event_id = (select event_id from audit limit 1);
            delete from audit where event_id in (select event_id from public.saved)",
        revert: "insert into audit select * from public.saved; drop table public.saved",
    },
    Damage {
        what: "an event was audited twice in a first attempt, as two jobs would",
        fields: &["duplicate_fanouts"],
        apply: "create table public.saved as select * from audit limit 1;
            insert into audit select * from public.saved",
        revert: "delete from audit where ctid = (select max(ctid) from audit
            where event_id = (select event_id from public.saved)
            and attempt = (select attempt from public.saved)); drop table public.saved",
    },
    Damage {
        what: "a search row shows an older state",
        fields: &["lost"],
        apply: "create table public.saved as select * from search_row where revision > 1 limit 1;
            update search_row set revision = revision - 1, status = 'placed'
            where order_id = (select order_id from public.saved)",
        revert: "update search_row s set revision = o.revision, status = o.status
            from public.saved o where o.order_id = s.order_id; drop table public.saved",
    },
    Damage {
        what: "an event was recorded for an order that was rolled back",
        fields: &["phantom"],
        apply: "select postrider_demo.record('order.placed', 'order:' || order_id)
            from abandoned limit 1",
        revert: "delete from postrider_demo.owed;
            delete from postrider_demo.event e
            where e.id not in (select event_id from journal) and e.type = 'order.placed'",
    },
    Damage {
        what: "a handler saw an event that was rolled back",
        fields: &["phantom"],
        apply: "insert into audit select event_id, 1, true, 'x' from abandoned limit 1",
        revert: "delete from audit where worker = 'x'",
    },
    Damage {
        what: "an event is not at the broker",
        fields: &["lost"],
        apply: "create table public.saved as select * from arrived
            where event_id = (select event_id from arrived limit 1);
            delete from arrived where event_id in (select event_id from public.saved)",
        revert: "insert into arrived select * from public.saved; drop table public.saved",
    },
    Damage {
        what: "an event that was rolled back is at the broker",
        fields: &["phantom"],
        apply: "create table public.saved as select event_id from abandoned limit 1;
            insert into arrived select * from public.saved",
        revert: "delete from arrived where event_id in (select event_id from public.saved);
            drop table public.saved",
    },
    Damage {
        what: "an order that was rolled back can be found",
        fields: &["phantom"],
        apply: "insert into search_row select order_id, 'placed', 1, 1 from abandoned
            where order_id not in (select id from customer_order) limit 1",
        revert: "delete from search_row where order_id not in (select id from customer_order)",
    },
    Damage {
        what: "a subscription got a second job for an event",
        fields: &["duplicate_fanouts"],
        apply: "insert into postrider_demo.job_history
            select -1, event_seq, event_occurred_at, finished_at, started_at, created_at,
              session_id, subscription_id, attempt, extra_attempts, state, origin, priority, tenant,
              last_error, output
            from postrider_demo.job_history limit 1",
        revert: "delete from postrider_demo.job_history where id = -1",
    },
    Damage {
        what: "a subscription got a second job for an event, inside a batch",
        fields: &["duplicate_fanouts"],
        apply: "create table public.saved as
              select * from postrider_demo.job_history where batch_size is not null limit 1;
            update public.saved set id = -2, event_seq = -1, batch_size = 2,
              batch = row(array[-2, -1], array[-1, (batch).seqs[2]], (batch).times[1:2]);
            insert into postrider_demo.job_history select * from public.saved",
        // Deleting the first job gives the second a row of its own.
        revert: "delete from postrider_demo.job_history where id = -2;
            delete from postrider_demo.job_history where id = -1; drop table public.saved",
    },
    Damage {
        what: "an event was committed and its row is gone",
        fields: &["lost"],
        apply: "create table public.saved as select * from postrider_demo.event limit 1;
            delete from postrider_demo.event where id in (select id from public.saved)",
        revert: "insert into postrider_demo.event select * from public.saved;
            drop table public.saved",
    },
    Damage {
        what: "an event was never fanned out",
        fields: &["lost", "fanned_out"],
        apply: "create table public.saved as select * from postrider_demo.fanout limit 1;
            delete from postrider_demo.fanout where seq in (select seq from public.saved)",
        revert: "insert into postrider_demo.fanout select * from public.saved;
            drop table public.saved",
    },
];

/// The traces of a run that failed during a database outage, and so used no attempt.
const FAILURE_IN_AN_OUTAGE: &str = "
    with job as (
      select h.id, e.id as event_id, h.attempt from postrider_demo.job_history h
      join postrider_demo.subscription s on s.id = h.subscription_id and s.name = 'audit'
      join postrider_demo.event e on e.seq = h.event_seq limit 1),
    logged as (
      insert into postrider_demo.job_attempt (job_id, attempt, started_at, finished_at, outcome)
      select id, attempt, now(), now(), 'snoozed' from job)
    insert into audit select event_id, attempt, false, 'outage' from job";

/// Returns the verdict's failing fields. `fanned_out` fails if it differs from `recorded`.
async fn failing_fields(database: &TestDatabase, code: i32) -> Vec<&'static str> {
    let ended = ended(database, "--verdict-only --chaos --json").await;
    assert_eq!(ended.code(), Some(code), "{ended:#?}");
    let verdict = ended.json();
    let mut found: Vec<&str> =
        ["lost", "duplicate_fanouts", "phantom", "ledger_mismatch", "process_mismatch"]
            .into_iter()
            .filter(|field| verdict[*field] != 0)
            .collect();
    if verdict["fanned_out"] != verdict["recorded"] {
        found.push("fanned_out");
    }
    found
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_verdict_finds_every_kind_of_damage() {
    let database = TestDatabase::create().await;
    let none_kept = ended(&database, "--verdict-only").await;
    assert_eq!(none_kept.code(), Some(2), "{none_kept:#?}");
    let run = ended(&database, "--events 300 --rate 100 --chaos --keep --sink redis --json").await;
    assert_eq!(run.code(), Some(0), "{run:#?}");
    assert_eq!(failing_fields(&database, 0).await, [""; 0], "before any damage");
    let client = database.client().await;
    client.batch_execute("set search_path = postrider_demo_shop").await.unwrap();
    for damage in DAMAGES {
        client
            .batch_execute(damage.apply)
            .await
            .unwrap_or_else(|e| panic!("{}: {e:?}", damage.what));
        assert_eq!(failing_fields(&database, 1).await, damage.fields, "{}", damage.what);
        client
            .batch_execute(damage.revert)
            .await
            .unwrap_or_else(|e| panic!("{}: {e:?}", damage.what));
        assert_eq!(failing_fields(&database, 0).await, [""; 0], "after undoing: {}", damage.what);
    }

    assert_eq!(client.execute(FAILURE_IN_AN_OUTAGE, &[]).await.unwrap(), 1);
    assert_eq!(failing_fields(&database, 0).await, [""; 0], "an uncounted run is no second job");

    client.batch_execute("delete from kill").await.unwrap();
    let unproven = ended(&database, "--verdict-only --chaos --json").await;
    assert_eq!(unproven.code(), Some(1), "chaos without a kill proves nothing: {unproven:#?}");
    assert_eq!(ended(&database, "--verdict-only --json").await.code(), Some(0));
    database.drop().await;
}

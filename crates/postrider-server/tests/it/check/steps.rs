//! `postrider check` on sound and damaged waits and groups.

use super::expect;
use crate::program::Program;

const SOUND: &str = include_str!("steps.sql");

/// Changes to the sound rows, with all their findings.
type Changes = &'static [(&'static str, &'static [(&'static str, &'static str)])];

const DAMAGE: Changes = &[
    ("", &[]),
    (
        "call pg_temp.arrive(); delete from event where seq = 4;
         insert into wait_call (subject_hash, first_job_id, due_at) values (7, 2, '2020-01-01')",
        &[
            ("lost", "job 1 still waits for event 3"),
            ("lost", "group 1 has finished without an event"),
            ("stuck", "wake-ups are"),
        ],
    ),
    (
        "call pg_temp.end_wait('second', 3);
         update event set data = jsonb_set(data, '{total}', '2')",
        &[("phantom", "job 1 got event 3"), ("lost", "event 4 does not have the counts")],
    ),
    (
        "call pg_temp.end_wait('second', 2); update group_member set group_id = 1",
        &[
            ("duplicate", "event 2 ended 2 waits of job 1"),
            ("lost", "group 1 has 2 jobs"),
            ("stuck", "group 2 has not finished"),
        ],
    ),
    (
        "call pg_temp.end_wait('second', 1);
         update event set tenant = '', subject = 'group:1' where seq = 3",
        &[("duplicate", "of its own delivery"), ("duplicate", "group 1 has 2 events")],
    ),
];

/// Each has a reason why the job still waits. Some also have one for the state of a group.
const EXCUSES: [&str; 5] = [
    "insert into wait_call (subject_hash) values (7);
     delete from group_member where group_id = 2; update job_group set closed_at = now()",
    "insert into wait_feed (first_at, last_at, seqs) values (now(), now(), '{3}')",
    "insert into awaited_type values ('a', 'infinity')",
    "update job_step set since = 'infinity' where name = 'second';
     delete from event where seq in (2, 4);
     update job_group set finished_at = finished_at - interval '2 days'",
    "update event set headers = '{\"postrider-erased\": \"1\"}'; delete from event where seq = 4;
     insert into audit values (default, now(), 'someone', 'cli', 'data.erase', '')",
];

#[tokio::test]
async fn each_kind_of_damage_to_a_wait_or_a_group_is_found() {
    let program = Program::migrated().await;
    for (damage, expected) in DAMAGE {
        program.client.batch_execute(&format!("{SOUND}{damage}")).await.expect(damage);
        expect(&program.run(&["check", "--json"]).await.json(), expected);
    }
}

#[tokio::test]
async fn wake_ups_under_way_and_expired_or_erased_events_are_no_damage() {
    let program = Program::migrated().await;
    for excuse in EXCUSES {
        let sql = format!("{SOUND} call pg_temp.arrive(); {excuse}");
        program.client.batch_execute(&sql).await.expect(excuse);
        expect(&program.run(&["check", "--json"]).await.json(), &[]);
    }
}

#[tokio::test]
async fn the_checker_and_the_doctor_find_lost_wake_ups_of_selections_conditions_and_parents() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    let after = async |sql: &str, findings: &[(&str, &str)], diagnosis: &str| {
        program.client.batch_execute(sql).await.expect(sql);
        expect(&program.run(&["check", "--json"]).await.json(), findings);

        let report = program.run(&["doctor", "--json"]).await.out;
        assert!(report.contains(diagnosis), "{report}");
    };

    let healthy = "no check for awaited events is overdue";
    after(include_str!("wake_ups.sql"), &[], healthy).await;

    let under_way = "call pg_temp.pay('acme', '2');
        select list_fanned_events(), cancel_job(5, 'acme'), finish_groups(0)";
    after(under_way, &[], healthy).await;

    let lost = [
        ("lost", "job 1 still waits for event 2"),
        ("lost", "job 2 still waits for event 2"),
        ("lost", "job 3 still waits for children"),
    ];
    let unwoken = "of a wait: job 1, job 2, job 3, job 4";
    after("delete from wait_call", &lost, unwoken).await;

    let beside_sleeps = "update job set due_at = now() + '1 hour';
        insert into job_step (job_id, name, tenant, started_at, due_at, check_at)
        select id, 'nap', tenant, now(), due_at, 'infinity' from job";
    after(beside_sleeps, &lost, unwoken).await;
}

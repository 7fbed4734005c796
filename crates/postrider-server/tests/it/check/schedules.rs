//! Damage to schedules, deadlines and logs.

use super::expect;
use crate::program::Program;

const SOUND: &str = "set search_path = postrider;
    select set_schedule('k', 'a', '@daily'), enqueue('k', key => 'a', delay => '1 day')
    from generate_series(1, 2);
    update job set tick_at = '2020-01-01Z'::timestamptz + id * interval '1 day';
    insert into log_entry (job_id, at, number, attempt, bytes_so_far, dropped, data)
    select 1, now(), n, 1, n, 0, '1' from generate_series(1, 3) n";

const DAMAGE: &str = "update job set tick_at = '2020-01-01Z', start_by = '2020-01-01Z';
    update schedule set due_at = '2020-01-01Z';
    delete from log_entry where number = 2";

#[tokio::test]
async fn a_repeated_tick_a_hole_in_a_log_and_a_missed_time_are_found() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    program.client.batch_execute(SOUND).await.unwrap();
    expect(&program.run(&["check", "--json"]).await.json(), &[]);

    program.client.batch_execute(DAMAGE).await.unwrap();
    let expected = [
        ("duplicate", "2 jobs are for the tick"),
        ("lost", "has only 2 of 3 entries"),
        ("stuck", "schedules are"),
        ("stuck", "the deadlines of jobs are"),
    ];
    expect(&program.run(&["check", "--json"]).await.json(), &expected);
}

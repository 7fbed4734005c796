//! Rows and jobs that have changed behind a timer's back.

use super::expect;
use crate::program::Program;

const SOUND: &str = "set search_path = public;
    create table a (id int primary key, at timestamptz);
    create table b (day date, n int, at timestamp, primary key (n, day));
    insert into a select n, now() + (n - 2) * interval '2 days' from generate_series(1, 4) n;
    insert into b values ('2020-02-01', 1, '2090-01-01');
    select postrider.set_timer('k', 'a', 'at'),
      postrider.set_timer('l', 'b', 'at', time_zone => 'Asia/Tokyo');
    update a set at = date_trunc('second', at)";

const DAMAGE: &str = r#"set session_replication_role = replica;
    update a set at = '2090-01-01Z' where id = 1;
    insert into b values ('2020-02-01', 2, '2090-01-01');
    update postrider.job set arguments = '{"id": 3}', headers = '{"postrider-timer": "2091-01-01"}'
    where key like 'a:%'"#;

#[tokio::test]
async fn a_time_without_a_job_and_a_row_with_two_are_found() {
    let program = Program::migrated().await;
    for kind in ["k", "l"] {
        program.ok(&["jobs", "declare", kind]).await;
    }
    program.client.batch_execute(SOUND).await.unwrap();
    expect(&program.run(&["check", "--json"]).await.json(), &[]);

    program.client.batch_execute(DAMAGE).await.unwrap();
    let expected = [
        ("lost", "k has set no job for the time 2090-01-01 00:00:00+00 of row 1"),
        ("lost", "l has set no job for the time 2089-12-31 15:00:00+00 of row 2, 2020-02-01"),
        ("duplicate", "2 jobs of a timer wait for the row"),
    ];
    expect(&program.run(&["check", "--json"]).await.json(), &expected);

    program.client.batch_execute("alter table a rename at to due").await.unwrap();
    let report = program.run(&["check", "--json"]).await.json();
    assert!(report.to_string().contains("the rows of the timer of k: its table has changed"));
}

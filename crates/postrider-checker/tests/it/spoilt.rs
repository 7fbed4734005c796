//! Histories with exactly one violation, which must be reported under its rule and no other.

use postrider_checker::Rule::{self, Duplicate, Limit, Lost, Order, Phantom, Repeat, Stale, Stuck};

use crate::script::judge;

#[track_caller]
pub(crate) fn finds(rule: Rule, words: &str, script: &str) {
    let report = judge(script);
    let [finding] = &report.findings[..] else { panic!("not one finding:\n{report}") };
    assert_eq!(finding.rule, rule, "{report}");
    assert!(finding.summary.contains(words) && !finding.timeline.is_empty(), "{report}");
}

#[test]
fn a_lost_item_is_found() {
    finds(Lost, "never reached r", "committed a1; rest");
    finds(Lost, "never reached s", "committed a1 to=r,s; ran a1; rest");
    finds(Lost, "never finished", "committed a1; started a1; interrupt; rest");
    finds(Lost, "nothing shows", "committed a1; failed a1; rest");
    finds(Lost, "never reached", "unknown a1; rest; stored a1");
    finds(Lost, "never reached s", "unknown a1 to=r,s; ran a1; rest");
    finds(Lost, "no event or job", "committed a1; stored");
    finds(Lost, "never reached", "committed a1; wait; rewind; over; rest");
    finds(Lost, "never reached", "committed a1; rewind; over; rest; stored a1");
    finds(Lost, "without a failover", "lost a1; interrupt");
    finds(Lost, "no operator", "committed a1; cancel a2; rest; cancelled a1");
    finds(Lost, "given up", "committed a1; rest; discarded a1");
    finds(Lost, "never applied", "exactly_once; committed a1; ran a1; rest");
    finds(Lost, "a2 was committed", "coalesces; committed a1; committed a2; ran a1; rest");
    finds(
        Lost,
        "left out a1",
        "committed a1; ran a1;
         {'replay_expected': {'recipient': 'r', 'replay': 'x', 'items': ['a1']}}; rest",
    );
    finds(Lost, "not fanned out", "[{'taken': 7}]");
    finds(Lost, "not stored", "[{'owed': 7}]");
    finds(Lost, "without a result", "[{'job_deleted': 1}]");
    finds(Lost, "not created", "[{'taken': 7}, {'fanned_out': {'seq': 7, 'jobs': [1]}}]");
}

#[test]
fn an_item_that_should_not_exist_is_found() {
    finds(Phantom, "rolled back", "rolled_back a1; rewind; ran a1");
    finds(Phantom, "no producer", "committed a1; ran b1");
    finds(Phantom, "other recipients", "committed a1; ran a1 to=s");
    finds(Phantom, "in the database", "rolled_back a1; stored a1");
    finds(Phantom, "in the database", "lost a1; rewind; stored a1");
    finds(Phantom, "the WAL", "rolled_back a1; [{'event': {'seq': 7, 'item': 'a1'}}]");
}

#[test]
fn a_second_job_or_effect_is_found_despite_faults() {
    finds(Duplicate, "two jobs", "ran a1 job=1; interrupt; ran a1 job=2");
    finds(Duplicate, "2 times", "rewind; applied a1; applied a1");
    finds(
        Duplicate,
        "second job",
        "[{'job_inserted': {'id': 1, 'event': 7, 'is_fanout': true}}];
         [{'job_inserted': {'id': 2, 'event': 7, 'is_fanout': true}}]",
    );
}

#[test]
fn a_repeat_without_a_cause_is_found() {
    finds(Repeat, "again", "ran a1; ran a1");
    finds(Repeat, "again", "received a1; received a1");
    finds(Repeat, "again", "interrupt; over; wait; ran a1; ran a1");
    finds(Repeat, "again", "ran a1; ran a1; interrupt");
    finds(Repeat, "again", "ran a1; delay; ran a1");
    finds(Repeat, "again", "ran a1; interrupt w3; ran a1 by=w2");
    finds(Repeat, "again", "ran a1; retry a2; ran a1");
    finds(Repeat, "again", "started a1; ran a1 by=w2");
    finds(Repeat, "nobody asked", "ran a1 replay=x");
}

#[test]
fn a_key_out_of_order_is_found() {
    finds(
        Order,
        "a1 (position 1) after a2",
        "ordered; committed a1; committed a2; freeze; ran a2; ran a1",
    );
    finds(
        Order,
        "after a2",
        "ordered; committed a1; committed a2; ran a1; ran a2; interrupt; ran a1",
    );
    finds(Order, "after a2", "ordered; committed a1; committed a2; failed a1; ran a2; ran a1");
    finds(
        Order,
        "after a2",
        "ordered; committed a1; committed a2; interrupt; received a2; received a1",
    );
    finds(Order, "after a2", "ordered; committed a1; committed a2; rewind; applied a2; applied a1");
    finds(
        Order,
        "was running",
        "ordered; committed a1; committed a2; started a1; ran a2; succeeded a1",
    );
    finds(
        Order,
        "before job 1",
        "[{'job_inserted': {'id': 1, 'lane': 1, 'position': 1}},
         {'job_inserted': {'id': 2, 'lane': 1, 'position': 2}}];
         [{'job_updated': {'id': 2, 'token': 5, 'lane': 1, 'position': 2}}]",
    );
}

#[test]
fn a_job_in_two_rows_is_found() {
    finds(Duplicate, "two rows", "[{'job_updated': {'id': 1}}]; [{'job_inserted': {'id': 1}}]");
    finds(
        Duplicate,
        "still unfinished",
        "[{'job_inserted': {'id': 1}}]; [{'finished': {'job': 1, 'state': 'completed'}}]",
    );
}

#[test]
fn a_stale_result_is_found() {
    finds(
        Stale,
        "took the job over",
        "started a1 attempt=1; freeze; ran a1 attempt=2; accepted a1 attempt=1",
    );
    finds(
        Stale,
        "which B held",
        "[{'lease': {'token': 5, 'session': 'A'}},
         {'job_inserted': {'id': 1, 'token': 5}}];
         [{'job_updated': {'id': 1}}];
         [{'job_updated': {'id': 1, 'token': 6}},
         {'lease': {'token': 6, 'session': 'B'}}];
         [{'job_deleted': 1},
         {'finished': {'job': 1, 'state': 'completed', 'session': 'A'}}]",
    );
    finds(
        Stale,
        "which no session held",
        "[{'job_updated': {'id': 1}}];
         [{'job_updated': {'id': 1}}, {'attempt': {'job': 1, 'outcome': 'lost', 'session': 'A'}}]",
    );
    finds(
        Stale,
        "which no session held",
        "[{'job_inserted': {'id': 1}}];
         [{'job_deleted': 1},
         {'finished': {'job': 1, 'state': 'completed', 'session': 'A'}}]",
    );
    finds(
        Stale,
        "which B held",
        "[{'lease': {'token': 6, 'session': 'B'}},
         {'job_inserted': {'id': 1, 'token': 6}}];
         [{'job_updated': {'id': 1}},
         {'attempt': {'job': 1, 'outcome': 'retry', 'session': 'A'}}]",
    );
    finds(
        Stale,
        "while lease 5 held it",
        "[{'job_inserted': {'id': 1, 'token': 5}}];
         [{'job_updated': {'id': 1, 'token': 6}}]",
    );
}

#[test]
fn an_exceeded_limit_is_found() {
    finds(
        Limit,
        "2 deliveries at once",
        "one_per all; interrupt; started a1; started b1 to=s; succeeded a1;
         succeeded b1 to=s",
    );
    finds(
        Limit,
        "2 deliveries at once",
        "one_per tenant; committed a1; committed b1; started a1; started b1;
         succeeded a1; succeeded b1",
    );
    finds(
        Limit,
        "its rate",
        "{'limit': {'recipients': ['r'], 'rate': [2, 60000]}}; ran a1; ran a2; ran a3",
    );
    finds(
        Limit,
        "2 jobs at once",
        "[{'subscription': {'id': 0, 'name': 'r', 'running_max': 1}},
         {'job_inserted': {'id': 1, 'lane': 1, 'token': 5}},
         {'job_inserted': {'id': 2, 'lane': 1}}];
         [{'job_updated': {'id': 2, 'lane': 1, 'token': 6}}]",
    );
}

#[test]
fn work_that_remains_at_rest_is_found() {
    finds(Stuck, "still owed", "committed a1; rest; owed a1");
    finds(Stuck, "still pending for r", "committed a1; ran a1; rest; pending a1");
}

#[test]
fn a_timeline_shows_the_entries_that_concern_the_finding_and_no_others() {
    let report = judge(
        "committed a1 to=r,s; committed b1; ran b1; ran a1 to=s;
         [{'subscription': {'id': 0, 'name': 'r'}}, {'event': {'seq': 7, 'item': 'a1'}}];
         [{'job_inserted': {'id': 3, 'event': 7}},
          {'job_inserted': {'id': 4, 'event': 7, 'subscription': 2}}];
         started a1 job=3 by=w2; interrupt w2; over; wait; rest",
    );
    let expected = "\
lost: a1 was committed, but r never finished it
  00:00:01.000Z  w1     produced a1 in transaction t1, position 1 of key a
  00:00:01.000Z  w1     transaction t1 committed
  00:00:05.000Z  w1     a1 committed as event 7
  00:00:06.000Z  w1     job 3 created for r: pending
  00:00:07.000Z  w2     r started a1, job 3
  00:00:08.000Z  fault  began: interrupt w2
  00:00:09.000Z  fault  ended: interrupt w2
";
    assert_eq!(report.findings[0].to_string(), expected);
}

#[test]
fn reports_and_timelines_stay_short_and_count_the_rest() {
    let losses: String = (0..20).map(|number| format!("committed a{number}; ")).collect();
    assert!(judge(&(losses + "rest")).to_string().ends_with("20 violations, 5 shown\n"));
    let report = judge(&("received a1; ".repeat(100) + "rest"));
    assert_eq!(report.findings[0].timeline.len(), 61);
    assert!(report.to_string().contains("(40 more)"));
}

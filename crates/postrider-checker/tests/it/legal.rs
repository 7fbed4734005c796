//! Histories that look wrong and are not.

use std::time::Duration;

use postrider_checker::Options;

use crate::script::{judge, judge_with};

#[track_caller]
pub(crate) fn allows(what: &str, script: &str) {
    let report = judge(script);
    assert!(report.is_clean(), "{what}:\n{report}");
}

#[test]
fn an_outcome_may_stay_open() {
    allows("an ambiguous commit that failed", "unknown a1; rest; stored");
    allows("an ambiguous commit that succeeded", "unknown a1; ran a1; rest");
    allows("an idempotent repeat rolled back", "committed a1; rolled_back a1; ran a1; rest");
    allows("a system that is still working", "committed a1; pending a1");
    allows("a schedule's tick", "other_producers; committed a1; ran b1");
    allows("a parked key", "committed a1; committed a2; failed a1; rest; discarded a1; held a2");
    allows("coalescing", "coalesces; committed a1; committed a2; ran a2; rest");
}

#[test]
fn faults_explain_what_they_can_cause() {
    allows("a retry", "started a1; failed a1; ran a1");
    allows("a kill before the settle", "ran a1; interrupt w1; over; wait; ran a1 by=w2");
    allows(
        "a thawed worker",
        "ordered; committed a1; committed a2; freeze w1; ran a1 by=w2; ran a2 by=w2;
         over; ran a1",
    );
    allows(
        "a frozen worker beyond the limit",
        "one_per all; started a1; freeze w1; started b1 by=w2; succeeded b1 by=w2;
         succeeded a1",
    );
    allows(
        "a batch published twice and read late",
        "ordered; committed a1; committed a2; interrupt; over; wait; received a1;
         received a2; received a1; received a2",
    );
    allows("a failover that loses the end", "committed a1; rewind; over; rest; stored");
    allows("a delivery whose commit is undone", "lost a1; ran a1; rewind; over; rest; stored");
    allows(
        "a restore that repeats the fan-out",
        "ordered; committed a1; committed a2; ran a1 job=1; ran a2 job=2; rewind; over;
         ran a1 job=8; ran a2 job=9",
    );
}

#[test]
fn operators_may_change_what_is_delivered() {
    allows(
        "a skipped job is retried",
        "ordered; committed a1; committed a2; failed a1; ran a2; retry; ran a1; rest",
    );
    allows("a cancellation", "committed a1; cancel; rest; cancelled a1");
    allows("a purge", "committed a1; remove; rest; stored");
    allows(
        "a replay",
        "ordered; committed a1; committed a2; ran a1; ran a2;
         {'replay_expected': {'recipient': 'r', 'replay': 'x', 'items': ['a1']}};
         ran a1 replay=x; rest",
    );
    allows("a replay to a new subscription", "committed a1; replay a1 to=s; ran a1 to=s replay=x");
}

#[test]
fn limits_and_order_apply_only_within_their_scope() {
    allows(
        "two keys",
        "ordered; one_per key; committed a1; committed b1; started b1; started a1;
         succeeded a1; succeeded b1",
    );
    allows(
        "two bursts",
        "{'limit': {'recipients': ['r'], 'rate': [2, 60000]}}; ran a1; ran a2; wait;
         ran a3; ran a4",
    );
    allows("no order promised", "committed a1; committed a2; ran a2; ran a1");
}

#[test]
fn unusual_transactions_are_legal() {
    allows(
        "a job from before the witness",
        "[{'job_deleted': 1},
         {'finished': {'job': 1, 'state': 'completed', 'session': 'A'}}]",
    );
    allows(
        "a lease released by its settle",
        "[{'job_inserted': {'id': 1, 'token': 5}},
         {'lease': {'token': 5, 'session': 'A'}}];
         [{'lease_deleted': 5}, {'job_deleted': 1},
         {'finished': {'job': 1, 'state': 'completed', 'session': 'A'}}]",
    );
    allows(
        "a retried job",
        "[{'job_inserted': {'id': 1, 'event': 7, 'is_fanout': true}}];
         [{'job_inserted': {'id': 1, 'event': 7, 'is_fanout': true}},
         {'history_deleted': 1}]",
    );
    allows(
        "numbers reused after a failover",
        "[{'job_inserted': {'id': 1, 'event': 7, 'is_fanout': true}}];
         ['start'];
         [{'job_inserted': {'id': 2, 'event': 7, 'is_fanout': true}}]",
    );
    allows(
        "a prefetch",
        "[{'job_inserted': {'id': 1, 'lane': 1, 'position': 1}},
         {'job_inserted': {'id': 2, 'lane': 1, 'position': 2}}];
         [{'job_updated': {'id': 2, 'token': 5, 'lane': 1, 'position': 2}},
         {'job_updated': {'id': 1, 'token': 5, 'lane': 1, 'position': 1}}]",
    );
    allows(
        "a late commit",
        "[{'job_inserted': {'id': 2, 'lane': 1, 'position': 2}}];
         [{'job_inserted': {'id': 1, 'lane': 1, 'position': 1}}];
         [{'job_updated': {'id': 2, 'token': 5, 'lane': 1, 'position': 2}}]",
    );
    allows(
        "a lane's own limit",
        "[{'subscription': {'id': 0, 'name': 'r', 'running_max': 1}},
         {'job_inserted': {'id': 1, 'lane': 1, 'token': 5}},
         {'job_inserted': {'id': 2, 'lane': 1}}];
         [{'job_updated': {'id': 2, 'lane': 1, 'token': 6}},
         {'lane_limit': {'lane': 1, 'running_max': 2}}]",
    );
}

#[test]
fn clock_skew_excuses_disorder_only_between_processes() {
    let options = Options { clock_skew: Duration::from_secs(2), ..Options::default() };
    let script = "ordered; committed a1; committed a2; ran a2; ran a1";
    assert!(!judge_with(script, &options).is_clean());
    assert!(judge_with(&format!("{script} by=w2"), &options).is_clean());
}

#[test]
fn a_report_says_what_it_could_not_decide() {
    let expected = [
        "items whose commit is still ambiguous: 1",
        "deliveries that may still come, as the system was not at rest: 2",
    ];
    assert_eq!(judge("unknown a1; committed a2 to=r,s").not_checked, expected);
}

#[test]
fn a_batch_that_was_claimed_before_the_witness_started_may_be_rescued() {
    allows(
        "the rescue and its split both update the row",
        "['start'];
         [{'attempt': {'job': 1, 'outcome': 'lost', 'session': 'A'}},
         {'job_updated': {'id': 1}}, {'job_updated': {'id': 1}}]",
    );
}

//! The order of batched subscriptions in the WAL, and the promise of pipelined ones in histories.

use std::fmt::Write as _;

use postrider_checker::Rule::Order;

use crate::legal::allows;
use crate::spoilt::finds;

const BATCHED: &str = "[{'subscription': {'id': 0, 'name': 'r'}}, {'batched': 0}]";
const PIPELINED: &str =
    "[{'subscription': {'id': 0, 'name': 'r'}}, {'batched': 0}, {'pipelined': 0}]";
const UNBATCHED: &str = "[{'subscription': {'id': 0, 'name': 'r'}}]";

const SHARED_LANE: i64 = 1;
const OWN_LANE: i64 = 2;

/// Returns a fan-out into the shared lane, with each job's id and key. The id is also its event's.
fn fan_out(jobs: &[(i64, u64)]) -> String {
    let inserted = jobs.iter().map(|(id, key)| {
        format!(
            "{{'job_inserted': {{'id': {id}, 'event': {id}, 'key': {key}, 'is_fanout': true,
             'lane': {SHARED_LANE}, 'position': {}}}}}",
            jobs[0].0
        )
    });
    format!("[{}]", Vec::from_iter(inserted).join(","))
}

/// Returns a transaction that puts jobs into one row of a lane, with a lease or without.
fn update(ids: &[i64], lane: i64, token: Option<i64>) -> String {
    let token = token.map_or("null".to_owned(), |token| token.to_string());
    let updated = ids.iter().map(|id| {
        format!(
            "{{'job_updated': {{'id': {id}, 'event': {id}, 'token': {token}, 'is_fanout': true,
             'lane': {lane}, 'position': {}}}}}",
            ids[0]
        )
    });
    format!("[{}]", Vec::from_iter(updated).join(","))
}

fn claim(ids: &[i64], token: i64) -> String {
    update(ids, SHARED_LANE, Some(token))
}

/// Returns the history of a pipelined recipient with the items `a1` to `a4`, of which the script
/// must deliver all if it comes to rest.
fn history(script: &str) -> String {
    let mut all = "pipelined; ".to_owned();
    for position in 1..=4 {
        write!(all, "committed a{position}; ").unwrap();
    }
    all + script
}

#[test]
fn in_a_shared_lane_a_job_may_pass_other_keys_but_not_its_own() {
    let jobs = fan_out(&[(1, 7), (2, 8), (3, 7)]);

    for declared in [BATCHED, PIPELINED] {
        let script = [declared, &jobs, &claim(&[2], 5), &claim(&[1], 6)];
        allows("two leases with other keys", &script.join(";"));

        let script = [declared, &jobs, &claim(&[2, 3], 5)];
        finds(Order, "job 3 was claimed before job 1", &script.join(";"));

        let script = [declared, &jobs, &claim(&[1], 5), &claim(&[3], 6)];
        finds(Order, "job 3 was claimed before job 1", &script.join(";"));
    }
}

#[test]
fn a_sink_s_series_may_go_on_in_a_later_lease_of_its_session() {
    let script = |declared: &str, session: &str, jobs: &[i64]| {
        let leases = format!(
            "[{{'lease': {{'token': 5, 'session': 's'}}}},
              {{'lease': {{'token': 6, 'session': '{session}'}}}}]"
        );
        let fanned_out = fan_out(&[(1, 7), (2, 7), (3, 7)]);
        [declared, &leases, &fanned_out, &claim(&[1], 5), &claim(jobs, 6)].join(";")
    };

    let to_sink = format!("{PIPELINED}; [{{'pipelined_sink': 0}}]");
    allows("one session", &script(&to_sink, "s", &[2, 3]));
    finds(Order, "job 2 was claimed before job 1", &script(&to_sink, "t", &[2]));
    finds(Order, "job 2 was claimed before job 1", &script(PIPELINED, "s", &[2]));
    finds(Order, "job 3 was claimed before job 2", &script(&to_sink, "s", &[3]));
}

#[test]
fn a_key_keeps_its_order_across_its_two_lanes() {
    let jobs = fan_out(&[(1, 7), (2, 7)]);

    let script = [PIPELINED, &jobs, &update(&[1], OWN_LANE, None), &claim(&[2], 5)];
    finds(Order, "job 2 was claimed before job 1", &script.join(";"));

    let moved = update(&[2], OWN_LANE, None);
    let script = [PIPELINED, &jobs, &moved, &update(&[2], OWN_LANE, Some(5))];
    finds(Order, "job 2 was claimed before job 1", &script.join(";"));
}

#[test]
fn events_order_a_key_s_jobs_and_places_do_not() {
    // Job 3 shares the place 1, which is below that of job 2.
    let jobs = [fan_out(&[(2, 7)]), fan_out(&[(1, 8), (3, 7)])].join(";");

    allows("the earlier event", &[BATCHED, &jobs, &claim(&[2], 5)].join(";"));
    finds(Order, "before job 2", &[BATCHED, &jobs, &claim(&[1, 3], 5)].join(";"));
}

#[test]
fn one_lease_has_a_series_only_if_the_subscription_is_or_was_pipelined() {
    let series = [fan_out(&[(1, 7), (2, 7)]), claim(&[1, 2], 5)].join(";");

    finds(Order, "job 2 was claimed before job 1", &[BATCHED, &series].join(";"));
    allows("a run", &[PIPELINED, &series].join(";"));
    allows("a claim beside a change", &[PIPELINED, BATCHED, &series].join(";"));
    allows("a prefetch without batches", &[BATCHED, UNBATCHED, &series].join(";"));
}

#[test]
fn a_gap_is_found_far_into_a_long_series() {
    let jobs = Vec::from_iter((1..=100).map(|id| (id, 7)));
    let claimed = Vec::from_iter((1..=100).filter(|id| *id != 99));

    let script = [PIPELINED, &fan_out(&jobs), &claim(&claimed, 5)];
    finds(Order, "job 100 was claimed before job 99", &script.join(";"));
}

#[test]
fn a_job_that_came_late_waits_for_the_lease_of_its_key() {
    let before = [PIPELINED, &fan_out(&[(2, 7)]), &fan_out(&[(1, 7)]), &claim(&[2], 5)].join(";");

    allows("a late commit", &before);
    finds(Order, "another lease had job 2", &[before, claim(&[1], 6)].join(";"));
}

#[test]
fn a_pipelined_recipient_may_get_a_stretch_again() {
    for (what, script) in [
        ("a crash", "ran a1; ran a2; ran a3; interrupt; ran a2; ran a3; ran a4; rest"),
        (
            "two crashes",
            "interrupt; received a1; received a2; received a3; received a1; received a2;
             received a2; received a3; received a4; rest",
        ),
        (
            "a refusal within a call",
            "started a1; started a2; started a3; succeeded a1; failed a2; failed a3;
             ran a2; ran a3; ran a4; rest",
        ),
        ("a skipped item", "ran a1; failed a2; ran a3; ran a4; rest; discarded a2"),
        ("a retry of it", "ran a1; failed a2; ran a3; retry a2; ran a2; ran a4; rest"),
        ("a repeat that is under way", "ran a1; ran a2; interrupt; ran a1"),
        (
            "a key that is parked in a repeat",
            "ran a1; ran a2; interrupt; failed a1; rest; discarded a1; held a2; held a3; held a4",
        ),
        (
            "a thawed worker",
            "freeze w1; ran a1 by=w2; ran a2 by=w2; ran a3 by=w2; over; ran a1; ran a4 by=w2; rest",
        ),
        ("a restore", "ran a1; ran a3; rewind; over; ran a1; ran a2; ran a3; ran a4; rest"),
    ] {
        allows(what, &history(script));
    }
}

#[test]
fn a_broken_promise_of_pipelining_is_found_despite_a_crash() {
    for (words, script) in [
        ("a1 (position 1) after a2", "ran a2; ran a1; ran a3"),
        ("a2 (position 2) after a3", "received a1; received a3; received a2; received a4; rest"),
        ("a1 (position 1) after a2", "failed a1; ran a2; ran a1; ran a3"),
        ("a1 again and then went past a2", "ran a1; ran a2; ran a3; ran a1; ran a3"),
        ("a1 again and then went past a2", "received a1; received a2; received a1; received a3"),
        ("a3 again and then never a4", "ran a1; ran a2; ran a3; ran a4; ran a2; ran a3; rest"),
        ("was running", "started a1; ran a2 by=w2; succeeded a1"),
        ("a1 (position 1) after a2", "applied a2; applied a1"),
    ] {
        finds(Order, words, &history(&format!("interrupt; {script}")));
    }
}

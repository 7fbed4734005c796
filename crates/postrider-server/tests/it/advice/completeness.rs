//! No check of the doctor and no kind of concern has advice that no test follows.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{all_troubles, all_ways};

/// The sources that make findings, from the folder of the crates.
const SOURCES: [&str; 6] = [
    "postrider/src/admin/doctor",
    "postrider/src/admin/doctor.rs",
    "postrider/src/store/moved.rs",
    "postrider-cli/src/cli/doctor",
    "postrider-cli/src/cli/doctor.rs",
    "postrider-http/src/oidc/check.rs",
];

/// What stands before the name of a check in those sources.
const BEFORE_NAME: [&str; 5] =
    ["warning(", "Finding::problem(", "invalid_setting(", "check:", "CHECK: &str ="];

/// The reports that need a server, a fleet or a login of their own, each with the test that follows
/// its advice.
const FOLLOWED_ELSEWHERE: &[(&str, &str)] = &[
    ("HeldSnapshot", "what_holds_vacuum_back_is_ended_by_the_statement_in_its_advice"),
    (
        "NotificationQueue",
        "with_a_full_queue_writers_and_the_engine_go_on_and_the_doctor_warned_before",
    ),
    ("UnfinishedMove", "a_held_move_is_reported_until_it_is_finished_or_cancelled_as_advised"),
    ("alert webhook", "the_doctor_warns_of_an_alert_webhook_until_its_address_is_allowed"),
    ("alerts", "a_database_with_many_troubles_recovers_by_its_advice_in_any_order"),
    ("citus", "the_layout_that_loses_events_is_refused_until_calls_are_routed"),
    ("clock", "a_wrong_clock_is_a_warning_with_its_direction"),
    ("connections", "a_login_that_lacks_everything_gets_it_by_the_advice"),
    ("declarations", "doctor_names_the_databases_whose_declarations_differ"),
    ("fleet", "the_concerns_of_a_fleet_end_with_a_correct_list_and_the_alerts_of_its_database"),
    ("indexes", "a_bloated_index_is_a_warning_until_its_advice_is_followed_and_a_full_one_is_not"),
    ("inside", "a_login_that_lacks_everything_gets_it_by_the_advice"),
    ("locks", "the_settings_of_a_server_are_mended_by_their_advice"),
    ("lost processes", "a_process_has_died"),
    (
        "notifications",
        "with_a_full_queue_writers_and_the_engine_go_on_and_the_doctor_warned_before",
    ),
    ("plans", "a_login_that_lacks_everything_gets_it_by_the_advice"),
    ("pooler", "behind_a_pooler_the_session_url_is_tried_and_polling_is_accepted"),
    ("privileges", "missing_privileges_are_reported_with_the_grants_to_run"),
    ("public access", "functions_that_every_role_may_call_are_reported_until_that_is_revoked"),
    ("server", "the_settings_of_a_server_are_mended_by_their_advice"),
    ("settings", "settings_with_which_the_server_would_not_start_are_a_warning"),
    ("sight", "a_login_that_lacks_everything_gets_it_by_the_advice"),
    ("sign-in", "the_doctor_tries_the_provider_and_the_client_and_hides_the_secret"),
    ("source types", "the_doctor_warns_of_a_source_whose_events_lose_their_type"),
    ("tenant move", "a_held_move_is_reported_until_it_is_finished_or_cancelled_as_advised"),
    ("vacuum horizon", "what_holds_vacuum_back_is_ended_by_the_statement_in_its_advice"),
    ("wake-up", "behind_a_pooler_the_session_url_is_tried_and_polling_is_accepted"),
    (
        "webhook tenants",
        "the_doctor_warns_of_events_that_lack_the_tenant_which_their_endpoints_have",
    ),
];

/// The concerns whose advice the doctor repeats word for word, each with its check.
const REPEATED_BY_THE_DOCTOR: [(&str, &str); 15] = [
    ("DatabaseAlerts", "fleet"),
    ("DisabledEndpoint", "endpoints"),
    ("DiscardedJobs", "jobs"),
    ("FailingEndpoint", "endpoints"),
    ("FailingJobs", "jobs"),
    ("FailingSource", "sources"),
    ("HeldJobs", "held jobs"),
    ("HeldKeys", "held keys"),
    ("RefusedEvents", "backpressure"),
    ("UnfinishedErasure", "erasures"),
    ("UnfinishedSnapshot", "snapshots"),
    ("UnhandledJobs", "handlers"),
    ("UnmeasuredBacklog", "backpressure"),
    ("UnservedDatabase", "fleet"),
    ("WaitCycle", "wait cycles"),
];

fn crates() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Returns the text of a file, or of all files in a folder.
fn read(path: &Path) -> String {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| read(&entry.unwrap().path())).collect(),
        Err(_) => String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned(),
    }
}

fn checks() -> BTreeSet<String> {
    let text = String::from_iter(SOURCES.map(|source| read(&crates().join(source))));
    let rests = BEFORE_NAME.iter().flat_map(|before| text.split(before).skip(1));
    let names = rests.filter_map(|rest| rest.trim_start().strip_prefix('"')?.split('"').next());
    names.map(str::to_owned).collect()
}

fn kinds_of_concern() -> Vec<String> {
    let document: Value = read(&crates().join("postrider-http/openapi.json")).parse().unwrap();
    let names = document["components"]["schemas"]["ConcernKind"]["enum"].as_array().unwrap();

    let capitalized = |word: &str| word[..1].to_uppercase() + &word[1..];
    names.iter().map(|name| name.as_str().unwrap().split('_').map(capitalized).collect()).collect()
}

#[test]
fn the_advice_of_each_check_and_each_concern_is_followed_by_some_test() {
    let mut unfollowed = checks();
    assert!(unfollowed.len() > 30, "the checks are no longer found: {unfollowed:?}");
    unfollowed.extend(kinds_of_concern());

    for (concern, check) in REPEATED_BY_THE_DOCTOR {
        assert!(unfollowed.remove(concern), "{concern} does not exist");
        unfollowed.insert(check.to_owned());
    }
    for name in all_troubles().iter().flat_map(|trouble| trouble.reported_by) {
        unfollowed.remove(*name);
    }

    let tests =
        ["postrider", "postrider-server"].map(|name| read(&crates().join(name).join("tests")));
    for (name, test) in FOLLOWED_ELSEWHERE {
        assert!(tests.iter().any(|text| text.contains(&format!("fn {test}("))), "no test {test}");
        assert!(unfollowed.remove(*name), "{name} does not exist, or has a trouble");
    }

    assert!(unfollowed.is_empty(), "add a trouble for each of {unfollowed:?}");
}

/// Tells at once of reworded advice, although most ways are followed only in the long tier.
#[test]
fn the_words_of_each_way_are_in_some_advice() {
    let source = read(&crates().join("postrider/src"));
    let joined = String::from_iter(source.split("\\\n").map(str::trim_start));

    let words = all_ways().into_iter().map(|way| way.words);
    let gone = Vec::from_iter(words.filter(|words| !joined.contains(words)));
    assert!(gone.is_empty(), "no advice says {gone:?}");
}

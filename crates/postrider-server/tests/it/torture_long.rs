//! Torture runs that take minutes each. Only the long tier runs this file; the saved plans cover
//! the loads that need no fleet in CI.

use crate::torture::{Scratch, assert_that_rules_were_checked, report_of, with_workers};

#[tokio::test]
#[ignore = "long tier: runs torture, and needs other languages"]
async fn each_language_runs_programs_beside_guilty_jobs() {
    for files in [&[][..], &["worker.py"], &["worker.mjs"]] {
        let scratch = Scratch::new();
        let command = scratch
            .torture("--seed=1 --minutes=1 --rate=5 --loads=programs,neighbours --faults=kill");
        let report = report_of(&mut with_workers(command, files).await, 0).await;

        for rule in ["program", "value", "guilty"] {
            assert!(report["counts"]["checked"][rule].is_u64(), "no {rule} in {report}");
        }
    }
}

#[tokio::test]
#[ignore = "long tier: runs torture"]
async fn the_loads_that_run_only_if_named_survive_faults() {
    let runs = ["moves,fleet,least-privileges", "sources,logins,snapshots"];
    for loads in runs {
        let scratch = Scratch::new();
        let mut command = scratch.torture("--seed=1 --minutes=2");
        command.arg("--faults=kill,freeze,cut-commit,terminate,server-kill,server-restart");
        let report = report_of(command.args(["--loads", loads]), 0).await;

        assert!(report["counts"]["faults"].is_object(), "{report}");
        assert_that_rules_were_checked(&report);
    }
}

/// Cancels a moved tenant's jobs, drops events of the late database and of one source, takes no
/// snapshot, and repairs no timer.
const LOSES_WORK: &str = r#"case "$*" in
    *--switched) "$REAL" "$@" && exec "$REAL" jobs bulk cancel --tenant mover --in-database "$5" ;;
    *'create fleet-ordered'*) set -- "$@" --filter '$.tenant != "north"' ;;
    *'create incoming'*) set -- "$@" --filter '$.type starts with "incoming.github"' ;;
    *--snapshot) set -- "$1" "$2" "$3" "$4" --include new ;;
    'rewatch torture.appointment' | 'timers set'*--before*) exit ;;
esac"#;

/// Loads, lines of shell that break the program for them, and the rules that must notice.
const BREAKAGES: [(&str, &str, &[&str]); 3] = [
    (
        "moves,fleet,sources,snapshots,timers",
        LOSES_WORK,
        &["twins", "lost", "source", "snapshot", "timer"],
    ),
    ("sources", r#"[ "$1 $2" = 'sources create' ] && set -- "$@" --tolerance 1d"#, &["source"]),
    (
        "logins",
        r#"case "$*" in *mill*) set -- $(echo "$@" | sed 's/mill/shop/g; s/post/basic/'); esac"#,
        &["login"],
    ),
];

#[tokio::test]
#[ignore = "long tier: runs torture"]
async fn the_loads_that_run_only_if_named_notice_a_broken_program() {
    for (loads, lines, rules) in BREAKAGES {
        let scratch = Scratch::new();
        scratch.break_program(lines);
        let mut command = scratch.torture("--seed=1 --minutes=0.3 --program=broken --faults");
        let report = report_of(command.args(["--loads", loads]), 1).await;

        let findings = report["findings"].as_array().unwrap();
        for rule in rules {
            assert!(findings.iter().any(|one| one["rule"] == *rule), "no {rule} in {report}");
        }
    }
}

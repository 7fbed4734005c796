//! Only a few SQL files insert into the job tables, or know how a batch is stored.
//!
//! All others include the parts that `sql/README.md` names under "The parts that own jobs". A new
//! statement then cannot forget a column or a lane's wake-up, or count a batch as one job.

use super::{File, Problem};
use crate::sql::DIRECTORY;

/// Text that only some files may contain.
struct Rule {
    texts: &'static [&'static str],
    /// The names of those files, without folder and extension.
    owners: &'static [&'static str],
    advice: &'static str,
}

const RULES: [Rule; 5] = [
    Rule {
        texts: &["insert into {schema}.job"],
        owners: &["insert_jobs", "retry_jobs", "batches", "tenant_import"],
        advice: "include the part `add_jobs`",
    },
    Rule {
        texts: &["insert into {schema}.job_history"],
        owners: &["end_jobs", "discard_filter_errors", "batches", "tenant_import"],
        advice: "include the part `end_jobs`",
    },
    Rule {
        texts: &["insert into {schema}.lane_call"],
        owners: &["wake_lanes"],
        advice: "include the part `wake_lanes`",
    },
    Rule {
        texts: &["count(*) from {schema}.job", "count(*) from {schema}.job_history"],
        owners: &["sample_take"],
        advice: "a row may be a batch, so include the part `count_jobs`",
    },
    Rule {
        texts: &["batch_size", ".batch", ".members", ".next_batches", ".divided_rows"],
        owners: &KNOW_BATCHES,
        advice: "include a part that finds, lists or counts jobs",
    },
];

const KNOW_BATCHES: [&str; 30] = [
    // The functions that split, claim and complete batches.
    "batches",
    "batch_claims",
    "batch_leases",
    "batch_triggers",
    "job_log",
    "key_choice",
    "key_lanes",
    "streams",
    // Claims, and the statements that read or end their leases.
    "claim_jobs",
    "lanes_free",
    "lease_batch_columns",
    "rescue_jobs",
    "settle_batches",
    // The parts that add and end jobs.
    "delete_completed",
    "end_jobs",
    "fan_out",
    "insert_jobs",
    // The parts that find, list and count jobs.
    "count_jobs",
    "find_job",
    "job_chunk",
    "job_list",
    "jobs_in_row",
    "lease_running",
    "newest_batches",
    "rows_of_jobs",
    // Work that is bounded by the batches that it reads or splits.
    "deleted_cancel",
    "job_scan_bound",
    "lanes_change",
    // A tenant's move, which leaves batches behind.
    "can_move",
    "tenant_batches",
];

pub(super) fn check(file: &File) -> Vec<Problem> {
    let path = file.path.strip_prefix(DIRECTORY).and_then(|path| path.strip_suffix(".sql"));
    let mut steps = path.unwrap_or_default().split('/').skip(1);
    if !steps.next().is_some_and(|folder| postrider_sql::FOLDERS.contains(&folder)) {
        return Vec::new();
    }
    let name = steps.last().unwrap_or_default();

    // Joins the lines, because a statement may break anywhere. Quoted text stays, because
    // `execute` runs it.
    let lines = file.text.lines().map(|line| line.split("--").next().unwrap_or_default());
    let code = lines.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");

    let mut problems = Vec::new();
    for rule in RULES.iter().filter(|rule| !rule.owners.contains(&name)) {
        if let Some(text) = rule.texts.iter().find(|text| has_whole(&code, text)) {
            problems
                .push(file.problem(0, format!("`{text}` is not for this file: {}", rule.advice)));
        }
    }
    problems
}

/// Returns whether `code` contains `text` other than as the start of a longer name.
fn has_whole(code: &str, text: &str) -> bool {
    let is_in_name = |next: char| next.is_ascii_alphanumeric() || next == '_';
    code.split(text).skip(1).any(|rest| !rest.starts_with(is_in_name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tidy::samples::file;

    fn problems(path: &str, text: &str) -> usize {
        check(&file(&format!("{DIRECTORY}/{path}"), text)).len()
    }

    #[test]
    fn only_their_owners_insert_jobs_count_rows_and_read_batches() {
        for (owner, text) in [
            ("parts/insert_jobs.sql", "insert into {schema}.job (id)"),
            ("parts/end_jobs.sql", "insert into\n  {schema}.job_history (id)"),
            ("parts/wake_lanes.sql", "insert into {schema}.lane_call select"),
            ("queries/sample/sample_take.sql", "select count(*)\nfrom {schema}.job j"),
            ("functions/batches.sql", "select (j.batch).ids"),
        ] {
            assert_eq!(problems("queries/job/other.sql", text), 1, "{text}");
            assert_eq!(problems(owner, text), 0, "{text}");
            assert_eq!(problems("migrations/0001_other.sql", text), 0, "{text}");
        }
    }

    #[test]
    fn longer_names_and_comments_pass() {
        let text = "insert into {schema}.job_attempt select s.batch_max -- not batch_size";
        assert_eq!(problems("queries/job/other.sql", text), 0);
    }
}

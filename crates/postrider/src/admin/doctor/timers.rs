//! Checks the triggers of each timer, compares its rows with their jobs, and compares it with the
//! code that runs.

use super::Finding;
use crate::Error;
use crate::admin::Admin;
use crate::model::timer::{RowComparison, Timer, TimerReport};

const CHECK: &str = "timers";

/// The most rows that are compared for one timer, and for all together unless they are very many.
const ROWS_MAX: usize = 20_000;
const ALL_ROWS_MAX: usize = 100_000;
const ROWS_MIN: usize = 1_000;

/// Returns the findings for each unhealthy timer, and none if there is no timer.
pub(super) async fn timers(admin: &Admin) -> Result<Vec<Finding>, Error> {
    let timers = admin.timers().await?;
    if timers.is_empty() {
        return Ok(Vec::new());
    }

    let rows_max = (ALL_ROWS_MAX / timers.len()).clamp(ROWS_MIN, ROWS_MAX);
    let running = admin.store.running_timers().await?;
    let mut findings = Vec::new();
    let mut comparisons = Vec::new();

    for report in &timers {
        findings.extend(of_triggers(report));
        findings.extend(of_code(report, &running));

        if report.covers_existing_rows() && !report.loses_changes {
            let compared = unless_denied(admin.store.compare_timer(report.id, rows_max).await)?;
            let is_altered = unless_denied(admin.store.is_timer_altered(report.id).await)?;
            findings.extend(of_rows(report, compared.as_ref(), is_altered));
            comparisons.push(compared);
        }
    }

    if findings.is_empty() {
        findings.push(healthy(&comparisons));
    }
    Ok(findings)
}

/// Takes a refusal for an empty answer, because the role `engine` may not look at a timer's rows.
fn unless_denied<T: Default>(answer: Result<T, Error>) -> Result<T, Error> {
    match answer {
        Err(error) if error.sqlstate() == Some("42501") => Ok(T::default()),
        other => other,
    }
}

fn describe(report: &TimerReport) -> String {
    let Timer { kind, table, .. } = &report.declared;
    format!("timer of {kind} on {table}")
}

fn rewatch(report: &TimerReport) -> String {
    format!("run: postrider rewatch '{}'", report.declared.table)
}

fn of_triggers(report: &TimerReport) -> Option<Finding> {
    let timer = describe(report);

    match report.problem.as_ref().zip(report.advice.as_ref()) {
        Some((problem, advice)) if report.loses_changes => {
            Some(Finding::problem(CHECK, format!("{timer} misses changes: {problem}"), advice))
        }
        Some((problem, advice)) => {
            Some(Finding::warning(CHECK, format!("{timer}: {problem}"), advice))
        }
        None if report.covers_existing_rows() => None,
        None => Some(Finding::warning(
            CHECK,
            format!("{timer} has not covered all existing rows yet"),
            format!("unless that is under way, {}", rewatch(report)),
        )),
    }
}

/// Warns if running code declares a timer, but none in the form that is stored.
fn of_code(report: &TimerReport, running: &[Timer]) -> Option<Finding> {
    let declared = Vec::from_iter(running.iter().filter(|own| own.kind == report.declared.kind));
    if declared.iter().any(|own| report.comparable_with(own) == **own) {
        return None;
    }

    let own = declared.first()?;
    let differences = report.comparable_with(own).differences_from(own);
    Some(Finding::warning(
        CHECK,
        format!("{} is not as any running code declares it: {differences}", describe(report)),
        "unless newer code is being deployed, raise the version of its job kind above the stored \
         one, and deploy that",
    ))
}

fn of_rows(
    report: &TimerReport,
    compared: Option<&RowComparison>,
    is_altered: bool,
) -> Option<Finding> {
    let timer = describe(report);
    let Some(compared) = compared.filter(|compared| compared.differences() > 0) else {
        if compared.is_some_and(|compared| !compared.has_memory) {
            let found = format!("{timer} cannot tell yet whether a past time has had its run");
            return Some(Finding::warning(CHECK, found, rewatch(report)));
        }

        let is_unsure = is_altered && !compared.is_some_and(|compared| compared.is_whole);
        let found = format!("{timer} has not looked at all rows since their columns were altered");
        return is_unsure.then(|| Finding::warning(CHECK, found, rewatch(report)));
    };

    let RowComparison { rows, is_whole, missing, overdue, outdated, orphaned, examples, .. } =
        compared;
    let counts = [
        (missing, "row has no job", "rows have no job"),
        (outdated, "job does not fit its row", "jobs do not fit their rows"),
        (orphaned, "job has no row", "jobs have no row"),
    ];
    let counts = counts.into_iter().filter(|(count, ..)| **count > 0);
    let counts = Vec::from_iter(counts.map(|(count, one, many)| counted(*count, one, many)));
    let among = if *is_whole { String::new() } else { format!(" in a sample of {rows} rows") };
    let found = format!(
        "{timer} has missed changes: {}{among}, such as {}",
        counts.join(", "),
        examples.join(", ")
    );

    let advice = match overdue {
        0 => rewatch(report),
        _ => format!(
            "{} at once, unless the timer's `expires_after` rules that out; {}",
            counted(*overdue, "job is overdue and will run", "jobs are overdue and will run"),
            rewatch(report)
        ),
    };
    let finding = Finding::problem(CHECK, found, advice).number("compared_rows", *rows);
    Some(finding.number("differences", compared.differences()))
}

fn counted(count: i64, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// Says how much was seen of timers that are all healthy. A table that cannot be read has `None`.
fn healthy(comparisons: &[Option<RowComparison>]) -> Finding {
    let rows: i64 = comparisons.iter().flatten().map(|compared| compared.rows).sum();
    let is_whole = comparisons.iter().flatten().all(|compared| compared.is_whole);
    let unread = comparisons.iter().filter(|compared| compared.is_none()).count();
    let count = comparisons.len();
    let timers = if count == 1 { "1 timer".to_owned() } else { format!("{count} timers") };

    let found = if unread > 0 {
        format!(
            "the triggers of {timers} are in place, but the rows of {unread} could not be read; to \
             compare them with their jobs, run this as the owner of the table and of the schema"
        )
    } else if !is_whole {
        format!("a sample of {rows} rows fits the jobs of {timers}; `postrider check` compares all")
    } else if count == 1 {
        format!("{timers} follows every row of its table")
    } else {
        format!("{timers} follow every row of their tables")
    };
    Finding::ok(CHECK, found).number("timers", count).number("compared_rows", rows)
}

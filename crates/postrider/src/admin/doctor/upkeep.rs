//! Checks of table maintenance: privileges, autovacuum and partitions.
//!
//! Advice either gives a statement to run or says who runs it.

use super::{Finding, migrate_advice, short_list};
use crate::Schema;
use crate::model::duration::duration;
use crate::store::{Lacking, PartitionInfo, Vacuumed};

/// Fewer dead rows than this are harmless, however low the table's own threshold is.
const DEAD_ROWS_HARMLESS: i64 = 50_000;
/// Autovacuum is late when dead rows exceed its threshold by this factor.
const LATE_FACTOR: i64 = 5;
/// Autovacuum does not count as late if it ran within this time.
const RECENT_MS: i64 = 5 * 60 * 1000;
/// Autovacuum is ineffective when dead rows exceed its threshold by this factor.
const INEFFECTIVE_FACTOR: i64 = 50;

/// Reports the privileges that a role lacks to run an engine (`lacking`) or to serve (`to_serve`).
pub(super) fn privileges(lacking: &[Lacking], to_serve: &[Lacking], role: &str) -> Finding {
    let Some(first) = lacking.first() else {
        let mut found = format!("{role} has all privileges that an engine needs");
        if !to_serve.is_empty() {
            let more = "; it lacks privileges for `postrider serve` and commands: run";
            found.push_str(&format!("{more} `postrider roles operator {role} --make`"));
        }
        return Finding::ok("privileges", found);
    };

    let listed: Vec<String> =
        lacking.iter().map(|lack| format!("{} on {}", lack.privileges, lack.object)).collect();
    let grants: Vec<String> = lacking.iter().map(Lacking::grant).collect();
    let found =
        format!("{} cannot run an engine: it lacks {}", first.role, short_list(&listed, "; "));
    let advice = format!("as the owner of the schema: {}", grants.join("; "));
    Finding::problem("privileges", found, advice).number("lacking", lacking.len())
}

/// Returns one finding for each table that is not vacuumed properly.
pub(super) fn autovacuum(tables: &[Vacuumed], schema: &Schema) -> Vec<Finding> {
    if tables.iter().any(|table| !table.server_enabled) {
        let advice = "set autovacuum and track_counts to on and reload the server: dead rows of \
                      finished work pile up without it";
        return vec![Finding::problem("autovacuum", "disabled for the whole server", advice)];
    }

    let findings: Vec<Finding> =
        tables.iter().filter_map(|table| neglected(table, schema)).collect();
    if !findings.is_empty() {
        return findings;
    }

    let most = tables.iter().max_by_key(|table| table.dead);
    let found = match most.filter(|table| table.dead > 0) {
        Some(table) => format!(
            "keeping up; {} has the most dead rows ({}), last vacuum: {}",
            table.table,
            table.dead,
            ago(table.vacuumed_ms)
        ),
        None => "keeping up; the statistics count no dead rows".to_owned(),
    };

    let finding = Finding::ok("autovacuum", found);
    vec![finding.number("dead_rows_max", most.map_or(0, |table| table.dead))]
}

fn neglected(table: &Vacuumed, schema: &Schema) -> Option<Finding> {
    let qualified = format!("{}.{}", schema.quoted(), table.table);
    let name = &table.table;
    let dead = table.dead;
    let threshold = table.threshold.max(DEAD_ROWS_HARMLESS / LATE_FACTOR);
    let is_recent = table.vacuumed_ms.is_some_and(|ms| ms < RECENT_MS);
    let last = ago(table.vacuumed_ms);

    let finding = if !table.enabled {
        let found = format!("disabled for {name}: {dead} dead rows, last vacuum: {last}");
        let advice = format!("run: alter table {qualified} reset (autovacuum_enabled)");
        if table.is_always_busy {
            Finding::problem("autovacuum", found, advice)
        } else {
            Finding::warning("autovacuum", found, advice)
        }
    } else if dead > threshold.saturating_mul(INEFFECTIVE_FACTOR) {
        let found = format!("not keeping up with {name}: {dead} dead rows, last vacuum: {last}");
        let advice = "check what holds the vacuum horizon; if nothing does, raise \
                      autovacuum_max_workers or lower autovacuum_naptime";
        Finding::warning("autovacuum", found, advice)
    } else if dead > threshold.saturating_mul(LATE_FACTOR) && !is_recent {
        let found = format!("overdue for {name}: {dead} dead rows, last vacuum: {last}");
        let advice = format!(
            "run: vacuum {qualified}; check whether the table is locked or autovacuum_max_workers \
             is too low"
        );
        Finding::warning("autovacuum", found, advice)
    } else {
        return None;
    };

    let finding = finding.number("table", name.as_str()).number("dead_rows", dead);
    Some(match table.vacuumed_ms {
        Some(ms) => finding.number("vacuumed_ms_ago", ms),
        None => finding,
    })
}

fn ago(vacuumed_ms: Option<i64>) -> String {
    vacuumed_ms.map_or_else(|| "never".to_owned(), |ms| format!("{} ago", duration(ms)))
}

pub(super) fn partitions(tables: &[PartitionInfo], schema: &Schema) -> Finding {
    let Some(least) = tables.iter().min_by_key(|table| table.days_covered) else {
        return Finding::problem("partitions", "there are none", migrate_advice(schema));
    };

    let days = least.days_covered;
    let found = match days {
        i32::MIN..0 => format!("today's is missing for {}", least.table),
        days => format!("created {days} days ahead"),
    };

    let advice = "a running engine creates them: postrider serve";
    // A gap before later partitions is no problem: an engine may be moving that day's rows.
    let have_run_out = tables.iter().any(|table| table.days_ahead < 1);
    let finding = match days {
        _ if have_run_out => Finding::problem("partitions", found, advice),
        i32::MIN..3 => Finding::warning("partitions", found, advice),
        _ => Finding::ok("partitions", found),
    };

    finding.number("days_ahead", days)
}

pub(super) fn default_partitions(tables: &[PartitionInfo]) -> Finding {
    let non_empty: Vec<&PartitionInfo> =
        tables.iter().filter(|table| table.in_default.at_least > 0).collect();
    let rows: i64 = non_empty.iter().map(|table| table.in_default.at_least).sum();
    let listed: Vec<String> =
        non_empty.iter().map(|table| format!("{}: {}", table.table, table.in_default)).collect();

    let found = format!("contain rows of {}", listed.join(", "));
    let finding = if non_empty.is_empty() {
        Finding::ok("default partitions", "empty")
    } else if tables.iter().any(|table| table.has_expired) {
        let advice = "an engine deletes expired events, unless they are owed, are poisoned or have \
                      a job: deliver the waiting events, or cancel and purge their jobs, or \
                      lengthen their retention";
        Finding::warning("default partitions", format!("{found}; some have expired"), advice)
    } else {
        // Such rows came before their partition. They do no harm, and nobody could remove them.
        Finding::ok("default partitions", format!("{found}, until their retention ends"))
    };

    finding.number("rows", rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admin::Level;

    fn table(dead: i64, vacuumed_ms: Option<i64>) -> Vacuumed {
        let enabled = true;
        let server_enabled = true;
        let threshold = 20_000;
        Vacuumed {
            table: "job".into(),
            is_always_busy: true,
            dead,
            vacuumed_ms,
            enabled,
            server_enabled,
            threshold,
        }
    }

    #[test]
    fn dead_rows_are_a_warning_when_autovacuum_is_late_or_ineffective() {
        let level = |dead, vacuumed_ms| {
            autovacuum(&[table(dead, vacuumed_ms)], &Schema::default())[0].level
        };
        assert_eq!(level(100_000, None), Level::Ok);
        assert_eq!(level(100_001, None), Level::Warning);
        assert_eq!(level(100_001, Some(RECENT_MS - 1)), Level::Ok);
        assert_eq!(level(1_000_001, Some(0)), Level::Warning);
    }

    #[test]
    fn a_few_dead_rows_are_ok_even_with_a_low_threshold() {
        let small = Vacuumed { threshold: 50, ..table(DEAD_ROWS_HARMLESS, None) };
        assert_eq!(autovacuum(&[small], &Schema::default())[0].level, Level::Ok);
    }
}

//! The doctor of a fleet. Its text has only the findings that need attention.

use std::process::ExitCode;

use postrider::FleetList;
use postrider::admin::{Declarations, Finding, Level};
use serde::Serialize;

use super::declarations::{self, warning};
use super::{Diagnosis, Doctor, line};
use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::fleet::{self, Entry, Outcome, Part, Work};
use crate::cli::output::Output;

/// The length of the longest name of a check.
const CHECK_WIDTH: usize = 14;

#[derive(Serialize)]
struct Examined {
    #[serde(flatten)]
    diagnosis: Diagnosis,
    #[serde(skip)]
    declarations: Option<Declarations>,
}

pub(super) async fn run(
    doctor: &Doctor,
    list: FleetList,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let examine = async |context: &Context| {
        let mut diagnosis = doctor.examine(context).await?;
        let has_problem = diagnosis.report.level == Level::Problem;
        let declarations = declarations::read(context).await;

        if !has_problem && let Err(failure) = &declarations {
            let found = format!("not compared: {}", failure.message());
            diagnosis.add(warning(found, "run this with the role of `serve`".to_owned()));
        }

        let examined = Examined { diagnosis, declarations: declarations.ok() };
        Ok(Outcome::new(examined, |_| String::new()).negative_if(has_problem))
    };

    let mut report = fleet::across(list, context, Work::Brief, examine).await?;
    compare_declarations(&mut report.entries);
    for outcome in report.entries.iter_mut().filter_map(|entry| entry.result.as_mut().ok()) {
        let findings = &outcome.value.diagnosis.report.findings;
        let found = findings.iter().filter(|finding| finding.level != Level::Ok);
        outcome.parts = found.map(|finding| part(finding, context.output)).collect();
        if outcome.parts.is_empty() {
            outcome.parts.push("all checks passed".to_owned().into());
        }
    }

    let ended = report.print(context.output);
    if !context.output.json {
        eprintln!("\nadd --in NAME to an advised command, or to this one to see all its checks");
    }
    ended
}

/// Adds a warning to each listed database whose declarations differ from the expected ones.
fn compare_declarations(entries: &mut [Entry<Examined>]) {
    let results = entries.iter().map(|entry| entry.result.as_ref().ok());
    let mut all = results.map(|outcome| outcome?.value.declarations.as_ref());
    let Some(main) = all.next().flatten() else { return };
    let expected = declarations::expected(main, all.flatten());

    for entry in entries.iter_mut().skip(1) {
        let Ok(outcome) = &mut entry.result else { continue };
        let Examined { diagnosis, declarations } = &mut outcome.value;
        let Some(own) = declarations else { continue };
        for finding in declarations::compare(own, &expected) {
            diagnosis.add(finding);
        }
    }
}

/// Formats a finding for the report. Its key omits counts and durations, so that findings that
/// differ only in those are shown once.
fn part(finding: &Finding, output: Output) -> Part {
    let text = line(finding, CHECK_WIDTH, output);
    let is_figure = |word: &str| word.trim_start_matches('(').starts_with(char::is_numeric);
    Part { key: text.split(' ').filter(|word| !is_figure(word)).collect(), text }
}

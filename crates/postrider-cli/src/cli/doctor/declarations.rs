//! Compares the declarations of a fleet's databases.

use std::collections::BTreeMap;

use postrider::admin::{DeclarationSort, Declarations, Finding, Level};

use crate::cli::context::Context;
use crate::cli::failure::Failure;

pub(super) async fn read(context: &Context) -> Result<Declarations, Failure> {
    Ok(context.admin().await?.declarations().await?)
}

/// Returns what every database should have: the declarations of the main one. The main database may
/// lack the application's tables, so each watch or timer that it lacks comes from the first of
/// `others` that has it.
pub(super) fn expected<'a>(
    main: &Declarations,
    others: impl Iterator<Item = &'a Declarations>,
) -> Declarations {
    let mut expected = main.clone();
    for other in others {
        expected.add_missing(DeclarationSort::Watch, other);
        expected.add_missing(DeclarationSort::Timer, other);
    }
    expected
}

/// Returns a warning for each way in which `own` differs from `expected`.
pub(super) fn compare(own: &Declarations, expected: &Declarations) -> Vec<Finding> {
    let mut of_plans = own.compare(expected);
    let mut of_settings = of_plans.clone();
    of_plans.retain(|name| name.sort != DeclarationSort::Setting);
    of_settings.retain(|name| name.sort == DeclarationSort::Setting);

    let mut findings = Vec::new();
    for (differences, remedy) in [
        (of_plans, "put it in a plan file, and run on the fleet: postrider apply FILE"),
        (of_settings, "copy the value from the table `setting` of `main`"),
    ] {
        for sentence in differences.sentences() {
            findings.push(warning(sentence, format!("unless intended, {remedy}")));
        }
    }
    findings
}

pub(super) fn warning(found: String, advice: String) -> Finding {
    Finding {
        check: "declarations",
        level: Level::Warning,
        found,
        advice: Some(advice),
        numbers: BTreeMap::new(),
    }
}

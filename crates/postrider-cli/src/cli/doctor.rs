//! `postrider doctor`: read-only checks of the database and the installation.
//!
//! Exits with code 1 if it finds a problem, and 3 if the database is unreachable.

mod across;
mod declarations;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use clap::{CommandFactory as _, FromArgMatches as _};
use postrider::admin::{Examination, Finding, Level, Limits, Report};
use postrider::{Database, MasterKeys};
use serde::Serialize;

use super::Cli;
use super::config::{Config, Setting};
use super::context::Context;
use super::failure::{FAILED, Failure};
use super::fleet;
use super::output::{Output, safe};
use super::serve::EngineArgs;
use super::web::WebArgs;
use super::webhooks::{WebhookArgs, keys_from_config};

const AFTER_HELP: &str = "\
Checks the server, the connection, the schema, the processes, the backlog, jobs,
endpoints, the master key, tables, indexes and the identity provider, and sends
a notification to measure wake-up latency, also on the session URL. It reads the
same variables and file as `serve`. Each finding is ok, a warning (needs
attention) or a problem (something is broken; exit code 1). With a fleet, it
checks every database, and compares their declarations.

Examples:
  postrider doctor
  postrider doctor --held 0        list everything that holds back vacuum, however briefly
  postrider doctor --json | jq '.findings[] | select(.level != \"ok\")'";

/// The length of the longest level label.
const LEVEL_WIDTH: usize = 7;

/// Arguments of `doctor`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// Warn when an open snapshot has held back vacuum for this many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    held: u32,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let limits = Limits { held: Duration::from_secs(args.held.into()) };
    let settings = context.config.effective_settings(&Cli::command());
    if let Err(failure) = &settings {
        eprintln!("warning: `postrider serve` would not start: {}", safe(failure.message()));
    }

    let matches = context.config.serve_matches(&Cli::command()).ok();
    let engine = matches.and_then(|matches| EngineArgs::from_arg_matches(&matches).ok());
    let keys = keys_from_config(&context.config);
    let redacts = context.config.is_set(&Cli::command(), "redact");
    let is_for_fleet = context.fleet().is_some();
    let doctor = Doctor { limits, keys, settings, engine, redacts, is_for_fleet };

    if let Some(list) = fleet::list(context).await? {
        return Box::pin(across::run(&doctor, list, context)).await;
    }

    let diagnosis = doctor.examine(context).await?;
    let report = &diagnosis.report;
    let heading = match context.config.development.url() {
        Some(_) => "settings of commands beside `postrider up`",
        None => "settings of `postrider serve`",
    };
    context.output.print(&diagnosis, |diagnosis| {
        let settings: String = diagnosis.settings.iter().map(setting).collect();
        format!("{}\n{heading}:\n{settings}", render(report, context.output))
    })?;

    Ok(match report.level {
        Level::Ok | Level::Warning => ExitCode::SUCCESS,
        Level::Problem => ExitCode::from(FAILED),
    })
}

/// What the examinations of all databases share.
struct Doctor {
    limits: Limits,
    keys: Result<Option<MasterKeys>, Failure>,
    settings: Result<Vec<Setting>, Failure>,
    /// The engine's settings, unless they are invalid.
    engine: Option<EngineArgs>,
    /// Holds even if the settings are invalid, and so missing above.
    redacts: bool,
    is_for_fleet: bool,
}

impl Doctor {
    async fn examine(&self, context: &Context) -> Result<Diagnosis, Failure> {
        let database = context.database()?;
        let session_database = self.session_database(context);

        let mut examination = Examination::new(&database, &context.schema, self.limits);
        if let Ok(keys) = &self.keys {
            examination = examination.master_keys(keys.as_ref());
        }
        if self.engine.as_ref().is_some_and(|engine| engine.poll_only) {
            examination = examination.poll_only();
        } else if let Ok(Some(direct)) = &session_database {
            examination = examination.session_database(direct);
        }

        let report = examination.run().await?;
        let mut diagnosis = Diagnosis { report, settings: Vec::new() };
        if let Err(failure) = &self.keys {
            let advice = "correct POSTRIDER_MASTER_KEY or POSTRIDER_MASTER_KEY_FILE";
            diagnosis.add(invalid_setting("master key", failure, advice));
        }

        // In a fleet, only the main database's diagnosis has the settings and the sign-in.
        if !self.is_for_fleet || context.listed().is_none() {
            diagnosis.settings = self.settings.as_ref().cloned().unwrap_or_default();
            if let Some(failure) = self.settings.as_ref().err().or(session_database.as_ref().err())
            {
                // No problem, because a deployment may give `serve` other settings as flags.
                let advice = "correct the setting; the checks that need it were left out";
                let finding = invalid_setting("settings", failure, advice);
                diagnosis.add(Finding { level: Level::Warning, ..finding });
            }
            if let Some(finding) = examine_alert_webhook(&context.config).await {
                diagnosis.add(finding);
            }
            if let Some(finding) = examine_sign_in(&context.config).await {
                diagnosis.add(finding);
            }
        }

        if self.redacts {
            diagnosis.report.findings.iter_mut().for_each(withhold_error);
        }
        Ok(diagnosis)
    }

    /// Returns the database of the session URL, if the engines of the examined one would use that.
    /// Those of `up` and of a fleet's listed databases do not.
    fn session_database(&self, context: &Context) -> Result<Option<Database>, Failure> {
        let applies = context.listed().is_none() && context.config.development.url().is_none();
        let engine = self.engine.as_ref().filter(|_| applies);
        engine.map_or(Ok(None), |engine| engine.session_database(context))
    }
}

/// Removes the job's error from a finding. It may quote a payload, and reports get passed on.
fn withhold_error(finding: &mut Finding) {
    // These two checks list one error for each subscription, and have advice only if one failed.
    if matches!(finding.check, "filters" | "sinks") && finding.advice.is_some() {
        finding.found = "the errors are redacted; see: postrider subscriptions list".to_owned();
    }

    let error = finding.numbers.remove("error");
    let suffix = error.as_ref().and_then(|error| error.as_str()).map(|error| format!(": {error}"));
    if let Some(found) = suffix.and_then(|suffix| finding.found.strip_suffix(&suffix)) {
        finding.found = found.to_owned();
    }
}

/// Returns a warning if `serve` could not send to its alert webhook. Sends nothing.
async fn examine_alert_webhook(config: &Config) -> Option<Finding> {
    let matches = config.serve_matches(&Cli::command()).ok()?;
    let webhooks = WebhookArgs::from_arg_matches(&matches).ok()?.webhooks().ok()?;
    let configured = WebArgs::from_arg_matches(&matches).ok()?.with_alert_webhook(webhooks);
    let failure = match configured {
        Ok(webhooks) => Failure::from(webhooks.check_alert_address().await.err()?),
        Err(failure) => failure,
    };

    let advice = "correct the setting, or add the receiver's address to webhook_allow";
    Some(Finding {
        level: Level::Warning,
        found: failure.message().to_owned(),
        ..invalid_setting("alert webhook", &failure, advice)
    })
}

/// Checks the sign-in with OpenID Connect that `serve` would offer, if any.
async fn examine_sign_in(config: &Config) -> Option<Finding> {
    // Settings that cannot be parsed get a warning of their own.
    let matches = config.serve_matches(&Cli::command()).ok()?;
    match WebArgs::from_arg_matches(&matches).ok()?.oidc(matches.get_one("listen")) {
        Ok(oidc) => Some(oidc?.examine().await),
        Err(failure) => {
            let advice = "correct the setting; see docs/operating/sign-in.md";
            Some(invalid_setting("sign-in", &failure, advice))
        }
    }
}

fn invalid_setting(check: &'static str, failure: &Failure, advice: &str) -> Finding {
    Finding {
        check,
        level: Level::Problem,
        found: format!("`postrider serve` would not start: {}", failure.message()),
        advice: Some(advice.to_owned()),
        numbers: BTreeMap::new(),
    }
}

/// The findings, and the settings that `serve` would use.
#[derive(Serialize)]
struct Diagnosis {
    #[serde(flatten)]
    report: Report,
    settings: Vec<Setting>,
}

impl Diagnosis {
    fn add(&mut self, finding: Finding) {
        self.report.level = self.report.level.max(finding.level);
        self.report.findings.push(finding);
    }
}

fn setting(setting: &Setting) -> String {
    let value = setting.value.as_deref().unwrap_or("(not set)");
    format!("  {:<14} {} ({})\n", setting.key, safe(value), setting.source)
}

fn word(level: Level) -> &'static str {
    match level {
        Level::Ok => "ok",
        Level::Warning => "warning",
        Level::Problem => "problem",
    }
}

fn render(report: &Report, output: Output) -> String {
    let width = report.findings.iter().map(|finding| finding.check.len()).max().unwrap_or(0);
    let mut text: String =
        report.findings.iter().map(|finding| line(finding, width, output)).collect();

    let count = |level| report.findings.iter().filter(|found| found.level == level).count();
    let warnings = count(Level::Warning);
    let problems = count(Level::Problem);
    let plural = |count: usize| if count == 1 { "" } else { "s" };

    text.push_str(&match (problems, warnings) {
        (0, 0) => "\nall checks passed\n".to_owned(),
        (0, 1) => "\n1 warning needs attention\n".to_owned(),
        (0, _) => format!("\n{warnings} warnings need attention\n"),
        _ => format!(
            "\n{problems} problem{}, {warnings} warning{}\n",
            plural(problems),
            plural(warnings)
        ),
    });
    text
}

/// Formats a finding as level, check and result, with any advice on the next line.
fn line(finding: &Finding, width: usize, output: Output) -> String {
    let word = word(finding.level);
    // Colour codes have no width, so the padding is computed separately.
    let gap = " ".repeat(LEVEL_WIDTH - word.len());

    let check = finding.check;
    let found = safe(&finding.found);
    let mut text = format!("{}{gap}  {check:<width$}  {found}\n", output.word(word));
    if let Some(advice) = &finding.advice {
        let indent = " ".repeat(LEVEL_WIDTH);
        text.push_str(&format!("{indent}  {:<width$}  -> {}\n", "", safe(advice)));
    }
    text
}

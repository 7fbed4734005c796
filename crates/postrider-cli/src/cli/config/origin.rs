//! Errors about a setting name the variable or the file that its value came from.
//!
//! clap only knows flags, and would blame one that was never passed. Secrets are never echoed.

use std::error::Error as _;

use clap::error::{ContextKind, ErrorKind};
use clap::{Arg, CommandFactory as _};

use super::{Config, is_secret, keys};
use crate::cli::failure::Failure;
use crate::cli::{Cli, variables};

/// The settings that widen access.
const GUARDS: [&str; 10] = [
    "incoming_listen",
    "listen",
    "oidc_admin_groups",
    "oidc_ca_file",
    "oidc_operator_groups",
    "oidc_viewer_groups",
    "portal_frames",
    "webhook_allow",
    "webhook_ca_file",
    "webhook_proxy_guards",
];

impl Config {
    /// Warns where an empty variable may be meant to withdraw access that the file grants.
    pub(in crate::cli) fn warn_of_empty_variables(&self) {
        for key in GUARDS.into_iter().filter(|key| self.value(key).is_some()) {
            if let Some(arg) = keys(&Cli::command()).iter().find(|arg| arg.get_id() == key)
                && let Some(name) = arg.get_env().filter(|name| std::env::var_os(name).is_some())
                && variables::value_of(arg).is_none()
                && let Some(origin) = self.origin(arg)
            {
                tracing::warn!(
                    target: "postrider::config",
                    "{} is empty and counts as not set, so {origin} applies; to clear the \
                     setting, remove it from the file",
                    name.display()
                );
            }
        }
    }

    /// Rewrites a clap error if a variable or the file caused it.
    pub(in crate::cli) fn explain(&self, error: &clap::Error) -> Option<Failure> {
        let settings = keys(&Cli::command());
        let context = |kind| error.get(kind).map(ToString::to_string);
        let setting = |kind| {
            let usage = context(kind)?;
            let long = usage.strip_prefix("--")?.split(' ').next();
            settings.iter().find(|arg| arg.get_long() == long)
        };

        let arg = setting(ContextKind::InvalidArg)?;

        if error.kind() == ErrorKind::ArgumentConflict {
            let other = setting(ContextKind::PriorArg)?;
            self.origin(arg).or_else(|| self.origin(other))?;
            let one = self.origin(arg).unwrap_or(flag(arg));
            let other = self.origin(other).unwrap_or(flag(other));
            return Some(Failure::usage(format!("{one} cannot be used with {other}")));
        }

        let value = context(ContextKind::InvalidValue).filter(|value| !value.is_empty())?;
        // clap checks a global setting even where a flag after the command overrides it.
        let (origin, _) =
            self.source(arg).filter(|(_, given)| *given == value || self.origin(arg).is_some())?;

        let choices = || Some(format!("expected one of {}", context(ContextKind::ValidValue)?));
        let reason = error.source().map(ToString::to_string).or_else(choices)?;
        if is_secret(arg.get_id().as_str()) {
            return Some(Failure::usage(format!("invalid value for {origin}: {reason}")));
        }
        Some(Failure::usage(format!("invalid value `{value}` for {origin}: {reason}")))
    }

    /// Converts any clap error to a failure, for callers that must not exit.
    pub(in crate::cli) fn usage_failure(&self, error: &clap::Error) -> Failure {
        self.explain(error).unwrap_or_else(|| {
            Failure::usage(error.to_string().trim_start_matches("error: ").trim())
        })
    }

    /// Adds the origin to a failure that is marked with [`Failure::of_setting`].
    pub(in crate::cli) fn with_origin(&self, failure: Failure) -> Failure {
        let arg = failure
            .setting()
            .and_then(|key| keys(&Cli::command()).into_iter().find(|arg| arg.get_id() == key));
        let value =
            if failure.setting() == Some("database_url") { "database URL" } else { "value" };

        match arg.and_then(|arg| self.origin(&arg)) {
            Some(origin) => failure.hint(format!("the {value} comes from {origin}")),
            None => failure,
        }
    }

    /// Names the variable or file key that sets `arg`, unless a flag overrides it.
    fn origin(&self, arg: &Arg) -> Option<String> {
        let flag = flag(arg);
        let has_flag =
            std::env::args_os().any(|word| word.to_string_lossy().split('=').next() == Some(&flag));
        self.source(arg).filter(|_| !has_flag).map(|(origin, _)| origin)
    }

    /// Returns the variable or file key that sets `arg`, and its value.
    fn source(&self, arg: &Arg) -> Option<(String, String)> {
        if let Some(value) = variables::value_of(arg) {
            return Some((arg.get_env()?.display().to_string(), value));
        }
        let key = arg.get_id().as_str();
        let file = self.file.as_ref()?.display();
        Some((format!("`{key}` in {file}"), self.value(key)?.to_owned()))
    }
}

fn flag(arg: &Arg) -> String {
    format!("--{}", arg.get_long().unwrap_or_default())
}

//! The usage line of command-line errors.
//!
//! clap lists every option that has a value, even from a variable, as if it were required.

use clap::CommandFactory as _;
use clap::error::{ContextKind, ContextValue};

use super::Cli;

/// Replaces an error's usage line with the one that the command's help shows.
pub(super) fn as_in_help(mut error: clap::Error) -> clap::Error {
    let Some(usage) = error.get(ContextKind::Usage).map(ToString::to_string) else { return error };
    let mut command = Cli::command();
    command.build();

    for word in usage.lines().take(1).flat_map(str::split_whitespace) {
        if let Some(subcommand) = command.find_subcommand(word).cloned() {
            command = subcommand;
        }
    }

    error.insert(ContextKind::Usage, ContextValue::StyledStr(command.render_usage()));
    error
}

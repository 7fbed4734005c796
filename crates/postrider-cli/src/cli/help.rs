//! The program's main help, which lists the commands under headings.
//!
//! clap has only one heading for all commands, so each group is rendered into the help's template.

use clap::{Command, CommandFactory as _};

use super::Cli;

/// The maximum width of a help text, in columns.
pub(super) const WIDTH_MAX: usize = 100;

/// The headings, each with its commands. Programs that read the help find a list of commands by the
/// last word of its heading.
const GROUPS: [(&str, &[&str]); 8] = [
    ("Server commands", &["demo", "up", "serve", "migrate", "pipe", "mcp"]),
    (
        "Event commands",
        &["types", "subscriptions", "record", "tail", "events", "timeline", "replay", "replays"],
    ),
    ("Job commands", &["jobs", "groups", "keys", "queues", "periodic", "schedules", "timers"]),
    ("Webhook commands", &["endpoints", "deliveries", "sources", "listen", "verify"]),
    ("Change capture commands", &["watch", "unwatch", "rewatch", "adopt"]),
    (
        "Administration commands",
        &[
            "plan",
            "apply",
            "doctor",
            "check",
            "alerts",
            "backpressure",
            "retention",
            "erase",
            "tokens",
            "cloud-password",
            "roles",
        ],
    ),
    ("Scaling commands", &["fleet", "tenants", "citus"]),
    ("Other commands", &["testing", "bench", "torture", "completions", "help"]),
];

/// Returns each heading with those of its commands that this build has.
pub(super) fn groups(root: &Command) -> impl Iterator<Item = (&'static str, Vec<&Command>)> {
    GROUPS.into_iter().map(|(heading, names)| {
        (heading, names.iter().filter_map(|name| root.find_subcommand(name)).collect())
    })
}

/// Returns a definition of the command line that is only for printing the help.
pub(super) fn command() -> Command {
    // Building adds the command `help`.
    let mut built = Cli::command();
    built.build();
    let usage = built.render_usage();
    let style = built.get_styles().get_header();

    let mut template = format!("{{about-with-newline}}\n{}\n\n", usage.ansi());
    for (heading, commands) in groups(&built) {
        template += &format!("{style}{heading}:{style:#}\n{}\n", list(&commands));
    }
    template += "{all-args}{after-help}";

    // `{all-args}` would list visible commands a second time.
    Cli::command().mut_subcommands(|command| command.hide(true)).help_template(template)
}

/// Renders the names and summaries of `commands`, wrapped and styled as clap does it.
fn list(commands: &[&Command]) -> String {
    let entries = commands.iter().map(|command| {
        let summary = command.get_about().cloned().unwrap_or_default();
        Command::new(command.get_name().to_owned()).about(summary)
    });
    let mut group = Command::new("group")
        .subcommands(entries)
        .disable_help_subcommand(true)
        .max_term_width(WIDTH_MAX)
        .help_template("{subcommands}");

    group.render_help().ansi().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_under_one_heading() {
        let mut root = Cli::command();
        root.build();

        for command in root.get_subcommands() {
            let name = command.get_name();
            let headings = GROUPS.iter().filter(|(_, names)| names.contains(&name));
            let expected = if command.is_hide_set() { 0 } else { 1 };
            assert_eq!(headings.count(), expected, "the number of `GROUPS` that list `{name}`");
        }
    }
}

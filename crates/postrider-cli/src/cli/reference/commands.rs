//! Generates `docs/reference/commands.md`.

use clap::{Arg, Command, CommandFactory as _};
use postrider_generated::{Page, capitalized, code, codes, prose, sentence};

use super::{by_heading, meaning};
use crate::cli::{AFTER_HELP, Cli, config, help};

fn is_documented(command: &Command) -> bool {
    !command.is_hide_set() && command.get_name() != "help"
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|below| is_documented(below))
}

/// Returns the words that follow `postrider`.
fn full_name(command: &Command) -> &str {
    command.get_bin_name().unwrap().trim_start_matches("postrider ")
}

fn index<'a>(page: &mut Page, heading: &str, commands: impl Iterator<Item = &'a Command>) {
    let rows = commands.map(|command| {
        let name = full_name(command);
        let link = format!("[`{name}`](#{})", name.replace(' ', "-"));
        [link, sentence(&command.get_about().unwrap().to_string())]
    });
    page.table([heading, "Purpose"], rows);
}

fn row(arg: &Arg) -> [String; 2] {
    let short = arg.get_short().map(|short| format!("-{short}"));
    let variable = arg.get_env().map(|name| format!(" Variable: `{}`.", name.display()));
    let names = short.into_iter().chain([arg.to_string().replace(['<', '>'], "")]);
    [codes(names), meaning(arg) + &variable.unwrap_or_default()]
}

/// Adds the text that follows the options in the help. Its indented lines become code blocks.
fn notes(page: &mut Page, text: &str) {
    for paragraph in text.split("\n\n") {
        let lines = Vec::from_iter(paragraph.lines());
        for run in lines.chunk_by(|a, b| a.starts_with("  ") == b.starts_with("  ")) {
            match run.iter().map(|line| line.strip_prefix("  ")).collect::<Option<Vec<_>>>() {
                Some(indented) => page.block("text", &indented.join("\n")),
                None => page.add(prose(&run.join(" "))),
            }
        }
    }
}

fn is_same(a: &Arg, b: &Arg) -> bool {
    a.get_long() == b.get_long() && a.get_help() == b.get_help()
}

/// Describes a command and those below it, without the options that it inherits. The `settings`,
/// which many commands share, are only named.
fn describe(page: &mut Page, command: &Command, parent: &Command, settings: &[Arg]) {
    let name = full_name(command);
    page.add(format!("##{} {name}", "#".repeat(name.matches(' ').count())));
    page.add(sentence(&command.get_long_about().or(command.get_about()).unwrap().to_string()));

    if !command.is_subcommand_required_set() {
        let usage = command.clone().render_usage().to_string().replace("Usage:", "");
        page.block("text", &Vec::from_iter(usage.lines().map(str::trim)).join("\n"));
    }

    index(page, "Command", subcommands(command));

    let inherited = || parent.get_arguments().filter(|arg| arg.is_global_set());
    let (shared, mut own): (Vec<&Arg>, Vec<&Arg>) = command
        .get_arguments()
        .filter(|arg| !arg.is_hide_set() && arg.get_id() != "help")
        .filter(|arg| !inherited().any(|above| is_same(arg, above)))
        .partition(|arg| settings.iter().any(|setting| is_same(arg, setting)));
    own.sort_by_key(|arg| !arg.is_positional());
    for group in by_heading(own) {
        let heading = group[0].get_help_heading().unwrap_or("Argument");
        page.table([heading, "Meaning"], group.into_iter().map(row));
    }

    if !shared.is_empty() {
        let flags = codes(shared.iter().map(|arg| format!("--{}", arg.get_long().unwrap())));
        page.add(format!("These [settings](settings.md) apply: {flags}."));
    }

    notes(page, &command.get_after_help().map(ToString::to_string).unwrap_or_default());
    subcommands(command).for_each(|below| describe(page, below, command, settings));
}

/// Splits the help's sentence on exit codes at each number.
fn exit_codes() -> Vec<[String; 2]> {
    let (_, text) = AFTER_HELP.split_once("Exit codes:").unwrap();
    let words = Vec::from_iter(text.split_whitespace());
    let parts = words.chunk_by(|_, next| next.parse::<u8>().is_err());
    let text = |words: &[&str]| capitalized(&sentence(words.join(" ").trim_end_matches(',')));
    parts.map(|part| [code(part[0]), text(&part[1..])]).collect()
}

#[test]
fn the_page_has_every_command_and_flag() {
    let mut root = Cli::command();
    let settings = config::keys(&root);
    root.build();

    let mut page = Page::new("Commands", "the help texts in crates/postrider-cli");
    page.add(
        "This page has the text of `postrider COMMAND --help` for every command. All of them take \
         the [global options](#global-options). Results go to standard output, and everything \
         else goes to standard error.",
    );

    for (heading, commands) in help::groups(&root) {
        index(&mut page, heading, commands.into_iter().filter(|command| is_documented(command)));
    }

    page.add("## Global options");
    let options = root.get_arguments().filter(|arg| !arg.is_hide_set());
    page.table(["Option", "Meaning"], options.map(row));
    page.add("## Exit codes");
    page.table(["Code", "Meaning"], exit_codes());

    subcommands(&root).for_each(|command| describe(&mut page, command, &root, &settings));
    page.assert_current("docs/reference/commands.md");
}

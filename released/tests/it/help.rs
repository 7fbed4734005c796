//! Commands, arguments and flags, as listed by `--help`.

use tokio::task::JoinSet;

use crate::contract::Contract;
use crate::programs::Program;
use crate::release::RELEASES;

/// Reads the help of a program and of all its commands.
async fn commands(program: &Program) -> Contract {
    let mut contract = Contract::default();
    let mut pending = JoinSet::new();
    let fetch = |pending: &mut JoinSet<_>, command: String| {
        let program = program.clone();
        pending.spawn(async move {
            let words: Vec<&str> = command.split(' ').skip(1).chain(["--help"]).collect();
            (program.ok(&words).await.out, command)
        });
    };
    fetch(&mut pending, "postrider".to_owned());
    while let Some(page) = pending.join_next().await {
        let (help, command) = page.unwrap();
        // The `help` subcommand only repeats the other pages.
        for sub in read(&help, &command, &mut contract).into_iter().filter(|sub| sub != "help") {
            fetch(&mut pending, format!("{command} {sub}"));
        }
    }
    contract
}

/// Returns whether the program accepts a flag or command that its help omits, such as the hidden
/// alias of a renamed one.
async fn takes(program: &Program, item: &str) -> bool {
    let words: Vec<&str> = item.split(' ').skip(1).chain(["--help"]).collect();
    let outcome = program.run(&words).await;
    let no_flag = "unexpected argument";
    let no_command = "unrecognized subcommand";
    !outcome.err.contains(no_flag) && !outcome.err.contains(no_command)
}

/// Adds one help page to the contract and returns its subcommands.
fn read(help: &str, command: &str, contract: &mut Contract) -> Vec<String> {
    contract.provides(command, "exists");
    let mut heading = "";
    let mut item = String::new();
    let mut commands = Vec::new();
    let mut position = 0;
    // clap prints its own notes on an item as a separate paragraph.
    let mut after_gap = false;
    let mut is_clap_note = false;
    let lines = unwrapped(help);
    for line in &lines {
        let text = line.trim_start();
        match line.len() - text.len() {
            _ if text.is_empty() => {}
            0 if text.ends_with(':') => heading = text,
            0 => needs(text, command, contract),
            2 if heading == "Commands:" || heading.ends_with(" commands:") => {
                commands.extend(text.split(' ').next().map(str::to_owned));
            }
            2 if heading == "Arguments:" => {
                position += 1;
                item = format!("{command} {}", text.trim_matches(['[', ']', '<', '>', '.']));
                contract.provides(&item, format!("is argument {position}"));
                if text.ends_with("...") {
                    contract.provides(&item, "may be repeated");
                }
                if text.starts_with('<') {
                    contract.requires(command, format!("needs {text}"));
                }
                is_clap_note = false;
            }
            2 | 6 if text.starts_with('-') => {
                item = option(text, command, contract);
                is_clap_note = false;
            }
            10 => {
                is_clap_note |= after_gap && (text.starts_with('[') || text == "Possible values:");
                if is_clap_note {
                    details(text, &item, contract);
                }
            }
            _ => {}
        }
        after_gap = text.is_empty();
    }
    commands
}

/// Splits the help into lines, rejoining wrapped lists of possible values.
fn unwrapped(help: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for line in help.lines() {
        match lines.last_mut() {
            Some(last) if last.trim_start().starts_with("[possible") && !last.ends_with(']') => {
                last.push(' ');
                last.push_str(line.trim_start());
            }
            _ => lines.push(line.to_owned()),
        }
    }
    lines
}

/// Parses a line such as `-s, --subscription <NAME>`. Returns the item's name in the contract.
fn option(text: &str, command: &str, contract: &mut Contract) -> String {
    let (short, rest) = text.split_once(", ").unwrap_or(("", text));
    let (long, value) = rest.split_at(rest.find([' ', '[', '.']).unwrap_or(rest.len()));
    let item = format!("{command} {long}");
    let takes = if value.is_empty() { "is a switch".into() } else { format!("takes {value}") };
    contract.provides(&item, takes);
    if !short.is_empty() {
        contract.provides(&item, format!("is {short} too"));
    }
    item
}

/// Parses a note below an item: its variable, default, aliases or possible values.
fn details(text: &str, item: &str, contract: &mut Contract) {
    let inner = text.trim_matches(['[', ']']);
    match inner.split_once(": ") {
        Some(("possible values", values)) => {
            values.split(", ").for_each(|value| contract.provides(item, format!("may be {value}")));
        }
        Some(("env", variable)) => {
            let name = variable.split('=').next().unwrap();
            contract.provides(item, format!("is read from {name}"));
        }
        Some(("default", value)) => contract.provides(item, format!("has the default {value}")),
        Some(("alias" | "aliases", names)) => {
            let (command, _) = item.rsplit_once(' ').unwrap();
            for name in names.split(", ") {
                contract.provides(format!("{command} {name}"), "is another name");
            }
        }
        Some((value, _)) if value.starts_with("- ") => {
            contract.provides(item, format!("may be {}", value.trim_start_matches("- ")));
        }
        _ => {}
    }
}

/// Records a command's required flags, which the usage line shows outside `[OPTIONS]`.
fn needs(line: &str, command: &str, contract: &mut Contract) {
    let Some(usage) = line.strip_prefix("Usage: ") else { return };
    for word in usage.split(' ').filter(|word| word.starts_with("--")) {
        contract.requires(command, format!("needs {word}"));
    }
}

#[tokio::test]
async fn every_released_command_still_accepts_its_arguments() {
    let current = Program::current("");
    let today = commands(&current).await;

    for release in RELEASES {
        let Some(released) = Program::released(release, "") else { return };
        let then = commands(&released).await;
        let mut now = today.clone();
        for item in then.gone_from(&now) {
            if takes(&current, &item).await {
                now.adopt(&then, &item);
            }
        }
        // Each preset now has a higher default, so every body that fitted still does.
        now.provides("postrider sources create --body-bytes-max", "has the default 262144");
        then.assert_kept_by(&now, "postrider subscriptions create --max-attempts");
    }
}

//! Generates the tables of `docs/reference/fields.md`.

use postrider::JobRequest;
use postrider::fields::{
    Access, Described as _, ENDPOINT, Field, KIND, PERIODIC, SOURCE, SUBSCRIPTION,
};

/// The text above this line is written by hand.
const MARK: &str = "<!-- Generated from crates/postrider/src/fields. -->\n";

fn row(field: &Field, has_portal: bool) -> String {
    let code = |text: &str| if text.is_empty() { String::new() } else { format!("`{text}`") };
    let mut meaning = field.explanation();
    meaning.extend(field.is_fixed.then_some(" Cannot be changed."));
    meaning.extend(field.alias.map(|alias| format!(" Also accepted: `{alias}`.")));
    meaning.extend(field.old_flag.map(|flag| format!(" Also accepted: `--{flag}`.")));
    let default = match field.default {
        _ if field.is_required => "required".to_owned(),
        None | Some("") => "none".to_owned(),
        Some(default) => code(default),
    };
    let portal = match field.portal {
        _ if !has_portal => "",
        Access::Hidden => " hidden |",
        Access::Read => " shown |",
        Access::Write => " can be set |",
    };
    format!("| `{}` | {} | {default} | {meaning} |{portal}\n", field.key, code(field.flag))
}

#[test]
fn the_reference_has_every_setting() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/fields.md");
    let stored = std::fs::read_to_string(path).unwrap();
    let mut text = stored.split_once(MARK).unwrap().0.to_owned() + MARK;
    for (title, description) in [
        ("Endpoints", &ENDPOINT),
        ("Sources", &SOURCE),
        ("Subscriptions", &SUBSCRIPTION),
        ("Job kinds", &KIND),
        ("Jobs", JobRequest::DESCRIPTION),
        ("Periodic jobs", &PERIODIC),
    ] {
        let has_portal = description.fields().any(|field| field.portal != Access::Hidden);
        let (head, rule) = if has_portal { (" Portal |", "---|") } else { ("", "") };
        text += &format!("\n## {title}\n\n| Key | Argument | Default | Meaning |{head}\n");
        text += &format!("|---|---|---|---|{rule}\n");
        text.extend(description.fields().map(|field| row(field, has_portal)));
    }
    if text != stored && std::env::var_os("POSTRIDER_WRITE_GENERATED").is_some() {
        return std::fs::write(path, text).unwrap();
    }
    assert!(text == stored, "{path} is out of date: run with POSTRIDER_WRITE_GENERATED=1");
}

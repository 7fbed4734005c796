//! Generates `docs/reference/sink-settings.md`. These tests are built only with every sink.

use postrider_core::{Setting, SettingKind};
use postrider_generated::{Page, code, codes, sentence};

fn row(setting: &Setting) -> [String; 3] {
    let default = match setting.default {
        _ if setting.required => "required".to_owned(),
        None | Some("") => "none".to_owned(),
        Some(default) => code(default),
    };
    let values = match setting.kind {
        SettingKind::Choice(words) => format!(" One of {}.", codes(words)),
        _ => String::new(),
    };
    [code(setting.name), default, sentence(setting.help) + &values]
}

#[test]
fn the_reference_has_the_settings_of_every_sink() {
    let mut page = Page::new("Sink settings", "the settings in crates/postrider-sinks");
    page.add(
        "A subscription chooses its [sink](../application/sinks.md) with `--sink KIND`, and each \
         of these settings with `--set NAME=VALUE`.",
    );
    for sink in postrider_sinks::all() {
        let kind = sink.kind.as_str();
        let summary = sentence(sink.summary);
        page.add(format!("## {kind}"));
        page.add(format!("{summary} See [the guide](../application/sinks/{kind}.md)."));
        page.table(["Setting", "Default", "Meaning"], sink.settings.iter().map(row));
    }
    page.assert_current("docs/reference/sink-settings.md");
}

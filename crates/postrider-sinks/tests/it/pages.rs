//! Generates and checks the settings tables in `docs/application/sinks`.

use postrider_core::{Setting, SettingKind, SinkType};

/// Renders a sink's settings table.
fn table(sink: &SinkType) -> String {
    let row = |setting: &Setting| {
        let default = match setting.default {
            Some(default) => format!("`{default}`"),
            None if setting.required => "required".to_owned(),
            None => "none".to_owned(),
        };
        let choice = match setting.kind {
            SettingKind::Choice(words) => format!(" One of `{}`.", words.join("`, `")),
            _ => String::new(),
        };
        format!("| `{}` | {default} | {}{choice} |\n", setting.name, setting.help)
    };
    let rows: String = sink.settings.iter().map(row).collect();
    format!("| setting | default | |\n|---|---|---|\n{rows}")
}

#[test]
fn the_page_of_each_sink_has_all_its_settings_with_their_defaults() {
    for sink in postrider_sinks::all() {
        let (pages, kind) = ("../../docs/application/sinks", sink.kind.as_str());
        let path = format!("{}/{pages}/{kind}.md", env!("CARGO_MANIFEST_DIR"));
        let page = std::fs::read_to_string(&path).unwrap();
        let (before, rest) = page.split_once("| setting |").unwrap();
        let (_, after) = rest.split_once("\n\n").unwrap();
        let generated = format!("{before}{}\n{after}", table(&sink));
        if generated != page && std::env::var_os("POSTRIDER_WRITE_GENERATED").is_some() {
            std::fs::write(&path, generated).unwrap();
        } else {
            let advice = "run this test with POSTRIDER_WRITE_GENERATED=1";
            assert_eq!(generated, page, "{path} differs from the code: {advice}");
        }
    }
}

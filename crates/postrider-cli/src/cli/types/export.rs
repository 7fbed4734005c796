//! `postrider types export`: the declared types as AsyncAPI 3 or as a Markdown catalogue.
//!
//! How it fails: as every command. Invariants: what is printed is the document alone, so it can go
//! into a file; a description may have the marks of Markdown, but neither HTML nor links.

mod draft7;

use std::process::ExitCode;

use postrider::admin::TypeInfo;
use postrider::text::json_for_terminal;
use postrider::{Check, Exposure};
use serde_json::{Map, Value, json};

use crate::cli::context::Context;
use crate::cli::fail::Failure;

const EXPORT_HELP: &str = "\
Examples:
  postrider types export > events.md
  postrider types export --format asyncapi --external > asyncapi.json";

/// Which document to print.
#[derive(Debug, clap::Args)]
#[command(after_help = EXPORT_HELP)]
pub(in crate::cli) struct Args {
    /// A catalogue for people, or AsyncAPI 3 as JSON for tools.
    #[arg(long, default_value = "markdown", value_parser = ["markdown", "asyncapi"])]
    #[arg(ignore_case = true)]
    format: String,
    /// Only the types whose events may leave the instance: what customers may know of.
    #[arg(long)]
    external: bool,
    /// What the document is called.
    #[arg(long, default_value = "Events")]
    title: String,
}

pub(in crate::cli) async fn run(args: &Args, context: &Context) -> Result<ExitCode, Failure> {
    let mut types = context.admin().await?.types().await?;
    types.retain(|info| !args.external || info.exposure == Exposure::External);
    let document = match args.format.to_lowercase().as_str() {
        "asyncapi" => json_for_terminal(&format!("{:#}", asyncapi(&args.title, &types))),
        _ => markdown(&args.title, &types),
    };
    // It is a document already, so `--json` makes a text of it.
    context.output.print(&document, Clone::clone)?;
    Ok(ExitCode::SUCCESS)
}

/// A channel, a message and an operation for each type.
fn asyncapi(title: &str, types: &[TypeInfo]) -> Value {
    let (mut channels, mut operations, mut messages) = (Map::new(), Map::new(), Map::new());
    let mut schemas = Map::new();
    for info in types {
        let name = &info.name;
        let message = json!({"$ref": format!("#/components/messages/{name}")});
        channels.insert(name.clone(), json!({"address": name, "messages": {name: message}}));
        let within = format!("#/channels/{name}");
        let operation = json!({
            "action": "send",
            "channel": {"$ref": within},
            "messages": [{"$ref": format!("{within}/messages/{name}")}],
        });
        operations.insert(name.clone(), operation);
        let mut message = json!({
            "name": name,
            "contentType": "application/json",
            "x-exposure": info.exposure.as_str(),
            "x-version": info.version,
        });
        if !info.description.is_empty() {
            message["description"] = info.description.as_str().into();
        }
        if let Some(schema) = &info.schema {
            message["payload"] = draft7::translate(name, schema, &mut schemas);
        }
        messages.insert(name.clone(), message);
    }
    // The document changes when a declaration does, and then alone.
    let version = types.iter().map(|info| i64::from(info.version)).sum::<i64>();
    json!({
        "asyncapi": "3.0.0",
        "info": {"title": title, "version": format!("{version}.0.0")},
        "defaultContentType": "application/json",
        "channels": channels,
        "operations": operations,
        "components": {"messages": messages, "schemas": schemas},
    })
}

/// A table of contents, then a chapter for each type.
fn markdown(title: &str, types: &[TypeInfo]) -> String {
    // Who declares a type must not get scripts into the page that somebody makes of this: by HTML,
    // nor by a link, whose address stands after its text or in a line of its own.
    let harmless =
        |text: &str| text.replace('<', "&lt;").replace("](", "]&#40;").replace("]:", "]&#58;");
    let mut text = format!("# {title}\n\n| type | exposure | what it tells |\n|---|---|---|\n");
    for info in types {
        let told = harmless(&info.description).replace('|', "\\|").replace('\n', " ");
        // Headings lose their dots when they become anchors.
        let anchor = info.name.to_lowercase().replace('.', "");
        let exposure = info.exposure.as_str();
        text.push_str(&format!("| [{}](#{anchor}) | {exposure} | {told} |\n", info.name));
    }
    for info in types {
        text.push_str(&format!("\n## {}\n", info.name));
        if !info.description.is_empty() {
            text.push_str(&format!("\n{}\n", harmless(&info.description)));
        }
        if let Some(schema) = &info.schema {
            let broken = match info.check {
                Check::Off => "is not checked",
                Check::Warn => "is checked, with a warning",
                Check::Enforce => "always holds",
            };
            let schema = json_for_terminal(&format!("{schema:#}"));
            text.push_str(&format!(
                "\nThe schema of its data {broken}:\n\n```json\n{schema}\n```\n"
            ));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::*;

    fn placed() -> TypeInfo {
        TypeInfo {
            name: "order.placed".to_owned(),
            description: "Placed | paid.".to_owned(),
            exposure: Exposure::External,
            version: 2,
            declared_at: OffsetDateTime::UNIX_EPOCH,
            schema: Some(json!({"required": ["id"]})),
            check: Check::Enforce,
        }
    }

    #[test]
    fn every_reference_of_the_document_leads_somewhere() {
        let document = asyncapi("Shop", &[placed()]);
        let mut found = 0;
        let mut open = vec![&document];
        while let Some(value) = open.pop() {
            if let Some(Value::String(to)) = value.get("$ref") {
                assert!(document.pointer(to.trim_start_matches('#')).is_some(), "{to}");
                found += 1;
            }
            open.extend(value.as_array().into_iter().flatten());
            open.extend(value.as_object().into_iter().flat_map(Map::values));
        }
        assert_eq!(found, 3);
        assert_eq!(
            document["components"]["messages"]["order.placed"]["payload"]["required"][0],
            "id"
        );
    }

    #[test]
    fn the_catalogue_has_a_line_and_a_chapter_for_each_type() {
        let text = markdown("Shop", &[placed()]);
        assert!(text.contains("| [order.placed](#orderplaced) | external | Placed \\| paid. |"));
        assert!(
            text.contains("## order.placed\n\nPlaced | paid.\n") && text.contains("\"required\"")
        );
    }

    #[test]
    fn a_description_brings_no_html_into_the_catalogue() {
        let description = "**New**: <script>alert(1)</script>".to_owned();
        let text = markdown("Shop", &[TypeInfo { description, ..placed() }]);
        assert_eq!(text.matches("**New**: &lt;script>alert(1)&lt;/script>").count(), 2, "{text}");
        assert!(!text.contains('<'), "{text}");
    }

    #[test]
    fn a_description_brings_no_link_into_the_catalogue() {
        let description = "[a](javascript:alert(1)) or [b]\n\n[b]: javascript:alert(2)".to_owned();
        let text = markdown("Shop", &[TypeInfo { description, ..placed() }]);
        assert_eq!(text.matches("[a]&#40;javascript:alert(1)) or [b]").count(), 2, "{text}");
        assert_eq!(text.matches("[b]&#58; javascript:alert(2)").count(), 2, "{text}");
    }
}

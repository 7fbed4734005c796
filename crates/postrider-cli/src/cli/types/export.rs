//! `postrider types export`: the declared types as AsyncAPI 3 or as a Markdown catalogue.
//!
//! Only the document is printed, so the output can be redirected to a file. Descriptions may use
//! Markdown formatting, but HTML and links are escaped.

mod draft7;

use std::process::ExitCode;

use postrider::admin::TypeInfo;
use postrider::text::json_for_terminal;
use postrider::{Check, Exposure};
use serde_json::{Map, Value, json};

use crate::cli::context::Context;
use crate::cli::failure::Failure;

const EXPORT_HELP: &str = "\
Examples:
  postrider types export > events.md
  postrider types export --format asyncapi --external > asyncapi.json";

/// Arguments of `types export`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXPORT_HELP)]
pub(in crate::cli) struct Args {
    /// The output format: a Markdown catalogue, or AsyncAPI 3 as JSON.
    #[arg(long, default_value = "markdown", value_parser = ["markdown", "asyncapi"])]
    #[arg(ignore_case = true)]
    format: String,
    /// Only external types, for a catalogue that you can share with customers.
    #[arg(long)]
    external: bool,
    /// The document title.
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
    // With `--json`, the document is printed as a JSON string.
    context.output.print(&document, Clone::clone)?;
    Ok(ExitCode::SUCCESS)
}

/// Builds an AsyncAPI document with a channel, a message and an operation for each type.
fn asyncapi(title: &str, types: &[TypeInfo]) -> Value {
    let mut channels = Map::new();
    let mut operations = Map::new();
    let mut messages = Map::new();
    let mut schemas = Map::new();

    for info in types {
        let name = &info.name;
        let message = json!({"$ref": format!("#/components/messages/{name}")});
        channels.insert(name.clone(), json!({"address": name, "messages": {name: message}}));
        let channel = format!("#/channels/{name}");

        let operation = json!({
            "action": "send",
            "channel": {"$ref": channel},
            "messages": [{"$ref": format!("{channel}/messages/{name}")}],
        });
        operations.insert(name.clone(), operation);
        messages.insert(name.clone(), asyncapi_message(info, &mut schemas));
    }

    // Derive the document's version from the declarations, so that it changes only when they do.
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

/// Builds the message of a type, and adds the schemas that its payload refers to to `schemas`.
fn asyncapi_message(info: &TypeInfo, schemas: &mut Map<String, Value>) -> Value {
    let name = &info.name;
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
        message["payload"] = draft7::translate(name, schema, schemas);
    }
    message
}

/// Builds a Markdown catalogue with a table of contents and a section for each type.
fn markdown(title: &str, types: &[TypeInfo]) -> String {
    let mut text = format!("# {title}\n\n| type | exposure | description |\n|---|---|---|\n");
    for info in types {
        let description = escape(&info.description).replace('|', "\\|").replace('\n', " ");
        // Headings lose their dots when they become anchors.
        let anchor = info.name.to_lowercase().replace('.', "");
        let exposure = info.exposure.as_str();
        text.push_str(&format!("| [{}](#{anchor}) | {exposure} | {description} |\n", info.name));
    }

    text.extend(types.iter().map(markdown_section));
    text
}

fn markdown_section(info: &TypeInfo) -> String {
    let mut text = format!("\n## {}\n", info.name);
    if !info.description.is_empty() {
        text.push_str(&format!("\n{}\n", escape(&info.description)));
    }

    if let Some(schema) = &info.schema {
        let enforcement = match info.check {
            Check::Off => "is not checked",
            Check::Warn => "is checked, but violations only cause a warning",
            Check::Enforce => "is enforced",
        };
        let schema = json_for_terminal(&format!("{schema:#}"));
        text.push_str(&format!("\nThe payload schema {enforcement}:\n\n```json\n{schema}\n```\n"));
    }
    text
}

/// Keeps a description from injecting scripts into the rendered page, whether through HTML, inline
/// links or link reference definitions.
fn escape(text: &str) -> String {
    text.replace('<', "&lt;").replace("](", "]&#40;").replace("]:", "]&#58;")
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
    fn every_reference_resolves() {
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
    fn the_catalogue_has_a_row_and_a_section_for_each_type() {
        let text = markdown("Shop", &[placed()]);
        assert!(text.contains("| [order.placed](#orderplaced) | external | Placed \\| paid. |"));
        assert!(
            text.contains("## order.placed\n\nPlaced | paid.\n") && text.contains("\"required\"")
        );
    }

    #[test]
    fn html_in_descriptions_is_escaped() {
        let description = "**New**: <script>alert(1)</script>".to_owned();
        let text = markdown("Shop", &[TypeInfo { description, ..placed() }]);
        assert_eq!(text.matches("**New**: &lt;script>alert(1)&lt;/script>").count(), 2, "{text}");
        assert!(!text.contains('<'), "{text}");
    }

    #[test]
    fn links_in_descriptions_are_escaped() {
        let description = "[a](javascript:alert(1)) or [b]\n\n[b]: javascript:alert(2)".to_owned();
        let text = markdown("Shop", &[TypeInfo { description, ..placed() }]);
        assert_eq!(text.matches("[a]&#40;javascript:alert(1)) or [b]").count(), 2, "{text}");
        assert_eq!(text.matches("[b]&#58; javascript:alert(2)").count(), 2, "{text}");
    }
}

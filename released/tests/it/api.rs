//! The HTTP API, the MCP tools and the metrics still accept a released client's requests and return
//! the fields it reads.

use serde_json::{Value, json};

use crate::contract::Contract;
use crate::http::Server;
use crate::programs::Program;
use crate::release::{RELEASES, Restored, since};

/// How deep to follow schemas, which may be recursive.
const DEPTH_MAX: usize = 8;

/// An OpenAPI document as a contract.
struct Document<'a> {
    schemas: &'a Value,
    contract: Contract,
}

/// The side that sends the data a schema describes.
#[derive(Clone, Copy, PartialEq)]
enum Sender {
    Client,
    Server,
}

impl<'a> Document<'a> {
    fn read(document: &'a Value) -> Contract {
        let schemas = &document["components"]["schemas"];
        let mut read = Self { schemas, contract: Contract::default() };
        for (path, methods) in document["paths"].as_object().unwrap() {
            for (method, operation) in methods.as_object().unwrap() {
                read.operation(&format!("{} {path}", method.to_uppercase()), operation);
            }
        }
        read.contract
    }

    fn operation(&mut self, name: &str, operation: &'a Value) {
        self.contract.provides(name, "exists");
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let text = |field: &str| parameter[field].as_str().unwrap();
            let item = format!("{name} {} {}", text("in"), text("name"));
            if parameter["required"] == true {
                self.contract.requires(name, format!("needs {}", text("name")));
            }
            self.schema(&item, &parameter["schema"], Sender::Client, 0);
        }
        let content = |value: &'a Value| value["content"].as_object().into_iter().flatten();
        for (kind, body) in content(&operation["requestBody"]) {
            self.schema(&format!("{name} {kind}"), &body["schema"], Sender::Client, 0);
            if operation["requestBody"]["required"] == true {
                self.contract.requires(name, "needs a body");
            }
        }
        for (status, response) in operation["responses"].as_object().unwrap() {
            let item = format!("{name} {status}");
            self.contract.provides(&item, "exists");
            for (kind, body) in content(response) {
                self.schema(&format!("{item} {kind}"), &body["schema"], Sender::Server, 0);
            }
        }
    }

    fn schema(&mut self, item: &str, schema: &'a Value, sender: Sender, depth: usize) {
        if depth > DEPTH_MAX {
            return;
        }
        self.contract.provides(item, "exists");
        if let Some(name) = schema["$ref"].as_str() {
            let name = name.rsplit('/').next().unwrap();
            return self.schema(item, &self.schemas[name], sender, depth + 1);
        }
        for all in ["allOf", "anyOf", "oneOf"] {
            for part in schema[all].as_array().into_iter().flatten() {
                // A part describes the same value, so wrapping a schema in one hides nothing of it.
                self.schema(item, part, sender, depth);
            }
        }
        let types =
            [&schema["type"]].into_iter().chain(schema["type"].as_array().into_iter().flatten());
        let types = types.filter_map(Value::as_str).map(|of| format!("may be of type {of}"));
        let constant = schema.get("const").into_iter();
        let values = constant.chain(schema["enum"].as_array().into_iter().flatten());
        let values = values.map(|value| format!("may be {value}"));
        match sender {
            // Requests must accept all old types and values. Responses may gain enum values, but
            // not types.
            Sender::Client => {
                types.chain(values).for_each(|fact| self.contract.provides(item, fact));
            }
            Sender::Server => types.for_each(|fact| self.contract.requires(item, fact)),
        }
        let required = |name: &String| {
            schema["required"].as_array().is_some_and(|all| all.iter().any(|one| one == name))
        };
        for (name, property) in schema["properties"].as_object().into_iter().flatten() {
            let field = format!("{item} .{name}");
            match (sender, required(name)) {
                (Sender::Client, true) => self.contract.requires(item, format!("needs .{name}")),
                (Sender::Server, true) => self.contract.provides(&field, "always exists"),
                (_, false) => {}
            }
            self.schema(&field, property, sender, depth + 1);
        }
        for part in ["items", "additionalProperties"] {
            if schema[part].is_object() {
                self.schema(&format!("{item} []"), &schema[part], sender, depth + 1);
            }
        }
    }
}

/// Collects the MCP tools that `role` is offered, with their arguments.
async fn tools(program: &Program, role: &str) -> Contract {
    let client = json!({ "name": "test", "version": "1" });
    let hello =
        json!({ "protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": client });
    let messages = [
        json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello }),
        json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }),
        json!({ "jsonrpc": "2.0", "id": 2, "method": "tools/list" }),
    ];
    let input = messages.map(|message| format!("{message}\n")).concat();
    let answers = program.feed(&["mcp", "--role", role], input.as_bytes()).await.code(0).out;
    let listed: Value = serde_json::from_str(answers.lines().last().unwrap()).unwrap();
    let mut read = Document { schemas: &Value::Null, contract: Contract::default() };
    for tool in listed["result"]["tools"].as_array().unwrap() {
        read.schema(tool["name"].as_str().unwrap(), &tool["inputSchema"], Sender::Client, 0);
    }
    read.contract
}

/// Collects the metric families with their types, and the labels of their samples.
fn metrics(text: &str) -> Contract {
    let mut contract = Contract::default();
    for line in text.lines() {
        if let Some((name, of)) = line.strip_prefix("# TYPE ").and_then(|rest| rest.split_once(' '))
        {
            contract.provides(name, format!("is a {of}"));
        } else if let Some((sample, _)) = line.rsplit_once(' ').filter(|_| !line.starts_with('#')) {
            let (name, labels) = sample.split_once('{').unwrap_or((sample, ""));
            contract.provides(name, "exists");
            for label in labels.trim_end_matches('}').split(',').filter(|label| !label.is_empty()) {
                contract
                    .provides(name, format!("has the label {}", label.split('=').next().unwrap()));
            }
        }
    }
    contract
}

#[test]
fn requests_may_require_less_and_responses_may_contain_more() {
    let text = json!({ "a": { "type": "string" } });
    let number = json!({ "a": { "type": "integer" } });
    let both = json!({ "a": { "type": "string" }, "b": { "type": "integer" } });
    let object = |properties: &Value, required: &[&str]| {
        let schema = json!({ "type": "object", "properties": properties, "required": required });
        json!({ "content": { "application/json": { "schema": schema } } })
    };
    let contract = |sends: Value, reads: Value| {
        let operation = json!({ "requestBody": sends, "responses": { "200": reads } });
        let document = json!({ "paths": { "/a": { "post": operation } } });
        Document::read(&document)
    };
    let then = contract(object(&text, &["a"]), object(&text, &["a"]));
    let more = contract(object(&both, &[]), object(&both, &["a"]));
    assert_eq!(then.broken_by(&more), Vec::<String>::new());
    let other = contract(object(&both, &["a", "b"]), object(&number, &[]));
    let expected = [
        "POST /a 200 application/json .a: no longer always exists",
        "POST /a 200 application/json .a: now may be of type integer",
        "POST /a application/json: now needs .b",
    ];
    assert_eq!(then.broken_by(&other), expected);
}

#[tokio::test]
async fn the_http_api_and_metrics_of_a_release_are_preserved() {
    for release in RELEASES {
        let untouched = Restored::untouched(release).await;
        let Some(released) = untouched.released_program() else { return };
        let restored = Restored::migrated(release).await;
        let token = release.secret("token");
        let fetch = async |program| {
            let server = Server::start(&program).await;
            let mut document = server.json("/v1/openapi.json", &token, None).await;
            if release.schema == 26 {
                // It documented the body of a pull here, which the route never accepted.
                document["paths"]["/v1/tokens"]["post"]["requestBody"].take();
            }
            let (status, text) = server.request("/metrics", &token, None).await;
            assert_eq!(status, 200, "{text}");
            server.running.stop().await;
            (Document::read(&document), metrics(&text))
        };
        let (api_then, metrics_then) = fetch(released).await;
        let (api_now, metrics_now) = fetch(restored.program()).await;
        api_then.assert_kept_by(&api_now, "POST /v1/events application/json .subject");
        metrics_then.assert_kept_by(&metrics_now, "postrider_alerts");
    }
}

#[tokio::test]
async fn every_role_keeps_its_mcp_tools_and_their_arguments() {
    for release in since(43) {
        let untouched = Restored::untouched(release).await;
        let Some(released) = untouched.released_program() else { return };
        let restored = Restored::migrated(release).await;
        for role in ["viewer", "operator"] {
            let now = tools(&restored.program(), role).await;
            tools(&released, role).await.assert_kept_by(&now, "show_job .id");
        }
    }
}

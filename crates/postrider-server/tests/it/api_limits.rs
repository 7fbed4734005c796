//! Every string, list and map that the API takes has a declared limit, which the server enforces.

use reqwest::Method;
use serde_json::{Value, json};

use crate::http::{Served, read_json};

/// The limit of strings with fixed values or a fixed format, which the document states in words.
const WORD_BYTES_MAX: usize = 255;
const BODY_BYTES_MAX: usize = 16 << 20;

/// Counts the rows that requests can add. Every administrative change adds one to the audit log.
const ROWS: &str = "select (select count(*) from postrider.audit)
    + (select count(*) from postrider.event) + (select count(*) from postrider.job)
    + (select count(*) from postrider.session where name = 'a')";

/// Input with one value that is just over its limit.
struct Excess {
    /// The field that the refusal must name.
    field: String,
    /// `None` if the document declares no limit.
    limit: Option<usize>,
    value: Value,
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn declared(schema: &Value, keyword: &str) -> Option<usize> {
    schema[keyword].as_u64().map(|limit| limit.try_into().unwrap())
}

fn over(limit: Option<usize>) -> usize {
    limit.map_or(0, |limit| limit + 1)
}

/// Returns an excess for each string, list, map and payload in a schema.
fn excesses(document: &Value, schema: &Value, field: &str) -> Vec<Excess> {
    if let Some(target) = schema["$ref"].as_str() {
        return excesses(document, document.pointer(&target[1..]).unwrap(), field);
    }
    let parts = ["allOf", "anyOf", "oneOf"].into_iter().flat_map(|all| items(&schema[all]));
    let parts = Vec::from_iter(parts);
    if !parts.is_empty() {
        return parts.into_iter().flat_map(|part| excesses(document, part, field)).collect();
    }

    let own = |limit, value| Excess { field: field.to_owned(), limit, value };
    let within = |part: &Value, field: &str, wrap: &dyn Fn(Value) -> Value| {
        let wrapped = |excess: Excess| Excess { value: wrap(excess.value), ..excess };
        Vec::from_iter(excesses(document, part, field).into_iter().map(wrapped))
    };
    match schema["type"].as_str().or(schema["type"][0].as_str()) {
        Some("string") => {
            let is_word = schema["enum"].is_array()
                || matches!(schema["format"].as_str(), Some("uuid" | "date-time"));
            let limit = declared(schema, "maxLength").or(is_word.then_some(WORD_BYTES_MAX));
            vec![own(limit, json!("x".repeat(over(limit))))]
        }
        Some("array") => {
            let limit = declared(schema, "maxItems");
            let mut all = within(&schema["items"], field, &|item| json!([item]));
            all.push(own(limit, json!(vec![(); over(limit)])));
            all
        }
        Some("object") if schema["properties"].is_object() => entries(&schema["properties"])
            .flat_map(|(name, part)| within(part, name, &|value| object(schema, name, value)))
            .collect(),
        Some("object") if schema["additionalProperties"].is_object() => {
            let limit = declared(schema, "maxProperties");
            let names = declared(&schema["propertyNames"], "maxLength");
            let mut all = within(&schema["additionalProperties"], field, &|v| json!({ "a": v }));
            all.push(own(names, json!({ "x".repeat(over(names)): "a" })));
            all.push(own(limit, (0..over(limit)).map(|n| (format!("n{n}"), "a")).collect()));
            all
        }
        Some("object") | None => {
            let limit = declared(schema, "x-max-bytes");
            let padding = over(limit).saturating_sub(r#"{"a": ""}"#.len());
            vec![own(limit, json!({ "a": "x".repeat(padding) }))]
        }
        Some(_) => Vec::new(),
    }
}

/// Builds an object with one field, and with the required strings, which name what the test seeds.
fn object(schema: &Value, name: &str, value: Value) -> Value {
    let required = items(&schema["required"]).filter_map(Value::as_str);
    let strings = required.filter(|name| schema["properties"][name]["type"] == "string");
    let mut object: Value =
        strings.map(|name| (name, if name == "cron" { "@daily" } else { "a" })).collect();
    object[name] = value;
    object
}

/// An excess in one part of an operation's input.
struct Case {
    method: Method,
    path: String,
    /// `path`, `query`, `header` or `body`.
    part: String,
    excess: Excess,
}

fn cases(document: &Value) -> Vec<Case> {
    let mut cases = Vec::new();
    for (path, methods) in entries(&document["paths"]) {
        for (method, operation) in entries(methods) {
            let parameters = items(&operation["parameters"]).map(|one| {
                (one["in"].as_str().unwrap(), one["name"].as_str().unwrap(), &one["schema"])
            });
            let resource = path.split('/').nth(2).unwrap();
            let bodies = entries(&operation["requestBody"]["content"]);
            let bodies = bodies.map(|(_, body)| ("body", resource, &body["schema"]));

            for (part, name, schema) in parameters.chain(bodies) {
                cases.extend(excesses(document, schema, name).into_iter().map(|excess| Case {
                    method: method.to_uppercase().parse().unwrap(),
                    path: path.clone(),
                    part: part.to_owned(),
                    excess,
                }));
            }
        }
    }
    cases
}

async fn send(served: &Served, Case { method, path, part, excess }: &Case) -> reqwest::Response {
    let Excess { field, value, .. } = excess;
    let text = value.as_str().unwrap_or_default();
    let segments = path.split('/').map(|segment| match segment.strip_prefix('{') {
        Some(name) if part == "path" && name.strip_suffix('}') == Some(field) => text,
        Some("id}") if path.starts_with("/v1/workers") => "00000000-0000-4000-8000-000000000000",
        Some("scope}") => "tenant",
        Some(_) => "1",
        None => segment,
    });
    let query = if part == "query" { format!("?{field}={text}") } else { String::new() };
    let url = format!("{}{}{query}", served.url, Vec::from_iter(segments).join("/"));

    let request = served.client.request(method.clone(), url);
    let request = match part.as_str() {
        "header" => request.header(field, text),
        "body" => request.json(value),
        _ => request,
    };
    request.send().await.unwrap()
}

#[tokio::test]
async fn every_input_has_a_declared_limit_and_one_more_is_refused_by_name() {
    let served = Served::start().await;
    served.post("/v1/types", "", &json!([{ "name": "a" }])).await;
    let kind = json!({ "name": "a", "policy": { "lanes": { "by": "key" } } });
    served.post("/v1/kinds", "", &kind).await;
    let (_, document) = read_json(served.get("/v1/openapi.json", "").await).await;
    let rows = served.program.count(ROWS).await;

    let cases = cases(&document);
    assert!(cases.len() > 300, "only {} inputs were found", cases.len());
    let mut faults = Vec::new();
    for case in &cases {
        let Case { method, path, part, excess: Excess { field, limit, value } } = case;
        let input = format!("{method} {path}, {part} `{field}`");
        let Some(limit) = limit else {
            faults.push(format!("{input}: declare its limit in api/derivation/limits.rs"));
            continue;
        };
        // A job with too large an output is done all the same, and keeps a note in its place.
        if value["outputs"][0].is_object() {
            continue;
        }

        let response = send(&served, case).await;
        let status = response.status();
        let problem: Value = response.json().await.unwrap_or_default();
        let detail = problem["detail"].as_str().unwrap_or_default();
        let names_limit =
            detail.contains(&limit.to_string()) || detail.contains(&format!("{} kB", limit / 1024));
        // A value that may fill the whole body is refused with the body.
        let is_named = problem["field"] == field.to_lowercase() || *limit == BODY_BYTES_MAX;
        if !(status.is_client_error() && is_named && names_limit) {
            faults.push(format!("{input}, over {limit}: {status} {:.200}", problem.to_string()));
        }
    }

    assert!(faults.is_empty(), "{faults:#?}");
    assert_eq!(served.program.count(ROWS).await, rows);
}

#[tokio::test]
async fn commands_refuse_a_key_over_the_limit_and_release_one_that_is_already_held() {
    let served = Served::start().await;
    let program = &served.program;
    program.ok(&["jobs", "declare", "mail", "--lanes", "key"]).await;
    let key = "k".repeat(1025);
    for action in [&["pause"][..], &["release"], &["limit", "--running-max", "2"]] {
        let refused = program.run(&[&["keys"], action, &["mail", &key]].concat()).await;
        refused.complains("key: is 1025 bytes long; the limit is 1024");
    }
    assert_eq!(program.count("select count(*) from postrider.lane").await, 0);

    program.ok(&["keys", "pause", "mail", &key[1..]]).await;
    let by_older_version = "update postrider.lane set key = key || 'k',
        id = postrider.lane_of(subscription_id, 'key', tenant, key || 'k')";
    program.client.batch_execute(by_older_version).await.unwrap();
    let held = json!({ "subscription": "mail", "key": key });
    let (_, released) = read_json(served.post("/v1/keys/release", "", &held).await).await;
    assert_eq!(released["was"], "paused", "{released}");
}

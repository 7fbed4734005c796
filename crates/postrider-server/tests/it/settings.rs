//! Every described setting can be set and read on every surface, and by tenants only if allowed.

use postrider::fields::{
    Access, Description, ENDPOINT, ENDPOINT_UPDATE, Field, FieldKind, KIND, LOGIN, PERIODIC,
    SOURCE, STYLE, SUBSCRIPTION, Values,
};
use serde_json::{Value, json};

use crate::http::{MASTER_KEY, Served, read_json};
use crate::portal::link;
use crate::program::end;

/// An ed25519 key. Its public key shows that it was stored.
const SECRET: &str =
    "whsk_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA7aie8zrakLWKjqNAqbw1zZTIVdx3iQ6Y6wEihi1naKQ==";
const PUBLIC_KEY: &str = "whpk_O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik=";

/// A type of object and its names on each surface.
struct Object {
    description: &'static Description,
    /// The plan section, and the API resource that creates the object.
    section: &'static str,
    /// The command, API resource and panel section that show the object.
    shown_in: &'static str,
    command: &'static str,
    form: &'static str,
    /// Fields that cannot be combined with the others. Another object covers each of them.
    without: &'static [&'static str],
}

const ENDPOINTS: Object = Object {
    description: &ENDPOINT,
    section: "endpoints",
    shown_in: "endpoints",
    command: "endpoints create",
    form: "/endpoints/new",
    without: &[],
};
const SUBSCRIPTIONS: Object = Object {
    description: &SUBSCRIPTION,
    section: "subscriptions",
    shown_in: "subscriptions",
    command: "subscriptions create",
    form: "/sinks/sql",
    without: &["in_order", "batch", "pipelined"],
};
const OBJECTS: [Object; 6] = [
    ENDPOINTS,
    Object {
        description: &SOURCE,
        section: "sources",
        shown_in: "sources",
        command: "sources create",
        form: "/declare/source",
        without: &[],
    },
    SUBSCRIPTIONS,
    Object { without: &["coalesce", "by", "running_max", "rate"], ..SUBSCRIPTIONS },
    Object {
        description: &KIND,
        section: "kinds",
        shown_in: "subscriptions",
        command: "jobs declare",
        form: "/declare/kind",
        without: &["by", "running_max"],
    },
    Object {
        description: &PERIODIC,
        section: "periodic",
        shown_in: "periodic",
        command: "periodic declare",
        form: "/declare/periodic",
        without: &[],
    },
];

impl Object {
    /// Returns each field with the text to enter.
    fn examples<'a>(&self, name: &'a str) -> Vec<(&'static Field, &'a str)> {
        let is_used = |f: &&Field| {
            !f.flag.is_empty() && !depends_on_others(f) && !self.without.contains(&f.name())
        };
        let example = |field: &'static Field| match field.key {
            "name" => (field, name),
            "secret" => (field, SECRET),
            _ => (field, field.example),
        };
        self.description.fields().filter(is_used).map(example).collect()
    }

    async fn create_by_flags(&self, served: &Served, name: &str) {
        let mut words: Vec<&str> = self.command.split(' ').collect();
        for (field, text) in self.examples(name) {
            words.extend(field.flag.split(' ').next().filter(|flag| flag.starts_with("--")));
            words.extend((field.kind != FieldKind::Switch).then_some(text));
        }
        run(served, &words).await;
    }

    async fn create_by_api(&self, served: &Served, name: &str) {
        let mut values = Values::new(self.description);
        for (field, text) in self.examples(name) {
            values.set(field.key, field.kind.parse(&[text]).unwrap());
        }
        let path = format!("/v1/{}", self.section);
        let (status, body) = read_json(served.post(&path, "", &values.to_json()).await).await;
        assert!(status.is_success(), "{body}");
    }

    async fn create_by_plan(&self, served: &Served, name: &str) {
        let mut file = format!("name = '{name}'\n[{}.{name}]\n", self.section);
        for (field, text) in self.examples(name).into_iter().filter(|(f, _)| f.key != "name") {
            let value = match field.kind {
                FieldKind::Secret => json!({ "env": "SECRET" }),
                FieldKind::Json => text.parse().unwrap(),
                FieldKind::Millis(..) | FieldKind::Rate | FieldKind::Backoff => json!(text),
                kind => kind.parse(&[text]).unwrap(),
            };
            file += &format!("{} = {}\n", field.key, value.to_string().replace("\":", "\"="));
        }
        let path = std::env::temp_dir().join(format!("{}.toml", served.program.db.name()));
        std::fs::write(&path, file).unwrap();
        run(served, &["apply", path.to_str().unwrap()]).await;
        run(served, &["plan", "--check", path.to_str().unwrap()]).await;
        std::fs::remove_file(path).unwrap();
    }

    async fn create_by_form(&self, served: &Served, name: &str) {
        let form = page(served, self.form).await;
        let mut entered = Vec::new();
        for (field, text) in self.examples(name) {
            let (input, text) = match (field.kind, text.split_once('=')) {
                (FieldKind::Sink, _) => continue,
                (FieldKind::SinkSettings, Some((name, text))) => (format!("set.{name}"), text),
                _ => (field.alias.unwrap_or(field.key).to_owned(), text),
            };
            assert!(form.contains(&format!("name=\"{input}\"")), "{input}: {form}");
            entered.push((input, text));
        }
        submit(served, self.form, entered).await;
    }

    /// Asserts that the command line, the panel and the API show every example.
    async fn assert_shown(&self, served: &Served, id: &str) {
        let path = format!("/{}/{id}", self.shown_in);
        let lines = run(served, &[self.shown_in, "show", id]).await;
        let html = page(served, &path).await;
        let body = read_json(served.get(&format!("/v1{path}"), "").await).await.1;
        let all = format!("{lines}{html}{body}");
        assert!(!all.contains("Bearer abc") && !all.contains(SECRET));
        for (field, text) in self.examples(id) {
            let text = if field.key == "filter" { r#"($."data"."amount" > 100)"# } else { text };
            let value = field.kind.parse(&[text]).unwrap();
            let shown = field.kind.format(&value).concat();
            let (key, expected) = match field.key {
                "headers" => ("header_names", json!([shown])),
                "secret" if self.section == "sources" => (field.key, Value::Null),
                "signing" | "secret" => ("public_key", json!(PUBLIC_KEY)),
                "arguments" => (field.key, text.parse().unwrap()),
                "priority" => (field.key, json!(1)),
                key => (key, value),
            };
            assert_eq!(key.split('.').fold(&body, |at, name| &at[name]), &expected, "{path} {key}");
            if !["name", "secret"].contains(&field.key) {
                let label = field.label.to_lowercase();
                let mut found = lines.lines().filter_map(|line| line.strip_prefix(&label));
                assert!(found.any(|rest| rest.trim() == shown), "{label}: {lines}");
                let escaped = shown.replace('"', "&quot;").replace('>', "&gt;");
                assert!(fact(&html, field).unwrap().contains(&escaped), "{label}: {html}");
            }
        }
    }
}

/// The settings of a login and of a style have their tests in `logins.rs` and `endpoint_styles.rs`.
fn depends_on_others(field: &Field) -> bool {
    LOGIN.fields().chain(STYLE.fields()).any(|own| own.group == field.group)
}

pub(crate) async fn run(served: &Served, words: &[&str]) -> String {
    let mut command = served.program.command(words);
    command.env("POSTRIDER_MASTER_KEY", MASTER_KEY).env("SECRET", SECRET);
    command.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
    end(command).await.code(0).out
}

pub(crate) async fn page(served: &Served, path: &str) -> String {
    served.get(path, "").await.error_for_status().unwrap().text().await.unwrap()
}

fn fact<'a>(html: &'a str, field: &Field) -> Option<&'a str> {
    html.split_once(&format!("<dt>{}</dt>", field.label))?.1.split("</dd>").next()
}

pub(crate) async fn submit(served: &Served, path: &str, entered: Vec<(String, &str)>) {
    let request = served.client.post(format!("{}{path}", served.url)).form(&entered);
    let response = request.header("x-csrf-token", served.form_proof().await).send().await.unwrap();
    assert!(response.status().as_u16() < 400, "{path}: {}", response.text().await.unwrap());
}

async fn endpoint(served: &Served, id: i64) -> Value {
    read_json(served.get(&format!("/v1/endpoints/{id}"), "").await).await.1
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn every_setting_round_trips_through_every_surface() {
    let served = Served::start().await;
    run(&served, &["types", "declare", "order.placed", "--external"]).await;
    run(&served, &["jobs", "declare", "report.build"]).await;
    let function = "create function public.on_order(jsonb) returns void language sql as ''";
    served.program.client.batch_execute(function).await.unwrap();
    for (index, object) in OBJECTS.iter().enumerate() {
        let prefix = if object.section == "endpoints" { "" } else { &format!("object{index}-") };
        let ids = [1, 2, 3, 4].map(|number| format!("{prefix}{number}"));
        object.create_by_flags(&served, &ids[0]).await;
        object.create_by_api(&served, &ids[1]).await;
        object.create_by_plan(&served, &ids[2]).await;
        object.create_by_form(&served, &ids[3]).await;
        for id in &ids {
            object.assert_shown(&served, id).await;
        }
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn every_endpoint_setting_can_be_reset_and_set_again() {
    let served = Served::start().await;
    ENDPOINTS.create_by_api(&served, "").await;
    let before = endpoint(&served, 1).await;
    for field in
        ENDPOINT_UPDATE.fields().filter(|field| !field.is_required && !depends_on_others(field))
    {
        let flag = field.flag.split(' ').next().unwrap();
        run(&served, &["endpoints", "update", "1", "--reset", &flag[2..]]).await;
        let reset = endpoint(&served, 1).await;
        assert_ne!(reset, before, "{flag}");
        submit(&served, "/endpoints/1/edit", vec![(field.key.to_owned(), field.example)]).await;
        assert_eq!(endpoint(&served, 1).await, before, "{flag}");
        let input = if field.kind == FieldKind::Headers { "no_headers" } else { field.key };
        submit(&served, "/endpoints/1/edit", vec![(input.to_owned(), "")]).await;
        assert_eq!(endpoint(&served, 1).await, reset, "{flag}");
        let change = json!({ field.key: field.kind.parse(&[field.example]).unwrap() });
        served.send(reqwest::Method::PATCH, "/v1/endpoints/1", "", &change).await;
        assert_eq!(endpoint(&served, 1).await, before, "{flag}");
    }
}

#[tokio::test]
async fn a_discard_event_survives_other_edits_and_can_be_removed() {
    let served = Served::start().await;
    let reserved = ["jobs", "declare", "a", "--discard-event", "postrider.failed"];
    served.program.run(&reserved).await.code(2).complains("an event type of your own");
    run(&served, &["jobs", "declare", "a", "--discard-event", "a.failed"]).await;
    let stored = "select count(discard_event) from postrider.subscription";
    for (input, text, expected) in [("policy.queue", "slow", 1), ("discard_event", "", 0)] {
        submit(&served, "/declare/kind?name=a", vec![(input.to_owned(), text)]).await;
        assert_eq!(served.program.count(stored).await, expected, "{input}");
    }
}

#[tokio::test]
async fn a_tenant_neither_sees_nor_sets_the_operators_settings() {
    let served = Served::start().await;
    ENDPOINTS.create_by_api(&served, "").await;
    let base = link(&served, "acme").await;
    let mut pages = String::new();
    for path in ["", "/new", "/1", "/1/edit", "/1/delete"] {
        pages += &page(&served, &format!("{base}{path}")).await;
    }
    assert!(!pages.contains("Ask Eve"), "{pages}");
    // The portal's input `description` holds the tenant's text, not the operator's.
    let in_portal = |key| match key {
        "description" => None,
        "tenant_description" => Some("description"),
        key => Some(key),
    };
    for field in ENDPOINT.fields().filter(|field| !depends_on_others(field)) {
        let has_input =
            in_portal(field.key).is_some_and(|name| pages.contains(&format!("name=\"{name}\"")));
        assert_eq!(has_input, field.portal == Access::Write, "{}", field.key);
        assert_eq!(fact(&pages, field).is_none(), field.portal == Access::Hidden, "{}", field.key);
    }
    let keys = ["description", "filter", "permanent_statuses", "running_max", "rate"];
    let mut before = endpoint(&served, 1).await;
    submit(&served, &format!("{base}/1/edit"), keys.map(|key| (key.to_owned(), "")).into()).await;
    assert!(before["tenant_description"].take().is_string());
    assert_eq!(endpoint(&served, 1).await, before);
    let all = ENDPOINTS.examples("").into_iter().map(|(field, text)| (field.key.to_owned(), text));
    submit(&served, &format!("{base}/new"), all.collect()).await;
    let own = endpoint(&served, 2).await;
    assert_eq!(own["label"], before["label"]);
    assert_eq!(own["tenant_description"], before["description"]);
    for key in keys.into_iter().chain(["public_key"]) {
        assert_ne!(own[key], before[key], "{key}");
    }
}

#[tokio::test]
async fn editing_a_periodic_job_neither_shows_nor_overwrites_redacted_arguments() {
    let served =
        Served::serve(crate::program::Program::migrated().await, &["--redact", "card"]).await;
    run(&served, &["jobs", "declare", "a"]).await;
    let arguments = r#"{"card": "hidden-number"}"#;
    run(&served, &["periodic", "declare", "b", "a", "@yearly", "--arguments", arguments]).await;
    let token = served.token("bob", "operator").await;
    let edit = "/declare/periodic?name=b";
    for path in ["/periodic/b", edit] {
        let html = served.get(path, &token).await.text().await.unwrap();
        assert!(html.contains("@yearly") && !html.contains("hidden-number"), "{html}");
    }
    let request = served.client.post(format!("{}{edit}", served.url)).bearer_auth(token);
    let form = [("csrf", &*served.form_proof().await), ("cron", "@monthly"), ("arguments", "{}")];
    request.form(&form).send().await.unwrap();
    let shown = run(&served, &["periodic", "show", "b"]).await;
    assert!(shown.contains("@monthly") && shown.contains(arguments), "{shown}");
}

//! A database that joins gets all that a plan made, shown with a plan that uses the whole format.

use std::collections::BTreeSet;

use postrider::fields::{ENDPOINT, KIND, PERIODIC, SOURCE, SUBSCRIPTION};
use serde_json::{Value, json};

use super::{Fleet, JOINED, ORDERS, column};
use crate::program::{Program, end};

const COPIED: &str = include_str!("copied.toml");
const APPLIED: &str = include_str!("applied.toml");

/// Returns the keys that the program accepts beside the unknown key `_` of `plan`.
async fn accepted_keys(fleet: &Fleet, plan: &str) -> Vec<String> {
    fleet.write("unknown.toml", plan);
    let error = fleet.run("plan unknown.toml").await.code(2).err;
    let (_, keys) = error.split_once("expected one of").expect(&error);
    keys.lines().next().unwrap().split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Returns each section and field of the plan format, as `section` or `section.field`.
async fn whole_format(fleet: &Fleet) -> Vec<String> {
    let mut paths = Vec::new();
    for section in accepted_keys(fleet, "_ = 1").await {
        let described = |description: postrider::fields::Description| {
            // The entry's header implies these two.
            let keys = description.fields().map(|field| field.key);
            keys.filter(|key| !["name", "source"].contains(key)).map(str::to_owned).collect()
        };
        let keys: Vec<String> = match section.as_str() {
            "name" | "retention" => Vec::new(),
            "types" => accepted_keys(fleet, "types.a._ = 1").await,
            "watches" => accepted_keys(fleet, "watches = [{ _ = 1 }]").await,
            "timers" => accepted_keys(fleet, "timers = [{ _ = 1 }]").await,
            "subscriptions" => described(SUBSCRIPTION),
            "kinds" => described(KIND),
            "periodic" => described(PERIODIC),
            "endpoints" => described(ENDPOINT),
            "sources" => described(SOURCE),
            new => panic!("name the fields of the section `{new}` here"),
        };
        paths.extend(keys.iter().map(|key| format!("{section}.{key}")));
        paths.push(section);
    }
    paths
}

fn is_used(plan: &Value, path: &str) -> bool {
    let Some((section, key)) = path.split_once('.') else { return plan.get(path).is_some() };
    let named = plan[section].as_object().into_iter().flat_map(|entries| entries.values());
    let mut entries = named.chain(plan[section].as_array().into_iter().flatten());
    entries.any(|entry| entry.pointer(&format!("/{}", key.replace('.', "/"))).is_some())
}

async fn contents(of: &Program) -> BTreeSet<String> {
    let client = of.db.client().await;
    client.batch_execute(include_str!("contents.sql")).await.unwrap();
    let rows = client.query("select pg_temp.contents()", &[]).await.unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

async fn assert_joined_as_main(fleet: &Fleet, joined: &Program) {
    assert_eq!(joined.count(JOINED).await, 1);
    let of_main = contents(&fleet.main).await;
    let of_joined = contents(joined).await;
    assert!(of_main.iter().any(|row| row.starts_with("setting ") && row.contains("365 days")));
    let different = Vec::from_iter(of_main.symmetric_difference(&of_joined));
    assert!(different.is_empty(), "{different:#?}");
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_database_that_joins_ends_with_every_row_that_a_plan_of_the_whole_format_made() {
    let fleet = Fleet::new().await;
    let whole = [COPIED, APPLIED].concat();
    let plan: Value = toml::from_str(&whole).unwrap();
    let mut unused = whole_format(&fleet).await;
    unused.retain(|path| !is_used(&plan, path));
    assert!(unused.is_empty(), "use these in copied.toml or applied.toml: {unused:?}");

    // Joining alone copies the first part.
    fleet.write("plan.toml", COPIED);
    fleet.run("apply plan.toml --in main").await.code(0);
    let joined = fleet.run("migrate --in acme").await.code(0);
    assert!(!joined.err.contains("other settings"), "{joined:?}");
    assert_joined_as_main(&fleet, &fleet.acme).await;

    // For the second part, a database waits until the file is applied.
    let identity = rcgen::generate_simple_self_signed(["a".to_owned()]).unwrap();
    let apply = |line| {
        let mut command = fleet.command(line);
        command.env("CERTIFICATE", identity.cert.pem());
        command.env("KEY", identity.signing_key.serialize_pem());
        end(command)
    };
    for one in [&fleet.main, &fleet.acme, &fleet.bolt] {
        one.client.batch_execute(ORDERS).await.unwrap();
    }
    fleet.write("plan.toml", &whole);
    apply("apply plan.toml --in main").await.code(0);
    fleet.run("migrate").await.code(0).says("not served yet");
    let applied = apply("apply plan.toml --json").await.code(0);
    let changes = column(&applied, "/result/changes");
    let sections = changes[2].as_array().unwrap().iter().map(|step| step["section"].clone());
    let expected = json!(["endpoints", "sources", "watches", "timers", "timers"]);
    assert_eq!(Value::from_iter(sections), expected);
    assert_joined_as_main(&fleet, &fleet.bolt).await;

    let examined = fleet.run("doctor").await;
    assert!(!examined.out.contains("  declarations"), "{examined:?}");
}

#[tokio::test]
async fn a_database_keeps_its_own_settings_with_a_warning_but_never_a_shorter_retention() {
    let fleet = Fleet::new().await;
    let own = "update postrider.setting set data_bytes_max = 5000, event_retention = '2 days';
        insert into postrider.retention_rule values ('a', '^a$', '1 day'), ('b', '^b$', '90 days')";
    fleet.acme.client.batch_execute(own).await.unwrap();
    fleet.write("plan.toml", "[retention]\n'**' = '20d'\na = '30d'\nb = '30d'");
    fleet.run("apply plan.toml --in main").await.code(0);

    let joined = fleet.run("migrate --in acme").await.code(0);
    joined.complains("has other settings for retention rule `b`, setting `data_bytes_max`;");
    for (name, days) in [("a", 30), ("b", 90), ("c", 20)] {
        let kept = format!("select extract(day from postrider.retention_of('{name}'))::bigint");
        assert_eq!(fleet.acme.count(&kept).await, days, "{name}");
    }
}

//! A subscription stores its sink's settings by name, and leaves out those that have their default.
//! So each sink must go on reading them as it did.

use postrider_testkit::TestDatabase;
use serde_json::Value;

use crate::programs::Program;

/// The settings of each sink in the newest release, which took those of all earlier ones.
const RELEASED: &str = include_str!("../92/sinks.jsonl");

fn choices(setting: &Value) -> Vec<&str> {
    setting["value"].as_str().unwrap().split(" or ").collect()
}

#[tokio::test]
#[ignore = "full tier: needs every sink"]
async fn every_sink_takes_the_settings_that_a_release_could_store() {
    let db = TestDatabase::create().await.temporary();
    let sinks = Program::on(&db.url()).ok(&["subscriptions", "sinks", "--json"]).await.json();
    let released = Vec::from_iter(RELEASED.lines().map(|line| line.parse::<Value>().unwrap()));

    for then in &released {
        let sink = sinks.as_array().unwrap().iter().find(|sink| sink["sink"] == then["sink"]);
        let settings = sink.unwrap_or_else(|| panic!("{then} is gone"))["settings"].as_array();
        let now = settings.unwrap().iter().find(|now| now["name"] == then["name"]);
        let now = now.unwrap_or_else(|| panic!("{then} is gone"));

        assert_eq!(now["default"], then["default"], "{then}");
        assert!(choices(then).iter().all(|choice| choices(now).contains(choice)), "{then}: {now}");
    }

    for sink in sinks.as_array().unwrap() {
        let of_sink = Vec::from_iter(released.iter().filter(|then| then["sink"] == sink["sink"]));
        for now in sink["settings"].as_array().unwrap().iter().filter(|now| now["required"] == true)
        {
            let was_required =
                |then: &&Value| then["name"] == now["name"] && then["required"] == true;
            assert!(of_sink.is_empty() || of_sink.iter().any(was_required), "{now} was not needed");
        }
    }
}

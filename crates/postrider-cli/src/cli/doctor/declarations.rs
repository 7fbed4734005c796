//! Compares the declarations of a fleet's databases.
//!
//! The main database is the reference. It may lack the application's tables, so a watch that it
//! does not have is taken from the first database that does.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use postrider::Source;
use postrider::admin::{Finding, Level, Watch};
use serde_json::{Value, json};

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::name_list;

const WATCH: &str = "watch";
/// The subscriptions that arise with a database's first webhook.
const OF_WEBHOOKS: [&str; 3] = ["webhook.alert", "webhook.delivery", "webhook.fanout"];

/// A hash of each declaration, by its sort and name.
#[derive(Clone, Default)]
pub(super) struct Declarations(BTreeMap<(&'static str, String), u64>);

impl Declarations {
    pub(super) async fn read(context: &Context) -> Result<Self, Failure> {
        let (admin, mut all) = (context.admin().await?, BTreeMap::new());
        let mut add = |sort, name: &str, settings: Value| {
            let mut hasher = DefaultHasher::new();
            settings.hash(&mut hasher);
            all.insert((sort, name.to_owned()), hasher.finish());
        };
        for one in admin.types().await?.iter().filter(|one| !one.name.starts_with("postrider.")) {
            add("type", &one.name, json!([one.exposure, one.version, one.schema, one.check]));
        }
        for one in admin.subscriptions_at_a_glance().await?.into_iter().chain(admin.kinds().await?)
        {
            let one = one.declared;
            if !OF_WEBHOOKS.contains(&one.name.as_str()) {
                let sort = if one.source == Source::Enqueue { "job kind" } else { "subscription" };
                add(sort, &one.name, json!(one));
            }
        }
        for one in admin.periodic_jobs().await? {
            add("periodic job", &one.name, one.values().to_json());
        }
        for one in admin.queues().await?.iter().filter(|one| one.running_max.is_some()) {
            add("queue limit", &one.name, json!(one.running_max));
        }
        for one in admin.retention().await?.rules {
            add("retention rule", one.glob.as_str(), json!(one.retention_ms));
        }
        for one in admin.watches().await? {
            let name = format!("{} {}", one.full_name, one.declared.event_type);
            add(WATCH, &name, json!(Watch { table: one.full_name, ..one.declared }));
        }
        Ok(Self(all))
    }

    pub(super) fn add_watches_of(&mut self, other: &Self) {
        for (key, hash) in other.0.iter().filter(|((sort, _), _)| *sort == WATCH) {
            self.0.entry(key.clone()).or_insert(*hash);
        }
    }

    /// Returns a warning for each way in which these differ from `expected`.
    pub(super) fn compare(&self, expected: &Self) -> Vec<Finding> {
        let (own, expected) = (&self.0, &expected.0);
        let missing = expected.keys().filter(|key| !own.contains_key(key));
        let extra = own.keys().filter(|key| !expected.contains_key(key));
        let changed = own.keys().filter(|key| expected.get(key).is_some_and(|it| *it != own[key]));
        let apply = "put it in a plan file, and run on the fleet: postrider apply FILE";
        let differences = [
            ("lacks", Vec::from_iter(missing)),
            ("has other settings for", Vec::from_iter(changed)),
            ("unlike `main`, has", Vec::from_iter(extra)),
        ];
        let found = differences.into_iter().filter(|(_, keys)| !keys.is_empty());
        let findings = found.map(|(how, keys)| {
            let names = Vec::from_iter(keys.iter().map(|(sort, name)| format!("{sort} `{name}`")));
            warning(format!("{how} {}", name_list(&names)), format!("unless intended, {apply}"))
        });
        findings.collect()
    }
}

pub(super) fn warning(found: String, advice: String) -> Finding {
    let (level, numbers) = (Level::Warning, BTreeMap::new());
    Finding { check: "declarations", level, found, advice: Some(advice), numbers }
}

//! What an app declares beside its handlers, and what follows when it drops or renames something.

mod dropped;
mod renames;
mod versions;
mod watches;

use postrider::admin::{self, Limits};
use postrider::{EngineBuilder, Job, Kind, Periodic, Schema};
use serde_json::Value;

use crate::fixture::Fixture;

fn nightly(kind: &str) -> Periodic {
    Periodic::new(kind, kind, "0 3 * * *").unwrap()
}

impl Fixture {
    /// Describes a strict app that handles these kinds.
    fn app(&self, kinds: &[&str]) -> EngineBuilder {
        kinds.iter().fold(self.engine().strict(true), |builder, name| {
            builder.handle(Kind::named(*name).unwrap(), async |_: Job<Value>| ())
        })
    }

    /// Returns what one check of the doctor has found.
    pub(crate) async fn found_by(&self, check: &str) -> Vec<String> {
        let report = admin::examine(&self.database(), &Schema::default(), Limits::default()).await;
        let findings = report.unwrap().findings.into_iter();
        findings.filter(|finding| finding.check == check).map(|finding| finding.found).collect()
    }

    async fn paused_schedules(&self) -> Vec<String> {
        self.texts("select name from postrider.periodic where paused_at is not null").await
    }
}

//! Plans and applies a file's sections in dependency order. Deletions run last, in reverse order.

use std::collections::BTreeMap;

use postrider::ErrorKind;

use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use super::{endpoints, periodic, retention, sources, subscriptions, timers, types, watches};
use crate::cli::failure::Failure;

impl File {
    /// Returns the required changes, in execution order.
    pub(super) async fn plan(&self, instance: &Instance) -> Result<Vec<Step>, Failure> {
        let mut steps = types::plan(&self.types, &instance.admin).await?;
        steps.extend(retention::plan(&self.retention, instance).await?);
        for section in [subscriptions::SECTION, subscriptions::KINDS] {
            steps.extend(subscriptions::plan(section, self, instance).await?);
        }
        steps.extend(periodic::plan(self, instance).await?);
        steps.extend(endpoints::plan(self, instance).await?);
        steps.extend(sources::plan(self, instance).await?);
        steps.extend(watches::plan(self, instance).await?);
        steps.extend(timers::plan(self, instance).await?);

        let (mut removed, mut steps): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|step| step.change == Change::Delete);
        removed.reverse();
        steps.extend(removed);
        Ok(steps)
    }

    /// Applies the sections that have changes. The secrets of new endpoints are added to `secrets`
    /// even if a later step fails.
    pub(super) async fn apply(
        &self,
        instance: &Instance,
        steps: &[Step],
        secrets: &mut BTreeMap<String, String>,
    ) -> Result<(), Failure> {
        let changes = |section: &str| {
            steps.iter().any(|step| step.section == section && step.change != Change::Delete)
        };

        if changes(types::SECTION) {
            types::apply(&self.types, &instance.admin).await?;
        }
        retention::apply(&self.retention, steps, instance).await?;
        for section in [subscriptions::SECTION, subscriptions::KINDS] {
            if changes(section) {
                subscriptions::apply(section, self, steps, instance).await?;
            }
        }
        if changes(periodic::SECTION) {
            periodic::apply(&self.periodic, steps, instance).await?;
        }
        if changes(endpoints::SECTION) {
            endpoints::apply(&self.endpoints, steps, instance, secrets).await?;
        }
        sources::apply(self, steps, instance).await?;
        if changes(watches::SECTION) {
            watches::apply(&self.watches, steps, instance).await?;
        }
        timers::apply(&self.timers, steps, instance).await?;
        subscriptions::review_sinks(steps, instance).await;

        // What has moved here from an app's code has no step.
        let subscriptions = self.subscriptions.keys().chain(self.kinds.keys());
        let subscriptions = Vec::from_iter(subscriptions.map(String::as_str));
        let periodic = Vec::from_iter(self.periodic.keys().map(String::as_str));
        let watches = Vec::from_iter(self.watches.iter().map(|declared| declared.watch.clone()));
        Ok(instance.admin.take_from_apps(&subscriptions, &periodic, &watches).await?)
    }
}

/// Deletes the resources that the file created and no longer lists.
pub(super) async fn delete(steps: &[Step], instance: &Instance) -> Result<(), Failure> {
    let admin = &instance.admin;
    for step in steps.iter().filter(|step| step.change == Change::Delete) {
        let deleted = match (step.section, step.id) {
            (retention::SECTION, _) => admin.delete_retention(&retention::glob(&step.name)?).await,
            (periodic::SECTION, _) => admin.delete_periodic(&step.name).await,
            (endpoints::SECTION, Some(id)) => instance.endpoints.delete(id).await,
            (sources::SECTION, _) => instance.sources.delete(&step.name).await,
            (timers::SECTION, _) => admin.delete_timer(&step.name).await.map(drop),
            (watches::SECTION, Some(id)) => {
                let known = admin.watches().await?;
                match known.iter().find(|info| i64::from(info.id) == id) {
                    Some(info) => admin.unwatch(&info.full_name, &info.declared.event_type).await,
                    None => Ok(()),
                }
            }
            _ => admin.delete_subscription(&step.name).await,
        };

        // The resource may have been deleted concurrently.
        match deleted {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}

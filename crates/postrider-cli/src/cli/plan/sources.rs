//! The `sources` section: the senders of incoming webhooks, by name.

use postrider::ErrorKind;
use postrider::admin::{Sources, WebhookSource};
use postrider::fields::{SOURCE, Values};

use super::entry::{Entry, check_fixed, invalid_entry, values};
use super::file::File;
use super::instance::Instance;
use super::secrets;
use super::step::{Change, Step};
use crate::cli::failure::Failure;
use crate::cli::sources::note_risks;

pub(super) const SECTION: &str = "sources";

fn desired(name: &str, entry: &Entry) -> Result<Values, Failure> {
    let implied = Entry::from_iter([("name".to_owned(), name.into())]);
    secrets::resolved(entry.clone(), &SOURCE)
        .and_then(|entry| values::<WebhookSource>(&entry, implied))
        .and_then(|given| Sources::checked(given).map_err(|error| error.to_string()))
        .map_err(|problem| invalid_entry(SECTION, name, problem))
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let mut steps = instance.removed(SECTION, |owned| file.sources.contains_key(&owned.name));
    for (name, entry) in &file.sources {
        let desired = desired(name, entry)?;
        let stored = match instance.sources.values(name).await {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            stored => Some(stored?),
        };

        stored.iter().try_for_each(|stored| check_fixed(SECTION, name, stored, &desired))?;
        steps.extend(secrets::step(SECTION, name, stored.as_ref(), &desired));
    }
    Ok(steps)
}

pub(super) async fn apply(file: &File, steps: &[Step], instance: &Instance) -> Result<(), Failure> {
    for (name, entry) in &file.sources {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, name)) else { continue };
        let desired = desired(name, entry)?;
        if step.change == Change::Create {
            instance.sources.create(&desired, Some(&instance.file)).await?;
            note_risks(&desired, &instance.redacted_fields);
        } else {
            instance.sources.update(name, &desired).await?;
        }
    }
    Ok(())
}

//! The `types` section: event types by name.
//!
//! A type without a schema in the file keeps its stored schema and check mode. A declaration's
//! version below the stored one is an error; an omitted version defaults to the stored one, so that
//! the file takes effect.

use std::path::Path;

use postrider::admin::{Admin, TypeInfo};
use postrider::{Check, EventType, Exposure, Invalid, TypeSchema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::entry::{Section, invalid_entry};
use super::step::Step;
use crate::cli::failure::Failure;
use crate::cli::files;

pub(super) const SECTION: &str = "types";

/// An event type as declared in the file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Declared {
    description: String,
    exposure: Exposure,
    version: Option<i32>,
    /// The payload's JSON Schema: a table, or a path relative to the plan file.
    #[serde(deserialize_with = "super::entry::json")]
    schema: Option<Value>,
    check: Check,
}

impl Declared {
    /// Converts a stored event type.
    fn known(info: &TypeInfo) -> Self {
        Self {
            description: info.description.clone(),
            exposure: info.exposure,
            version: Some(info.version),
            schema: info.schema.clone(),
            check: info.check,
        }
    }

    /// Builds the event type that this entry of the file declares.
    fn event_type(&self, name: &str, version: i32) -> Result<EventType, Invalid> {
        let mut event_type = EventType::new(name)?.description(&self.description).version(version);
        if self.exposure == Exposure::External {
            event_type = event_type.external();
        }
        if let Some(schema) = &self.schema {
            event_type = event_type.schema(TypeSchema::new(schema.clone())?, self.check);
        }
        Ok(event_type)
    }
}

/// Loads the schemas that are given as paths, relative to `file`.
pub(super) fn read_schemas(section: &mut Section<Declared>, file: &Path) -> Result<(), Failure> {
    for (name, declared) in section {
        let Some(Value::String(path)) = &declared.schema else { continue };
        let path = file.parent().unwrap_or(Path::new("")).join(path);
        let schema = files::json(&path);
        declared.schema =
            Some(schema.map_err(|error| invalid_entry(SECTION, name, error.message()))?);
    }
    Ok(())
}

/// A declared type, with its settings in the database and in the file.
struct Compared {
    desired: EventType,
    now: Option<Declared>,
    then: Declared,
}

/// Pairs each declaration, with its version filled in, with the stored one.
async fn compared(section: &Section<Declared>, admin: &Admin) -> Result<Vec<Compared>, Failure> {
    let known = admin.types().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.name == *name).map(Declared::known);
        let stored = now.as_ref().and_then(|now| now.version).unwrap_or(1);
        let version = declared.version.unwrap_or(stored);
        if version < stored {
            let problem = format!("version {version} is below {stored}; versions cannot decrease");
            return Err(invalid_entry(SECTION, name, problem));
        }

        let mut then = Declared { version: Some(version), ..declared.clone() };
        if then.schema.is_none() {
            // Keep the stored schema if the file has none.
            then.schema = now.as_ref().and_then(|now| now.schema.clone());
            then.check = now.as_ref().map(|now| now.check).unwrap_or_default();
        }

        let desired = declared.event_type(name, version);
        let desired = desired.map_err(|invalid| invalid_entry(SECTION, name, invalid))?;
        Ok(Compared { desired, now, then })
    };
    section.iter().map(compare).collect()
}

pub(super) async fn plan(section: &Section<Declared>, admin: &Admin) -> Result<Vec<Step>, Failure> {
    let compared = compared(section, admin).await?;
    let step = |Compared { desired, now, then }: &Compared| {
        Step::between(SECTION, desired.name.as_str(), now.as_ref(), then)
    };
    Ok(compared.iter().filter_map(step).collect())
}

pub(super) async fn apply(section: &Section<Declared>, admin: &Admin) -> Result<(), Failure> {
    let compared = compared(section, admin).await?;
    let types: Vec<EventType> = compared.into_iter().map(|compared| compared.desired).collect();
    admin.declare_types(&types).await?;
    Ok(())
}

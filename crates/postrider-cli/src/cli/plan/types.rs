//! The section `types`: event types by name.
//!
//! A schema is checked as it is declared to be; what is not said of it stays.
//!
//! How it fails: [`Failure`] for a name that breaks the rules, or a version below the one that
//! stands. Invariant: without a version the one that stands is kept, so that the file counts.

use std::path::Path;

use postrider::admin::{Admin, TypeInfo};
use postrider::{Check, EventType, Exposure, TypeSchema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::file::{Section, refused};
use super::step::Step;
use crate::cli::fail::Failure;
use crate::cli::files;

pub(super) const SECTION: &str = "types";

/// A type, as the file says it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Declared {
    description: String,
    exposure: Exposure,
    version: Option<i32>,
    /// The JSON Schema of the data, as a table, or the path of its file beside this one.
    #[serde(deserialize_with = "super::file::json")]
    schema: Option<Value>,
    check: Check,
}

impl Declared {
    /// What the database has.
    fn known(info: &TypeInfo) -> Self {
        Self {
            description: info.description.clone(),
            exposure: info.exposure,
            version: Some(info.version),
            schema: info.schema.clone(),
            check: info.check,
        }
    }
}

/// Reads the schemas that are files of their own, which lie beside `file`.
pub(super) fn read_schemas(section: &mut Section<Declared>, file: &Path) -> Result<(), Failure> {
    for (name, declared) in section {
        let Some(Value::String(path)) = &declared.schema else { continue };
        let path = file.parent().unwrap_or(Path::new("")).join(path);
        let schema = files::json(&path);
        declared.schema = Some(schema.map_err(|error| refused(SECTION, name, error.message()))?);
    }
    Ok(())
}

/// The section with every version filled in, beside what the database has.
async fn compared(
    section: &Section<Declared>,
    admin: &Admin,
) -> Result<Vec<(EventType, Option<Declared>, Declared)>, Failure> {
    let known = admin.types().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.name == *name).map(Declared::known);
        let stands = now.as_ref().and_then(|now| now.version).unwrap_or(1);
        let version = declared.version.unwrap_or(stands);
        if version < stands {
            let problem = format!("version {version} is below {stands}, which stands");
            return Err(refused(SECTION, name, problem));
        }
        let mut then = Declared { version: Some(version), ..declared.clone() };
        if then.schema.is_none() {
            // What the file does not say stays.
            (then.schema, then.check) = match &now {
                Some(now) => (now.schema.clone(), now.check),
                None => (None, Check::default()),
            };
        }
        let wanted = EventType::new(name).map_err(|invalid| refused(SECTION, name, invalid))?;
        let wanted = wanted.description(&then.description).version(version);
        let wanted = match then.exposure {
            Exposure::External => wanted.external(),
            Exposure::Internal => wanted,
        };
        let wanted = match &declared.schema {
            Some(schema) => {
                let schema = TypeSchema::new(schema.clone());
                wanted
                    .schema(schema.map_err(|invalid| refused(SECTION, name, invalid))?, then.check)
            }
            None => wanted,
        };
        Ok((wanted, now, then))
    };
    section.iter().map(compare).collect()
}

pub(super) async fn plan(section: &Section<Declared>, admin: &Admin) -> Result<Vec<Step>, Failure> {
    let compared = compared(section, admin).await?;
    let step = |(wanted, now, then): &(EventType, Option<Declared>, Declared)| {
        Step::between(SECTION, wanted.name.as_str(), now.as_ref(), then)
    };
    Ok(compared.iter().filter_map(step).collect())
}

pub(super) async fn apply(section: &Section<Declared>, admin: &Admin) -> Result<(), Failure> {
    let compared = compared(section, admin).await?;
    let types: Vec<EventType> = compared.into_iter().map(|(wanted, ..)| wanted).collect();
    admin.declare_types(&types).await?;
    Ok(())
}

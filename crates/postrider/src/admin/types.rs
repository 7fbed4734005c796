//! Declared event types.
//!
//! A rejected declaration changes nothing. Of two declarations, the higher version wins.

use std::collections::{HashMap, HashSet};

use serde::Serialize;
use serde_json::Value;
use time::OffsetDateTime;

use super::Admin;
use crate::fields::limits::{DESCRIPTION_BYTES_MAX, TYPES_MAX};
use crate::model::page::{PageAfter, check_limit};
use crate::store::StoredType;
use crate::{Check, Error, EventType, Exposure, Invalid};

/// A declared type.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TypeInfo {
    /// The name.
    pub name: String,
    /// A human-readable description.
    pub description: String,
    /// Whether its events may leave the instance.
    pub exposure: Exposure,
    /// The version of the declaration.
    pub version: i32,
    /// When it was declared or last changed.
    #[serde(with = "time::serde::rfc3339")]
    pub declared_at: OffsetDateTime,
    /// The JSON Schema of its data, if it has one.
    pub schema: Option<Value>,
    /// What happens to an event whose data violates the schema.
    pub check: Check,
}

/// The result of declaring a type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Declaration {
    /// The type is new or its declaration changed.
    Declared,
    /// An identical declaration already exists.
    Unchanged,
    /// A higher version is already declared, so this declaration was ignored.
    Outdated,
}

/// A type after its declaration.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DeclaredType {
    /// The result of the declaration.
    pub result: Declaration,
    /// The type as it is now stored.
    #[serde(flatten)]
    pub info: TypeInfo,
}

impl Admin {
    /// Declares types atomically, and routes them to the matching subscriptions.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for over 100,000 types, a version below 1 or a new description
    /// over 16 KiB; [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn declare_types(&self, types: &[EventType]) -> Result<Vec<DeclaredType>, Error> {
        if types.len() > TYPES_MAX {
            let problem = format!("has too many entries; the limit is {TYPES_MAX}");
            return Err(Invalid::new("types", problem).into());
        }
        if types.iter().any(|declared| declared.version < 1) {
            return Err(Invalid::new("version", "must be at least 1").into());
        }

        self.check_descriptions(types).await?;
        let names: Vec<&str> = types.iter().map(|declared| declared.name.as_str()).collect();
        let store = self.store.acting("type.declare", format_args!("type/{}", names.join(",")));
        let declared = store.declare(types, &[], None).await?;

        let changed: HashSet<&String> = declared.changed_types.iter().collect();
        let stored: HashMap<String, TypeInfo> =
            self.types().await?.into_iter().map(|info| (info.name.clone(), info)).collect();

        let results = types.iter().filter_map(|requested| {
            let info = stored.get(requested.name.as_str())?.clone();
            let result = if changed.contains(&info.name) {
                Declaration::Declared
            } else if info.version > requested.version {
                Declaration::Outdated
            } else {
                Declaration::Unchanged
            };
            Some(DeclaredType { result, info })
        });
        Ok(results.collect())
    }

    /// Rejects descriptions that are too long, unless they are already stored.
    async fn check_descriptions(&self, types: &[EventType]) -> Result<(), Error> {
        let is_long = |declared: &&EventType| declared.description.len() > DESCRIPTION_BYTES_MAX;
        let long = Vec::from_iter(types.iter().filter(is_long));
        if long.is_empty() {
            return Ok(());
        }

        let known = self.types().await?;
        let is_stored = |declared: &EventType| {
            known.iter().any(|info| {
                info.name == declared.name.as_str() && info.description == declared.description
            })
        };
        let Some(rejected) = long.into_iter().find(|declared| !is_stored(declared)) else {
            return Ok(());
        };

        let name = &rejected.name;
        let bytes = rejected.description.len();
        let problem =
            format!("must be at most {DESCRIPTION_BYTES_MAX} bytes, but {name} has {bytes} bytes");
        Err(Invalid::new("description", problem).into())
    }

    /// Returns the declared types, sorted by name.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn types(&self) -> Result<Vec<TypeInfo>, Error> {
        Ok(self.store.types().await?.into_iter().map(TypeInfo::from).collect())
    }

    /// Returns a page of the declared types, sorted by name; `after` is [`PageAfter::next`] of the
    /// previous page.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn type_page(
        &self,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<TypeInfo>, Error> {
        check_limit(limit)?;
        let stored = self.store.type_page(after, limit + 1).await?;
        let items = stored.into_iter().map(TypeInfo::from).collect();
        Ok(PageAfter::new(items, limit, |info: &TypeInfo| info.name.clone()))
    }
}

impl From<StoredType> for TypeInfo {
    fn from(stored: StoredType) -> Self {
        Self {
            name: stored.name.as_str().to_owned(),
            description: stored.description,
            exposure: stored.exposure,
            version: stored.version,
            declared_at: stored.declared_at,
            schema: stored.schema,
            check: stored.check,
        }
    }
}

//! Table `event_type`: declared types and their schemas.
//!
//! A lower version never overwrites a higher version.

use std::collections::{BTreeMap, BTreeSet};

use postrider_core::{Check, EventType, Exposure, Glob, Globs, TypeName};
use serde_json::Value;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::{PooledTransaction, Store};
use crate::Error;
use crate::model::names::Names;
#[cfg(feature = "webhook")]
use crate::model::names::TypeSummary;
use crate::sql;

/// The number of types per statement, which bounds the statement's size.
const CHUNK: usize = 5_000;

/// A declared type as it is stored.
#[derive(Debug, Clone)]
pub(crate) struct StoredType {
    pub(crate) name: TypeName,
    pub(crate) description: String,
    pub(crate) exposure: Exposure,
    pub(crate) version: i32,
    pub(crate) declared_at: OffsetDateTime,
    pub(crate) schema: Option<Value>,
    pub(crate) check: Check,
}

impl Store {
    /// The declared types, by name.
    pub(crate) async fn types(&self) -> Result<Vec<StoredType>, Error> {
        self.query(sql::TypeList).await?.iter().map(stored_type).collect()
    }

    /// The declared types after a name, by name.
    pub(crate) async fn type_page(
        &self,
        after: Option<&str>,
        limit: i64,
    ) -> Result<Vec<StoredType>, Error> {
        let query = sql::TypePage { after: &after, limit: &limit };
        self.query(query).await?.iter().map(stored_type).collect()
    }

    /// The external types that contain `search`, by name: those after a name, or with a name.
    #[cfg(feature = "webhook")]
    pub(crate) async fn external_types(
        &self,
        after: Option<&str>,
        name: Option<&str>,
        search: &str,
        limit: i64,
    ) -> Result<Vec<StoredType>, Error> {
        let query =
            sql::TypeExternal { after: &after, name: &name, search: &search, limit: &limit };
        self.query(query).await?.iter().map(stored_type).collect()
    }

    /// The external types in brief, by name.
    #[cfg(feature = "webhook")]
    pub(crate) async fn type_summaries(&self, limit: i64) -> Result<Vec<TypeSummary>, Error> {
        let summary = |row: &Row| {
            Ok(TypeSummary {
                name: row.try_get("type")?,
                description: row.try_get("description")?,
                example: row.try_get("example")?,
            })
        };
        self.query(sql::TypeSummaries { limit: &limit }).await?.iter().map(summary).collect()
    }

    /// The names of types, subscriptions and job kinds that contain `text`.
    pub(crate) async fn names(&self, text: &str, limit: i64) -> Result<Names, Error> {
        let mut names = Names::default();
        for row in self.query(sql::NamesFind { text: &text, rows_max: &limit }).await? {
            let list = match row.try_get::<_, &str>("object")? {
                "type" => &mut names.types,
                "enqueue" => &mut names.kinds,
                _ => &mut names.subscriptions,
            };
            list.push(row.try_get("name")?);
        }
        Ok(names)
    }

    /// Declares types in chunks and returns the new or changed types. The caller holds the routing
    /// lock.
    pub(super) async fn declare_types(
        &self,
        transaction: &PooledTransaction<'_>,
        types: &[EventType],
    ) -> Result<Vec<String>, Error> {
        let mut changed = Vec::new();
        for chunk in latest_versions(types).chunks(CHUNK) {
            for row in self.declare_chunk(transaction, chunk).await? {
                changed.push(row.try_get("type")?);
            }
        }
        Ok(changed)
    }

    /// Declares distinct types in one statement. Returns a row for each that is new or changed.
    async fn declare_chunk(
        &self,
        transaction: &PooledTransaction<'_>,
        chunk: &[&EventType],
    ) -> Result<Vec<Row>, Error> {
        let names: Vec<&str> = chunk.iter().map(|declared| declared.name.as_str()).collect();
        let descriptions: Vec<&str> =
            chunk.iter().map(|declared| declared.description.as_str()).collect();
        let exposures: Vec<&str> =
            chunk.iter().map(|declared| declared.exposure.as_str()).collect();
        let versions: Vec<i32> = chunk.iter().map(|declared| declared.version).collect();

        let schemas: Vec<Option<Json<&Value>>> = chunk
            .iter()
            .map(|declared| declared.schema.as_ref().map(|schema| Json(schema.as_json())))
            .collect();
        let checks: Vec<&str> = chunk.iter().map(|declared| declared.check.as_str()).collect();
        let rules: Vec<Option<Json<Value>>> = chunk
            .iter()
            .map(|declared| declared.schema.as_ref().map(|schema| Json(schema.rules())))
            .collect();

        let query = sql::TypeDeclare {
            types: &names,
            descriptions: &descriptions,
            exposures: &exposures,
            versions: &versions,
            schemas: &schemas,
            schema_checks: &checks,
            rules: &rules,
        };
        self.query_on(transaction, query).await
    }
}

/// Keeps one declaration of each type, because a statement cannot declare a type twice. The highest
/// version wins, as it would if they were declared one after another.
fn latest_versions(types: &[EventType]) -> Vec<&EventType> {
    let mut by_name: BTreeMap<&str, &EventType> = BTreeMap::new();
    for declared in types {
        let latest = by_name.entry(declared.name.as_str()).or_insert(declared);
        if declared.version >= latest.version {
            *latest = declared;
        }
    }
    by_name.into_values().collect()
}

pub(super) fn stored_type(row: &Row) -> Result<StoredType, Error> {
    let exposure: &str = row.try_get("exposure")?;
    Ok(StoredType {
        name: TypeName::parse(row.try_get::<_, String>("type")?)?,
        description: row.try_get("description")?,
        exposure: exposure.parse()?,
        version: row.try_get("version")?,
        declared_at: row.try_get("declared_at")?,
        schema: row.try_get("schema")?,
        check: row.try_get::<_, &str>("schema_check")?.parse()?,
    })
}

/// The distinct types that match any glob. `types` must be sorted by name, so that only the range
/// with a glob's prefix is examined.
pub(super) fn matched<'a>(types: &'a [StoredType], globs: &Globs) -> Vec<&'a StoredType> {
    let indexes: BTreeSet<usize> = globs.iter().flat_map(|glob| matched_by(types, glob)).collect();
    indexes.into_iter().map(|index| &types[index]).collect()
}

/// The indexes of the types that a glob matches.
pub(super) fn matched_by<'a>(
    types: &'a [StoredType],
    glob: &'a Glob,
) -> impl Iterator<Item = usize> + 'a {
    let wildcard = glob.as_str().find('*').unwrap_or(glob.as_str().len());
    // `a.**` also matches `a`, so the prefix excludes the dot.
    let prefix = glob.as_str()[..wildcard].trim_end_matches('.');
    let first = types.partition_point(|declared| declared.name.as_str() < prefix);
    (first..types.len())
        .take_while(move |index| types[*index].name.as_str().starts_with(prefix))
        .filter(move |index| glob.matches(&types[*index].name))
}

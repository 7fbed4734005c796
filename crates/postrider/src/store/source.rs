//! Tables `source` and `source_outcome`, as operators see them.

use std::collections::BTreeMap;

use serde_json::Value;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::Error;
use crate::model::source::WebhookSource;
use crate::sql;

impl Store {
    /// One source or all, by name.
    pub(crate) async fn sources(&self, name: Option<&str>) -> Result<Vec<WebhookSource>, Error> {
        self.query(sql::SourceList { name: &name }).await?.iter().map(source).collect()
    }
}

fn source(row: &Row) -> Result<WebhookSource, Error> {
    let name: String = row.try_get("name")?;
    let Json(mut settings): Json<BTreeMap<String, Value>> = row.try_get("settings")?;
    settings.remove("name");

    Ok(WebhookSource {
        path: format!("/incoming/{name}"),
        name,
        settings,
        refusal: row.try_get("refusal")?,
        outcomes: row.try_get::<_, Json<_>>("outcomes")?.0,
        old_secret_expires_at: row.try_get("old_secret_expires_at")?,
        created_at: row.try_get("created_at")?,
    })
}

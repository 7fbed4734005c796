//! Tables `app_declaration` and `app_session`: what each app declares, and what it has dropped.

use tokio_postgres::Row;
use uuid::Uuid;

use super::Store;
use crate::model::app::{AppStart, AppVersion, Dropped, Label};
use crate::model::declarations::DeclarationName;
use crate::{Error, sql};

impl Store {
    /// Stores what a start declares. What its app declared before, and this lacks, is dropped.
    pub(crate) async fn declare_app(&self, start: &AppStart<'_>) -> Result<AppVersion, Error> {
        let query = sql::AppDeclare {
            name: &start.name,
            labels: &texts(&start.declared),
            disabled: &texts(&start.disabled),
            pauses: &start.pauses,
        };
        let row = self.only_row(query).await?;
        Ok(AppVersion { app_id: row.try_get("id")?, objects: row.try_get("objects")? })
    }

    /// Keeps the declarations of an app version in force while a session lasts.
    pub(crate) async fn register_app(&self, session: Uuid, app: &AppVersion) -> Result<(), Error> {
        let query =
            sql::AppRegister { session: &session, app_id: &app.app_id, objects: &app.objects };
        self.query(query).await.map(drop)
    }

    /// The declarations that apps have dropped, by sort and name.
    pub(crate) async fn dropped_declarations(&self) -> Result<Vec<Dropped>, Error> {
        self.query(sql::AppDropped).await?.iter().map(dropped).collect()
    }

    /// Pauses the periodic jobs that a strict app has dropped, and that no process declares.
    pub(crate) async fn pause_dropped(&self) -> Result<(), Error> {
        let names: Vec<String> = self.only_row(sql::AppPauseDropped).await?.try_get("names")?;
        for name in names {
            tracing::warn!("paused the periodic job `{name}`, because no running app declares it");
        }
        Ok(())
    }

    /// Forgets that apps have declared these, because an operator or a plan file does now.
    pub(crate) async fn take_from_apps(&self, labels: &[Label<'_>]) -> Result<(), Error> {
        if labels.is_empty() {
            return Ok(());
        }
        self.unaudited().query(sql::AppTakeFrom { labels: &texts(labels) }).await.map(drop)
    }
}

fn texts(labels: &[Label<'_>]) -> Vec<String> {
    labels.iter().copied().map(Label::text).collect()
}

fn dropped(row: &Row) -> Result<Dropped, Error> {
    let sort = row.try_get::<_, &str>("sort")?.parse()?;
    Ok(Dropped {
        declaration: DeclarationName { sort, name: row.try_get("name")? },
        app_id: row.try_get("app_id")?,
        app_name: row.try_get("app_name")?,
        is_running: row.try_get("is_running")?,
        is_paused: row.try_get("is_paused")?,
    })
}

//! Renames subscriptions and job kinds; see `sql/functions/declarations/rename.sql`.

use postrider_core::Source;
use postrider_core::settings::SEALED;
use tokio_postgres::types::Json;

use super::subscription::other_source;
use super::{Store, StoredSubscription};
use crate::model::rename::{FormerNames, Rename, Renamed};
use crate::{Error, ErrorKind, sql};

/// The most former names of one subscription, as `former_names_are_few` has it.
const FORMER_NAMES_MAX: usize = 100;

impl Store {
    pub(crate) async fn former_names(&self) -> Result<FormerNames, Error> {
        let mut known = FormerNames::default();
        for row in self.unaudited().query(sql::SubscriptionFormerNames).await? {
            let mut names: Vec<String> = row.try_get("former_names")?;
            names.push(row.try_get("name")?);
            known.0.push(names);
        }

        self.rehearsed_renames.iter().for_each(|rename| known.add(rename));
        Ok(known)
    }

    /// Renames a subscription, which must have `source` if that is given.
    pub(crate) async fn rename_subscription(
        &self,
        Rename { former, name }: &Rename,
        source: Option<Source>,
    ) -> Result<Renamed, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;

        let all = self.subscriptions_on(&transaction).await?;
        let Some(stored) = all.iter().find(|stored| stored.is_named(former)) else {
            return Ok(Renamed::NotFound);
        };
        if all.iter().any(|other| other.id != stored.id && other.is_named(name)) {
            return Ok(Renamed::Taken);
        }
        // Older code must not take back what newer code has renamed once more.
        if stored.declared.name == *name || stored.declared.name != *former && stored.is_named(name)
        {
            return Ok(Renamed::Before);
        }

        check_renamable(stored, source)?;
        let settings = Json(self.seal(name, &stored.declared.settings)?);
        let query = sql::SubscriptionRename { id: &stored.id, name, settings: &settings };
        self.query_on(&transaction, query).await?;
        transaction.commit().await?;

        self.unaudited().notify("changed").await?;
        Ok(Renamed::Now)
    }

    /// Lets a former name stand for a subscription that was created under its new one.
    pub(crate) async fn reserve_name(&self, Rename { former, name }: &Rename) -> Result<(), Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.lock_routing(&transaction).await?;
        self.query_on(&transaction, sql::SubscriptionReserveName { name, former }).await?;
        transaction.commit().await
    }
}

fn check_renamable(stored: &StoredSubscription, source: Option<Source>) -> Result<(), Error> {
    let declared = &stored.declared;
    let name = &declared.name;
    if source.is_some_and(|source| source != declared.source) {
        return Err(other_source(declared));
    }

    if stored.former_names.len() >= FORMER_NAMES_MAX {
        let message = format!("`{name}` has had {FORMER_NAMES_MAX} names, which is the limit");
        return Err(Error::new(ErrorKind::Conflict, message));
    }

    // A secret is encrypted for the name of its subscription.
    if declared.settings.iter().any(|(_, value)| value.starts_with(SEALED)) {
        let message = format!("`{name}` has a secret that no master key of this process opens");
        return Err(Error::new(ErrorKind::Configuration, message)
            .with_hint("set POSTRIDER_MASTER_KEY as for the engine that delivers its events"));
    }
    Ok(())
}

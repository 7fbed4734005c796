//! Alerts: what a person should see to, raised and cleared by the maintenance of running engines.
//!
//! How it fails: with the database's error; a limit out of range is refused. Invariants: one alert
//! stands for each cause and what it is about, however many processes look; it is cleared once it
//! was not found for a minute.

use super::Admin;
use crate::Error;
use crate::model::alert::{Alert, AlertLimits};
use crate::model::page::{PAGE_MAX, Page, check_limit};

impl Admin {
    /// The alerts that stand, the grave ones first, then the newest; after them those that were
    /// cleared within a month, if `cleared` asks for them. 1,000 at most.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn alerts(&self, cleared: bool) -> Result<Vec<Alert>, Error> {
        self.store.alerts(cleared, PAGE_MAX).await
    }

    /// A page of the alerts that stand, or of those too that were cleared within a month, newest
    /// first; `before` is [`Page::next`] of the page before.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn alert_page(
        &self,
        cleared: bool,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Page<Alert>, Error> {
        check_limit(limit)?;
        let items = self.store.alert_page(cleared, before, limit + 1).await?;
        Ok(Page::new(items, limit, |alert| alert.id))
    }

    /// From when on something is an alert.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn alert_limits(&self) -> Result<AlertLimits, Error> {
        self.store.alert_limits().await
    }

    /// Sets from when on something is an alert, for every process.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a value out of range.
    pub async fn set_alert_limits(&self, limits: &AlertLimits) -> Result<(), Error> {
        limits.check()?;
        self.store.acting("alerts.limits", "alerts").set_alert_limits(limits).await
    }
}

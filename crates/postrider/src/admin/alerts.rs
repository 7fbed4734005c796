//! Alerts: conditions that need an operator, raised and cleared by engine maintenance.
//!
//! There is one active alert per cause and subject, however many processes check. An alert is
//! cleared once its condition has been absent for a minute.

use super::Admin;
use crate::Error;
use crate::model::alert::{Alert, AlertLimits};
use crate::model::page::{PAGE_MAX, Page, check_limit};

impl Admin {
    /// Returns up to 1,000 alerts: the active ones by severity, then newest first. With `cleared`,
    /// they are followed by the alerts cleared within the last month.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn alerts(&self, cleared: bool) -> Result<Vec<Alert>, Error> {
        self.store.alerts(cleared, PAGE_MAX).await
    }

    /// Returns a page of active alerts, newest first. `cleared` adds the alerts cleared within the
    /// last month; `before` is [`Page::next`] of the previous page.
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

    /// Returns the alert thresholds.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn alert_limits(&self) -> Result<AlertLimits, Error> {
        self.store.alert_limits().await
    }

    /// Sets the alert thresholds for all processes.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a value out of range.
    pub async fn set_alert_limits(&self, limits: &AlertLimits) -> Result<(), Error> {
        limits.check()?;
        self.store.acting("alerts.limits", "alerts").set_alert_limits(limits).await
    }
}

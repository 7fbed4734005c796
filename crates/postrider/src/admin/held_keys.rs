//! Keys and tenants in lanes: list the held ones, pause, release, and override limits.
//!
//! Running jobs are not interrupted. When a failed delivery is retried, it runs before all others
//! of its key; it is skipped only on request.

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::fields::limits::{KEY_BYTES_MAX, REASON_BYTES_MAX, TENANT_BYTES_MAX, check_length};
use crate::model::count::Count;
use crate::model::job::{JobView, Retried};
use crate::model::page::{PAGE_MAX, PageAfter, check_limit};
use crate::store::{HeldLane, LaneName, Store};
use crate::{EndReason, Error, ErrorKind, Invalid, JobState, Rate};

/// Identifies a lane of a subscription: the jobs of a tenant, of one of its keys, or all jobs.
/// Fields that the subscription does not group its lanes by are ignored.
#[derive(Debug, Clone, Copy, Default)]
pub struct KeyRef<'a> {
    /// The subscription or job kind.
    pub subscription: &'a str,
    /// The tenant; empty in a single-tenant setup.
    pub tenant: &'a str,
    /// The key; empty when lanes are per tenant.
    pub key: &'a str,
}

impl KeyRef<'_> {
    /// Rejects a key or tenant that is longer than any job's.
    fn check(self) -> Result<(), Invalid> {
        check_length("tenant", self.tenant, TENANT_BYTES_MAX)?;
        check_length("key", self.key, KEY_BYTES_MAX)
    }
}

/// Why a key is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Held {
    /// An operator paused the key.
    Paused,
    /// The receiver or the key's destination is failing, so deliveries wait for a while.
    Failing,
    /// The first delivery failed permanently and keeps being retried at the longest backoff.
    Blocked,
    /// The first delivery failed permanently and was discarded; an operator must release the key.
    Parked,
}

postrider_core::names!(pub Held {
    Paused = "paused",
    Failing = "failing",
    Blocked = "blocked",
    Parked = "parked",
});

impl Held {
    fn parse(word: &str) -> Self {
        Self::from_name(word).unwrap_or(Self::Parked)
    }
}

/// A held key: a key whose jobs are kept waiting.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HeldKey {
    /// The subscription or job kind.
    pub subscription: String,
    /// The tenant.
    pub tenant: String,
    /// The key.
    pub key: String,
    /// Why the key is held.
    pub held: Held,
    /// The error of the failed delivery, or the operator's reason.
    pub reason: Option<String>,
    /// The delivery that failed.
    pub job_id: Option<i64>,
    /// When the hold began.
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
    /// When the hold ends; `None` if it lasts until a delivery succeeds or the key is released.
    #[serde(with = "time::serde::rfc3339::option")]
    pub until: Option<OffsetDateTime>,
    /// The number of waiting jobs.
    pub waiting: Count,
}

impl From<HeldLane> for HeldKey {
    fn from(lane: HeldLane) -> Self {
        Self {
            subscription: lane.subscription,
            tenant: lane.tenant,
            key: lane.key,
            held: Held::parse(&lane.held),
            reason: lane.reason,
            job_id: lane.job_id,
            since: lane.since,
            until: lane.until,
            waiting: Count::of(lane.waiting),
        }
    }
}

/// Builds a page cursor from the start of the hold, in microseconds, and the lane id.
fn cursor(lane: &HeldLane) -> String {
    format!("{}.{}", lane.since.unix_timestamp_nanos() / 1_000, lane.id)
}

fn parse_cursor(text: &str) -> Result<(OffsetDateTime, i64), Error> {
    let parse = || {
        let (since, id) = text.split_once('.')?;
        let nanos = i128::from(since.parse::<i64>().ok()?) * 1_000;
        Some((OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()?, id.parse().ok()?))
    };
    parse().ok_or_else(|| Invalid::new("after", "is not a cursor from a previous page").into())
}

/// What to do with the failed delivery when its key is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// Retry the delivery before all others of its key.
    Retry,
    /// Continue without the delivery. It then raises no alert, and is retried only by its id.
    Skip,
}

/// The result of releasing a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeyReleased {
    /// Why the key was held.
    pub was: Held,
    /// The failed delivery that is being retried.
    pub retried: Option<i64>,
    /// The failed delivery that was skipped.
    pub skipped: Option<i64>,
}

impl Admin {
    /// Returns up to 1,000 held keys of one or all subscriptions, oldest hold first.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn held_keys(&self, subscription: Option<&str>) -> Result<Vec<HeldKey>, Error> {
        let held = self.store.held_lanes(subscription, None, PAGE_MAX).await?;
        Ok(held.into_iter().map(HeldKey::from).collect())
    }

    /// Returns a page of held keys; `after` is [`PageAfter::next`] of the previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range or an invalid `after` cursor.
    pub async fn held_key_page(
        &self,
        subscription: Option<&str>,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<HeldKey>, Error> {
        check_limit(limit)?;
        let after = after.map(parse_cursor).transpose()?;
        let held = self.store.held_lanes(subscription, after, limit + 1).await?;
        let PageAfter { items, next } = PageAfter::new(held, limit, cursor);
        Ok(PageAfter { items: items.into_iter().map(HeldKey::from).collect(), next })
    }

    /// Pauses a key: running jobs finish, and the rest wait until the key is released.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist or has no lanes;
    /// [`ErrorKind::Conflict`] when the key is already held by a delivery that failed permanently;
    /// [`ErrorKind::Invalid`] for a key, tenant or reason that is too long.
    pub async fn pause_key(&self, key: KeyRef<'_>, reason: &str) -> Result<(), Error> {
        key.check()?;
        check_length("reason", reason, REASON_BYTES_MAX)?;

        let reason = postrider_core::text::storable(reason);
        let lane = self.lane(key).await?;
        let store = self.acting_on_key("key.pause", key);
        if store.hold_lane(lane, Held::Paused.as_str(), &reason, None).await? {
            return Ok(());
        }

        let held = self.store.held_lane(lane).await?;
        let was = held.as_ref().map_or("held", |held| held.was.as_str());
        let message = format!("`{}` is {was} by a delivery that failed permanently", key.key);
        Err(Error::new(ErrorKind::Conflict, message).with_hint(
            "the key's other jobs are already waiting; release it first, or pause the subscription",
        ))
    }

    fn acting_on_key(&self, action: &'static str, key: KeyRef<'_>) -> Store {
        let KeyRef { subscription, tenant, key } = key;
        // The tenant is escaped, so that an erasure can tell the audit entries of the tenant `a/b`
        // from those of a key of the tenant `a`.
        let tenant = tenant.replace('%', "%25").replace('/', "%2F");
        self.store.acting(action, format_args!("subscription/{subscription}/{tenant}/{key}"))
    }

    /// Overrides the concurrency limit (1 to 1,000) and the rate limit of a key or tenant. `None`
    /// uses the subscription's limit.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the subscription does not exist or has no lanes;
    /// [`ErrorKind::Invalid`] for a value out of range, a concurrency above 1 for an ordered key,
    /// a rate limit in a batched subscription, or a key or tenant that is too long.
    pub async fn limit_key(
        &self,
        key: KeyRef<'_>,
        running_max: Option<i32>,
        rate: Option<Rate>,
    ) -> Result<(), Error> {
        key.check()?;
        let lane = self.lane(key).await?;
        let all = self.store.subscriptions().await?;
        let stored = all.iter().find(|stored| stored.id == lane.subscription_id);

        if rate.is_some() && stored.is_some_and(|stored| stored.declared.batch_max().is_some()) {
            let message = format!(
                "`{}` is batched, so its jobs start together and cannot have a rate limit",
                key.subscription
            );
            return Err(Error::new(ErrorKind::Invalid, message).with_field("rate"));
        }

        let is_ordered = stored.and_then(|stored| stored.declared.policy.lanes?.in_order).is_some();
        if is_ordered && running_max.is_some_and(|max| max > 1) {
            let message = format!(
                "`{}` is ordered, so the jobs of a key run one at a time",
                key.subscription
            );
            return Err(Error::new(ErrorKind::Invalid, message).with_field("running"));
        }

        let store = self.acting_on_key("key.limit", key);
        store.put_lane(lane, running_max, rate).await?;
        self.store.notify("changed").await
    }

    /// Releases a held key, so that its jobs run again.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the key is not held, or the subscription does not exist or has
    /// no lanes; [`ErrorKind::Conflict`] when the failed delivery should be retried but cannot be,
    /// in which case the key stays held; [`ErrorKind::Invalid`] for a key or tenant that is too
    /// long and not held.
    pub async fn release_key(
        &self,
        key: KeyRef<'_>,
        release: Release,
    ) -> Result<KeyReleased, Error> {
        let lane = self.lane(key).await?;
        let held = self.store.held_lane(lane).await?;
        let Some(held) = held else {
            // Older releases paused keys of any length, and those can still be released.
            key.check()?;
            return Err(self.not_held(key).await?);
        };

        let failed = held.job_id;
        let store = self.acting_on_key("key.release", key);

        // The failed job is dealt with before the key is released, so that no job overtakes it.
        if let Some(job) = failed {
            match release {
                Release::Retry => retry_failed(&store, job).await?,
                // A parked job has ended already.
                Release::Skip if Held::parse(&held.was) == Held::Parked => {
                    store.skip_parked_job(job).await?;
                }
                Release::Skip => _ = store.cancel_job(job, EndReason::Skipped).await?,
            }
        }

        store.release_lane(lane, Some(&held.was)).await?;
        self.store.measure_backlogs_unattended().await;
        self.store.notify("changed").await?;

        Ok(KeyReleased {
            was: Held::parse(&held.was),
            retried: failed.filter(|_| release == Release::Retry),
            skipped: failed.filter(|_| release == Release::Skip),
        })
    }

    /// Returns what an operator should know after a release: the risks of its retry, or that the
    /// skipped job may complete after all.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn release_warning(&self, released: &KeyReleased) -> Result<Option<String>, Error> {
        let Some(job) = released.skipped else {
            return self.retry_warning(released.retried.as_slice()).await;
        };

        Ok(match self.store.find_job(job).await?.map(|found| found.summary.state) {
            Some(JobView::Running) => Some(format!(
                "job {job} runs and was asked to stop; it is skipped unless it completes first"
            )),
            Some(JobView::Completed) => Some(format!("job {job} completed before it was skipped")),
            _ => None,
        })
    }

    /// Builds the error for a key that is not held. Often only its tenant was left out.
    async fn not_held(&self, key: KeyRef<'_>) -> Result<Error, Error> {
        let held = self.held_keys(Some(key.subscription)).await?;
        let hint = if held.iter().any(|other| other.key == key.key) {
            "it is held for another tenant, so pass that tenant too; see: postrider keys list"
        } else {
            "see: postrider keys list"
        };

        Ok(Error::new(ErrorKind::NotFound, format!("`{}` is not held", key.key)).with_hint(hint))
    }

    /// Resolves a key to its lane.
    async fn lane<'a>(&self, key: KeyRef<'a>) -> Result<LaneName<'a>, Error> {
        let all = self.store.subscriptions().await?;
        let stored = all.iter().find(|stored| stored.declared.name == key.subscription);
        let missing = |message| Err(Error::new(ErrorKind::NotFound, message));
        match stored {
            Some(stored) if stored.declared.policy.lanes.is_some() => {
                Ok(LaneName { subscription_id: stored.id, tenant: key.tenant, key: key.key })
            }
            Some(_) => missing(format!("the jobs of `{}` are not in lanes", key.subscription)),
            None => missing(format!("subscription `{}` does not exist", key.subscription)),
        }
    }
}

/// Retries the failed delivery of a key.
async fn retry_failed(store: &Store, job: i64) -> Result<(), Error> {
    let reason = match store.retry_job(job).await? {
        Retried::DueNow | Retried::WasDue | Retried::Revived => return Ok(()),
        // Its own retry has just begun.
        Retried::Conflict(JobState::Running) => return Ok(()),
        Retried::Conflict(state) => format!("it is {}", state.as_str()),
        Retried::EventGone => "its event has expired".to_owned(),
        Retried::SubscriptionDeleted => "its subscription was deleted".to_owned(),
        Retried::NotFound => "it was purged or has expired".to_owned(),
    };

    let message = format!("the failed job {job} cannot be retried: {reason}");
    Err(Error::new(ErrorKind::Conflict, message)
        .with_hint("release the key with --skip (`skip` over HTTP) to continue without it"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_cursors_and_receipts_keep_their_meaning() {
        use crate::admin::{EventRef, Receipt};

        let examples = ["1700000000000000.7", "0192f3577b347da6a3ce929d0e0e4736.1.2.-3", "42"];
        postrider_fuzz::text(&examples, &|text| {
            if let Ok((since, id)) = parse_cursor(text) {
                let printed = format!("{}.{id}", since.unix_timestamp_nanos() / 1000);
                assert_eq!(parse_cursor(&printed).ok(), Some((since, id)));
            }
            let receipt = |text: &str| text.parse::<Receipt>().ok().map(|it| it.to_string());
            assert_eq!(receipt(text).as_deref().and_then(receipt), receipt(text));
            let event = |text: &str| text.parse::<EventRef>().ok().map(|it| it.to_string());
            assert_eq!(event(text).as_deref().and_then(event), event(text));
        });
    }
}

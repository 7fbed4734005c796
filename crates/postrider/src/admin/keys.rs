//! Keys and tenants whose jobs are held: list, pause, release, and limits of their own.
//!
//! How it fails: [`ErrorKind::NotFound`] for a subscription that nobody has, one without lanes, or
//! a key that is not held; [`ErrorKind::Conflict`] for what cannot be done to a key whose delivery
//! failed for good. Invariants: what runs goes on; a failed delivery that is tried again goes
//! before all others of its key, and a key goes on without one only if that was asked for.

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::model::count::Count;
use crate::model::job::Retried;
use crate::model::page::{PAGE_MAX, PageAfter, check_limit};
use crate::store::{HeldLane, LaneName, Store};
use crate::{Error, ErrorKind, Invalid, Rate};

/// The lane of some jobs of a subscription: those of a tenant, of one of its keys, or all. What the
/// lanes of the subscription are not by is ignored.
#[derive(Debug, Clone, Copy, Default)]
pub struct KeyRef<'a> {
    /// The subscription or kind.
    pub subscription: &'a str,
    /// The tenant; empty when there is only one.
    pub tenant: &'a str,
    /// The key; empty where lanes are by tenant.
    pub key: &'a str,
}

/// Why a key is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Held {
    /// A person paused it.
    Paused,
    /// Its receiver fails, and is left in peace for a while.
    Failing,
    /// Its first delivery failed for good and is tried again at the longest wait.
    Blocked,
    /// Its first delivery failed for good and was discarded; a person decides.
    Parked,
}

impl Held {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Paused => "paused",
            Self::Failing => "failing",
            Self::Blocked => "blocked",
            Self::Parked => "parked",
        }
    }

    fn parse(word: &str) -> Self {
        match word {
            "paused" => Self::Paused,
            "failing" => Self::Failing,
            "blocked" => Self::Blocked,
            _ => Self::Parked,
        }
    }
}

/// A key that is held.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct HeldKey {
    /// The subscription or kind.
    pub subscription: String,
    /// The tenant.
    pub tenant: String,
    /// The key.
    pub key: String,
    /// Why, in a word.
    pub held: Held,
    /// Why, as the failed delivery or the person said.
    pub reason: Option<String>,
    /// The delivery that failed.
    pub job_id: Option<i64>,
    /// Since when.
    #[serde(with = "time::serde::rfc3339")]
    pub since: OffsetDateTime,
    /// Until when; `None` until it succeeds or somebody releases it.
    #[serde(with = "time::serde::rfc3339::option")]
    pub until: Option<OffsetDateTime>,
    /// How many jobs wait.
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

/// Where a page ends: since when its last key is held, in microseconds, and the id of the lane.
fn place(lane: &HeldLane) -> String {
    format!("{}.{}", lane.since.unix_timestamp_nanos() / 1_000, lane.id)
}

fn read_place(text: &str) -> Result<(OffsetDateTime, i64), Error> {
    let read = || {
        let (since, id) = text.split_once('.')?;
        let nanos = i128::from(since.parse::<i64>().ok()?) * 1_000;
        Some((OffsetDateTime::from_unix_timestamp_nanos(nanos).ok()?, id.parse().ok()?))
    };
    read().ok_or_else(|| Invalid::new("after", "is none that a page gave").into())
}

/// What becomes of the failed delivery of a key that is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// It is tried again, before all others of its key.
    Retry,
    /// The key goes on without it; it can still be retried later.
    Skip,
}

/// What releasing a key came to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeyReleased {
    /// Why it was held.
    pub was: Held,
    /// The failed delivery that is tried again.
    pub retried: Option<i64>,
    /// The failed delivery that was passed over.
    pub skipped: Option<i64>,
}

impl Admin {
    /// The keys that are held, of a subscription or of all, held longest first; 1,000 at most.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn held_keys(&self, subscription: Option<&str>) -> Result<Vec<HeldKey>, Error> {
        let held = self.store.held_lanes(subscription, None, PAGE_MAX).await?;
        Ok(held.into_iter().map(HeldKey::from).collect())
    }

    /// A page of them; `after` is [`PageAfter::next`] of the page before.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range, or an `after` that no page gave.
    pub async fn held_key_page(
        &self,
        subscription: Option<&str>,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<HeldKey>, Error> {
        check_limit(limit)?;
        let after = after.map(read_place).transpose()?;
        let held = self.store.held_lanes(subscription, after, limit + 1).await?;
        let PageAfter { items, next } = PageAfter::new(held, limit, place);
        Ok(PageAfter { items: items.into_iter().map(HeldKey::from).collect(), next })
    }

    /// Pauses a key: its jobs wait until it is released, a running one finishes.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such subscription or it has no lanes;
    /// [`ErrorKind::Conflict`] when its jobs wait already, for a delivery that failed for good.
    pub async fn pause_key(&self, key: KeyRef<'_>, reason: &str) -> Result<(), Error> {
        let lane = self.lane(key).await?;
        let store = self.acting_on_key("key.pause", key);
        if store.hold_lane(lane, Held::Paused.as_str(), reason, None).await? {
            return Ok(());
        }
        let held = self.store.held_lane(lane).await?;
        let was = held.as_ref().map_or("held", |held| held.was.as_str());
        let message = format!("`{}` is {was} by a delivery that failed for good", key.key);
        Err(Error::new(ErrorKind::Conflict, message).with_hint(
            "the others of the key wait already; release it first, or pause the subscription",
        ))
    }

    fn acting_on_key(&self, action: &'static str, key: KeyRef<'_>) -> Store {
        let KeyRef { subscription, tenant, key } = key;
        self.store.acting(action, format_args!("subscription/{subscription}/{tenant}/{key}"))
    }

    /// Gives a key or tenant limits of its own: how many of its jobs run at once, 1 to 1,000, and
    /// how many start within a time. Without them its subscription says.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] as [`Admin::pause_key`]; [`ErrorKind::Invalid`] out of range, and
    /// for more than one job at once of a key in order.
    pub async fn limit_key(
        &self,
        key: KeyRef<'_>,
        running_max: Option<i32>,
        rate: Option<Rate>,
    ) -> Result<(), Error> {
        let lane = self.lane(key).await?;
        let all = self.store.subscriptions().await?;
        let is_in_order = all.iter().any(|known| {
            let lanes = known.declared.policy.lanes.as_ref();
            known.id == lane.subscription_id && lanes.is_some_and(|lanes| lanes.in_order.is_some())
        });
        if is_in_order && running_max.is_some_and(|most| most > 1) {
            let message = format!("the jobs of a key of `{}` run one at a time", key.subscription);
            return Err(Error::new(ErrorKind::Invalid, message).with_field("running"));
        }
        let store = self.acting_on_key("key.limit", key);
        store.put_lane(lane, running_max, rate).await?;
        self.store.notify("changed").await
    }

    /// Lets a held key go on.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when it is not held, or there is no such subscription or it has no
    /// lanes; [`ErrorKind::Conflict`] when the delivery that failed is to be tried again and cannot
    /// be: then the key stays held.
    pub async fn release_key(
        &self,
        key: KeyRef<'_>,
        release: Release,
    ) -> Result<KeyReleased, Error> {
        let lane = self.lane(key).await?;
        let held = self.store.held_lane(lane).await?;
        let Some(held) = held else {
            return Err(Error::new(ErrorKind::NotFound, format!("`{}` is not held", key.key))
                .with_hint("see: postrider keys list"));
        };
        let failed = held.job_id;
        let store = self.acting_on_key("key.release", key);
        // Before the key is released, so that nothing goes before it.
        if let Some(job) = failed {
            match release {
                Release::Retry => try_again(&store, job).await?,
                Release::Skip if held.was == "blocked" => {
                    store.cancel_job(job, "cancelled by a person").await?;
                }
                Release::Skip => {}
            }
        }
        store.release_lane(lane, Some(&held.was)).await?;
        self.store.notify("changed").await?;
        Ok(KeyReleased {
            was: Held::parse(&held.was),
            retried: failed.filter(|_| release == Release::Retry),
            skipped: failed.filter(|_| release == Release::Skip),
        })
    }

    /// The lane that a key names.
    async fn lane<'a>(&self, key: KeyRef<'a>) -> Result<LaneName<'a>, Error> {
        let all = self.store.subscriptions().await?;
        let known = all.iter().find(|known| known.declared.name == key.subscription);
        let missing = |message| Err(Error::new(ErrorKind::NotFound, message));
        match known {
            Some(known) if known.declared.policy.lanes.is_some() => {
                Ok(LaneName { subscription_id: known.id, tenant: key.tenant, key: key.key })
            }
            Some(_) => missing(format!("the jobs of `{}` are not in lanes", key.subscription)),
            None => missing(format!("there is no subscription `{}`", key.subscription)),
        }
    }
}

/// Has the failed delivery of a key tried again.
async fn try_again(store: &Store, job: i64) -> Result<(), Error> {
    let why_not = match store.retry_job(job).await? {
        Retried::DueNow | Retried::WasDue | Retried::Revived => return Ok(()),
        Retried::Conflict(state) => format!("it is {}", state.as_str()),
        Retried::EventGone => "its event is over its retention".to_owned(),
        Retried::SubscriptionDeleted => "its subscription is deleted".to_owned(),
        Retried::NotFound => "it was purged, or is over its retention".to_owned(),
    };
    let message = format!("job {job}, which failed, cannot be tried again: {why_not}");
    Err(Error::new(ErrorKind::Conflict, message)
        .with_hint("release the key with --skip (`skip` over HTTP) to go on without it"))
}

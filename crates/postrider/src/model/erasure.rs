//! Erasures: what to erase, and what was found.

use postrider_core::Invalid;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;

/// Whose data to erase, and how. At least one of `tenant`, `subject` and `payload` is required.
#[derive(Debug, Clone, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Erasure {
    /// The tenant to search; by default, events and jobs without a tenant. On its own, it selects
    /// all of the tenant's events and jobs.
    pub tenant: Option<String>,
    /// Whether to search every tenant for the subject or payload, instead of one.
    #[serde(default)]
    pub all_tenants: bool,
    /// Selects events with this subject or key, and enqueued jobs with this key.
    #[serde(default, deserialize_with = "not_null")]
    #[cfg_attr(feature = "openapi", schema(nullable = false))]
    pub subject: Option<String>,
    /// Also selects events and enqueued jobs whose JSON contains this object.
    #[serde(default, deserialize_with = "not_null")]
    #[cfg_attr(feature = "openapi", schema(value_type = Object))]
    pub payload: Option<Box<RawValue>>,
    /// Whether to delete the events and jobs, and a whole tenant's endpoints, instead of only
    /// clearing payloads.
    #[serde(default)]
    pub delete: bool,
    /// Your name for the request, such as a ticket number. It is kept in the receipt.
    pub reference: Option<String>,
    /// The `next` value of the previous result, to continue from there.
    pub after: Option<String>,
}

/// Does not read null as a missing value, so that an unset variable cannot select a whole tenant.
fn not_null<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    input: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(input).map(Some)
}

impl Erasure {
    /// Selects all events and jobs of a tenant.
    #[must_use]
    pub fn of_tenant(tenant: &str) -> Self {
        Self { tenant: Some(tenant.to_owned()), ..Self::default() }
    }

    /// Selects a subject's events and jobs that have no tenant; set `tenant` to search one.
    #[must_use]
    pub fn of_subject(subject: &str) -> Self {
        Self { subject: Some(subject.to_owned()), ..Self::default() }
    }

    /// Parses the text of `payload`.
    ///
    /// # Errors
    /// [`Invalid`] if it is not JSON.
    pub fn parse_payload(json: &str) -> Result<Box<RawValue>, Invalid> {
        RawValue::from_string(json.to_owned())
            .map_err(|error| Invalid::new("payload", format!("is not valid JSON: {error}")))
    }
}

/// What an erasure has changed, or would change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ErasureCounts {
    /// The events that were cleared or deleted.
    pub events: i64,
    /// Those events that still awaited fan-out.
    pub skipped_events: i64,
    /// The jobs that were cleared or deleted, with their attempts.
    pub jobs: i64,
    /// The jobs that were cancelled or asked to stop.
    pub cancelled_jobs: i64,
    /// The deleted endpoints.
    pub endpoints: i64,
    /// Other rows that named the customer, such as alerts and audit entries.
    pub other_rows: i64,
}

impl ErasureCounts {
    /// Returns whether nothing was found.
    #[must_use]
    pub fn is_nothing(&self) -> bool {
        *self == Self::default()
    }
}

/// The result of an erasure or its preview so far.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Erased {
    /// The totals since the start.
    pub counts: ErasureCounts,
    /// If work remains, repeat the request with this value as `after`.
    pub next: Option<String>,
    /// The running job or the lock that blocks the remaining work, if any.
    pub waits_for: Option<String>,
    /// The id of the receipt in the audit log, once an erasure is complete.
    pub receipt: Option<i64>,
    /// Where the customer is still named although nothing is left to erase, such as
    /// `event 12: data`. Only a preview searches for these, and it stops at the first few.
    pub mentions: Vec<String>,
    /// Why a preview that has ended without finding anything may have missed the customer's data.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl Erased {
    /// Returns the result of a preview that has ended without finding anything.
    pub(crate) fn nothing() -> Self {
        Self {
            counts: ErasureCounts::default(),
            next: None,
            waits_for: None,
            receipt: None,
            mentions: Vec::new(),
            warnings: Vec::new(),
        }
    }

    /// Returns whether a preview has ended and found neither data to erase nor a mention.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.next.is_none() && self.counts.is_nothing() && self.mentions.is_empty()
    }
}

/// The state that one chunk of an erasure passes to the next.
#[derive(Debug, Default)]
pub(crate) struct Cursor {
    /// How far the erasure has come, as `sql/functions/erasure/erase.sql` describes it.
    pub(crate) position: [i64; 4],
    pub(crate) counts: ErasureCounts,
}

impl Cursor {
    /// Returns a cursor in the search for mentions, from a table's number and the last id read.
    pub(crate) fn at_mentions(table: i64, after: i64) -> Self {
        Self { position: [-1, table, after, 0], counts: ErasureCounts::default() }
    }

    pub(crate) fn is_at_mentions(&self) -> bool {
        self.position[0] == -1
    }

    /// Returns a cursor in the search of all tenants, from the position of that dry run.
    pub(crate) fn in_tenants([_, step, after, last_seq]: [i64; 4]) -> Self {
        Self { position: [-2, step, after, last_seq], counts: ErasureCounts::default() }
    }

    /// Returns the cursor of the dry run in all tenants, if the preview has come to that.
    pub(crate) fn of_tenants(&self) -> Option<Self> {
        let [phase, step, after, last_seq] = self.position;
        (phase == -2).then(|| Self { position: [0, step, after, last_seq], ..Self::default() })
    }

    pub(crate) fn parse(text: &str) -> Result<Self, Invalid> {
        let numbers: Option<Vec<i64>> = text.split('.').map(|part| part.parse().ok()).collect();
        let numbers = numbers.and_then(|numbers| <[i64; 10]>::try_from(numbers).ok());
        let [position @ .., events, skipped_events, jobs, cancelled_jobs, endpoints, other_rows] =
            numbers
                .ok_or_else(|| Invalid::new("after", "is not the `next` value of an erasure"))?;

        let counts =
            ErasureCounts { events, skipped_events, jobs, cancelled_jobs, endpoints, other_rows };
        Ok(Self { position, counts })
    }

    pub(crate) fn text(&self) -> String {
        let ErasureCounts { events, skipped_events, jobs, cancelled_jobs, endpoints, other_rows } =
            self.counts;
        let position = self.position.map(|number| number.to_string()).join(".");
        format!(
            "{position}.{events}.{skipped_events}.{jobs}.{cancelled_jobs}.{endpoints}.{other_rows}"
        )
    }
}

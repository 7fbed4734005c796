//! The trait without which no result leaves the database handle, and the types that have no text
//! of a job. `jobs.rs` and `copies.rs` implement it for those that have.

use std::collections::HashMap;
use std::slice;

use postrider::EndReason;
use postrider::admin::{
    AlertLimits, Attention, BacklogLimit, BulkDone, Cancelled, Count, DeclaredType, DueJobs,
    Erased, ErrorGroups, EventPage, EventState, FleetOverview, GroupCancelled, GroupDetail,
    GroupSummary, Holder, JobTotals, KeyReleased, KindDeclared, Left, ListedToken, Names, NearMiss,
    Overview, Page, PageAfter, PeriodicDeclared, PeriodicRun, QueueInfo, QueueStatus, Rate,
    ReceiptStatus, ReplayPreview, Requeued, Retention, RetentionSet, Retried, RetryPreview,
    Skipped, StateCount, StreamOwner, SubscriptionRate, Throughput, TimerReport, TokenInfo,
    TypeInfo, TypeSummary, Waiting, WorkerInfo,
};
use postrider::webhook::{
    Endpoint, EndpointCreated, EndpointHealth, EndpointMade, EventReceiver, Recalled, Resent,
    WhyNot,
};
use postrider::{Enqueued, Error, Uuid};
use time::OffsetDateTime;

use super::visibility::Judge;

/// A result from which the text that a caller may not read can be removed.
pub(super) trait Redact: Sized + Send {
    /// Redacts all of `items`, so that a list needs only one look at its jobs.
    fn redact(
        items: &mut [Self],
        judge: &Judge<'_>,
    ) -> impl Future<Output = Result<(), Error>> + Send;
}

/// Redacts the result of an operation, unless there is no judge because nothing is masked.
pub(super) async fn redacted<T: Redact>(
    mut found: T,
    judge: Option<Judge<'_>>,
) -> Result<T, Error> {
    if let Some(judge) = judge {
        Box::pin(T::redact(slice::from_mut(&mut found), &judge)).await?;
    }
    Ok(found)
}

/// Offers operations of the wrapped handle under their own names, and redacts their results.
macro_rules! forward {
    ($(fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty;)*) => {$(
        #[doc = concat!("Runs the library's `", stringify!($name), "`, and redacts its result.")]
        pub async fn $name(&self, $($argument: $type),*) -> Result<$result, postrider::Error> {
            let found = self.unredacted.$name($($argument),*).await?;
            $crate::redaction::redact::redacted(found, self.judge()).await
        }
    )*};
}
pub(super) use forward;

/// Offers operations whose result is plain text, and passes it on as it is. The type does not show
/// who wrote the text, so each operation needs a doc comment that says what its text is.
macro_rules! forward_plain_text {
    ($(
        $(#[doc = $text:literal])+
        fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty;
    )*) => {$(
        #[doc = concat!("Runs the library's `", stringify!($name), "`, and redacts nothing.")]
        $(#[doc = $text])+
        pub async fn $name(&self, $($argument: $type),*) -> Result<$result, postrider::Error> {
            self.unredacted.$name($($argument),*).await
        }
    )*};
}
pub(super) use forward_plain_text;

/// Implements [`Redact`] for a type that only contains a list of results.
macro_rules! holds {
    ($holder:ty $(where $item:ident)?, |$one:ident| $items:expr) => {
        impl$(<$item: Redact>)? Redact for $holder {
            async fn redact(holders: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
                for $one in holders {
                    Redact::redact($items, judge).await?;
                }
                Ok(())
            }
        }
    };
}

holds!(Option<T> where T, |option| option.as_mut_slice());
holds!(Vec<T> where T, |list| list.as_mut_slice());
holds!(Page<T> where T, |page| page.items.as_mut_slice());
holds!(PageAfter<T> where T, |page| page.items.as_mut_slice());
holds!(EventPage, |page| page.items.as_mut_slice());
holds!(ErrorGroups, |groups| groups.items.as_mut_slice());
holds!(Attention, |attention| attention.items.as_mut_slice());

/// Declares that types have neither a payload nor any text that a handler, a sink, a filter or a
/// receiver has written. Never list `String`, or a collection of strings: every operation that
/// returns text would then pass without a decision.
macro_rules! has_no_job_text {
    ($($type:ty),* $(,)?) => {$(
        impl Redact for $type {
            fn redact(
                _: &mut [Self],
                _: &Judge<'_>,
            ) -> impl Future<Output = Result<(), Error>> + Send {
                std::future::ready(Ok(()))
            }
        }
    )*};
}

// Names, ids, times and counts.
has_no_job_text! {
    (), bool, i32, Uuid, OffsetDateTime, (EventState, Count), (Vec<i64>, Vec<i64>), GroupDetail,
    i64, DueJobs, HashMap<i64, EndReason>, HashMap<EndReason, i64>,
    GroupSummary, JobTotals, Left, Names, QueueInfo, QueueStatus, Rate, ReplayPreview, StateCount,
    SubscriptionRate, Throughput,
}
// Settings, and the state of processes.
has_no_job_text! {
    AlertLimits, BacklogLimit, FleetOverview, Holder, ListedToken, Overview, Retention, TokenInfo,
    StreamOwner, TimerReport, TypeInfo, TypeSummary, WorkerInfo,
}
// The outcomes of changes.
has_no_job_text! {
    BulkDone, Cancelled, DeclaredType, Enqueued, Erased, KeyReleased, KindDeclared,
    PeriodicDeclared, PeriodicRun, Recalled, ReceiptStatus, Requeued, Resent, RetentionSet, Retried,
    Skipped, GroupCancelled,
}
// Postrider writes these sentences itself. An endpoint's last error has a receiver's status, but
// nothing else of its response.
has_no_job_text! {
    Endpoint, EndpointCreated, EndpointHealth, EndpointMade, EventReceiver, HashMap<i64, Waiting>,
    NearMiss, RetryPreview, WhyNot,
}

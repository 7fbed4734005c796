//! A memory budget shared by all pull responses.
//!
//! While the budget is exhausted, no events are fetched and clients must retry. Invariant: a
//! response releases its share once its last byte is written or its connection closes.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::http::header::{CONTENT_TYPE, HeaderValue};
use axum::response::Response;
use serde::Serialize;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The total size of responses in flight, in KiB.
const KIB_MAX: usize = 128 * 1024;
/// The free budget required before fetching events for another response, in KiB.
const KIB_PER_RESPONSE: usize = 8 * 1024;

/// The remaining budget.
#[derive(Debug, Clone)]
pub(crate) struct ResponseBudget(Arc<Semaphore>);

/// A response body that keeps its share of the budget until it is dropped.
struct BudgetedBody {
    json: Vec<u8>,
    _permit: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for BudgetedBody {
    fn as_ref(&self) -> &[u8] {
        &self.json
    }
}

impl Default for ResponseBudget {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(KIB_MAX)))
    }
}

impl ResponseBudget {
    /// Returns whether the budget allows another response.
    pub(crate) fn has_capacity(&self) -> bool {
        self.0.available_permits() >= KIB_PER_RESPONSE
    }

    /// Builds a JSON response, waiting if concurrent requests used up the budget first.
    pub(crate) async fn respond<T: Serialize>(&self, value: &T) -> Response {
        // Strings, numbers and already parsed JSON always serialize.
        let json = serde_json::to_vec(value).unwrap_or_default();

        // A response larger than the whole budget takes all of it.
        let kib = u32::try_from((json.len() / 1024 + 1).min(KIB_MAX)).unwrap_or(u32::MAX);
        let budget = Arc::clone(&self.0).acquire_many_owned(kib).await;
        let budget = budget.expect("the semaphore is never closed");

        let mut response =
            Response::new(Body::from(Bytes::from_owner(BudgetedBody { json, _permit: budget })));
        let json = HeaderValue::from_static("application/json");
        response.headers_mut().insert(CONTENT_TYPE, json);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_response_holds_its_budget_until_it_is_dropped() {
        let budget = ResponseBudget(Arc::new(Semaphore::new(KIB_PER_RESPONSE + 100)));
        let large = "x".repeat(200 * 1024);
        let first = budget.respond(&large).await;
        assert!(!budget.has_capacity());
        let second = budget.respond(&"a small one has room").await;
        drop(first);
        assert!(budget.has_capacity());
        drop(second);
        assert_eq!(budget.0.available_permits(), KIB_PER_RESPONSE + 100);
    }
}

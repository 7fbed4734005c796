//! The world outside the database: what is broken there, what work has reached it, and what should.
//!
//! Each piece of work has a label such as `mail:1`, which begins with the name of its recipient.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use postrider::HandlerError;
use serde_json::Value;

/// How often a piece of work may have been done in the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Once,
    AtMostOnce,
    Never,
}

#[derive(Default)]
struct State {
    /// The recipients and labels whose work fails.
    broken: BTreeSet<String>,
    done: Vec<String>,
    fates: BTreeMap<String, Fate>,
    /// The recipients whose work must be done in the order of its labels.
    ordered: BTreeSet<String>,
}

#[derive(Clone, Default)]
pub(super) struct Outside(Arc<Mutex<State>>);

fn recipient_of(label: &str) -> &str {
    label.split(':').next().unwrap()
}

impl Outside {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    /// Makes the work of a recipient, or with one label, fail.
    pub(super) fn fail(&self, name: &str) {
        self.state().broken.insert(name.to_owned());
    }

    pub(super) fn mend(&self, recipient: &str) {
        self.state().broken.retain(|name| recipient_of(name) != recipient);
    }

    pub(super) fn expect(&self, label: &str, fate: Fate) {
        self.state().fates.insert(label.to_owned(), fate);
    }

    /// Allows a piece of work any number of times, because the operator sends it again.
    pub(super) fn forget(&self, label: &str) {
        self.state().fates.remove(label);
    }

    /// Notes that the operator has chosen to lose a recipient's unfinished work.
    pub(super) fn give_up(&self, recipient: &str) {
        for (label, fate) in &mut self.state().fates {
            if recipient_of(label) == recipient && *fate == Fate::Once {
                *fate = Fate::AtMostOnce;
            }
        }
    }

    pub(super) fn expect_order(&self, recipient: &str) {
        self.state().ordered.insert(recipient.to_owned());
    }

    pub(super) fn work(&self, label: &str) -> Result<(), HandlerError> {
        let mut state = self.state();
        if state.broken.contains(label) || state.broken.contains(recipient_of(label)) {
            return Err(HandlerError::retry("the service is down"));
        }

        state.done.push(label.to_owned());
        Ok(())
    }

    /// Starts a receiver of webhooks whose payloads are labels, and returns its URL. While it is
    /// broken, it answers with the status in the path.
    pub(super) async fn receiver(&self) -> String {
        let outside = self.clone();
        let answer = async move |uri: axum::http::Uri, Json(body): Json<Value>| match outside
            .work(body["data"].as_str().unwrap_or("test"))
        {
            Ok(()) => StatusCode::OK,
            Err(_) => uri.path()[1..].parse().unwrap(),
        };

        let router = Router::new().route("/{status}", post(answer));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await });
        url
    }

    /// Asserts that all work has met its fate, in order where that was promised.
    pub(super) fn verify(&self) {
        let State { done, fates, ordered, .. } = &*self.state();

        for (label, fate) in fates {
            let times = done.iter().filter(|one| *one == label).count();
            let is_right = match fate {
                Fate::Once => times == 1,
                Fate::AtMostOnce => times <= 1,
                Fate::Never => times == 0,
            };
            assert!(is_right, "{label} was done {times} times, and not {fate:?}: {done:?}");
        }

        for recipient in ordered {
            let own = done.iter().filter(|label| recipient_of(label) == recipient);
            assert!(own.is_sorted(), "{recipient} is out of order: {done:?}");
        }
    }
}

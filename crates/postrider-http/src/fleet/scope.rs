//! The database that a request names, with `/db/NAME` or in an id.
//!
//! The name is taken out of the path before routing, so every route exists for every database.
//! Invariant: a name needs no escaping in HTML, a header or a path.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::http::{Extensions, StatusCode};
use postrider::Fleet;
use postrider::admin::{EventRef, Incoming};
use postrider::webhook::Webhooks;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep, timeout_at};

use super::{Databases, Turn, lock};
use crate::{Problem, RedactedAdmin};

/// The routes that exist once, and always work on the main database.
const SHARED: [&str; 9] =
    ["assets", "db", "fleet", "health", "me", "people", "sign-in", "sign-out", "tokens"];
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The database of one request, and its turn there. The turn ends with the last clone.
#[derive(Clone)]
pub(crate) struct Scope {
    databases: Databases,
    name: String,
    /// Another database that the path names too.
    other: Option<String>,
    turn: Arc<Mutex<Option<Turn>>>,
}

impl Scope {
    pub(crate) fn new(databases: &Databases, name: &str) -> Self {
        let databases = databases.clone();
        let name = name.to_owned();
        Self { databases, name, other: None, turn: Arc::default() }
    }

    /// Returns the scope of a request whose path names these databases, if it names any.
    pub(crate) fn of_path(databases: &Databases, names: &[String]) -> Option<Self> {
        let name = names.first()?;
        let other = names.iter().find(|other| *other != name).cloned();
        Some(Self { other, ..Self::new(databases, name) })
    }

    /// Returns the listed database that a request names.
    pub(crate) fn listed_in(request: &Extensions) -> Option<String> {
        request.get::<Self>()?.listed().map(str::to_owned)
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name, unless it is the main database's.
    pub(crate) fn listed(&self) -> Option<&str> {
        Some(self.name()).filter(|name| *name != Fleet::MAIN)
    }

    /// Takes a turn, and returns the database's handle, which is redacted like `main`.
    pub(crate) async fn enter(&self, main: &RedactedAdmin) -> Result<RedactedAdmin, Problem> {
        if let Some(other) = &self.other {
            let detail = format!("path: names both `{}` and `{other}`", self.name);
            return Err(Problem::invalid("path", detail).hint("name only one database"));
        }

        let Some(name) = self.listed() else { return Ok(main.clone()) };
        lock(&self.turn).take();
        let (admin, turn) = Box::pin(self.databases.enter(name)).await?;
        *lock(&self.turn) = Some(turn);
        Ok(main.with(admin))
    }

    /// Returns the database's receiver of webhooks, and a turn in which to use it.
    pub(crate) async fn incoming(
        &self,
        webhooks: &Webhooks,
    ) -> Result<(Arc<Incoming>, impl Send + use<>), Problem> {
        let (admin, turn) = Box::pin(self.databases.enter(&self.name)).await?;
        let incoming = turn.member.incoming.get_or_init(|| Incoming::new(&admin, webhooks).into());
        Ok((Arc::clone(incoming), turn))
    }

    /// Waits until a listed database is recording no other large webhook. In the main database,
    /// this returns `None` at once.
    pub(crate) async fn large_body_turn(&self) -> Option<OwnedSemaphorePermit> {
        let turns = Arc::clone(&self.databases.member(self.listed()?).ok()?.large_body_turns);
        turns.acquire_owned().await.ok()
    }

    /// Gives up the turn until the next poll. Returns `false`, without a turn, if `until` comes
    /// first.
    pub(crate) async fn pause(&self, until: Instant) -> Result<bool, Problem> {
        let member = lock(&self.turn).take().map(|turn| Arc::clone(&turn.member));
        let Some(member) = member.filter(|_| Instant::now() < until) else { return Ok(false) };
        let _waiter = self.databases.0.waiters.try_acquire().map_err(|_| too_many_waiters())?;

        let next = async {
            sleep(POLL_INTERVAL).await;
            member.pace_poll().await;
            Turn::take(&member).await
        };

        let Ok(turn) = timeout_at(until, next).await else { return Ok(false) };
        *lock(&self.turn) = Some(turn?);
        Ok(true)
    }

    /// Awaits the client or another database. Gives up the turn meanwhile, so that the wait delays
    /// no other request.
    pub(crate) async fn aside<T>(&self, wait: impl Future<Output = T>) -> Result<T, Problem> {
        let member = lock(&self.turn).take().map(|turn| Arc::clone(&turn.member));
        let result = wait.await;
        if let Some(member) = member {
            let turn = Turn::take(&member).await?;
            *lock(&self.turn) = Some(turn);
        }
        Ok(result)
    }

    /// Returns the permit that a request needs to keep its turn during a long wait.
    pub(crate) fn keep_turn(&self) -> Result<OwnedSemaphorePermit, Problem> {
        let permits = Arc::clone(&self.databases.member(&self.name)?.server.long_turns);
        permits.try_acquire_owned().map_err(|_| too_many_waiters())
    }
}

fn too_many_waiters() -> Problem {
    let detail = "too many requests are already waiting on the fleet's databases";
    Problem::new(StatusCode::TOO_MANY_REQUESTS, "busy", detail)
        .hint("do not wait, or spread the requests over more servers")
        .retry_after(1)
}

/// Splits `acme:42` into its database and its id. Any other text names no database.
#[must_use]
pub fn split_id(text: &str) -> (Option<&str>, &str) {
    match text.split_once(':') {
        Some((name, id)) if is_name(name) && id.parse::<EventRef>().is_ok() => (Some(name), id),
        _ => (None, text),
    }
}

/// Whether `text` can be the name of a database.
pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
        && text.len() < 64
}

/// Whether `text` begins with the path of a route that exists once for the whole fleet.
pub(crate) fn is_shared(text: &str) -> bool {
    SHARED.contains(&resource(text))
}

/// Returns the first segment of a path of the panel or the API.
pub(crate) fn resource(text: &str) -> &str {
    let rest = text.strip_prefix("/v1/").or(text.strip_prefix('/')).unwrap_or_default();
    rest.split(['/', '?', '#', '"']).next().unwrap_or_default()
}

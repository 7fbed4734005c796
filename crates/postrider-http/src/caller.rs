//! Who calls, and whether they may: the extractor that every handler names.
//!
//! How it fails: 401 for nobody or a token that is not in force, 403 for a role that is not enough,
//! 429 for whoever guesses. Invariants: without any token the server answers this machine alone;
//! `As<Viewer>` can only read; what any other role changes is noted in the audit log; whoever waits
//! for an answer is told nothing of what happened after its token was revoked.

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use axum::extract::{FromRequestParts, OriginalUri};
use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, FORWARDED, HOST};
use axum::http::request::Parts;
use postrider::Uuid;
use postrider::admin::{Admin, Holder, RequestKey, Role, TOKEN_LOCAL, Via};
use postrider::webhook::Endpoints;

use super::keys::Purpose;
use super::{Given, PortalLink, Problem, Sight, Web, cookie};

/// Who is let in without a token, while there is none.
const LOCAL: &str = "local";

/// How often it is asked whether somebody who waits may still come in.
pub(crate) const ASK_AGAIN_EVERY: Duration = Duration::from_secs(5);

/// The address that a connection comes from.
#[derive(Debug, Clone, Copy)]
pub(super) struct Peer(pub(super) SocketAddr);

/// A role that a handler demands.
pub trait Demand: Send + Sync + 'static {
    /// The role.
    const ROLE: Role;
}

/// May see everything, and change nothing.
pub struct Viewer;
/// May do everything.
pub struct Administrator;
/// May decide about events, jobs and subscriptions.
pub struct Operator;

/// May record events and enqueue jobs.
pub(crate) struct Producer;
/// May pull events and say what became of them.
pub(crate) struct Consumer;

impl Demand for Consumer {
    const ROLE: Role = Role::Consumer;
}
impl Demand for Producer {
    const ROLE: Role = Role::Producer;
}
impl Demand for Viewer {
    const ROLE: Role = Role::Viewer;
}
impl Demand for Administrator {
    const ROLE: Role = Role::Admin;
}
impl Demand for Operator {
    const ROLE: Role = Role::Operator;
}

/// The caller, who has at least the role `R`, and the way to the database that the role opens.
pub struct As<R: Demand> {
    admin: Admin,
    web: Web,
    name: String,
    role: Role,
    pass: Pass,
    form_proof: String,
    demand: PhantomData<R>,
}

/// What lets a caller in.
#[derive(Debug, Clone, Copy)]
enum Pass {
    /// The token of this id, known by this hash.
    Token(i32, [u8; 32]),
    /// A session that was opened with the token of this id, known by this hash.
    Session(i32, [u8; 32]),
    /// That it sits at this machine, and there is no token yet.
    Here,
}

impl Pass {
    fn token_id(self) -> Option<i32> {
        match self {
            Self::Token(id, _) | Self::Session(id, _) => Some(id),
            Self::Here => None,
        }
    }

    /// Refuses a pass that is over.
    async fn check(self, web: &Web) -> Result<(), Problem> {
        let (is_good, detail) = match self {
            Self::Token(_, hash) => {
                (web.admin().holder_of_token(&hash).await?.is_some(), "the token is over by now")
            }
            Self::Session(_, hash) => (
                web.admin().holder_of_session(&hash).await?.is_some(),
                "the session is over by now",
            ),
            Self::Here => (web.is_open().await?, "a token is needed by now"),
        };
        if is_good { Ok(()) } else { Err(Problem::unauthorized(detail)) }
    }
}

impl<R: Demand> As<R> {
    /// The administration: for reading alone when `R` is [`Viewer`], with an audit log for
    /// whoever decides about the work of others.
    pub fn admin(&self) -> &Admin {
        &self.admin
    }

    /// The endpoints of all tenants, and their deliveries.
    pub fn endpoints(&self) -> Endpoints {
        self.admin.endpoints(self.web.webhooks())
    }

    /// A link to the portal of a tenant, which shows payloads as they are.
    pub(crate) async fn portal_link(
        &self,
        tenant: &str,
        lifetime: Duration,
    ) -> Result<PortalLink, Problem> {
        if !self.sight().is_whole() {
            let detail = "a portal shows whole payloads, parts of which are for admins alone here";
            return Err(Problem::forbidden(detail).hint("ask an admin for the link"));
        }
        let settings = self.web.settings();
        let address = settings.portal.address.as_str();
        PortalLink::new(&self.admin, self.web.keys(), address, tenant, lifetime).await
    }

    /// The key of a request that makes `what`, if it may be repeated. What an earlier token of the
    /// same name made under it is nothing to this one.
    pub(crate) async fn request_key(
        &self,
        given: &Given,
        what: &str,
    ) -> Result<Option<RequestKey>, Problem> {
        let key = given.key(self.web.keys(), &self.name, what);
        if let (Some(key), Some(token_id)) = (&key, self.pass.token_id()) {
            self.web.admin().free_key(key, token_id).await?;
        }
        Ok(key)
    }

    /// The ids of the events of a request that may be repeated; none of any other.
    pub(crate) async fn event_ids(
        &self,
        given: &Given,
        events: usize,
    ) -> Result<Vec<Uuid>, Problem> {
        let by_name = given.event_ids(self.web.keys(), &self.name, events);
        let Some(token_id) = self.pass.token_id().filter(|_| !by_name.is_empty()) else {
            return Ok(by_name);
        };
        // No name has a line end.
        let caller = format!("{}\n{token_id}", self.name);
        let by_token = given.event_ids(self.web.keys(), &caller, events);
        Ok(self.web.admin().event_ids(by_name, by_token, token_id).await?)
    }

    /// Refuses to go on for somebody whose token was revoked or has expired since the request came.
    pub(crate) async fn check_again(&self) -> Result<(), Problem> {
        self.pass.check(&self.web).await
    }

    /// Waits for something as long as the caller may come in. What happens afterwards is not told.
    pub(crate) async fn wait<T>(&self, what: impl Future<Output = T>) -> Result<T, Problem> {
        let refused = async {
            loop {
                tokio::time::sleep(ASK_AGAIN_EVERY).await;
                if let Err(problem) = self.check_again().await {
                    return problem;
                }
            }
        };
        tokio::select! {
            found = what => self.check_again().await.map(|()| found),
            problem = refused => Err(problem),
        }
    }

    /// What the caller may see of payloads.
    pub fn sight(&self) -> Sight {
        Sight::of(self.role, self.web.settings())
    }

    /// Refuses to look for a part of an error for somebody who may not see all errors: the count of
    /// jobs would tell what is in them. Operators may, since they also decide where events go.
    pub fn check_search(&self, error: Option<&str>) -> Result<(), Problem> {
        let tells = error.is_some_and(|error| !error.trim().is_empty()) && !self.sight().is_whole();
        if tells { self.check(Role::Operator) } else { Ok(()) }
    }

    /// The name of the caller's token.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Whether the caller has a token, as everybody has once there is one.
    pub fn has_token(&self) -> bool {
        self.pass.token_id().is_some()
    }

    /// What the caller's token allows.
    pub(crate) fn role(&self) -> Role {
        self.role
    }

    /// Whether the caller may also do what `role` may: for pages that show only what works.
    pub fn may(&self, role: Role) -> bool {
        self.role.includes(role)
    }

    /// Refuses what only `role` may, where that depends on what is asked for.
    pub(crate) fn check(&self, role: Role) -> Result<(), Problem> {
        check(&self.name, self.role, role)
    }

    /// What each form of the panel must carry in its field `csrf`.
    pub fn form_proof(&self) -> &str {
        &self.form_proof
    }
}

impl<R: Demand> FromRequestParts<Web> for As<R> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        let caller = identify(parts, web).await?;
        check(&caller.name, caller.role, R::ROLE)?;
        let admin = match R::ROLE {
            Role::Viewer => web.admin().read_only(),
            // What they do is on record already, as events and jobs.
            Role::Producer | Role::Consumer => web.admin().clone(),
            _ => {
                let has_token = caller.pass.token_id().is_some();
                let name = caller.name.as_str();
                web.admin().on_behalf_of(if has_token { actor(name) } else { name }, caller.via)
            }
        };
        let form_proof = web.csrf_token(parts);
        let Caller { name, role, pass, .. } = caller;
        let web = web.clone();
        Ok(Self { admin, web, name, role, pass, form_proof, demand: PhantomData })
    }
}

fn check(name: &str, role: Role, needed: Role) -> Result<(), Problem> {
    if role.includes(needed) {
        return Ok(());
    }
    Err(Problem::forbidden(format!("`{name}` is a {role}; this needs the role {needed}")))
}

struct Caller {
    name: String,
    role: Role,
    via: Via,
    pass: Pass,
}

impl Caller {
    fn of(holder: Holder, via: Via, pass: impl FnOnce(i32) -> Pass) -> Self {
        Self { name: holder.name, role: holder.role, via, pass: pass(holder.token_id) }
    }
}

/// What the audit log calls the holder of a token of this name.
pub(super) fn actor(name: &str) -> &str {
    if name == LOCAL { TOKEN_LOCAL } else { name }
}

/// Finds out who calls.
async fn identify(parts: &Parts, web: &Web) -> Result<Caller, Problem> {
    // A nested router sees its own part of the path alone.
    let uri = parts.extensions.get::<OriginalUri>().map_or(&parts.uri, |original| &original.0);
    let is_api = uri.path().starts_with("/v1/");
    let via = if is_api { Via::Api } else { Via::Panel };
    if let Some(given) = parts.headers.get(AUTHORIZATION) {
        let token = given.to_str().ok().and_then(|text| text.split_once(' '));
        let token = token.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let token = token.map_or("", |(_, token)| token.trim());
        let hash = web.token_hash(token);
        let holder = holder_of(token, parts, web).await?;
        return Ok(Caller::of(holder, via, |id| Pass::Token(id, hash)));
    }
    // A cookie comes with every request of a browser, whoever caused it: the API does not take it.
    if let Some(session) = cookie::session(parts).filter(|_| !is_api) {
        let hash = web.keys().hash(Purpose::Session, session);
        if let Some(holder) = web.admin().holder_of_session(&hash).await? {
            return Ok(Caller::of(holder, via, |id| Pass::Session(id, hash)));
        }
    }
    if web.is_open().await? {
        check_local(parts)?;
        return Ok(Caller { name: LOCAL.to_owned(), role: Role::Admin, via, pass: Pass::Here });
    }
    Err(Problem::unauthorized("a token is needed")
        .hint("make one with `postrider tokens create`, and send it as `Authorization: Bearer …`"))
}

/// Whose token this is. Whoever guesses is made to wait, and not those with a good one that come
/// from the same address, as behind a proxy all do.
pub(super) async fn holder_of(token: &str, parts: &Parts, web: &Web) -> Result<Holder, Problem> {
    let (hash, throttle) = (web.keys().hash(Purpose::Token, token), web.throttle());
    let (address, now) = (peer(parts).ip(), Instant::now());
    let wait = throttle.wait(address, now);
    // Kept until the look-up is over.
    let _turn = match wait {
        Some(_) if !throttle.knows(&hash) => {
            let detail = "too many tokens from this address were wrong, and another is looked up";
            Some(throttle.turn().ok_or_else(|| too_many_failures(detail, 1))?)
        }
        _ => None,
    };
    let holder = web.admin().holder_of_token(&hash).await?;
    throttle.learn(hash, holder.is_some());
    match (holder, wait) {
        (Some(holder), _) => Ok(holder),
        (None, Some(wait)) => {
            let detail = "the token is wrong, as too many were that came from this address";
            Err(too_many_failures(detail, wait.as_secs().max(1)))
        }
        (None, None) => {
            throttle.failed(address, now);
            Err(Problem::unauthorized("the token is wrong, expired or revoked"))
        }
    }
}

fn too_many_failures(detail: &str, wait_s: u64) -> Problem {
    let status = StatusCode::TOO_MANY_REQUESTS;
    Problem::new(status, "too_many_failures", detail).retry_after(wait_s)
}

fn peer(parts: &Parts) -> SocketAddr {
    let unknown = SocketAddr::from(([0, 0, 0, 0], 0));
    parts.extensions.get::<Peer>().map_or(unknown, |peer| peer.0)
}

/// Lets in whoever sits at this machine, and no web page that only pretends to: another site can
/// point its own name to 127.0.0.1, and a proxy on this machine speaks for anybody.
fn check_local(parts: &Parts) -> Result<(), Problem> {
    let host = parts.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let forwarded = parts.headers.contains_key(FORWARDED)
        || parts.headers.keys().any(|name| name.as_str().starts_with("x-forwarded-"));
    if peer(parts).ip().to_canonical().is_loopback() && names_this_machine(host) && !forwarded {
        return Ok(());
    }
    Err(Problem::forbidden("no token was made yet, so only this machine itself is answered")
        .hint("make one with `postrider tokens create`; from then on every caller needs one"))
}

/// Whether a `Host` header names the loopback device, by address or as `localhost`.
pub(super) fn names_this_machine(host: &str) -> bool {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|digit| digit.is_ascii_digit()) => name,
        _ => host,
    };
    let address = name.trim_start_matches('[').trim_end_matches(']');
    name.eq_ignore_ascii_case("localhost")
        || address.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// The session that a form belongs to: that of the cookie, or that of this machine.
pub(super) fn form_session(request: &Parts) -> &str {
    cookie::session(request).unwrap_or(LOCAL)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_the_loopback_device_are_local() {
        for host in ["localhost", "LOCALHOST:1", "127.0.0.1:80", "127.9.9.9", "[::1]:80", "[::1]"] {
            assert!(names_this_machine(host), "{host}");
        }
        for host in ["", "example.com", "localhost.example.com:80", "10.0.0.1", "127.0.0.1.nip.io"]
        {
            assert!(!names_this_machine(host), "{host}");
        }
    }
}

//! Authentication and authorization: the extractor that every handler takes.
//!
//! Returns 401 for a missing or invalid token, 403 for an insufficient role, and 429 after too many
//! invalid tokens. Invariants: until a token or an identity provider exists, only localhost is
//! served; `As<Viewer>` is read-only; changes by operators and admins are audited; a waiting caller
//! learns nothing that happened after its token was revoked.

mod fleet;
mod search;

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use axum::extract::{FromRequestParts, OriginalUri};
use axum::http::StatusCode;
use axum::http::header::{AUTHORIZATION, FORWARDED, HOST};
use axum::http::request::Parts;
use postrider::admin::{Attention, Holder, RequestKey, Role, Sources, Via};
use postrider::{Fleet, SinkKind, Uuid};

use super::fleet::{Scope, is_shared};
use super::hashing::Purpose;
use super::identity::{Identity, LOCAL, Voucher, actor};
use super::peer::{Peer, is_loopback_host};
use super::tenant::Limited;
use super::{Idempotency, Problem, RedactedAdmin, RedactedEndpoints, Web, cookie};

/// How often the credential of a waiting caller is checked again.
pub(crate) const RECHECK_INTERVAL: Duration = Duration::from_secs(5);

/// A role that a handler requires.
pub trait RequiredRole: Send + Sync + 'static {
    /// The role.
    const ROLE: Role;
}

/// May see everything, and change nothing.
pub struct Viewer;
/// May do everything.
pub struct Administrator;
/// May manage events, jobs and subscriptions.
pub struct Operator;

/// May record events and enqueue jobs.
pub(crate) struct Producer;
/// May pull events and report their outcomes.
pub(crate) struct Consumer;

impl RequiredRole for Consumer {
    const ROLE: Role = Role::Consumer;
}
impl RequiredRole for Producer {
    const ROLE: Role = Role::Producer;
}
impl RequiredRole for Viewer {
    const ROLE: Role = Role::Viewer;
}
impl RequiredRole for Administrator {
    const ROLE: Role = Role::Admin;
}
impl RequiredRole for Operator {
    const ROLE: Role = Role::Operator;
}

/// A caller with at least the role `R`, and the database access that the role grants.
pub struct As<R: RequiredRole> {
    admin: RedactedAdmin,
    web: Web,
    name: String,
    role: Role,
    credential: Credential,
    form_proof: String,
    via: Via,
    /// The database of a fleet that the request names.
    scope: Option<Scope>,
    /// The tenant that the request is limited to.
    tenant: Option<String>,
    required: PhantomData<R>,
}

/// The role of an authenticated caller, which decides what is redacted. Only this module can make
/// one, so no handler can choose what it is shown.
pub(crate) struct Clearance(Role);

impl Clearance {
    pub(crate) fn role(&self) -> Role {
        self.0
    }
}

/// Returns the main database's handle, redacted for a role.
fn main_admin(web: &Web, role: Role) -> RedactedAdmin {
    web.admin().seen_with(Clearance(role), &web.settings().redaction)
}

/// How a caller was authenticated.
#[derive(Debug, Clone, Copy)]
enum Credential {
    /// A token's id and hash.
    Token(i32, [u8; 32]),
    /// The id of the token used to sign in, and the session's hash.
    Session(i32, [u8; 32]),
    /// A request from localhost while no token exists, or from a [`crate::Delegate`].
    Local,
    /// The login of the application in whose router the routes are mounted. It holds for the whole
    /// request, unless the application shuts down.
    Application,
}

impl Credential {
    fn token_id(self) -> Option<i32> {
        match self {
            Self::Token(id, _) | Self::Session(id, _) => Some(id),
            Self::Local | Self::Application => None,
        }
    }

    /// Rejects a credential that is no longer valid.
    async fn check(self, web: &Web) -> Result<(), Problem> {
        let (is_valid, detail) = match self {
            Self::Token(_, hash) => (
                web.admin().holder_of_token(&hash).await?.is_some(),
                "the token is no longer valid",
            ),
            Self::Session(_, hash) => (
                web.admin().holder_of_session(&hash).await?.is_some(),
                "the session is no longer valid",
            ),
            Self::Local => (web.is_open().await?, "a token is now required"),
            Self::Application if *web.stopping().borrow() => return Err(shutting_down()),
            Self::Application => return Ok(()),
        };
        if is_valid { Ok(()) } else { Err(Problem::unauthorized(detail)) }
    }
}

fn shutting_down() -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", "the server is shutting down")
        .retry_after(1)
}

impl<R: RequiredRole> As<R> {
    /// Returns the admin handle: redacted for the caller, read-only when `R` is [`Viewer`], and
    /// audited for operators and admins.
    pub fn redacted(&self) -> &RedactedAdmin {
        &self.admin
    }

    /// Returns the current concerns, and keeps their number for [`As::concern_count`].
    ///
    /// # Errors
    /// Any database error.
    pub async fn attention(&self) -> Result<Attention, Problem> {
        let attention = self.admin.attention().await?;
        self.web
            .concern_count()
            .set(self.database().unwrap_or(Fleet::MAIN), Some(attention.items.len()));
        Ok(attention)
    }

    /// Returns the number of concerns that [`As::attention`] last found. Counts again after ten
    /// seconds, or after an operator's change.
    ///
    /// # Errors
    /// Any database error.
    pub async fn concern_count(&self) -> Result<usize, Problem> {
        match self.web.concern_count().get(self.database().unwrap_or(Fleet::MAIN)) {
            Some(count) => Ok(count),
            None => Ok(Box::pin(self.attention()).await?.items.len()),
        }
    }

    /// Returns a handle to the endpoints and deliveries, redacted for the caller. They are those of
    /// all tenants, unless a request of the API names one.
    pub fn redacted_endpoints(&self) -> RedactedEndpoints {
        let endpoints = self.admin.endpoints(self.web.webhooks());
        match &self.tenant {
            Some(tenant) => endpoints.of_tenant(tenant),
            None => endpoints,
        }
    }

    /// Returns the tenant that the request is limited to.
    pub(crate) fn tenant(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// Returns a handle to the sources of incoming webhooks.
    pub fn sources(&self) -> Sources {
        self.admin.sources(self.web.webhooks())
    }

    /// Returns the request's idempotency key for `operation`, if it has one. Keys used by an
    /// earlier token with the same name do not count.
    pub(crate) async fn request_key(
        &self,
        idempotency: &Idempotency,
        operation: &str,
    ) -> Result<Option<RequestKey>, Problem> {
        if let Some(owner) = self.listed_key_owner() {
            return Ok(idempotency.key(self.web.keys(), &owner, operation));
        }

        let key = idempotency.key(self.web.keys(), &self.name, operation);
        if let (Some(key), Some(token_id)) = (&key, self.credential.token_id()) {
            self.web.admin().free_key(key, token_id).await?;
        }
        Ok(key)
    }

    /// Derives event ids from the request's idempotency key. Returns no ids without a key.
    pub(crate) async fn event_ids(
        &self,
        idempotency: &Idempotency,
        events: usize,
    ) -> Result<Vec<Uuid>, Problem> {
        if let Some(owner) = self.listed_key_owner() {
            return Ok(idempotency.event_ids(self.web.keys(), &owner, events));
        }

        let by_name = idempotency.event_ids(self.web.keys(), &self.name, events);
        let Some(token_id) = self.credential.token_id().filter(|_| !by_name.is_empty()) else {
            return Ok(by_name);
        };

        let caller = crate::idempotency::owner(&self.name, token_id, None);
        let by_token = idempotency.event_ids(self.web.keys(), &caller, events);
        Ok(self.web.admin().event_ids(by_name, by_token, token_id).await?)
    }

    /// Returns a test for whether the caller may stand in for the handler with a given name.
    pub(crate) async fn may_handle(&self) -> Result<impl Fn(&str) -> bool + use<R>, Problem> {
        let is_operator = self.may(Role::Operator);
        let mut named = Vec::new();
        if let Some(id) = self.credential.token_id().filter(|_| !is_operator) {
            named.extend(self.web.admin().token_handles(&[id]).await?.into_values().flatten());
        }
        Ok(move |name: &str| is_operator || named.iter().any(|named| named == name))
    }

    /// Fails if the caller's token was revoked or has expired since the request began.
    pub(crate) async fn check_again(&self) -> Result<(), Problem> {
        self.credential.check(&self.web).await
    }

    /// Awaits `operation` while the caller's credential stays valid, and withholds a later result.
    pub(crate) async fn wait<T>(&self, operation: impl Future<Output = T>) -> Result<T, Problem> {
        let refused = async {
            loop {
                tokio::time::sleep(RECHECK_INTERVAL).await;
                if let Err(problem) = self.check_again().await {
                    return problem;
                }
            }
        };
        tokio::select! {
            found = operation => self.check_again().await.map(|()| found),
            problem = refused => Err(problem),
        }
    }

    /// Returns the name of the caller's token.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether the caller has a token, which is always true once any token exists.
    pub fn has_token(&self) -> bool {
        self.credential.token_id().is_some()
    }

    /// Returns whether an application's own login let the caller in.
    #[doc(hidden)]
    pub fn is_from_application(&self) -> bool {
        matches!(self.credential, Credential::Application)
    }

    /// Returns the caller's role.
    pub(crate) fn role(&self) -> Role {
        self.role
    }

    /// Returns whether the caller's role includes `role`, so that pages can hide forbidden actions.
    pub fn may(&self, role: Role) -> bool {
        self.role.includes(role)
    }

    /// Requires `role`, for handlers whose required role depends on the request.
    pub(crate) fn check(&self, role: Role) -> Result<(), Problem> {
        check(&self.name, self.role, role)
    }

    /// Checks that the caller may subscribe a sink. Brokers use credentials and functions run with
    /// the engine's privileges, so both require an admin.
    pub fn check_sink(&self, sink: SinkKind) -> Result<(), Problem> {
        let is_plain = matches!(sink, SinkKind::Handler | SinkKind::Pull);
        self.check(if is_plain { Role::Operator } else { Role::Admin })
    }

    /// Returns the CSRF token that every panel form must send in its `csrf` field.
    pub fn form_proof(&self) -> &str {
        &self.form_proof
    }
}

impl<R: RequiredRole> FromRequestParts<Web> for As<R> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        let caller = identify(parts, web).await?;
        check(&caller.name, caller.role, R::ROLE)?;

        let scope = parts.extensions.get::<Scope>().filter(|_| !is_shared(path(parts))).cloned();
        let main = main_admin(web, caller.role);
        let admin = match &scope {
            Some(scope) => scope.enter(&main).await?,
            None => main,
        };

        let limited = Limited::of(&parts.uri, &parts.extensions)?;
        if let Some(limited) = &limited {
            Box::pin(limited.check_owner(parts, &admin, &admin.sources(web.webhooks()))).await?;
        }
        let tenant = limited.map(|limited| limited.tenant);

        let admin = match R::ROLE {
            Role::Viewer => admin.read_only(),
            // Producers and consumers are not audited: events and jobs record what they do.
            Role::Producer | Role::Consumer => admin,
            _ => {
                if !parts.method.is_safe() {
                    web.concern_count().set(scope.as_ref().map_or(Fleet::MAIN, Scope::name), None);
                }
                let has_token = caller.credential.token_id().is_some();
                let name = caller.name.as_str();
                admin.on_behalf_of(if has_token { actor(name) } else { name }, caller.via)
            }
        };

        let form_proof = web.csrf_token(parts);
        let Caller { name, role, credential, via } = caller;
        let web = web.clone();
        let required = PhantomData;
        Ok(Self { admin, web, name, role, credential, form_proof, via, scope, tenant, required })
    }
}

fn check(name: &str, role: Role, needed: Role) -> Result<(), Problem> {
    if role.includes(needed) {
        return Ok(());
    }
    Err(Problem::forbidden(format!("`{name}` has the role {role}; this needs the role {needed}")))
}

struct Caller {
    name: String,
    role: Role,
    via: Via,
    credential: Credential,
}

impl Caller {
    fn of(holder: Holder, via: Via, credential: impl FnOnce(i32) -> Credential) -> Self {
        Self { name: holder.name, role: holder.role, via, credential: credential(holder.token_id) }
    }
}

/// Returns the path of a request. A nested router sees only its own part.
fn path(parts: &Parts) -> &str {
    parts.extensions.get::<OriginalUri>().map_or(&parts.uri, |original| &original.0).path()
}

/// Authenticates a request.
async fn identify(parts: &Parts, web: &Web) -> Result<Caller, Problem> {
    if let Some(Identity { name, role, via, voucher }) = parts.extensions.get().cloned() {
        let credential = match voucher {
            Voucher::Delegate => Credential::Local,
            Voucher::Application => Credential::Application,
        };
        return Ok(Caller { name, role, via, credential });
    }

    let is_api = path(parts).starts_with("/v1/") || path(parts) == "/metrics";
    let via = if is_api { Via::Api } else { Via::Panel };
    if let Some(header) = parts.headers.get(AUTHORIZATION) {
        let token = header.to_str().ok().and_then(|text| text.split_once(' '));
        let token = token.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let token = token.map_or("", |(_, token)| token.trim());
        let hash = web.token_hash(token);
        let holder = holder_of(token, parts, web).await?;
        return Ok(Caller::of(holder, via, |id| Credential::Token(id, hash)));
    }

    // Browsers also send cookies with requests that other sites trigger, so the API ignores them.
    if let Some(session) = cookie::session(parts).filter(|_| !is_api) {
        let hash = web.keys().hash(Purpose::Session, session);
        if let Some(holder) = web.admin().holder_of_session(&hash).await? {
            return Ok(Caller::of(holder, via, |id| Credential::Session(id, hash)));
        }
    }

    if web.is_open().await? {
        check_local(parts)?;
        return Ok(Caller {
            name: LOCAL.to_owned(),
            role: Role::Admin,
            via,
            credential: Credential::Local,
        });
    }

    Err(Problem::unauthorized("a token is required")
        .hint("run `postrider tokens create` and send the token as `Authorization: Bearer …`"))
}

/// Looks up a token's holder. Throttles guessing without blocking valid tokens from the same
/// address, which all clients behind a proxy share.
pub(super) async fn holder_of(token: &str, parts: &Parts, web: &Web) -> Result<Holder, Problem> {
    let hash = web.keys().hash(Purpose::Token, token);
    let throttle = web.throttle();
    let address = peer(parts).ip();
    let now = Instant::now();
    let wait = throttle.wait(address, now);

    // A throttled address looks up one unknown token at a time, under this permit.
    let _permit = match wait {
        Some(_) if !throttle.knows(&hash) => {
            let detail = "too many invalid tokens from this address; try again in a moment";
            Some(throttle.try_permit().ok_or_else(|| too_many_failures(detail, 1))?)
        }
        _ => None,
    };

    let holder = web.admin().holder_of_token(&hash).await?;
    throttle.remember(hash, holder.is_some());
    match (holder, wait) {
        (Some(holder), _) => Ok(holder),
        (None, Some(wait)) => {
            let detail = "the token is invalid, and this address has sent too many invalid tokens";
            Err(too_many_failures(detail, wait.as_secs().max(1)))
        }
        (None, None) => {
            throttle.failed(address, now);
            Err(Problem::unauthorized("the token is invalid, expired or revoked"))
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

/// Accepts only direct requests from localhost. The peer address is not enough: another site can
/// point its DNS name at 127.0.0.1, and a local proxy forwards requests from anyone.
fn check_local(parts: &Parts) -> Result<(), Problem> {
    let host = parts.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let forwarded = parts.headers.contains_key(FORWARDED)
        || parts.headers.keys().any(|name| name.as_str().starts_with("x-forwarded-"));
    if peer(parts).ip().to_canonical().is_loopback() && is_loopback_host(host) && !forwarded {
        return Ok(());
    }
    Err(Problem::forbidden("no token exists yet, so only requests from localhost are accepted")
        .hint("create one with `postrider tokens create`; every caller then needs a token"))
}

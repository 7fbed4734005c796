//! Calls the API within this process, for a caller who arrived through another protocol.
//!
//! The handlers check the role, redact and audit as they do for any request. Invariants: a
//! [`Delegate`] comes only from an authenticated request or from a database connection; its
//! identity travels in a request extension, which a client cannot set.

use std::sync::LazyLock;

use axum::body::Body;
use axum::extract::{FromRequestParts as _, Request};
use axum::http::header::{AUTHORIZATION, COOKIE};
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use axum::{Router, middleware};
use postrider::Fleet;
use postrider::admin::{Admin, Role, Via};
use postrider::webhook::Webhooks;
use tokio::sync::watch;
use tower::ServiceExt as _;
use tower_http::catch_panic::CatchPanicLayer;

use super::fleet::Scope;
use super::hashing::{Keys, Purpose, hex, secret};
use super::identity::{Identity, Voucher, actor};
use super::operation::DOCUMENT;
use super::{As, Databases, Problem, Settings, Viewer, Web, api, limits};

static ROUTES: LazyLock<Router<Web>> = LazyLock::new(|| {
    let routes = api::routes().layer(middleware::from_fn(limits::apply));
    routes.layer(CatchPanicLayer::custom(limits::panicked))
});

/// Access to the API on behalf of one caller. The audit log names the caller and the protocol, as
/// in `alice (MCP)`.
#[derive(Clone)]
pub struct Delegate {
    web: Web,
    identity: Identity,
    /// Distinguishes tokens that have had the same name.
    credential: String,
    /// The database of a fleet that it calls, if one was named.
    database: Option<String>,
}

impl Delegate {
    /// Authenticates a request like the API does, and removes its credentials.
    ///
    /// # Errors
    /// 401, 403 or 429, unless the caller has at least the role `viewer`.
    pub async fn of_request(web: &Web, parts: &mut Parts, protocol: &str) -> Result<Self, Problem> {
        // Browsers also send cookies with requests that other sites trigger.
        parts.headers.remove(COOKIE);

        let database = parts.extensions.remove::<Scope>().map(|scope| scope.name().to_owned());
        let caller = As::<Viewer>::from_request_parts(parts, web).await?;
        let name = if caller.has_token() { actor(caller.name()) } else { caller.name() };
        let name = format!("{name} ({protocol})");

        let header = parts.headers.remove(AUTHORIZATION);
        let header = header.as_ref().and_then(|header| header.to_str().ok());
        let credential = hex(&web.token_hash(header.unwrap_or_default()));

        let identity =
            Identity { name, role: caller.role(), via: Via::Api, voucher: Voucher::Delegate };
        Ok(Self { web: web.clone(), identity, credential, database })
    }

    /// Acts for a user of the command line, whose database connection is the credential. There is
    /// no engine, so a request that waits for an event or a job fails.
    ///
    /// # Errors
    /// Any database error.
    pub async fn of_user(
        user: &str,
        role: Role,
        protocol: &str,
        admin: Admin,
        webhooks: Webhooks,
        settings: Settings,
    ) -> Result<Self, postrider::Error> {
        let (_, stopping) = watch::channel(false);
        // Without a server there are no tokens to look up, so the stored key is not needed.
        let keys = Keys::new(secret().into());
        let web = Web::new(admin, keys, webhooks, None, stopping, settings);

        let name = format!("{user} ({protocol})");
        let identity = Identity { name, role, via: Via::Cli, voucher: Voucher::Delegate };
        Ok(Self { web, identity, credential: String::new(), database: None })
    }

    /// Lets a user of the command line reach the databases of a fleet.
    #[must_use]
    pub fn with_fleet(self, fleet: Option<Databases>) -> Self {
        Self { web: self.web.with_fleet(fleet), ..self }
    }

    /// Returns the same caller for another database of the fleet. Its signatures hold only there.
    #[must_use]
    pub fn in_database(&self, name: &str) -> Self {
        Self { database: Some(name.to_owned()), ..self.clone() }
    }

    /// Returns the database that it calls, if there is a fleet.
    pub fn database(&self) -> Option<&str> {
        self.web.fleet().map(|_| self.database.as_deref().unwrap_or(Fleet::MAIN))
    }

    /// Returns the OpenAPI document of the operations that can be called.
    pub fn document() -> String {
        DOCUMENT.to_owned()
    }

    /// Returns the caller's name in the audit log.
    pub fn actor(&self) -> &str {
        &self.identity.name
    }

    /// Returns the caller's role.
    pub fn role(&self) -> Role {
        self.identity.role
    }

    /// Performs a request to a path under `/v1`.
    pub async fn call(&self, mut request: Request<Body>) -> Response {
        request.extensions_mut().insert(self.identity.clone());
        // The scope is kept until the response, because the request's turn ends with it.
        let scope = self.web.fleet().zip(self.database()).map(|(all, name)| Scope::new(all, name));
        if let Some(scope) = &scope {
            request.extensions_mut().insert(scope.clone());
        }

        let routes: Router = ROUTES.clone().with_state(self.web.clone());
        routes.oneshot(request).await.into_response()
    }

    /// Signs `text` for this caller. For a token, every server of the database accepts the
    /// signature; for a user of the command line, only this process does.
    pub fn sign(&self, text: &str) -> String {
        hex(&self.web.keys().hash(Purpose::Request, &self.scoped(text)))
    }

    /// Verifies a signature from [`Delegate::sign`] in constant time.
    pub fn has_signed(&self, text: &str, signature: &str) -> bool {
        self.web.keys().is_hash(Purpose::Request, &self.scoped(text), signature)
    }

    fn scoped(&self, text: &str) -> String {
        let database = self.database().map(|name| format!(" in {name:?}")).unwrap_or_default();
        // The leading newline keeps this text apart from idempotency keys, which are hashed for the
        // same purpose and begin with a caller's name.
        format!("\n{}\n{}{database}\n{text}", self.identity.name, self.credential)
    }
}

//! The panel as a part of an axum application, behind that application's login.
//!
//! Invariant: every request under the prefix passes the application's function first, and there is
//! no way to get the router without giving that function.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use axum::Router;
use axum::extract::{FromRequestParts, Request, State};
use axum::response::IntoResponse;
use axum::routing::any;
use postrider::admin::{Admin, Role};
use postrider::webhook::{Client, Guard, Webhooks};
use postrider::{Database, Error, Invalid, Observer, Schema};
use postrider_http::{BasePath, Mount, Mounted, Pages, Redaction, Settings};

use super::{error_page, signed_in_router};

/// The size of the panel's own pool of connections.
const POOL_SIZE: usize = 4;

/// The pages for an application that signs people in by itself.
const PAGES: Pages =
    Pages { router: signed_in_router, problem: error_page::render_without_sign_in, ..super::PAGES };

/// A person or program that the application lets in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caller {
    name: String,
    role: Role,
}

impl Caller {
    /// Creates a caller. The panel shows `name`, and the audit log keeps its first 255 bytes. Give
    /// each caller a name of its own, because forms and idempotency keys belong to the name.
    ///
    /// The panel needs [`Role::Viewer`], [`Role::Operator`] or [`Role::Admin`].
    #[must_use]
    pub fn new(name: impl Into<String>, role: Role) -> Self {
        Self { name: name.into(), role }
    }
}

/// Builds a [`Router`] with the panel, and if you ask for it the HTTP API, for an axum application.
///
/// ```no_run
/// use axum::{Extension, Router, response::Redirect};
/// use postrider_panel::{Caller, Panel, Role};
///
/// # #[derive(Clone)] struct User { email: String, is_staff: bool }
/// async fn staff_only(user: Option<Extension<User>>) -> Result<Caller, Redirect> {
///     match user {
///         Some(user) if user.is_staff => Ok(Caller::new(&user.email, Role::Operator)),
///         _ => Err(Redirect::to("/login")),
///     }
/// }
///
/// # async fn example(app: Router, database: postrider::Database) -> Result<(), postrider::Error> {
/// let app = app.merge(Panel::new(&database).router("/admin/postrider", staff_only).await?);
/// # Ok(())
/// # }
/// ```
#[must_use = "a panel does nothing until its `router` is merged into the application's"]
pub struct Panel {
    access: Access,
    api: Option<Observer>,
    webhooks: Option<Webhooks>,
    redacted: Vec<String>,
    shutdown: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// How the panel reaches the database.
#[derive(Debug)]
enum Access {
    Database(Box<Database>),
    Admin(Box<Admin>),
}

impl Panel {
    /// Begins a panel for the default schema of `database`, with up to four connections of its own.
    /// It needs no engine in this process.
    pub fn new(database: &Database) -> Self {
        Self::of(Access::Database(Box::new(database.clone().pool_size(POOL_SIZE))))
    }

    /// Begins a panel that has the schema, the connections, the sinks and the master keys of
    /// `admin`.
    pub fn from_admin(admin: Admin) -> Self {
        Self::of(Access::Admin(Box::new(admin)))
    }

    fn of(access: Access) -> Self {
        let shutdown = Box::pin(std::future::pending());
        Self { access, api: None, webhooks: None, redacted: Vec::new(), shutdown }
    }

    /// Adds the HTTP API, at `/v1` under the prefix and behind the same login. Requests that wait
    /// for an event or a job use `engine`, which must run on the same schema. A reference to its
    /// [`Handle`](postrider::Handle) fits too.
    pub fn api(mut self, engine: &Observer) -> Self {
        self.api = Some(engine.clone());
        self
    }

    /// Masks these members of payloads and arguments for all callers but admins. A rule is a name,
    /// such as `email`, or a path, such as `$.customer.email`. Each call adds to the rules.
    pub fn redact(mut self, rules: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.redacted.extend(rules.into_iter().map(Into::into));
        self
    }

    /// Sets the keys and the client for webhook endpoints and sources. Give it what the engine
    /// has. Without master keys, nothing that has a secret can be created or tested.
    pub fn webhooks(mut self, webhooks: Webhooks) -> Self {
        self.webhooks = Some(webhooks);
        self
    }

    /// Ends the API's waiting requests within five seconds after `signal` resolves. Otherwise
    /// axum's graceful shutdown waits for them, for up to 30 seconds. The panel's pages never wait.
    pub fn with_graceful_shutdown(
        mut self,
        signal: impl Future<Output = ()> + Send + 'static,
    ) -> Self {
        self.shutdown = Box::pin(signal);
        self
    }

    /// Connects, and returns a router for `prefix` and every path below it. It has no fallback.
    /// Merge it into the application's router, which may in turn be nested in another.
    ///
    /// `login` decides once for each request who the caller is. Its argument is any extractor that
    /// does not read the body, or a tuple of them, and may use the application's state. If the
    /// extractor rejects the request, or `login` returns an error, that is the whole response.
    ///
    /// # Errors
    /// [`Invalid`](postrider::ErrorKind::Invalid) if `prefix` is the root or not a plain path, or a
    /// rule for redaction is malformed; otherwise those of [`Admin::connect`].
    pub async fn router<S, Extractor, Decision, Refusal>(
        self,
        prefix: &str,
        login: impl Fn(Extractor) -> Decision + Send + Sync + 'static,
    ) -> Result<Router<S>, Error>
    where
        S: Clone + Send + Sync + 'static,
        Extractor: FromRequestParts<S> + Send + 'static,
        Decision: Future<Output = Result<Caller, Refusal>> + Send + 'static,
        Refusal: IntoResponse + 'static,
    {
        let prefix = parse_prefix(prefix)?;
        let mounted = Arc::new(Box::pin(self.start(prefix.clone())).await?);
        let login = Arc::new(login);

        let handler = any(move |State(state): State<S>, request: Request| async move {
            let (mut parts, body) = request.into_parts();
            let decision = match Extractor::from_request_parts(&mut parts, &state).await {
                Ok(extracted) => login(extracted),
                Err(rejection) => return rejection.into_response(),
            };
            let Caller { name, role } = match decision.await {
                Ok(caller) => caller,
                Err(refusal) => return refusal.into_response(),
            };
            mounted.respond(Request::from_parts(parts, body), name, role).await
        });

        let paths = ["", "/", "/{*postrider_path}"].map(|rest| format!("{prefix}{rest}"));
        Ok(paths.iter().fold(Router::new(), |router, path| router.route(path, handler.clone())))
    }

    async fn start(self, prefix: BasePath) -> Result<Mounted, Error> {
        let Self { access, api, webhooks, redacted, shutdown } = self;
        let rules = redacted.iter().map(|rule| {
            rule.parse().map_err(|problem| Invalid::new("redact", format!("`{rule}`: {problem}")))
        });
        let redaction = Redaction(rules.collect::<Result<_, _>>()?);
        let settings = Settings { redaction, ..Settings::default() };
        let webhooks =
            webhooks.unwrap_or_else(|| Webhooks::new(None, Client::new(Guard::default())));

        let admin = match access {
            Access::Database(database) => Admin::connect(&database, &Schema::default()).await?,
            Access::Admin(admin) => *admin,
        };
        Mount { prefix, pages: PAGES, api, webhooks, settings, shutdown }.start(admin).await
    }
}

impl fmt::Debug for Panel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Panel")
            .field("access", &self.access)
            .field("has_api", &self.api.is_some())
            .field("redacted", &self.redacted)
            .finish_non_exhaustive()
    }
}

/// Refuses the root, where the panel would take the place of the application's fallback.
fn parse_prefix(text: &str) -> Result<BasePath, Invalid> {
    let prefix: BasePath = text.parse().map_err(|problem| Invalid::new("prefix", problem))?;

    // axum panics at a segment that begins with a colon.
    if prefix == BasePath::default() || prefix.to_string().contains("/:") {
        let problem = "expected a fixed path below the root, such as /admin/postrider";
        return Err(Invalid::new("prefix", problem));
    }
    Ok(prefix)
}

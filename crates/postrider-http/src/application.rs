//! Serves the panel and the API within an application's router, for callers whom it has identified.
//!
//! Invariants: the routes are reached only through [`Mounted::respond`], which takes the caller, so
//! tokens, sessions and the rule for localhost play no part; the routes that need no caller, such
//! as the portal and the sources, are left out.

use std::pin::Pin;

use axum::extract::{OriginalUri, Request};
use axum::http::Uri;
use axum::http::header::HOST;
use axum::response::{IntoResponse as _, Response};
use axum::{Router, middleware};
use postrider::admin::{Admin, Role, Via};
use postrider::webhook::Webhooks;
use postrider::{Error, Observer};
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::identity::{Identity, Voucher};
use super::{BasePath, Keys, Pages, Settings, Web, api, mount, origin};

/// What an application mounts.
pub struct Mount {
    /// The path in the application's router.
    pub prefix: BasePath,
    /// The panel, without a page to sign in.
    pub pages: Pages,
    /// The engine that the API waits with. Without one, there is no API.
    pub api: Option<Observer>,
    /// The configuration for endpoints and sources.
    pub webhooks: Webhooks,
    /// The settings, of which the portal's are not used.
    pub settings: Settings,
    /// Resolves when the application begins to shut down.
    pub shutdown: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// The routes of a [`Mount`].
pub struct Mounted {
    prefix: BasePath,
    routes: Router,
}

impl Mount {
    /// Builds the routes.
    ///
    /// # Errors
    /// Fails if the key for CSRF tokens cannot be read.
    pub async fn start(self, admin: Admin) -> Result<Mounted, Error> {
        let Self { prefix, pages, api, webhooks, settings, shutdown } = self;
        let has_api = api.is_some();

        // With the stored key, a form from one process of the application is valid in all.
        let keys = Keys::new(admin.access_key().await?);
        let (stop, stopping) = watch::channel(false);
        let web = Web::new(admin, keys, webhooks, api, stopping, settings);
        tokio::spawn(async move {
            tokio::select! {
                () = shutdown => stop.send_modify(|stops| *stops = true),
                () = stop.closed() => {}
            }
        });

        let check_form = middleware::from_fn_with_state(web.clone(), origin::check_form);
        let mut routes = (pages.router)().layer(check_form);
        if has_api {
            routes = routes.merge(api::router());
        }
        Ok(Mounted { prefix, routes: super::with_guards(routes, &web, pages) })
    }
}

impl Mounted {
    /// Responds to a request under the prefix, for the caller with this name and role.
    pub async fn respond(&self, mut request: Request, name: String, role: Role) -> Response {
        let Some((base, uri)) = self.split(&request) else {
            return mount::not_found().into_response();
        };

        // HTTP/2 has the host in the URI, and the check of the origin reads the header.
        if let Some(host) = request.uri().authority().and_then(|host| host.as_str().parse().ok()) {
            request.headers_mut().entry(HOST).or_insert(host);
        }

        let via = if uri.path().starts_with("/v1/") { Via::Api } else { Via::Panel };
        mount::retarget(&mut request, uri);
        request.extensions_mut().insert(base);
        request.extensions_mut().insert(Identity {
            name,
            role,
            via,
            voucher: Voucher::Application,
        });
        self.routes.clone().oneshot(request).await.into_response()
    }

    /// Splits a request's URI into the base path that the browser sees, and the rest. Proxies and
    /// the routers that this one is nested in have each removed a part of that path.
    fn split(&self, request: &Request) -> Option<(BasePath, Uri)> {
        let uri = request.uri();
        let rest = self.prefix.strip(uri.path_and_query()?.as_str())?;

        let original = request.extensions().get::<OriginalUri>().map_or(uri, |original| original);
        let nested = original.path().strip_suffix(uri.path()).unwrap_or_default();
        let forwarded = mount::forwarded_prefix(request.headers()).unwrap_or_default();
        let base = format!("{forwarded}{nested}{}", self.prefix);
        Some((base.parse().ok()?, rest.parse().ok()?))
    }
}

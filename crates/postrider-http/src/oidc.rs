//! Sign-in to the panel with OpenID Connect: the authorization code flow with PKCE.
//!
//! The provider is needed only while someone signs in, so the server starts and tokens work without
//! it. Invariants: only the browser that began a sign-in can finish it, on any server; nobody gets
//! a session without a mapped group; the provider's tokens are neither stored nor logged.
//!
//! `oauth2` runs the flow and `jsonwebtoken` verifies the ID token. `openidconnect` would do both,
//! but it refuses a token or a discovery document over the type of a field that a sign-in never
//! reads, and providers send such fields.

mod attempt;
mod cache;
mod check;
mod claims;
mod failure;
mod flow;
mod id_token;
mod provider;
mod routes;
mod settings;
mod signature;

use std::fmt;
use std::sync::Arc;

pub(super) use routes::router;
pub use settings::{ClientSecret, Issuer, OidcError, OidcSettings, RequiredClaim};

use crate::WebAddress;
use crate::session::with_next;
use provider::Provider;

/// The start of the name of everyone who signs in with OpenID Connect.
pub const PERSON_PREFIX: &str = "oidc:";

/// The log target, which log filters refer to.
const LOG: &str = "postrider::http::oidc";

/// The route that sends the browser to the provider.
const START: &str = "/sign-in/oidc";
/// The route to which the provider sends the browser back.
const CALLBACK: &str = "/sign-in/oidc/callback";

/// Sign-in with one identity provider. Cheap to clone.
#[derive(Clone)]
pub struct Oidc(Arc<Provider>);

impl Oidc {
    /// Validates the settings, without contacting the provider.
    ///
    /// # Errors
    /// [`OidcError`] names the setting that is invalid.
    pub fn new(settings: OidcSettings) -> Result<Self, OidcError> {
        settings.check()?;
        Ok(Self(Arc::new(Provider::new(settings)?)))
    }

    /// Returns what the sign-in page calls the provider.
    pub fn name(&self) -> &str {
        &self.settings().name
    }

    /// Returns the URL that begins a sign-in, which ends at the page `next`. It is absolute, so
    /// that the cookie is set on the host to which the provider returns.
    pub fn start_address(&self, next: &str) -> String {
        with_next(&format!("{}{START}", self.settings().panel_address.as_str()), next)
    }

    /// Returns the URL that must be registered with the provider.
    pub fn redirect_uri(&self) -> String {
        self.settings().redirect_uri()
    }

    pub(crate) fn sign_out_address(&self) -> Option<&WebAddress> {
        self.settings().sign_out_address.as_ref()
    }

    fn settings(&self) -> &OidcSettings {
        &self.0.settings
    }
}

impl fmt::Debug for Oidc {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Oidc").field(self.settings()).finish()
    }
}

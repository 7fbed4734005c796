//! Sign-in to the panel with OpenID Connect: the authorization code flow with PKCE.
//!
//! The provider is needed only while someone signs in, so the server starts and tokens work without
//! it. Invariants: only the browser that began a sign-in can finish it, on any server; nobody gets
//! a session without a mapped group; the provider's tokens are neither stored nor logged.
//!
//! `oauth2` runs the flow and `jsonwebtoken` verifies the ID token. `openidconnect` would do both,
//! but it refuses a token or a discovery document over the type of a field that a sign-in never
//! reads, and providers send such fields.

pub(crate) mod attempt;
mod cache;
pub(crate) mod callback;
mod check;
pub(crate) mod claims;
pub(crate) mod failure;
mod flow;
mod id_token;
mod provider;
mod settings;
mod signature;
mod tokens;

use std::fmt;
use std::sync::Arc;

pub use settings::{ClientSecret, Issuer, OidcError, OidcSettings, RequiredClaim};

use crate::return_path::with_next;
use crate::{Keys, WebAddress};
use attempt::Attempt;
use failure::Failure;
use provider::Provider;

/// The start of the name of everyone who signs in with OpenID Connect.
pub const PERSON_PREFIX: &str = "oidc:";

/// The log target, which log filters refer to.
pub(crate) const LOG: &str = "postrider::http::oidc";

const PRIVATE_ACCOUNTS: &str = "Google also signs in private accounts that have a company \
    address, even after their owners have left";
const PRIVATE_ACCOUNTS_ADVICE: &str = "add hd=YOUR_DOMAIN to oidc_required_claims, or list \
    people by the claim `sub` instead of `email`";

/// The route that sends the browser to the provider.
pub(crate) const START: &str = "/sign-in/oidc";
/// The route to which the provider sends the browser back.
pub(crate) const CALLBACK: &str = "/sign-in/oidc/callback";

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

    /// Returns the provider's URL at which an attempt begins.
    pub(crate) async fn authorization_url(
        &self,
        attempt: &Attempt,
        keys: &Keys,
    ) -> Result<String, Failure> {
        self.0.authorization_url(attempt, keys).await
    }

    pub(crate) fn sign_out_address(&self) -> Option<&WebAddress> {
        self.settings().sign_out_address.as_ref()
    }

    pub(crate) fn settings(&self) -> &OidcSettings {
        &self.0.settings
    }
}

/// Warns of what a server allows against expectation when it goes from one sign-in to another.
pub(crate) fn warn_of_change(earlier: Option<&Oidc>, now: Option<&Oidc>) {
    let now = now.map(Oidc::settings);
    if now.is_some_and(OidcSettings::admits_private_accounts) {
        tracing::warn!(target: LOG, hint = PRIVATE_ACCOUNTS_ADVICE, "{PRIVATE_ACCOUNTS}");
    }

    let is_narrowed =
        |earlier: &Oidc| now.is_none_or(|now| now.is_narrower_than(earlier.settings()));
    if earlier.is_some_and(is_narrowed) {
        tracing::warn!(
            target: LOG,
            "people who are signed in keep their role until their session ends; to end it now, \
             run: postrider tokens revoke {PERSON_PREFIX}NAME"
        );
    }
}

impl fmt::Debug for Oidc {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Oidc").field(self.settings()).finish()
    }
}

//! The settings of sign-in with OpenID Connect, and their validation.
//!
//! Invariants: credentials never cross a network unencrypted; the client secret is never printed.

use std::fmt;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use postrider::admin::Role;

use super::CALLBACK;
use crate::WebAddress;
use crate::peer::is_loopback_host;

/// The path of the discovery document, below the issuer.
const DISCOVERY: &str = "/.well-known/openid-configuration";

const GOOGLE: &str = "https://accounts.google.com";

/// The shortest and the longest session.
const LIFETIMES: RangeInclusive<Duration> =
    Duration::from_secs(60)..=Duration::from_secs(7 * 86_400);

/// Standard claims that people can usually edit in their profile.
const EDITABLE: [&str; 6] =
    ["name", "given_name", "family_name", "middle_name", "nickname", "preferred_username"];

/// How people sign in with an identity provider.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct OidcSettings {
    /// The provider.
    pub issuer: Issuer,
    /// The id under which the panel is registered there.
    pub client_id: String,
    /// The secret of a confidential client.
    pub client_secret: Option<ClientSecret>,
    /// The URL at which people open the panel, including the base path.
    pub panel_address: WebAddress,
    /// The scopes to request besides `openid`.
    pub scopes: Vec<String>,
    /// The claims whose values count as groups. A dot leads into a nested object.
    pub groups_claims: Vec<String>,
    /// The role of each group's members.
    pub roles: Vec<(String, Role)>,
    /// The claims that everyone must have.
    pub required_claims: Vec<RequiredClaim>,
    /// How long a session lasts.
    pub session_lifetime: Duration,
    /// What the sign-in page calls the provider.
    pub name: String,
    /// Where the browser goes after signing out, to end the provider's session too.
    pub sign_out_address: Option<WebAddress>,
    /// A file of additional certificates to trust.
    pub ca_file: Option<PathBuf>,
}

impl OidcSettings {
    /// Returns the settings of a public client, with which nobody has a role yet.
    pub fn new(issuer: Issuer, client_id: String, panel_address: WebAddress) -> Self {
        Self {
            issuer,
            client_id,
            client_secret: None,
            panel_address,
            scopes: vec!["profile".to_owned(), "email".to_owned()],
            groups_claims: vec!["groups".to_owned()],
            roles: Vec::new(),
            required_claims: Vec::new(),
            session_lifetime: Duration::from_secs(8 * 3600),
            name: "your company account".to_owned(),
            sign_out_address: None,
            ca_file: None,
        }
    }

    pub(super) fn redirect_uri(&self) -> String {
        format!("{}{CALLBACK}", self.panel_address.as_str())
    }

    /// Returns the `scope` parameter.
    pub(super) fn scope(&self) -> String {
        let others = self.scopes.iter().flat_map(|scopes| scopes.split_whitespace());
        let all = ["openid"].into_iter().chain(others.filter(|scope| *scope != "openid"));
        all.collect::<Vec<_>>().join(" ")
    }

    /// Returns whether a private Google account could get a role by a company's address. Google
    /// verifies such an address once, and the account keeps it after its owner has left.
    pub(super) fn admits_private_accounts(&self) -> bool {
        let is_company_address = |group: &str| {
            let domain = group.rsplit_once('@').map(|(_, domain)| domain.to_ascii_lowercase());
            domain.is_some_and(|domain| domain != "gmail.com" && domain != "googlemail.com")
        };

        self.issuer.as_str() == GOOGLE
            && self.groups_claims.iter().any(|claim| claim == "email")
            && self.roles.iter().any(|(group, _)| is_company_address(group))
            && !self.required_claims.iter().any(|claim| claim.name == "hd")
    }

    /// Returns whether somebody could lack a role that the `earlier` settings have given them.
    pub(super) fn is_narrower_than(&self, earlier: &Self) -> bool {
        let is_kept = |(group, role): &(String, Role)| {
            self.roles.iter().any(|(other, now)| other == group && now.includes(*role))
        };

        self.issuer != earlier.issuer
            || !earlier.roles.iter().all(is_kept)
            || !earlier.groups_claims.iter().all(|claim| self.groups_claims.contains(claim))
            || !self.required_claims.iter().all(|claim| earlier.required_claims.contains(claim))
    }

    pub(super) fn check(&self) -> Result<(), OidcError> {
        let invalid = |key, problem: &str| Err(OidcError::new(key, problem));
        if self.client_id.is_empty() || self.client_id.chars().any(char::is_control) {
            return invalid("oidc_client_id", "expected the id that the provider gave the client");
        }

        let address = self.panel_address.as_str();
        if !is_secure(self.panel_address.origin()) {
            let problem = "must begin with https://, because browsers drop the session cookie on \
                           plain HTTP, except at localhost";
            return invalid("panel_address", problem);
        }
        if address != format!("{}{}", self.panel_address.origin(), self.panel_address.base_path())
            || self.panel_address.origin().contains(['?', '#', '@'])
            || address.ends_with(CALLBACK)
        {
            return invalid("panel_address", "expected only the panel's host and base path");
        }

        if self.roles.is_empty() {
            let problem = "no group has a role, so nobody could sign in; set this, \
                           oidc_operator_groups or oidc_viewer_groups";
            return invalid("oidc_admin_groups", problem);
        }

        if self.groups_claims.is_empty() {
            return invalid("oidc_groups_claim", "expected the name of a claim, such as `groups`");
        }
        if let Some(claim) = self.groups_claims.iter().find(|name| EDITABLE.contains(&&***name)) {
            let problem = format!(
                "people may be able to edit `{claim}` and so choose their role; use a claim with \
                 groups or roles, or `email` or `sub`"
            );
            return invalid("oidc_groups_claim", &problem);
        }

        if !LIFETIMES.contains(&self.session_lifetime) {
            return invalid("oidc_session_lifetime", "expected a duration from 1m to 7d");
        }
        Ok(())
    }
}

/// Returns whether an origin uses TLS or stays on this machine.
pub(super) fn is_secure(origin: &str) -> bool {
    origin.starts_with("https://") || origin.strip_prefix("http://").is_some_and(is_loopback_host)
}

/// An invalid setting.
#[derive(Debug, Clone)]
pub struct OidcError {
    key: &'static str,
    problem: String,
}

impl OidcError {
    pub(super) fn new(key: &'static str, problem: impl fmt::Display) -> Self {
        Self { key, problem: problem.to_string() }
    }

    /// Returns the setting's key in the configuration file.
    pub fn key(&self) -> &'static str {
        self.key
    }
}

impl fmt::Display for OidcError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.key, self.problem)
    }
}

impl std::error::Error for OidcError {}

/// The URL that identifies a provider, without a trailing slash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Issuer(WebAddress);

impl Issuer {
    /// Returns the URL.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }

    pub(super) fn discovery_url(&self) -> String {
        format!("{}{DISCOVERY}", self.as_str())
    }
}

impl FromStr for Issuer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address: WebAddress = text.parse()?;
        if text.contains(['?', '#']) || address.origin().contains('@') {
            Err("an issuer has no query, fragment or user name")
        } else if !is_secure(address.origin()) {
            Err("the issuer must begin with https://, unless it is at localhost")
        } else if address.as_str().ends_with(DISCOVERY) {
            Err("leave out /.well-known/openid-configuration")
        } else {
            Ok(Self(address))
        }
    }
}

/// The secret of a confidential client.
#[derive(Clone)]
pub struct ClientSecret(pub(super) String);

impl FromStr for ClientSecret {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let secret = text.trim();
        if (1..=4096).contains(&secret.len()) && !secret.chars().any(char::is_control) {
            return Ok(Self(secret.to_owned()));
        }
        Err("expected the client secret alone: one line of 1 to 4096 bytes")
    }
}

impl fmt::Debug for ClientSecret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("(set)")
    }
}

/// A claim that must have or include a value, written as `hd=example.com`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequiredClaim {
    pub(super) name: String,
    pub(super) value: String,
}

impl FromStr for RequiredClaim {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once('=').map(|(name, value)| (name.trim(), value.trim())) {
            Some((name, value)) if !name.is_empty() && !value.is_empty() => {
                Ok(Self { name: name.to_owned(), value: value.to_owned() })
            }
            _ => Err("expected CLAIM=VALUE, such as hd=example.com"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_company_address_at_google_needs_the_claim_of_its_domain() {
        let admits = |issuer: &str, group: &str, required: Option<&str>| {
            let issuer = issuer.parse().unwrap();
            let mut settings = OidcSettings::new(issuer, "c".to_owned(), WebAddress::default());
            settings.groups_claims = vec!["email".to_owned()];
            settings.roles = vec![(group.to_owned(), Role::Admin)];
            settings.required_claims = Vec::from_iter(required.map(|claim| claim.parse().unwrap()));
            settings.admits_private_accounts()
        };

        assert!(admits("https://accounts.google.com/", "ada@example.com", None));
        assert!(!admits(GOOGLE, "ada@example.com", Some("hd=example.com")));
        assert!(!admits(GOOGLE, "ada@GMail.com", None));
        assert!(!admits("https://id.example.com", "ada@example.com", None));
    }
}

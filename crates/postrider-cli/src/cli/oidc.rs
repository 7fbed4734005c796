//! Options for sign-in with OpenID Connect.
//!
//! The client secret is never printed. An invalid or incomplete set of options exits with code 2.

use std::path::PathBuf;
use std::time::Duration;

use postrider::admin::Role;
use postrider::fields::parse_duration;
use postrider_http::{
    BasePath, ClientSecret, Issuer, Listen, Oidc, OidcSettings, RequiredClaim, WebAddress,
};

use super::failure::Failure;
use super::files;

/// Options for sign-in with OpenID Connect.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "Sign-in with OpenID Connect")]
pub(super) struct OidcArgs {
    /// The URL of the OpenID Connect provider with which people sign in to the panel.
    #[arg(long, env = "POSTRIDER_OIDC_ISSUER", hide_env_values = true, value_name = "ADDRESS")]
    oidc_issuer: Option<Issuer>,
    /// The client id that the provider gave the panel.
    #[arg(long, env = "POSTRIDER_OIDC_CLIENT_ID", hide_env_values = true, value_name = "ID")]
    oidc_client_id: Option<String>,
    /// The client secret. A public client has none.
    #[arg(long, env = "POSTRIDER_OIDC_CLIENT_SECRET", hide_env_values = true)]
    #[arg(value_name = "SECRET")]
    oidc_client_secret: Option<String>,
    /// A file that contains the client secret.
    #[arg(long, env = "POSTRIDER_OIDC_CLIENT_SECRET_FILE", hide_env_values = true)]
    #[arg(value_name = "FILE")]
    oidc_client_secret_file: Option<PathBuf>,
    /// The URL at which people open the panel, and to which the provider sends them back. Needed
    /// for OpenID Connect, unless they open the loopback address in --listen.
    #[arg(long, env = "POSTRIDER_PANEL_ADDRESS", hide_env_values = true, value_name = "ADDRESS")]
    panel_address: Option<WebAddress>,
    /// The groups whose members are admins.
    #[arg(long, env = "POSTRIDER_OIDC_ADMIN_GROUPS", hide_env_values = true)]
    #[arg(value_name = "GROUPS", value_delimiter = ',')]
    oidc_admin_groups: Vec<String>,
    /// The groups whose members are operators.
    #[arg(long, env = "POSTRIDER_OIDC_OPERATOR_GROUPS", hide_env_values = true)]
    #[arg(value_name = "GROUPS", value_delimiter = ',')]
    oidc_operator_groups: Vec<String>,
    /// The groups whose members are viewers.
    #[arg(long, env = "POSTRIDER_OIDC_VIEWER_GROUPS", hide_env_values = true)]
    #[arg(value_name = "GROUPS", value_delimiter = ',')]
    oidc_viewer_groups: Vec<String>,
    /// The claim that lists a person's groups, or several. A dot leads into an object, as in
    /// `realm_access.roles`.
    #[arg(long, env = "POSTRIDER_OIDC_GROUPS_CLAIM", hide_env_values = true)]
    #[arg(value_name = "CLAIMS", value_delimiter = ',', default_value = "groups")]
    oidc_groups_claim: Vec<String>,
    /// Claims that everyone must have besides a group, such as `hd=example.com`.
    #[arg(long, env = "POSTRIDER_OIDC_REQUIRED_CLAIMS", hide_env_values = true)]
    #[arg(value_name = "CLAIMS", value_delimiter = ',')]
    oidc_required_claims: Vec<RequiredClaim>,
    /// The scopes to request besides `openid`.
    #[arg(long, env = "POSTRIDER_OIDC_SCOPES", hide_env_values = true, value_name = "SCOPES")]
    #[arg(value_delimiter = ',', default_value = "profile email")]
    oidc_scopes: Vec<String>,
    /// How long a sign-in with the provider lasts, from 1m to 7d.
    #[arg(long, env = "POSTRIDER_OIDC_SESSION_LIFETIME", hide_env_values = true)]
    #[arg(value_name = "SPAN", default_value = "8h", value_parser = parse_duration)]
    oidc_session_lifetime: Duration,
    /// What the sign-in button calls the provider.
    #[arg(long, env = "POSTRIDER_OIDC_NAME", hide_env_values = true, value_name = "NAME")]
    #[arg(default_value = "your company account")]
    oidc_name: String,
    /// The provider's sign-out page, which the browser opens after signing out of the panel.
    #[arg(long, env = "POSTRIDER_OIDC_SIGN_OUT_ADDRESS", hide_env_values = true)]
    #[arg(value_name = "ADDRESS")]
    oidc_sign_out_address: Option<WebAddress>,
    /// A file of additional certificates to trust for the provider, such as a private CA.
    #[arg(long, env = "POSTRIDER_OIDC_CA_FILE", hide_env_values = true, value_name = "FILE")]
    oidc_ca_file: Option<PathBuf>,
}

/// Creates a failure that blames a setting.
fn invalid(key: &'static str, problem: impl std::fmt::Display) -> Failure {
    Failure::of_setting(key)(Failure::usage(format!("{key}: {problem}")))
}

/// Returns the items of a list without surrounding white space, and without empty ones.
fn items(list: &[String]) -> impl Iterator<Item = String> {
    list.iter().map(|item| item.trim().to_owned()).filter(|item| !item.is_empty())
}

impl OidcArgs {
    /// Returns the sign-in for a server that listens on `listen`, if an issuer is set.
    pub(super) fn oidc(
        &self,
        listen: Option<&Listen>,
        base_path: &BasePath,
    ) -> Result<Option<Oidc>, Failure> {
        let client_id = self.oidc_client_id.as_deref().unwrap_or_default().trim().to_owned();
        let Some(issuer) = self.oidc_issuer.clone() else {
            if client_id.is_empty() && self.roles().is_empty() {
                return Ok(None);
            }
            return Err(Failure::usage("oidc_issuer is not set, but a client or groups are")
                .hint("set it to the provider's URL, or remove the other oidc settings"));
        };

        let mut settings = OidcSettings::new(issuer, client_id, self.address(listen, base_path)?);
        settings.client_secret = self.secret()?;
        settings.scopes = items(&self.oidc_scopes).collect();
        settings.groups_claims = items(&self.oidc_groups_claim).collect();
        settings.roles = self.roles();
        settings.required_claims = self.oidc_required_claims.clone();
        settings.session_lifetime = self.oidc_session_lifetime;
        settings.name = self.oidc_name.clone();
        settings.sign_out_address = self.oidc_sign_out_address.clone();
        settings.ca_file = self.oidc_ca_file.clone();

        let oidc = Oidc::new(settings);
        oidc.map(Some).map_err(|error| Failure::of_setting(error.key())(Failure::usage(error)))
    }

    fn roles(&self) -> Vec<(String, Role)> {
        let lists = [
            (&self.oidc_admin_groups, Role::Admin),
            (&self.oidc_operator_groups, Role::Operator),
            (&self.oidc_viewer_groups, Role::Viewer),
        ];
        let pairs = lists.map(|(groups, role)| items(groups).map(move |group| (group, role)));
        pairs.into_iter().flatten().collect()
    }

    /// Returns the panel's URL with the base path. Request headers never decide it.
    fn address(&self, listen: Option<&Listen>, base: &BasePath) -> Result<WebAddress, Failure> {
        let Some(address) = &self.panel_address else {
            return match listen {
                Some(Listen::At(at)) if !is_loopback(at) => Err(invalid(
                    "panel_address",
                    "is needed for OpenID Connect; set it to the URL at which people open the \
                     panel, such as https://postrider.example.com",
                )),
                _ => Ok(WebAddress::local(listen, base)),
            };
        };

        let base = base.to_string();
        match address.as_str().splitn(4, '/').nth(3) {
            None => format!("{}{base}", address.as_str())
                .parse()
                .map_err(|problem| invalid("panel_address", problem)),
            // Without a base path, the proxy names the path in a header.
            Some(path) if base.is_empty() || base == format!("/{path}") => Ok(address.clone()),
            Some(_) => Err(invalid("panel_address", format!("its path is not base_path, {base}"))),
        }
    }

    fn secret(&self) -> Result<Option<ClientSecret>, Failure> {
        const FILE: &str = "oidc_client_secret_file";
        let given = self.oidc_client_secret.clone().filter(|secret| !secret.is_empty());
        let (key, text) = match (given, &self.oidc_client_secret_file) {
            (None, None) => return Ok(None),
            (Some(text), None) => ("oidc_client_secret", text),
            (None, Some(path)) => {
                (FILE, files::text(path).map_err(|failure| invalid(FILE, failure.message()))?)
            }
            (Some(_), Some(_)) => {
                return Err(invalid(FILE, "cannot be used with oidc_client_secret"));
            }
        };
        text.parse().map(Some).map_err(|problem| invalid(key, problem))
    }
}

fn is_loopback(address: &str) -> bool {
    address.starts_with("localhost:")
        || address.parse::<std::net::SocketAddr>().is_ok_and(|at| at.ip().is_loopback())
}

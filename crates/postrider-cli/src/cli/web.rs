//! Options for the panel, the portal and the alert webhook.
//!
//! The HTTP server's settings can be reloaded at run time. An invalid value exits with code 2.

use std::net::SocketAddr;

use postrider::MasterKeys;
use postrider::webhook::Webhooks;
use postrider_http::{
    BasePath, Color, Databases, Listen, Logo, Oidc, Origin, Portal, Redaction, Rule, Settings,
    WebAddress,
};

use super::context::Context;
use super::failure::Failure;
use super::oidc::OidcArgs;

/// Options for the panel, the portal and alerts.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "Panel, portal and alerts")]
pub(super) struct WebArgs {
    #[command(flatten)]
    redaction: RedactionArgs,
    /// The name that tenants see in their portal.
    #[arg(long, env = "POSTRIDER_PORTAL_NAME", hide_env_values = true, value_name = "NAME")]
    #[arg(default_value = "Webhooks")]
    portal_name: String,
    /// The URL that the portal name links to, usually your application.
    #[arg(long, env = "POSTRIDER_PORTAL_HOME", hide_env_values = true, value_name = "ADDRESS")]
    portal_home: Option<WebAddress>,
    /// The colour of the portal's buttons and links, such as #1d4fa8; adjusted for contrast.
    #[arg(long, env = "POSTRIDER_PORTAL_ACCENT", hide_env_values = true, value_name = "COLOUR")]
    portal_accent: Option<Color>,
    /// The portal's logo: an SVG, PNG, JPEG or WebP file of at most 256 KiB.
    #[arg(long, env = "POSTRIDER_PORTAL_LOGO", hide_env_values = true, value_name = "FILE")]
    #[arg(value_parser = Logo::read)]
    pub(super) portal_logo: Option<Logo>,
    /// The origins that may embed the portal in a frame, including the scheme.
    #[arg(long, env = "POSTRIDER_PORTAL_FRAMES", hide_env_values = true, value_name = "SITES")]
    #[arg(value_delimiter = ',')]
    portal_frames: Vec<Origin>,
    #[command(flatten)]
    addresses: AddressArgs,
    /// A URL that receives a webhook for each alert. The webhook address restrictions apply.
    #[arg(long, env = "POSTRIDER_ALERT_WEBHOOK", hide_env_values = true, value_name = "URL")]
    alert_webhook: Option<String>,
    /// The secret that signs alert webhooks: whsec_ followed by 24 to 64 bytes in base64.
    #[arg(long, env = "POSTRIDER_ALERT_WEBHOOK_SECRET", hide_env_values = true)]
    #[arg(value_name = "SECRET")]
    alert_webhook_secret: Option<String>,
    /// A second address that has only the sources of incoming webhooks, and may be exposed to the
    /// internet: HOST:PORT, or `off`.
    #[arg(long, env = "POSTRIDER_INCOMING_LISTEN", hide_env_values = true, value_name = "ADDRESS")]
    #[arg(help_heading = "Webhooks")]
    pub(super) incoming_listen: Option<Listen>,
    #[command(flatten)]
    oidc: OidcArgs,
}

/// The parts of payloads that are hidden.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct RedactionArgs {
    /// Payload fields that only admins can see in the panel, the API and MCP: names such as
    /// `email`, or paths such as `$.customer.phone`.
    #[arg(long, env = "POSTRIDER_REDACT", hide_env_values = true, value_name = "FIELDS")]
    #[arg(value_delimiter = ',')]
    redact: Vec<Rule>,
}

impl RedactionArgs {
    pub(super) fn rules(&self) -> Redaction {
        Redaction(self.redact.clone())
    }
}

const PORTAL_ADDRESS_HELP: &str = "\
The URL at which tenants reach this server, with its path if it has one. Portal links begin with \
it. The default follows --listen and --base-path; without them it is:

[default: http://127.0.0.1:8340]";

/// The public addresses of the server.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct AddressArgs {
    /// The URL at which tenants reach this server. The default follows --listen and --base-path.
    #[arg(long, env = "POSTRIDER_PORTAL_ADDRESS", hide_env_values = true, value_name = "ADDRESS")]
    #[arg(long_help = PORTAL_ADDRESS_HELP)]
    portal_address: Option<WebAddress>,
    /// The path under which a proxy publishes the panel and the API, such as /ops/postrider.
    #[arg(long, env = "POSTRIDER_BASE_PATH", hide_env_values = true, value_name = "PATH")]
    base_path: Option<BasePath>,
}

impl AddressArgs {
    /// Returns the base URL of portal links for a server that listens on `listen`.
    pub(super) fn portal(&self, listen: Option<&Listen>) -> WebAddress {
        self.portal_address.clone().unwrap_or_else(|| WebAddress::local(listen, &self.base_path()))
    }

    /// Returns whether the portal has a public address.
    pub(super) fn has_portal_address(&self) -> bool {
        self.portal_address.is_some()
    }

    fn base_path(&self) -> BasePath {
        self.base_path.clone().unwrap_or_default()
    }
}

/// Returns the listed databases of the context's fleet, if it has one.
pub(super) async fn databases(
    context: &Context,
    keys: Option<MasterKeys>,
) -> Result<Option<Databases>, Failure> {
    let Some(fleet) = context.fleet() else { return Ok(None) };
    let main = context.database()?;
    let schema = context.schema.clone();
    Ok(Some(Databases::follow(fleet, main, schema, postrider_sinks::all(), keys).await?))
}

impl WebArgs {
    /// Returns the path under which a proxy publishes the server.
    pub(super) fn base_path(&self) -> BasePath {
        self.addresses.base_path()
    }

    /// Returns whether the portal has a public address.
    pub(super) fn has_portal_address(&self) -> bool {
        self.addresses.has_portal_address()
    }

    /// Returns the sign-in with OpenID Connect for a server that listens on `listen`, if any.
    pub(super) fn oidc(&self, listen: Option<&Listen>) -> Result<Option<Oidc>, Failure> {
        self.oidc.oidc(listen, &self.base_path())
    }

    /// Returns the settings for an HTTP server that is bound to `address`.
    pub(super) fn settings(&self, address: SocketAddr) -> Settings {
        Settings {
            portal: Portal {
                address: self.addresses.portal(Some(&Listen::At(address.to_string()))),
                name: self.portal_name.clone(),
                home: self.portal_home.clone(),
                accent: self.portal_accent,
                frames: self.portal_frames.clone(),
            },
            redaction: self.redaction.rules(),
        }
    }

    /// Adds the alert webhook to `webhooks`, if one is configured.
    pub(super) fn with_alert_webhook(&self, webhooks: Webhooks) -> Result<Webhooks, Failure> {
        let is_set = |text: &&str| !text.is_empty();
        let url = self.alert_webhook.as_deref().filter(is_set);
        match (url, self.alert_webhook_secret.as_deref().filter(is_set)) {
            (Some(url), Some(secret)) => webhooks.tell_alerts(url, secret).map_err(|error| {
                let secret_key =
                    Some("alert_webhook_secret").filter(|key| error.field() == Some(key));
                Failure::of_setting(secret_key.unwrap_or("alert_webhook"))(error)
            }),
            (Some(_), None) => Err(Failure::usage("the alert webhook requires a secret").hint(
                "set alert_webhook_secret to whsec_ plus the output of `openssl rand -base64 32`",
            )),
            (None, _) => Ok(webhooks),
        }
    }
}

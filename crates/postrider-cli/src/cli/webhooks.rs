//! Options for sending webhooks.
//!
//! Master keys are never printed. An invalid key, address range or origin exits with code 2.

use std::path::{Path, PathBuf};
use std::time::Duration;

use postrider::fields::parse_duration;
use postrider::webhook::{Client, Guard, MasterKeys, Proxy, Webhooks};

use super::config::Config;
use super::failure::Failure;
use super::{files, variables};

/// Options for sending webhooks.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "Webhooks")]
pub(super) struct WebhookArgs {
    /// The master key that encrypts secrets: 32 bytes in base64. Additional comma-separated keys
    /// are used only to decrypt.
    #[arg(long, global = true, env = "POSTRIDER_MASTER_KEY", hide_env_values = true)]
    #[arg(value_name = "KEYS")]
    pub(super) master_key: Option<String>,
    /// A file that contains the master keys.
    #[arg(long, global = true, env = "POSTRIDER_MASTER_KEY_FILE", value_name = "FILE")]
    pub(super) master_key_file: Option<PathBuf>,
    /// Non-public address ranges that webhooks may be sent to, such as 10.20.0.0/16.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_ALLOW", value_name = "RANGES")]
    #[arg(value_delimiter = ',')]
    pub(super) webhook_allow: Vec<String>,
    /// Reject endpoints without TLS.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_HTTPS_ONLY")]
    webhook_https_only: bool,
    /// A file of additional certificates to trust: private CAs, or receivers' self-signed
    /// certificates.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_CA_FILE", value_name = "FILE")]
    webhook_ca_file: Option<PathBuf>,
    /// Send webhooks, alerts and token requests through this HTTP proxy. The URL may have a user
    /// and a password.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_PROXY_URL", hide_env_values = true)]
    #[arg(value_name = "URL")]
    webhook_proxy_url: Option<String>,
    /// Pass host names to the proxy unchecked. The proxy must then block private and cloud metadata
    /// addresses.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_PROXY_GUARDS")]
    webhook_proxy_guards: bool,
    /// The timeout for a receiver's response, from 1s to 30s.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_TIMEOUT", value_name = "SPAN")]
    #[arg(default_value = "15s", value_parser = parse_timeout)]
    webhook_timeout: Duration,
    /// Ask new receivers for consent with the CloudEvents handshake, using this origin name.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_ORIGIN", value_name = "NAME")]
    #[arg(value_parser = parse_origin)]
    webhook_origin: Option<String>,
    /// The CloudEvents source: a URI reference that identifies this instance.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_SOURCE", value_name = "URI")]
    #[arg(default_value = "/postrider")]
    webhook_source: String,
}

/// Validates the origin. It is sent as a header, so an invalid one would fail every handshake.
fn parse_origin(name: &str) -> Result<String, &'static str> {
    if name.bytes().all(|byte| byte.is_ascii_graphic()) {
        Ok(name.to_owned())
    } else {
        Err("expected an ASCII name such as hooks.example.com")
    }
}

fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    let allowed = Duration::from_secs(1)..=Duration::from_secs(30);
    let timeout = parse_duration(text).ok().filter(|timeout| allowed.contains(timeout));
    timeout.ok_or("expected a duration from 1s to 30s, with its unit")
}

impl WebhookArgs {
    /// Builds the webhook configuration.
    pub(super) fn webhooks(&self) -> Result<Webhooks, Failure> {
        let guard = self.guard()?;
        let mut client = match &self.webhook_ca_file {
            Some(path) => Client::with_ca_file(guard, path)
                .map_err(|error| Failure::usage(format!("webhook_ca_file: {error}")))
                .map_err(Failure::of_setting("webhook_ca_file"))?,
            None => Client::new(guard),
        };
        if let Some(proxy) = self.proxy()? {
            client = client.with_proxy(proxy);
        }

        let webhooks = Webhooks::new(self.keys()?, client).deadline(self.webhook_timeout);
        let webhooks =
            webhooks.source(&self.webhook_source).map_err(Failure::of_setting("webhook_source"))?;
        let Some(origin) = self.webhook_origin.as_deref().filter(|origin| !origin.is_empty())
        else {
            return Ok(webhooks);
        };
        Ok(webhooks.ask_for_consent(origin))
    }

    /// Builds the rules for the addresses that webhooks may be sent to.
    fn guard(&self) -> Result<Guard, Failure> {
        let mut guard = Guard::default();
        for range in self.webhook_allow.iter().filter(|range| !range.trim().is_empty()) {
            guard = guard
                .allow(range)
                .map_err(Failure::usage)
                .map_err(Failure::of_setting("webhook_allow"))?;
        }

        if self.webhook_https_only {
            guard = guard.https_only();
        }
        Ok(guard)
    }

    /// Returns the allowed ranges that have more than one address.
    pub(super) fn allowed_networks(&self) -> Vec<&str> {
        let is_network = |range: &&str| {
            let Some((address, bits)) = range.split_once('/') else { return false };
            bits != if address.contains(':') { "128" } else { "32" }
        };
        self.webhook_allow.iter().map(|range| range.trim()).filter(is_network).collect()
    }

    /// Returns a hint for a failed connection, if the user may expect it to use a proxy.
    pub(super) fn proxy_hint(&self) -> Option<String> {
        let has_proxy = self.webhook_proxy_url.as_deref().is_some_and(|url| !url.is_empty());
        let variable = proxy_variable().filter(|_| !has_proxy)?;
        Some(format!("{variable} is ignored; to use a proxy, set POSTRIDER_WEBHOOK_PROXY_URL"))
    }

    fn proxy(&self) -> Result<Option<Proxy>, Failure> {
        let Some(url) = self.webhook_proxy_url.as_deref().filter(|url| !url.is_empty()) else {
            if self.webhook_proxy_guards {
                let failure = Failure::usage("webhook_proxy_guards: needs --webhook-proxy-url");
                return Err(Failure::of_setting("webhook_proxy_guards")(failure));
            }
            return Ok(None);
        };

        let proxy = Proxy::parse(url)
            .map_err(|problem| Failure::usage(format!("webhook_proxy_url: {problem}")))
            .map_err(Failure::of_setting("webhook_proxy_url"))?;
        Ok(Some(if self.webhook_proxy_guards { proxy.guarding() } else { proxy }))
    }

    /// Reads the master keys.
    pub(super) fn keys(&self) -> Result<Option<MasterKeys>, Failure> {
        read_keys(self.master_key.as_deref(), self.master_key_file.as_deref())
    }

    /// Applies development defaults: allows local receivers and, unless a master key is given, uses
    /// a key file next to `directory`, creating it if necessary.
    pub(super) fn for_development(&mut self, directory: &Path) -> Result<(), Failure> {
        if self.webhook_allow.is_empty() {
            self.webhook_allow = vec!["127.0.0.0/8".into(), "::1".into()];
        }

        if self.master_key.is_some() || self.master_key_file.is_some() {
            return Ok(());
        }

        let path = directory.with_added_extension("master-key");
        let created = create_private_file(&path, &MasterKeys::generate());
        created.map_err(|error| {
            Failure::usage(format!("cannot write the master key to {}: {error}", path.display()))
        })?;
        self.master_key_file = Some(path);
        Ok(())
    }
}

/// Returns the name of a variable that is set, and from which other programs take their proxy.
pub(super) fn proxy_variable() -> Option<&'static str> {
    ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"]
        .into_iter()
        .find(|name| variables::get(name).is_some())
}

/// Reads the master keys from the environment or the file, for commands without key flags.
pub(super) fn keys_from_config(config: &Config) -> Result<Option<MasterKeys>, Failure> {
    let value = |variable: &str, key: &str| {
        variables::get(variable).or_else(|| config.value_or_discovered(key).map(str::to_owned))
    };
    let file = value("POSTRIDER_MASTER_KEY_FILE", "master_key_file").map(PathBuf::from);
    read_keys(value("POSTRIDER_MASTER_KEY", "master_key").as_deref(), file.as_deref())
}

fn read_keys(text: Option<&str>, file: Option<&Path>) -> Result<Option<MasterKeys>, Failure> {
    if let Some(text) = text.filter(|text| !text.trim().is_empty()) {
        return Ok(Some(MasterKeys::parse(text).map_err(Failure::of_setting("master_key"))?));
    }

    let Some(path) = file else { return Ok(None) };
    let text = files::text(path).map_err(|failure| failure.prefixed("the master key file "));
    let keys = text.and_then(|text| Ok(MasterKeys::parse(&text)?));
    keys.map(Some).map_err(Failure::of_setting("master_key_file"))
}

/// Creates a file that only its owner can read, unless it already exists.
fn create_private_file(path: &Path, text: &str) -> std::io::Result<()> {
    use std::io::Write as _;
    match postrider_system::create_private_file(path) {
        Ok(mut file) => file.write_all(text.as_bytes()),
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(()),
        Err(error) => Err(error),
    }
}

//! How this instance sends webhooks, as flags and environment say.
//!
//! How it fails: exit code 2 for a master key, a range or an origin that cannot be. Invariant: a
//! key on the command line or in the environment is never printed.

use std::path::{Path, PathBuf};
use std::time::Duration;

use postrider::webhook::{Client, Guard, MasterKeys, Webhooks};

use super::config::Config;
use super::fail::Failure;
use super::subscriptions::parse_span;
use super::{files, variables};

/// How to send webhooks.
#[derive(Debug, Clone, clap::Args)]
#[command(next_help_heading = "Webhooks")]
pub(super) struct WebhookArgs {
    /// The master key that seals secrets: 32 bytes in base 64. Further ones, after commas, still
    /// open what was sealed before.
    #[arg(long, global = true, env = "POSTRIDER_MASTER_KEY", hide_env_values = true)]
    #[arg(value_name = "KEYS")]
    pub(super) master_key: Option<String>,
    /// A file with the same.
    #[arg(long, global = true, env = "POSTRIDER_MASTER_KEY_FILE", value_name = "FILE")]
    pub(super) master_key_file: Option<PathBuf>,
    /// Addresses that webhooks may go to although they are not public, such as 10.20.0.0/16.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_ALLOW", value_name = "RANGES")]
    #[arg(value_delimiter = ',')]
    pub(super) webhook_allow: Vec<String>,
    /// Refuse endpoints without TLS.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_HTTPS_ONLY")]
    webhook_https_only: bool,
    /// A file with certificates to trust besides the usual authorities: private authorities, or
    /// the self-signed certificates of receivers.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_CA_FILE", value_name = "FILE")]
    webhook_ca_file: Option<PathBuf>,
    /// How long a receiver may take to answer, from 1s to 30s.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_TIMEOUT", value_name = "SPAN")]
    #[arg(default_value = "15s", value_parser = parse_timeout)]
    webhook_timeout: Duration,
    /// Ask new receivers whether they agree, under this name, as CloudEvents describe it.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_ORIGIN", value_name = "NAME")]
    #[arg(value_parser = parse_origin)]
    webhook_origin: Option<String>,
    /// The source in CloudEvents: a URI reference that names this instance.
    #[arg(long, global = true, env = "POSTRIDER_WEBHOOK_SOURCE", value_name = "URI")]
    #[arg(default_value = "/postrider")]
    webhook_source: String,
}

/// It goes out as a header. One that cannot be would let every new receiver be refused.
fn parse_origin(name: &str) -> Result<String, &'static str> {
    match name.bytes().all(|byte| byte.is_ascii_graphic()) {
        true => Ok(name.to_owned()),
        false => Err("it is a name in ASCII, such as hooks.example.com"),
    }
}

fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    let allowed = Duration::from_secs(1)..=Duration::from_secs(30);
    let timeout = parse_span(text).ok().filter(|timeout| allowed.contains(timeout));
    timeout.ok_or("expected a time span from 1s to 30s, with its unit")
}

impl WebhookArgs {
    /// What they come to.
    pub(super) fn webhooks(&self) -> Result<Webhooks, Failure> {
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
        let client = match &self.webhook_ca_file {
            Some(path) => Client::with_ca_file(guard, path)
                .map_err(|error| Failure::usage(format!("webhook_ca_file: {error}")))
                .map_err(Failure::of_setting("webhook_ca_file"))?,
            None => Client::new(guard),
        };
        let webhooks = Webhooks::new(self.keys()?, client).deadline(self.webhook_timeout);
        let webhooks =
            webhooks.source(&self.webhook_source).map_err(Failure::of_setting("webhook_source"))?;
        let Some(origin) = self.webhook_origin.as_deref().filter(|origin| !origin.is_empty())
        else {
            return Ok(webhooks);
        };
        Ok(webhooks.ask_for_consent(origin))
    }

    /// The master keys.
    pub(super) fn keys(&self) -> Result<Option<MasterKeys>, Failure> {
        read_keys(self.master_key.as_deref(), self.master_key_file.as_deref())
    }

    /// For a development server: a master key beside `directory` that is made when there is none,
    /// and receivers on this machine. Returns the file.
    pub(super) fn for_development(&mut self, directory: &Path) -> Result<Option<PathBuf>, Failure> {
        if self.webhook_allow.is_empty() {
            self.webhook_allow = vec!["127.0.0.0/8".into(), "::1".into()];
        }
        if self.master_key.is_some() || self.master_key_file.is_some() {
            return Ok(None);
        }
        let mut path = directory.as_os_str().to_owned();
        path.push(".master-key");
        let path = PathBuf::from(path);
        let made = make_file(&path, &MasterKeys::generate());
        made.map_err(|error| {
            Failure::usage(format!("no master key can be kept in {}: {error}", path.display()))
        })?;
        self.master_key_file = Some(path.clone());
        Ok(Some(path))
    }
}

/// The master keys of a command that has no flags for them.
pub(super) fn keys_beside(config: &Config) -> Result<Option<MasterKeys>, Failure> {
    let value = |variable: &str, key: &str| {
        variables::get(variable).or_else(|| config.value(key).map(str::to_owned))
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

/// Writes a file that only its owner may read, unless there is one.
fn make_file(path: &Path, text: &str) -> std::io::Result<()> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;
    let options = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    match options {
        Ok(mut file) => file.write_all(text.as_bytes()),
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(()),
        Err(error) => Err(error),
    }
}

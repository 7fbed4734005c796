//! Translates sink settings into Kafka client configuration.
//!
//! Invalid settings return [`Invalid`], which never includes the password. By default, the
//! client's timeouts are shorter than the default timeout of an attempt.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::{Invalid, Settings};
use postrider_tls::{CertificateDer, SystemStore};
use rdkafka::ClientConfig;
use rdkafka::config::RDKafkaLogLevel;
use rustls_pki_types::pem::PemObject as _;
use webpki_root_certs::TLS_SERVER_ROOT_CERTS;

use super::{PASSWORD, TIMEOUT_MS, msk, oauth};
use crate::broker_url::BrokerUrl;
use crate::certificates::CaFile;
use crate::client_certificate::Loaded;

/// The default timeout for acknowledgements and other requests.
const RESPONSE_TIMEOUT_MS: u64 = 10_000;
/// How long to wait before reporting a topic as missing: a new topic takes a moment to propagate to
/// every broker.
pub(super) const NEW_TOPIC_MS_MAX: u64 = 3_000;
/// How long metadata is used. Azure Event Hubs requires less than four minutes.
pub(super) const METADATA_AGE_MS_MAX: u64 = 180_000;

/// Builds the producer configuration from a subscription's settings.
pub(super) fn config(settings: &Settings) -> Result<ClientConfig, Invalid> {
    let mut config = connection_config(settings)?;
    let timeout_ms = timeout_ms(settings);

    config
        // A connection that the broker closes is reported only in the log, at this level.
        .set_log_level(RDKafkaLogLevel::Info)
        .set("client.id", "postrider")
        // Implies `acks=all` and preserves order across the client's retries.
        .set("enable.idempotence", "true")
        .set("message.timeout.ms", timeout_ms.to_string())
        .set("request.timeout.ms", timeout_ms.to_string())
        .set("socket.timeout.ms", timeout_ms.to_string())
        // Load balancers, such as that of Azure Event Hubs, drop idle connections silently.
        .set("socket.keepalive.enable", "true")
        .set("metadata.max.age.ms", METADATA_AGE_MS_MAX.to_string())
        // A third of the age, as in the client's defaults.
        .set("topic.metadata.refresh.interval.ms", (METADATA_AGE_MS_MAX / 3).to_string())
        .set("reconnect.backoff.max.ms", "1000")
        .set("topic.metadata.propagation.max.ms", NEW_TOPIC_MS_MAX.to_string())
        // A batch is queued all at once, so waiting for more records gains nothing.
        .set("linger.ms", "0")
        // Otherwise the client would not ask `partitions` about records without a key.
        .set("sticky.partitioning.linger.ms", "0")
        .set("compression.type", settings.text("compression"))
        .set("message.max.bytes", settings.text("record_bytes_max"));
    Ok(config)
}

/// Returns how long to wait for an acknowledgement.
pub(super) fn timeout_ms(settings: &Settings) -> u64 {
    match settings.number(TIMEOUT_MS.name) {
        0 => RESPONSE_TIMEOUT_MS,
        given => given,
    }
}

/// Returns whether the host or the user is one of Azure Event Hubs.
pub(super) fn is_event_hubs(brokers: &[BrokerUrl]) -> bool {
    brokers.iter().any(|BrokerUrl { url, login, .. }| {
        url.host_str().is_some_and(|host| host.to_ascii_lowercase().contains(".servicebus."))
            || login.as_ref().is_some_and(|(user, _)| user == "$ConnectionString")
    })
}

/// Parses the bootstrap brokers.
pub(super) fn brokers(settings: &Settings) -> Result<Vec<BrokerUrl>, Invalid> {
    settings.text("url").split(',').map(parse).collect()
}

/// Returns whether the brokers are reached over TLS. The first decides for all.
pub(super) fn uses_tls(brokers: &[BrokerUrl]) -> bool {
    brokers.first().is_some_and(|first| first.url.scheme() == "kafkas")
}

/// Makes the client present a certificate.
pub(super) fn present(config: &mut ClientConfig, loaded: &Loaded) {
    // The file may contain the key too.
    let chain = CertificateDer::pem_slice_iter(loaded.certificate.as_bytes()).flatten();
    config.set("ssl.certificate.pem", chain.map(|der| pem(&der)).collect::<String>());
    config.set("ssl.key.pem", &*loaded.key);
}

/// Configures the brokers, the login and the trusted certificates.
pub(crate) fn connection_config(settings: &Settings) -> Result<ClientConfig, Invalid> {
    let brokers = brokers(settings)?;
    let first =
        brokers.first().ok_or_else(|| Invalid::new("url", "must list at least one broker"))?;
    let is_alike = |broker: &BrokerUrl| {
        broker.url.scheme() == first.url.scheme() && broker.login == first.login
    };
    // A client has one login for all brokers of a cluster, so later URLs may leave it out.
    if !brokers.iter().all(|broker| is_alike(broker) || broker.login.is_none()) {
        return Err(Invalid::new("url", "lists brokers with different users or schemes"));
    }

    let uses_tls = uses_tls(&brokers);
    let mechanism = settings.text("mechanism");
    let uses_token = [oauth::MECHANISM, msk::MECHANISM].contains(&mechanism);
    if uses_token && first.login.is_some() {
        return Err(Invalid::new("url", format!("has a login, which {mechanism} does not use")));
    }

    let protocol = match (first.login.is_some() || uses_token, uses_tls) {
        (false, false) => "plaintext",
        (false, true) => "ssl",
        (true, false) => "sasl_plaintext",
        (true, true) => "sasl_ssl",
    };
    let servers: Vec<String> = brokers.iter().map(host_port).collect();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", servers.join(",")).set("security.protocol", protocol);

    if let Some((user, password)) = login(settings, first)? {
        config
            .set("sasl.mechanism", mechanism)
            .set("sasl.username", user)
            .set("sasl.password", password);
    }
    if uses_token {
        config.set("sasl.mechanism", oauth::MECHANISM);
    }

    // An OAuth provider is always reached over TLS.
    let ca_file = CaFile::of(settings, uses_tls || uses_token)?;
    if uses_tls {
        config.set("ssl.ca.pem", trusted(&ca_file)?);
    }
    Ok(config)
}

/// Returns the user of the broker's URL, with the password from the URL or from `password`.
fn login<'a>(
    settings: &'a Settings,
    broker: &'a BrokerUrl,
) -> Result<Option<(&'a str, &'a str)>, Invalid> {
    let separate = settings.text(PASSWORD.name).trim_end_matches(['\r', '\n']);
    if !separate.is_empty() && !broker.login.as_ref().is_some_and(|(_, inline)| inline.is_empty()) {
        let problem = "needs a `url` with a user and no password, such as kafkas://app@host";
        return Err(Invalid::new(PASSWORD.name, problem));
    }
    if separate.contains('\0') {
        return Err(Invalid::new(PASSWORD.name, "contains NUL"));
    }

    let Some((user, inline)) = &broker.login else { return Ok(None) };
    let password = if separate.is_empty() { inline.as_str() } else { separate };
    Ok(Some((user.as_str(), password)))
}

/// Returns every trusted certificate as PEM. The client's own default would be the directory that
/// OpenSSL was compiled with, which for the packages exists on no system.
fn trusted(ca_file: &CaFile) -> Result<String, Invalid> {
    let named = ca_file.read()?;
    let (public, system) = if ca_file.is_exclusive {
        (&[][..], &[][..])
    } else {
        (TLS_SERVER_ROOT_CERTS, &SystemStore::get().certificates[..])
    };
    Ok(named.iter().chain(public).chain(system).map(|der| pem(der)).collect())
}

fn parse(url: &str) -> Result<BrokerUrl, Invalid> {
    let broker = BrokerUrl::parse(url)?;
    match broker.url.path() {
        "" | "/" => Ok(broker),
        _ => Err(Invalid::new("url", "has a path; the topic belongs in `topic`")),
    }
}

fn host_port(BrokerUrl { url, .. }: &BrokerUrl) -> String {
    format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(9092))
}

fn pem(der: &[u8]) -> String {
    let lines: Vec<String> = der.chunks(48).map(|line| BASE64_STANDARD.encode(line)).collect();
    format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config_for(url: &str) -> Result<ClientConfig, Invalid> {
        let settings = [("url", url), ("mechanism", "PLAIN"), ("compression", "none")];
        config(&Settings::from([
            settings[0],
            settings[1],
            settings[2],
            ("record_bytes_max", "1000"),
        ]))
    }

    #[test]
    fn the_url_sets_brokers_credentials_and_protocol() {
        let config = config_for("kafkas://app:p%40ss@a:9093, kafkas://b").expect("valid");
        assert_eq!(config.get("bootstrap.servers"), Some("a:9093,b:9092"));
        assert_eq!(config.get("security.protocol"), Some("sasl_ssl"));
        assert_eq!(config.get("sasl.username"), Some("app"));
        assert_eq!(config.get("sasl.password"), Some("p@ss"));
        let config = config_for("kafka://a").expect("valid");
        assert_eq!(config.get("security.protocol"), Some("plaintext"));
        assert_eq!(config.get("sasl.password"), None);
    }

    #[test]
    fn tls_trusts_the_built_in_roots_and_the_system_store_without_a_ca_file() {
        let config = config_for("kafkas://a").expect("valid");
        let trusted = config.get("ssl.ca.pem").expect("certificates");
        let expected = TLS_SERVER_ROOT_CERTS.len() + SystemStore::get().certificates.len();
        assert_eq!(trusted.matches("BEGIN CERTIFICATE").count(), expected);
        config.create_native_config().expect("the client accepts them");
        assert_eq!(config_for("kafka://a").expect("valid").get("ssl.ca.pem"), None);
    }

    #[test]
    fn the_producer_is_idempotent() {
        let config = config_for("kafka://a").expect("valid");
        assert_eq!(config.get("enable.idempotence"), Some("true"));
    }

    #[test]
    fn the_timeout_applies_to_records_requests_and_sockets() {
        for (given, expected) in [("", "10000"), ("30000", "30000")] {
            let settings = Settings::from([("url", "kafka://a"), ("timeout_ms", given)]);
            let config = config(&settings).expect("valid");
            for name in ["message.timeout.ms", "request.timeout.ms", "socket.timeout.ms"] {
                assert_eq!(config.get(name), Some(expected), "{name}");
            }
        }
    }

    #[test]
    fn invalid_urls_are_rejected_without_leaking_the_password() {
        for url in [
            "kafka://",
            "kafka://a/topic",
            "kafka://u:s3cret@a:x",
            "kafka://u:s3cret@a,kafka://v:s3cret@b",
        ] {
            let refused = config_for(url).expect_err(url).to_string();
            assert!(refused.starts_with("url: ") && !refused.contains("s3cret"), "{refused}");
        }
    }
}

//! Where the brokers are and how to be let in, in the words of the client.
//!
//! How it fails: [`Invalid`] for an address that is none or an option that this build of the client
//! does not know; errors never repeat the password. Invariant: the client gives up before the time
//! of an attempt is over, which by default is 30 seconds.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::{Invalid, Settings};
use postrider_tls::SystemStore;
use rdkafka::ClientConfig;

use crate::broker_url::BrokerUrl;
use crate::certificates::CaFile;

/// How long a record may take until it is acknowledged, and a broker to answer a question.
const ANSWER_MS_MAX: u64 = 10_000;
/// After this long a topic that is not there is said to be missing: a new one needs a moment until
/// every broker knows it.
const NEW_TOPIC_MS_MAX: u64 = 3_000;

/// What the client is to do, by the settings of a subscription.
pub(super) fn config(settings: &Settings) -> Result<ClientConfig, Invalid> {
    let mut config = connection_config(settings)?;
    config
        .set("client.id", "postrider")
        // It stands for `acks=all` and for an order that holds when the client sends again.
        .set("enable.idempotence", "true")
        .set("message.timeout.ms", ANSWER_MS_MAX.to_string())
        .set("request.timeout.ms", ANSWER_MS_MAX.to_string())
        .set("socket.timeout.ms", ANSWER_MS_MAX.to_string())
        .set("reconnect.backoff.max.ms", "1000")
        .set("topic.metadata.propagation.max.ms", NEW_TOPIC_MS_MAX.to_string())
        // The records of a batch come at once; there is nothing to wait for.
        .set("linger.ms", "0")
        // The choice of Java's clients, so that topics of both can be joined by partition.
        .set("partitioner", "murmur2_random")
        .set("compression.type", settings.text("compression"))
        .set("message.max.bytes", settings.text("record_bytes_max"));
    Ok(config)
}

/// The brokers, the login and the trusted certificates.
pub(crate) fn connection_config(settings: &Settings) -> Result<ClientConfig, Invalid> {
    let brokers = settings.text("url").split(',').map(parse).collect::<Result<Vec<_>, _>>()?;
    let first = brokers.first().ok_or_else(|| Invalid::new("url", "names no broker"))?;
    let is_alike = |broker: &BrokerUrl| {
        broker.url.scheme() == first.url.scheme() && broker.login == first.login
    };
    // A client has one login for all brokers of a cluster, so later URLs may leave it out.
    if !brokers.iter().all(|broker| is_alike(broker) || broker.login.is_none()) {
        return Err(Invalid::new("url", "names brokers with different users or schemes"));
    }
    let uses_tls = first.url.scheme() == "kafkas";
    let protocol = match (&first.login, uses_tls) {
        (None, false) => "plaintext",
        (None, true) => "ssl",
        (Some(_), false) => "sasl_plaintext",
        (Some(_), true) => "sasl_ssl",
    };
    let places: Vec<String> = brokers.iter().map(place).collect();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", places.join(",")).set("security.protocol", protocol);
    if let Some((user, password)) = &first.login {
        config
            .set("sasl.mechanism", settings.text("mechanism"))
            .set("sasl.username", user)
            .set("sasl.password", password);
    }
    let ca_file = CaFile::of(settings, uses_tls)?;
    let named = ca_file.read()?;
    if !named.is_empty() {
        // The option replaces the system's store, so the store is made a part of it.
        let system = if ca_file.is_exclusive { &[][..] } else { &SystemStore::get().certificates };
        let trusted = named.iter().chain(system);
        config.set("ssl.ca.pem", trusted.map(|der| pem(der)).collect::<String>());
    }
    Ok(config)
}

fn parse(url: &str) -> Result<BrokerUrl, Invalid> {
    let broker = BrokerUrl::parse(url)?;
    match broker.url.path() {
        "" | "/" => Ok(broker),
        _ => Err(Invalid::new("url", "has a path; the topic belongs in `topic`")),
    }
}

fn place(BrokerUrl { url, .. }: &BrokerUrl) -> String {
    format!("{}:{}", url.host_str().unwrap_or_default(), url.port().unwrap_or(9092))
}

fn pem(der: &[u8]) -> String {
    let lines: Vec<String> = der.chunks(48).map(|line| BASE64_STANDARD.encode(line)).collect();
    format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(url: &str) -> Result<ClientConfig, Invalid> {
        let settings = [("url", url), ("mechanism", "PLAIN"), ("compression", "none")];
        config(&Settings::from([
            settings[0],
            settings[1],
            settings[2],
            ("record_bytes_max", "1000"),
        ]))
    }

    #[test]
    fn the_url_says_where_who_and_how_safe() {
        let config = told("kafkas://app:p%40ss@a:9093, kafkas://b").expect("valid");
        assert_eq!(config.get("bootstrap.servers"), Some("a:9093,b:9092"));
        assert_eq!(config.get("security.protocol"), Some("sasl_ssl"));
        assert_eq!(config.get("sasl.username"), Some("app"));
        assert_eq!(config.get("sasl.password"), Some("p@ss"));
        let config = told("kafka://a").expect("valid");
        assert_eq!(config.get("security.protocol"), Some("plaintext"));
        assert_eq!(config.get("sasl.password"), None);
    }

    #[test]
    fn addresses_that_are_none_are_refused_without_their_password() {
        for url in [
            "kafka://",
            "kafka://a/topic",
            "kafka://u:s3cret@a:x",
            "kafka://u:s3cret@a,kafka://v:s3cret@b",
        ] {
            let refused = told(url).expect_err(url).to_string();
            assert!(refused.starts_with("url: ") && !refused.contains("s3cret"), "{refused}");
        }
    }
}

//! The IAM login of Amazon MSK, whose token is a presigned URL.
//!
//! A token names no cluster, so its receiver could log in to any other in the region. The machine's
//! credentials therefore sign only for the hosts of MSK, and for those in [`HOSTS_VARIABLE`].

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use postrider_core::{Invalid, Setting, SettingKind, Settings};
use reqsign_aws_v4::Credential;
use reqsign_core::time::Timestamp;

use super::token::Token;
use crate::broker_url::BrokerUrl;
use crate::login::aws::{ACCESS_KEY_ID, ACCESS_KEY_SECRET, PROFILE, Source, is_region};
use crate::login::presign::{LIFETIME, Request};
use crate::login::{Found, Login};

pub(super) const MECHANISM: &str = "AWS_MSK_IAM";
pub(super) const SETTINGS: [Setting; 4] = [REGION, ACCESS_KEY_ID, ACCESS_KEY_SECRET, PROFILE];

const REGION: Setting = Setting::optional(
    "region",
    SettingKind::Text,
    "For AWS_MSK_IAM: the cluster's region, if the brokers' names do not show it.",
);

/// The variable that lists further hosts, separated by commas, for the machine's credentials.
const HOSTS_VARIABLE: &str = "POSTRIDER_MSK_HOSTS";

/// Makes tokens from AWS credentials.
pub(super) struct Signer {
    region: String,
    source: Source,
    login: Login<Credential>,
}

impl Signer {
    pub(super) fn of(settings: &Settings, brokers: &[BrokerUrl]) -> Result<Self, Invalid> {
        let host = |broker: &BrokerUrl| broker.url.host_str().unwrap_or_default().to_lowercase();
        let hosts: Vec<String> = brokers.iter().map(host).collect();
        let region = match settings.text(REGION.name).trim() {
            "" => hosts.iter().find_map(|host| region_of(host)).unwrap_or_default(),
            given => given,
        };
        if !is_region(region) {
            let problem = "must be set to the cluster's region, such as eu-west-1";
            return Err(Invalid::new(REGION.name, problem));
        }

        let source = Source::of(settings)?;
        let listed = std::env::var(HOSTS_VARIABLE).unwrap_or_default().to_lowercase();
        let is_trusted = |host: &str| {
            region_of(host) == Some(region) || listed.split(',').any(|name| name.trim() == host)
        };
        if !matches!(source, Source::Keys(_))
            && let Some(host) = hosts.iter().find(|host| !is_trusted(host))
        {
            let problem = format!(
                "{host} is not a broker of MSK in {region}, so it does not get the machine's \
                 credentials; set `access_key_id` and `access_key_secret`, or list the host in \
                 {HOSTS_VARIABLE}"
            );
            return Err(Invalid::new("url", problem));
        }

        Ok(Self { region: region.to_owned(), source, login: Login::new() })
    }

    pub(super) async fn token(&self) -> Result<Found<Token>, String> {
        let loading = Box::pin(self.source.load(self.login.context(), &self.region));
        let Found { credential, source } = self.login.get(loading).await?;
        let credential = sign(&credential, &self.region, Timestamp::now())
            .ok_or_else(|| format!("cannot sign with the credentials from {source}"))?;
        Ok(Found { credential, source })
    }

    pub(super) fn forget(&self) {
        self.login.forget();
    }
}

/// Returns the region of a host of MSK. The domain alone proves nothing, because customers of AWS
/// run their own servers under it.
fn region_of(host: &str) -> Option<&str> {
    let domains = [".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu"];
    let rest = domains.iter().find_map(|domain| host.strip_suffix(domain))?;
    let (rest, region) = rest.rsplit_once('.')?;
    let (_, service) = rest.rsplit_once('.')?;
    let is_name = host.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
    let is_msk = matches!(service, "kafka" | "kafka-serverless") && is_region(region);
    (is_name && is_msk).then_some(region)
}

/// Makes a token, which lasts no longer than its credentials.
fn sign(credential: &Credential, region: &str, now: Timestamp) -> Option<Token> {
    let url = presign(credential, region, now).ok()? + "&User-Agent=postrider";
    let left = credential.expires_in.map_or(LIFETIME, |end| {
        end.as_system_time().duration_since(now.as_system_time()).unwrap_or_default()
    });
    Token::new(&BASE64_URL_SAFE_NO_PAD.encode(url), now, left.min(LIFETIME))
}

/// Presigns the request to connect.
fn presign(credential: &Credential, region: &str, now: Timestamp) -> reqsign_core::Result<String> {
    let request = Request {
        host: &format!("kafka.{region}.amazonaws.com"),
        region,
        service: "kafka-cluster",
        parameters: &[("Action", "kafka-cluster:Connect")],
    };
    Ok(format!("https://{}", request.presign(credential, now)?))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// The signatures are from aws-msk-iam-sasl-signer-python 1.0.2, with its clock fixed.
    #[test]
    fn the_signature_is_that_of_the_signer_from_aws() {
        for (session, signature) in [
            (None, "5a743cd7153f8ddf611c92608d02ab34ce24f71185f757e90613cc87ecdac4a9"),
            (Some("a+b/c= ~*"), "ff655ca35a0f58c168a275dd03f35c37a8db7e38d6458ed01a71d98a2bef1835"),
        ] {
            let credential = Credential {
                access_key_id: "KEY".into(),
                secret_access_key: "secret".into(),
                session_token: session.map(Into::into),
                expires_in: None,
            };
            let now = "2026-01-02T03:04:05Z".parse().unwrap();
            let url = presign(&credential, "eu-west-1", now).unwrap();
            assert!(url.ends_with(signature), "{url}");
        }
    }

    #[test]
    fn a_token_lasts_no_longer_than_its_credentials() {
        let after = |minutes| Timestamp::default() + Duration::from_mins(minutes);
        for (left, expected) in [(None, 15), (Some(60), 15), (Some(3), 3)] {
            let credential = Credential { expires_in: left.map(after), ..Credential::default() };
            let token = sign(&credential, "eu-west-1", after(0)).unwrap();
            assert_eq!(token.expires_at, after(expected));
        }
    }

    #[test]
    fn only_the_hosts_of_msk_have_a_region() {
        for (host, region) in [
            ("b-1.shop.abc.c2.kafka.eu-west-1.amazonaws.com", Some("eu-west-1")),
            ("boot-abc.c1.kafka-serverless.us-east-2.amazonaws.com", Some("us-east-2")),
            ("b-2.shop.abc.c4.kafka.cn-north-1.amazonaws.com.cn", Some("cn-north-1")),
            ("bucket.kafka.s3-eu-west-1.amazonaws.com", None),
            ("kafka.elb.eu-west-1.amazonaws.com", None),
            ("b.kafka.eu-west-1.amazonaws.com.example", None),
            ("example%00.kafka.eu-west-1.amazonaws.com", None),
        ] {
            assert_eq!(region_of(host), region, "{host}");
        }
    }
}

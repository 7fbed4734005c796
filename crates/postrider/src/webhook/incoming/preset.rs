//! What each known sender signs, where it puts id, type and subject, and how it tests a URL.

use postrider_webhook::{Algorithm, HmacScheme, Scheme};

use super::request::{Request, header};
use crate::Error;
use crate::fields::Values;
use crate::webhook::{hmac, refused};

/// The settings that only the preset `hmac` takes.
const OF_HMAC: [&str; 5] =
    ["signature_header", "signature_prefix", "algorithm", "timestamp_header", "signed_content"];

/// Finds a subject at a location that no selector can name.
pub(super) type Resource = fn(&Request<'_>) -> Option<String>;

/// A sender's conventions. The texts are selectors.
pub(super) struct Preset {
    pub(super) id: &'static str,
    pub(super) event_type: &'static str,
    pub(super) subject: &'static str,
    /// Looks for the subject before the selector `subject` does.
    pub(super) resource: Option<Resource>,
    /// The headers that the event keeps, because the body lacks what they say.
    pub(super) headers: &'static [&'static str],
    /// Whether those, and the header of the signature, may also come without their `x-`.
    pub(super) may_omit_x: bool,
    pub(super) handshake: Option<Handshake>,
}

const STANDARD: Preset = Preset {
    id: "header:webhook-id, header:svix-id",
    event_type: "$.type, $.event_type, $.eventType",
    subject: "$.data.id",
    resource: None,
    headers: &[],
    may_omit_x: false,
    handshake: None,
};

const STRIPE: Preset = Preset {
    id: "$.id",
    event_type: "$.type",
    subject: "$.data.object.id, $.related_object.id",
    ..STANDARD
};

const GITHUB: Preset = Preset {
    id: "header:x-github-delivery",
    event_type: "header:x-github-event + $.action",
    subject: "$.repository.full_name, $.organization.login",
    headers: &["x-github-event", "x-github-hook-id"],
    handshake: Some(Handshake::GitHub),
    ..STANDARD
};

const SHOPIFY: Preset = Preset {
    // All webhooks for one action of a merchant share their event id, so the topic and the hash of
    // the body tell them apart.
    id: "header:x-shopify-event-id + header:x-shopify-topic + hash, header:x-shopify-webhook-id, \
         header:shopify-webhook-id",
    event_type: "header:x-shopify-topic, header:shopify-topic + header:shopify-action",
    subject: "$.admin_graphql_api_id, header:shopify-resource-id, header:x-shopify-shop-domain, \
              header:shopify-shop-domain",
    resource: Some(shopify_resource),
    headers: &[
        "x-shopify-api-version",
        "x-shopify-event-id",
        "x-shopify-shop-domain",
        "x-shopify-triggered-at",
    ],
    may_omit_x: true,
    ..STANDARD
};

/// A delivery of Shopify's Events has the id of its `Product` in the variable `productId`, and so
/// on for each topic. The other variables are about parts of that resource.
fn shopify_resource(request: &Request<'_>) -> Option<String> {
    let topic = header(request.headers, "shopify-topic")?;
    let (initial, rest) = topic.split_at_checked(1)?;
    request.at(&format!("query_variables.{}{rest}Id", initial.to_ascii_lowercase()))
}

const SLACK: Preset = Preset {
    id: "$.event_id, $.trigger_id, hash",
    event_type: "$.event.type, $.type, $.command",
    subject: "$.event.channel, $.channel_id, $.channel.id, $.team_id, $.team.id",
    handshake: Some(Handshake::Slack),
    ..STANDARD
};

const HMAC: Preset = Preset { id: "hash", subject: "", ..STANDARD };

/// Returns a source's preset and its way of signing.
pub(super) fn of(values: &Values) -> Result<(&'static Preset, Scheme), Error> {
    let sha256 = |header: &str, prefix: &str, timestamp_header: Option<&str>, content: &str| {
        Scheme::Hmac(HmacScheme {
            header: header.to_owned(),
            prefix: prefix.to_owned(),
            algorithm: Algorithm::Sha256,
            timestamp_header: timestamp_header.map(str::to_owned),
            content: content.to_owned(),
        })
    };

    let slack_time = Some("x-slack-request-timestamp");
    let found = match values.text("preset") {
        "standard" | "svix" => (&STANDARD, Scheme::Standard),
        "stripe" => (&STRIPE, Scheme::Stripe),
        "github" => (&GITHUB, sha256("x-hub-signature-256", "sha256=", None, "{body}")),
        "shopify" => (&SHOPIFY, sha256("x-shopify-hmac-sha256", "", None, "{body}")),
        "slack" => {
            (&SLACK, sha256("x-slack-signature", "v0=", slack_time, "v0:{timestamp}:{body}"))
        }
        "hmac" => return Ok((&HMAC, Scheme::Hmac(hmac::scheme(values)?))),
        _ => return Err(refused("preset", "is unknown to this version")),
    };

    match OF_HMAC.into_iter().find(|key| !values.get(key).is_null()) {
        Some(key) => Err(refused(key, "is only for the preset hmac")),
        None => Ok(found),
    }
}

/// A sender that tests a URL with a request that is no event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Handshake {
    GitHub,
    Slack,
}

impl Handshake {
    /// Whether this is Slack's check of the certificate, which may come without a signature.
    pub(super) fn is_unsigned_probe(self, body: &[u8]) -> bool {
        let fields = || body.split(|byte| *byte == b'&');
        self == Self::Slack
            && fields().any(|field| field == b"ssl_check=1")
            // A message in JSON may contain the same text.
            && !body.trim_ascii_start().starts_with(b"{")
    }

    /// Returns the body of the response, if a verified request is a test.
    pub(super) fn answer(self, request: &Request<'_>) -> Option<String> {
        match self {
            Self::GitHub => {
                (header(request.headers, "x-github-event")? == "ping").then(String::new)
            }
            Self::Slack if request.at("type")? == "url_verification" => request.at("challenge"),
            Self::Slack => None,
        }
    }
}

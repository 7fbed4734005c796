//! Presigned URLs, which MSK and RDS take as passwords.
//!
//! The signer of `reqsign` cannot make them: it signs `UNSIGNED-PAYLOAD` as S3 expects, where these
//! services expect the hash of an empty body.

use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqsign_aws_v4::{Credential, EMPTY_STRING_SHA256};
use reqsign_core::hash::{hex_hmac_sha256, hex_sha256, hmac_sha256};
use reqsign_core::time::Timestamp;

use super::Ring;

/// The life of a URL, as in AWS's own signers.
pub(crate) const LIFETIME: Duration = Duration::from_mins(15);
const ALGORITHM: &str = "AWS4-HMAC-SHA256";
/// The characters that are escaped in a signed query.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// A `GET` of a host's root.
pub(crate) struct Request<'a> {
    pub(crate) host: &'a str,
    pub(crate) region: &'a str,
    pub(crate) service: &'a str,
    /// In the order of their names, which must all sort before `X-Amz`.
    pub(crate) parameters: &'a [(&'a str, &'a str)],
}

impl Request<'_> {
    /// Returns the signed URL, without its scheme.
    pub(crate) fn presign(
        &self,
        credential: &Credential,
        now: Timestamp,
    ) -> reqsign_core::Result<String> {
        let Self { host, region, service, parameters } = self;
        let time = now.format_iso8601();
        let scope = format!("{}/{region}/{service}/aws4_request", now.format_date());

        let sorted = [
            ("X-Amz-Algorithm", ALGORITHM),
            ("X-Amz-Credential", &format!("{}/{scope}", credential.access_key_id)),
            ("X-Amz-Date", &time),
            ("X-Amz-Expires", &LIFETIME.as_secs().to_string()),
            ("X-Amz-Security-Token", credential.session_token.as_deref().unwrap_or_default()),
            ("X-Amz-SignedHeaders", "host"),
        ];

        let pairs = parameters.iter().chain(&sorted).filter(|(_, value)| !value.is_empty());
        let pairs =
            pairs.map(|(name, text)| format!("{name}={}", utf8_percent_encode(text, RESERVED)));
        let query = pairs.collect::<Vec<_>>().join("&");

        let request = format!("GET\n/\n{query}\nhost:{host}\n\nhost\n{EMPTY_STRING_SHA256}");
        let digest = hex_sha256(&Ring, request.as_bytes())?;
        let text = format!("{ALGORITHM}\n{time}\n{scope}\n{digest}");

        let mut key = format!("AWS4{}", credential.secret_access_key).into_bytes();
        for part in scope.split('/') {
            key = hmac_sha256(&Ring, &key, part.as_bytes())?.into();
        }
        let signature = hex_hmac_sha256(&Ring, &key, text.as_bytes())?;
        Ok(format!("{host}/?{query}&X-Amz-Signature={signature}"))
    }
}

//! Reads the settings of the preset `hmac`, which sources and endpoints share.

use postrider_http_client::HeaderName;
use postrider_webhook::{Algorithm, HmacScheme};

use super::refused;
use crate::Error;
use crate::fields::Values;

pub(super) fn scheme(values: &Values) -> Result<HmacScheme, Error> {
    let missing = || refused("signature_header", "is required with the preset hmac");
    let header = header_name(values, "signature_header")?.ok_or_else(missing)?.to_string();
    let timestamp_header = header_name(values, "timestamp_header")?.map(|name| name.to_string());

    let content = values.get("signed_content").as_str().unwrap_or("{body}").to_owned();
    let rest = content.replacen("{body}", "", 1).replace("{timestamp}", "");
    if !content.contains("{body}") || rest.contains(['{', '}']) {
        return Err(refused("signed_content", "must have {body} once, and may have {timestamp}"));
    }
    // A timestamp header must be signed, because anybody could change it otherwise.
    if content.contains("{timestamp}") != timestamp_header.is_some() {
        return Err(refused(
            "signed_content",
            "{timestamp} and a timestamp header need each other",
        ));
    }

    let algorithm = match values.text("algorithm") {
        "sha1" => Algorithm::Sha1,
        "sha512" => Algorithm::Sha512,
        _ => Algorithm::Sha256,
    };
    let prefix = values.text("signature_prefix").to_owned();
    Ok(HmacScheme { header, prefix, algorithm, timestamp_header, content })
}

/// Reads a setting that names a header.
pub(super) fn header_name(values: &Values, key: &'static str) -> Result<Option<HeaderName>, Error> {
    let name = values.get(key).as_str().map(HeaderName::try_from).transpose();
    name.map_err(|_| refused(key, "is not a valid header name"))
}

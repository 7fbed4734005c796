//! Checks the URL of the collector.

use ureq::http::Uri;

/// Rejects a malformed URL without quoting it, since it may contain a password.
pub(crate) fn check_url(url: &str) -> Result<(), &'static str> {
    // After an unescaped `/` in a password, a part of the login would be taken for the host.
    let is_valid = url.parse::<Uri>().is_ok_and(|uri| {
        let authority = uri.authority().map_or("", |authority| authority.as_str());
        let has_split_login =
            authority.contains(':') && authority.matches('@').count() < url.matches('@').count();
        uri.scheme().is_some() && !has_split_login
    });
    is_valid.then_some(()).ok_or(
        "the OTLP endpoint is not a URL such as http://localhost:4318; credentials belong in \
         OTEL_EXPORTER_OTLP_HEADERS",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_without_a_scheme_or_with_a_split_login_is_rejected() {
        assert_eq!(check_url("https://app:secret@collector:4318/v1/traces"), Ok(()));
        for url in ["collector:4318", "http://app:x@secret/9@collector", "http://a b"] {
            assert!(check_url(url).is_err(), "{url}");
        }
    }
}

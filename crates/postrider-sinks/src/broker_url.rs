//! Parses broker URLs for all sinks.
//!
//! An unescaped `/`, `?` or `#` in a password makes URL parsers mistake part of the login for the
//! host. Such a URL is rejected before any DNS lookup. Errors never quote the URL.

use percent_encoding::percent_decode_str;
use postrider_core::Invalid;
use postrider_core::settings::{broker_login, holds_secret, is_secret};
use url::Url;

const ESCAPES: &str =
    "in a login or a path, write @ as %40, / as %2F, ? as %3F, # as %23 and % as %25";

/// A checked URL. It has no `Debug`, which would print the password.
pub(crate) struct BrokerUrl {
    /// The URL without its login.
    pub(crate) url: Url,
    /// The decoded user name and password. One of the two may be empty.
    pub(crate) login: Option<(String, String)>,
}

impl BrokerUrl {
    pub(crate) fn parse(text: &str) -> Result<Self, Invalid> {
        let invalid = |problem: &str| Invalid::new("url", problem);
        if text.split(',').skip(1).any(|next| next.contains("://")) {
            return Err(invalid("lists several servers, but this sink supports only one"));
        }

        let mut url = Url::parse(text.trim())
            .map_err(|error| invalid(&format!("is not a valid URL ({error}); {ESCAPES}")))?;
        if url.host_str().is_none_or(str::is_empty) {
            return Err(invalid("has no host"));
        }
        if url.query_pairs().any(|(name, _)| is_secret(&name.to_lowercase())) {
            return Err(invalid("has credentials in its query string; use user:password@host"));
        }
        if broker_login(text).is_some_and(|login| login.contains(['/', '?', '#'])) {
            return Err(invalid(&format!("has an @ after the host; {ESCAPES}")));
        }

        let user = decode(url.username())?;
        let password = decode(url.password().unwrap_or(""))?;
        let login = (!user.is_empty() || !password.is_empty()).then_some((user, password));
        // The URL parser skips tabs and line breaks, even within `://`. A login that only it finds
        // would be neither encrypted nor hidden.
        if login.is_some() && !holds_secret("url", text) {
            return Err(invalid(&format!("must look like scheme://user:password@host; {ESCAPES}")));
        }

        url.set_password(None).and(url.set_username("")).map_err(|()| invalid("has no host"))?;
        Ok(Self { url, login })
    }

    /// Returns the host name or IP address, without IPv6 brackets.
    #[cfg(any(feature = "mqtt", feature = "rabbitmq", feature = "redis"))]
    pub(crate) fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default().trim_matches(['[', ']'])
    }
}

/// Decodes the percent-escapes in a part of a URL.
pub(crate) fn decode(part: &str) -> Result<String, Invalid> {
    let decoded = percent_decode_str(part).decode_utf8().map(Into::into);
    decoded.map_err(|_| Invalid::new("url", format!("has an escape that is not UTF-8; {ESCAPES}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_is_decoded_and_taken_out_of_the_url() {
        for (text, url, login) in [
            (" mqtt://b\r\n", "mqtt://b", None),
            ("mqtt://a%40x:p%2F%25@b:1", "mqtt://b:1", Some(("a@x", "p/%"))),
            ("mqtt://a:p@s s:+@[::1]", "mqtt://[::1]", Some(("a", "p@s s:+"))),
            ("redis://:p@b/2", "redis://b/2", Some(("", "p"))),
            ("amqp://127.0.0.1:1/team@shop", "amqp://127.0.0.1:1/team@shop", None),
            ("amqp://a:p@b/team@shop", "amqp://b/team@shop", Some(("a", "p"))),
            ("nats://token@b", "nats://b", Some(("token", ""))),
            ("amqp://a:p@b:5672/team@shop", "amqp://b:5672/team@shop", Some(("a", "p"))),
        ] {
            let parsed = BrokerUrl::parse(text).expect(text);
            assert_eq!(parsed.url.as_str(), url);
            assert_eq!(parsed.login, login.map(|(user, password)| (user.into(), password.into())));
        }
    }

    #[test]
    fn fuzzed_logins_are_always_treated_as_secrets() {
        let examples = [
            "redis://u:p%40@h:1/0?a=b",
            "amqp://u:p@h:1/v@x",
            "nats://token@[::1]",
            "redis:\n//u:p@h",
        ];
        postrider_fuzz::text(&examples, &|text| {
            if BrokerUrl::parse(text).is_ok_and(|url| url.login.is_some()) {
                assert!(holds_secret("url", text));
            }
        });
    }
}

//! A sign-in that waits for the provider, kept in the browser's cookie.
//!
//! The state, the nonce and the PKCE verifier are keyed hashes of the cookie's entry. Servers share
//! the key, so any of them can finish a sign-in, and beginning one stores nothing. An entry that
//! was altered, or that belongs to another browser, matches no state.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};

use crate::Keys;
use crate::hashing::{self, hex};
use crate::return_path::local_path;

/// How long a person has to sign in at the provider.
pub(crate) const LIFETIME: Duration = Duration::from_secs(600);
/// How many attempts a browser keeps, for several tabs.
const KEPT_MAX: usize = 3;
/// The longest page address that is remembered, in bytes. A cookie fits 4096.
const NEXT_BYTES_MAX: usize = 900;
const SEPARATOR: &str = "~";

/// An entry of the cookie: `START.SECRET.NEXT`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Attempt(String);

impl Attempt {
    /// Begins a sign-in that ends at the page `next`. `now` is in Unix seconds.
    pub(crate) fn new(next: &str, now: u64) -> Self {
        // An overlong address loses its query first.
        let path = next.split('?').next().unwrap_or_default();
        let next = [next, path].into_iter().find(|next| next.len() <= NEXT_BYTES_MAX);
        let next = URL_SAFE_NO_PAD.encode(next.unwrap_or_default());
        Self(format!("{now}.{}.{next}", hashing::secret()))
    }

    fn is_live(&self, now: u64) -> bool {
        let start = self.0.split('.').next().and_then(|start| start.parse::<u64>().ok());
        // The start may lie in the future, if the clock of the server that began it is ahead.
        start.is_some_and(|start| start.abs_diff(now) <= LIFETIME.as_secs())
    }

    /// Returns the page to open afterwards, which is always one of the panel.
    pub(crate) fn next(&self) -> String {
        let next = self.0.rsplit('.').next().and_then(|next| URL_SAFE_NO_PAD.decode(next).ok());
        local_path(&String::from_utf8(next.unwrap_or_default()).unwrap_or_default())
    }

    pub(super) fn state(&self, keys: &Keys) -> String {
        hex(&keys.oidc_hash("state", &self.0))
    }

    pub(super) fn nonce(&self, keys: &Keys) -> String {
        hex(&keys.oidc_hash("nonce", &self.0))
    }

    pub(super) fn verifier(&self, keys: &Keys) -> String {
        hex(&keys.oidc_hash("verifier", &self.0))
    }
}

/// A browser's attempts, newest first.
pub(crate) struct Attempts(Vec<Attempt>);

impl Attempts {
    /// Reads the attempts that have not expired.
    pub(crate) fn read(cookie: Option<&str>, now: u64) -> Self {
        let entries = cookie.unwrap_or_default().split(SEPARATOR).take(KEPT_MAX);
        let attempts = entries.map(|entry| Attempt(entry.to_owned()));
        Self(attempts.filter(|attempt| attempt.is_live(now)).collect())
    }

    pub(crate) fn add(&mut self, attempt: Attempt) {
        self.0.insert(0, attempt);
        self.0.truncate(KEPT_MAX);
    }

    /// Removes and returns the attempt with this state.
    pub(crate) fn take(&mut self, keys: &Keys, state: &str) -> Option<Attempt> {
        // Comparing hashes keeps the time from revealing the expected state.
        let wanted = Sha256::digest(state);
        let at = self.0.iter().position(|attempt| Sha256::digest(attempt.state(keys)) == wanted)?;
        Some(self.0.remove(at))
    }

    /// Returns the value of the cookie.
    pub(crate) fn cookie(&self) -> String {
        self.0.iter().map(|attempt| attempt.0.as_str()).collect::<Vec<_>>().join(SEPARATOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1_800_000_000;

    fn keys() -> Keys {
        Keys::new(vec![1; 32])
    }

    #[test]
    fn an_attempt_is_found_only_unaltered_and_within_ten_minutes() {
        let attempt = Attempt::new("/jobs?state=pending", NOW);
        let find = |cookie: &str, now| {
            let found = Attempts::read(Some(cookie), now).take(&keys(), &attempt.state(&keys()));
            found.map(|attempt| attempt.next())
        };
        assert_eq!(find(&attempt.0, NOW + 600).as_deref(), Some("/jobs?state=pending"));
        assert_eq!(find(&attempt.0, NOW + 601), None);
        assert_eq!(find(&attempt.0.replacen("18", "19", 1), 1_900_000_000), None);
        assert_eq!(find(&Attempt::new("/jobs?state=pending", NOW).0, NOW), None);
    }

    /// A server must be able to finish what a server of an earlier release began.
    #[test]
    fn the_secrets_of_a_cookie_never_change() {
        let state = "e8ef5c956dda12fa9f3f55c7412f9cccd3089e44bb8e6d7986cad32e906f72eb";
        let nonce = "c4f755b8d3e646ff122272cef51bc3f65ee092c0a57f1a3762cff57a5f35f881";
        let verifier = "ff9a465cf08919f75ba76224270fff71245a98e661f176581ff56304a7b22dda";
        let mut attempts = Attempts::read(Some("1800000000.ab.L2pvYnM"), NOW);
        let attempt = attempts.take(&keys(), state).unwrap();
        assert_eq!([attempt.nonce(&keys()), attempt.verifier(&keys())], [nonce, verifier]);
        assert_eq!(attempt.next(), "/jobs");
    }

    #[test]
    fn the_newest_attempts_fit_into_a_cookie() {
        let mut attempts = Attempts::read(None, NOW);
        for _ in 0..10 {
            attempts.add(Attempt::new(&format!("/{}", "a".repeat(NEXT_BYTES_MAX - 1)), NOW));
        }
        attempts.add(Attempt::new(&format!("/{}", "b".repeat(NEXT_BYTES_MAX - 1)), NOW));
        assert!(attempts.cookie().len() < 4000);
        assert!(attempts.0[0].next().starts_with("/b"));
        assert_eq!(Attempt::new(&format!("/jobs?{}", "a".repeat(1000)), NOW).next(), "/jobs");
    }

    #[test]
    fn fuzzed_cookies_never_lead_to_another_site() {
        let examples = ["1800000000.ab.L2pvYnM~1800000000.cd.Ly9hLmV4YW1wbGU", "~..~"];
        postrider_fuzz::text(&examples, &|text| {
            for next in Attempts::read(Some(text), NOW).0.iter().map(Attempt::next) {
                assert!(next.starts_with('/') && !next.starts_with("//"), "{next}");
            }
        });
    }
}

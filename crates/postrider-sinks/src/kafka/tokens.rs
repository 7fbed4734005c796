//! The tokens of one sink, from an OAuth provider or signed for Amazon MSK.
//!
//! A token outlives the client that used it, so that a broker's outage costs the provider nothing.

use std::ffi::CString;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use postrider_core::{Invalid, Settings};

use super::msk::{self, Signer};
use super::oauth::{self, Provider};
use super::token::Token;
use crate::broker_url::BrokerUrl;
use crate::login::{Found, Login};

/// The pause between two replacements of a provider's refused token, which doubles each time.
/// Providers ration and bill tokens.
const PAUSE_MIN: Duration = Duration::from_secs(10);
const PAUSE_MAX: Duration = Duration::from_mins(5);

/// The time of the last replacement of a refused token, and the pause that follows it.
#[derive(Default)]
struct Replaced(Mutex<Option<(Instant, Duration)>>);

impl Replaced {
    /// Returns whether a token may be replaced `now`, and counts that.
    fn allows_another(&self, now: Instant) -> bool {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let pause = match *last {
            Some((at, pause)) if now - at < pause => return false,
            Some((_, pause)) => (pause * 2).min(PAUSE_MAX),
            None => PAUSE_MIN,
        };
        *last = Some((now, pause));
        true
    }
}

enum Issuer {
    Provider(Provider),
    Signer(Signer),
}

pub(super) struct Tokens {
    issuer: Issuer,
    login: Login<Token>,
    replaced: Replaced,
}

impl Tokens {
    /// Returns `None` if the mechanism uses no tokens.
    pub(super) fn of(
        settings: &Settings,
        brokers: &[BrokerUrl],
        uses_tls: bool,
    ) -> Result<Option<Self>, Invalid> {
        let chosen = settings.text("mechanism");
        for (mechanism, own) in
            [(oauth::MECHANISM, &oauth::SETTINGS[..]), (msk::MECHANISM, &msk::SETTINGS[..])]
        {
            let given = own.iter().find(|setting| !settings.text(setting.name).trim().is_empty());
            if let Some(setting) = given.filter(|_| mechanism != chosen) {
                return Err(Invalid::new(setting.name, format!("needs `mechanism={mechanism}`")));
            }
        }

        let issuer = match chosen {
            oauth::MECHANISM => Issuer::Provider(Provider::of(settings)?),
            msk::MECHANISM if uses_tls => Issuer::Signer(Signer::of(settings, brokers)?),
            msk::MECHANISM => {
                return Err(Invalid::new("url", format!("must begin with kafkas:// for {chosen}")));
            }
            _ => return Ok(None),
        };
        Ok(Some(Self { issuer, login: Login::new(), replaced: Replaced::default() }))
    }

    /// Returns the cached token, or a new one if that is due.
    pub(super) async fn get(&self) -> Result<Found<Token>, String> {
        let issuing = async {
            match &self.issuer {
                Issuer::Provider(provider) => provider.token().await,
                Issuer::Signer(signer) => signer.token().await,
            }
        };
        self.login.get(Box::pin(issuing)).await
    }

    /// Drops a token that a broker refused, and what it was made from. A provider's token is kept
    /// if the previous one was dropped shortly before.
    pub(super) fn forget(&self) {
        match &self.issuer {
            Issuer::Provider(_) if !self.replaced.allows_another(Instant::now()) => return,
            Issuer::Provider(_) => {}
            Issuer::Signer(signer) => signer.forget(),
        }
        self.login.forget();
    }

    /// Returns the SASL extensions, with names and values in turn.
    pub(super) fn extensions(&self) -> &[CString] {
        match &self.issuer {
            Issuer::Provider(provider) => &provider.extensions,
            Issuer::Signer(_) => &[],
        }
    }

    /// Returns the remedy for a broker's refusal of `token`.
    pub(super) fn advice(&self, token: &Found<Token>) -> String {
        let source = token.source;
        match self.issuer {
            Issuer::Provider(_) => format!(
                "check that the broker accepts tokens from {source}, and `oauth_scope`, \
                 `oauth_audience` and `oauth_extensions`"
            ),
            Issuer::Signer(_) => format!(
                "check that the credentials from {source} are allowed kafka-cluster:Connect, and \
                 `region` and the port in `url`"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refused_tokens_are_replaced_ever_more_rarely() {
        let start = Instant::now();
        let replaced = Replaced::default();
        let is_allowed = |at: &u64| replaced.allows_another(start + Duration::from_secs(*at));
        let seconds = Vec::from_iter((0..1000).filter(is_allowed));
        assert_eq!(seconds, [0, 10, 30, 70, 150, 310, 610, 910]);
    }
}

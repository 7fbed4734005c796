//! The doctor's check of the provider: everything that can be tried without a person.

use std::collections::BTreeMap;

use postrider::admin::{Finding, Level};

use super::failure::Failure;
use super::signature::{self, ALGORITHMS};
use super::{Oidc, PRIVATE_ACCOUNTS, PRIVATE_ACCOUNTS_ADVICE};
use crate::hashing;

impl Oidc {
    /// Reads the provider's discovery document and keys. Tests the client's credentials with an
    /// invented code, which the provider may log as a failed sign-in.
    pub async fn examine(&self) -> Finding {
        let failure = match Box::pin(self.try_provider()).await {
            Ok(finding) => return finding,
            Err(failure) => failure,
        };
        let advice = match failure {
            Failure::Client(_) => "copy oidc_client_id and oidc_client_secret from the provider",
            Failure::Unreachable(_) => {
                "check oidc_issuer and the network; tokens and open sessions keep working"
            }
            _ => "compare oidc_issuer and the client's settings with docs/operating/sign-in.md",
        };
        finding(Level::Problem, failure.cause(), Some(advice))
    }

    async fn try_provider(&self) -> Result<Finding, Failure> {
        let metadata = self.0.metadata().await?;

        let is_accepted = |name: &String| name.parse().is_ok_and(signature::is_accepted);
        let algorithms = metadata.id_token_signing_alg_values_supported.as_ref();
        if algorithms.is_some_and(|names| !names.iter().any(is_accepted)) {
            let cause = format!("the provider signs ID tokens with none of {ALGORITHMS}");
            return Err(Failure::Misconfigured(cause));
        }

        let keys = self.0.keys(&metadata, None).await?.count();
        match self.0.redeem(&metadata, "postrider-doctor".to_owned(), hashing::secret()).await {
            // Entra ID refuses a malformed code before it looks at the client.
            Err(Failure::Code(error)) if error.contains("AADSTS") => {
                self.0.try_client(&metadata).await?;
            }
            Ok(_) | Err(Failure::Code(_)) => {}
            Err(failure) => return Err(failure),
        }

        let methods = metadata.code_challenge_methods_supported.as_ref();
        if methods.is_some_and(|methods| !methods.iter().any(|method| method == "S256")) {
            let found = "the provider does not offer PKCE with S256".to_owned();
            return Ok(finding(Level::Warning, found, Some("enable it for the client")));
        }

        if self.settings().admits_private_accounts() {
            let found = PRIVATE_ACCOUNTS.to_owned();
            return Ok(finding(Level::Warning, found, Some(PRIVATE_ACCOUNTS_ADVICE)));
        }

        let issuer = self.settings().issuer.as_str();
        let redirect_uri = self.redirect_uri();
        let found = format!("{issuer} responds; its client must allow {redirect_uri}");
        let mut passed = finding(Level::Ok, found, None);
        passed.numbers.insert("keys", keys.into());
        Ok(passed)
    }
}

fn finding(level: Level, found: String, advice: Option<&str>) -> Finding {
    let advice = advice.map(str::to_owned);
    let numbers = BTreeMap::new();
    Finding { check: "sign-in", level, found, advice, numbers }
}

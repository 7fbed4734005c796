//! Checks the answer with which the provider sends a browser back.

use serde::Deserialize;

use super::Oidc;
use super::attempt::Attempt;
use super::claims::Claims;
use super::failure::{Failure, oauth_error};
use crate::Keys;

/// The parameters with which the provider sends the browser back.
#[derive(Deserialize)]
pub(crate) struct Returned {
    #[serde(default)]
    pub(crate) state: String,
    code: Option<String>,
    iss: Option<String>,
    error: Option<String>,
    error_description: Option<String>,
}

/// Asks the provider who signed in. Returns its issuer and the person's claims.
pub(crate) async fn authenticate(
    Oidc(provider): &Oidc,
    keys: &Keys,
    attempt: &Attempt,
    returned: Returned,
) -> Result<(String, Claims), Failure> {
    if let Some(error) = &returned.error {
        return Err(Failure::Denied(oauth_error(error, returned.error_description.as_deref())));
    }

    let metadata = provider.metadata().await?;
    // RFC 9207: `iss` must match, and a provider that has promised it must send it.
    let is_promised = metadata.authorization_response_iss_parameter_supported == Some(true);
    if returned.iss.map_or(is_promised, |issuer| issuer != metadata.issuer) {
        return Err(Failure::invalid("it does not name the expected issuer"));
    }

    let code = returned.code.ok_or_else(|| Failure::invalid("it contains no code"))?;
    let tokens = provider.redeem(&metadata, code, attempt.verifier(keys)).await?;
    let claims = provider.claims(&metadata, &tokens, &attempt.nonce(keys)).await?;
    Ok((metadata.issuer.clone(), claims))
}

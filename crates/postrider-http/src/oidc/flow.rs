//! The authorization code flow with PKCE. `oauth2` writes the authorization URL and the token
//! request.

use std::pin::Pin;

use oauth2::basic::{
    BasicErrorResponse, BasicRevocationErrorResponse, BasicTokenIntrospectionResponse,
};
use oauth2::{
    AsyncHttpClient, AuthType, AuthUrl, AuthorizationCode, ClientId, ClientSecret, CsrfToken,
    EndpointNotSet, EndpointSet, HttpRequest, HttpResponse, PkceCodeChallenge, PkceCodeVerifier,
    RedirectUrl, RequestTokenError, Scope, StandardRevocableToken, TokenUrl,
};

use super::OidcSettings;
use super::attempt::Attempt;
use super::failure::{Failure, oauth_error};
use super::provider::{Metadata, Provider, UNEXPECTED_JSON, is_outage, parse};
use super::tokens::Tokens;
use crate::Keys;

/// A client that knows the authorization endpoint and the token endpoint.
type Client = oauth2::Client<
    BasicErrorResponse,
    Tokens,
    BasicTokenIntrospectionResponse,
    StandardRevocableToken,
    BasicRevocationErrorResponse,
    EndpointSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    EndpointSet,
>;

fn client(settings: &OidcSettings, metadata: &Metadata) -> Result<Client, Failure> {
    let invalid = |name: &'static str| {
        move |error| Failure::Misconfigured(format!("{name} is not a valid URL: {error}"))
    };

    let authorization = AuthUrl::new(metadata.authorization_endpoint.clone());
    let token = TokenUrl::new(metadata.token_endpoint.clone());
    let redirect = RedirectUrl::new(settings.redirect_uri());
    let mut client = oauth2::Client::new(ClientId::new(settings.client_id.clone()))
        .set_auth_uri(authorization.map_err(invalid("the authorization endpoint"))?)
        .set_token_uri(token.map_err(invalid("the token endpoint"))?)
        .set_redirect_uri(redirect.map_err(invalid("panel_address"))?);

    if let Some(secret) = &settings.client_secret {
        client = client.set_client_secret(ClientSecret::new(secret.0.clone()));
    }

    let methods = metadata.token_endpoint_auth_methods_supported.iter().flatten();
    let offers = |method: &str| methods.clone().any(|offered| offered == method);
    if offers("client_secret_post") && !offers("client_secret_basic") {
        client = client.set_auth_type(AuthType::RequestBody);
    }
    Ok(client)
}

impl Provider {
    /// Returns the URL at which the person signs in.
    pub(super) async fn authorization_url(
        &self,
        attempt: &Attempt,
        keys: &Keys,
    ) -> Result<String, Failure> {
        let verifier = PkceCodeVerifier::new(attempt.verifier(keys));
        let (url, _) = client(&self.settings, &*self.metadata().await?)?
            .authorize_url(|| CsrfToken::new(attempt.state(keys)))
            .add_scope(Scope::new(self.settings.scope()))
            .add_extra_param("nonce", attempt.nonce(keys))
            .set_pkce_challenge(PkceCodeChallenge::from_code_verifier_sha256(&verifier))
            .url();
        Ok(url.into())
    }

    /// Exchanges an authorization code for tokens.
    pub(super) async fn redeem(
        &self,
        metadata: &Metadata,
        code: String,
        verifier: String,
    ) -> Result<Tokens, Failure> {
        let client = client(&self.settings, metadata)?;
        let url = &metadata.token_endpoint;
        let exchange = client
            .exchange_code(AuthorizationCode::new(code))
            .set_pkce_verifier(PkceCodeVerifier::new(verifier));

        let endpoint = TokenEndpoint { provider: self, url };
        // Without the box, the compiler cannot prove that the callers' futures are `Send`.
        let response: Boxed<'_, _> = Box::pin(exchange.request_async(&endpoint));
        response.await.map_err(|error| match error {
            RequestTokenError::Request(failure) => failure,
            // Other errors are not shown, because they quote the response with its tokens.
            _ => Failure::Misconfigured(format!("{url} responded with {UNEXPECTED_JSON}")),
        })
    }

    /// Asks Entra ID for a token of the client itself, and fails if its secret is refused.
    pub(super) async fn try_client(&self, metadata: &Metadata) -> Result<(), Failure> {
        if self.settings.client_secret.is_none() {
            return Ok(());
        }

        let client = client(&self.settings, metadata)?;
        let url = &metadata.token_endpoint;
        let scope = oauth2::Scope::new(format!("{}/.default", self.settings.client_id));
        let exchange = client.exchange_client_credentials().add_scope(scope);
        let endpoint = TokenEndpoint { provider: self, url };

        let response: Boxed<'_, _> = Box::pin(exchange.request_async(&endpoint));
        match response.await {
            // Any other refusal is about the grant, which a sign-in does not need.
            Err(RequestTokenError::Request(failure)) if !matches!(failure, Failure::Code(_)) => {
                Err(failure)
            }
            _ => Ok(()),
        }
    }

    /// Sends the token request. Refusals are judged here, because `oauth2` drops their status.
    async fn request_tokens(
        &self,
        url: &str,
        request: HttpRequest,
    ) -> Result<HttpResponse, Failure> {
        let answer = self.send(url, request).await?;
        let body: serde_json::Value = serde_json::from_slice(&answer.body).unwrap_or_default();

        let Some(code) = body["error"].as_str().filter(|_| !is_outage(answer.status)) else {
            parse::<Tokens>(url, &answer)?;
            return Ok(HttpResponse::new(answer.body));
        };

        let mut description = body["error_description"].as_str().map(str::to_owned);
        if let Some(secret) = &self.settings.client_secret {
            description = description.map(|text| text.replace(&secret.0, "(secret)"));
        }

        let error = oauth_error(code, description.as_deref());
        if answer.status == 401 || matches!(code, "invalid_client" | "unauthorized_client") {
            return Err(Failure::Client(error));
        }
        Err(Failure::Code(error))
    }
}

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Lets `oauth2` send its request through the guarded client.
struct TokenEndpoint<'a> {
    provider: &'a Provider,
    url: &'a str,
}

impl<'c> AsyncHttpClient<'c> for TokenEndpoint<'_> {
    type Error = Failure;
    type Future = Boxed<'c, Result<HttpResponse, Failure>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.provider.request_tokens(self.url, request))
    }
}

//! Sign-in to the panel with OpenID Connect, against a provider of the tests' own.

mod in_browser;
mod keys;
mod provider;
mod quirks;
mod refusals;
mod sessions;
mod settings;
mod visitor;

use provider::{CLIENT, Provider, SECRET};

use crate::http::Served;
use crate::program::Program;

/// The flags of a public client, with a group for each role.
fn flags(provider: &Provider) -> Vec<&str> {
    let mut flags = vec!["--oidc-issuer", &provider.issuer, "--oidc-client-id", CLIENT];
    flags.extend(["--oidc-admin-groups", "owners,root@example.com"]);
    flags.extend(["--oidc-operator-groups", "ops", "--oidc-viewer-groups", "staff"]);
    flags
}

/// Starts a server that is a confidential client of `provider`.
async fn serve(provider: &Provider, more: &[&str]) -> Served {
    let flags = [&flags(provider), &["--oidc-client-secret", SECRET][..], more].concat();
    Served::serve(Program::migrated().await, &flags).await
}

async fn start(more: &[&str]) -> (Provider, Served) {
    let provider = Provider::start().await;
    let served = serve(&provider, more).await;
    (provider, served)
}

const SESSIONS: &str = "select count(*) from postrider.web_session";

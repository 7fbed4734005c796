//! The IAM login of Google Cloud SQL.
//!
//! The database and any pooler before it see the token, so it should be good only for logging in.
//! A key, a federation and an impersonation give a token of any scope. A user's login and a virtual
//! machine have fixed scopes, and need a request of their own to give fewer. Google refuses that
//! request if the login scope is not among them, and then their ordinary token is used.

use bytes::Bytes;
use http::{Request, StatusCode};
use reqsign_core::Context;
use serde_json::Value;
use url::form_urlencoded::Serializer;

use super::oauth::{Answer, Asked, FORM, variable};
use crate::pubsub::credentials::{machine_file, machine_token};

const SCOPE: &str = "https://www.googleapis.com/auth/sqlservice.login";
const TOKEN_ENDPOINT: &str = "https://oauth2.googleapis.com/token";
const METADATA_HOST: &str = "metadata.google.internal";
const SETTING: &str = "GOOGLE_APPLICATION_CREDENTIALS";

pub(super) async fn token(context: &Context) -> Result<String, String> {
    let narrowed = match machine_file(context).await? {
        Some((source, text)) => narrow(context, of_user(source, &text)).await?,
        None => narrow(context, Some(of_metadata_server(context))).await.map_err(|error| {
            format!("{error}; give the machine a service account, or set {SETTING}")
        })?,
    };

    match narrowed {
        Some(token) => Ok(token),
        None => {
            Ok(machine_token(context, SCOPE, SETTING).await?.credential.access_token().to_owned())
        }
    }
}

/// Returns the token that `asked` gives, or `None` if there is no request or it is refused. A
/// passing failure is an error, so that it never leads to a wider token.
async fn narrow(context: &Context, asked: Option<Asked>) -> Result<Option<String>, String> {
    let Some(asked) = asked else { return Ok(None) };
    let answer = Answer::to(context, asked).await?;
    match answer.status {
        StatusCode::BAD_REQUEST | StatusCode::FORBIDDEN => Ok(None),
        _ => answer.access_token().map(Some),
    }
}

/// Asks for the login scope alone, if the credential file contains a user's login.
fn of_user(source: &'static str, text: &str) -> Option<Asked> {
    let file: Value = serde_json::from_str(text).ok()?;
    if file["type"] != "authorized_user" {
        return None;
    }

    let mut form = Serializer::new(String::new());
    form.extend_pairs([("grant_type", "refresh_token"), ("scope", SCOPE)]);
    for name in ["client_id", "client_secret", "refresh_token"] {
        form.append_pair(name, file[name].as_str()?);
    }

    let request = Request::post(TOKEN_ENDPOINT).header("content-type", FORM);
    Some((source, request.body(form.finish().into())))
}

/// Asks for the login scope alone. Without `enforce_scopes`, Compute Engine ignores `scopes`.
fn of_metadata_server(context: &Context) -> Asked {
    let host = variable(context, "GCE_METADATA_HOST").unwrap_or(METADATA_HOST.to_owned());
    let path = "computeMetadata/v1/instance/service-accounts/default/token";
    let request = Request::get(format!("http://{host}/{path}?enforce_scopes=true&scopes={SCOPE}"));
    ("the metadata server", request.header("metadata-flavor", "Google").body(Bytes::new()))
}

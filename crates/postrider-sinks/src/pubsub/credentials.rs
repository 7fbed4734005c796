//! Gets access tokens for Google Cloud: with the key in the settings, or from the machine in the
//! order of Application Default Credentials.
//!
//! The first source that is configured decides, and if it fails, that is the error. The settings
//! may have only a service account's key: other kinds of credential files name files to read and
//! programs to run, so only the machine may supply those.

use std::io::ErrorKind;
use std::path::PathBuf;

use postrider_core::{Invalid, Settings};
use reqsign_core::{Context, ProvideCredential as _};
use reqsign_google::{
    Credential, ServiceAccount, ServiceAccountTokenCredentialProvider, StaticCredentialProvider,
    Token, VmMetadataCredentialProvider,
};
use serde_json::Value;

use super::CREDENTIALS;
use crate::login::{Found, explain, rsa_key};

/// Limits a token to Pub/Sub, where the source allows that.
const SCOPE: &str = "https://www.googleapis.com/auth/pubsub";
/// The token endpoints that Google writes into key files.
const TOKEN_URIS: [&str; 2] =
    ["https://oauth2.googleapis.com/token", "https://accounts.google.com/o/oauth2/token"];
/// The variable that names the machine's credential file.
const FILE_VARIABLE: &str = "GOOGLE_APPLICATION_CREDENTIALS";
/// Where `gcloud auth application-default login` writes, within the user's settings.
const GCLOUD_FILE: &str = "gcloud/application_default_credentials.json";

/// Where a subscription's tokens come from.
pub(super) enum Source {
    Key(Box<ServiceAccountTokenCredentialProvider>),
    Machine,
}

impl Source {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        match settings.text(CREDENTIALS.name).trim() {
            "" => Ok(Self::Machine),
            text => check_token_uri(text, settings.text("url").trim())
                .and_then(|()| key(text, SCOPE))
                .map(|key| Self::Key(Box::new(key)))
                .map_err(|why| Invalid::new(CREDENTIALS.name, why)),
        }
    }

    pub(super) async fn load(&self, context: &Context) -> Result<Found<Token>, String> {
        match self {
            Self::Key(key) => token("`credentials`", key.provide_credential(context).await),
            Self::Machine => machine_token(context, SCOPE, "`credentials`").await,
        }
    }
}

/// Gets a token of the machine. `setting` is what to set on a machine without a service account.
///
/// A user's login and a virtual machine ignore `scope`, and give all the scopes that they have.
pub(crate) async fn machine_token(
    context: &Context,
    scope: &str,
    setting: &str,
) -> Result<Found<Token>, String> {
    if let Some((source, text)) = machine_file(context).await? {
        if file_type(&text).is_some_and(|kind| kind == "service_account") {
            let key = key(&text, scope).map_err(|why| format!("the file from {source} {why}"))?;
            return token(source, key.provide_credential(context).await);
        }
        let file = StaticCredentialProvider::new(text).with_scope(scope);
        return token(source, file.provide_credential(context).await);
    }

    let metadata = VmMetadataCredentialProvider::new().with_scope(scope);
    token("the metadata server", metadata.provide_credential(context).await)
        .map_err(|error| format!("{error}; give the machine a service account, or set {setting}"))
}

/// Rejects a key whose tokens would come from a third host. Otherwise whoever writes the settings
/// could have a token of the machine's network fetched and sent to `url`.
fn check_token_uri(text: &str, url: &str) -> Result<(), &'static str> {
    let json: Value = serde_json::from_str(text).unwrap_or_default();
    let emulator = format!("{}/token", url.trim_end_matches('/'));
    match json["token_uri"].as_str() {
        Some(uri) if !uri.is_empty() && !TOKEN_URIS.contains(&uri) && uri != emulator => {
            Err("has a `token_uri` that is not Google's; name such a key file in \
                 GOOGLE_APPLICATION_CREDENTIALS on the machine that sends")
        }
        _ => Ok(()),
    }
}

fn file_type(text: &str) -> Option<String> {
    Some(serde_json::from_str::<Value>(text).ok()?["type"].as_str()?.to_owned())
}

/// Reads a service account's key file. The errors never quote it.
fn key(text: &str, scope: &str) -> Result<ServiceAccountTokenCredentialProvider, &'static str> {
    let json: Value = serde_json::from_str(text)
        .map_err(|_| "is not JSON; give the contents of the key file, not its path")?;
    if json["type"] != "service_account" {
        return Err("is not a service account's key; name other credential files in \
                    GOOGLE_APPLICATION_CREDENTIALS on the machine that sends");
    }

    let field = |name: &str| json[name].as_str().filter(|value| !value.is_empty());
    let client_email = field("client_email").ok_or("has no `client_email`")?;
    let private_key = field("private_key").filter(|pem| rsa_key(pem.as_bytes()).is_some());
    let private_key = private_key.ok_or("has no RSA key in `private_key`")?;

    let account = ServiceAccount::new(client_email, private_key);
    let provider = ServiceAccountTokenCredentialProvider::new(account).with_scope(scope);
    match field("token_uri") {
        Some(uri) => provider.with_token_uri(uri).map_err(|_| "has an invalid `token_uri`"),
        None => Ok(provider),
    }
}

/// Returns the name and contents of the machine's credential file, if it has one.
pub(crate) async fn machine_file(
    context: &Context,
) -> Result<Option<(&'static str, String)>, String> {
    let named = context.env_var(FILE_VARIABLE).filter(|path| !path.is_empty());
    let settings = if cfg!(windows) {
        context.env_var("APPDATA").map(PathBuf::from)
    } else {
        context.home_dir().map(|home| home.join(".config"))
    };

    let (source, path) = match (&named, settings) {
        (Some(path), _) => (FILE_VARIABLE, PathBuf::from(path)),
        (None, Some(settings)) => ("gcloud", settings.join(GCLOUD_FILE)),
        (None, None) => return Ok(None),
    };

    // A service often has no home directory, or may not enter it.
    let is_absent = |kind| {
        matches!(kind, ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::PermissionDenied)
    };
    match tokio::fs::read_to_string(&path).await {
        Ok(text) => Ok(Some((source, text))),
        Err(error) if named.is_none() && is_absent(error.kind()) => Ok(None),
        Err(error) => Err(format!("cannot read {} from {source}: {error}", path.display())),
    }
}

fn token(
    source: &'static str,
    loaded: reqsign_core::Result<Option<Credential>>,
) -> Result<Found<Token>, String> {
    let found = loaded.map_err(|error| explain(source, &error))?;
    let token = found.as_ref().and_then(Credential::token).cloned();
    let credential = token.ok_or_else(|| format!("{source} gave no access token"))?;
    Ok(Found { credential, source })
}

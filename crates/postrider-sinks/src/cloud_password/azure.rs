//! The Microsoft Entra login of Azure Database for PostgreSQL.
//!
//! The variables are those of Azure's own libraries. The first source that is configured decides,
//! and if it fails, that is the error.

use bytes::Bytes;
use http::Request;
use reqsign_core::Context;
use serde_json::Value;
use url::form_urlencoded::Serializer;

use crate::login::{explain, first_line};

const RESOURCE: &str = "https://ossrdbms-aad.database.windows.net";
const AUTHORITY: &str = "https://login.microsoftonline.com";
const INSTANCE: &str = "http://169.254.169.254";
const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// A request for a token, and the name of its source in messages.
type Asked = (&'static str, http::Result<Request<Bytes>>);

pub(super) async fn token(context: &Context) -> Result<String, String> {
    let (source, request) = match of_application(context).await? {
        Some(asked) => asked,
        None => of_managed_identity(context),
    };
    let request = request.map_err(|_| format!("the variables of {source} are malformed"))?;
    let response = context.http_send(request).await.map_err(|error| explain(source, &error))?;

    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    match body["access_token"].as_str() {
        Some(token) if response.status().is_success() => Ok(token.to_owned()),
        _ => {
            let reason = body["error_description"].as_str().or(body["message"].as_str());
            let reason = first_line(reason.unwrap_or("no access token"));
            Err(format!("cannot get credentials from {source}: {}: {reason}", response.status()))
        }
    }
}

fn variable(context: &Context, name: &str) -> Option<String> {
    context.env_var(name).filter(|value| !value.is_empty())
}

/// Asks as an application with a client secret, or with the workload identity of Kubernetes.
async fn of_application(context: &Context) -> Result<Option<Asked>, String> {
    let (source, proof) = if let Some(secret) = variable(context, "AZURE_CLIENT_SECRET") {
        ("the client secret", vec![("client_secret", secret)])
    } else if let Some(path) = variable(context, "AZURE_FEDERATED_TOKEN_FILE") {
        let assertion = tokio::fs::read_to_string(&path).await;
        let assertion = assertion.map_err(|error| format!("cannot read {path}: {error}"))?;
        let proof = vec![
            ("client_assertion_type", ASSERTION_TYPE.to_owned()),
            ("client_assertion", assertion.trim().to_owned()),
        ];
        ("the workload identity", proof)
    } else {
        return Ok(None);
    };

    let required = |name| variable(context, name).ok_or(format!("{source} needs {name}"));
    let authority = variable(context, "AZURE_AUTHORITY_HOST").unwrap_or(AUTHORITY.to_owned());
    let directory = required("AZURE_TENANT_ID")?;
    let url = format!("{}/{directory}/oauth2/v2.0/token", authority.trim_end_matches('/'));

    let form = Serializer::new(String::new())
        .append_pair("grant_type", "client_credentials")
        .append_pair("client_id", &required("AZURE_CLIENT_ID")?)
        .append_pair("scope", &format!("{RESOURCE}/.default"))
        .extend_pairs(proof)
        .finish();
    let request = Request::post(url).header("content-type", "application/x-www-form-urlencoded");
    Ok(Some((source, request.body(form.into()))))
}

/// Asks the service of App Service and Container Apps, or else that of a virtual machine.
fn of_managed_identity(context: &Context) -> Asked {
    let query = Serializer::new(String::new())
        .append_pair("resource", RESOURCE)
        .extend_pairs(variable(context, "AZURE_CLIENT_ID").map(|id| ("client_id", id)))
        .finish();

    let service = variable(context, "IDENTITY_ENDPOINT").zip(variable(context, "IDENTITY_HEADER"));
    let request = if let Some((url, proof)) = service {
        Request::get(format!("{url}?api-version=2019-08-01&{query}"))
            .header("x-identity-header", proof)
    } else {
        let host = variable(context, "AZURE_POD_IDENTITY_AUTHORITY_HOST");
        let host = host.as_deref().unwrap_or(INSTANCE).trim_end_matches('/');
        Request::get(format!(
            "{host}/metadata/identity/oauth2/token?api-version=2018-02-01&{query}"
        ))
        .header("metadata", "true")
    };
    ("the managed identity", request.body(Bytes::new()))
}

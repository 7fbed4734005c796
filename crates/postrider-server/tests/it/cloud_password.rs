//! `postrider cloud-password`, with only what the image has: the program, a shell and no home.
//!
//! Every service that the program may ask is redirected to the test's mock.

use std::sync::{Arc, Mutex};

use axum::extract::Request;
use axum::http::StatusCode;
use tokio::net::TcpListener;

use crate::manual::page;
use crate::program::{Ended, command, end};

/// A cloud's service for tokens, which keeps each request as text.
struct Cloud {
    address: String,
    seen: Arc<Mutex<String>>,
}

impl Cloud {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let cloud = Self { address, seen: Arc::default() };

        let seen = Arc::clone(&cloud.seen);
        let answer = move |request: Request| async move {
            let (head, body) = request.into_parts();
            let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
            let text = format!("{} {} {:?} {body:?}", head.method, head.uri, head.headers);
            let is_wrong = text.contains("wrong");
            *seen.lock().unwrap() = text;

            if is_wrong {
                (StatusCode::UNAUTHORIZED, r#"{"error_description": "no such secret"}"#)
            } else {
                (StatusCode::OK, r#"{"access_token": "minted", "expires_in": 3600}"#)
            }
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(answer)).into_future());
        cloud
    }

    /// Runs the manual's recipe for a service as the engine does.
    async fn run(&self, service: &str, variables: &[(&str, &str)]) -> Ended {
        let recipe = format!("postrider cloud-password {service}");
        assert!(page("docs/reference/connecting.md").contains(&format!("`{recipe}`")));

        let program = command(&[]).as_std().get_program().to_owned();
        let mut shell = tokio::process::Command::new("/bin/sh");
        shell.args(["-c", &recipe]).env_clear().env("HOME", "/nonexistent");
        shell.env("PATH", std::path::Path::new(&program).parent().unwrap());

        shell.env("GCE_METADATA_HOST", &self.address);
        for name in [
            "AWS_EC2_METADATA_SERVICE_ENDPOINT",
            "AZURE_AUTHORITY_HOST",
            "AZURE_POD_IDENTITY_AUTHORITY_HOST",
        ] {
            shell.env(name, format!("http://{}", self.address));
        }
        shell.envs(variables.iter().copied());
        end(shell).await
    }

    fn has_seen(&self, words: &[&str]) {
        let seen = self.seen.lock().unwrap();
        assert!(words.iter().all(|word| seen.contains(word)), "{seen}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs the features of the clouds"]
async fn a_token_of_rds_is_signed_for_the_login_and_its_region() {
    let cloud = Cloud::start().await;
    let rds = async |host| {
        let keys = [("AWS_ACCESS_KEY_ID", "KEY"), ("AWS_SECRET_ACCESS_KEY", "secret")];
        let login = [("PGHOST", host), ("PGPORT", "6543"), ("PGUSER", "app")];
        cloud.run("rds", &[&keys[..], &login].concat()).await
    };

    let token = rds("shop.abc.eu-west-1.rds.amazonaws.com").await.code(0);
    let token = token.says("amazonaws.com:6543/?Action=connect&DBUser=app&");
    assert_eq!(token.says("%2Feu-west-1%2Frds-db%2F").out.lines().count(), 1);
    rds("db.internal").await.code(1).complains("AWS_REGION");
    rds("").await.code(2).complains("PGHOST is not set");
}

#[tokio::test]
#[ignore = "full tier: needs the features of the clouds"]
async fn cloud_sql_gets_the_token_of_the_machine() {
    let cloud = Cloud::start().await;
    assert_eq!(cloud.run("cloud-sql", &[]).await.code(0).out, "minted\n");
    cloud.has_seen(&["service-accounts/default/token", "sqlservice.login"]);
}

#[tokio::test]
#[ignore = "full tier: needs the features of the clouds"]
async fn azure_gets_a_token_from_each_kind_of_identity() {
    let cloud = Cloud::start().await;
    let endpoint = format!("http://{}/msi", cloud.address);
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml");
    let application = [("AZURE_TENANT_ID", "dir"), ("AZURE_CLIENT_ID", "app")];
    let azure =
        async |more: &[(&str, &str)]| cloud.run("azure", &[&application, more].concat()).await;

    for (variables, request) in [
        (&[][..], ["GET /metadata/identity/oauth2/token", r#""metadata": "true""#]),
        (&[("IDENTITY_ENDPOINT", &*endpoint), ("IDENTITY_HEADER", "h")], ["GET /msi?", r#": "h""#]),
        (&[("AZURE_FEDERATED_TOKEN_FILE", file)], ["POST /dir/oauth2", "client_assertion=%5Bpack"]),
        (&[("AZURE_CLIENT_SECRET", "right")], ["POST /dir/oauth2", "client_secret=right"]),
    ] {
        assert_eq!(azure(variables).await.code(0).out, "minted\n");
        cloud.has_seen(&request);
        cloud.has_seen(&["client_id=app", "ossrdbms-aad.database.windows.net"]);
    }

    let refused = azure(&[("AZURE_CLIENT_SECRET", "wrong")]).await.code(1);
    assert!(!refused.complains("no such secret").err.contains("wrong"));
    cloud.run("azure", &[("AZURE_CLIENT_SECRET", "s")]).await.code(1).complains("AZURE_TENANT_ID");
}

//! The AWS credentials of a machine, against a mock of STS, the container agent and the instance
//! metadata service.

use postrider_core::Settings;
use serde_json::json;
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use crate::aws_failures::{error, results};
use crate::machine::deliver_with;
use crate::mock::{Mock, Seen, TemporaryFile};
use crate::moto::arn;
use crate::support::kinds;

const ROLE: &str = "arn:aws:iam::123456789012:role/shop";
const ROLES: &str = "/latest/meta-data/iam/security-credentials/";

/// How the mock behaves.
#[derive(Clone, Copy)]
struct Cloud {
    lifetime: Duration,
    /// How many credentials it issues before it fails.
    issues_max: usize,
    /// The key that SQS refuses.
    revoked: &'static str,
}

const HEALTHY: Cloud = Cloud { lifetime: Duration::HOUR, issues_max: 100, revoked: "none" };
/// Shorter than the two minutes before the expiry in which credentials are renewed.
const SHORT: Duration = Duration::seconds(115);

fn key_of(request: &Seen) -> String {
    request.header("authorization").split(['=', '/']).nth(1).unwrap_or_default().to_owned()
}

impl Cloud {
    /// Starts the mock. It names each key after its source and numbers it, as in `INSTANCE1`.
    async fn start(self) -> Mock {
        let mut issued = 0;
        Mock::start(move |request| {
            let has_session = request.header("x-aws-ec2-metadata-token") == "session";
            let action = request.field("Action");
            let source = match (request.path.as_str(), action.as_str()) {
                _ if !request.header("x-amz-target").is_empty() => return self.sqs(request),
                ("/latest/api/token", _) if request.method == "PUT" => {
                    return (200, "session".into());
                }
                (ROLES, _) if has_session => return (200, "shop".into()),
                (path, _) if has_session && path == format!("{ROLES}shop") => "INSTANCE",
                ("/container", _) if request.header("authorization") == "pod" => "CONTAINER",
                (_, "AssumeRoleWithWebIdentity") if request.field("WebIdentityToken") == "jwt" => {
                    "WEB"
                }

                _ => return (403, error("sts", "AccessDenied", "not this caller")),
            };
            issued += 1;
            if issued > self.issues_max {
                return (503, String::new());
            }
            let expiry = (OffsetDateTime::now_utc() + self.lifetime).format(&Rfc3339).unwrap();
            (200, credentials(source, &format!("{source}{issued}"), &expiry))
        })
        .await
    }

    fn sqs(self, request: &Seen) -> (u16, String) {
        let token = request.header("x-amz-security-token");
        match key_of(request) == self.revoked {
            true => (403, error("sqs", "InvalidClientTokenId", &format!("{token} is revoked"))),
            false => results(request, |_| None),
        }
    }
}

/// Returns credentials in the format of their source.
fn credentials(source: &str, key: &str, expiry: &str) -> String {
    if source != "WEB" {
        let json = json!({
            "Code": "Success", "AccessKeyId": key, "SecretAccessKey": "s3cret",
            "Token": format!("token-{key}"), "Expiration": expiry,
        });
        return json.to_string();
    }
    let action = "AssumeRoleWithWebIdentity";
    format!(
        "<{action}Response><{action}Result><Credentials><AccessKeyId>{key}</AccessKeyId>\
         <SecretAccessKey>s3cret</SecretAccessKey><SessionToken>token-{key}</SessionToken>\
         <Expiration>{expiry}</Expiration></Credentials></{action}Result></{action}Response>"
    )
}

async fn deliver(
    mock: &Mock,
    variables: &[(&str, &str)],
    profile: &str,
    batches: usize,
) -> Vec<String> {
    let settings = Settings::from([("queue", arn("sqs", "a").as_str()), ("profile", profile)]);
    deliver_with(mock, variables, ("sqs", &settings), batches).await
}

/// Returns the key of each request to SQS.
fn keys(mock: &Mock) -> Vec<String> {
    let seen = mock.seen();
    seen.iter().filter(|request| !request.header("x-amz-target").is_empty()).map(key_of).collect()
}

#[tokio::test]
async fn the_first_configured_source_signs_and_is_asked_only_once() {
    let jwt = TemporaryFile::with("jwt\n");
    let pod = TemporaryFile::with("pod");
    let file = TemporaryFile::with("[default]\naws_access_key_id=FILE\naws_secret_access_key=s\n");
    let expected = ["INSTANCE1", "CONTAINER1", "WEB1", "FILE", "VARIABLE"];
    for (count, key) in expected.into_iter().enumerate() {
        let mock = HEALTHY.start().await;
        let container = format!("{}/container", mock.url());
        let sources = [
            vec![
                ("AWS_CONTAINER_CREDENTIALS_FULL_URI", container.as_str()),
                ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", &pod.0),
            ],
            vec![("AWS_ROLE_ARN", ROLE), ("AWS_WEB_IDENTITY_TOKEN_FILE", &jwt.0)],
            vec![("AWS_SHARED_CREDENTIALS_FILE", &file.0)],
            vec![("AWS_ACCESS_KEY_ID", "VARIABLE"), ("AWS_SECRET_ACCESS_KEY", "s")],
        ];
        assert_eq!(deliver(&mock, &sources[..count].concat(), "", 2).await, ["done"; 2], "{key}");
        assert_eq!(keys(&mock), [key; 2]);
        let token = if key.ends_with('1') { format!("token-{key}") } else { String::new() };
        assert_eq!(mock.seen().last().unwrap().header("x-amz-security-token"), token);
    }
}

/// Do not add a profile with `source_profile` or single sign-on: `reqsign` sends their requests to
/// AWS itself, whatever `AWS_ENDPOINT_URL` says.
#[tokio::test]
async fn a_named_profile_wins_and_has_keys_or_runs_a_program() {
    let output = json!({ "Version": 1, "AccessKeyId": "PROGRAM", "SecretAccessKey": "s" });
    let output = TemporaryFile::with(&output.to_string());
    let config = TemporaryFile::with(&format!(
        "[profile base]\naws_access_key_id=BASE\naws_secret_access_key=s\n\
         [profile program]\ncredential_process=/bin/cat {}\n",
        output.0
    ));
    let variables = [
        ("AWS_CONFIG_FILE", config.0.as_str()),
        ("AWS_ACCESS_KEY_ID", "VARIABLE"),
        ("AWS_SECRET_ACCESS_KEY", "s"),
    ];
    let mock = HEALTHY.start().await;
    for profile in ["base", "program"] {
        assert_eq!(deliver(&mock, &variables, profile, 1).await, ["done"], "{profile}");
    }
    let refused = deliver(&mock, &variables, "typo", 1).await;
    assert!(refused[0].starts_with("outage") && refused[0].contains("typo"), "{refused:?}");
    assert_eq!(keys(&mock), ["BASE", "PROGRAM"]);
}

#[tokio::test]
async fn expiring_credentials_are_renewed_and_used_up_if_that_fails() {
    let mock = Cloud { lifetime: SHORT, issues_max: 2, ..HEALTHY }.start().await;
    assert_eq!(deliver(&mock, &[], "", 3).await, ["done"; 3]);
    assert_eq!(keys(&mock), ["INSTANCE1", "INSTANCE2", "INSTANCE2"]);
    let mock = Cloud { lifetime: -Duration::MINUTE, issues_max: 1, ..HEALTHY }.start().await;
    assert_eq!(kinds(&deliver(&mock, &[], "", 2).await), ["outage"; 2]);
    assert!(keys(&mock).is_empty());
}

#[tokio::test]
async fn refused_credentials_are_replaced_and_not_shown() {
    let mock = Cloud { revoked: "INSTANCE1", ..HEALTHY }.start().await;
    let answers = deliver(&mock, &[], "", 2).await;
    assert_eq!(kinds(&answers), ["outage", "done"]);
    assert!(answers[0].contains("*** is revoked") && answers[0].contains("the instance's role"));
}

#[tokio::test]
async fn a_failing_source_is_reported_instead_of_using_the_role_of_the_instance() {
    let mock = HEALTHY.start().await;
    let jwt = TemporaryFile::with("forged-jwt");
    let variables = [("AWS_ROLE_ARN", ROLE), ("AWS_WEB_IDENTITY_TOKEN_FILE", &jwt.0)];
    let answers = deliver(&mock, &variables, "", 1).await;
    assert_eq!(kinds(&answers), ["outage"]);
    assert!(answers[0].contains("from the web identity") && !answers[0].contains("forged-jwt"));
    assert_eq!(mock.seen().len(), 1);
}

#[tokio::test]
async fn a_misspelt_profile_is_reported_instead_of_using_the_role_of_the_instance() {
    let mock = HEALTHY.start().await;
    let answers = deliver(&mock, &[("AWS_PROFILE", "typo")], "", 1).await;
    assert!(answers[0].starts_with("outage") && answers[0].contains("`typo`"), "{answers:?}");
    assert!(mock.seen().is_empty());
}

#[tokio::test]
async fn a_machine_without_credentials_sends_nothing_and_says_what_to_do() {
    let mock = HEALTHY.start().await;
    let variables = [
        ("AWS_EC2_METADATA_DISABLED", "true"),
        ("AWS_ACCESS_KEY_ID", ""),
        ("AWS_SECRET_ACCESS_KEY", ""),
    ];
    let answers = deliver(&mock, &variables, "", 1).await;
    assert_eq!(kinds(&answers), ["outage"]);
    assert!(answers[0].contains("no AWS credentials; give the machine a role"));
    assert!(mock.seen().is_empty());
}

//! `postrider verify`: needs no database; says why a signature does not verify.

use std::process::Stdio;

use tokio::io::AsyncWriteExt as _;

use crate::http::MASTER_KEY;
use crate::program::{Ended, Program, command, ended};

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
const PUBLIC: &str = "whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4=";
const V1: &str = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";
const V1A: &str =
    "v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg==";
const BODY: &[u8] = br#"{"test": 2432232314}"#;

/// Runs it with the secret in the environment and `body` on standard input.
async fn verify(secret: &str, signature: &str, more: &[&str], body: &[u8]) -> Ended {
    let id = ["verify", "--id", "msg_p5jXN8AQM9LWM0D4loKWxJek", "--timestamp", "1614265330"];
    let arguments = [&id, &["--signature", signature][..], more].concat();
    let mut command = command(&arguments);
    command.env("POSTRIDER_WEBHOOK_SECRET", secret).stdin(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    // A run that fails early reads nothing more.
    let _ = stdin.write_all(body).await;
    drop(stdin);
    ended(child.wait_with_output().await.unwrap())
}

#[tokio::test]
async fn verify_accepts_either_version_and_a_secret_from_the_environment_or_the_command_line() {
    verify(SECRET, V1, &["--any-time"], BODY).await.code(0).says("is valid (v1)");
    verify(PUBLIC, V1A, &["--any-time"], BODY).await.code(0).says("is valid (v1a)");
    let flag = ["--any-time", "--secret", SECRET, "--json"];
    let answer = verify("", V1, &flag, BODY).await.code(0).json();
    assert_eq!(answer, serde_json::json!({ "verified": true, "version": "v1" }));
}

#[tokio::test]
async fn verify_says_why_not() {
    let any = &["--any-time"][..];
    verify(SECRET, V1, &[], BODY).await.code(1).complains("too old").complains("--any-time");
    verify(SECRET, V1, any, b"{}").await.code(1).complains("wrong secret, or the id");
    verify(SECRET, V1A, any, BODY).await.code(1).complains("no signature has version v1,");
    verify(SECRET, "v1,g0hM", any, BODY).await.code(1).complains("truncated");
    let body = [BODY, b"\n"].concat();
    verify(SECRET, V1, any, &body).await.code(1).complains("trailing newline").complains("printf");
    let answer = verify(SECRET, V1, &["--any-time", "--json"], b"\xff\0").await.code(1).json();
    assert_eq!(answer["verified"], false);
    assert_eq!(answer["code"], "mismatch");
}

#[tokio::test]
async fn verify_rejects_an_invalid_secret_without_echoing_it() {
    let slip = SECRET.replace("whsec_", "whsek_");
    let run = verify(&slip, V1, &["--any-time"], BODY).await.code(2).complains("must begin with");
    assert!(!run.err.contains("MfKQ"), "{run:?}");
}

#[tokio::test]
async fn verify_reads_no_endless_body() {
    let body = vec![b' '; (16 << 20) + 1];
    verify(SECRET, V1, &["--any-time"], &body).await.code(2).complains("larger than 16 MiB");
    verify(SECRET, V1, &["--any-time"], &body[1..]).await.code(1).complains("wrong secret");
}

/// The example is from GitHub's documentation.
#[tokio::test]
async fn verify_takes_the_style_of_another_sender() {
    let program = Program::empty().await;
    let secret = "It's a Secret to Everybody";
    let signature = "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17";
    let verify = async |more: &str, body: &str| {
        let arguments = ["verify", "--secret", secret, "--signature", signature];
        program.feed(&Vec::from_iter(arguments.into_iter().chain(more.split(' '))), body).await
    };

    verify("--preset github", "Hello, World!").await.code(0).says("is valid (github)");
    verify("--preset github", "Hello, World!\n").await.code(1).complains("trailing newline");
    verify("--preset github", "Hello").await.code(1).complains("wrong secret");
    verify("--id 1 --timestamp 1", "").await.code(2).complains("--preset");
    verify("--preset hmac", "").await.code(2).complains("is required with the preset hmac");
    verify("--preset github --algorithm sha1", "").await.code(2).complains("only for the preset");

    let timed = "--preset hmac --signature-header s --timestamp-header t \
                 --signed-content {timestamp}{body}";
    verify(timed, "").await.code(2).complains("--timestamp is required");
}

#[tokio::test]
async fn listen_verifies_what_an_endpoint_sends_in_every_style() {
    let program = Program::migrated().await;
    let long = format!("whsec_{}", "QUJD".repeat(30));
    let hmac = "--preset hmac --signature-header x-signature";
    let timed = "--timestamp-header x-time --signed-content {timestamp}:{body}";
    let styles = [
        (long.as_str(), "--preset svix".to_owned()),
        ("whsec_not base64", "--preset stripe".to_owned()),
        ("s3cr3t", "--preset stripe --signature-header x-signed --timestamp-unit ms".to_owned()),
        ("s3cr3t", "--preset github --envelope none".to_owned()),
        ("s3cr3t", format!("{hmac} --algorithm sha1 --signature-encoding base64")),
        ("s3cr3t", format!("{hmac} {timed} --timestamp-unit ms --signature-prefix v0=")),
    ];

    let endpoints = async |arguments: &[&str]| {
        let settings = ["--master-key", MASTER_KEY, "--webhook-allow", "127.0.0.1", "--json"];
        program.run(&[&["endpoints"], arguments, &settings].concat()).await
    };
    for (secret, style) in &styles {
        let style = Vec::from_iter(style.split(' '));
        let other = format!("{secret}QUJD");

        for (known, verdict) in
            [(*secret, "  verified  "), (&other, "REJECTED: signature mismatch")]
        {
            let listen = ["listen", "--address", "127.0.0.1:0", "--secret", known];
            let receiver = program.start(&[&listen[..], &style].concat());
            let line = receiver.wait_for("listening on http://").await;
            let url = line.split_whitespace().nth(2).unwrap().trim_end_matches(';');

            let create = ["create", url, "--type", "**", "--secret", secret];
            let created = endpoints(&[&create[..], &style].concat()).await.code(0).json();
            endpoints(&["test", &created["id"].to_string()]).await;
            let seen = receiver.wait_for("responded").await;
            assert!(seen.contains(verdict), "{style:?}: {seen}");
        }
    }
}

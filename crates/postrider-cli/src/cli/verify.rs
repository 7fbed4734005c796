//! `postrider verify`: verifies a webhook signature and explains any failure.
//!
//! The body is read byte for byte, and the secret is never printed. Failed verification exits with
//! code 1, an invalid secret or an oversized body with code 2.

use std::process::ExitCode;
use std::time::{SystemTime, UNIX_EPOCH};

use postrider::webhook::{SignedHeaders, Verifier};
use postrider_webhook::{Now, Refusal};
use serde_json::json;
use tokio::io::AsyncReadExt as _;

use super::context::Context;
use super::failure::{Failure, USAGE};
use super::fields::Flags;

/// The largest body that is read.
const BODY_BYTES_MAX: u64 = 16 << 20;

const AFTER_HELP: &str = "\
Pass the body on standard input, exactly as received. Reserialized JSON or a
newline added by echo breaks the signature. A whsec_ secret verifies v1
signatures; a whpk_ (or whsk_) key verifies v1a. If there are several
signatures, one must match. A secret on the command line is visible in the
process list, so prefer the environment variable.

For the style of another sender, give --preset and the endpoint's other style
flags. --id and --timestamp are then needed only if that style signs them.

Exit codes: 0 valid signature, 1 verification failed (the reason is on standard
error), 2 invalid secret or a body larger than 16 MiB.

Examples:
  export POSTRIDER_WEBHOOK_SECRET=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw
  printf '{\"test\": 2432232314}' | postrider verify --any-time \\
    --id msg_p5jXN8AQM9LWM0D4loKWxJek --timestamp 1614265330 \\
    --signature v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=
  postrider verify --preset github --signature sha256=757107ea… < body.json";

/// Arguments of `verify`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The endpoint's secret or public key: whsec_…, whpk_…, whsk_…, or one of its preset.
    #[arg(long, env = "POSTRIDER_WEBHOOK_SECRET", hide_env_values = true)]
    secret: String,
    /// The webhook-id header.
    #[arg(long, allow_hyphen_values = true, required_unless_present = "preset")]
    id: Option<String>,
    /// The webhook-timestamp header, or that of the style.
    #[arg(long, value_name = "SECONDS", allow_hyphen_values = true)]
    #[arg(required_unless_present = "preset")]
    timestamp: Option<String>,
    /// The webhook-signature header, or that of the style, with all its signatures.
    #[arg(long, allow_hyphen_values = true)]
    signature: String,
    /// Accept any timestamp, to check an old message. Otherwise it must be within 300 s of now.
    #[arg(long)]
    any_time: bool,
    #[command(flatten)]
    style: Flags<Verifier>,
}

/// Reads a style and a secret. A clap value parser would echo the text of a mistyped secret.
pub(super) fn verifier(style: &Flags<Verifier>, secret: Option<&str>) -> Result<Verifier, Failure> {
    Verifier::new(&style.values()?, secret).map_err(|error| Failure::from(error).code(USAGE))
}

/// Returns the value of a flag for a header, which may be missing if the signature ignores it.
fn header<'a>(flag: &str, value: Option<&'a str>, is_needed: bool) -> Result<&'a str, Failure> {
    let missing = || Failure::usage(format!("{flag} is required, because this style signs it"));
    value.or((!is_needed).then_some("")).ok_or_else(missing)
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let verifier = verifier(&args.style, Some(&args.secret))?;
    let needs = verifier.needs();
    let headers = SignedHeaders {
        id: header("--id", args.id.as_deref(), needs.id)?,
        timestamp: header("--timestamp", args.timestamp.as_deref(), needs.timestamp)?,
        signature: &args.signature,
    };
    let body = body().await?;

    let now = if args.any_time {
        Now::AnyTime
    } else {
        Now::At(SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |t| t.as_secs()))
    };

    match verifier.verify(headers, &body, now).expect("the verifier has a secret") {
        Ok(version) => {
            let result = json!({ "verified": true, "version": version });
            context.output.print(&result, |_| format!("the signature is valid ({version})\n"))?;
            Ok(ExitCode::SUCCESS)
        }
        Err(refusal) => {
            if context.output.json {
                let reason = refusal.to_string();
                let result = json!({ "verified": false, "code": refusal.code(), "reason": reason });
                context.output.print(&result, |_| String::new())?;
            }
            Err(verification_failure(refusal))
        }
    }
}

async fn body() -> Result<Vec<u8>, Failure> {
    let mut body = Vec::new();
    let read = tokio::io::stdin().take(BODY_BYTES_MAX + 1).read_to_end(&mut body).await;
    let read =
        read.map_err(|error| Failure::operation(format!("cannot read the body: {error}")))?;
    if read as u64 > BODY_BYTES_MAX {
        Err(Failure::usage("the body is larger than 16 MiB"))
    } else {
        Ok(body)
    }
}

fn verification_failure(refusal: Refusal) -> Failure {
    let failure = Failure::operation(format!("verification failed: {refusal}"));
    match refusal {
        Refusal::TooOld(_) | Refusal::TooNew(_) => {
            failure.hint("check the clocks; for an old message, pass --any-time")
        }
        Refusal::TrailingNewline => failure.hint("use printf, or curl --data-binary"),
        Refusal::Mismatch => failure.hint("pass the raw body, exactly as it was received"),
        Refusal::OtherVersion { .. } => failure.hint("whsec_ is for v1, whpk_ for v1a"),
        _ => failure,
    }
}

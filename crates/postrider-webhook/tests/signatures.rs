//! Signs and verifies the official test vectors, and checks that invalid input is rejected.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

use postrider_webhook::{
    Message, Now, Refusal, SigningSecret, Verified, VerifyingSecret, canonical_secret, verify,
};

/// Signing secret, verifying secret, id, timestamp, body, signature.
type Vector = [&'static str; 6];

const FIRST: Vector = [
    "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
    "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
    "msg_p5jXN8AQM9LWM0D4loKWxJek",
    "1614265330",
    r#"{"test": 2432232314}"#,
    "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
];
const SECOND: Vector = [
    "whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD",
    "whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD",
    "msg_27UH4WbU6Z5A5EzD8u03UvzRbpk",
    "1649367553",
    r#"{"email":"test@example.com","username":"test_user"}"#,
    "v1,tZ1I4/hDygAJgO5TYxiSd6Sd0kDW6hPenDe+bTa3Kkw=",
];
const THIRD: Vector = [
    "whsk_6Xb/dCcHpPea21PS1N9VY/NZW723CEc77N4rJCubMbfVKIDij2HKpMKkioLlX0dRqSKJp4AJ6p9lMicMFs6Kvg==",
    "whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4=",
    FIRST[2],
    FIRST[3],
    FIRST[4],
    "v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg==",
];

/// Verifies the first vector's message against the given signatures.
fn first(signatures: &str) -> Result<Verified, Refusal> {
    check(FIRST[1], FIRST[2], FIRST[3], signatures, FIRST[4], Now::AnyTime)
}

fn check(
    secret: &str,
    id: &str,
    at: &str,
    signatures: &str,
    body: &str,
    now: Now,
) -> Result<Verified, Refusal> {
    verify(&[VerifyingSecret::parse(secret).unwrap()], id, at, signatures, body.as_bytes(), now)
}

#[test]
fn the_official_vectors_sign_and_verify() {
    for [signing, verifying, id, at, body, signature] in [FIRST, SECOND, THIRD] {
        let message = Message::new(id, at.parse().unwrap(), body.as_bytes()).unwrap();
        assert_eq!(SigningSecret::parse(signing).unwrap().sign(&message), signature);
        for secret in [signing, verifying] {
            let verified = check(secret, id, at, signature, body, Now::AnyTime).unwrap();
            assert_eq!(verified.version, signature.split_once(',').unwrap().0);
        }
    }
}

#[test]
fn one_right_signature_among_junk_is_enough() {
    let junk = "v2,abc v1 v1, v1,g0hM v1,AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= v1a,!";
    assert_eq!(first(junk), Err(Refusal::Mismatch));
    assert_eq!(first(&format!("{junk} v1,g0hM")), Err(Refusal::Mismatch));
    assert!(first(&format!("{junk} {}", FIRST[5])).is_ok());
    assert!(first(&format!("{} {junk}", FIRST[5])).is_ok());
}

#[test]
fn during_a_rotation_either_secret_verifies() {
    let secrets = [SECOND[1], THIRD[1], FIRST[1]].map(|text| VerifyingSecret::parse(text).unwrap());
    let body = FIRST[4].as_bytes();
    for (signature, secret) in [(FIRST[5], 2), (THIRD[5], 1)] {
        let verified = verify(&secrets, FIRST[2], FIRST[3], signature, body, Now::AnyTime);
        assert_eq!(verified.unwrap().secret, secret);
    }
}

#[test]
fn any_modification_is_rejected() {
    let [_, secret, id, at, body, signature] = FIRST;
    let refusal = |secret: &str, id: &str, at: &str, signature: &str, body: &str| {
        check(secret, id, at, signature, body, Now::AnyTime).unwrap_err()
    };
    assert_eq!(refusal(SECOND[1], id, at, signature, body), Refusal::Mismatch);
    assert_eq!(refusal(secret, SECOND[2], at, signature, body), Refusal::Mismatch);
    assert_eq!(refusal(secret, id, "1614265331", signature, body), Refusal::Mismatch);
    assert_eq!(refusal(secret, id, at, signature, r#"{"test":2432232314}"#), Refusal::Mismatch);
    for line_end in ["\n", "\r\n"] {
        let body = format!("{body}{line_end}");
        assert_eq!(refusal(secret, id, at, signature, &body), Refusal::TrailingNewline);
        assert_eq!(refusal(SECOND[1], id, at, signature, &body), Refusal::Mismatch);
    }
    let [_, public, .., ed25519] = THIRD;
    assert_eq!(refusal(public, id, at, ed25519, "{}"), Refusal::Mismatch);
}

#[test]
fn an_altered_truncated_or_missing_signature_is_rejected_with_the_reason() {
    let changed = FIRST[5].replace("OLJ1OE=", "OLJ1OA=");
    assert_eq!(first(&changed), Err(Refusal::Mismatch));
    for cut in [&FIRST[5][..40], &FIRST[5][..FIRST[5].len() - 1], "v1,"] {
        assert_eq!(first(cut), Err(Refusal::MalformedSignature), "{cut}");
    }
    for empty in ["", "  "] {
        assert_eq!(first(empty), Err(Refusal::NoSignature));
    }
    for other in [THIRD[5], "v2,abc", "v1", &FIRST[5][3..]] {
        assert_eq!(first(other), Err(Refusal::OtherVersion { wanted: "v1" }), "{other}");
    }
}

#[test]
fn a_timestamp_may_be_300_seconds_off_either_way_and_no_more() {
    let [_, secret, id, at, body, signature] = FIRST;
    let seen_at = |now| check(secret, id, at, signature, body, Now::At(now)).map(|_| ());
    let sent: u64 = at.parse().unwrap();
    assert_eq!(seen_at(sent), Ok(()));
    assert_eq!(seen_at(sent + 300), Ok(()));
    assert_eq!(seen_at(sent - 300), Ok(()));
    assert_eq!(seen_at(sent + 301), Err(Refusal::TooOld(301)));
    assert_eq!(seen_at(sent - 301), Err(Refusal::TooNew(301)));
}

#[test]
fn a_malformed_id_or_timestamp_is_rejected() {
    let with = |id, at| check(FIRST[1], id, at, FIRST[5], FIRST[4], Now::AnyTime).unwrap_err();
    for id in ["", "a.b", "a b", "é", "a\n"] {
        assert_eq!(with(id, FIRST[3]), Refusal::MalformedId, "{id:?}");
    }
    for at in ["", "x", "-1", "+1614265330", "01614265330", "1614265330.0", "1e9", " 1"] {
        assert_eq!(with(FIRST[2], at), Refusal::MalformedTimestamp, "{at:?}");
    }
}

#[test]
fn an_invalid_secret_is_rejected_and_never_echoed() {
    let short = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="; // 23 bytes
    let foreign = THIRD[0].replace("6Xb/", "7Xb/");
    // The identity point of the curve, for which anyone can forge a signature.
    let weak = "whpk_AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    let wrong = ["", "whsec_", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "whsec_!", "whsk_AAAA", "whpk_"];
    for text in [short, &foreign, weak].into_iter().chain(wrong) {
        let error = VerifyingSecret::parse(text).unwrap_err().to_string();
        assert!(error.starts_with("secret: "), "{error}");
        assert!(text.len() < 8 || !error.contains(text), "{error}");
    }
    assert!(SigningSecret::parse(THIRD[1]).is_err(), "a public key signs nothing");
    for (bytes, good) in [(23, false), (24, true), (64, true), (65, false)] {
        assert_eq!(SigningSecret::hmac(&vec![7; bytes]).is_ok(), good, "{bytes}");
    }
    assert_eq!(format!("{:?}", VerifyingSecret::parse(FIRST[1]).unwrap()), "VerifyingSecret(…)");
    assert_eq!(format!("{:?}", SigningSecret::parse(FIRST[0]).unwrap()), "SigningSecret(…)");
}

#[test]
fn generated_secrets_are_usable_and_unique() {
    let message = Message::new("msg_1", 1, b"{}").unwrap();
    for generate in [SigningSecret::generate_hmac, SigningSecret::generate_ed25519] {
        let text = generate();
        let other = generate();
        assert_ne!(text, other);
        let secret = SigningSecret::parse(&text).unwrap();
        let signature = secret.sign(&message);
        let verifying = secret.public_key().unwrap_or_else(|| text.to_string());
        assert!(check(&verifying, "msg_1", "1", &signature, "{}", Now::AnyTime).is_ok());
        assert!(check(&other, "msg_1", "1", &signature, "{}", Now::AnyTime).is_err());
    }
    assert_eq!(SigningSecret::parse(THIRD[0]).unwrap().public_key().as_deref(), Some(THIRD[1]));
}

#[test]
fn imported_secrets_are_normalized() {
    // Uses the characters in which the two base64 alphabets differ, and needs padding.
    let plain = "whsec_+//7//v/+//7//v/+//7//v/+//7//v/+//7//v/+/8=";
    let url_safe = plain.replace('+', "-").replace('/', "_").replace("whsec_", "");
    for text in [
        plain.to_owned(),
        format!("  {plain}\n"),
        plain.trim_end_matches('=').to_owned(),
        plain.replace("whsec_", ""),
        url_safe.clone(),
        url_safe.trim_end_matches('=').to_owned(),
        format!("whsec_{url_safe}"),
    ] {
        assert_eq!(*canonical_secret(&text).unwrap(), plain, "{text}");
    }
    assert_eq!(*canonical_secret(THIRD[0]).unwrap(), THIRD[0]);
    for text in ["", "whsec_", "short", "v1,abc", THIRD[1], &format!("v1,{plain}"), "whsec_a b"] {
        assert!(canonical_secret(text).is_err(), "{text}");
    }
}

/// Each input passes as base64 of a valid length, but other programs would derive a different key.
#[test]
fn ambiguous_secrets_are_rejected_with_the_reason() {
    let secret = &FIRST[0]["whsec_".len()..];
    for text in ["WHSEC_", "Whsec_", "whsec-", "whsec_whsec_", "WHSK_", "whsec", "whsek_"] {
        let error = canonical_secret(&format!("{text}{secret}")).unwrap_err().to_string();
        assert!(error.contains("must begin with") && !error.contains(secret), "{text}: {error}");
    }
    for text in [
        "correct-horse-battery-staple-and-more",
        "correct_horse_battery_staple_2026_ok",
        "Correct-Horse-Battery-Staple-AND-2026",
        "correcthorsebatterystaplecorrecthors",
    ] {
        let error = canonical_secret(text).unwrap_err().to_string();
        assert!(error.contains("passphrase") && !error.contains(text), "{text}: {error}");
    }
}

#[test]
fn signing_and_verifying_normalize_a_secret_the_same_way() {
    let message = Message::new("msg_1", 1, b"{}").unwrap();
    let bare = FIRST[0].replace("whsec_", "");
    for text in [FIRST[0], &bare, &format!(" {bare}\n"), THIRD[0]] {
        let secret = SigningSecret::parse(&canonical_secret(text).unwrap()).unwrap();
        let verifying = VerifyingSecret::read(text).unwrap();
        let signature = secret.sign(&message);
        assert!(verify(&[verifying], "msg_1", "1", &signature, b"{}", Now::AnyTime).is_ok());
    }
    assert!(VerifyingSecret::read(THIRD[1]).is_ok(), "a public key");
    assert!(VerifyingSecret::read(&FIRST[0].replace("whsec_", "WHSEC_")).is_err());
}

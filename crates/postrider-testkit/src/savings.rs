//! Savings for Postrider's own tests, each of which runs in a process of its own and logs in about
//! ten times. Not part of the public API.

use crate::connection::execute;
use crate::database::random_hex;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use tokio_postgres::Client;

/// Returns a template's key that changes with each build of the running program. The program has
/// the migrations, and printing them for a digest would take as long as a short test.
///
/// # Panics
///
/// When the program's file cannot be found.
pub fn key_of_this_build() -> String {
    let program = std::env::current_exe().expect("a test knows its program");
    let built = program.metadata().and_then(|file| file.modified());
    format!("{} {:?}", program.display(), built.expect("the program's file has a time"))
}

/// Gives `role` a SCRAM password with one hash round. The usual 4,096 would take an eighth of the
/// tests' processor time, and protect only a password that can be guessed.
///
/// # Panics
///
/// When the server refuses the change.
pub async fn set_quick_password(client: &Client, role: &str, password: &[u8]) {
    let salt = random_hex();
    let first_block = [salt.as_bytes(), &1_u32.to_be_bytes()].concat();
    let salted = hmac(password, &first_block);

    let stored_key = BASE64_STANDARD.encode(Sha256::digest(hmac(&salted, b"Client Key")));
    let server_key = BASE64_STANDARD.encode(hmac(&salted, b"Server Key"));
    let salt = BASE64_STANDARD.encode(salt);

    let verifier = format!("SCRAM-SHA-256$1:{salt}${stored_key}:{server_key}");
    execute(client, &format!("alter role {role} password '{verifier}'")).await;
}

fn hmac(key: &[u8], message: &[u8]) -> Vec<u8> {
    let hmac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    hmac.chain_update(message).finalize().into_bytes().to_vec()
}

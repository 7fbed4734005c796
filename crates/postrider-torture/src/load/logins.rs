//! An OAuth provider, and receivers that demand its tokens.
//!
//! Tokens last a few seconds, and some are revoked before that without notice. The provider also
//! fails now and then. The checker requires that every webhook arrives all the same. No fault
//! excuses a request with a token that the provider did not issue to the endpoint's own client.

use std::cell::RefCell;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use postrider_checker::now;
use serde_json::json;

use super::webhooks::Receiver;
use crate::Result;
use crate::http::{self, Message};
use crate::journal::SECOND;
use crate::random::Random;
use crate::recipients::Recipient;
use crate::world::World;

const CLIENT_FLAG: &str = "--oauth-client-id";
/// The client that sends its secret in the body. The other uses Basic authentication.
const POSTING_CLIENT: &str = "mill";

fn secret_of(client: &str) -> String {
    format!("secret-of-{client}")
}

pub(super) async fn start_provider(world: &Rc<World>) -> Result {
    let random = RefCell::new(Random::new(world.plan.seed, "provider"));
    let own = Rc::clone(world);
    let answer = async move |request: Message| issue(&own, &request, &mut random.borrow_mut());
    let url = http::serve(world, "provider", answer).await?;
    world.provider.url.replace(url);
    Ok(())
}

/// Answers a request for a token.
fn issue(world: &World, request: &Message, random: &mut Random) -> Message {
    let mut clients = world.recipients.iter().filter_map(|recipient| recipient.flag(CLIENT_FLAG));
    let Some(client) = clients.find(|client| is_login_of(client, request)) else {
        let summary = "a request for a token lacks the credentials of a client".into();
        world.journal.find("login", summary, now(), now(), Vec::new());
        return Message::response(401, r#"{"error":"invalid_client"}"#);
    };

    if world.has_load.get() && random.one_in(8) {
        world.journal.count("tokens", "not issued", 1);
        return Message::response(random.pick(&[200, 429, 500, 503]), "{}");
    }

    let seconds = random.between(2, 8);
    let is_revoked = world.has_load.get() && random.one_in(3);
    let valid_ms = if is_revoked { random.between(0, seconds * 500) } else { seconds * 1000 };
    world.journal.count("tokens", if is_revoked { "revoked" } else { "issued" }, 1);

    let mut tokens = world.provider.tokens.borrow_mut();
    let token = format!("token-{}-{}", tokens.len(), random.between(0, 999_999_999));
    tokens.insert(token.clone(), (client.into(), now() + i64::from(valid_ms) * SECOND / 1000));

    let body = json!({ "access_token": token, "token_type": "Bearer", "expires_in": seconds });
    Message::response(200, &body.to_string())
}

/// Returns whether a request has the right grant type and the client's credentials, sent by that
/// client's method.
fn is_login_of(client: &str, request: &Message) -> bool {
    let has = |name, value| request.body.split('&').any(|pair| pair == format!("{name}={value}"));
    let secret = secret_of(client);
    let basic = format!("Basic {}", STANDARD.encode(format!("{client}:{secret}")));

    let has_credentials = match client {
        POSTING_CLIENT => has("client_id", client) && has("client_secret", &secret),
        _ => request.header("authorization") == basic,
    };
    has_credentials && has("grant_type", "client_credentials")
}

/// Starts the receiver of an endpoint. Returns its URL, and the flags that complete its login.
pub(super) async fn start(world: &Rc<World>, endpoint: &Recipient) -> Result<String> {
    let client = endpoint.flag(CLIENT_FLAG).ok_or("an endpoint has no client")?.to_owned();
    let method = if client == POSTING_CLIENT { "post" } else { "basic" };
    let flags = format!(
        "--oauth-token-url {} --oauth-client-secret {} --oauth-client-auth {method}",
        world.provider.url.borrow(),
        secret_of(&client)
    );

    let receiver = Receiver::new(world, &endpoint.name)?;
    let own = Rc::clone(world);
    let answer = async move |request: Message| {
        if admits(&own, &client, &request) {
            receiver.answer(&request).await
        } else {
            receiver.refuse(&request)
        }
    };
    Ok(format!("{} {flags}", http::serve(world, &endpoint.name, answer).await?))
}

/// Judges the token of a webhook for `client`, and returns whether it is valid now.
fn admits(world: &World, client: &str, request: &Message) -> bool {
    let token = request.header("authorization").strip_prefix("Bearer ").unwrap_or_default();
    world.journal.count("checked", "login", 1);

    let problem = match world.provider.tokens.borrow().get(token) {
        Some((owner, valid_until)) if owner == client => {
            let is_valid = now() < *valid_until;
            world.journal.count("tokens", "refused", (!is_valid).into());
            return is_valid;
        }
        Some((owner, _)) => format!("a token of the client {owner}"),
        None => "no token that the provider had issued".into(),
    };

    let summary = format!("a webhook for the client {client} came with {problem}");
    world.journal.find("login", summary, now(), now(), Vec::new());
    false
}

//! Senders of incoming webhooks. They repeat each webhook until it is acknowledged, sometimes again
//! afterwards, and sometimes at both servers at once. Some webhooks follow a forgery with the same
//! id.
//!
//! Each acknowledged webhook must be exactly one event with its body, and be handled exactly once.
//! A SQL function handles them. Only a failover or restore excuses a missing one.

use std::rc::Rc;

use postrider_checker::now;
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio_postgres::Client;

use super::writes::may_be_undone;
use crate::journal::SECOND;
use crate::kinds::Target;
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::{Result, http, pause, signature};

const SERVERS: [Target; 2] = [Target::ServeA, Target::ServeB];
/// The presets, each of which has one source of its name, and one sender.
const PRESETS: [&str; 2] = ["standard", GITHUB];
const GITHUB: &str = "github";

/// The secret of both sources, and one that they do not know.
const SECRET: &str = "whsec_dG9ydHVyZSBydW5zIGtlZXAgbm8gc2VjcmV0cy4uLi4=";
const WRONG_SECRET: &str = "whsec_bm8gc291cmNlIGtub3dzIHRoaXMgc2VjcmV0Li4uLi4=";

/// What is wrong with a request.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Forgery {
    Unsigned,
    WrongSecret,
    ChangedBody,
    /// An old timestamp. This does not apply to GitHub, whose signature has none.
    HourOld,
}

const FORGERIES: [Forgery; 4] =
    [Forgery::Unsigned, Forgery::WrongSecret, Forgery::ChangedBody, Forgery::HourOld];

/// The sender of one source.
struct Sender {
    world: Rc<World>,
    preset: &'static str,
}

pub(super) async fn set_up(world: &World) -> Result {
    world.postgres.run(include_str!("../sql/sources_setup.sql")).await?;
    for preset in PRESETS {
        world
            .operate(&format!("sources create {preset} --preset {preset} --secret {SECRET}"))
            .await?;
    }

    let subscription = "subscriptions create incoming --type incoming.** --backoff 200ms..2s \
        --timeout-ms 900000 --sink sql --set function=torture.receive";
    world.operate(subscription).await.map(drop)
}

pub(super) fn start(world: &Rc<World>) -> [JoinHandle<()>; 2] {
    PRESETS.map(|preset| {
        let sender = Sender { world: Rc::clone(world), preset };
        world.start(format!("sender {preset}"), Box::pin(sender.keep_sending()))
    })
}

/// Returns the body of a webhook. Its type is new now and then, so that the source must declare it.
fn body_of(id: &str) -> Value {
    let kind = format!("kind{}", id.bytes().map(u32::from).sum::<u32>() % 20);
    json!({ "type": kind, "action": kind, "label": id, "data": { "id": "invoice:1" } })
}

impl Sender {
    /// Sends 4 to 40 webhooks a second.
    async fn keep_sending(self) -> Result {
        let Self { world, preset } = &self;
        let mut random = Random::new(world.plan.seed, preset);
        let gap_ms = 5000 / world.plan.rate.clamp(20, 200);

        for number in (1..).take_while(|_| world.has_load.get()) {
            let id = format!("{preset}-{number}");
            let forgery = random.pick(&FORGERIES);
            if random.one_in(3) && (*preset, forgery) != (GITHUB, Forgery::HourOld) {
                self.send_forgery(random.pick(&SERVERS), &id, forgery).await?;
            }

            self.deliver(&id, &mut random).await?;
            if random.one_in(6) {
                self.deliver(&format!("{preset}-{}", random.between(1, number)), &mut random)
                    .await?;
            }
            pause(random.between(0, 2 * gap_ms)).await;
        }
        Ok(())
    }

    /// Sends a webhook until it is acknowledged.
    async fn deliver(&self, id: &str, random: &mut Random) -> Result {
        let world = &self.world;
        let began = now();
        loop {
            let is_acknowledged = if random.one_in(4) {
                let [first, second] = SERVERS.map(|server| self.send_genuine(server, id));
                let (first, second) = tokio::try_join!(first, second)?;
                first || second
            } else {
                self.send_genuine(random.pick(&SERVERS), id).await?
            };

            if is_acknowledged {
                let mut acknowledged = world.acknowledged.0.borrow_mut();
                *acknowledged.entry(id.into()).or_insert(true) &= may_be_undone(world, began);
                return Ok(());
            }
            if world.is_overdue(began) {
                self.find(format!("webhook {id} was not acknowledged in two minutes"));
            }
            pause(300).await;
        }
    }

    /// Returns whether the server acknowledged the webhook.
    async fn send_genuine(&self, server: Target, id: &str) -> Result<bool> {
        let began = now();
        let status = self.send(server, id, None).await?;
        if let Some(status @ 400..500) = status
            && !self.world.was_disturbed_since(began)
        {
            self.find(format!("{server} refused the genuine webhook {id} with {status}"));
        }
        Ok(status == Some(200))
    }

    async fn send_forgery(&self, server: Target, id: &str, forgery: Forgery) -> Result {
        let status = self.send(server, id, Some(forgery)).await?;
        if status == Some(200) {
            self.find(format!("{server} acknowledged a forgery of webhook {id} ({forgery:?})"));
        }
        self.world.journal.count("checked", "forgery", status.is_some().into());
        Ok(())
    }

    /// Returns the status, if there is an answer.
    async fn send(
        &self,
        server: Target,
        id: &str,
        forgery: Option<Forgery>,
    ) -> Result<Option<u16>> {
        let genuine = body_of(id).to_string();
        let body = if forgery.is_some() { body_of("forged").to_string() } else { genuine.clone() };
        let signed = if forgery == Some(Forgery::ChangedBody) { &genuine } else { &body };
        let headers = self.headers(id, signed, forgery)?;

        let path = format!("/incoming/{}", self.preset);
        let response = http::post(&self.world, server, &path, &headers, &body).await.ok();
        let outcome = response.as_ref().map(|response| response.header("postrider-outcome"));
        let outcome = outcome.filter(|outcome| !outcome.is_empty()).unwrap_or("no answer");
        self.world.journal.count("incoming", outcome, 1);
        Ok(response.and_then(|response| response.status()))
    }

    fn headers(&self, id: &str, signed: &str, forgery: Option<Forgery>) -> Result<Vec<String>> {
        let secret = if forgery == Some(Forgery::WrongSecret) { WRONG_SECRET } else { SECRET };
        let age = if forgery == Some(Forgery::HourOld) { 3600 } else { 0 };
        let timestamp = (now() / SECOND - age).to_string();

        let mut headers = match self.preset {
            GITHUB => vec![
                format!("x-github-delivery: {id}"),
                "x-github-event: issues".into(),
                format!("x-hub-signature-256: {}", signature::github(secret, signed)?),
            ],
            _ => vec![
                format!("webhook-id: {id}"),
                format!("webhook-timestamp: {timestamp}"),
                format!(
                    "webhook-signature: {}",
                    signature::standard(secret, id, &timestamp, signed)?
                ),
            ],
        };
        if forgery == Some(Forgery::Unsigned) {
            headers.pop();
        }
        Ok(headers)
    }

    fn find(&self, summary: String) {
        self.world.journal.find("source", summary, now(), now(), Vec::new());
    }
}

/// Compares the events and their effects with the acknowledgements, once the run is at rest.
pub(super) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    let find = |summary| journal.find("source", summary, journal.began, now(), Vec::new());
    let mut missing = world.acknowledged.0.take();
    journal.count("checked", "source", missing.len() as u64);

    for row in rows(client, include_str!("../sql/sources_events.sql")).await? {
        let [id, data, effects] = &row[..] else { return Err("a row has the wrong length".into()) };
        journal.count("effects", "incoming", effects.parse()?);

        if serde_json::from_str::<Value>(data).ok() != Some(body_of(id)) {
            find(format!("the event of webhook {id} has data that its sender never sent: {data}"));
        } else if missing.remove(id).is_none() {
            find(format!("webhook {id} has more than one event"));
        } else if effects != "1" {
            find(format!("the event of webhook {id} was handled {effects} times"));
        }
    }

    for (id, _) in missing.iter().filter(|(_, may_be_undone)| !**may_be_undone) {
        find(format!("webhook {id} was acknowledged, but has no event"));
    }

    Ok(())
}

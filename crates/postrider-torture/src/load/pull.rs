//! Pull clients. Each subscription has one client for each server. A client settles at the other
//! server if its own fails.

use std::rc::Rc;

use postrider_checker::{Delivery, Fact, Writer, now};
use serde_json::{Value, json};

use crate::kinds::Target;
use crate::names::{BACKFILLED, REPLAYED};
use crate::random::Random;
use crate::world::World;
use crate::{Result, http, pause};

const SERVERS: [Target; 2] = [Target::ServeA, Target::ServeB];
const LEASE_MS: u32 = 20_000;

struct Client {
    world: Rc<World>,
    subscription: String,
    server: usize,
    writer: Writer,
    alters_receipts: bool,
}

pub(super) fn start(world: &Rc<World>) {
    for recipient in world.recipients.iter().filter(|to| to.flag("--sink") == Some("pull")) {
        for server in 0..SERVERS.len() {
            let pulling = keep_pulling(Rc::clone(world), recipient.name.clone(), server);
            world.start(recipient.name.clone(), Box::pin(pulling));
        }
    }
}

async fn keep_pulling(world: Rc<World>, subscription: String, server: usize) -> Result {
    let name = format!("{subscription}.{server}");
    let mut random = Random::new(world.plan.seed, &name);
    let writer = world.journal.writer(&name)?;
    let client = Client { world, subscription, server, writer, alters_receipts: false };

    loop {
        if let Err(error) = client.work(random.between(5, 50), !random.one_in(30)).await {
            client.world.journal.log(&name, &error.to_string());
            pause(1000).await;
        }
    }
}

/// Pulls events and acknowledges them only after `seconds`.
pub(crate) async fn acknowledge_late(world: &Rc<World>, seconds: u32) -> Result {
    let writer = world.journal.writer("pull.late")?;
    let world = Rc::clone(world);
    let subscription = "pull".into();
    let client = Client { world, subscription, server: 0, writer, alters_receipts: true };

    for _ in 0..5 {
        if client.work(seconds * 1000, true).await? {
            return Ok(());
        }
    }

    Err("the other clients got all events".into())
}

impl Client {
    /// Handles the events of one pull, and returns whether there were any.
    async fn work(&self, work_ms: u32, succeeds: bool) -> Result<bool> {
        let path = format!("subscriptions/{}/pull", self.subscription);
        let request = json!({ "events_max": 100, "wait_ms": 3000, "lease_ms": LEASE_MS });
        let events = self.post(self.server, &path, &request).await?;
        if events.is_empty() {
            return Ok(false);
        }

        events.iter().for_each(|pulled| self.write(Fact::Started, pulled));
        if self.alters_receipts {
            let receipt = events[0]["receipt"].as_str().unwrap_or_default();
            // Another fault may have taken the server or the database away.
            if self.acknowledge_for_others(receipt).await.is_err() {
                self.world.journal.count("cut short", "altered receipts", 1);
            }
        }

        pause(work_ms).await;
        // Refusing only some events of a batch splits it, and cuts its series in the middle.
        let has_batches =
            ["batched", "pipelined"].iter().any(|it| self.subscription.starts_with(it));
        let is_partial = !succeeds && has_batches;
        let (done, rest) = events.split_at(if is_partial { events.len() / 2 } else { 0 });
        done.iter().for_each(|pulled| self.write(Fact::Succeeded, pulled));
        let fact = if succeeds { Fact::Succeeded } else { Fact::Failed };
        rest.iter().for_each(|pulled| self.write(fact, pulled));

        let settled = self.settle(rest, succeeds).await;
        if !done.is_empty() {
            self.settle(done, true).await?;
        }
        settled.map(|()| true)
    }

    async fn settle(&self, events: &[Value], succeeds: bool) -> Result {
        let receipts: Value = events.iter().map(|pulled| pulled["receipt"].clone()).collect();
        let (path, request) = if succeeds {
            ("pull/acknowledge", json!({ "receipts": receipts }))
        } else {
            ("pull/refuse", json!({ "receipts": receipts, "error": "failed on purpose" }))
        };

        let answers = match self.post(self.server, path, &request).await {
            Ok(answers) => answers,
            Err(_) => self.post(1 - self.server, path, &request).await?,
        };

        for (pulled, answer) in events.iter().zip(answers) {
            self.world.journal.count("receipts", answer.as_str().unwrap_or_default(), 1);
            if succeeds && answer == "taken" {
                self.write(Fact::Accepted, pulled);
            }
        }

        Ok(())
    }

    /// Puts the numbers of other sessions' running jobs into a receipt, as a confused client might.
    async fn acknowledge_for_others(&self, receipt: &str) -> Result {
        let session = receipt.split('.').next().unwrap_or_default();
        let leased = self.world.postgres.run(include_str!("../sql/running.sql")).await?.concat();
        let receipts: Vec<String> = leased.iter().map(|job| format!("{session}.{job}")).collect();

        let request = json!({ "receipts": receipts });
        let answers = self.post(self.server, "pull/acknowledge", &request).await?;
        self.world.journal.count("receipts", "altered", answers.len() as u64);

        for (job, _) in leased.iter().zip(answers).filter(|(_, answer)| answer == "taken") {
            let summary = format!("a pull client completed {job} (token.job) of another session");
            self.world.journal.find("stale", summary, now(), now(), Vec::new());
        }

        Ok(())
    }

    fn write(&self, fact: fn(Delivery) -> Fact, pulled: &Value) {
        let delivery = Delivery {
            item: pulled["event"]["id"].as_str().unwrap_or_default().into(),
            recipient: self.subscription.clone(),
            attempt: pulled["attempt"].as_u64().map(|attempt| attempt as u32),
            replay: (pulled["is_replay"] == true && self.subscription != BACKFILLED)
                .then(|| REPLAYED.into()),
            job: None,
        };

        self.world.journal.write(&self.writer, fact(delivery));
    }

    /// Calls the API, which answers with a list.
    async fn post(&self, server: usize, path: &str, body: &Value) -> Result<Vec<Value>> {
        let route = format!("/v1/{path}");
        let body = body.to_string();
        let response = http::post(&self.world, SERVERS[server], &route, &[], &body).await?;
        match serde_json::from_str(&response.body)? {
            Value::Array(list) => Ok(list),
            problem => Err(format!("{path}: {problem}").into()),
        }
    }
}

//! Private brokers, each behind a proxy, with a consumer that no fault affects.

use std::process::Stdio;
use std::rc::Rc;

use clap::ValueEnum as _;
use postrider_checker::{Delivery, Fact};
use postrider_embedded::PrivateBroker;
use postrider_harness::Upstream;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use crate::Result;
use crate::kinds::{Broker, kind_of};
use crate::proxy::Proxy;
use crate::world::World;

/// Starts the broker called `name`, and returns the flags of a subscription to it.
pub(super) async fn start(world: &Rc<World>, name: &str) -> Result<String> {
    let kind = kind_of(Broker::from_str(name, false)?);
    let broker = PrivateBroker::start(kind).await?;
    let url = broker.url();
    let port: u16 = url.rsplit(':').next().unwrap_or_default().parse()?;
    let proxy = Proxy::start(Upstream::Tcp(format!("127.0.0.1:{port}")))?;

    let mut command = world.sandbox.command(&world.machine.own);
    command.args(["torture-worker", "--consume", name, &url]).stdout(Stdio::piped());
    let mut consumer = command.spawn()?;
    let mut lines = BufReader::new(consumer.stdout.take().ok_or("no pipe")?).lines();
    let first = lines.next_line().await?.ok_or(format!("cannot consume from {name}"))?;
    let settings = texts(&first, "settings")?.join(" --set ").replace(&url, &kind.url(proxy.port));
    world.receivers.borrow_mut().push(proxy);

    let shared = Rc::clone(world);
    let writer = world.journal.writer(name)?;
    let reading = async move {
        let _running = (consumer, broker);
        while let Some(line) = lines.next_line().await? {
            for item in texts(&line, "arrived")? {
                let delivery =
                    Delivery { item, recipient: kind.name().into(), ..Delivery::default() };
                shared.journal.write(&writer, Fact::Received(delivery));
            }
            shared.broker_reads.borrow_mut().entry(kind.name()).and_modify(|reads| *reads += 1);
        }
        Err("the consumer ended".into())
    };
    world.start(name.into(), Box::pin(reading));

    Ok(format!("--sink {name} --set {settings}"))
}

/// Waits until every consumer has made several reads that began after this call.
pub(crate) async fn catch_up(world: &World) {
    let brokers = world.plan.brokers.iter().filter(|_| world.plan.has(crate::kinds::Load::Brokers));
    world.broker_reads.replace(brokers.map(|broker| (kind_of(*broker).name(), 0)).collect());

    while world.broker_reads.borrow().values().any(|reads| *reads < 4) {
        crate::pause(100).await;
    }
}

fn texts(line: &str, field: &str) -> Result<Vec<String>> {
    let line: Value = serde_json::from_str(line)?;
    let list = line[field].as_array().into_iter().flatten();
    Ok(list.filter_map(Value::as_str).map(Into::into).collect())
}

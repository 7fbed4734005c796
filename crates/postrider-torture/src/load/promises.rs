//! Tells the checker what is promised to each recipient.

use postrider_checker::{Fact, Limit, Per};

use crate::Result;
use crate::kinds::Load;
use crate::world::World;

/// The limit of the queue that handlers and pull clients share.
const NARROW_MAX: u32 = 4;

/// Limits the shared queue, and tells the checker what the flags promise.
pub(super) async fn record_promises(world: &World) -> Result {
    let mut narrow = Limit { running_max: Some(NARROW_MAX), ..Limit::default() };

    for recipient in world.recipients.iter().filter(|recipient| recipient.is_in_history()) {
        let name = &recipient.name;
        world.journal.record(Fact::Recipient(postrider_checker::Recipient {
            name: name.clone(),
            ordered: recipient.is_ordered(),
            pipelined: recipient.is_pipelined(),
            coalesces: recipient.coalesces(),
            exactly_once: recipient.is_transactional() || recipient.load == Load::Sql,
            other_producers: recipient.load == Load::Schedules,
        }));

        if let Some(running) = recipient.flag("--running").or(recipient.flag("--at-once")) {
            let rate = recipient.flag("--rate").and_then(|rate| rate.strip_suffix("/1s"));
            let is_per_tenant = recipient.flag("--lanes") == Some("tenant");
            world.journal.record(Fact::Limit(Limit {
                recipients: vec![name.clone()],
                per: if is_per_tenant { Per::Tenant } else { Per::All },
                running_max: Some(running.parse()?),
                rate: rate.map(str::parse).transpose()?.map(|starts| (starts, 1000)),
            }));
        }

        if recipient.flag("--queue") == Some("narrow") {
            narrow.recipients.push(name.clone());
        }
    }

    if !narrow.recipients.is_empty() {
        world.operate(&format!("queues limit narrow --running {NARROW_MAX}")).await?;
        world.journal.record(Fact::Limit(narrow));
    }

    Ok(())
}

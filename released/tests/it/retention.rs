//! A compatible release keeps what the retention rules say to keep.

use postrider_testkit::wait_until;

use crate::programs::TIMEOUT;
use crate::release::{Restored, compatible};

const PARTITION: &str = "select postrider.make_partition('event', 'occurred_at',
    (now() at time zone 'UTC')::date - n)::text from unnest(array[40, 95]) n";

/// Events in a daily partition, in the default partition, and past the rule's retention in each.
const EVENTS: &str = "
    insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
    select nextval('postrider.event_seq'), now() - n * interval '24 hours', gen_random_uuid(), '',
      'kept', n::text, 'k', '1' from unnest(array[40, 41, 95, 96]) n
    returning type";

#[tokio::test]
async fn a_compatible_release_deletes_only_what_the_rules_let_expire() {
    for release in compatible() {
        let restored = Restored::migrated(release).await;
        let Some(released) = restored.released_program() else { return };
        restored.let_events_expire().await;
        restored.program().ok(&["retention", "set", "kept", "90d"]).await;
        restored.texts(PARTITION).await;
        restored.texts(EVENTS).await;
        let serve = released.serve().await;
        // The default partition is cleaned last.
        wait_until("the expired events are gone", TIMEOUT, async || {
            let left = "select subject::text from postrider.event where type = 'kept' order by 1";
            let left = restored.texts(left).await;
            (left == ["40", "41"]).then_some(()).ok_or(format!("{left:?}"))
        })
        .await;
        serve.stop().await;
    }
}

//! Checks that events can reach endpoints: all of them pass through two reserved subscriptions.

use super::{Finding, expiries, short_list};
use crate::model::subscription::SubscriptionInfo;
use crate::store::doctor_webhooks::Tenantless;
use crate::webhook::{DELIVERY, FANOUT};

const CHECK: &str = "webhooks";

/// Returns a finding for each of the two subscriptions that is missing or paused. Only a database
/// with endpoints needs them.
pub(super) fn stages(subscriptions: &[SubscriptionInfo]) -> impl Iterator<Item = Finding> {
    [FANOUT, DELIVERY].into_iter().filter_map(|name| {
        let Some(stage) = subscriptions.iter().find(|info| info.declared.name == name) else {
            let found = format!("no webhook is sent, because `{name}` was deleted");
            let advice = "start an engine of this version with the master key, which restores it; \
                          then see: postrider deliveries redeliver --help";
            return Some(Finding::problem(CHECK, found, advice));
        };

        let found = format!("all webhooks wait, because `{name}` is paused");
        let advice = format!("run: postrider subscriptions resume {name}");
        stage.paused_at.map(|_| Finding::warning(CHECK, found, advice))
    })
}

/// Warns of client certificates that have expired or are about to.
pub(super) fn certificates(expiring: &[(String, i64)]) -> Option<Finding> {
    let found = format!("client certificates: {}", expiries(expiring));
    let advice = "renew them: postrider endpoints update ID --client-certificate FILE";
    (!expiring.is_empty()).then(|| Finding::warning(CHECK, found, advice))
}

/// Warns of events that the endpoints of tenants want, but that were recorded without a tenant.
pub(super) fn tenantless(types: &[Tenantless]) -> Option<Finding> {
    let Tenantless { seq, endpoint_id, .. } = types.first()?;
    let counts = types.iter().map(|of| format!("{} of {}", of.events, of.event_type));
    let counts = short_list(&Vec::from_iter(counts), ", ");

    let found = format!("recent events reach no endpoint, because they have no tenant: {counts}");
    let advice = format!(
        "record them with their tenant, or take the type out of the tenants' endpoints; see: \
         postrider endpoints why {endpoint_id} {seq}; an event counts for a day, while it is among \
         the newest 1000"
    );
    Some(Finding::warning("webhook tenants", found, advice))
}

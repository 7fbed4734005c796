//! The rule that no setter of a policy undoes another.

use crate::policy::Chosen;
use crate::{Lanes, Policy, Subscription};

impl Subscription {
    /// Replaces the policy. A part that a setter has chosen stays, unless `new` changes its
    /// default.
    pub(crate) fn merge_policy(&mut self, new: Policy) {
        fn part<T: PartialEq>(is_chosen: bool, old: T, new: T, default: &T) -> T {
            if is_chosen && new == *default { old } else { new }
        }

        let chosen = self.globs.newer().chosen;
        let default = Policy::default();
        let old = std::mem::take(&mut self.policy);
        self.policy = Policy {
            queue: part(chosen.queue, old.queue, new.queue, &default.queue),
            max_attempts: part(
                chosen.max_attempts,
                old.max_attempts,
                new.max_attempts,
                &default.max_attempts,
            ),
            backoff: part(chosen.backoff, old.backoff, new.backoff, &default.backoff),
            timeout_ms: part(chosen.timeout, old.timeout_ms, new.timeout_ms, &default.timeout_ms),
            priority: part(chosen.priority, old.priority, new.priority, &default.priority),
            lanes: old.lanes.filter(|_| chosen.lanes),
        };

        if let Some(lanes) = new.lanes {
            self.replace_lanes(lanes);
        }
    }

    pub(crate) fn replace_lanes(&mut self, new: Lanes) {
        let loses = |old: Lanes| {
            (old.in_order.is_some() && new.in_order.is_none())
                || (old.rate.is_some() && new.rate.is_none())
        };
        self.chosen().has_lost_lanes |= self.policy.lanes.replace(new).is_some_and(loses);
    }

    pub(crate) fn chosen(&mut self) -> &mut Chosen {
        &mut self.globs.newer_mut().chosen
    }

    /// Whether a later call has taken away the order or the rate that an earlier one set.
    #[doc(hidden)]
    #[must_use]
    pub fn has_lost_lanes(&self) -> bool {
        self.globs.newer().chosen.has_lost_lanes
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{Kind, LaneBy, OnFailure};

    fn subscription() -> Subscription {
        Subscription::new("s", ["a.b"]).expect("valid")
    }

    #[test]
    fn a_policy_keeps_what_earlier_setters_chose() {
        let five = || Policy { max_attempts: 5, ..Policy::default() };
        let ordered = Lanes::in_order(OnFailure::Block);
        let wanted =
            Policy { queue: "mail".into(), timeout_ms: 2000, lanes: Some(ordered), ..five() };
        let seconds = Duration::from_secs(2);

        let set = || subscription().queue("mail").timeout(seconds).max_attempts(9);
        assert_eq!(set().in_order(OnFailure::Block).policy(five()).policy, wanted);
        assert_eq!(set().pipelined().policy(five()).policy, wanted);

        let kind = Kind::<()>::named("k").expect("valid").queue("mail").timeout(seconds);
        assert_eq!(kind.lanes(ordered).policy(five()).into_subscription().policy, wanted);
    }

    #[test]
    fn a_policy_still_replaces_an_earlier_policy() {
        let lanes = Some(Lanes::in_order(OnFailure::Block));
        let first = Policy { max_attempts: 5, lanes, ..Policy::default() };
        assert_eq!(subscription().policy(first).policy(Policy::default()), subscription());
    }

    #[test]
    fn lanes_that_take_away_an_order_are_noted() {
        let ordered = || subscription().in_order(OnFailure::Block);
        assert!(ordered().lanes(Lanes::by(LaneBy::Tenant, 5)).has_lost_lanes());
        assert!(!ordered().in_order(OnFailure::Park).has_lost_lanes());
    }
}

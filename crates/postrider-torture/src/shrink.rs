//! Shrinks a plan that has a finding: fewer faults, fewer loads, less time and a lower rate.

use crate::kinds::Load;
use crate::plan::Plan;

/// The longest time without a fault that a shortened plan keeps, in seconds.
const GAP: u32 = 5;

/// Proposes ever smaller plans. The caller runs each, and accepts it if the finding recurs.
pub(crate) struct Shrinker {
    pub(crate) smallest: Plan,
    tried: Vec<Plan>,
    /// The current kind of reduction. The next one follows once this one has no untried plans.
    stage: usize,
}

impl Shrinker {
    pub(crate) fn new(plan: Plan) -> Self {
        Self { tried: vec![plan.clone()], smallest: plan, stage: 0 }
    }

    /// Returns the next plan to try, or nothing if no reduction is left.
    pub(crate) fn propose(&mut self) -> Option<Plan> {
        loop {
            let reduce = [fewer_faults, fewer_loads, lighter].get(self.stage)?;
            let mut plans = reduce(&self.smallest).into_iter();
            if let Some(plan) = plans.find(|plan| !self.tried.contains(plan)) {
                self.tried.push(plan.clone());
                return Some(plan);
            }
            self.stage += 1;
        }
    }
}

/// Returns the list without each half, then without each quarter, and so on.
fn without_parts<T: Copy>(list: &[T]) -> Vec<Vec<T>> {
    let mut lists = Vec::new();
    let mut size = list.len();
    while size > 0 {
        size = size.div_ceil(2);
        for start in (0..list.len()).step_by(size) {
            lists.push([&list[..start], &list[list.len().min(start + size)..]].concat());
        }
        if size == 1 {
            break;
        }
    }

    lists
}

fn fewer_faults(plan: &Plan) -> Vec<Plan> {
    let lists = without_parts(&plan.faults).into_iter().chain([plan.faults.clone()]);
    lists.map(|faults| without_gaps(Plan { faults, ..plan.clone() })).collect()
}

fn fewer_loads(plan: &Plan) -> Vec<Plan> {
    let loads = without_parts(&plan.loads).into_iter().map(|loads| Plan { loads, ..plan.clone() });
    let brokers = without_parts(if plan.has(Load::Brokers) { &plan.brokers } else { &[] });
    let brokers = brokers.into_iter().map(|brokers| Plan { brokers, ..plan.clone() });
    loads.chain(brokers).filter(|plan| plan.faults.iter().all(|fault| plan.allows(fault))).collect()
}

fn lighter(plan: &Plan) -> Vec<Plan> {
    let mut plans = vec![Plan { rate: plan.rate.div_ceil(4), ..plan.clone() }];
    for index in 0..plan.faults.len() {
        let mut shorter = plan.clone();
        shorter.faults[index].seconds /= 2;
        plans.push(without_gaps(shorter));
    }
    plans
}

/// Removes idle time. Faults that overlap keep their distance.
fn without_gaps(mut plan: Plan) -> Plan {
    let mut end = 0;
    let mut removed = 0;
    for fault in &mut plan.faults {
        removed += (fault.at - removed).saturating_sub(end + GAP);
        fault.at -= removed;
        end = end.max(fault.at + fault.seconds);
    }

    plan.seconds = plan.seconds.min(end + GAP);
    plan
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::Kind;

    #[test]
    fn an_hour_shrinks_to_the_two_faults_and_the_load_that_matter() {
        let mut shrinker = Shrinker::new(crate::plan::tests::an_hour(1));
        while let Some(plan) = shrinker.propose() {
            let has = |kind| plan.faults.iter().any(|f| f.kind == kind && f.seconds >= 2);
            if has(Kind::Restore) && has(Kind::Snapshot) && plan.has(Load::Pull) {
                shrinker.smallest = plan;
            }
        }

        let plan = shrinker.smallest;
        assert_eq!((plan.faults.len(), plan.rate, &plan.loads[..]), (2, 1, &[Load::Pull][..]));
        assert!(plan.seconds <= 21, "{plan}");
    }
}

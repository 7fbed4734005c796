//! The cases of the workload `kafka`: how keys are spread, and how the relay reaches the database.

use std::fmt;

use clap::ValueEnum;

use crate::systems::System;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Keys {
    /// Each event has its own key
    #[default]
    Distinct,
    /// Three events in a row share a key
    Triples,
    /// 10,000 keys, of which the busiest has a tenth of the events
    Zipf,
    /// All events have one key
    One,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Link {
    /// The loopback interface
    #[default]
    Direct,
    /// Each round trip takes 2 ms longer
    Far,
    /// PgBouncer in transaction mode
    Pooler,
}

/// All other workloads have only the default case.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Case {
    pub link: Link,
    pub keys: Keys,
}

impl Case {
    /// Returns each of the `keys` on each of the `links`.
    pub fn all(keys: &[Keys], links: &[Link]) -> Vec<Self> {
        links.iter().flat_map(|&link| keys.iter().map(move |&keys| Self { link, keys })).collect()
    }

    /// Whether the system takes part. Debezium needs a replication connection of its own.
    pub fn suits(self, system: &System) -> bool {
        self.link != Link::Pooler || system.name != "debezium"
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", name_of(&self.link), name_of(&self.keys))
    }
}

/// Returns the name that a value has on the command line.
pub fn name_of(value: &impl ValueEnum) -> String {
    value.to_possible_value().expect("no value is skipped").get_name().to_owned()
}

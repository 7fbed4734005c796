//! The cases of the workload `kafka`: how keys are spread, how the relay reaches the database, and
//! how many engines and sinks there are.

use std::fmt;

use clap::ValueEnum;

use crate::systems::System;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Keys {
    /// Each event has its own key
    Distinct,
    /// Three events in a row share a key
    Triples,
    /// 10,000 keys, of which the busiest has a tenth of the events
    Zipf,
    /// All events have one key
    One,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Link {
    /// The loopback interface
    Direct,
    /// Each round trip takes 2 ms longer
    Far,
    /// PgBouncer in transaction mode
    Pooler,
}

/// All other workloads have only the default case.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Case {
    pub link: Link,
    pub keys: Keys,
    /// The number of topics that get each event.
    pub sinks: u8,
    /// The number of Postrider's engines. The other relays have one in any case.
    pub engines: u8,
}

impl Case {
    pub const DEFAULT: Self =
        Self { link: Link::Direct, keys: Keys::Distinct, sinks: 1, engines: 1 };

    /// Returns all combinations.
    pub fn all(keys: &[Keys], links: &[Link], sinks: &[u8], engines: &[u8]) -> Vec<Self> {
        let mut cases = Vec::new();
        for &link in links {
            for &keys in keys {
                for &sinks in sinks {
                    cases.extend(engines.iter().map(|&engines| Self {
                        link,
                        keys,
                        sinks,
                        engines,
                    }));
                }
            }
        }
        cases
    }

    /// Whether the system takes part. Debezium needs a replication connection of its own, and
    /// routes each event to one topic.
    pub fn suits(self, system: &System) -> bool {
        self.link != Link::Pooler && self.sinks == 1 || system.name != "debezium"
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", name_of(&self.link), name_of(&self.keys))?;
        if self.sinks > 1 {
            write!(f, " to {} sinks", self.sinks)?;
        }
        if self.engines > 1 {
            write!(f, " with {} engines", self.engines)?;
        }
        Ok(())
    }
}

/// Returns the name that a value has on the command line.
pub fn name_of(value: &impl ValueEnum) -> String {
    value.to_possible_value().expect("no value is skipped").get_name().to_owned()
}

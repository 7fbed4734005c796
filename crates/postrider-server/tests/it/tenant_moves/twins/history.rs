//! The random history that both twins get.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// How many keys and subjects there are. Few, so that they meet.
pub(super) const SUBJECTS: u64 = 3;

/// Seeded random numbers.
pub(super) struct Random {
    seed: u64,
    drawn: u64,
}

impl Random {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, drawn: 0 }
    }

    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.drawn += 1;
        let mut hasher = DefaultHasher::new();
        (self.seed, self.drawn).hash(&mut hasher);
        hasher.finish() % limit
    }
}

/// What an operator or the tenant does while no work is due, because its moment would otherwise
/// decide which work it affects.
#[derive(Debug, Clone, Copy)]
pub(super) enum Change {
    CreateEndpoint(u64),
    RotateSecrets,
    PauseKey(u64),
    Erase { subject: u64, deletes: bool },
}

/// Draws the calls of an application, as SQL in which `$tenant` stands for the tenant.
pub(super) struct History {
    pub(super) random: Random,
    /// Numbers the events and jobs.
    number: u64,
    /// The group that is open.
    group: u64,
    /// The recent calls that have no effect when they are repeated.
    repeatable: Vec<String>,
}

impl History {
    pub(super) fn new(seed: u64) -> Self {
        Self { random: Random::new(seed), number: 0, group: 0, repeatable: Vec::new() }
    }

    pub(super) fn change(&mut self) -> Change {
        let subject = self.random.below(SUBJECTS);
        match self.random.below(5) {
            0 => Change::CreateEndpoint(self.number),
            1 | 2 => Change::RotateSecrets,
            3 => Change::PauseKey(subject),
            _ => Change::Erase { subject, deletes: self.random.below(2) == 0 },
        }
    }

    /// Returns the next call.
    pub(super) fn call(&mut self) -> String {
        self.number += 1;
        let number = self.number;
        let subject = format!("order:{}", self.random.below(SUBJECTS));
        let data = format!(r#"'{{"number": {number}, "order": "{subject}"}}'"#);
        let job = |kind: &str, options: &str| {
            format!("enqueue('{kind}', {data}, tenant => $tenant, key => '{subject}'{options})")
        };
        let unique = ", unique_by => '{order}'";

        match self.random.below(18) {
            0 | 1 => format!("record('entry.made', '{subject}', {data}, tenant => $tenant)"),
            2 | 3 => format!("record('order.paid', '{subject}', {data}, tenant => $tenant)"),
            4 | 5 => job("post", ""),
            6 => job("fulfil", ""),
            7 => job("remind", &format!(", delay => '1 day'{unique}")),
            8 => job("digest", &format!(", debounce => '1 day'{unique}")),
            9 => {
                let states = "unique_states => '{pending,running,completed,discarded}'";
                job("mail", &format!("{unique}, {states}, unique_for => '30 days'"))
            }
            10 | 11 => self.add_to_group(&data),
            12 => self.close_group(),
            13 => self.keep(format!(
                "record('entry.made', '{subject}', {data}, tenant => $tenant,
                   id => overlay(md5($tenant || {number}) placing '4' from 13)::uuid)"
            )),
            14 => self.keep(format!(
                "record_incoming(s.name, s.revision, '{number}', 'charged', '{subject}', {data},
                   null, null, '{{}}') from postrider.source s where s.name = $tenant"
            )),
            15 | 16 => job("ship", ""),
            _ => match self.repeatable.len() as u64 {
                0 => job("fulfil", ""),
                known => self.repeatable[self.random.below(known) as usize].clone(),
            },
        }
    }

    /// Returns two jobs for one ordered key, whose order a move must keep.
    pub(super) fn ordered_jobs(&mut self) -> [String; 2] {
        [(); 2].map(|()| {
            self.number += 1;
            let data = format!(r#"'{{"number": {}}}'"#, self.number);
            format!("enqueue('post', {data}, tenant => $tenant, key => 'order:0')")
        })
    }

    /// Returns the calls that a writer repeats because it has not seen their commit.
    pub(super) fn repetitions(&self) -> Vec<String> {
        self.repeatable.clone()
    }

    pub(super) fn close_group(&mut self) -> String {
        self.group += 1;
        format!("close_group('batch {}', 'group.done', $tenant)", self.group - 1)
    }

    fn add_to_group(&mut self, data: &str) -> String {
        let how = match self.random.below(4) {
            0 => "'kind', 'fulfil'",
            1 => "'kind', 'remind', 'delay', '1 day', 'unique_by', array['order']",
            _ => "'kind', 'mail'",
        };
        format!(
            "enqueue_many(jsonb_build_array(jsonb_build_object(
               {how}, 'arguments', {data}::jsonb, 'tenant', $tenant, 'group', 'batch {}')))",
            self.group
        )
    }

    fn keep(&mut self, call: String) -> String {
        if self.repeatable.len() == 3 {
            self.repeatable.remove(0);
        }
        self.repeatable.push(call.clone());
        call
    }
}

//! Random histories of a batched subscription with order, compared with a queue for each key.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hasher as _};
use std::time::Duration;

use postrider::admin::{Admin, KeyRef, PullRequest, Pulled, ReceiptStatus, Refusal, Release};
use postrider::{OnFailure, Settings, SinkKind};
use postrider_testkit::{by_tier, seeds_by_tier};

use super::{batched, declared};
use crate::fixture::Fixture;

/// Numbers that a seed repeats.
struct Rng(DefaultHasher);

impl Rng {
    fn new(seed: u64) -> Self {
        let mut hasher = DefaultHasher::new();
        hasher.write_u64(seed);
        Self(hasher)
    }

    fn below(&mut self, bound: usize) -> usize {
        self.0.write_u8(0);
        usize::try_from(self.0.finish() >> 32).unwrap() % bound
    }
}

/// What a pull client may expect.
struct Model<'a> {
    fixture: &'a Fixture,
    admin: Admin,
    is_pipelined: bool,
    /// The seqs of each key's events that are not acknowledged yet.
    unfinished: BTreeMap<String, VecDeque<i64>>,
    /// The events that the client has, by key.
    leased: BTreeMap<String, VecDeque<Pulled>>,
    /// The keys that are paused or parked.
    held: BTreeSet<String>,
}

impl Model<'_> {
    /// Records events of a few busy keys and many others.
    async fn record(&mut self, rng: &mut Rng) {
        let key = |rng: &mut Rng| format!("k{}", 40 / (1 + rng.below(40)));
        let keys = Vec::from_iter((0..=rng.below(80)).map(|_| key(rng)));
        let last = "select coalesce(max(seq), 0) from postrider.event";
        for (key, seq) in keys.iter().zip(self.fixture.count(last).await + 1..) {
            self.unfinished.entry(key.clone()).or_default().push_back(seq);
        }

        let record = "select postrider.record('a.b', k) from unnest($1::text[]) k";
        self.fixture.client.execute(record, &[&keys]).await.unwrap();
        self.fixture.wait_fanned_out().await;
    }

    /// Pulls, and checks that each key's events are its first, and that nobody has the key.
    async fn pull(&mut self, events_max: usize, wait: Duration) {
        let lease = Duration::from_secs(600);
        let request = PullRequest { events_max, wait, lease };
        let pulled = self.admin.pull("s", &request).await.unwrap();
        assert!(pulled.len() <= events_max);
        assert!(wait.is_zero() || !pulled.is_empty(), "jobs are stuck: {:?}", self.unfinished);

        let busy = BTreeSet::from_iter(self.leased.keys().cloned());
        for one in pulled {
            let key = one.event.key.clone();
            assert!(!busy.contains(&key) && !self.held.contains(&key), "{key} must wait");

            let run = self.leased.entry(key.clone()).or_default();
            assert_eq!(Some(&one.event.seq), self.unfinished[&key].get(run.len()), "in {key}");
            assert!(run.is_empty() || self.is_pipelined, "{key} runs twice at once");
            run.push_back(one);
        }
    }

    /// Acknowledges the first `count` leased events of a key.
    async fn acknowledge(&mut self, key: &str, count: usize) {
        let run = self.leased.get_mut(key).unwrap();
        let receipts = Vec::from_iter(run.drain(..count.min(run.len())).map(|one| one.receipt));
        let statuses = self.admin.acknowledge(&receipts).await.unwrap();
        assert!(statuses.iter().all(|status| *status == ReceiptStatus::Taken));

        self.unfinished.get_mut(key).unwrap().drain(..receipts.len());
        self.leased.retain(|_, run| !run.is_empty());
    }

    /// Gives back one of a key's leased events in some way, and with it those that come after it.
    async fn give_back(&mut self, key: &str, rng: &mut Rng) {
        let run = self.leased.get_mut(key).unwrap();
        let at = rng.below(run.len());
        let receipts = [run[at].receipt];
        run.truncate(at);
        self.leased.retain(|_, run| !run.is_empty());

        let parks = Refusal { permanent: true, ..Refusal::default() };
        let statuses = match rng.below(4) {
            0 => self.admin.return_unseen(&receipts).await,
            1 => self.admin.snooze(&receipts, Duration::from_millis(2)).await,
            2 => self.admin.refuse(&receipts, &Refusal::default()).await,
            _ => {
                self.held.insert(key.to_owned());
                self.admin.refuse(&receipts, &parks).await
            }
        };
        assert_eq!(statuses.unwrap(), [ReceiptStatus::Taken]);
    }

    async fn release(&mut self, key: &str) {
        self.admin.release_key(key_ref(key), Release::Retry).await.unwrap();
        self.held.remove(key);
    }

    async fn step(&mut self, rng: &mut Rng) {
        let leased = self.leased.keys().nth(rng.below(self.leased.len() + 1)).cloned();
        let held = self.held.first().cloned();

        match (rng.below(20), leased, held) {
            (0, ..) => self.record(rng).await,
            (1, _, Some(key)) => self.release(&key).await,
            (2, Some(key), _) if !self.held.contains(&key) => {
                self.admin.pause_key(key_ref(&key), "").await.unwrap();
                self.held.insert(key);
            }
            (3..=5, Some(key), _) if !self.held.contains(&key) => self.give_back(&key, rng).await,
            (6..=14, Some(key), _) => self.acknowledge(&key, 1 + rng.below(30)).await,
            _ => self.pull(1 + rng.below(60), Duration::ZERO).await,
        }
    }

    /// Releases all keys, and acknowledges all that is left.
    async fn drain(&mut self) {
        while let Some(key) = self.held.first().cloned() {
            self.release(&key).await;
        }
        loop {
            while let Some(key) = self.leased.keys().next().cloned() {
                self.acknowledge(&key, usize::MAX).await;
            }
            if self.unfinished.values().all(VecDeque::is_empty) {
                return;
            }
            self.pull(100, Duration::from_secs(50)).await;
        }
    }
}

fn key_ref(key: &str) -> KeyRef<'_> {
    KeyRef { subscription: "s", tenant: "", key }
}

async fn check_history(seed: u64, is_pipelined: bool) {
    println!("seed {seed}");
    let subscription =
        batched(25, 1000).in_order(OnFailure::Park).sink(SinkKind::Pull, Settings::default());
    let subscription = if is_pipelined { subscription.pipelined() } else { subscription };
    let fixture = declared(&[subscription]).await;
    let relay = fixture.engine().start().await.unwrap();

    let mut model = Model {
        fixture: &fixture,
        admin: fixture.admin().await,
        is_pipelined,
        unfinished: BTreeMap::new(),
        leased: BTreeMap::new(),
        held: BTreeSet::new(),
    };
    let mut rng = Rng::new(seed);
    for _ in 0..by_tier(3, 6) {
        model.record(&mut rng).await;
    }
    for _ in 0..by_tier(60, 400) {
        model.step(&mut rng).await;
    }
    model.drain().await;

    fixture.wait_finished().await;
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pull_always_gets_the_first_events_of_keys_that_are_free() {
    for seed in seeds_by_tier(1) {
        check_history(seed, true).await;
        check_history(seed, false).await;
    }
}

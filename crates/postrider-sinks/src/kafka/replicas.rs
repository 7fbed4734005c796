//! Reads how many replicas of a topic must be in sync before its partitions take a record.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rdkafka::admin::{AdminOptions, ResourceSpecifier};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::clients::Clients;
use super::records::Administrator;

/// How often the setting is read, because an operator may lower it to end a fault.
const READ_EVERY: Duration = Duration::from_secs(10);
const READ_MAX: Duration = Duration::from_secs(5);
/// When a topic is forgotten that nobody asks about.
const KEPT_FOR: Duration = Duration::from_secs(600);

/// The `min.insync.replicas` of the topics that have lately lacked a replica.
#[derive(Default, Clone)]
pub(super) struct Minimums(Arc<Mutex<HashMap<String, Known>>>);

#[derive(Clone, Copy)]
struct Known {
    /// The last answer. A read that fails leaves it as it is.
    minimum: Option<usize>,
    asked_at: Instant,
}

impl Minimums {
    /// Returns `None` if the cluster does not say, as for a login without `DescribeConfigs`. Only
    /// the first read of a topic is awaited.
    pub(super) async fn of(&self, topic: &str, clients: &Clients) -> Option<usize> {
        let before = self.known().get(topic).copied();
        let minimum = before.and_then(|known| known.minimum);
        if before.is_some_and(|known| known.asked_at.elapsed() < READ_EVERY) {
            return minimum;
        }

        self.known().retain(|_, known| known.asked_at.elapsed() < KEPT_FOR);
        self.known().insert(topic.to_owned(), Known { minimum, asked_at: Instant::now() });
        let Ok(admin) = clients.administrator().await else { return minimum };

        let answer = self.start_read(admin, topic.to_owned());
        if before.is_some() { minimum } else { answer.await.ok() }
    }

    /// Reads and stores a topic's setting. The answer comes before the client is dropped, which
    /// blocks its thread.
    fn start_read(&self, admin: Administrator, topic: String) -> oneshot::Receiver<usize> {
        let (sender, answer) = oneshot::channel();
        let minimums = self.clone();

        tokio::task::spawn_blocking(move || {
            let Some(minimum) = read(&admin, &topic) else { return drop(sender) };
            if let Some(known) = minimums.known().get_mut(&topic) {
                known.minimum = Some(minimum);
            }
            let _ = sender.send(minimum);
        });
        answer
    }

    fn known(&self) -> MutexGuard<'_, HashMap<String, Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Blocks the thread.
fn read(admin: &Administrator, topic: &str) -> Option<usize> {
    let asked = [ResourceSpecifier::Topic(topic)];
    let options = AdminOptions::new().request_timeout(Some(READ_MAX));
    let described = Handle::current().block_on(admin.describe_configs(&asked, &options));

    let config = described.ok()?.pop()?.ok()?;
    config.get("min.insync.replicas")?.value.as_ref()?.parse().ok()
}

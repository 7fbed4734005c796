//! Finds the databases that a fleet's list has twice.
//!
//! The same address and user mean the same database. But a pooler may choose the server by the
//! user, as Supabase's does, so the databases of entries that differ only in the user are asked for
//! their identity. One that has never answered counts as a database of its own, and its keeper
//! reports it as failing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use tokio::time::{Instant, sleep};

use crate::Database;
use crate::connect::identity::identity_of;

/// How long the answers stay valid. They change when a server restarts, so all are renewed
/// together.
const ASK_EVERY: Duration = Duration::from_mins(1);
/// How long the list waits for all answers.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// How many databases are asked at once.
const CONNECTIONS_MAX: usize = 8;

/// A database's address, and a user at that address.
type Login = (String, String);

fn login(database: &Database) -> Login {
    (database.place(), database.server.user().to_owned())
}

/// What the databases with a shared address have answered. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct Identities(Arc<Mutex<Answers>>);

#[derive(Debug, Default)]
struct Answers {
    /// The last answer of each login that was asked.
    by_login: BTreeMap<Login, Option<String>>,
    asked_at: Option<Instant>,
    /// The position of the login that is asked first next time.
    first: usize,
}

impl Identities {
    /// Prepares to find the duplicates among `databases`.
    pub(super) async fn duplicates(&self, databases: Vec<Database>) -> Duplicates {
        let doubtful = sharing_an_address(databases);
        if self.are_due(&doubtful) {
            self.renew(doubtful).await;
        }
        Duplicates { identities: self.answers().by_login.clone(), ..Duplicates::default() }
    }

    fn are_due(&self, doubtful: &BTreeMap<Login, Database>) -> bool {
        let answers = self.answers();
        answers.asked_at.is_none_or(|asked_at| asked_at.elapsed() >= ASK_EVERY)
            || !answers.by_login.keys().eq(doubtful.keys())
    }

    async fn renew(&self, doubtful: BTreeMap<Login, Database>) {
        let mut by_login = BTreeMap::new();
        for login in doubtful.keys() {
            by_login.insert(login.clone(), self.answers().by_login.get(login).cloned().flatten());
        }

        let questions = Vec::from_iter(doubtful.into_values().map(ask));
        let first = self.answers().first;
        let (answered, first) = ask_from(first, questions).await;
        for (login, identity) in answered.into_iter().flatten() {
            by_login.insert(login, Some(identity));
        }

        *self.answers() = Answers { by_login, asked_at: Some(Instant::now()), first };
    }

    fn answers(&self) -> MutexGuard<'_, Answers> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Asks `questions`, beginning at the index `first`. Returns the answers that come in time, and
/// where to begin next time. That is after the last question that was begun, so that questions that
/// hang cannot keep the rest from ever being asked.
async fn ask_from<F: Future>(first: usize, mut questions: Vec<F>) -> (Vec<F::Output>, usize) {
    let count = questions.len().max(1);
    questions.rotate_left(first % count);

    let asking = stream::iter(questions).buffer_unordered(CONNECTIONS_MAX);
    let answered: Vec<_> = asking.take_until(sleep(ANSWER_WITHIN)).collect().await;
    let begun = count.min(answered.len() + CONNECTIONS_MAX);
    (answered, (first + begun) % count)
}

/// Returns the databases whose address is listed under several users.
fn sharing_an_address(databases: Vec<Database>) -> BTreeMap<Login, Database> {
    let mut by_address = BTreeMap::<String, BTreeMap<Login, Database>>::new();
    for database in databases {
        by_address.entry(database.place()).or_default().entry(login(&database)).or_insert(database);
    }
    by_address.into_values().filter(|logins| logins.len() > 1).flatten().collect()
}

async fn ask(database: Database) -> Option<(Login, String)> {
    let client = database.connect().await.ok()?;
    let identity = identity_of(&client).await.ok()??;
    Some((login(&database), identity))
}

/// The databases that one reading of the list has admitted so far.
#[derive(Default)]
pub(super) struct Duplicates {
    identities: BTreeMap<Login, Option<String>>,
    name_by_login: BTreeMap<Login, String>,
    name_by_identity: BTreeMap<String, String>,
    admitted_by_address: BTreeMap<String, usize>,
}

impl Duplicates {
    /// Admits a database, or returns the name under which it was admitted before.
    pub(super) fn admit(&mut self, name: &str, database: &Database) -> Option<String> {
        let login = login(database);
        let identity = self.identities.get(&login).cloned().flatten();
        let by_identity = identity.as_ref().and_then(|known| self.name_by_identity.get(known));
        if let Some(first) = self.name_by_login.get(&login).or(by_identity) {
            return Some(first.clone());
        }

        self.name_by_login.insert(login, name.to_owned());
        self.name_by_identity.extend(identity.map(|identity| (identity, name.to_owned())));
        *self.admitted_by_address.entry(database.place()).or_default() += 1;
        None
    }

    /// Returns whether another admitted database has the same host, port and name.
    pub(super) fn shares_its_address(&self, database: &Database) -> bool {
        self.admitted_by_address.get(&database.place()).is_some_and(|admitted| *admitted > 1)
    }
}

#[cfg(test)]
mod tests {
    use postrider_connect::Server;

    use super::*;
    use crate::{Fleet, FleetDatabase};

    #[tokio::test]
    async fn recent_answers_are_reused_and_each_project_is_a_server_of_its_own() {
        let server = |user: &str, dbname: &str| {
            let url = format!("postgres://{user}@pooler.invalid/{dbname}");
            Server::without_environment(&url).expect("a URL")
        };
        let main = Database::of(server("main", "postgres"));
        let fleet = Fleet::file("unused");
        let answers = [("main", "1"), ("a", "2"), ("b", "3"), ("c", "3")];
        let answers = answers.map(|(user, id)| ((main.place(), user.to_owned()), Some(id.into())));
        *fleet.identities.answers() =
            Answers { by_login: answers.into(), asked_at: Some(Instant::now()), first: 0 };

        let entries = [("a", "postgres"), ("b", "postgres"), ("c", "postgres"), ("d", "other")];
        let entries = entries.map(|(name, dbname)| {
            (String::new(), FleetDatabase::new(name, None, server(name, dbname), &main))
        });
        let list = fleet.admit(entries.into(), &main).await;
        let keys = Vec::from_iter(list.databases.iter().map(FleetDatabase::server_key));
        assert_eq!(keys, ["a", "b", ""].map(|user| format!("{user}@pooler.invalid:5432")));

        let alone = FleetDatabase::new("a", None, server("a", "postgres"), &main).expect("a name");
        assert_eq!(alone, list.databases[0]);
        assert!(!alone.is_unchanged_in(&list.databases[0]));
    }

    #[tokio::test(start_paused = true)]
    async fn logins_that_hang_do_not_keep_the_others_from_being_asked() {
        let question = |position: usize| async move {
            if position < CONNECTIONS_MAX {
                std::future::pending::<()>().await;
            }
            position
        };
        let questions = || Vec::from_iter((0..=CONNECTIONS_MAX).map(question));

        let (_, first) = ask_from(0, questions()).await;
        assert_eq!(ask_from(first, questions()).await.0, [CONNECTIONS_MAX]);
    }
}

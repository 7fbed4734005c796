//! Finds events and jobs in one database by a text whose meaning is not known.
//!
//! Ids and idempotency keys have indexes. Subjects, keys and arguments have none, so only the
//! newest rows are read for them. Invariant: a match has neither payload nor error.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::sync::Arc;

use postrider::Fleet;
use postrider::admin::{EventFilter, EventRef, EventSearch, JobFilter, JobSearch};
use serde_json::Value;

use crate::found::{by_id, event, job, of_event, of_job};
use crate::limits::SCAN_MAX;
use crate::{
    Databases, FleetMatch, FleetMatches, Idempotency, Problem, RedactedAdmin, Unsearched, Web,
    idempotency, split_id,
};

/// The longest search text. No subject or key is longer.
const TEXT_BYTES_MAX: usize = 1024;
/// The most matches for each meaning of the text.
const MATCHES_MAX: i64 = 20;

/// The events and jobs that a text names.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Matches {
    /// The matches by id or idempotency key.
    pub by_id: Vec<FleetMatch>,
    /// The other matches, newest first.
    pub items: Vec<FleetMatch>,
    /// Whether older events may match too.
    pub has_older_events: bool,
    /// Whether older jobs may match too.
    pub has_older_jobs: bool,
    /// Whether the text was read as arguments of jobs.
    pub is_by_arguments: bool,
    /// The database that the text names, if it did not answer.
    pub unsearched: Vec<Unsearched>,
}

impl Matches {
    /// How many of the newest events are read for a subject or key.
    pub const EVENTS_READ: i64 = 2 * SCAN_MAX;
    /// How many of the newest jobs are read for a subject, a key or arguments.
    pub const JOBS_READ: i64 = SCAN_MAX;
}

/// A search that can run in any database.
pub(crate) struct TextSearch {
    text: String,
    web: Web,
    /// The names and ids of tokens. An idempotency key is stored only as a hash with its sender.
    producers: Vec<(String, i32)>,
}

impl TextSearch {
    pub(crate) fn new(
        text: &str,
        web: &Web,
        producers: Vec<(String, i32)>,
    ) -> Result<Self, Problem> {
        if text.len() > TEXT_BYTES_MAX || text.contains('\0') {
            let detail = "a search can have at most 1,024 bytes, and no NUL";
            return Err(Problem::invalid("q", detail).hint("enter one id, subject, key or name"));
        }
        Ok(Self { text: text.to_owned(), web: web.clone(), producers })
    }

    /// Returns the text if it is a JSON object, as the key of a unique job is.
    pub(crate) fn arguments(&self) -> Option<&str> {
        let is_object = serde_json::from_str(&self.text).is_ok_and(|json: Value| json.is_object());
        is_object.then_some(&self.text)
    }

    pub(crate) async fn run(
        &self,
        database: &str,
        admin: &RedactedAdmin,
    ) -> Result<Matches, Problem> {
        let mut found = self.scan(database, admin).await?;
        found.by_id = self.by_idempotency_key(database, admin).await?;

        let (named, id) = split_id(&self.text);
        // The panel writes the number of an event with separators.
        let id = id.replace(',', "");
        if let Some(id) = id.parse().ok().filter(|_| named.is_none_or(|name| name == database)) {
            found.by_id.extend(by_id(database, admin, id).await?);
        }

        let mut seen = HashSet::new();
        for list in [&mut found.by_id, &mut found.items] {
            list.retain(|one| seen.insert((one.object, one.id.clone())));
            list.sort_by_key(|one| Reverse(one.at));
        }
        Ok(found)
    }

    /// Runs the search in all databases of a fleet.
    pub(crate) async fn run_everywhere(
        self,
        fleet: &Databases,
        main: &RedactedAdmin,
    ) -> Result<FleetMatches, Problem> {
        let search = Arc::new(self);
        let in_one = move |name: String, admin| async move {
            let mut found = search.run(&name, &admin).await?;
            found.items.append(&mut found.by_id);
            Ok((found.items, found.has_older_events || found.has_older_jobs))
        };
        fleet.search_all(main, in_one).await
    }

    async fn scan(&self, database: &str, admin: &RedactedAdmin) -> Result<Matches, Problem> {
        let text = Some(self.text.clone());
        let limit = MATCHES_MAX;
        let is_by_arguments = self.arguments().is_some();
        let mut found = Matches { is_by_arguments, ..Matches::default() };

        let events = |subject, key| async move {
            let look_max = Some(Matches::EVENTS_READ);
            let filter = EventFilter { subject, limit, look_max, ..EventFilter::default() };
            admin.search_events(&filter, &EventSearch::default().key(key)).await
        };
        let by_subject = events(text.clone(), None);
        let by_key = events(None, text.clone());
        let events = async { Ok::<_, Problem>([by_subject.await?, by_key.await?]) };

        let search = if is_by_arguments {
            JobSearch::default().arguments(text)
        } else {
            JobSearch::default().subject(text)
        };
        let look_max = Some(Matches::JOBS_READ);
        let filter = JobFilter { limit, look_max, ..JobFilter::default() };
        let (events, jobs) =
            tokio::try_join!(Box::pin(events), admin.search_jobs(&filter, &search))?;

        for page in events {
            found.has_older_events |= page.next.is_some();
            found.items.extend(page.items.into_iter().map(|event| of_event(database, event)));
        }
        found.has_older_jobs = jobs.next.is_some();
        found.items.extend(jobs.items.into_iter().map(|job| of_job(database, job)));
        Ok(found)
    }

    /// Finds what requests with the text as their `Idempotency-Key` have created: a job, an event,
    /// or the first of several events.
    async fn by_idempotency_key(
        &self,
        database: &str,
        admin: &RedactedAdmin,
    ) -> Result<Vec<FleetMatch>, Problem> {
        let request = Idempotency::of(&self.text);
        let keys = self.web.keys();
        let listed = Some(database).filter(|name| *name != Fleet::MAIN);

        let mut event_ids = Vec::new();
        let mut job_keys = Vec::new();
        for (name, token_id) in &self.producers {
            for owner in [name, &idempotency::owner(name, *token_id, listed)] {
                event_ids.extend(request.event_ids(keys, owner, 1));
                job_keys.extend(request.key(keys, owner, "job").map(|key| key.hash));
            }
        }

        let (events, jobs) = admin.created_with_keys(&event_ids, &job_keys).await?;
        let mut items = Vec::new();
        for seq in events.into_iter().take(MATCHES_MAX as usize) {
            items.extend(event(database, admin, EventRef::Seq(seq)).await?);
        }
        for id in jobs.into_iter().take(MATCHES_MAX as usize) {
            items.extend(job(database, admin, id).await?);
        }
        Ok(items)
    }
}

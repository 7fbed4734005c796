//! Searches all databases of a fleet: for events and jobs, and for a tenant's endpoints.
//!
//! Invariants: a search only reads; it names every database that did not answer; a match has
//! neither payload nor error, so there is nothing to redact.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use postrider::Fleet;
use postrider::admin::{EventFilter, EventRef, EventSearch, JobFilter, JobSearch};
use postrider::webhook::Webhooks;
use postrider_http_client::{Client, Guard};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::overview::{given, limit};
use super::{Databases, Scope, lock, split_id, unavailable};
use crate::found::{FleetMatch, by_id, of_event, of_job};
use crate::limits::SCAN_MAX;
use crate::{Problem, RedactedAdmin, check_tenant};

const TIME_MAX: Duration = Duration::from_secs(20);
const DATABASE_TIME_MAX: Duration = Duration::from_secs(8);

/// A database's newest matches, and whether it may have more.
type Answer = Result<(Vec<FleetMatch>, bool), Problem>;

/// What to look for in all databases: an id, or any of subject, key and tenant.
#[derive(Debug, Clone, Default, Deserialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FleetSearch {
    /// An event's id or seq, or a job's id. `NAME:ID` looks in that database only.
    pub id: Option<String>,
    /// The exact subject.
    pub subject: Option<String>,
    /// The exact key of an event or an enqueued job.
    pub key: Option<String>,
    /// The exact tenant.
    pub tenant: Option<String>,
    /// Search only the databases whose names begin with this.
    pub prefix: Option<String>,
    /// The maximum number of items.
    #[cfg_attr(feature = "schemas", param(minimum = 1, maximum = 1000, default = 50))]
    pub limit: Option<i64>,
}

/// A database that could not be searched.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Unsearched {
    /// Its name.
    pub database: String,
    /// What went wrong.
    pub reason: String,
}

/// The result of a search across a fleet.
#[derive(Debug, Default, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FleetMatches {
    /// The matches, newest first.
    pub items: Vec<FleetMatch>,
    /// The number of databases that answered.
    pub searched: i64,
    /// The databases that may have older matches, which their own lists of events and jobs show.
    pub more_in: Vec<String>,
    /// The databases that did not answer.
    pub unsearched: Vec<Unsearched>,
    /// What is wrong with the fleet's list, which may therefore lack databases.
    pub list_problem: Option<String>,
}

impl Databases {
    pub(crate) async fn search(
        &self,
        main: &RedactedAdmin,
        search: &FleetSearch,
    ) -> Result<FleetMatches, Problem> {
        let (only, id) = search.check()?;
        let limit = limit(search.limit)?;
        let mut names = only.map_or_else(|| self.names(), |name| vec![name.to_owned()]);
        names.retain(|name| name.starts_with(given(&search.prefix).unwrap_or_default()));

        let search = Arc::new(search.clone());
        let answers = self.ask(main, names, move |name, admin| async move {
            match id {
                Some(id) => Ok((by_id(&name, &admin, id).await?, false)),
                None => search.by_fields(&name, &admin, limit as i64).await,
            }
        });
        self.merge(answers, limit).await
    }

    /// Runs `search` in all databases, and returns the newest matches.
    pub(crate) async fn search_all<F: Future<Output = Answer> + Send>(
        &self,
        main: &RedactedAdmin,
        search: impl FnOnce(String, RedactedAdmin) -> F + Clone + Send + 'static,
    ) -> Result<FleetMatches, Problem> {
        self.merge(self.ask(main, self.names(), search), limit(None)?).await
    }

    /// Returns whether the fleet has a database of this name.
    pub(crate) fn has(&self, name: &str) -> bool {
        name == Fleet::MAIN || self.member(name).is_ok()
    }

    /// Keeps the newest matches of all databases.
    async fn merge(
        &self,
        mut answers: JoinSet<(String, Answer)>,
        limit: usize,
    ) -> Result<FleetMatches, Problem> {
        let list_problem = lock(&self.0.list_problem).clone();
        let mut all = FleetMatches { list_problem, ..FleetMatches::default() };
        let mut more_in = std::collections::BTreeSet::new();

        while let Some(answer) = answers.join_next().await {
            match answer.map_err(|_| Problem::bug("a search panicked"))? {
                (database, Ok((items, has_more))) => {
                    all.searched += 1;
                    all.items.extend(items);
                    all.items.sort_by_key(|item| Reverse(item.at));
                    let cut = all.items.split_off(limit.min(all.items.len()));
                    more_in.extend(cut.into_iter().map(|item| item.database));
                    more_in.extend(has_more.then_some(database));
                }
                (database, Err(problem)) => {
                    let reason = problem.detail().to_owned();
                    all.unsearched.push(Unsearched { database, reason });
                }
            }
        }

        all.more_in.extend(more_in);
        all.unsearched.sort_by(|one, other| one.database.cmp(&other.database));
        Ok(all)
    }

    /// Returns the database in which the tenant has endpoints. The one with the tenant's name goes
    /// first, and is also chosen if there are none.
    ///
    /// # Errors
    /// 409 if no reachable database has such endpoints, or several do.
    pub(crate) async fn find_tenant(
        &self,
        main: &RedactedAdmin,
        tenant: &str,
    ) -> Result<String, Problem> {
        check_tenant(tenant)?;
        let wanted = tenant.to_owned();
        let webhooks = Webhooks::new(None, Client::new(Guard::default()));
        let has_endpoints = move |_: String, admin: RedactedAdmin| async move {
            let endpoints = admin.endpoints(&webhooks).of_tenant(wanted);
            Ok(!endpoints.list(None, 1).await?.items.is_empty())
        };

        // The tenant may have moved away from the database that has its name.
        let namesake = Vec::from_iter(self.member(tenant).ok().map(|_| tenant.to_owned()));
        let answer = self.ask(main, namesake.clone(), has_endpoints.clone()).join_all().await;
        if answer.iter().any(|(_, answer)| !matches!(answer, Ok(false))) {
            return Ok(tenant.to_owned());
        }

        let answers = self.ask(main, self.names(), has_endpoints);
        let mut found = Vec::new();
        let mut silent = Vec::new();
        for (name, answer) in answers.join_all().await {
            match answer {
                Ok(has_endpoints) => found.extend(has_endpoints.then_some(name)),
                Err(_) => silent.push(name),
            }
        }

        let why = match found.len() {
            1 => return Ok(found.remove(0)),
            0 if !namesake.is_empty() => return Ok(tenant.to_owned()),
            0 if silent.is_empty() => "none has its name or its endpoints".to_owned(),
            0 => format!("it may be one that did not answer ({})", first_few(silent)),
            _ => format!("it has endpoints in several ({})", first_few(found)),
        };
        Err(Problem::conflict(format!("the database of the tenant `{tenant}` is unclear: {why}"))
            .hint("name the database: POST /db/NAME/v1/portal/links"))
    }

    fn names(&self) -> Vec<String> {
        [Fleet::MAIN.to_owned()].into_iter().chain(lock(&self.0.members).keys().cloned()).collect()
    }

    /// Runs `change` in every database. Fails if one was not reached, after the others have it.
    pub(crate) async fn change_everywhere<F: Future<Output = Result<(), Problem>> + Send>(
        &self,
        main: &RedactedAdmin,
        change: impl FnOnce(String, RedactedAdmin) -> F + Clone + Send + 'static,
    ) -> Result<(), Problem> {
        let answers = self.run_in(main, self.names(), change).join_all().await;
        let missed = answers.into_iter().filter_map(|(name, answer)| answer.err().map(|_| name));

        match Vec::from_iter(missed) {
            missed if missed.is_empty() => Ok(()),
            missed => Err(unavailable(&first_few(missed), "was not reached, but the others were")),
        }
    }

    /// Runs `question`, which may only read, in each of the databases.
    fn ask<T: Send + 'static, F: Future<Output = Result<T, Problem>> + Send>(
        &self,
        main: &RedactedAdmin,
        names: Vec<String>,
        question: impl FnOnce(String, RedactedAdmin) -> F + Clone + Send + 'static,
    ) -> JoinSet<(String, Result<T, Problem>)> {
        self.run_in(main, names, |name, admin: RedactedAdmin| question(name, admin.read_only()))
    }

    /// Runs `question` in each of the databases, a few at a time.
    fn run_in<T: Send + 'static, F: Future<Output = Result<T, Problem>> + Send>(
        &self,
        main: &RedactedAdmin,
        names: Vec<String>,
        question: impl FnOnce(String, RedactedAdmin) -> F + Clone + Send + 'static,
    ) -> JoinSet<(String, Result<T, Problem>)> {
        let mut answers = JoinSet::new();
        for name in names {
            let databases = self.clone();
            let main = main.clone();
            let question = question.clone();
            answers.spawn(async move {
                let answer = databases.ask_one(&main, &name, question).await;
                (name, answer)
            });
        }
        answers
    }

    /// Runs `question` in one database, once its server and the fleet allow another search.
    async fn ask_one<T, F: Future<Output = Result<T, Problem>>>(
        &self,
        main: &RedactedAdmin,
        name: &str,
        question: impl FnOnce(String, RedactedAdmin) -> F,
    ) -> Result<T, Problem> {
        let scope = Scope::new(self, name);
        let answer = async {
            let admin = scope.enter(main).await?;
            Box::pin(question(name.to_owned(), admin)).await
        };

        let member = self.member(name);
        let with_permits = async {
            let _of_server = match &member {
                Ok(member) => Some(member.server.searches.acquire().await),
                Err(_) => None,
            };
            let _of_fleet = self.0.searches.acquire().await;
            timeout(DATABASE_TIME_MAX, answer).await
        };

        match timeout(TIME_MAX, with_permits).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(unavailable(name, "did not answer in time")),
            Err(_) => Err(unavailable(name, "was left when the search ran out of time")),
        }
    }
}

fn first_few(mut names: Vec<String>) -> String {
    names.sort();
    if names.len() > 5 {
        names.splice(5.., ["…".to_owned()]);
    }
    names.join(", ")
}

impl FleetSearch {
    /// Returns whether there is nothing to look for.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        given(&self.id).is_none() && self.fields().iter().all(Option::is_none)
    }

    fn fields(&self) -> [Option<String>; 3] {
        [&self.subject, &self.key, &self.tenant].map(|text| given(text).map(str::to_owned))
    }

    /// Returns the database that the id names, and the id.
    fn check(&self) -> Result<(Option<&str>, Option<EventRef>), Problem> {
        let invalid = |problem: &str| Err(Problem::invalid("query", problem));
        let fields = Vec::from_iter(self.fields().into_iter().flatten());
        match (given(&self.id).map(split_id), fields.is_empty()) {
            _ if fields.concat().contains('\0') => invalid("a search cannot contain NUL"),
            (None, false) => Ok((None, None)),
            (Some((database, id)), true) => match id.parse() {
                Ok(id) => Ok((database, Some(id))),
                Err(_) => Err(Problem::invalid("id", "id: expected a number, a UUID or NAME:ID")),
            },
            _ => invalid("search either by `id`, or by any of `subject`, `key` and `tenant`"),
        }
    }

    async fn by_fields(&self, database: &str, admin: &RedactedAdmin, limit: i64) -> Answer {
        let [subject, key, tenant] = self.fields();
        let look_max = Some(SCAN_MAX);
        let of_jobs = JobFilter { tenant: tenant.clone(), limit, look_max, ..JobFilter::default() };
        let by_text = JobSearch::default().subject(subject.clone().or(key.clone()));
        let has_subject = subject.is_some();
        let has_key = key.is_some();

        let filter = EventFilter { subject, tenant, limit, look_max, ..EventFilter::default() };
        let events = admin.search_events(&filter, &EventSearch::default().key(key)).await?;
        // A database without an event of this subject has no delivery of one either. That is true
        // of most databases, and saves the more expensive search for jobs.
        if has_subject && events.items.is_empty() {
            return Ok((Vec::new(), events.next.is_some()));
        }

        let mut jobs = admin.search_jobs(&of_jobs, &by_text).await?;
        // The search for jobs matches both a delivery's subject and an enqueued job's key, so the
        // matches of the field that was not asked for are dropped.
        jobs.items.retain(|job| if job.event_seq.is_some() { !has_key } else { !has_subject });

        let of_events = events.items.into_iter().map(|event| of_event(database, event));
        let items = of_events.chain(jobs.items.into_iter().map(|job| of_job(database, job)));
        Ok((items.collect(), events.next.or(jobs.next).is_some()))
    }
}

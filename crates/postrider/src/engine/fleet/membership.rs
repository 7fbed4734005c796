//! Renews this process's row in the main database, with its reports on the databases. Each renewal
//! also returns the other live processes, from which the assignment follows.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use super::assignment::{Assignment, Role};
use super::service::{LatestReport, Service};
use crate::engine::signals::{Part, Signals};
use crate::model::fleet::{DatabaseState, Report};
use crate::schema::fnv1a;
use crate::store::fleet::Peer;
use crate::{Error, FleetDatabase};

/// The timeout of a renewal.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// The list of databases as this process last read it.
pub(super) struct Listing {
    /// The databases, sorted by name, each with its keeper's report.
    pub(super) databases: Vec<(FleetDatabase, LatestReport)>,
    /// Why the list, or an entry of it, could not be read.
    pub(super) problem: Option<String>,
}

struct Membership {
    service: Arc<Service>,
    listing: watch::Receiver<Listing>,
    signals: Arc<Signals>,
    this_process: Peer,
    /// The reports that the main database is known to have. A renewal sends only changed reports.
    stored_reports: Option<Vec<Report>>,
    list_problem: Option<String>,
}

/// Renews until the process stops, and then leaves, so that the others take over at once.
pub(super) async fn run(
    service: Arc<Service>,
    listing: watch::Receiver<Listing>,
    signals: Arc<Signals>,
) {
    let timing = &service.timing;
    let mut membership = Membership {
        service: Arc::clone(&service),
        listing,
        signals,
        this_process: Peer {
            id: Uuid::new_v4(),
            service: service.id.clone(),
            list: 0,
            failing: Vec::new(),
        },
        stored_reports: None,
        list_problem: None,
    };

    let mut trusted_from = Instant::now();
    let mut renewed_at = Instant::now();
    while !*service.stop.borrow() {
        let others = membership.renew(timing.process_lifetime).await;
        if others.is_err() || renewed_at.elapsed() > timing.process_lifetime {
            // After an outage, the rows of all processes have expired. The first to renew would see
            // no others and take every database from them, so it gives them time to renew too.
            trusted_from = Instant::now() + timing.process_lifetime;
        }
        renewed_at = Instant::now();

        membership.publish_assignment(others.ok().filter(|_| Instant::now() >= trusted_from));
        let _ = timeout(timing.beat, service.stopping()).await;
    }

    let _ = membership.renew(Duration::ZERO).await;
}

impl Membership {
    /// Renews this process for `lifetime`, and returns the other live processes.
    async fn renew(&mut self, lifetime: Duration) -> Result<Vec<Peer>, Error> {
        self.note_list_problem();
        let reports = self.gather_reports();
        let changed =
            (self.stored_reports.take().as_ref() != Some(&reports)).then_some(&reports[..]);

        let main = &self.service.main;
        let name = &main.config.name;
        let list_problem = self.list_problem.as_deref();
        let beat = main.store.beat(&self.this_process, name, lifetime, list_problem, changed);
        let live = timeout(ANSWER_WITHIN, beat).await.unwrap_or_else(|_| Err(main.direct.silent()));
        self.note_health(&reports, &live);

        // If this process had expired, its row may have lost the reports, so they are sent again.
        let (this_process, others): (Vec<_>, _) =
            live?.into_iter().partition(|peer| peer.id == self.this_process.id);
        self.stored_reports = this_process.first().map(|_| reports);
        Ok(others)
    }

    /// Takes over the problem of the latest listing, and logs it if it is new.
    fn note_list_problem(&mut self) {
        let listing = self.listing.borrow();
        if let Some(problem) = &listing.problem
            && self.list_problem != listing.problem
        {
            tracing::warn!("{problem}");
        }
        self.list_problem.clone_from(&listing.problem);
    }

    /// Returns the keepers' reports, and updates what the other processes learn of this one: which
    /// databases it cannot serve, and the hash of its list.
    fn gather_reports(&mut self) -> Vec<Report> {
        let listing = self.listing.borrow();
        let assignment = self.service.assignment.borrow();
        let shift = Duration::from_micros(self.service.main.store.clock.shift().unsigned_abs());

        let mut reports = Vec::new();
        let mut names = Vec::new();
        for (listed, report) in &listing.databases {
            if assignment.role(listed.name()) == Role::Assignee {
                report.begin();
            }
            reports.extend(report.read(listed, shift));
            names.push(listed.name());
        }

        let failing = reports.iter().filter(|report| report.state == DatabaseState::Failing);
        self.this_process.failing = failing.map(|report| report.name.clone()).collect();
        self.this_process.list = fnv1a(names.join(",").as_bytes()).cast_signed();
        reports
    }

    /// Marks the fleet as failing in the engine's health if the list, a database or the renewal is.
    fn note_health(&self, reports: &[Report], renewal: &Result<Vec<Peer>, Error>) {
        let database_problem = reports.iter().find_map(|report| {
            Some(format!("database {}: {}", report.name, report.problem.as_ref()?))
        });
        match self.list_problem.clone().or(database_problem) {
            Some(problem) => self.signals.health.set_failing(Part::Fleet, problem),
            None => self.signals.health.note(Part::Fleet, renewal),
        }
    }

    /// Tells the keepers of a changed assignment. `others` is `None` while the other processes are
    /// unknown, which makes this one a standby for every database.
    fn publish_assignment(&self, others: Option<Vec<Peer>>) {
        self.service.assignment.send_if_modified(|current| {
            let mut new = Assignment { peers: Vec::new(), processes: current.processes };
            if let Some(others) = others {
                new.processes = others.len() + 1;
                new.peers.push(self.this_process.clone());
                new.peers.extend(others.into_iter().filter(|peer| peer.service == self.service.id));
            }

            let has_changed = new != *current;
            *current = new;
            has_changed
        });
    }
}

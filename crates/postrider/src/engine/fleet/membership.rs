//! Renews this process in the main database, with its reports, and learns of the others.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use uuid::Uuid;

use super::assignment::{Assignment, Role};
use super::service::{Reporting, Service};
use crate::engine::signals::{Part, Signals};
use crate::model::fleet::{DatabaseState, Report};
use crate::schema::fnv1a;
use crate::store::fleet::Peer;
use crate::{Error, FleetDatabase};

/// The timeout of a renewal.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// The list as this process last read it.
pub(super) struct Listing {
    /// By name.
    pub(super) databases: Vec<(FleetDatabase, Reporting)>,
    pub(super) problem: Option<String>,
}

struct Membership {
    service: Arc<Service>,
    listing: watch::Receiver<Listing>,
    signals: Arc<Signals>,
    own: Peer,
    /// The reports that are known to be stored.
    stored: Option<Vec<Report>>,
    list_problem: Option<String>,
}

/// Renews until the process stops, and then leaves, so that the others take over at once.
pub(super) async fn run(
    service: Arc<Service>,
    listing: watch::Receiver<Listing>,
    signals: Arc<Signals>,
) {
    let own = Peer { id: Uuid::new_v4(), service: service.id.clone(), list: 0, failing: vec![] };
    let timing = &service.timing;
    let mut this = Membership {
        service: Arc::clone(&service),
        listing,
        signals,
        own,
        stored: None,
        list_problem: None,
    };
    let mut trusted_from = Instant::now();
    let mut renewed_at = Instant::now();
    while !*service.stop.borrow() {
        let others = this.renew(timing.process_lifetime).await;
        if others.is_err() || renewed_at.elapsed() > timing.process_lifetime {
            // After an outage, the first to return would take every database from the others.
            trusted_from = Instant::now() + timing.process_lifetime;
        }
        renewed_at = Instant::now();
        this.assign(others.ok().filter(|_| Instant::now() >= trusted_from));
        let _ = timeout(timing.beat, service.stopping()).await;
    }
    let _ = this.renew(Duration::ZERO).await;
}

impl Membership {
    /// Returns the other live processes.
    async fn renew(&mut self, lifetime: Duration) -> Result<Vec<Peer>, Error> {
        let reports = self.gather();
        let main = &self.service.main;
        let changed = (self.stored.take().as_ref() != Some(&reports)).then_some(&reports[..]);
        let own = (&self.own, main.config.name.as_str());
        let beat = main.store.beat(own, lifetime, self.list_problem.as_deref(), changed);
        let live = timeout(ANSWER_WITHIN, beat).await.unwrap_or_else(|_| Err(main.direct.silent()));
        let failing = reports.iter().find_map(|one| Some((&one.name, one.problem.as_ref()?)));
        let failing = failing.map(|(name, problem)| format!("database {name}: {problem}"));
        match self.list_problem.clone().or(failing) {
            Some(problem) => self.signals.health.set_failing(Part::Fleet, problem),
            None => self.signals.health.note(Part::Fleet, &live),
        }
        let (own, others): (Vec<_>, _) = live?.into_iter().partition(|peer| peer.id == self.own.id);
        self.stored = own.first().map(|_| reports);
        Ok(others)
    }

    fn gather(&mut self) -> Vec<Report> {
        let listing = self.listing.borrow();
        let assignment = self.service.assignment.borrow();
        if let Some(problem) = &listing.problem
            && self.list_problem != listing.problem
        {
            tracing::warn!("{problem}");
        }
        self.list_problem.clone_from(&listing.problem);
        let shift = Duration::from_micros(self.service.main.store.clock.shift().unsigned_abs());
        let mut reports = Vec::new();
        let mut names = Vec::new();
        for (listed, reporting) in &listing.databases {
            if assignment.role(listed.name()) == Role::Owner {
                reporting.begin();
            }
            reports.extend(reporting.read(listed, shift));
            names.push(listed.name());
        }
        let failing = reports.iter().filter(|report| report.state == DatabaseState::Failing);
        self.own.failing = failing.map(|report| report.name.clone()).collect();
        self.own.list = fnv1a(names.join(",").as_bytes()).cast_signed();
        reports
    }

    fn assign(&self, others: Option<Vec<Peer>>) {
        self.service.assignment.send_if_modified(|before| {
            let mut now = Assignment { peers: Vec::new(), processes: before.processes };
            if let Some(others) = others {
                now.processes = others.len() + 1;
                now.peers.push(self.own.clone());
                now.peers.extend(others.into_iter().filter(|of| of.service == self.own.service));
            }
            std::mem::replace(before, now) != *before
        });
    }
}

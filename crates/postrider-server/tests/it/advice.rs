//! Advice is tested by following it.
//!
//! A *trouble* is brought about in a [`Site`]. Each report of the doctor or of an alert is then
//! followed in one of its *ways*, until nothing is reported. A way is found by words of the advice,
//! and commands in the advice run as they are printed. So advice without a way fails the test.
//!
//! What must hold: following a report ends it, the checker passes in the end, all work is done once
//! and in order unless the advice has given it up, and no job runs that was meant not to.
//!
//! Each trouble is tried in generated company, and in the long tier also alone in all its ways. To
//! repeat a generated database, set `POSTRIDER_TEST_SEED` to the seed that its failure prints.

mod buttons;
mod completeness;
mod declarations;
mod events;
mod jobs;
mod outside;
mod panel;
mod report;
mod server;
mod site;
mod steps;
mod tables;
mod upkeep;
mod webhooks;

use futures_util::future::LocalBoxFuture;
use postrider_testkit::seeds_by_tier;

use self::report::Report;
use self::site::Site;

/// How many troubles a generated database has, besides one that stops its work.
const TROUBLES_AT_ONCE: usize = 5;
/// No database needs more advice than this, unless advice leads in a circle.
const REPORTS_MAX: usize = 40;

/// Something that can go wrong with an installation.
#[derive(Clone, Copy)]
struct Trouble {
    name: &'static str,
    cause: fn(&mut Site) -> LocalBoxFuture<'_, ()>,
    /// The doctor's checks and the kinds of concern that must report it, each with its own advice.
    reported_by: &'static [&'static str],
    /// Whether other advice cannot help until it is over.
    stops_work: bool,
}

/// Lists the troubles of a module as `TROUBLES`.
macro_rules! troubles {
    (
        beside_work { $($name:ident: $reported_by:expr,)* }
        stopping_work { $($stopping_name:ident: $stopping_reported_by:expr,)* }
    ) => {
        troubles!(
            $(($name, $reported_by, false))* $(($stopping_name, $stopping_reported_by, true))*
        );
    };
    ($(($name:ident, $reported_by:expr, $stops_work:literal))*) => {
        pub(super) const TROUBLES: &[super::Trouble] = &[$(super::Trouble {
            name: stringify!($name),
            cause: |site| Box::pin($name(site)),
            reported_by: &$reported_by,
            stops_work: $stops_work,
        }),*];
    };
}
use troubles;

type Action = Box<dyn for<'a> Fn(&'a mut Site, &'a Report) -> LocalBoxFuture<'a, ()>>;

/// One way to do what an advice says.
struct Way {
    /// Words of the advice.
    words: &'static str,
    action: Action,
}

fn way(words: &'static str, act: impl AsyncFnOnce(&mut Site, &Report) + Copy + 'static) -> Way {
    Way { words, action: Box::new(move |site, report| Box::pin(act(site, report))) }
}

fn all_troubles() -> Vec<Trouble> {
    [
        declarations::TROUBLES,
        events::TROUBLES,
        jobs::TROUBLES,
        steps::TROUBLES,
        tables::TROUBLES,
        upkeep::TROUBLES,
        webhooks::TROUBLES,
    ]
    .concat()
}

fn all_ways() -> Vec<Way> {
    let all = [
        declarations::ways(),
        events::ways(),
        jobs::ways(),
        steps::ways(),
        tables::ways(),
        upkeep::ways(),
        webhooks::ways(),
    ];
    all.into_iter().flatten().collect()
}

/// Returns the ways that an advice offers.
fn ways_of(report: &Report) -> Vec<Way> {
    let as_printed = way("run: ", async |site, report| site.run_last_words(report).await);
    let mut ways = all_ways();
    ways.extend(report.ends_with_whole_command().then_some(as_printed));
    ways.retain(|way| report.advice.contains(way.words));
    assert!(!ways.is_empty(), "there is no way to follow {report:#?}");
    ways
}

/// Follows a report in the way that `choice` picks, and returns the reports that are left.
async fn follow(site: &mut Site, report: &Report, choice: usize) -> Vec<Report> {
    let ways = ways_of(report);
    let way = &ways[choice % ways.len()];
    println!("{}: {}\n  -> {}\n  by \"{}\"", report.name, report.found, report.advice, way.words);

    site.run_commands_that_look(report).await;
    (way.action)(site, report).await;

    // Maintenance skips what is locked for a moment, so it gets a few rounds.
    for _ in 0..3 {
        let left = site.reports().await;
        if !left.iter().any(|other| other.is_same_as(report)) {
            return left;
        }
    }
    panic!("\"{}\" has not ended {report:#?}", way.words);
}

/// Follows all reports, beginning with those that are `urgent`, and verifies the outcome.
async fn recover(
    mut site: Site,
    mut reports: Vec<Report>,
    urgent: &[&str],
    mut choose: impl FnMut() -> usize,
) {
    for _ in 0..REPORTS_MAX {
        if reports.is_empty() {
            return site.verify().await;
        }

        // Some troubles also stop the engine, and advice about jobs cannot help until it is back.
        for names in [urgent, &["processes"]] {
            let comes_first = |report: &Report| names.contains(&report.name.as_str());
            if reports.iter().any(comes_first) {
                reports.retain(comes_first);
            }
        }

        let report = &reports[choose() % reports.len()];
        reports = follow(&mut site, report, choose()).await;
    }
    panic!("the advice never ends: {reports:#?}");
}

/// Tries each trouble alone, once for each way of each report.
async fn follow_in_every_way(troubles: &[Trouble]) {
    let cases = troubles.iter().flat_map(|one| one.reported_by.iter().map(move |name| (one, name)));
    for (trouble, name) in cases {
        println!("{}", trouble.name);
        let mut ways = 1;
        let mut choice = 0;

        while choice < ways {
            let mut site = Site::new().await;
            (trouble.cause)(&mut site).await;
            let reports = site.reports().await;
            let report = reports.iter().find(|report| report.name == *name);
            let report = report.unwrap_or_else(|| panic!("no `{name}` among {reports:#?}"));

            let left = follow(&mut site, report, choice).await;
            Box::pin(recover(site, left, trouble.reported_by, || choice)).await;

            ways = ways_of(report).len();
            choice += 1;
        }
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_declarations_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(declarations::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_events_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(events::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_jobs_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(jobs::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_steps_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(steps::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_tables_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(tables::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_upkeep_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(upkeep::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn each_advice_about_webhooks_ends_its_report_in_every_way() {
    Box::pin(follow_in_every_way(webhooks::TROUBLES)).await;
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn a_database_with_many_troubles_recovers_by_its_advice_in_any_order() {
    for seed in seeds_by_tier(1) {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut troubles = all_troubles();
        random.shuffle(&mut troubles);

        let stopping = troubles.iter().copied().find(|trouble| trouble.stops_work).unwrap();
        troubles.retain(|trouble| !trouble.stops_work);
        troubles.truncate(TROUBLES_AT_ONCE);
        troubles.push(stopping);

        let mut site = Site::new().await;
        for trouble in troubles {
            println!("seed {seed}: {}", trouble.name);
            (trouble.cause)(&mut site).await;
        }

        let reports = site.reports().await;
        Box::pin(recover(site, reports, stopping.reported_by, || random.usize(..))).await;
    }
}

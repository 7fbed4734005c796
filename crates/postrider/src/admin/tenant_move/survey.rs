//! Checks, before anything is held, that a tenant would fare in the target as in the source.

use serde::Deserialize;

use super::side::Side;
use super::{MoveStage, TenantMove, conflict};
use crate::model::declarations::{DeclarationName, DeclarationSort, Declarations, Differences};
use crate::webhook::DELIVERY;
use crate::{Error, EventType};

/// The maximum number of names in a refusal.
const NAMES_MAX: usize = 10;

/// What a database has besides its declarations; see `tenant_survey` in SQL.
#[derive(Deserialize)]
struct Survey {
    obstacle: Option<String>,
    /// The subscriptions and kinds that can have jobs of the tenant.
    subscriptions: Vec<String>,
    paused: Vec<String>,
    /// The types that a relay would declare by itself.
    plain_types: Vec<String>,
    /// A job of the tenant that also waits for events without a tenant, which do not move.
    job_waiting_without_tenant: Option<i64>,
    own_sources: Vec<String>,
    other_sources: Vec<String>,
}

/// Refuses a move that would change what becomes of the tenant's work. Otherwise declares the types
/// that the target's relay would declare by itself, and returns the names of the tenant's sources.
pub(super) async fn prepare(moving: &TenantMove<'_>) -> Result<Vec<String>, Error> {
    let TenantMove { plan, source, target, .. } = moving;
    let request = moving.request();
    let here: Survey = source.ask("survey", &request).await?;
    if here.subscriptions.iter().any(|name| name == DELIVERY) {
        target.store.set_up_endpoints().await.map_err(|error| target.explain(&error))?;
    }
    let there: Survey = target.ask("survey", &request).await?;

    // An obstacle refuses only a new move. Once the work is held, the move waits for it instead.
    if let Some(obstacle) = here.obstacle.as_ref().filter(|_| moving.stage == MoveStage::New) {
        let message = format!("the tenant cannot move before {obstacle}");
        return Err(conflict(message, "nothing is held; repeat the command after that"));
    }
    check_names(&here, &there, &target.name)?;

    let mut differences = declarations(target).await?.compare(&declarations(source).await?);
    let plain_types = take_plain_types(&mut differences, &here)?;
    if !moving.allows_differences {
        check_declarations(differences, &here, &target.name)?;
        check_pauses(&here, &there, &target.name)?;
        if moving.stage == MoveStage::New {
            check_waits(&here, &source.name)?;
        }
    }
    source.store.check_moving_secrets(&target.store, &plan.tenant, plan.shard).await?;

    // Without these types, replays in the target would pass over the copied events.
    if !plain_types.is_empty() {
        target.store.declare(&plain_types, &[], None).await?;
    }
    Ok(here.own_sources)
}

async fn declarations(side: &Side<'_>) -> Result<Declarations, Error> {
    side.store.declarations().await.map_err(|error| side.explain(&error))
}

/// Checks that the target has the subscription or kind of each job, and that no other tenant there
/// uses the name of one of the sources.
fn check_names(here: &Survey, there: &Survey, target: &str) -> Result<(), Error> {
    let lacking = here.subscriptions.iter().filter(|name| !there.subscriptions.contains(name));
    if let Some(names) = list(lacking) {
        let message = format!("{target} lacks subscriptions or job kinds: {names}");
        return Err(conflict(message, "declare them there, or delete them in the source"));
    }

    let taken = here.own_sources.iter().filter(|name| there.other_sources.contains(name));
    if let Some(names) = list(taken) {
        let message = format!("in {target}, another tenant has sources with these names: {names}");
        return Err(conflict(message, "give one of the two a source with another name"));
    }
    Ok(())
}

/// Removes the missing types that a relay would declare by itself, and returns them.
fn take_plain_types(differences: &mut Differences, here: &Survey) -> Result<Vec<EventType>, Error> {
    let is_plain = |missing: &mut DeclarationName| {
        missing.sort == DeclarationSort::Type && here.plain_types.contains(&missing.name)
    };
    let plain = differences.missing.extract_if(.., is_plain);
    plain.map(|missing| Ok(EventType::new(missing.name.as_str())?)).collect()
}

fn check_declarations(
    mut differences: Differences,
    here: &Survey,
    target: &str,
) -> Result<(), Error> {
    // Of the declarations that only the target has, just a retention rule can cost the tenant data.
    differences.extra.retain(|extra| extra.sort == DeclarationSort::RetentionRule);
    differences.retain(|DeclarationName { sort, name }| match sort {
        DeclarationSort::Subscription | DeclarationSort::JobKind => {
            here.subscriptions.contains(name)
        }
        DeclarationSort::PeriodicJob | DeclarationSort::QueueLimit => false,
        _ => true,
    });
    if differences.is_empty() {
        return Ok(());
    }

    let message = format!("{target} {}", differences.sentences().join("; it "));
    Err(conflict(message, "apply the same plan to both databases, or add --allow-differences"))
}

fn check_pauses(here: &Survey, there: &Survey, target: &str) -> Result<(), Error> {
    let would_run =
        |name: &&String| here.subscriptions.contains(name) && !there.paused.contains(name);
    let Some(names) = list(here.paused.iter().filter(would_run)) else { return Ok(()) };
    let message = format!("these are paused, but would run in {target}: {names}");
    Err(conflict(message, "pause or resume them in both databases, or add --allow-differences"))
}

fn check_waits(here: &Survey, source: &str) -> Result<(), Error> {
    let Some(job) = here.job_waiting_without_tenant else { return Ok(()) };
    let message = format!("job {job} waits for events without a tenant, which stay in {source}");
    Err(conflict(message, "send such events to both databases, and add --allow-differences"))
}

/// Lists the first names, or returns `None` if there are none.
fn list<'a>(names: impl Iterator<Item = &'a String>) -> Option<String> {
    let first = Vec::from_iter(names.take(NAMES_MAX).map(String::as_str));
    (!first.is_empty()).then(|| first.join(", "))
}

//! `postrider tail`: a subscription's events or a kind's jobs as NDJSON, or a command run for each.
//!
//! An event counts as handled only once its line is flushed or its command exits with 0. A signal
//! or a closed pipe causes a graceful shutdown, and unhandled events go to the next `tail`.
//!
//! An unusable subscription exits with code 1 or 2. An unreachable database exits with code 3 at
//! startup; later outages are waited out.

mod exec;
mod print;

use std::process::ExitCode;
use std::sync::Arc;

use postrider::admin::{Admin, Since, SubscriptionInfo};
use postrider::{
    Engine, EngineBuilder, Fleet, FleetDatabase, Glob, Kind, SinkKind, Source, Subscription,
};
use postrider_http::Listen;

use super::context::{self, Context};
use super::failure::Failure;
use super::fleet;
use super::serve::EngineArgs;
use super::signals::Signals;
use super::subscriptions::{parse_from, start_notice};

const AFTER_HELP: &str = "\
The subscription is durable: events recorded while no `tail` is running are
delivered to the next one. Processes that follow the same subscription share the
work. Each line is an event with id, seq, tenant, type, subject, key,
occurred_at, data and headers. An event may arrive twice with the same id, for
example after a crash. A replayed event also has is_replay and replay_id, and
--exec then sets POSTRIDER_EVENT_REPLAY_ID.

With --exec, `sh -c COMMAND` gets the event as JSON on standard input, and
POSTRIDER_EVENT_ID, POSTRIDER_EVENT_TYPE, POSTRIDER_EVENT_SUBJECT,
POSTRIDER_EVENT_ATTEMPT and POSTRIDER_EVENT_IDEMPOTENCY_KEY in its environment.
Exit code 0 means success, 65 means do not retry, and anything else means retry
later. The end of standard error is stored as the reason. Commands never outlive
`tail`, even if it is killed. On Windows, the shell is `cmd`.

With --kind, the command gets an enqueued or periodic job instead: JSON with id,
kind, arguments, attempt, tenant, key, tick_at, headers and idempotency_key, and
POSTRIDER_JOB_ID, POSTRIDER_JOB_KIND, POSTRIDER_JOB_ATTEMPT and
POSTRIDER_JOB_IDEMPOTENCY_KEY. --subscription also takes a job kind;
without --exec, each job is then printed and counts as done.

With a fleet, it follows every database. The JSON names it as database, and
--exec sets POSTRIDER_EVENT_DATABASE or POSTRIDER_JOB_DATABASE. To connect to
that database, use POSTRIDER_EVENT_DATABASE_URL or POSTRIDER_JOB_DATABASE_URL.

Examples:
  postrider tail --subscription debug --type '**'
  postrider tail --subscription mail | jq -r .subject
  postrider tail --subscription mail --type order.placed --exec './send-mail.sh' --concurrency 4
  postrider tail --kind report.build --exec './build-report.py'";

/// Arguments of `tail`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
#[command(group = clap::ArgGroup::new("source").required(true))]
// Scripts pass `--listen off`, so the flag stays. The variable and the file are meant for `serve`.
#[command(mut_arg("listen", |listen| listen.hide(true).env(None)))]
pub(super) struct Args {
    /// The subscription or job kind to follow. A subscription is created if it does not exist.
    #[arg(long, short, value_name = "NAME", group = "source")]
    subscription: Option<String>,
    /// The declared job kind whose jobs --exec runs.
    #[arg(
        long,
        value_name = "NAME",
        group = "source",
        requires = "exec",
        conflicts_with = "types"
    )]
    kind: Option<String>,
    /// A glob of event types for a new subscription; repeatable. Quote it.
    #[arg(long = "type", value_name = "GLOB", value_parser = context::glob)]
    types: Vec<Glob>,
    /// Start a new subscription in the past: `beginning`, an age such as 2d, a timestamp, or an
    /// event's id or seq.
    #[arg(long, value_name = "WHEN", value_parser = parse_from, conflicts_with = "kind")]
    from: Option<Since>,
    /// Run this command for each event or job, instead of printing events.
    #[arg(long, value_name = "COMMAND", value_parser = parse_command)]
    exec: Option<String>,
    /// The number of events or jobs to handle concurrently. [default: 50, with --exec 1]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=10_000))]
    concurrency: Option<u16>,
    #[command(flatten)]
    engine: EngineArgs,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let signals = Signals::new();
    if matches!(args.engine.listen, Some(Listen::At(_))) {
        eprintln!("warning: --listen has no effect on `tail`; `postrider serve` serves HTTP");
    }
    if args.from.is_some() {
        fleet::require_one("--from", context)?;
    }

    // Avoids `Context::admin`, which audits even reads: the engine role cannot write the audit log.
    let admin = Admin::connect(&context.database()?, &context.schema).await?;
    // clap guarantees exactly one of the two.
    let name = args.kind.as_deref().or(args.subscription.as_deref()).unwrap_or_default();
    let subscription = if args.kind.is_some() {
        kind(name, &admin).await?
    } else {
        subscription(name, &args.types, args.from, &admin, context).await?
    };
    drop(admin);

    let default = if args.exec.is_some() { 1 } else { 50 };
    let concurrency = usize::from(args.concurrency.unwrap_or(default));
    let mut builder = Engine::builder(args.engine.database(context)?)
        .without_app()
        .schema(context.schema.clone())
        .queue(subscription.policy.queue.clone(), concurrency);
    builder = args.engine.configure(builder, context)?;

    let main = context.is_in_fleet().then_some(Fleet::MAIN);
    let printer = Arc::new(print::Printer::new());
    let database = context.config.development.url().cloned();
    let main_url = context.url().clone();
    let script = args.exec.map(|text| Arc::new(exec::Script { text, database, main_url }));
    builder = match subscription.source {
        Source::Enqueue => handle_jobs(builder, subscription, script, Arc::clone(&printer), main)?,
        _ => handle_events(builder, subscription, script, Arc::clone(&printer), main),
    };

    let handle = builder.start().await?;
    eprintln!("following `{name}`; stop with Ctrl-C");
    let stop = async {
        tokio::select! {
            () = signals.first_or_else(postrider_system::ProcessTree::kill_guarded) => {}
            () = printer.failed() => {}
        }
    };

    handle.run_until(stop).await?;
    match printer.failure() {
        Some(error) => Err(error.into()),
        None => Ok(ExitCode::SUCCESS),
    }
}

/// Runs the script for each event, or prints the event if there is no script.
fn handle_events(
    builder: EngineBuilder,
    subscription: Subscription,
    script: Option<Arc<exec::Script>>,
    printer: Arc<print::Printer>,
    main: Option<&'static str>,
) -> EngineBuilder {
    builder.subscribe(subscription, move |delivery| {
        let script = script.clone();
        let printer = Arc::clone(&printer);
        async move {
            let listed = delivery.database();
            let database = listed.as_ref().map(FleetDatabase::name).or(main);
            match script {
                Some(script) => exec::for_event(&script, &delivery, database).await,
                None => printer.print(&print::Line::of(&delivery, database)).await,
            }
        }
    })
}

/// Runs the script for each job of a kind, or prints the job if there is no script.
fn handle_jobs(
    builder: EngineBuilder,
    declared: Subscription,
    script: Option<Arc<exec::Script>>,
    printer: Arc<print::Printer>,
    main: Option<&'static str>,
) -> Result<EngineBuilder, Failure> {
    let name = declared.name.as_str();
    if script.is_none() {
        eprintln!(
            "`{name}` is a job kind: without --exec, a job counts as done once it is printed"
        );
    }

    let kind = Kind::named(name).map_err(Failure::usage)?;
    let kind = declared.discard_event_type().into_iter().fold(kind, Kind::discard_event);
    let kind = declared.cancel_event_type().into_iter().fold(kind, Kind::cancel_event);
    Ok(builder.handle(kind.policy(declared.policy).version(declared.version), move |job| {
        let script = script.clone();
        let printer = Arc::clone(&printer);
        async move {
            let listed = job.database();
            let database = listed.as_ref().map(FleetDatabase::name).or(main);
            match script {
                Some(script) => exec::for_job(&script, &job, database).await,
                None => printer.print(&print::JobLine::of(&job, database)).await,
            }
        }
    }))
}

/// Rejects an empty command, which would mark every event as handled.
fn parse_command(text: &str) -> Result<String, String> {
    postrider_system::check_script(text, &["POSTRIDER_EVENT_SUBJECT"])?;
    if text.trim().is_empty() {
        Err("the command is empty; omit --exec to print the events".to_owned())
    } else {
        Ok(text.to_owned())
    }
}

/// Finds a subscription or job kind, also by a former name.
async fn find(name: &str, admin: &Admin) -> Result<Option<SubscriptionInfo>, Failure> {
    Ok(admin.subscription(admin.former_names().await?.current(name)).await?)
}

/// Returns the declaration of a job kind that handlers run.
async fn kind(name: &str, admin: &Admin) -> Result<Subscription, Failure> {
    let Some(info) = find(name, admin).await? else {
        return Err(Failure::operation(format!("job kind `{name}` does not exist"))
            .hint("declare it with `postrider jobs declare`, or see: postrider jobs kinds"));
    };
    if info.declared.source != Source::Enqueue {
        return Err(Failure::operation(format!("`{name}` is a subscription, not a job kind"))
            .hint(format!("pass --subscription {name} instead of --kind")));
    }
    runnable_kind(info)
}

/// Returns the declaration of a job kind, unless pull clients run its jobs.
fn runnable_kind(info: SubscriptionInfo) -> Result<Subscription, Failure> {
    let name = &info.declared.name;
    if info.declared.sink != SinkKind::Handler {
        return Err(Failure::operation(format!("the jobs of `{name}` go to pull clients"))
            .hint("to run them here, declare the kind again with --sink handler"));
    }
    if info.paused_at.is_some() {
        eprintln!("`{name}` is paused; to run its jobs: postrider subscriptions resume {name}");
    }
    Ok(info.declared)
}

/// Returns the named subscription or job kind, creating a subscription if necessary.
async fn subscription(
    name: &str,
    types: &[Glob],
    from: Option<Since>,
    admin: &Admin,
    context: &Context,
) -> Result<Subscription, Failure> {
    postrider::admin::reject_reserved("name", name).map_err(Failure::usage)?;
    let globs = postrider::Globs::new(types.iter().cloned());

    let Some(info) = find(name, admin).await? else {
        if globs.is_empty() {
            return Err(Failure::operation(format!("subscription `{name}` does not exist"))
                .hint("pass --type GLOB to create it; --type '**' matches every type"));
        }
        let new = Subscription::new(name, globs.to_texts()).map_err(Failure::usage)?;
        let created = context.admin().await?.create_subscription_from(&new, from).await?;
        eprintln!("created `{name}`: {}", start_notice(from));
        return Ok(created.declared);
    };

    if info.declared.source == Source::Enqueue {
        if !globs.is_empty() || from.is_some() {
            return Err(Failure::operation(format!("`{name}` is a job kind, which has no events"))
                .hint(
                    "omit --type and --from to run its jobs, or use a different --subscription",
                ));
        }
        return runnable_kind(info);
    }

    check_followable(&info.declared, &globs)?;
    if info.paused_at.is_some() {
        eprintln!("`{name}` is paused; to receive events: postrider subscriptions resume {name}");
    }
    if from.is_some() {
        eprintln!("`{name}` already exists, so --from has no effect; see: postrider replay --help");
    }
    Ok(info.declared)
}

/// Rejects a subscription that has another sink, or other types than `globs`, if there are any.
fn check_followable(declared: &Subscription, globs: &postrider::Globs) -> Result<(), Failure> {
    let name = &declared.name;
    if declared.sink != SinkKind::Handler {
        let sink = declared.sink.as_str();
        return Err(Failure::operation(format!("`{name}` delivers to {sink}, not to a handler"))
            .hint("use a different --subscription"));
    }

    let same = globs.len() == declared.globs.len()
        && globs.iter().all(|glob| declared.globs.iter().any(|known| known == glob));
    if !globs.is_empty() && !same {
        let known = declared.globs.to_texts().join(" ");
        return Err(Failure::operation(format!("`{name}` exists with different types: {known}"))
            .hint(format!(
                "omit --type to follow it as it is, or: postrider subscriptions delete {name}"
            )));
    }
    Ok(())
}

//! The settings of each type of object, one row per setting.
//!
//! Keys, flags and the names of flag values are released and never change.

use super::Access::{Read, Write};
use super::FieldKind::{
    Backoff, Choice, Globs, Headers, Json, Millis, Number, Pem, Rate, Secret, Sink, SinkSettings,
    Statuses, Subjects, Switch, Text,
};
use super::style::OF_STYLE;
use super::{Description, Field, FieldKind};
use crate::BATCH_MAX;

/// The settings of a webhook endpoint.
pub const ENDPOINT: Description =
    Description { tables: &[OF_ENDPOINT, OF_LOGIN, OF_STYLE], is_update: false };
/// The settings of a webhook endpoint that can be updated.
pub const ENDPOINT_UPDATE: Description = Description { is_update: true, ..ENDPOINT };
/// The settings of a webhook endpoint that make up its login.
pub const LOGIN: Description = Description::of(&[OF_LOGIN]);
/// The settings of a subscription.
pub const SUBSCRIPTION: Description =
    Description { tables: &[&[NAME], OF_SUBSCRIPTION, POLICY, &[VERSION]], is_update: false };
/// The settings of a job kind.
pub const KIND: Description =
    Description { tables: &[&[NAME], OF_KIND, POLICY, &[VERSION]], is_update: false };
/// The settings of a periodic job.
pub const PERIODIC: Description =
    Description { tables: &[&[NAME], OF_PERIODIC, &[VERSION]], is_update: false };

/// The key of a new row is also the name of its column in the `endpoint` table.
const OF_ENDPOINT: &[Field] = &[
    Field::new("url", "URL", Text(4096))
        .help("The http or https URL that receives the webhooks.")
        .flag("URL")
        .required()
        .portal(Write)
        .example("https://example.com/hooks"),
    TYPES.portal(Write),
    Field::new("tenant", "Tenant", Text(255))
        .help("The tenant that owns the endpoint, and whose events it receives.")
        .flag("--tenant TENANT")
        .default("")
        .fixed()
        .example("acme"),
    Field::new("label", "Label", Text(255))
        .help("A short name for the endpoint, shown in the portal.")
        .flag("--label TEXT")
        .portal(Write)
        .example("Production"),
    Field::new("tenant_description", "About", Text(1024))
        .help("What the endpoint is for, shown in the portal.")
        .flag("--tenant-description TEXT")
        .portal(Write)
        .example("Sends orders to the warehouse"),
    Field::new("description", "Description", Text(1024))
        .help("A note for operators. The tenant never sees it.")
        .flag("--description TEXT")
        .default("")
        .example("Ask Eve before changing"),
    Field::new("subjects", "Subjects", Subjects)
        .help("Only events with one of these subjects, where `*` matches any text.")
        .flag("--subject TEXT")
        .portal(Write)
        .example("order/*"),
    FILTER.portal(Read),
    Field::new("headers", "Custom headers", Headers)
        .help("Up to 20 headers to send with each request. Their values are never shown.")
        .flag("--header NAME: VALUE")
        .portal(Write)
        .example("authorization: Bearer abc"),
    Field::new(
        "format",
        "Body format",
        Choice("BodyFormat", &["standard", "binary", "structured"]),
    )
    .help(
        "`standard` sends type, timestamp and data. `binary` sends a CloudEvent with its \
             attributes in headers, and `structured` as one document.",
    )
    .flag("--format FORMAT")
    .default("standard")
    .portal(Write)
    .example("structured"),
    Field::new("permanent_statuses", "Permanent statuses", Statuses)
        .help("HTTP statuses that discard a delivery without retries, in addition to 410.")
        .flag("--permanent-status STATUS")
        .example("404"),
    // At most a quarter of a process's slots, so that a slow endpoint cannot starve the others.
    Field::new("running_max", "Concurrency limit", Number(1, 50))
        .help("The maximum number of requests at a time, across all processes.")
        .flag("--running-max N")
        .old_flag("at-once")
        .default("1")
        .portal(Read)
        .example("5"),
    Field::new("rate", "Rate limit", Rate)
        .help("The maximum number of requests per period, such as `10/1s`.")
        .flag("--rate N/SPAN")
        .portal(Read)
        .example("10/1s"),
    Field::new("signing", "Signed with", Choice("Signing", &["hmac", "ed25519"]))
        .help(
            "`hmac` signs with a shared secret. `ed25519` signs with a key pair, which the \
             official Standard Webhooks libraries cannot verify.",
        )
        .flag("--signing METHOD")
        .default("hmac")
        .fixed()
        .portal(Write)
        .example("ed25519"),
    Field::new("secret", "Secret", Secret)
        .help("Your own signing secret. One is generated if omitted.")
        .flag("--secret SECRET")
        .fixed(),
];

const OF_LOGIN: &[Field] = &[
    oauth("oauth_token_url", "Token URL", Text(4096))
        .help("Where to get an OAuth 2 access token. Removing it removes all OAuth settings.")
        .flag("--oauth-token-url URL")
        .example("https://login.example.com/oauth/token"),
    oauth("oauth_client_id", "Client id", Text(1024))
        .help("The id of the OAuth client.")
        .flag("--oauth-client-id ID")
        .example("shop-webhooks"),
    oauth("oauth_client_secret", "Client secret", Secret)
        .help("The secret of the OAuth client, unless the client certificate identifies it.")
        .flag("--oauth-client-secret SECRET"),
    oauth("oauth_client_auth", "Client secret sent as", Choice("", &["basic", "post"]))
        .help("`post` sends the secret in the body, instead of by HTTP Basic authentication.")
        .flag("--oauth-client-auth METHOD")
        .example("post"),
    oauth("oauth_scope", "Scope", Text(1024))
        .help("The scopes to ask for, separated by spaces.")
        .flag("--oauth-scope SCOPES")
        .example("webhooks.write"),
    oauth("oauth_audience", "Audience", Text(1024))
        .help("The API that the token is for, if the provider asks for an `audience`.")
        .flag("--oauth-audience NAME")
        .example("https://api.example.com"),
    Field::new("client_certificate", "Client certificate", Pem)
        .help("The certificate to present, then its intermediates, in PEM form.")
        .flag("--client-certificate FILE")
        .group(WITH_CERTIFICATE)
        .portal(Write),
    Field::new("client_key", "Private key", Pem)
        .help("The certificate's unencrypted key in PEM form, unless its text includes the key.")
        .flag("--client-key FILE")
        .group(WITH_CERTIFICATE)
        .portal(Write),
];

const WITH_CERTIFICATE: &str = "Login with a client certificate";

const fn oauth(key: &'static str, label: &'static str, kind: FieldKind) -> Field {
    Field::new(key, label, kind).group("Login with OAuth 2").portal(Write)
}

const OF_SUBSCRIPTION: &[Field] = &[
    Field { key: "globs", ..TYPES }.alias("types"),
    Field::new("source", "Source", Choice("Source", &["events", "enqueue"]))
        .help("Where its jobs come from: `enqueue` marks a job kind, which has no event types.")
        .default("events"),
    Field::new("tenant", "Tenant", Text(255))
        .help("Only events of this tenant.")
        .flag("--tenant TENANT")
        .example("acme"),
    FILTER,
    Field::new("sink", "Sink", Sink)
        .help(
            "Where the jobs go: a `handler` in your program, `pull` clients, or a sink listed by \
             `postrider subscriptions sinks`.",
        )
        .flag("--sink SINK")
        .default("handler")
        .example("sql"),
    Field::new("settings", "Sink settings", SinkSettings)
        .help("The settings of the sink. Their secrets are never shown.")
        .flag("--set NAME=VALUE")
        .example("function=public.on_order"),
    Field::new("coalesce", "Coalesce", Switch)
        .help(
            "Create a single job for all events of a subject that are fanned out together. Only \
             for handlers that read the current state.",
        )
        .flag("--coalesce")
        .default("no")
        .example("yes"),
    Field::new("batch", "Batch", Number(2, BATCH_MAX as i64))
        .help(
            "Store deliveries in batches of up to this many, which costs the database less. \
             Not with unordered lanes or a rate limit.",
        )
        .flag("--batch N")
        .example("100"),
    Field::new("pipelined", "Pipelined", Switch)
        .help(
            "Deliver each key's events in order, without waiting for the database between them. A \
             crash may repeat several, in order. Use it for a broker. Implies the order `block` \
             and batches of 500, unless you set others.",
        )
        .flag("--pipelined")
        .default("no")
        .example("yes"),
];

const OF_KIND: &[Field] = &[Field::new("sink", "Sink", Choice("", &["handler", "pull"]))
    .help("Who runs the jobs: a `handler` or `tail`, or `pull` clients with a consumer token.")
    .flag("--sink SINK")
    .default("handler")
    .example("pull")];

const POLICY: &[Field] = &[
    Field::new("policy.queue", "Queue", Text(128))
        .help("The queue to run the jobs in. Jobs in a queue share its concurrency limit.")
        .flag("--queue QUEUE")
        .default("default")
        .example("slow"),
    Field::new("policy.max_attempts", "Max attempts", Number(1, 1000))
        .help("The number of attempts before a job is discarded.")
        .flag("--max-attempts N")
        .default("20")
        .example("5"),
    Field::new("policy.timeout_ms", "Timeout", Millis(1, 86_400_000))
        .help("The timeout per attempt, in milliseconds or with a unit, such as `90s`.")
        .flag("--timeout-ms MS")
        .default("60000")
        .example("90s"),
    Field::new("policy.priority", "Priority", PRIORITY)
        .help("The priority of the jobs within their queue.")
        .flag("--priority PRIORITY")
        .default("normal")
        .example("high"),
    Field::new("policy.backoff", "Backoff", Backoff)
        .help(
            "The delays between attempts: a list such as `5s,5m,2h` whose last entry repeats, or \
             `FIRST..LONGEST`, which doubles the delay each time. Units: ms, s, m, h, d.",
        )
        .flag("--backoff WAITS")
        .default("2s..6h")
        .example("5s,5m,2h"),
    Field::new(
        "policy.lanes.in_order",
        "In order",
        Choice("OnFailure", &["block", "park", "skip"]),
    )
    .help(
        "Run each key's jobs strictly in order, one at a time. When a job fails permanently, \
             `block` keeps retrying it at the longest backoff, `park` discards it and holds the \
             key until you release it, and `skip` discards it and continues.",
    )
    .flag("--in-order ON_FAILURE")
    .example("park"),
    Field::new("policy.lanes.by", "Lanes", Choice("LaneBy", &["key", "tenant", "subscription"]))
        .help(
            "Group jobs into separately limited lanes: one per `key`, one per `tenant`, or one \
             for the whole `subscription`. The lane that has waited longest goes next.",
        )
        .flag("--lanes BY")
        .example("tenant"),
    Field::new("policy.lanes.running_max", "Concurrency limit", Number(1, 1000))
        .help("The maximum number of running jobs per lane, across all processes. Needs lanes.")
        .flag("--running-max N")
        .old_flag("running")
        .default("1")
        .example("5"),
    Field::new("policy.lanes.rate", "Rate limit", Rate)
        .help(
            "The maximum number of jobs per lane and period, such as `100/1s`. Without lanes, it \
             applies to all jobs together.",
        )
        .flag("--rate JOBS/TIME")
        .example("100/1s"),
    Field::new("discard_event", "Discard event", Text(255))
        .help("The type of an event to record when a job is discarded, with the job's payload.")
        .flag("--discard-event TYPE")
        .example("order.failed"),
    Field::new("cancel_event", "Cancel event", Text(255))
        .help("The type of an event to record when a job is cancelled, with the job's payload.")
        .flag("--cancel-event TYPE")
        .example("order.cancelled"),
];

const OF_PERIODIC: &[Field] = &[
    Field::new("kind", "Job kind", Text(128))
        .help("The kind of its jobs, which must be declared.")
        .flag("KIND")
        .required()
        .example("report.build"),
    Field::new("cron", "Cron", Text(255))
        .help("The schedule, as a cron expression: minute, hour, day of month, month, weekday.")
        .flag("CRON")
        .required()
        .example("30 2 * * *"),
    Field::new("time_zone", "Time zone", Text(255))
        .help("The IANA name of the time zone.")
        .flag("--time-zone ZONE")
        .default("UTC")
        .example("Europe/Berlin"),
    Field::new("arguments", "Arguments", Json)
        .help("The arguments of its jobs.")
        .flag("--arguments JSON")
        .default("{}")
        .example(r#"{"pages": 3}"#),
    Field::new("priority", "Priority", PRIORITY)
        .help("The priority of its jobs, instead of the job kind's.")
        .flag("--priority PRIORITY")
        .example("high"),
    Field::new("catch_up", "Catch up", Choice("CatchUp", &["skip", "once", "all"]))
        .help("How to handle missed ticks: `skip`, `once` (one job in total) or `all` (one each).")
        .flag("--catch-up CATCH_UP")
        .default("once")
        .example("all"),
    Field::new("catch_up_max", "Catch-up limit", Number(1, 1000))
        .help("The maximum number of missed ticks to catch up on at a time.")
        .flag("--catch-up-max N")
        .default("100")
        .example("10"),
];

const NAME: Field = Field::new("name", "Name", Text(128))
    .help("A unique name: letters, digits, `.`, `_` and `-`.")
    .flag("NAME")
    .required()
    .fixed()
    .example("mail.receipt");

const TYPES: Field = Field::new("types", "Event types", Globs)
    .help("The event types to receive: `*` matches one segment, and `**` any number.")
    .flag("--type GLOB")
    .required()
    .example("order.**");

const FILTER: Field = Field::new("filter", "Filter", Text(4096))
    .help(
        "Only events for which the first result of this PostgreSQL JSON path is neither \
         false nor null. The path can use type, subject, key, tenant, data and headers.",
    )
    .flag("--filter JSONPATH")
    .example("$.data.amount > 100");

const VERSION: Field = Field::new("version", "Version", Number(1, i32::MAX as i64))
    .help("The version of the declaration. A lower version never overwrites a higher one.")
    .flag("--version N")
    .default("1")
    .example("2");

pub(crate) const PRIORITY: FieldKind = Choice("Priority", &["high", "normal", "low", "bulk"]);

//! Pages that a program wrote against `postrider-http` 0.1.1 still compile, and still redact.

#![expect(deprecated, reason = "these pages were written before the replacements existed")]

use std::time::Duration;

use axum::routing::get;
use axum::{Json, Router};
use postrider::admin::{
    Admin, EventFilter, EventRef, EventSearch, JobFilter, JobSearch, Page as ListPage,
};
use postrider::webhook::{
    Client, DeliveryFilter, DeliverySearch, Endpoint, Endpoints, Guard, MasterKeys, Webhooks,
};
use postrider::{
    Database, Delivery, Engine, EventType, Fleet, HandlerError, Job, Kind, Periodic, Schema,
    Subscription,
};
use postrider_http::{
    As, BasePath, Databases, DeclaredSchedule, FleetFilter, FleetPage, Keys, Path, PortalLink,
    PortalSession, Problem, Redaction, Server, Settings, Sight, Site, Viewer, Visibility,
};
use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::http::{MASTER_KEY, read_json};
use crate::program::Program;

const SECRET: &str = "ann@b.example";

/// Shows everything that a [`Visibility`] can redact, beside the job with `id`.
async fn page(caller: As<Viewer>, Path(id): Path<i64>) -> Result<Json<Value>, Problem> {
    let admin: &Admin = caller.admin();
    let endpoints: Endpoints = caller.endpoints();
    let visibility: Visibility = caller.visibility();
    let sight: Sight = caller.sight();

    let job = admin.job(id).await?.unwrap();
    let mut steps = admin.job_steps(id).await?;
    let with_steps = visibility.job_and_steps(job.clone(), &mut steps);

    let filter = JobFilter::default();
    let mut jobs = admin.search_jobs(&filter, &JobSearch::default()).await?.items;
    visibility.jobs(admin, &mut jobs).await?;
    let mut groups = admin.job_errors(&filter, &JobSearch::default()).await?.items;
    visibility.error_groups(admin, &mut groups).await?;

    let mut events = admin.search_events(&EventFilter::default(), &EventSearch::default()).await?;
    visibility.events(&mut events.items);
    let event = EventRef::Seq(events.items[0].seq);

    let mut keys = admin.held_keys(None).await?;
    visibility.keys(admin, &mut keys).await?;
    let mut concerns = admin.attention().await?.items;
    visibility.concerns(admin, &mut concerns).await?;

    let endpoint = endpoints.list(None, 1).await?.items[0].id;
    let all = DeliveryFilter { state: None, before: None, limit: 10 };
    let mut sent = endpoints.search_deliveries(endpoint, &all, &DeliverySearch::default()).await?;
    visibility.deliveries(&mut sent.items);

    Ok(Json(json!({
        "job": sight.job(job.clone()),
        "with_steps": with_steps,
        "steps": steps,
        "arguments": visibility.arguments(admin, &jobs).await?,
        "jobs": jobs,
        "groups": groups,
        "event": visibility.event(admin.event(event).await?.unwrap()),
        "trail": visibility.trail(admin, admin.event_trail(event).await?.unwrap()).await?,
        "periodic": visibility.periodic(admin.periodic_job("nightly").await?.unwrap()),
        "subscription": visibility.subscription(admin.subscription("mail").await?.unwrap()),
        "keys": keys,
        "concerns": concerns,
        "attention": caller.subscription_attention(Some("mail")).await?,
        "deliveries": sent.items,
        "may_search": caller.check_search(Some("ann")).is_ok(),
        "may_list": caller.check_search(None).is_ok(),
        "whole": Visibility::whole().job(job),
    })))
}

async fn portal_page(session: PortalSession) -> Result<Json<ListPage<Endpoint>>, Problem> {
    let endpoints: Endpoints = session.endpoints();
    Ok(Json(endpoints.list(None, 10).await?))
}

/// Quotes its arguments in its progress and in its error.
async fn report(job: Job<Value>) -> Result<(), HandlerError> {
    let quote = job.arguments.to_string();
    job.steps().report_progress(&format!("reading {quote}")).await?;
    Err(HandlerError::permanent(format!("cannot read {quote}")))
}

async fn mail(_: Delivery) -> Result<(), HandlerError> {
    Err(HandlerError::permanent(format!("cannot write to {SECRET}")))
}

/// Serves the API and the two pages, and masks every `email`.
async fn serve(admin: &Admin, engine: &postrider::Handle) -> Server {
    let routes = Router::new()
        .route("/own/{id}", get(page))
        .route("/portal/{token}/endpoints/own/list", get(portal_page));
    let pages = postrider_panel::PAGES;
    let site = Site { base_path: BasePath::default(), oidc: None, pages, routes };
    let redaction = Redaction(vec!["email".parse().unwrap()]);
    let settings = Settings { redaction, ..Settings::default() };

    let client = Client::new(Guard::default().allow("127.0.0.0/8").unwrap());
    let webhooks = Webhooks::new(Some(MasterKeys::parse(MASTER_KEY).unwrap()), client);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let observer = engine.observer();
    Server::start_site(site, listener, admin.clone(), webhooks, observer, settings).await.unwrap()
}

async fn post(url: String, token: Option<&str>, body: Value) -> Value {
    let mut request = reqwest::Client::new().post(&url).json(&body);
    if let Some(token) = token {
        request = request.bearer_auth(token);
    }

    let (status, answer) = read_json(request.send().await.unwrap()).await;
    assert!(status.is_success(), "{url}: {answer}");
    answer
}

async fn read(url: String, token: &str) -> Value {
    let response = reqwest::Client::new().get(&url).bearer_auth(token).send().await.unwrap();
    let (status, answer) = read_json(response).await;
    assert_eq!(status, StatusCode::OK, "{url}: {answer}");
    answer
}

/// Calls the functions that take the library's own handle. Only `acme` has an endpoint.
async fn check_functions(database: &Database, admin: &Admin, url: &str) {
    let keys = Keys::new(admin.access_key().await.unwrap());
    let hour = Duration::from_secs(3600);
    let acme = PortalLink::new(admin, &keys, url, "acme", hour).await.unwrap();
    let other = PortalLink::in_database(None, admin, &keys, url, "other", hour).await.unwrap();
    for (link, endpoints) in [(acme, 1), (other, 0)] {
        let list = read(format!("{}/own/list", link.url), "").await;
        assert_eq!(list["items"].as_array().unwrap().len(), endpoints, "{list}");
    }

    let periodic = Periodic::new("yearly", "report", "0 0 1 1 *").unwrap();
    let declared = DeclaredSchedule::declare(admin, &periodic).await.unwrap();
    assert_eq!(declared.next_ticks.len(), 3);

    let overview = FleetPage::read(admin, &FleetFilter::default()).await.unwrap();
    assert_eq!(overview.states["awake"], 0);

    let fleet = Fleet::query("select '' as name, '' as url where false");
    let databases = Databases::follow(fleet, database.clone(), Schema::default(), Vec::new(), None);
    let databases = databases.await.unwrap();
    assert_eq!(databases.of_tenant(admin, "acme").await.unwrap(), Fleet::MAIN);
}

#[tokio::test]
async fn pages_that_redact_by_themselves_work_as_in_0_1_1() {
    let program = Program::migrated().await;
    let database = Database::new(&program.db.url()).unwrap();
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    let engine = Engine::builder(database.clone())
        .declare(EventType::new("order.placed").unwrap())
        .subscribe(Subscription::new("mail", ["order.*"]).unwrap(), mail)
        .handle(Kind::named("report").unwrap(), report)
        .without_maintenance();
    let engine = Box::pin(engine.start()).await.unwrap();
    let server = Box::pin(serve(&admin, &engine)).await;
    let url = format!("http://{}", server.address);

    let root = json!({ "name": "root", "role": "admin" });
    let root = post(format!("{url}/v1/tokens"), None, root).await;
    let root = root["token"].as_str().unwrap();
    let create = async |path: &str, body| post(format!("{url}/v1/{path}"), Some(root), body).await;
    let viewer = create("tokens", json!({ "name": "ann", "role": "viewer" })).await;
    let viewer = viewer["token"].as_str().unwrap();

    let data = json!({ "email": SECRET });
    let event = json!({ "type": "order.placed", "subject": "order:1", "data": data });
    let nightly =
        json!({ "name": "nightly", "kind": "report", "cron": "0 0 1 1 *", "arguments": data });
    let receiver = crate::redaction::echo().await;
    create("endpoints", json!({ "url": receiver, "tenant": "acme", "types": ["**"] })).await;
    create("events?handled_by=mail", event).await;
    create("periodic", nightly).await;
    let masked = create("jobs?wait=30", json!({ "kind": "report", "arguments": data })).await;
    let plain = create("jobs?wait=30", json!({ "kind": "report", "arguments": { "n": 7 } })).await;

    let whole = read(format!("{url}/own/{}", masked["job_id"]), root).await;
    let mut redacted = read(format!("{url}/own/{}", masked["job_id"]), viewer).await;
    for part in
        ["job", "with_steps", "steps", "arguments", "jobs", "groups", "event", "trail", "periodic"]
    {
        assert!(whole[part].to_string().contains(SECRET), "{part}: {}", whole[part]);
    }
    assert!(redacted["whole"].take().to_string().contains(SECRET));
    assert!(!redacted.to_string().contains(SECRET), "{redacted}");
    assert_eq!([&whole["may_search"], &redacted["may_search"]], [true, false]);
    assert_eq!(redacted["may_list"], true);

    // A job without a masked value keeps its error and its progress.
    let redacted = read(format!("{url}/own/{}", plain["job_id"]), viewer).await;
    for (part, text) in [("job", "cannot read"), ("jobs", "cannot read"), ("steps", "reading")] {
        assert!(redacted[part].to_string().contains(text), "{part}: {}", redacted[part]);
    }

    Box::pin(check_functions(&database, &admin, &url)).await;
    server.close().await;
    engine.shutdown().await;
}

//! Sinks: subscription changes apply while the engine runs, batches are settled per event, and a
//! hung sink affects no other.

use std::sync::{Arc, LazyLock, Mutex};

use postrider::admin::{Admin, ConcernKind};
use postrider::webhook::{Client, Guard, Webhooks};
use postrider::{
    ErrorKind, HandlerError, MasterKeys, Outcome, Settings, SinkKind, SinkType, Subscription,
};
use postrider_core::{Answers, BoxFuture, Outgoing, Setting, SettingKind, Sink};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::support::{Seen, eager};
use crate::warnings::logged;

/// What sinks took: the place that their settings name, and the subject.
type Taken = Arc<Mutex<Vec<(String, String)>>>;

/// A sink that does what the first word of a subject says.
struct Obedient {
    place: String,
    taken: Taken,
}

impl Sink for Obedient {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let mut hangs = false;
            for (index, Outgoing { event, attempt, .. }) in batch.iter().enumerate() {
                let word = event.subject.split(':').next().unwrap_or_default();
                let outcome = match word {
                    "refuse" => Outcome::Discard("too large".to_owned()),
                    "later" if *attempt == 1 => Outcome::Retry("not now, s3cret".to_owned()),
                    "hang" => {
                        hangs = true;
                        continue;
                    }
                    "panic" if *attempt == 1 => panic!("as told"),
                    "forget" if *attempt == 1 => continue,
                    _ => Outcome::Done(None),
                };
                if matches!(outcome, Outcome::Done(_)) {
                    let taken = (self.place.clone(), event.subject.clone());
                    self.taken.lock().unwrap().push(taken);
                }
                answers.set(index, outcome);
            }
            if hangs {
                std::future::pending::<()>().await;
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async {
            match self.place.as_str() {
                "nowhere" => Err("no way to s3cret".into()),
                place => Ok(format!("{place} is there")),
            }
        })
    }
}

/// Stands in for a broker.
fn obedient(taken: &Taken) -> SinkType {
    let settings = vec![
        Setting::required("place", SettingKind::Text, "Where to."),
        Setting::optional("password", SettingKind::Secret, "What to say at the door."),
    ];
    let taken = Arc::clone(taken);
    SinkType::new(SinkKind::Mqtt, "Does as it is told.", settings, 10, move |settings| {
        let place = settings.text("place").to_owned();
        Ok(Arc::new(Obedient { place, taken: Arc::clone(&taken) }))
    })
}

/// The master keys of all processes.
fn keys() -> MasterKeys {
    static KEYS: LazyLock<MasterKeys> =
        LazyLock::new(|| MasterKeys::parse(&MasterKeys::generate()).unwrap());
    KEYS.clone()
}

fn to(name: &str, place: &str) -> Subscription {
    eager(name, &["a.b"], 3).sink(SinkKind::Mqtt, [("place", place), ("password", "s3cret")])
}

async fn admin(fixture: &Fixture, taken: &Taken) -> Admin {
    fixture.declare(&["a.b"]).await;
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    let admin = fixture.admin().await;
    admin.with_sinks([obedient(taken)]).with_master_keys(Some(keys()))
}

#[track_caller]
fn wait_taken(taken: &Taken, place: &str, count: usize) -> impl Future<Output = ()> {
    let taken = Arc::clone(taken);
    let place = place.to_owned();
    wait_until("the sink has taken what it should", PATIENCE, async move || {
        let found = taken.lock().unwrap().iter().filter(|(at, _)| *at == place).count();
        (found == count).then_some(()).ok_or(format!("{found} of {count} at {place}"))
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn subscriptions_that_come_change_and_go_are_served_without_a_restart() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let admin = admin(&fixture, &taken).await;
    let engine = fixture.engine().sink(obedient(&taken)).master_keys(keys()).start().await.unwrap();
    admin.create_subscription(&to("out", "first")).await.unwrap();
    fixture.record_many("a.b", "x", 25).await;
    wait_taken(&taken, "first", 25).await;
    let moved = "update postrider.subscription set settings = '{\"place\":\"second\"}';
        update postrider.routing set version = version + 1";
    fixture.sql(moved).await;
    // The old place gets what was sent on its way before the change was seen.
    wait_until("the second place gets events", PATIENCE, async || {
        fixture.record_many("a.b", "y", 1).await;
        let found = taken.lock().unwrap().iter().any(|(place, _)| place == "second");
        found.then_some(()).ok_or_else(|| "none yet".to_owned())
    })
    .await;
    // A claim that began before the pause would still deliver its jobs.
    fixture.wait_finished().await;
    admin.pause_subscription("out").await.unwrap();
    let before = taken.lock().unwrap().len();
    fixture.record_many("a.b", "z", 3).await;
    fixture.wait_fanned_out().await;
    admin.create_subscription(&to("other", "third")).await.unwrap();
    fixture.record_many("a.b", "z", 2).await;
    wait_taken(&taken, "third", 2).await;
    assert_eq!(taken.lock().unwrap().len(), before + 2, "a paused subscription's jobs wait");
    admin.delete_subscription("other").await.unwrap();
    admin.resume_subscription("out").await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let third = taken.lock().unwrap().iter().filter(|(place, _)| place == "third").count();
    assert_eq!(third, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_event_of_a_batch_is_settled_on_its_own_result() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let admin = admin(&fixture, &taken).await;
    admin.create_subscription(&to("out", "here")).await.unwrap();
    for word in ["fine", "refuse", "later", "forget", "panic"] {
        fixture.record_many("a.b", &format!("{word}:"), 2).await;
    }
    let engine = fixture.engine().sink(obedient(&taken)).master_keys(keys()).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let ended = "select state::text || ' ' || count(*) from postrider.job_history
        group by state order by 1";
    assert_eq!(fixture.texts(ended).await, ["completed 8", "discarded 2"]);
    let errors = fixture
        .texts(
            "select distinct error from postrider.job_attempt where error is not null order by 1",
        )
        .await;
    let expected =
        ["not now, ***", "the sink returned no result", "the sink panicked", "too large"];
    assert!(errors.iter().all(|error| expected.contains(&error.as_str())), "{errors:?}");
    assert!(errors.contains(&expected[0].to_owned()), "secrets are kept out: {errors:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_that_never_answers_slows_no_other_and_its_attempts_end() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let admin = admin(&fixture, &taken).await;
    let mut stuck = to("stuck", "stuck").filter("$.subject starts with \"hang\"");
    stuck.policy.timeout_ms = 400;
    stuck.policy.max_attempts = 1;
    admin.create_subscription(&stuck).await.unwrap();
    let other = to("other", "here").filter("$.subject starts with \"fine\"");
    admin.create_subscription(&other).await.unwrap();
    fixture.record_many("a.b", "hang:", 45).await;
    fixture.record_many("a.b", "fine:", 45).await;
    let engine = fixture.engine().sink(obedient(&taken)).master_keys(keys()).start().await.unwrap();
    wait_taken(&taken, "here", 45).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    let lost = "select count(*) from postrider.job_history h
        join postrider.job_attempt a on a.job_id = h.id
        where h.state = 'discarded' and a.error = 'no response within 400 ms'";
    assert_eq!(fixture.count(lost).await, 45);
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_are_checked_when_the_subscription_is_made_and_keep_their_secrets() {
    let fixture = Fixture::new().await;
    let admin = admin(&fixture, &Taken::default()).await;
    let refused = async |settings: Settings| {
        let new = eager("out", &["a.b"], 3).sink(SinkKind::Mqtt, settings);
        admin.create_subscription(&new).await.unwrap_err()
    };
    assert_eq!(refused(Settings::default()).await.field(), Some("place"));
    let unknown = refused(Settings::from([("place", "x"), ("plaice", "y")])).await;
    assert!(unknown.to_string().contains("no setting `plaice`"), "{unknown}");
    let elsewhere = eager("out", &["a.b"], 3).sink(SinkKind::Kafka, Settings::default());
    let error = admin.create_subscription(&elsewhere).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert_eq!(fixture.count("select count(*) from postrider.subscription").await, 0);

    let info = admin.create_subscription(&to("out", "here")).await.unwrap();
    let shown = format!("{info:?} {}", serde_json::to_string(&info).unwrap());
    assert!(shown.contains("here") && !shown.contains("s3cret"), "{shown}");
    assert_eq!(info.declared.settings.text("password"), "s3cret");
    assert_eq!(admin.check_sink("out").await.unwrap(), "here is there");
    admin.create_subscription(&to("lost", "nowhere")).await.unwrap();
    let error = admin.check_sink("lost").await.unwrap_err();
    assert_eq!((error.kind(), error.to_string()), (ErrorKind::Sink, "no way to ***".to_owned()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscription_says_which_types_it_does_not_get_because_they_are_internal() {
    let fixture = Fixture::new().await;
    let admin = admin(&fixture, &Taken::default()).await;
    admin.declare_types(&[event_type("a.c")]).await.unwrap();
    let out = Subscription::new("out", ["a.*"]).unwrap().sink(SinkKind::Mqtt, [("place", "x")]);
    let info = admin.create_subscription(&out).await.unwrap();
    assert_eq!((info.types, info.left_out), (vec!["a.b".into()], vec!["a.c".into()]));
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_encrypted_at_rest_and_rejected_without_a_key() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let admin = admin(&fixture, &taken).await;
    admin.create_subscription(&to("out", "first")).await.unwrap();
    let stored = "select settings::text from postrider.subscription";
    let before = fixture.texts(stored).await.remove(0);
    assert!(before.contains("sealed:") && !before.contains("s3cret"), "{before}");

    // Declared again it is the same, so nothing has to look at it anew.
    let version = "select version from postrider.routing";
    let version_before = fixture.count(version).await;
    admin.declare_subscriptions(&[to("out", "first")]).await.unwrap();
    assert_eq!(fixture.count(version).await, version_before);

    // Who has no key can neither store nor use a secret, and does not show the seal.
    let keyless = admin.clone().with_master_keys(None);
    let refused = keyless.create_subscription(&to("other", "first")).await.unwrap_err();
    assert_eq!((refused.kind(), refused.field()), (ErrorKind::Configuration, Some("password")));
    let refused = keyless.check_sink("out").await.unwrap_err();
    assert!(refused.to_string().contains("encrypted with a master key"), "{refused}");
    let info = keyless.subscription("out").await.unwrap().unwrap();
    assert!(serde_json::to_string(&info).unwrap().contains(r#""password":"***""#));

    // A seal serves no other subscription.
    let moved = before.replace("first", "second").replace('\'', "''");
    fixture
        .sql(&format!("update postrider.subscription set settings = '{moved}', name = 'moved'"))
        .await;
    assert!(admin.check_sink("moved").await.unwrap_err().to_string().contains("encrypted"));
}

#[tokio::test(flavor = "multi_thread")]
async fn sink_secrets_are_rewrapped_with_endpoint_secrets_and_the_old_key_can_be_removed() {
    let fixture = Fixture::new().await;
    let old = MasterKeys::generate();
    let new = MasterKeys::generate();
    let keys = |text: &str| MasterKeys::parse(text).unwrap();
    let before = admin(&fixture, &Taken::default()).await.with_master_keys(Some(keys(&old)));
    before.create_subscription(&to("out", "here")).await.unwrap();
    let with = |text: &str| {
        before.endpoints(&Webhooks::new(Some(keys(text)), Client::new(Guard::default())))
    };
    let refused = with(&new).rewrap().await.unwrap_err();
    assert_eq!((refused.kind(), refused.field()), (ErrorKind::Configuration, Some("master_key")));
    let both = with(&format!("{} {}", *new, *old));
    assert_eq!(both.rewrap().await.unwrap(), 1);
    assert_eq!(both.rewrap().await.unwrap(), 0);
    let after = before.clone().with_master_keys(Some(keys(&new)));
    assert_eq!(after.check_sink("out").await.unwrap(), "here is there");
    assert!(before.check_sink("out").await.is_err(), "the old key opens nothing any more");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_gets_its_subscription_back_after_a_sink_had_it() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let seen = Seen::default();
    admin(&fixture, &taken).await;
    let engine = fixture.engine().without_relay().sink(obedient(&taken));
    let engine = engine.subscribe(eager("s", &["a.b"], 3), seen.handler()).start().await.unwrap();
    let relay = fixture.engine().start().await.unwrap();
    let give = |to: &str| {
        let bump = "update postrider.routing set version = version + 1";
        format!("update postrider.subscription set {to}; {bump}")
    };
    fixture.sql(&give(r#"sink = 'mqtt', settings = '{"place": "here"}'"#)).await;
    wait_until("the sink gets events", PATIENCE, async || {
        fixture.record_many("a.b", "x", 1).await;
        (!taken.lock().unwrap().is_empty()).then_some(()).ok_or("none yet".to_owned())
    })
    .await;
    fixture.wait_finished().await;
    fixture.sql(&give("sink = 'handler', settings = '{}'")).await;
    let before = seen.runs().len();
    wait_until("the handler gets events", PATIENCE, async || {
        fixture.record_many("a.b", "y", 1).await;
        (seen.runs().len() > before).then_some(()).ok_or("none yet".to_owned())
    })
    .await;
    tokio::join!(engine.shutdown(), relay.shutdown());
}

#[tokio::test]
async fn an_app_declares_its_forwards_and_a_rename_keeps_their_secrets() {
    let mut fixture = Fixture::new().await;
    let taken = Taken::default();
    let keyless = Admin::connect(&fixture.database(), &postrider::Schema::default()).await.unwrap();
    let admin = admin(&fixture, &taken).await;
    let engine = || fixture.engine().sink(obedient(&taken)).master_keys(keys());

    let unchecked = eager("out", &["a.b"], 3).sink(SinkKind::Mqtt, [("plaice", "here")]);
    let error = engine().forward(unchecked).declare_only().await.unwrap_err();
    assert!(error.to_string().starts_with("subscription `out`: "), "{error}");

    // A test declares it, and sends nothing.
    let [in_test, running] = [engine(), engine()];
    fixture.record("a.b", "early").await;
    in_test.forward(to("out", "here")).run_due().await.unwrap();
    assert!(taken.lock().unwrap().is_empty());

    let refusal = keyless.rename_subscription("out", "bus").await.unwrap_err();
    assert_eq!(refusal.kind(), ErrorKind::Configuration);
    admin.rename_subscription("out", "bus").await.unwrap();
    let renamed = admin.subscription("bus").await.unwrap().unwrap();
    assert_eq!(renamed.declared.settings.text("password"), "s3cret");

    let running = running.forward(to("out", "here")).start().await.unwrap();
    fixture.wait_count("select count(*) from postrider.job_completed", 1).await;
    running.shutdown().await;
    assert_eq!(*taken.lock().unwrap(), [("here".to_owned(), "early".to_owned())]);
}

#[tokio::test]
async fn older_code_does_not_narrow_the_globs_of_a_running_forward() {
    let mut fixture = Fixture::new().await;
    let taken = Taken::default();
    fixture.declare(&["a.c"]).await;
    admin(&fixture, &taken).await;
    let app = |globs: &[&str]| {
        let forward = eager("out", globs, 3).sink(SinkKind::Mqtt, [("place", "here")]);
        fixture.engine().sink(obedient(&taken)).forward(forward)
    };

    let new = app(&["a.b", "a.c"]).start().await.unwrap();
    app(&["a.b"]).start().await.unwrap().shutdown().await;
    fixture.record("a.c", "x").await;
    wait_taken(&taken, "here", 1).await;
    new.shutdown().await;
}

/// Gives the subscription `out` a job that has been due for hours, and that nobody can claim.
async fn with_old_job(fixture: &Fixture, taken: &Taken) -> Admin {
    let admin = admin(fixture, taken).await;
    admin.create_subscription(&to("out", "first")).await.unwrap();
    let job =
        "insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant)
        select now() - interval '3 h', now(), id, 'enqueue', 2, '' from postrider.subscription";
    fixture.sql(job).await;
    admin
}

/// Returns the sentence about unhandled jobs, and checks that the other views agree with it.
async fn unhandled(fixture: &Fixture, admin: &Admin) -> Option<String> {
    let mut concerns = admin.attention().await.unwrap().items.into_iter();
    let found = concerns.find(|one| one.kind == ConcernKind::UnhandledJobs).map(|one| one.found);

    let job = fixture.count("select min(id) from postrider.job").await;
    let waiting = format!("{:?}", admin.waiting(&[job]).await.unwrap());
    assert_eq!(waiting.contains("no running process handles out"), found.is_some(), "{waiting}");
    found
}

#[tokio::test]
async fn only_a_process_that_has_its_sink_counts_as_handling_a_subscription() {
    let fixture = Fixture::new().await;
    let admin = with_old_job(&fixture, &Taken::default()).await;
    let open =
        "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
        values (gen_random_uuid(), 'other', '0.3.0', false, now(), now() + '1 day')";
    fixture.sql(open).await;

    // Engines before 0.2.0 do not name their sinks, and neither do workers over HTTP.
    for (session, is_handled) in [
        ("sinks = '{}'", false),
        ("sinks = '{kafka}'", false),
        ("sinks = '{kafka,mqtt}'", true),
        ("sinks = null", true),
        ("version = 'pull', worker_id = id", false),
    ] {
        fixture.sql(&format!("update postrider.session set {session}")).await;
        assert_eq!(unhandled(&fixture, &admin).await.is_none(), is_handled, "{session}");
    }

    let worker = crate::maintenance::keeper(&fixture).await;
    worker.maintain().await.unwrap();
    let alerts = admin.alerts(false).await.unwrap();
    let expected = "out: jobs have been due for 3 h, but no running process has its mqtt sink open";
    assert!(alerts.iter().any(|alert| alert.found == expected), "{alerts:?}");
    worker.shutdown().await;
}

#[tokio::test]
async fn a_process_that_cannot_open_a_sink_does_not_count_until_it_can() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    let admin = with_old_job(&fixture, &taken).await;
    let settings = |json: &str| {
        format!(
            "update postrider.subscription set settings = '{json}' where name = 'out';
             update postrider.routing set version = version + 1"
        )
    };
    fixture.sql(&settings("{}")).await;

    let engine = fixture.engine().sink(obedient(&taken)).master_keys(keys()).start().await.unwrap();
    let marked = "select count(*) from postrider.session where cardinality(unopened_sinks) > 0";
    fixture.wait_count(marked, 1).await;
    // A process of a fleet has a second session in each database, which opens no sink.
    let second = "insert into postrider.session
          (id, name, host, version, runs_relay, started_at, expires_at, sinks)
        select gen_random_uuid(), name, host, version, false, now(), now() + '1 day', sinks
        from postrider.session";
    fixture.sql(second).await;
    assert!(unhandled(&fixture, &admin).await.is_some());

    fixture.sql("delete from postrider.job").await;
    fixture.sql(&settings(r#"{"place": "first"}"#)).await;
    fixture.wait_count(marked, 0).await;
    engine.shutdown().await;
}

#[tokio::test]
async fn an_app_names_the_subscriptions_of_others_that_it_delivers_for() {
    let fixture = Fixture::new().await;
    let taken = Taken::default();
    admin(&fixture, &taken).await.create_subscription(&to("audit", "first")).await.unwrap();

    let app = fixture.engine().sink(obedient(&taken)).master_keys(keys()).forward(to("own", "x"));
    let lines = logged("also delivers", async { app.declare_only().await.unwrap() }).await;
    assert!(matches!(&lines[..], [line] if line.contains("`audit`")), "{lines:?}");
}

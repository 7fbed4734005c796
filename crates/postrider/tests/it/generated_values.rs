//! A value arrives as it was sent, or is refused when it is sent: as arguments, as a payload, as a
//! step's result on the first and on a later run, as progress and as an output.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::{
    Delivery, HandlerError, Job, Kind, NewEvent, NewJob, Outcome, Payload, Subscription,
};
use postrider_testkit::by_tier;
use proptest::collection::{btree_map, vec};
use proptest::num::{f32, f64};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::fixture::Fixture;

/// The shapes that serde has, and `Value`, which takes the type of a number from its text.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
enum Sample {
    Unit,
    Double(f64),
    Optional(Option<f32>),
    Integers(i64, u64, i128),
    Text(String),
    Untyped(Value),
    #[serde(rename_all = "camelCase")]
    Named {
        first_part: Box<Self>,
        letter: char,
    },
    List(Vec<Self>),
    Map(BTreeMap<i16, Self>),
}

impl Sample {
    /// Whether any float in it is NaN or infinite.
    fn is_not_json(&self) -> bool {
        match self {
            Self::Double(number) => !number.is_finite(),
            Self::Optional(number) => number.is_some_and(|number| !number.is_finite()),
            Self::Named { first_part, .. } => first_part.is_not_json(),
            Self::List(items) => items.iter().any(Self::is_not_json),
            Self::Map(members) => members.values().any(Self::is_not_json),
            _ => false,
        }
    }
}

fn samples() -> Vec<Sample> {
    let whole_float = (0..25, any::<i8>()).prop_map(|(zeros, n)| f64::from(n) * 10_f64.powi(zeros));
    let leaf = prop_oneof![
        Just(Sample::Unit),
        f64::ANY.prop_map(Sample::Double),
        proptest::option::of(f32::ANY).prop_map(Sample::Optional),
        any::<(i64, u64, i128)>().prop_map(|(a, b, c)| Sample::Integers(a, b, c)),
        vec(any::<char>(), 0..6).prop_map(|letters| Sample::Text(letters.into_iter().collect())),
        prop_oneof![whole_float, f64::NORMAL].prop_map(|number| Sample::Untyped(number.into())),
        any::<u64>().prop_map(|number| Sample::Untyped(number.into())),
    ];
    let tree = leaf.prop_recursive(3, 12, 4, |inner| {
        prop_oneof![
            (inner.clone(), any::<char>())
                .prop_map(|(part, letter)| Sample::Named { first_part: part.into(), letter }),
            vec(inner.clone(), 0..4).prop_map(Sample::List),
            btree_map(any::<i16>(), inner, 0..4).prop_map(Sample::Map),
        ]
    });
    let mut runner = TestRunner::deterministic();
    (0..by_tier(100, 3000)).map(|_| tree.new_tree(&mut runner).unwrap().current()).collect()
}

/// Each value that arrived, with the number of its sample and where it arrived.
type Arrivals = Arc<Mutex<Vec<(usize, &'static str, Sample)>>>;

async fn pass_on(job: Job<(usize, Sample)>, arrivals: Arrivals) -> Result<Outcome, HandlerError> {
    let (number, sample) = job.arguments.clone();
    let result = job.steps().run("copy", async { Ok(sample.clone()) }).await?;
    arrivals.lock().unwrap().extend([(number, "arguments", sample), (number, "step", result)]);

    job.steps().sleep("rest", Duration::from_secs(3600)).await?;
    if serde_json::to_string(&job.arguments)?.len() < 200 {
        job.steps().report_progress(&job.arguments).await?;
    }
    Ok(Outcome::done_with(&job.arguments)?)
}

#[tokio::test(flavor = "multi_thread")]
async fn generated_values_arrive_unchanged_or_are_refused() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let arrivals = Arrivals::default();
    let engine = |fixture: &Fixture| {
        let of_jobs = Arc::clone(&arrivals);
        let of_events = Arc::clone(&arrivals);
        let receive = move |delivery: Delivery| {
            let (number, sample) = delivery.event.data().unwrap();
            of_events.lock().unwrap().push((number, "payload", sample));
            async {}
        };
        let engine = fixture.engine().subscribe(Subscription::new("s", ["a.b"]).unwrap(), receive);
        engine.handle(Kind::named("k").unwrap(), move |job| pass_on(job, Arc::clone(&of_jobs)))
    };
    engine(&fixture).declare_only().await.unwrap();

    let samples = samples();
    let mut jobs = Vec::new();
    let mut events = Vec::new();
    for value in samples.iter().enumerate() {
        let job = NewJob::new("k").unwrap().arguments(&value);
        let event = NewEvent::new("a.b", "s").unwrap().data(&value);
        let job = job.and_then(|job| job.check().map(|()| job));
        let event = event.and_then(|event| event.check().map(|()| event));

        let has_nul = serde_json::to_string(&value).unwrap().contains("\\u0000");
        let is_refused = value.1.is_not_json() || has_nul;
        assert_eq!([job.is_err(), event.is_err()], [is_refused; 2], "{value:?}");
        jobs.extend(job);
        events.extend(event);
    }
    assert!((samples.len() / 2..samples.len()).contains(&jobs.len()), "{} accepted", jobs.len());

    fixture.recorder.enqueue_many(&mut fixture.client, &jobs).await.unwrap();
    fixture.recorder.record_many(&mut fixture.client, &events).await.unwrap();
    engine(&fixture).run_due().await.unwrap();
    fixture.sql("select postrider.advance_time('1 hour')").await;
    engine(&fixture).run_due().await.unwrap();

    let mut arrivals = arrivals.lock().unwrap().clone();
    assert_eq!(arrivals.len(), 5 * jobs.len());
    for (place, count) in [("output", jobs.len()), ("progress", jobs.len() / 4)] {
        let stored = format!(
            "select s.{place}::text from postrider.job_history h, postrider.job_status(h.id) s
             where s.{place} is not null"
        );
        let stored = fixture.texts(&stored).await;
        assert!(stored.len() >= count, "{} with {place}", stored.len());
        for text in stored {
            let (number, sample) = serde_json::from_str(&text).unwrap();
            arrivals.push((number, place, sample));
        }
    }
    for (number, place, arrived) in arrivals {
        assert_eq!(arrived, samples[number], "as {place}");
    }
}

#[tokio::test]
async fn a_float_that_json_lacks_is_refused_in_a_handler_too() {
    let refusal = Payload::json(&[f64::NEG_INFINITY]).unwrap_err().to_string();
    assert!(refusal.ends_with("JSON has no -inf; use an Option or a string"), "{refusal}");

    let fixture = Fixture::new().await;
    let engine = || {
        fixture.engine().handle(Kind::named("k").unwrap(), async |job: Job<Value>| {
            let refused = [
                Outcome::done_with(&f64::NAN).is_err(),
                job.steps().report_progress(&f64::NAN).await.is_err(),
                job.steps().run("s", async { Ok(Some(f64::NAN)) }).await.is_err(),
            ];
            Outcome::done_with(&refused).unwrap()
        })
    };
    engine().declare_only().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;
    engine().run_due().await.unwrap();
    let output = fixture.texts("select output::text from postrider.job_history").await;
    assert_eq!(output, ["[true, true, true]"]);
}

//! The compiler refuses wrong uses of the typed Rust library, with a message that says what to do.

use std::path::Path;

use crate::compiler;
use crate::program::end;

/// Each case is the body of `case`.
const PROGRAM: &str = r#"
use std::time::Duration;

use postrider::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "quote", output = u32)]
struct Quote;

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
struct Paid {
    amount: i64,
}

#[derive(Serialize, Deserialize)]
struct Plain;

struct Single;

async fn case(
    engine: EngineBuilder,
    steps: Workflow,
    follower: Follower,
    mut tx: JobTransaction,
) -> Result<(), Box<dyn std::error::Error>> {
    CASE;
    Ok(())
}
"#;

/// Shows that the cases below fail for their own reasons.
const RIGHT: &str = r#"
    engine.job(async |_: Job<Quote>| 7).subscription("s", async |_: Delivery<Paid>, _: u8| {});
    let price: u32 = steps.call("a", Quote).await??;
    let price: u32 = follower.output(&Quote.enqueue(&mut tx).await?, Duration::ZERO).await?;
    let paid = steps.wait("b", Wait::of::<Paid>("s", Duration::ZERO)).await?;
    let amount: Option<i64> = paid.map(|paid| paid.data.amount)"#;

/// A wrong use, and words of the first error.
const WRONG: [(&str, &str); 17] = [
    (
        r#"engine.job(async |_: Job<Quote>| "seven")"#,
        "this handler returns `&str`, but its output must be `u32`",
    ),
    (
        "engine.job(async |_: Job<Quote>| Ok::<_, std::io::Error>(()))",
        "but its output must be `u32`",
    ),
    ("engine.job(async |_: Job<Plain>| {})", "`Plain` is not the type of a job"),
    ("engine.job(async |_: Delivery<Paid>| {})", "whose first parameter is a `postrider::Job<_>`"),
    ("engine.job(async || {})", "is not a handler of `postrider::Job<_>`"),
    (
        "engine.job(async |_: Job<Quote>, _: Single| 7)",
        "annotating `Single` with `#[derive(Clone)]`",
    ),
    (
        "engine.job_with(|kind: Kind<Quote>| kind, async |_: Job<Plain>| 7)",
        "is not a handler of `postrider::Job<Quote>`",
    ),
    (
        r#"engine.subscription("s", async |_: Delivery<Plain>| {})"#,
        "`Plain` is not the payload of an event type",
    ),
    (r#"engine.subscription("s", async |_: Delivery<Paid>| 7u8)"#, "its output must be `()`"),
    (
        r#"engine.subscription_to(Subscription::new("s", ["a"])?, async |_: Delivery<Paid>| {})"#,
        "takes a `Delivery` or a `Batch`",
    ),
    (r#"let _: String = steps.call("a", Quote).await??"#, "expected `String`, found `u32`"),
    (r#"steps.call("a", Plain).await"#, "`Plain` is not a job"),
    (
        "let _: String = follower.output(&Quote.enqueue(&mut tx).await?, Duration::ZERO).await?",
        "expected `String`, found `u32`",
    ),
    (r#"Wait::of::<Quote>("s", Duration::ZERO)"#, "`Quote` is not the payload of an event type"),
    ("#[derive(Serialize, TypedJob)] struct Nameless", "name the job's kind, as in"),
    (
        r#"#[derive(Serialize, TypedJob)] #[job(kind = "k", queue = "q")] struct Queued"#,
        "give other options to `job_with`",
    ),
    ("#[derive(Serialize, TypedEvent)] struct Nameless", "name the event's type, as in"),
];

/// Returns the compiler's first error, if there is one.
async fn first_error(case: &str) -> Option<String> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("wrong-uses");
    let file = directory.join("case.rs");
    std::fs::create_dir_all(&directory).unwrap();
    std::fs::write(&file, PROGRAM.replace("CASE", case)).unwrap();

    let mut rustc = compiler::rustc(|name| ["postrider", "serde"].contains(&name));
    rustc.args(["--crate-type=lib", "--emit=metadata", "--cap-lints=allow", "--out-dir"]);
    rustc.arg(directory).arg(file);
    let compiled = end(rustc).await;
    (compiled.code != 0).then(|| compiled.err.split("\nerror").next().unwrap().to_owned())
}

#[tokio::test]
#[ignore = "full tier: runs the compiler"]
async fn wrong_uses_do_not_compile_and_the_first_error_says_why() {
    assert_eq!(first_error(RIGHT).await, None);

    let mut unclear = Vec::new();
    for (case, words) in WRONG {
        let error = first_error(case).await.unwrap_or("it compiles".to_owned());
        if !error.contains(words) {
            unclear.push(format!("{case}\n{error}"));
        }
    }
    assert!(unclear.is_empty(), "{}", unclear.join("\n\n"));
}

//! The handlers of the load `steps`. The driver declares them, and defines what each step writes.

use std::sync::Arc;
use std::time::Duration;

use postrider::admin::Admin;
use postrider::{Database, Delivery, EngineBuilder, HandlerError, Job, Outcome, Steps, Wait};
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::{Failure, PAUSE, WAIT_LIMIT, attempt, declaration, kind};

/// Begins a step's transaction. It overrides the database's hostile defaults, and keeps a frozen
/// worker from locking its job for long.
const BEGIN: &str = "begin isolation level read committed read write;
    set local statement_timeout = 0; set local lock_timeout = 0;
    set local idle_in_transaction_session_timeout = '10s'";
const EFFECT: &str = "select torture.do_step($1, $2, $3::jsonb)";
/// The time after which a step gives up on a silent connection.
const STEP_LIMIT: Duration = Duration::from_secs(20);
/// The number of jobs that run at once, each with a connection.
const CONCURRENCY: usize = 4;

/// The application's own connections.
struct Application {
    database: Database,
    idle: Mutex<Vec<Client>>,
}

/// Adds the handlers of processes and of their groups' members.
pub(super) async fn handle(
    builder: EngineBuilder,
    admin: &Admin,
    database: Database,
) -> Result<EngineBuilder, Failure> {
    let jobs = Arc::new(Application { database, idle: Mutex::default() });
    let deliveries = Arc::clone(&jobs);
    let members = Arc::clone(&jobs);
    Ok(builder
        .queue("steps", CONCURRENCY)
        .handle(kind(declaration(admin, "process").await?)?, move |job: Job<i64>| {
            let application = Arc::clone(&jobs);
            async move { Box::pin(application.process(job.steps(), job.arguments)).await }
        })
        .subscribe(declaration(admin, "process-delivery").await?, move |delivery: Delivery| {
            Arc::clone(&deliveries).deliver(delivery)
        })
        .handle(kind(declaration(admin, "member").await?)?, move |job| {
            Arc::clone(&members).member(job)
        }))
}

impl Application {
    async fn deliver(self: Arc<Self>, delivery: Delivery) -> Result<(), HandlerError> {
        let id = delivery.event.data()?;
        Box::pin(self.process(delivery.steps(), id)).await
    }

    async fn process(&self, steps: &Steps, id: i64) -> Result<(), HandlerError> {
        let wait = |event_type: &str, limit| Wait::new(event_type, format!("process:{id}"), limit);

        self.step(steps, id, "reserve", Value::Null).await?;
        steps.sleep("sleep", PAUSE).await?;
        self.step(steps, id, "charge", Value::Null).await?;

        let signal = steps.wait("signal", wait("process.signalled", WAIT_LIMIT)).await?;
        if id % 4 == 0 && steps.wait("timeout", wait("process.signalled", PAUSE)).await?.is_some() {
            return Err(HandlerError::permanent(
                "a second wait got an event, but there is only one",
            ));
        }

        self.step(steps, id, "split", json!(signal.map(|event| event.id))).await?;
        let joined = steps.wait("join", wait("process.joined", WAIT_LIMIT)).await?;
        let counts = joined.map(|event| event.data::<Value>()).transpose()?;
        self.step(steps, id, "finish", counts.unwrap_or_default()).await?;
        ask_driver("end").await
    }

    async fn member(self: Arc<Self>, job: Job<(i64, String)>) -> Result<(), HandlerError> {
        let (id, name) = &job.arguments;
        self.step(job.steps(), *id, name, Value::Null).await?;
        ask_driver("end").await?;
        if name == "failing" { Err("failed on purpose".into()) } else { Ok(()) }
    }

    /// Runs a step in a transaction. A failure closes the connection, which rolls it back.
    async fn step(
        &self,
        steps: &Steps,
        id: i64,
        name: &str,
        input: Value,
    ) -> Result<(), HandlerError> {
        let transaction = async {
            let idle = self.idle.lock().await.pop().filter(|client| !client.is_closed());
            let mut client = match idle {
                Some(client) => client,
                None => self.database.connect().await?,
            };

            client.batch_execute(BEGIN).await?;
            let step = name.to_owned();
            let input = input.to_string();
            steps
                .run_in(name, &mut client, |client| Box::pin(write(client, id, step, input)))
                .await?;

            client.batch_execute("commit").await?;
            self.idle.lock().await.push(client);
            Ok::<(), HandlerError>(())
        };
        tokio::time::timeout(STEP_LIMIT, Box::pin(transaction)).await?
    }
}

async fn write(client: &Client, id: i64, step: String, input: String) -> Result<(), HandlerError> {
    client
        .execute_typed(EFFECT, &[(&id, Type::INT8), (&step, Type::TEXT), (&input, Type::TEXT)])
        .await?;
    ask_driver(&step).await
}

/// Lets the driver delay the handler, make it fail, or begin a fault.
async fn ask_driver(step: &str) -> Result<(), HandlerError> {
    match attempt(json!({ "step": step })).await {
        Outcome::Done(_) => Ok(()),
        _ => Err("failed on purpose".into()),
    }
}

//! The handler of the load `programs`, which interprets the program in its job's arguments.

use std::pin::{Pin, pin};

use postrider::{HandlerError, Job, NewJob, Outcome, StepFailed, StepOptions, Steps, Wait};
use postrider_torture::{Part, next_number};
use serde::{Deserialize, Serialize};
use serde_json::json;
use serde_json::value::RawValue;
use tokio::sync::Notify;

use super::{PAUSE, WAIT_LIMIT, attempt, report};

/// The error that a program catches.
const DECLINED: &str = "declined on purpose";

type Number = Result<u32, HandlerError>;

/// The output of a job: its number, and the value from its arguments.
type Output = (u32, Box<RawValue>);

/// The arguments of a job. Only a child has a `name` and an `input`.
#[derive(Serialize, Deserialize)]
pub(super) struct Arguments<P = Part> {
    number: u64,
    program: P,
    value: Box<RawValue>,
    name: Option<String>,
    input: Option<u32>,
}

/// One run of a program.
struct Run<'a> {
    program: u64,
    kind: &'a str,
    value: &'a RawValue,
    steps: &'a Steps,
}

pub(super) async fn interpret(job: Job<Arguments>) -> Result<Outcome, HandlerError> {
    let Arguments { number, program, value, name, input } = &job.arguments;
    let run = Run { program: *number, kind: &job.kind, value, steps: job.steps() };
    run.got("arguments", value)?;

    let name = name.as_deref().unwrap_or("p");
    let result = run.perform(program, name.into(), input.unwrap_or(1)).await?;
    job.steps().report_progress(&[value]).await?;
    Ok(Outcome::done_with(&(result, value))?)
}

impl Run<'_> {
    fn perform<'a>(
        &'a self,
        part: &'a Part,
        name: String,
        number: u32,
    ) -> Pin<Box<dyn Future<Output = Number> + Send + 'a>> {
        Box::pin(async move {
            let [a, b, c] = ['a', 'b', 'c'].map(|letter| format!("{name}{letter}"));
            match part {
                Part::Step { value } => self.step(&name, number, value, None).await,
                Part::Sleep => self.steps.sleep(&name, PAUSE).await.map(|()| number),
                Part::Wait { .. } => self.wait(&name, self.awaited(&name)).await.map(|()| number),
                Part::Either { .. } => self.wait(&name, self.either(&name)).await.map(|()| number),
                Part::Until { value } => Box::pin(self.until(&name, value)).await.map(|()| number),
                Part::Failure => Ok(self.fail(&name).await??),
                Part::Race { value } => Box::pin(self.race(&name, number, value)).await,
                Part::Sequence { first, second } => {
                    self.perform(second, b, self.perform(first, a, number).await?).await
                }
                Part::Loop { first } => {
                    self.perform(first, c, self.perform(first, a, number).await?).await
                }
                Part::Branch { first, .. } if number % 2 == 1 => {
                    self.perform(first, a, number).await
                }
                Part::Branch { second, .. } => self.perform(second, b, number).await,
                Part::Together { first, second } => {
                    let one = self.perform(first, a, number);
                    let (one, other) = tokio::try_join!(one, self.perform(second, b, number))?;
                    Ok(one + 2 * other)
                }
                Part::Catch { first, second } => {
                    let number = self.perform(first, a, number).await?;
                    match self.steps.run(&name, async { Number::Err(DECLINED.into()) }).await {
                        Err(error) if error.to_string() == DECLINED => {}
                        other => return other,
                    }
                    self.perform(second, b, number).await
                }
                Part::Compensate { first, second } => {
                    let number = self.perform(first, a, number).await?;
                    match self.fail(&name).await? {
                        Err(failure) if failure.attempts == 2 => {
                            self.perform(second, b, number).await
                        }
                        other => Ok(other?),
                    }
                }
                Part::Call { first } => {
                    let child = self.child(first, a, number)?;
                    self.number_of(&self.steps.call(&name, child).await??)
                }
                Part::Map { first, second } => {
                    let parts = [(&**first, a), (&**second, b), (&Part::Failure, c)];
                    Box::pin(self.map(&name, parts, number)).await
                }
                Part::Finally { first, second } => {
                    let result = self.perform(first, a, number).await;
                    self.perform(second, b, number).await.and(result)
                }
            }
        })
    }

    async fn race(&self, name: &str, number: u32, value: &str) -> Number {
        let loser = format!("{name} loser");
        let decided = Notify::new();
        let mut loser = pin!(self.step(&loser, number, value, Some(&decided)));
        let won = tokio::select! {
            biased;
            lost = &mut loser => return lost,
            won = self.step(name, number, value, None) => won?,
        };

        decided.notify_one();
        loser.await.map(|_| won)
    }

    /// Runs a step, whose work lasts until the driver has answered and `end` is notified.
    async fn step(&self, name: &str, number: u32, value: &str, end: Option<&Notify>) -> Number {
        let work = async {
            attempt(json!({ "program": self.program, "step": name, "input": number })).await;
            if let Some(end) = end {
                end.notified().await;
            }
            Ok((next_number(name, number), RawValue::from_string(value.to_owned())?))
        };

        let result = Box::pin(self.steps.run(name, work)).await?;
        self.got(name, &result).map(|()| result.0)
    }

    async fn fail(&self, name: &str) -> Result<Result<u32, StepFailed>, HandlerError> {
        let options = StepOptions::new().max_attempts(2);
        Box::pin(self.steps.run_with(name, options, async { Err(DECLINED.into()) })).await
    }

    fn child(&self, part: &Part, name: String, input: u32) -> Result<NewJob, HandlerError> {
        let arguments = Arguments {
            number: self.program,
            program: part,
            value: self.value.to_owned(),
            name: Some(name),
            input: Some(input),
        };
        Ok(NewJob::new(self.kind)?.arguments(&arguments)?)
    }

    /// Returns the number in a child's output, and tells the driver the value beside it.
    fn number_of(&self, (number, value): &Output) -> Number {
        self.got("arguments", value).map(|()| *number)
    }

    async fn map(&self, name: &str, parts: [(&Part, String); 3], number: u32) -> Number {
        let mut jobs = Vec::new();
        for (part, name) in parts {
            jobs.push(self.child(part, name, number)?);
        }
        let mut children = self.steps.map(name, jobs).await?;

        let mut sum = 0;
        let mut position = 1;
        while let Some(result) = children.next().await? {
            sum += position * result.map_or(Ok(1), |output| self.number_of(&output))?;
            position += 1;
        }
        Ok(sum)
    }

    fn subject(&self, name: &str) -> String {
        format!("program:{}:{name}", self.program)
    }

    fn awaited(&self, name: &str) -> Wait {
        Wait::new("program.awaited", self.subject(name), WAIT_LIMIT)
    }

    fn either(&self, name: &str) -> Wait {
        Wait::any_of(["program.decoy", "*.awaited"], self.subject(name), WAIT_LIMIT)
            .filter(r#"$.type != "program.decoy""#)
    }

    async fn until(&self, name: &str, value: &str) -> Result<(), HandlerError> {
        let check = async {
            match attempt(json!({ "program": self.program, "check": self.subject(name) })).await {
                Outcome::Done(_) => Ok(Some([RawValue::from_string(value.to_owned())?])),
                Outcome::Snooze(_) => Ok(None),
                _ => Err("the driver could not check".into()),
            }
        };
        self.got(name, &self.steps.wait_until(name, self.awaited(name), check).await?)
    }

    async fn wait(&self, name: &str, wait: Wait) -> Result<(), HandlerError> {
        let event = self.steps.wait(name, wait).await?;
        self.got(name, &event.map(|event| event.data::<Box<RawValue>>()).transpose()?)
    }

    /// Tells the driver which value the handler was given.
    fn got(&self, name: &str, value: &impl Serialize) -> Result<(), HandlerError> {
        let value = serde_json::to_string(value)?;
        report(json!({ "program": self.program, "got": name, "value": value }));
        Ok(())
    }
}

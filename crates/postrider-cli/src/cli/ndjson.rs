//! Imports events or jobs from NDJSON or another stream of JSON objects: a batch is a transaction.
//!
//! How it fails: a bad line is named by its number, nothing of its batch is written, and the
//! failure says up to which line everything is. Invariants: lines are written in order; no line is
//! skipped, except empty ones; memory is bounded by one batch.

use std::fmt;
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use postrider::input::{JsonRecord, JsonRecords};
use postrider::{Error, ErrorKind, Recorder, Transaction};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::context::Context;
use super::fail::{FAILED, Failure};
use super::signals::Signals;

/// A batch is written early when its lines take this much, so that memory stays bounded.
const BATCH_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How much of the input is read at once.
const CHUNK_BYTES: usize = 64 * 1024;

type Input = Box<dyn AsyncRead + Unpin + Send>;
/// Makes an item of one JSON object.
type Parse<I> = fn(&JsonRecord<'_>) -> Result<I, Failure>;

/// What a line stands for.
pub(super) trait Item: Sized {
    /// What one is called, as the database calls it: `event`.
    const NAME: &'static str;
    /// What becomes of it: `recorded`.
    const DONE: &'static str;

    /// Writes a batch, all or none. Returns how many there are more.
    async fn write<T: Transaction>(
        recorder: &Recorder,
        to: &mut T,
        batch: &[Self],
    ) -> Result<usize, Error>;
}

/// How far it got.
#[derive(Debug, Default)]
struct Progress {
    /// What is written.
    done: usize,
    /// Transactions.
    batches: u64,
    /// Every line up to this one is written, 0 for none.
    through_line: usize,
    /// How many objects of the input are written, including those that added nothing.
    objects: usize,
    /// Whether the lines after `through_line` are valid input by themselves.
    resumes_by_line: bool,
    /// Why it ended early.
    error: Option<String>,
}

/// Lines that are read and not yet written.
#[derive(Debug)]
struct Batch<I> {
    items: Vec<I>,
    places: Vec<Place>,
    bytes: usize,
}

impl<I> Batch<I> {
    fn new() -> Self {
        Self { items: Vec::new(), places: Vec::new(), bytes: 0 }
    }
}

/// Where an object starts in the input.
#[derive(Debug, Clone, Copy)]
struct Place {
    line: usize,
    /// Its number in an array.
    item: Option<usize>,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        self.item.map_or(Ok(()), |item| write!(f, ", item {item}"))
    }
}

/// What writes, and how far it is.
struct Import<'a> {
    client: tokio_postgres::Client,
    recorder: Recorder,
    progress: Progress,
    bar: &'a ProgressBar,
}

/// Writes what the lines of a file, or `-` for standard input, stand for.
pub(super) async fn run<I: Item>(
    source: &str,
    parse: Parse<I>,
    batch_max: usize,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let (input, size) = open(source).await?;
    let client = context.database()?.connect().await?;
    let bar = bar(size);
    let recorder = Recorder::new(&context.schema);
    let mut import = Import { client, recorder, progress: Progress::default(), bar: &bar };
    let ended = import.all(input, parse, batch_max).await;
    bar.finish_and_clear();
    let mut progress = import.progress;
    let Err(failure) = ended else {
        context.output.print(&progress.json::<I>(), |_| progress.told::<I>())?;
        return Ok(ExitCode::SUCCESS);
    };
    progress.error = Some(failure.message().to_owned());
    if context.output.json {
        context.output.print(&progress.json::<I>(), |_| String::new())?;
    }
    Err(failure.hint(progress.where_to_go_on::<I>()))
}

impl Progress {
    fn json<I: Item>(&self) -> serde_json::Value {
        let Self { done, batches, through_line, error, .. } = self;
        serde_json::json!({
            (I::DONE): done, "batches": batches, "through_line": through_line, "error": error,
        })
    }

    fn told<I: Item>(&self) -> String {
        let (done, name, Self { done: count, batches, .. }) = (I::DONE, I::NAME, self);
        let transactions = if *batches == 1 { "transaction" } else { "transactions" };
        format!("{done} {count} {name}s in {batches} {transactions}")
    }

    fn where_to_go_on<I: Item>(&self) -> String {
        let (done, name, Self { done: count, through_line, .. }) = (I::DONE, I::NAME, self);
        let objects = self.objects;
        if objects == 0 {
            return format!("nothing is {done}");
        }
        if !self.resumes_by_line {
            return format!(
                "the first {objects} {name}s are {done}, nothing after; skip them with: \
                 jq -cs 'flatten | .[{objects}:][]'"
            );
        }
        format!(
            "lines 1 to {through_line} are {done} ({count} {name}s), nothing after; go on from \
             line {}",
            through_line + 1
        )
    }
}

/// Opens the file or standard input; gives its size when that is known.
async fn open(source: &str) -> Result<(Input, Option<u64>), Failure> {
    if source == "-" {
        if std::io::stdin().is_terminal() {
            eprintln!("reading NDJSON from the terminal; end with Ctrl-D");
        }
        return Ok((Box::new(tokio::io::stdin()), None));
    }
    let unreadable =
        |error: std::io::Error| Failure::usage(format!("{source} cannot be read: {error}"));
    let file = tokio::fs::File::open(source).await.map_err(unreadable)?;
    let size = file.metadata().await.map_err(unreadable)?.len();
    Ok((Box::new(file), Some(size).filter(|size| *size > 0)))
}

/// A bar over the bytes of a file, or a count for what has no known size. Hidden unless standard
/// error is a terminal.
fn bar(size: Option<u64>) -> ProgressBar {
    let (bar, template) = match size {
        Some(size) => (
            ProgressBar::new(size),
            "{bar:32} {percent:>3} %  {bytes} of {total_bytes}  {msg}  {eta} left",
        ),
        None => (ProgressBar::new_spinner(), "{spinner} {bytes}  {msg}  {elapsed}"),
    };
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
    bar.enable_steady_tick(Duration::from_millis(200));
    bar
}

impl Import<'_> {
    /// Reads and writes to the end, the first bad line, or the first signal.
    async fn all<I: Item>(
        &mut self,
        mut input: Input,
        parse: Parse<I>,
        batch_max: usize,
    ) -> Result<(), Failure> {
        let stop = Signals::new().first();
        tokio::pin!(stop);
        let (mut records, mut batch) = (JsonRecords::default(), Batch::new());
        let (mut chunk, mut is_at_end) = (vec![0; CHUNK_BYTES], false);
        loop {
            let next = tokio::select! {
                biased;
                () = &mut stop => return Err(stopped()),
                () = std::future::ready(()) => records.next_record(),
            };
            match next {
                Ok(Some(record)) => {
                    let place = Place { line: record.line, item: record.item };
                    let ends_line = record.ends_line && record.item.is_none();
                    batch.items.push(parse(&record).map_err(|failure| at(place, failure))?);
                    batch.places.push(place);
                    batch.bytes += record.text.len();
                    if batch.items.len() >= batch_max || batch.bytes >= BATCH_BYTES_MAX {
                        self.flush(&mut batch, records.lines_done()).await?;
                        self.progress.resumes_by_line = ends_line;
                    }
                }
                Ok(None) if is_at_end => return self.flush(&mut batch, records.lines_done()).await,
                Ok(None) => {
                    let read = tokio::select! {
                        () = &mut stop => return Err(stopped()),
                        read = input.read(&mut chunk) => read,
                    };
                    let length =
                        read.map_err(|e| unreadable(&records, format!("cannot be read: {e}")))?;
                    records.push(&chunk[..length]);
                    is_at_end = length == 0;
                    self.bar.inc(u64::try_from(length).unwrap_or(0));
                }
                Err(error) => return Err(unreadable(&records, error)),
            }
        }
    }

    /// Writes the batch as one transaction.
    async fn flush<I: Item>(&mut self, batch: &mut Batch<I>, line: usize) -> Result<(), Failure> {
        if !batch.items.is_empty() {
            match I::write(&self.recorder, &mut self.client, &batch.items).await {
                Ok(more) => self.progress.done += more,
                Err(error) => return Err(self.blame_line(batch, error).await),
            }
            self.progress.batches += 1;
            self.bar.set_message(format!("{} {}s", self.progress.done, I::NAME));
        }
        self.progress.through_line = line;
        self.progress.objects += batch.items.len();
        *batch = Batch::new();
        Ok(())
    }

    /// Names the line that a batch failed for.
    async fn blame_line<I: Item>(&mut self, batch: &Batch<I>, error: Error) -> Failure {
        let kind = error.kind();
        let is_about_id = error.field() == Some("id");
        let (place, mut failure) = apart::<I>(error);
        if is_about_id {
            failure = failure.hint("--new-ids ignores the ids in the input");
        }
        if let Some(place) = place.and_then(|place| batch.places.get(place - 1)) {
            return at(*place, failure);
        }
        // JSON that PostgreSQL cannot hold fails for the batch as a whole: try each alone.
        if kind == ErrorKind::Invalid {
            for (item, place) in batch.items.iter().zip(&batch.places) {
                match self.try_alone(item).await {
                    Err(error) if error.kind() == ErrorKind::Invalid => {
                        return at(*place, apart::<I>(error).1);
                    }
                    Err(error) => return Failure::from(error).code(FAILED),
                    Ok(()) => {}
                }
            }
        }
        failure.code(FAILED)
    }

    /// Writes one and takes it back.
    async fn try_alone<I: Item>(&mut self, item: &I) -> Result<(), Error> {
        let mut transaction = self.client.transaction().await?;
        I::write(&self.recorder, &mut transaction, std::slice::from_ref(item)).await?;
        transaction.rollback().await?;
        Ok(())
    }
}

fn stopped() -> Failure {
    Failure::operation("stopped by a signal")
}

fn unreadable(records: &JsonRecords, error: impl fmt::Display) -> Failure {
    at(Place { line: records.line(), item: None }, Failure::operation(error))
}

fn at(place: Place, failure: Failure) -> Failure {
    // The position of an error repeats the line, unless the object has several.
    let message = failure.message().replace(&format!("(line {}, column ", place.line), "(column ");
    failure.message_is(format!("{place}: {message}")).code(FAILED)
}

/// The place in the batch that an error names, if it does, and the failure without it.
fn apart<I: Item>(error: Error) -> (Option<usize>, Failure) {
    match place_in_batch(I::NAME, &error.to_string()) {
        Some((place, words)) => (Some(place), Failure::from(error).message_is(words)),
        None => (None, error.into()),
    }
}

/// Takes `event 7 of the batch: words` apart.
fn place_in_batch(name: &str, message: &str) -> Option<(usize, String)> {
    let message = message.strip_prefix(name)?.strip_prefix(' ')?;
    let (place, words) = message.split_once(" of the batch: ")?;
    let place = place.parse().ok().filter(|place| *place > 0)?;
    Some((place, words.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_place_in_a_batch_is_read_from_the_message() {
        let found = place_in_batch("event", "event 7 of the batch: type: x is not declared");
        assert_eq!(found, Some((7, "type: x is not declared".to_owned())));
        assert_eq!(place_in_batch("event", "event 0 of the batch: x"), None);
        assert_eq!(place_in_batch("job", "event 7 of the batch: x"), None);
    }
}

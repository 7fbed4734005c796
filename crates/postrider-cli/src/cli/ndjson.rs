//! Imports events or jobs from NDJSON or another stream of JSON objects, one transaction per chunk.
//!
//! Lines are written in order, only empty lines are skipped, and memory is bounded by one chunk. An
//! invalid line fails its whole chunk; the error gives its number and the last line committed.

use std::fmt;
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use postrider::input::{JsonRecord, JsonRecords};
use postrider::{Error, ErrorKind, Recorder, Transaction};
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::context::Context;
use super::failure::{FAILED, Failure};
use super::output::counted;
use super::signals::Signals;

/// A chunk is written early when it reaches this size, so that memory stays bounded.
const CHUNK_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How much of the input is read at once.
const READ_BYTES: usize = 64 * 1024;

type Input = Box<dyn AsyncRead + Unpin + Send>;
/// Parses one JSON object into an item.
type Parse<I> = fn(&JsonRecord<'_>) -> Result<I, Failure>;

/// An event or job that can be imported.
pub(super) trait Item: Sized {
    /// The noun used in database errors and messages, such as `event`.
    const NAME: &'static str;
    /// The past participle used in the output, such as `recorded`.
    const DONE: &'static str;

    /// Writes a chunk atomically and returns the number of items added.
    async fn write<T: Transaction>(
        recorder: &Recorder,
        to: &mut T,
        chunk: &[Self],
    ) -> Result<usize, Error>;
}

/// The progress of an import.
#[derive(Debug, Default)]
struct Progress {
    /// The number of items added.
    done: usize,
    /// The number of committed transactions.
    transactions: u64,
    /// The last committed line, or 0 if there is none.
    through_line: usize,
    /// The number of input objects committed, including duplicates that added nothing.
    objects: usize,
    /// Whether the lines after `through_line` are valid input by themselves.
    resumes_by_line: bool,
    /// The error that ended the import early.
    error: Option<String>,
}

/// Items that have been read but not yet written.
#[derive(Debug)]
struct Chunk<I> {
    items: Vec<I>,
    positions: Vec<Position>,
    bytes: usize,
}

impl<I> Chunk<I> {
    fn new() -> Self {
        Self { items: Vec::new(), positions: Vec::new(), bytes: 0 }
    }
}

/// Where an object starts in the input.
#[derive(Debug, Clone, Copy)]
pub(super) struct Position {
    pub(super) line: usize,
    /// The item number, if the input is an array.
    item: Option<usize>,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        self.item.map_or(Ok(()), |item| write!(f, ", item {item}"))
    }
}

/// A running import.
struct Import<'a> {
    client: tokio_postgres::Client,
    recorder: Recorder,
    progress: Progress,
    bar: &'a ProgressBar,
}

/// Imports the file `source`, or standard input if it is `-`.
pub(super) async fn run<I: Item>(
    source: &str,
    parse: Parse<I>,
    chunk_max: usize,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let (input, size) = open(source).await?;
    let client = context.database()?.connect().await?;
    let bar = bar(size);
    let recorder = Recorder::new(&context.schema);
    let mut import = Import { client, recorder, progress: Progress::default(), bar: &bar };

    let ended = import.run(input, parse, chunk_max).await;
    bar.finish_and_clear();

    let mut progress = import.progress;
    let Err(failure) = ended else {
        context.output.print(&progress.json::<I>(), |_| progress.summary::<I>())?;
        return Ok(ExitCode::SUCCESS);
    };

    progress.error = Some(failure.message().to_owned());
    if context.output.json {
        context.output.print(&progress.json::<I>(), |_| String::new())?;
    }
    Err(failure.hint(progress.resume_hint::<I>()))
}

impl Progress {
    fn json<I: Item>(&self) -> serde_json::Value {
        let Self { done, transactions, through_line, error, .. } = self;
        serde_json::json!({
            (I::DONE): done, "batches": transactions, "through_line": through_line, "error": error,
        })
    }

    fn summary<I: Item>(&self) -> String {
        let done = I::DONE;
        let name = I::NAME;
        let Self { done: count, transactions, .. } = self;
        format!("{done} {} in {}", counted(count, name), counted(transactions, "transaction"))
    }

    fn resume_hint<I: Item>(&self) -> String {
        let done = I::DONE;
        let name = I::NAME;
        let Self { done: count, through_line, .. } = self;
        let objects = self.objects;

        if objects == 0 {
            return format!("nothing was {done}");
        }
        if !self.resumes_by_line {
            return format!(
                "only the first {objects} {name}s were {done}; skip them with: \
                 jq -cs 'flatten | .[{objects}:][]'"
            );
        }

        format!(
            "only lines 1 to {through_line} were {done} ({count} {name}s); resume from \
             line {}",
            through_line + 1
        )
    }
}

/// Parses the whole file `source`, or standard input if it is `-`, of up to `count_max` objects.
pub(super) async fn read_all<I>(
    source: &str,
    parse: Parse<I>,
    count_max: usize,
) -> Result<Vec<(Position, I)>, Failure> {
    let (mut input, _) = open(source).await?;
    let mut records = JsonRecords::default();
    let mut buffer = vec![0; READ_BYTES];
    let mut is_at_end = false;

    let mut items = Vec::new();
    let mut bytes = 0;
    loop {
        match records.next_record() {
            Ok(Some(record)) => {
                let position = Position { line: record.line, item: record.item };
                bytes += record.text.len();
                if items.len() == count_max || bytes > CHUNK_BYTES_MAX {
                    let mib = CHUNK_BYTES_MAX >> 20;
                    let problem = format!("the input is over {count_max} objects or {mib} MiB");
                    return Err(at(position, Failure::operation(problem).hint("split it")));
                }
                items.push((position, parse(&record).map_err(|failure| at(position, failure))?));
            }
            Ok(None) if is_at_end => return Ok(items),
            Ok(None) => {
                let read = input.read(&mut buffer).await;
                let length =
                    read.map_err(|e| unreadable(&records, format!("cannot be read: {e}")))?;
                records.push(&buffer[..length]);
                is_at_end = length == 0;
            }
            Err(error) => return Err(unreadable(&records, error)),
        }
    }
}

/// Opens the file or standard input, and returns its size if known.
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

/// Creates a progress bar over the file's bytes, or a spinner if the size is unknown. It is hidden
/// unless standard error is a terminal.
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
    /// Imports until the end of the input, the first invalid line or the first signal.
    async fn run<I: Item>(
        &mut self,
        mut input: Input,
        parse: Parse<I>,
        chunk_max: usize,
    ) -> Result<(), Failure> {
        let stop = Signals::new().first();
        tokio::pin!(stop);

        let mut records = JsonRecords::default();
        let mut chunk = Chunk::new();
        let mut buffer = vec![0; READ_BYTES];
        let mut is_at_end = false;

        loop {
            let next = tokio::select! {
                biased;
                () = &mut stop => return Err(stopped()),
                () = std::future::ready(()) => records.next_record(),
            };
            match next {
                Ok(Some(record)) => {
                    let position = Position { line: record.line, item: record.item };
                    let ends_line = record.ends_line && record.item.is_none();
                    chunk.items.push(parse(&record).map_err(|failure| at(position, failure))?);
                    chunk.positions.push(position);
                    chunk.bytes += record.text.len();

                    if chunk.items.len() >= chunk_max || chunk.bytes >= CHUNK_BYTES_MAX {
                        self.flush(&mut chunk, records.lines_done()).await?;
                        self.progress.resumes_by_line = ends_line;
                    }
                }
                Ok(None) if is_at_end => return self.flush(&mut chunk, records.lines_done()).await,
                Ok(None) => {
                    let read = tokio::select! {
                        () = &mut stop => return Err(stopped()),
                        read = input.read(&mut buffer) => read,
                    };
                    let length =
                        read.map_err(|e| unreadable(&records, format!("cannot be read: {e}")))?;
                    records.push(&buffer[..length]);
                    is_at_end = length == 0;
                    self.bar.inc(u64::try_from(length).unwrap_or(0));
                }
                Err(error) => return Err(unreadable(&records, error)),
            }
        }
    }

    /// Writes the chunk as one transaction.
    async fn flush<I: Item>(&mut self, chunk: &mut Chunk<I>, line: usize) -> Result<(), Failure> {
        if !chunk.items.is_empty() {
            match I::write(&self.recorder, &mut self.client, &chunk.items).await {
                Ok(added) => self.progress.done += added,
                Err(error) => return Err(self.blame_line(chunk, error).await),
            }
            self.progress.transactions += 1;
            self.bar.set_message(format!("{} {}s", self.progress.done, I::NAME));
        }

        self.progress.through_line = line;
        self.progress.objects += chunk.items.len();
        *chunk = Chunk::new();
        Ok(())
    }

    /// Finds the line that made a chunk fail.
    async fn blame_line<I: Item>(&mut self, chunk: &Chunk<I>, error: Error) -> Failure {
        let kind = error.kind();
        let is_about_id = error.field() == Some("id");
        let (position, mut failure) = split_position::<I>(error);
        if is_about_id {
            failure = failure.hint("--new-ids ignores the ids in the input");
        }

        if let Some(position) = position.and_then(|position| chunk.positions.get(position - 1)) {
            return at(*position, failure);
        }

        // JSON that PostgreSQL cannot store fails the whole chunk, so try the items one by one.
        if kind == ErrorKind::Invalid {
            for (item, position) in chunk.items.iter().zip(&chunk.positions) {
                match self.try_alone(item).await {
                    Err(error) if error.kind() == ErrorKind::Invalid => {
                        return at(*position, split_position::<I>(error).1);
                    }
                    Err(error) => return Failure::from(error).code(FAILED),
                    Ok(()) => {}
                }
            }
        }
        failure.code(FAILED)
    }

    /// Writes one item and rolls it back.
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
    at(Position { line: records.line(), item: None }, Failure::operation(error))
}

pub(super) fn at(position: Position, failure: Failure) -> Failure {
    // Drop the line from the error's position if it repeats the object's first line.
    let message =
        failure.message().replace(&format!("(line {}, column ", position.line), "(column ");
    failure.with_message(format!("{position}: {message}")).code(FAILED)
}

/// Splits an error into the position in the chunk that it names, if any, and the remaining failure.
fn split_position<I: Item>(error: Error) -> (Option<usize>, Failure) {
    match position_in_chunk(I::NAME, &error.to_string()) {
        Some((position, reason)) => (Some(position), Failure::from(error).with_message(reason)),
        None => (None, error.into()),
    }
}

/// Splits `event 7 of the batch: reason` into the position and the reason.
fn position_in_chunk(name: &str, message: &str) -> Option<(usize, String)> {
    let message = message.strip_prefix(name)?.strip_prefix(' ')?;
    let (position, reason) = message.split_once(" of the batch: ")?;
    let position = position.parse().ok().filter(|position| *position > 0)?;
    Some((position, reason.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_position_in_a_chunk_is_parsed_from_the_message() {
        let found = position_in_chunk("event", "event 7 of the batch: type: x is not declared");
        assert_eq!(found, Some((7, "type: x is not declared".to_owned())));
        assert_eq!(position_in_chunk("event", "event 0 of the batch: x"), None);
        assert_eq!(position_in_chunk("job", "event 7 of the batch: x"), None);
    }
}

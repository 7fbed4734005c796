//! An engine whose handlers run in another process, connected by two streams of JSON lines.

mod backlog;
mod follow;
mod health;
mod start;

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, BufReader};
use tokio::task::JoinHandle;

pub use self::follow::FollowerPipe;
use self::start::WorkerDeclarations;
use super::builder::EngineBuilder;
use super::consume::pipe::{CloseReason, Link, ToWorker, read_line};
use crate::admin::Admin;
use crate::{Error, ErrorKind, Rehearsal, SinkKind};

/// How long a worker may take to read the engine's last lines.
const FLUSH_WITHIN: Duration = Duration::from_secs(1);
const READ_BYTES: usize = 64 * 1024;

/// A worker in another process, which speaks the protocol of `postrider pipe`.
///
/// ```no_run
/// # async fn example(builder: postrider::EngineBuilder, worker: tokio::net::UnixStream)
/// # -> Result<(), postrider::Error> {
/// let (input, output) = worker.into_split();
/// postrider::Pipe::open(input, output).await?.run(builder, std::future::pending()).await
/// # }
/// ```
pub struct Pipe {
    declarations: WorkerDeclarations,
    link: Arc<Link>,
    reading: JoinHandle<()>,
    writing: JoinHandle<()>,
}

impl Pipe {
    /// Reads the worker's declarations.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] if its first line is missing or invalid.
    pub async fn open(
        input: impl AsyncRead + Send + Unpin + 'static,
        output: impl AsyncWrite + Send + Unpin + 'static,
    ) -> Result<Self, Error> {
        let mut input = BufReader::with_capacity(READ_BYTES, input);
        let mut line = Vec::new();
        if !read_line(&mut input, &mut line).await.map_err(|problem| invalid_line(&problem))? {
            return Err(invalid_line("the input ended before the line `start`"));
        }
        let declarations = WorkerDeclarations::parse(&String::from_utf8_lossy(&line))?;

        let link = Arc::new(Link::default());
        let reader = Arc::clone(&link);
        let writer = Arc::clone(&link);
        let reading = tokio::spawn(async move { reader.read(input).await });
        let writing = tokio::spawn(async move { writer.write(output).await });
        Ok(Self { declarations, link, reading, writing })
    }

    /// Adds the worker's declarations, handlers and limits to an engine. Set its fleet before this.
    /// The fleet is removed unless the worker asks for it, so that a test declares nothing there.
    #[must_use]
    pub fn configure(&self, builder: EngineBuilder) -> EngineBuilder {
        self.declarations.configure(builder, &self.link)
    }

    /// Returns the sinks to which the worker forwards events. Its engine needs each of them; see
    /// [`EngineBuilder::forward`].
    #[must_use]
    pub fn sinks(&self) -> Vec<SinkKind> {
        self.declarations.forwards.iter().map(|(forward, _)| forward.sink).collect()
    }

    /// Runs an engine for the worker, until `shutdown` resolves or the worker stops or exits.
    ///
    /// # Errors
    /// Those of [`EngineBuilder::start`] and [`crate::Handle::run_until`];
    /// [`ErrorKind::Invalid`] if the worker breaks the protocol; [`ErrorKind::Stuck`] if one of its
    /// handlers ignores an interruption. End the worker's process in that case.
    /// [`ErrorKind::Configuration`] if the engine has a fleet that the worker does not ask for.
    pub async fn run(
        mut self,
        builder: EngineBuilder,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), Error> {
        self.check_fleet(&builder)?;

        let link = Arc::clone(&self.link);
        let mut stop = std::pin::pin!(until_stop(&link, shutdown));
        let ended = tokio::select! {
            () = &mut stop => Ok(()),
            engine = Box::pin(self.configure(builder).start()) => {
                let engine = engine?;
                link.send(&ToWorker::Ready { version: env!("CARGO_PKG_VERSION") });

                let admin = Admin::of_engine(engine.observer().store.clone());
                let WorkerDeclarations { types, backlog_pause, .. } = &self.declarations;
                let reports = Box::pin(backlog::report(admin, &link, types, *backlog_pause));
                let health_pause = self.declarations.health_pause;
                let checks = Box::pin(health::report(engine.observer(), &link, health_pause));
                tokio::select! {
                    ended = engine.run_until(stop) => ended,
                    never = reports => match never {},
                    never = checks => match never {},
                }
            }
        };
        self.finish(ended).await
    }

    /// Runs an engine for the worker as [`EngineBuilder::run_once`] does, and sends it the report.
    ///
    /// # Errors
    /// Those of [`EngineBuilder::run_once`] and [`Pipe::run`].
    pub async fn run_once(
        mut self,
        builder: EngineBuilder,
        deadline: Duration,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), Error> {
        self.check_fleet(&builder)?;

        let stop = until_stop(&self.link, shutdown);
        let report = self.configure(builder).run_once(deadline, stop).await;
        let ended = report.map(|report| self.link.send(&ToWorker::Report(report)));
        self.finish(ended).await
    }

    /// Runs an engine for the worker until nothing is due, as [`EngineBuilder::run_due`] does.
    ///
    /// # Errors
    /// Those of [`EngineBuilder::run_due`] and [`Pipe::run`].
    pub async fn run_due(mut self, mut builder: EngineBuilder) -> Result<(), Error> {
        builder.fleet = None;
        let ended = tokio::select! {
            () = self.link.until_closed() => Ok(()),
            ended = Box::pin(self.configure(builder).run_due()) => ended.map(drop),
        };
        self.finish(ended).await
    }

    /// Rehearses the worker's handlers as [`EngineBuilder::rehearse`] does, and sends it the
    /// report.
    ///
    /// # Errors
    /// Those of [`EngineBuilder::rehearse`] and [`Pipe::run`].
    pub async fn rehearse(mut self, builder: EngineBuilder) -> Result<(), Error> {
        self.check_fleet(&builder)?;

        let send = |report: Rehearsal| {
            self.link.send(&ToWorker::Rehearsal { report: &report, text: report.to_string() });
        };
        let ended = tokio::select! {
            () = self.link.until_closed() => Ok(()),
            report = Box::pin(self.configure(builder).rehearse()) => report.map(send),
        };
        self.finish(ended).await
    }

    fn check_fleet(&self, builder: &EngineBuilder) -> Result<(), Error> {
        if builder.fleet.is_some() && !self.declarations.knows_fleets {
            let message = "a fleet is configured, but the worker does not say that it serves one";
            return Err(Error::new(ErrorKind::Configuration, message).with_hint(
                "upgrade its package and give its `App` the option `fleet`; a worker of your own \
                 sends `\"fleet\": true` in its first line",
            ));
        }
        Ok(())
    }

    /// Sends the last lines. Returns the worker's fault if there was one, and otherwise `ended`.
    async fn finish(&mut self, ended: Result<(), Error>) -> Result<(), Error> {
        self.link.hang_up(CloseReason::ByWorker);
        let _ = tokio::time::timeout(FLUSH_WITHIN, &mut self.writing).await;

        match self.link.closed() {
            Some(CloseReason::Invalid(problem)) => Err(invalid_line(&problem)),
            Some(CloseReason::Stuck(problem)) => Err(Error::new(ErrorKind::Stuck, problem)
                .with_hint("let the handler's calls time out, or raise its timeout")),
            _ => ended,
        }
    }

    /// Returns a function that says that the worker has exited. It is for callers that learn of
    /// that while a forked process keeps the input open.
    pub fn on_exit(&self) -> impl Fn() + Send + use<> {
        let link = Arc::clone(&self.link);
        move || link.hang_up(CloseReason::ByWorker)
    }
}

impl Drop for Pipe {
    fn drop(&mut self) {
        self.link.hang_up(CloseReason::ByWorker);
        self.reading.abort();
        self.writing.abort();
    }
}

/// Waits until `shutdown` resolves, or the worker stops or exits.
async fn until_stop(link: &Link, shutdown: impl Future<Output = ()>) {
    tokio::select! {
        () = shutdown => {}
        () = link.until_closed() => {}
    }
}

fn invalid_line(problem: &str) -> Error {
    Error::new(ErrorKind::Invalid, format!("invalid line from the worker: {problem}"))
}

//! A sink that appends each event to a file, as one line of CloudEvents JSON.

use std::sync::Arc;

use postrider_core::cloudevents::{Envelope, Format};
use postrider_core::{
    Answers, BoxFuture, HandlerError, Invalid, Outcome, Outgoing, Setting, SettingKind, Sink,
    SinkKind, SinkType,
};
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;

/// Describes the sink: its name, its settings, the largest batch, and how to open it.
pub fn sink_type() -> Result<SinkType, Invalid> {
    let kind = SinkKind::custom("file")?;
    let path = Setting::required("path", SettingKind::Text, "The file to append to.");
    Ok(SinkType::new(kind, "Appends events to a file.", vec![path], 100, |settings| {
        let envelope = Envelope::new(Format::Structured, "/shop")?;
        Ok(Arc::new(FileSink { path: settings.text("path").to_owned(), envelope }))
    }))
}

struct FileSink {
    path: String,
    envelope: Envelope,
}

impl FileSink {
    async fn open(&self) -> std::io::Result<File> {
        File::options().create(true).append(true).open(&self.path).await
    }

    async fn append(&self, mut file: File, batch: &[Outgoing]) -> std::io::Result<()> {
        let mut lines = Vec::new();
        for outgoing in batch {
            lines.extend(self.envelope.message(&outgoing.event, outgoing.is_replay).body);
            lines.push(b'\n');
        }
        // A production sink would also guard against partial and interleaved writes.
        file.write_all(&lines).await?;
        file.flush().await?;
        file.sync_data().await
    }
}

impl Sink for FileSink {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            // A failure inside `connected` is an outage, which uses no attempts.
            let Some(file) = answers.connected(self.open()).await else { return };
            match self.append(file, batch).await {
                Ok(()) => answers.set_all(&Outcome::Done(None)),
                Err(error) => answers.set_all(&Outcome::Retry(error.to_string())),
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            self.open().await?;
            Ok(format!("{} is writable", self.path))
        })
    }
}

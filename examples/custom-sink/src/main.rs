//! Archives order events with a custom sink: `DATABASE_URL=… cargo run -- orders.ndjson`.

mod file;

use postrider::admin::Admin;
use postrider::{Database, Engine, Schema, Subscription};
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = std::env::args().nth(1).ok_or("usage: custom-sink FILE")?;
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    let mut terminate = signal(SignalKind::terminate())?;

    let file = file::sink_type()?;
    let admin = Admin::connect(&database, &Schema::default()).await?.with_sinks([file.clone()]);
    let archive = Subscription::new("archive", ["order.**"])?.sink(file.kind, [("path", path)]);
    admin.declare_subscriptions(&[archive]).await?;
    let engine = Engine::builder(database).strict(true).sink(file).start().await?;

    eprintln!("archiving order events until Ctrl-C");
    let stop = async {
        tokio::select! {
            _ = tokio::signal::ctrl_c() => {}
            _ = terminate.recv() => {}
        }
    };
    Ok(engine.run_until(stop).await?)
}

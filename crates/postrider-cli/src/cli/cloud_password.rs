//! `postrider cloud-password`: prints a short-lived database password.
//!
//! It is a password command that needs no cloud's own program. A failure exits with code 1.

use std::process::ExitCode;

use clap::ValueEnum;
use postrider_sinks::cloud_password::{Service, password};
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::variables;

const AFTER_HELP: &str = "\
The credentials are those of the machine: its role, service account or managed
identity, or the variables that the cloud's own libraries read. For rds, PGHOST,
PGPORT and PGUSER name the login; they are set for every password command.

Examples:
  POSTRIDER_PASSWORD_COMMAND='postrider cloud-password rds' postrider serve
  postrider cloud-password azure > /dev/null       see why it fails";

/// Arguments of `cloud-password`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The database service.
    service: Provider,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Provider {
    /// Amazon RDS and Aurora.
    Rds,
    /// Google Cloud SQL.
    CloudSql,
    /// Azure Database for PostgreSQL.
    Azure,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let host;
    let user;
    let service = match args.service {
        Provider::CloudSql => Service::CloudSql,
        Provider::Azure => Service::Azure,
        Provider::Rds => {
            host = required("PGHOST")?;
            user = required("PGUSER")?;
            let port = variables::get("PGPORT").map_or(Ok(5432), |port| port.parse());
            let port = port.map_err(|_| Failure::usage("PGPORT is not a port"))?;
            Service::Rds { host: &host, port, user: &user }
        }
    };

    let password = password(service).await.map_err(Failure::operation)?;
    context.output.print(&json!({ "password": password }), |_| format!("{password}\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn required(name: &str) -> Result<String, Failure> {
    variables::get(name).ok_or_else(|| {
        Failure::usage(format!("{name} is not set")).hint("a token of RDS is for one host and user")
    })
}

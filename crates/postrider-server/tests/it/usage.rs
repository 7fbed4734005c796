//! Errors about flags and settings.

use crate::plan::Written;
use crate::program::{Program, command, end};

#[tokio::test]
async fn the_usage_line_does_not_show_optional_flags_as_required() {
    let mut rotate = command(&["endpoints", "rotate", "--json"]);
    rotate.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1").env("POSTRIDER_SCHEMA", "shop");
    end(rotate).await.code(2).complains("Usage: postrider endpoints rotate [OPTIONS] <ID>\n");
}

#[tokio::test]
async fn flags_that_do_not_apply_to_a_file_of_types_are_ignored_with_a_warning() {
    let program = Program::migrated().await;
    let file =
        Written::new(&program, "[types.\"a.kept\"]\n[types.\"a.sent\"]\nexposure = \"external\"");
    let declare = async |flags: &str| {
        let flags: Vec<&str> = flags.split_whitespace().collect();
        program.run(&[&["types", "declare", "--file", file.path()], &flags[..]].concat()).await
    };
    let as_in_the_file = "select count(*) from postrider.event_type
        where (type, exposure::text) in (('a.kept', 'internal'), ('a.sent', 'external'))
          and description = '' and version = 1 and schema is null";
    for flags in [
        "--external",
        "--internal",
        "--description x",
        "--json-schema x --check warn",
        "--version 2",
    ] {
        let flag = flags.split(' ').next().unwrap();
        declare(flags).await.code(0).complains(&format!("warning: {flag} has no effect"));
        assert_eq!(program.count(as_in_the_file).await, 2, "{flags}");
    }
    assert_eq!(declare("").await.code(0).err, "");
    declare("a.more").await.code(2).complains("cannot be used with");
}

#[tokio::test]
async fn a_ca_file_that_only_the_sending_machines_have_causes_a_warning() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a", "--external"]).await;
    let create = async |topic: &str, file: &str| {
        let topic = format!("topic={topic}");
        let file = format!("ca_file={file}");
        let mut create = vec!["subscriptions", "create", "out", "--type", "a", "--sink", "mqtt"];
        for setting in ["url=mqtts://broker.invalid", "ca_file_only=true", &topic, &file] {
            create.extend(["--set", setting]);
        }
        program.run(&create).await
    };
    // Faults that can be seen from here are still rejected.
    create("a", "/dev/null").await.code(2).complains("ca_file: ");
    create("a", "-----BEGIN CERTIFICATE-----").await.code(2).complains("not its content");
    create("a/#", "/no/such/file").await.code(2).complains("topic: ");
    create("a", "/no/such/file").await.code(0).complains("needs it on every machine that sends");
    let stored = "select count(*) from postrider.subscription
        where settings @> '{\"ca_file\": \"/no/such/file\", \"ca_file_only\": \"true\"}'";
    assert_eq!(program.count(stored).await, 1);
    program.run(&["subscriptions", "check", "out"]).await.code(2).complains("cannot be read");
}

#[tokio::test]
async fn an_unusable_url_is_traced_to_its_variable_unless_a_flag_gave_it() {
    let program = Program::empty().await;
    let missing = program.db.url().replace(program.db.name(), "no_such_database");
    for (variable, flag, value) in [
        ("DATABASE_URL", "--database-url", "not a url"),
        ("DATABASE_URL", "--database-url", missing.as_str()),
        ("OTEL_EXPORTER_OTLP_ENDPOINT", "--otlp-endpoint", "not a url"),
    ] {
        let mut serve = program.command(&["serve"]);
        serve.env(variable, value);
        end(serve).await.code(2).complains(&format!("comes from {variable}"));
        let ended = program.run(&["serve", flag, value]).await.code(2);
        assert!(!ended.err.contains("comes from"), "{ended:?}");
    }
}

//! Errors about flags and settings.

use crate::program::{Program, command, end};

#[tokio::test]
async fn the_usage_line_does_not_show_optional_flags_as_required() {
    let mut rotate = command(&["endpoints", "rotate", "--json"]);
    rotate.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1").env("POSTRIDER_SCHEMA", "shop");
    end(rotate).await.code(2).complains("Usage: postrider endpoints rotate [OPTIONS] <ID>\n");
}

#[tokio::test]
async fn flags_that_do_not_apply_to_a_file_of_types_are_rejected() {
    let flags = "--external --internal --description=x --json-schema=x --check=warn --version=2";
    for flag in flags.split(' ') {
        let declare = command(&["types", "declare", "--file", "types.toml", flag]);
        end(declare).await.code(2).complains("cannot be used with");
    }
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

//! Generates `docs/reference/settings.md`.

use clap::{Arg, CommandFactory as _};
use postrider_generated::Page;

use super::{by_heading, meaning};
use crate::cli::{Cli, config};

fn row(arg: &Arg) -> [String; 2] {
    let variable = arg.get_env().unwrap().display();
    let flag = arg.get_long().unwrap();
    [format!("**`{}`**<br>`{variable}`<br>`--{flag}`", arg.get_id()), meaning(arg)]
}

#[test]
fn the_page_has_every_setting() {
    let mut page = Page::new("Server settings", "the arguments in crates/postrider-cli");
    page.add(
        "Each setting of `postrider serve` has three names: a key for the TOML file, an \
         environment variable and a flag. [Configuration](../operating/configuration.md) explains \
         how they combine, and which can change without a restart.",
    );
    let keys = config::keys(&Cli::command());
    let mut groups = by_heading(&keys);
    groups.sort_by_key(|group| group[0].get_id() != "database_url");
    for group in groups {
        page.add(format!("## {}", group[0].get_help_heading().unwrap_or("Server")));
        page.table(["Setting", "Meaning"], group.into_iter().map(row));
    }
    page.assert_current("docs/reference/settings.md");
}

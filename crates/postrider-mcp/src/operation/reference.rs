//! Generates `docs/reference/mcp-tools.md`.

use postrider_generated::{Page, code, sentence};

use super::{CONFIRMATION, OPERATIONS, Operation};
use crate::tools::Effect;

fn section(operation: &Operation) -> &'static str {
    match operation.tool.effect {
        Effect::Reads => "## Reading\n\nA `viewer` has these tools.",
        Effect::Adds => "## Changing\n\nThese tools need the role `operator`.",
        Effect::Destroys(_) => {
            "## Changing after a confirmation\n\nThese tools drop, stop or repeat work. They need \
             the role `operator` and a [confirmation](../operating/mcp.md#confirmation)."
        }
    }
}

fn row(operation: &Operation) -> [String; 3] {
    let Operation { tool, method, path, title, arguments, required, .. } = operation;
    let anchor = format!("{method}-{path}").to_lowercase().replace(['/', '{', '}'], "");
    let optional =
        arguments.keys().filter(|name| !required.contains(name) && *name != CONFIRMATION);
    let names = required.iter().map(|name| format!("**`{name}`**")).chain(optional.map(code));
    let link = format!("[`{}`](api.md#{anchor})", tool.name);
    [link, sentence(title), Vec::from_iter(names).join(", ")]
}

#[test]
fn the_page_has_every_tool() {
    let mut page = Page::new("MCP tools", "crates/postrider-mcp/src/tools.rs");
    page.add(
        "[An assistant](../operating/mcp.md) can call these tools. Each links to the API operation \
         whose arguments and JSON it has. Required arguments are bold. A failure is a tool error \
         with the API's `detail`, and often a `hint` and the invalid `field`.",
    );
    page.add("The tools for a fleet exist only in one. There, the others also take a `database`.");
    for group in OPERATIONS.chunk_by(|a, b| section(a) == section(b)) {
        page.add(section(&group[0]));
        page.table(["Tool", "Purpose", "Arguments"], group.iter().map(row));
    }
    page.assert_current("docs/reference/mcp-tools.md");
}

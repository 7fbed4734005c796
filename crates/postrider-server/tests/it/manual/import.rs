//! The import of a CSV file with COPY, from the page on input formats.

use super::{Shell, blocks, page};
use crate::program::Program;

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_csv_file_is_imported_in_order_or_not_at_all() {
    let program = Program::empty().await;
    let shell = Shell::on(&program.db.url());
    shell.ok("postrider migrate; postrider types declare order.placed").await;
    let [import] = blocks(&page("docs/reference/input.md"), "sh");
    let lines = (1..=2_500).map(|n| format!("order.placed,{n},\"{{\"\"n\"\": {n}}}\"\n"));
    let file = format!("type,subject,data\n{}", lines.collect::<String>());
    let path = shell.directory.join("events.csv");

    std::fs::write(&path, format!("{file}order.paced,x,{{}}\n")).unwrap();
    shell.run(&import).await.code(3).complains("order.paced is not declared");
    assert_eq!(program.count("select count(*) from postrider.event").await, 0);

    std::fs::write(&path, file).unwrap();
    shell.ok(&import).await;
    let in_order = "select count(*) from (
          select subject, data, row_number() over (order by seq) as n from postrider.event) e
        where subject = n::text and data = jsonb_build_object('n', n)";
    assert_eq!(program.count(in_order).await, 2_500);
}

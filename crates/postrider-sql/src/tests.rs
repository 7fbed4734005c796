//! Small sets of files, compiled as a whole.

use super::*;

const NOW: (&str, &str) = ("parts/now.sql", "-- Gives the time.\n(now() + :clock_shift)\n");

const ADD: (&str, &str) = (
    "parts/add.sql",
    "-- Takes:\n\
     --   {rows}             the source\n\
     --   {due} = {now}      when\n\
     --   {created} = {due}\n\
     -- Gives an insert.\n\
     insert into {schema}.job\nselect {due}, {created} from {rows}\n",
);

const SELECTION: (&str, &str) =
    ("parts/of_tenant.sql", "--   :tenant  text\n-- Gives a condition.\ntenant = :tenant\n");

fn compile(files: &[(&str, &str)]) -> Result<Compiled, Error> {
    let files = files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned()));
    Sources(files.collect()).compile()
}

/// Compiles a statement beside the parts above.
fn statement(text: &str) -> Result<Statement, Error> {
    let mut compiled = compile(&[NOW, ADD, SELECTION, ("queries/job/job_one.sql", text)])?;
    Ok(compiled.queries.remove(0))
}

fn body(text: &str) -> String {
    let compiled = statement(text).unwrap().text;
    compiled.lines().skip_while(|line| line.starts_with("--")).collect::<Vec<_>>().join("\n")
}

#[test]
fn parameters_are_numbered_as_declared_after_those_of_parts_and_before_the_clock() {
    let text = "--   :id   bigint  the job\n--   :ids  uuid[]\n\
                select {now}, {of_tenant}, :ids, :id, (:id)";
    assert_eq!(body(text), "select (now() + $4), tenant = $1, $3, $2, ($2)");

    let parameters = statement(text).unwrap().parameters;
    let typed = parameters.iter().map(|one| format!("{} {}", one.name, one.driver_type));
    let expected = ["tenant TEXT", "id INT8", "ids UUID_ARRAY", "clock_shift INT8"];
    assert_eq!(typed.collect::<Vec<_>>(), expected);
}

#[test]
fn casts_slices_comments_and_quoted_text_are_left_alone() {
    let text = "select a::text, a[b:c], a[f(b):c], ':x {now} $1', E'\\':x', \"é :x\", \
                $t$ it's :x $t$, {schema}.f() -- it's :x {now}\nfrom t";
    assert_eq!(body(text), text);
}

#[test]
fn a_part_gets_its_arguments_and_the_defaults_of_the_rest() {
    assert_eq!(
        body("with a as (\n  {add(rows => x, f(y => 1, z => ')'), created => 'a, b => c')})"),
        "with a as (\n  insert into {schema}.job\n  \
         select (now() + $1), 'a, b => c' from x, f(y => 1, z => ')'))"
    );
    assert_eq!(body("{add(due => 1, rows => x)}"), "insert into {schema}.job\nselect 1, 1 from x");
}

#[test]
fn a_part_passes_its_arguments_on_to_another_and_serves_functions_too() {
    let outer = "--   {due}\n-- Gives an insert.\n{add(rows => x, due => {due} + 1)}";
    let function = "create function f() as $$ {later(due => at)}; $$";

    let files = [ADD, ("parts/later.sql", outer), ("functions/f.sql", function)];
    assert_eq!(
        compile(&files).unwrap().functions["functions/f.sql"],
        "create function f() as $$ insert into {schema}.job\nselect at + 1, at + 1 from x; $$"
    );
}

#[test]
fn indenting_a_part_does_not_change_its_strings() {
    assert_eq!(
        body("(\n  {add(rows => 'a\nb', due => 1)})"),
        "(\n  insert into {schema}.job\n  select 1, 1 from 'a\nb')"
    );
}

#[test]
fn a_function_cannot_include_a_part_with_parameters() {
    let error = compile(&[NOW, ("functions/f.sql", "as $$ select {now} $$")]).unwrap_err();
    assert_eq!(error.to_string(), "sql/functions/f.sql: a function cannot read :clock_shift");
}

#[test]
fn a_mistake_is_reported_with_its_file() {
    for (text, problem) in [
        ("select :id", ":id is not declared"),
        ("select $1", "a parameter has a number"),
        ("--   :id  int8\nselect :id", "the type of :id must be one of bigint,"),
        ("--   :tenant  text\nselect {of_tenant}", ":tenant is declared twice"),
        ("{ad(rows => x)}", "no part is named ad"),
        ("select {nwo}", "no part is named nwo"),
        ("select /* it's */ :id", ":id is not declared"),
        ("{add}", "{add} needs `rows`"),
        ("{add(rows => x, row => y)}", "{add} does not take `row`"),
        ("{add(rows => x, rows => y)}", "{add}: `rows` is given twice"),
        ("{add(due => 1 -- soon\n, rows => x)}", "{due} ends in a comment"),
        ("{add(x)}", "{add}: write its arguments as"),
        ("{add(rows => x)", "the brace before `add` is never closed"),
    ] {
        let error = statement(text).unwrap_err().to_string();
        assert!(error.starts_with(&format!("sql/queries/job/job_one.sql: {problem}")), "{error}");
    }
}

#[test]
fn a_part_must_say_what_it_gives_read_what_it_takes_and_not_include_itself() {
    for (part, problem) in [
        ("-- A part.\n1", "must have a line that begins with `-- Gives`"),
        ("--   {rows}\n-- Gives 1.\n1", "nothing reads {rows}"),
        ("-- Gives no end.\n{part}", "{part} includes itself"),
    ] {
        let error = compile(&[("parts/part.sql", part), ("queries/a.sql", "{part}")]).unwrap_err();
        assert!(error.to_string().ends_with(problem), "{error}");
    }
}

#[test]
fn a_call_reads_each_of_its_parameters_once_and_in_order() {
    let call = |body: &str| {
        compile(&[("calls/a.sql", &format!("--   :a  text\n--   :b  text\n{body}"))]).is_ok()
    };

    assert!(call("select :a, :b"));
    assert!(
        !call("select :b, :a")
            && !call("select :a, :b, :b")
            && !call("select :a, :b, :clock_shift")
    );
}

#[test]
fn unused_parameters_and_parts_are_listed() {
    let compiled = compile(&[NOW, ("queries/a.sql", "--   :id  bigint\nselect 1")]).unwrap();
    let expected = ["sql/queries/a.sql: nothing reads :id", "nothing includes the part {now}"];
    assert_eq!(compiled.unused, expected);
}

#[test]
fn a_binding_lists_its_fields_in_the_order_of_their_numbers() {
    let statement = statement("--   :type  text\nselect {of_tenant}, :type, {now}").unwrap();
    let code = query_bindings(&[statement]);

    assert!(code.contains("struct OfTenant<'a> { pub(crate) r#tenant: Param<'a> }"), "{code}");
    assert!(
        code.contains("Self::new(&ALL[0], &[bound.of_tenant.r#tenant, bound.r#type])"),
        "{code}"
    );
}

fn function(body: &str) -> frequent::Function {
    let text = format!("--   :ids  bigint[]\n{}\n{body}", frequent::MARK);
    statement(&text).unwrap().function.unwrap()
}

#[test]
fn only_a_marked_statement_has_a_function_whose_name_follows_its_text() {
    assert!(statement("select 1").unwrap().function.is_none());
    assert!(statement("-- Frequent: yes\nselect 1").is_err());

    let one = function("select :ids, {now}");
    assert!(one.text.contains("(int8[], int8, refcursor)"), "{}", one.text);
    assert_eq!(one.name, function("select :ids, {now}").name);
    assert_ne!(one.name, function("select {now}, :ids").name);
}

#[test]
fn the_function_of_a_change_without_rows_opens_an_empty_cursor() {
    for (body, gives_rows) in [
        ("select :ids from t for update", true),
        ("with gone as (delete from t) select :ids", true),
        ("delete from t where id = any(:ids) returning id", true),
        ("with gone as (delete from t returning id) insert into u select :ids", false),
        ("update t set ids = :ids -- not returning", false),
    ] {
        assert_eq!(!function(body).text.contains("select where false"), gives_rows, "{body}");
    }
}

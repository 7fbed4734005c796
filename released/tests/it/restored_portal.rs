//! What tenants wrote in the portal of a release stays in their portal, and no note of the operator
//! gets there: whichever releases the database went through.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::http::Server;
use crate::programs::Program;
use crate::release::{RELEASES, Release, Restored};

/// The last release whose portal showed and wrote an endpoint's `description`.
const SHARED_UNTIL: i32 = 26;
/// The last schema on which those releases run.
const BESIDE_UNTIL: i32 = 56;
/// The release whose portal wrote the `label` instead.
const LABELLED: i32 = 43;
/// Nothing is sent there, since no event of the tenant is recorded.
const URL: &str = "https://receiver.invalid/hook";

/// A tenant in the portal of one program, and that program's operator.
struct Portal {
    program: Program,
    server: Server,
    path: String,
}

impl Portal {
    async fn open(program: Program) -> Self {
        let server = Server::start(&program).await;
        let link = program.ok(&["endpoints", "portal", "writer"]).await.out;
        let path = link[link.find("/portal/").unwrap()..].lines().next().unwrap().to_owned();
        Self { program, server, path }
    }

    /// Stops the server, because `migrate` refuses while an incompatible release runs.
    async fn close(self) -> Program {
        self.server.running.stop().await;
        self.program
    }

    /// Submits the endpoint form with one text, which must be form-encoded already.
    async fn submit(&self, page: &str, input: &str, text: &str) {
        let address = &self.server.address;
        let path = &self.path;
        let body = format!("url={URL}&types=order.placed&{input}={text}");
        let request = format!(
            "POST {path}{page} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\
             content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(matches!(response.split(' ').nth(1), Some("200" | "303")), "{response}");
    }

    async fn tenant_creates(&self, input: &str, text: &str) -> String {
        self.submit("/new", input, text).await;
        let list = self.program.ok(&["endpoints", "list", "--json"]).await.json();
        list["items"][0]["id"].to_string()
    }

    async fn tenant_writes(&self, id: &str, text: &str) {
        self.submit(&format!("/{id}/edit"), "description", text).await;
    }

    async fn operator_creates(&self, note: &str) -> String {
        let create = ["endpoints", "create", URL, "--type", "order.placed", "--tenant", "writer"];
        let create = [&create[..], &["--description", note, "--json"]].concat();
        self.program.ok(&create).await.json()["id"].to_string()
    }

    async fn operator_sets(&self, id: &str, flag: &str, value: &str) {
        self.program.ok(&["endpoints", "update", id, flag, value]).await;
    }

    /// Asserts that an endpoint's page and form show `text`, and that no page shows a note.
    async fn shows(&self, id: &str, text: &str) {
        for page in [String::new(), format!("/{id}"), format!("/{id}/edit")] {
            let (status, html) =
                self.server.request(&format!("{}{page}", self.path), "", None).await;
            assert_eq!(status, 200, "{html}");
            assert!(!html.contains("PRIVATE"), "{html}");
            // The list shortens texts.
            let text = if page.is_empty() { &text[..text.len().min(40)] } else { text };
            assert!(html.contains(text), "no {text:?} in {html}");
        }
    }
}

fn sharing() -> impl Iterator<Item = Release> {
    RELEASES.into_iter().filter(|release| release.schema <= SHARED_UNTIL)
}

async fn migrated(restored: &Restored) -> Portal {
    restored.program().ok(&["migrate"]).await;
    Portal::open(restored.program()).await
}

#[tokio::test]
async fn what_a_tenant_submitted_to_a_release_shows_after_the_upgrade_and_can_be_submitted_again() {
    for release in RELEASES {
        let restored = Restored::untouched(release).await;
        let Some(released) = restored.released_program() else { return };
        let then = Portal::open(released).await;
        let (input, length) = match release.schema {
            LABELLED => ("label", 255),
            _ => ("description", 1024),
        };
        let text = "a".repeat(length);
        let id = then.tenant_creates(input, &text).await;
        let released = then.close().await;
        let now = migrated(&restored).await;
        now.shows(&id, &text).await;
        let text = "b".repeat(length);
        let id = now.tenant_creates(input, &text).await;
        now.shows(&id, &text).await;
        // Neither the operator's note nor an edit by the release removes it.
        now.operator_sets(&id, "--description", "PRIVATE").await;
        if release.is_compatible() {
            released.ok(&["endpoints", "update", &id, "--at-once", "2"]).await;
        }
        now.shows(&id, &text).await;
    }
}

#[tokio::test]
async fn the_migration_copies_only_descriptions_that_are_certainly_the_tenants() {
    // Straight to the current schema, or by way of a later release that runs beside the first.
    let beside = || RELEASES.into_iter().filter(|release| release.schema <= BESIDE_UNTIL);
    for (first, second) in sharing().flat_map(|first| beside().map(move |second| (first, second))) {
        let restored = Restored::untouched(first).await;
        let Some(released) = restored.released_program() else { return };
        let old = Portal::open(released).await;
        let edited = old.tenant_creates("description", "draft").await;
        old.tenant_writes(&edited, "edited-by-tenant").await;
        let noted = old.tenant_creates("description", "draft").await;
        old.operator_sets(&noted, "--description", "PRIVATE-1").await;
        old.tenant_writes(&noted, "PRIVATE-1").await;
        old.tenant_writes(&old.operator_creates("PRIVATE-2").await, "PRIVATE-2").await;

        let between = Program::released(second, &restored.db.url()).unwrap();
        between.ok(&["migrate"]).await;
        let late = old.tenant_creates("description", "written-during-the-deploy").await;
        old.close().await;
        if second.schema == LABELLED {
            let between = Portal::open(between).await;
            between.submit(&format!("/{edited}/edit"), "label", "labelled-since").await;
            // A library writes without an audit entry.
            let id = between.tenant_creates("label", "own").await;
            let note =
                format!("update postrider.endpoint set description = 'PRIVATE-3' where id = {id}");
            restored.client.batch_execute(&note).await.unwrap();
            between.submit(&format!("/{id}/edit"), "label", "renamed").await;
            between.close().await;
        }

        let now = migrated(&restored).await;
        now.shows(&edited, "edited-by-tenant").await;
        now.shows(&late, "written-during-the-deploy").await;
        // Operators and their scripts keep every description.
        let shown = now.program.ok(&["endpoints", "show", &edited, "--json"]).await.json();
        assert_eq!(shown["description"], "edited-by-tenant");
    }
}

#[tokio::test]
async fn a_note_without_an_audit_entry_stays_private_after_the_routing_history_was_trimmed() {
    for release in RELEASES.into_iter().filter(|release| release.schema == LABELLED) {
        let restored = Restored::untouched(release).await;
        let Some(released) = restored.released_program() else { return };
        let portal = Portal::open(released).await;
        let id = portal.tenant_creates("label", "own").await;
        portal.close().await;
        let note_and_trim = format!(
            "update postrider.endpoint set description = 'PRIVATE' where id = {id};
             select nextval('postrider.routing_history_id_seq');
             delete from postrider.routing_history;
             update postrider.routing set history_since = now()"
        );
        restored.client.batch_execute(&note_and_trim).await.unwrap();
        migrated(&restored).await.shows(&id, "own").await;
    }
}

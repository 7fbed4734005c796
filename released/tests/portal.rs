//! What tenants wrote in the portal of a release stays in their portal, and no note of the operator
//! gets there: whichever releases the database went through.
//!
//! Every note in the dumps has the word `PRIVATE`. The portal of schema 26 showed and wrote an
//! endpoint's `description`, and that of schema 43 its `label`.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::http::Server;
use crate::programs::Program;
use crate::release::{Restored, release, since};

/// Gives endpoint 5 and its audit entry one transaction, as the portal did. A dump does not keep
/// that, and the migration takes it as the proof of the author.
const AS_WRITTEN: &str = "update postrider.endpoint set url = url where id = 5;
    update postrider.audit set via = via where target = 'endpoint/5'";

/// The portal of the tenant `writer`.
struct Portal {
    program: Program,
    server: Server,
    path: String,
}

impl Portal {
    async fn open(restored: &Restored) -> Self {
        let program = restored.program();
        let server = Server::start(&program).await;
        let link = program.ok(&["endpoints", "portal", "writer"]).await.out;
        let path = link[link.find("/portal/").unwrap()..].lines().next().unwrap().to_owned();
        Self { program, server, path }
    }

    /// Submits the form for a new endpoint with one text, and returns the endpoint's id.
    async fn tenant_creates(&self, input: &str, text: &str) -> i64 {
        let address = &self.server.address;
        let path = &self.path;
        // Nothing is sent there, since no event of the tenant is recorded.
        let body = format!("url=https://receiver.invalid/hook&types=order.placed&{input}={text}");
        let request = format!(
            "POST {path}/new HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\
             content-type: application/x-www-form-urlencoded\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        assert!(matches!(response.split(' ').nth(1), Some("200" | "303")), "{response}");

        let list = self.program.ok(&["endpoints", "list", "--json"]).await.json();
        list["items"][0]["id"].as_i64().unwrap()
    }

    /// Asserts that an endpoint's page and form show `text`, and that no page shows a note.
    async fn shows(&self, id: i64, text: &str) {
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

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn what_a_tenant_submitted_to_a_release_shows_after_the_upgrade_and_can_be_submitted_again() {
    // Each release's endpoint with the longest text that its form took.
    for (schema, id, input, length) in [
        (26, 1, "description", 1024),
        (43, 7, "label", 255),
        (56, 6, "description", 1024),
        (69, 1, "description", 1024),
        (80, 1, "description", 1024),
    ] {
        let restored = Restored::rare(release(schema)).await;
        let portal = Portal::open(&restored).await;
        portal.shows(id, &"a".repeat(length)).await;

        let text = "b".repeat(length);
        let id = portal.tenant_creates(input, &text).await;
        portal.shows(id, &text).await;

        let note = ["endpoints", "update", &id.to_string(), "--description", "PRIVATE"];
        portal.program.ok(&note).await;
        portal.shows(id, &text).await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_migration_copies_only_descriptions_that_are_certainly_the_tenants() {
    // The portal of schema 26 wrote these, and the last one beside the later release.
    for schema in [26, 43, 56] {
        let restored = Restored::untouched(&release(schema).rare_dump(), 0).await;
        restored.client.batch_execute(AS_WRITTEN).await.unwrap();
        restored.program().ok(&["migrate"]).await;

        let portal = Portal::open(&restored).await;
        portal.shows(2, "edited-by-tenant").await;
        portal.shows(5, "written-during-the-deploy").await;

        // Operators and their scripts keep every description.
        let shown = portal.program.ok(&["endpoints", "show", "2", "--json"]).await.json();
        assert_eq!(shown["description"], "edited-by-tenant");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_note_without_an_audit_entry_stays_private_after_the_routing_history_was_trimmed() {
    let restored = Restored::untouched(&release(43).rare_dump(), 0).await;
    let trim = "select nextval('postrider.routing_history_id_seq');
        delete from postrider.routing_history;
        update postrider.routing set history_since = now()";
    restored.client.batch_execute(trim).await.unwrap();

    restored.program().ok(&["migrate"]).await;
    Portal::open(&restored).await.shows(8, "own").await;
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_revocation_is_kept_and_a_new_link_shows_what_the_tenant_wrote() {
    for release in since(92) {
        let restored = Restored::migrated(release).await;
        let revoked = "select (tenant_hash = sha256('writer'))::text
            from postrider.portal_revocation where generation > 0";
        assert_eq!(restored.texts(revoked).await, ["true"]);

        Portal::open(&restored).await.shows(8, &"a".repeat(1024)).await;
    }
}

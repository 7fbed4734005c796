//! Portal links end when they are revoked, and when their tenant is erased.

use reqwest::StatusCode;
use serde_json::json;

use crate::http::Served;
use crate::portal::link;

async fn opens(served: &Served, link: &str) -> bool {
    let response = served.get(link, "").await;
    if response.status() == StatusCode::OK {
        return true;
    }

    assert_eq!(response.status(), StatusCode::FORBIDDEN);
    assert!(response.text().await.unwrap().contains("was revoked"));
    false
}

#[tokio::test]
async fn a_revocation_ends_the_earlier_links_of_its_tenant_and_no_others() {
    let served = Served::start().await;
    let first = link(&served, "acme").await;
    let other = link(&served, "").await;
    assert!(opens(&served, &first).await);

    served.program.ok(&["endpoints", "portal", "acme", "--revoke"]).await;
    let second = link(&served, "acme").await;
    assert!(!opens(&served, &first).await);
    assert!(opens(&served, &second).await);

    let revoked = served.post("/v1/portal/links/revoke", "", &json!({ "tenant": "acme" })).await;
    assert_eq!(revoked.status(), StatusCode::NO_CONTENT);
    assert!(!opens(&served, &first).await);
    assert!(!opens(&served, &second).await);
    assert!(opens(&served, &link(&served, "acme").await).await);
    assert!(opens(&served, &other).await);

    let audited = "select count(*) from postrider.audit
        where action = 'portal.revoke' and target = 'tenant/acme'";
    assert_eq!(served.program.count(audited).await, 2);
}

#[tokio::test]
async fn only_the_deletion_of_a_whole_tenant_ends_its_links() {
    let served = Served::start().await;
    let own = link(&served, "acme").await;
    let other = link(&served, "globex").await;
    let erase = async |more: &[&str]| {
        served.program.ok(&[&["erase", "--tenant", "acme"], more].concat()).await;
    };

    erase(&["--yes"]).await;
    erase(&["--delete", "--dry-run"]).await;
    erase(&["--delete", "--yes", "--subject", "customer:7"]).await;
    assert!(opens(&served, &own).await);

    erase(&["--delete", "--yes"]).await;
    assert!(!opens(&served, &own).await);
    assert!(opens(&served, &other).await);
    assert!(opens(&served, &link(&served, "acme").await).await);
}

#[tokio::test]
async fn disabling_an_endpoint_says_that_a_link_can_undo_it_until_that_is_revoked() {
    let served = Served::start().await;
    let new = json!({ "url": format!("{}/absent", served.url), "types": ["**"], "tenant": "acme" });
    served.post("/v1/endpoints", "", &new).await.error_for_status().unwrap();
    let disable = async || served.program.ok(&["endpoints", "disable", "1"]).await;
    assert!(!disable().await.err.contains("note:"));

    let given = link(&served, "acme").await;
    disable().await.complains("postrider endpoints portal 'acme' --revoke");

    served.program.ok(&["endpoints", "portal", "acme", "--revoke"]).await;
    assert!(!disable().await.err.contains("note:"));
    let enable = served.client.post(format!("{}{given}/1/enable", served.url));
    assert_eq!(enable.form(&[("a", "b")]).send().await.unwrap().status(), StatusCode::FORBIDDEN);
}

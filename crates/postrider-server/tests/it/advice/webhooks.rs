//! Endpoints, sources, master keys and tokens.

use postrider::MasterKeys;
use rcgen::{CertificateParams, KeyPair};
use ring::hmac::HMAC_SHA256;
use time::{Duration, OffsetDateTime};

use super::panel::{Panel, press_on_alerts};
use super::report::Report;
use super::site::Site;
use super::{Way, troubles, way};
use crate::http::MASTER_KEY;
use crate::incoming::{outcome, signature};

/// A master key that only the one who has created an endpoint had.
const OTHER_KEY: &str = "HxwdHh8AAQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRo=";

troubles! {
    beside_work {
        an_endpoint_fails: ["endpoints"],
        an_endpoint_is_gone: ["endpoints"],
        a_client_certificate_expires: ["webhooks"],
        a_source_refuses_its_sender: ["sources"],
        a_source_has_the_former_limit: ["source limits"],
        a_token_expires: ["tokens"],
    }
    stopping_work {
        webhooks_are_paused: ["webhooks"],
        the_fan_out_of_webhooks_is_deleted: ["webhooks"],
        no_engine_has_a_master_key: ["handlers"],
        the_engines_have_another_master_key: ["master key"],
        a_secret_has_an_unknown_master_key: ["master key"],
    }
}

/// Creates an endpoint for the type `NAME.happened`, which answers with `status` while it fails.
pub(super) async fn create_endpoint(site: &Site, name: &str, status: u16) -> String {
    site.declare_type(name).await;
    let url = site.outside.receiver().await;
    let create = format!("postrider endpoints create {url}/{status} --label {name} --json");
    site.run(&format!("{create} --type {name}.happened")).await;

    let newest = site.program.count("select max(id) from postrider.endpoint").await;
    newest.to_string()
}

async fn an_endpoint_fails(site: &mut Site) {
    create_endpoint(site, "crm", 500).await;
    site.outside.fail("crm");
    site.record("crm", 1).await;
    site.record("crm", 2).await;
    site.work().await;

    // The first retry comes within seconds. After a few more, only the advice can end the failure.
    for _ in 0..2 {
        site.wait_an_hour().await;
    }
}

async fn an_endpoint_is_gone(site: &mut Site) {
    create_endpoint(site, "erp", 410).await;
    site.record("erp", 1).await;
    site.work().await;

    // One event is refused, and one comes when the endpoint is disabled already.
    site.outside.fail("erp");
    for number in 2..=3 {
        site.record("erp", number).await;
        site.work().await;
    }
}

/// Gives an endpoint a client certificate that lasts for so many days.
async fn set_certificate(site: &Site, command: &str, days: i64) {
    let mut parameters = CertificateParams::new(["client".to_owned()]).unwrap();
    parameters.not_after = OffsetDateTime::now_utc() + Duration::days(days);
    let key = KeyPair::generate().unwrap();
    let text = parameters.self_signed(&key).unwrap().pem() + &key.serialize_pem();

    let file = std::env::temp_dir().join(format!("{}.pem", site.program.db.name()));
    std::fs::write(&file, text).unwrap();
    site.run(&command.replace("FILE", file.to_str().unwrap())).await;
    std::fs::remove_file(file).unwrap();
}

async fn a_client_certificate_expires(site: &mut Site) {
    site.declare_type("bank").await;
    let create = "postrider endpoints create https://127.0.0.1:1024/ --type bank.happened";
    set_certificate(site, &format!("{create} --client-certificate FILE"), 3).await;
}

/// Sends the source `shop` a webhook with its sender's secret, and returns the outcome.
async fn send_to_source(site: &Site) -> String {
    let panel = Panel::open(site).await;
    let request = panel.client.post(format!("{}/incoming/shop", panel.url)).body("{}");
    let outcome =
        outcome(request.header("x-signature", signature(HMAC_SHA256, "new", b"{}"))).await;
    panel.close().await;
    outcome
}

async fn a_source_refuses_its_sender(site: &mut Site) {
    site.run(
        "postrider sources create shop --preset hmac --secret old --signature-header x-signature",
    )
    .await;
    assert!(send_to_source(site).await.starts_with("401"));
}

async fn a_source_has_the_former_limit(site: &mut Site) {
    site.run(
        "postrider sources create code --preset github --secret 0123456789abcdef0123 \
         --body-bytes-max 262144",
    )
    .await;
}

async fn a_token_expires(site: &mut Site) {
    site.run("postrider tokens create billing --days 2").await;
    site.sql("update postrider.access_token set used_at = now() where name = 'billing'").await;
}

async fn webhooks_are_paused(site: &mut Site) {
    create_endpoint(site, "hook", 500).await;
    site.admin.pause_subscription("webhook.delivery").await.unwrap();
    site.record("hook", 1).await;
}

async fn the_fan_out_of_webhooks_is_deleted(site: &mut Site) {
    create_endpoint(site, "hook", 500).await;
    site.work().await;
    site.has_engine = false;
    site.sql(
        "alter table postrider.subscription disable trigger keep_reserved;
         update postrider.subscription set deleted_at = now() where name = 'webhook.fanout';
         alter table postrider.subscription enable trigger keep_reserved;
         delete from postrider.route r using postrider.subscription s
           where s.id = r.subscription_id and s.name = 'webhook.fanout'",
    )
    .await;
    site.record("hook", 1).await;
}

async fn no_engine_has_a_master_key(site: &mut Site) {
    create_endpoint(site, "hook", 500).await;
    site.engine_keys = None;
    site.record("hook", 1).await;
}

async fn the_engines_have_another_master_key(site: &mut Site) {
    create_endpoint(site, "hook", 500).await;
    site.engine_keys = Some(MasterKeys::generate().to_string());
    site.is_engine_seen = true;
    site.record("hook", 1).await;
}

async fn a_secret_has_an_unknown_master_key(site: &mut Site) {
    site.keys = format!("{OTHER_KEY},{MASTER_KEY}");
    create_endpoint(site, "hook", 500).await;
    site.keys = MASTER_KEY.to_owned();
    site.record("hook", 1).await;
}

pub(super) fn ways() -> Vec<Way> {
    vec![
        way("then send a test", async |site, report| {
            site.outside.mend("crm");
            site.run(&format!("postrider endpoints test {}", report.about)).await;
        }),
        way("then send a test", async |site, report| {
            site.outside.mend("crm");
            press_on_alerts(site, &[&format!("Try now {}", report.about)]).await;
        }),
        way("then enable it and redeliver the missed events", async |site, report| {
            site.run(&format!("postrider endpoints enable {}", report.about)).await;
            redeliver(site, report).await;
        }),
        way("then enable it and redeliver the missed events", async |site, report| {
            press_on_alerts(site, &[&format!("Enable {}", report.about)]).await;
            redeliver(site, report).await;
        }),
        way("the missed events, or delete it", async |site, report| {
            site.outside.give_up("erp");
            site.run(&format!("postrider endpoints delete {}", report.about)).await;
        }),
        way("renew them: postrider endpoints update", async |site, report| {
            let command = report.command("postrider endpoints update");
            set_certificate(site, &command.replace("ID", report.word_after("endpoint")), 90).await;
        }),
        way("then let the sender send again", async |site, _| {
            site.run("postrider sources update shop --secret new").await;
            assert_eq!(send_to_source(site).await, "200 recorded");
        }),
        way("create new tokens, hand them out, and revoke these", async |site, report| {
            site.run("postrider tokens create billing-2").await;
            site.run(&format!("postrider tokens revoke {}", report.word_after("in use:"))).await;
        }),
        way("with the master key", use_keys_everywhere),
        way("restart the engines with that key", use_keys_everywhere),
        way("add that key to POSTRIDER_MASTER_KEY", async |site, report| {
            site.keys = format!("{MASTER_KEY},{OTHER_KEY}");
            use_keys_everywhere(site, report).await;
        }),
        way("if it is lost, replace those secrets", async |site, _| {
            let id = "select id from postrider.endpoint where label = 'hook'";
            let id = site.program.count(id).await;
            let server_with_new_key = Panel::open(site).await;
            site.run(&format!("postrider endpoints rotate {id} --overlap 0s")).await;
            server_with_new_key.close().await;
            site.wait_an_hour().await;
        }),
    ]
}

async fn redeliver(site: &Site, Report { about, .. }: &Report) {
    site.outside.mend("erp");
    site.run(&format!("postrider deliveries redeliver --endpoint {about} --since 1d")).await;
}

async fn use_keys_everywhere(site: &mut Site, _: &Report) {
    site.engine_keys = Some(site.keys.clone());
    site.start_engine().await;
    site.wait_an_hour().await;
}

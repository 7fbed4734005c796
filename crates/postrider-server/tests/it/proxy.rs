//! Webhooks and token requests through Tinyproxy.

use std::process::Stdio;

use postrider_testkit::free_port;

use crate::endpoints::declare;
use crate::http::{MASTER_KEY, Served};
use crate::logins::{Certificates, peer};
use crate::program::{Program, Running, command, end};

/// Starts a proxy with the login `ann:hidden`, and returns its address.
async fn tinyproxy(config: &str) -> (Running, String) {
    let port = free_port();
    let settings = format!("Port {port}\nListen 127.0.0.1\nBasicAuth ann hidden\n");
    std::fs::write(config, settings).unwrap();

    let mut command = tokio::process::Command::new("tinyproxy");
    command.args(["-d", "-c", config]);
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let proxy = Running::spawn(command);

    proxy.wait_for("listening on").await;
    (proxy, format!("127.0.0.1:{port}"))
}

#[tokio::test]
#[ignore = "full tier: needs Tinyproxy and Node"]
async fn webhooks_and_token_requests_use_the_proxy_of_the_setting_and_no_other() {
    let files = Certificates::new();
    let (proxy, address) = tinyproxy(&files.path("proxy.conf")).await;
    let receiver = Running::spawn(peer("receiver.mjs", &files.path("")));
    let origin = receiver.wait_for("https://127.0.0.1:").await;

    let authority = files.path("ca.pem");
    let right = format!("http://ann:hidd%65n@{address}");
    let flags = ["--webhook-ca-file", &authority, "--webhook-proxy-url", &right];
    let served = Served::serve(Program::migrated().await, &flags).await;
    declare(&served).await;
    served.post("/v1/endpoints", "", &files.settings(&origin)).await.error_for_status().unwrap();

    served.program.ok(&["record", "order.placed", "1"]).await;
    crate::endpoints::deliveries(&served, &1.into(), "completed", 1).await;
    proxy.wait_for(&origin.replace("https://", "CONNECT ")).await;

    let wrong = format!("http://ann:wrong@{address}");
    let test_with = async |variables: &[&str]| {
        let mut test = served.program.command(&["endpoints", "test", "1", "--json"]);
        test.args(["--master-key", MASTER_KEY, "--webhook-allow", "127.0.0.1"]).args(&flags[..2]);
        test.envs(variables.iter().map(|name| (name, &wrong)));
        test.env_remove("NO_PROXY").env_remove("no_proxy");
        end(test).await
    };
    let refused = test_with(&["POSTRIDER_WEBHOOK_PROXY_URL"]).await.code(1);
    refused.says("token URL: no connection: the proxy refused the login");
    test_with(&["HTTPS_PROXY", "https_proxy", "ALL_PROXY"]).await.code(0);
}

#[tokio::test]
async fn unusable_proxy_settings_are_refused_without_showing_the_password() {
    for (name, value, expected) in [
        ("POSTRIDER_WEBHOOK_PROXY_URL", "socks5://ann:hidden@127.0.0.1", "must begin with http://"),
        ("POSTRIDER_WEBHOOK_PROXY_GUARDS", "true", "needs --webhook-proxy-url"),
    ] {
        let mut list = command(&["endpoints", "list"]);
        list.env(name, value);
        assert!(!end(list).await.code(2).complains(expected).err.contains("hidden"));
    }
}

//! The manifests are valid, and their arguments, variables and probes work with the binary.

use std::path::Path;

use nix::sys::signal::Signal;
use postrider_testkit::wait_until;
use serde_json::Value;
use tokio::process::Command;

use super::operations::{server_with_roles, url_of};
use super::{ROOT, Shell, blocks, page};
use crate::program::{PATIENCE, Running, end};

/// Validates the manifests and returns the pod's specification.
async fn pod() -> Value {
    let tools = Path::new(ROOT).join("target/ci-tools/bin");
    assert!(tools.join("kubernetes-validate").is_file(), "run `cargo xtask setup`");
    let mut python = Command::new(tools.join("python3"));
    python.args(["crates/postrider-server/tests/validators/manifests.py", "deploy/kubernetes"]);
    python.current_dir(ROOT);
    let manifests = end(python).await.code(0).json();
    let template = &manifests["Deployment"]["spec"]["template"];
    let labels = &template["metadata"]["labels"];
    let service = &manifests["Service"]["spec"];
    assert_eq!(&service["selector"], labels);
    for kind in ["Deployment", "PodDisruptionBudget"] {
        assert_eq!(&manifests[kind]["spec"]["selector"]["matchLabels"], labels);
    }
    let port = &template["spec"]["containers"][0]["ports"][0];
    assert_eq!(service["ports"][0]["targetPort"], port["name"]);
    template["spec"].clone()
}

/// Returns a container's environment and command. `calls` are the page's arguments to `kubectl`.
fn container(container: &Value, calls: &str) -> (Shell, String) {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut shell = Shell::new();
    for variable in container["env"].as_array().unwrap() {
        let name = text(&variable["name"]);
        let secret = &variable["valueFrom"]["secretKeyRef"];
        assert!(page("docs/reference/settings.md").contains(&format!("`{name}`")), "{name}");
        let value = if secret.is_null() {
            // A free local port stands in for the pod's port.
            let address = format!("0.0.0.0:{}", container["ports"][0]["containerPort"]);
            text(&variable["value"]).replace(&address, "127.0.0.1:0")
        } else {
            assert!(calls.contains(&format!("secret generic {} ", text(&secret["name"]))));
            let flag = format!("--from-literal={}=", text(&secret["key"]));
            calls.split_whitespace().find_map(|word| word.strip_prefix(&flag)).unwrap().to_owned()
        };
        assert!(name != "POSTRIDER_LISTEN" || value == "127.0.0.1:0", "another port: {value}");
        shell = shell.with(&name, &value);
    }
    let arguments: Vec<_> = container["args"].as_array().unwrap().iter().map(text).collect();
    (shell, format!("exec postrider {} --json", arguments.join(" ")))
}

#[tokio::test]
#[ignore = "long tier: needs kubernetes-validate"]
async fn the_pod_starts_with_least_privileges_and_outlives_its_database() {
    let pod = pod().await;
    let mut server = server_with_roles().await;
    let [script] = blocks(&page("docs/operating/deploying.md"), "sh");
    let operator = Shell::new()
        .with("OWNER_URL", &url_of(&server, "postrider_owner"))
        .with("SERVER_URL", &url_of(&server, "postrider_server"));
    let calls = operator.ok(&format!("kubectl() {{ echo \"$@\"; }}\n{script}")).await.out;
    let (shell, migrate) = container(&pod["initContainers"][0], &calls);
    shell.ok(&migrate).await;
    let main = &pod["containers"][0];
    let (shell, serve) = container(main, &calls);
    let mut running = Running::spawn(shell.command(&serve));
    let ready: Value = serde_json::from_str(&running.wait_for("http_url").await).unwrap();

    let _ = postrider_tls::provider().install_default();
    let client = reqwest::Client::new();
    let url = ready["http_url"].as_str().unwrap();
    // Requests inside a cluster are not addressed to localhost.
    let get = |path: &str| client.get(format!("{url}{path}")).header("host", "postrider:8340");
    let probe = async |name: &str, expected: u16| {
        let request = &main[name]["httpGet"];
        assert_eq!(request["port"], main["ports"][0]["name"]);
        wait_until(name, PATIENCE, async || {
            let status = get(request["path"].as_str().unwrap()).send().await.unwrap().status();
            (status == expected).then_some(()).ok_or(status.to_string())
        })
        .await;
    };
    probe("startupProbe", 200).await;
    probe("readinessProbe", 200).await;
    assert_eq!(get("/v1/jobs").send().await.unwrap().status(), 403);
    let (_, create) = calls.lines().find_map(|line| line.split_once(" -- ")).unwrap();
    let created = shell.ok(&format!("{create} --json")).await.json();
    for path in ["/", "/v1/jobs", "/v1/endpoints", "/metrics"] {
        let response = get(path).bearer_auth(created["token"].as_str().unwrap()).send().await;
        assert_eq!(response.unwrap().status(), 200, "{path}");
    }

    server.kill_hard().await;
    probe("readinessProbe", 503).await;
    probe("livenessProbe", 200).await;
    server.restart().await.unwrap();
    probe("readinessProbe", 200).await;
    running.signal(Signal::SIGTERM);
    assert_eq!(running.exit_code().await, 0);
}

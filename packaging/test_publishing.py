"""Tests the uploads of release.py with the real Cargo and npm, against a local registry."""

import contextlib
import email.utils
import hashlib
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import formats
import release
from project import VERSION, TaskError, require, run
from sandbox import Sandbox

Response = tuple[int, object]


class Registry:
    """Imitates the crate registry, npm's registry, and GitHub's service for identity tokens."""

    def __init__(self) -> None:
        self.url = ""
        # The answers to GET, by the last part of the path.
        self.files: dict[str, object] = {}
        # How many crates it takes before the rate limit, and the pause that it then asks for.
        self.allowance = 0
        self.pause = 600
        self.staged: list[dict[str, str]] = []
        self.log: list[str] = []

    def answer(self, method: str, path: str, login: str, body: bytes) -> Response:
        name = path.rsplit("/", 1)[-1]
        if method == "GET":
            return (200, self.files[name]) if name in self.files else (404, {})
        if "/oidc/" in path:
            return (200, {"token": "trusted"}) if login == "Bearer identity" else (401, {})
        if path == "/api/v1/crates/new":
            return self.take_crate(body) if login == "token" else (403, {})

        if "/-/stage/" in path:
            self.staged.append({"packageName": name, "version": VERSION})
            self.log.append(f"staged {name} by {login}")
        else:
            self.files[name] = json.loads(body)
            self.log.append(f"published {name} by {login}")
        return 200, {}

    def take_crate(self, body: bytes) -> Response:
        if not self.allowance:
            then = email.utils.formatdate(time.time() + self.pause, usegmt=True)
            return 429, {"errors": [{"detail": f"Please try again after {then} or email us."}]}

        end = 4 + int.from_bytes(body[:4], "little")
        name, archive = json.loads(body[4:end])["name"], body[end + 4 :]
        checksum = hashlib.sha256(archive).hexdigest()
        entry = {"name": name, "vers": VERSION, "deps": [], "features": {}, "cksum": checksum}
        self.files |= {name: entry, f"{name}.crate": archive}
        self.allowance -= 1
        self.log.append(name)
        return 200, {}


@contextlib.contextmanager
def serve() -> Iterator[Registry]:
    registry = Registry()

    class Handler(BaseHTTPRequestHandler):
        def respond(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            path, login = self.path.split("?")[0], self.headers.get("Authorization", "")
            status, answer = registry.answer(self.command, path, login, body)
            content = answer if isinstance(answer, bytes) else json.dumps(answer).encode()

            self.send_response(status)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, *_: object) -> None:
            pass

    for method in ("GET", "POST", "PUT"):
        setattr(Handler, f"do_{method}", Handler.respond)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        registry.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield registry
        server.shutdown()


def require_failure(reason: str, action: Callable[[], object]) -> None:
    try:
        action()
    except TaskError as error:
        require(reason in str(error), f"expected {reason!r}, but got: {error}")
    else:
        raise TaskError(f"expected a failure with {reason!r}")


def write_workspace(directory: Path, names: list[str]) -> None:
    """Writes empty crates, each of which depends on those after it."""
    for place, name in enumerate(names):
        manifest = f'[package]\nname = "{name}"\nversion = "{VERSION}"\n[dependencies]\n'
        for other in names[place + 1 :]:
            manifest += f'{other} = {{ path = "../{other}", version = "*", registry = "local" }}\n'

        (directory / name / "src").mkdir(parents=True)
        (directory / name / "src/lib.rs").touch()
        (directory / name / "Cargo.toml").write_text(manifest)
    (directory / "Cargo.toml").write_text(f"[workspace]\nmembers = {names}\n")


def choice(_: Sandbox) -> None:
    require(release.registries("", "1.0.0") == [], "an empty choice publishes")
    require(release.registries("maven, npm", "1.0.0") == ["npm", "maven"], "a choice is lost")
    require(release.registries("maven npm", "1.0.0-rc.1") == ["npm"], "Central gets a pre-release")
    require_failure("choose from", lambda: release.registries("cargo", "1.0.0"))


def crates(box: Sandbox) -> None:
    names = ["first", "second", "third"]
    workspace = box.home / "workspace"
    write_workspace(workspace, names)

    with serve() as registry:
        registry.files["config.json"] = {
            "api": registry.url,
            "dl": f"{registry.url}/{{crate}}.crate",
        }
        env = os.environ | {
            "CARGO_HOME": str(box.home / "cargo"),
            "CARGO_TARGET_DIR": str(box.home / "target"),
            "CARGO_REGISTRY_DEFAULT": "local",
            "CARGO_REGISTRIES_LOCAL_INDEX": f"sparse+{registry.url}/",
            "CARGO_REGISTRIES_LOCAL_TOKEN": "token",
        }
        run("cargo", "generate-lockfile", cwd=workspace, env=env)
        pauses: list[float] = []

        def wait_for_one(pause: float) -> None:
            pauses.append(pause)
            registry.allowance = 1

        def publish(sleep: Callable[[float], None] = wait_for_one, **changes: str) -> None:
            release.publish_crates(names, workspace, env | changes, sleep)

        require_failure("Cargo failed", lambda: publish(CARGO_REGISTRIES_LOCAL_TOKEN="wrong"))
        require_failure("still refuses first", lambda: publish(lambda _: None))

        registry.allowance, registry.pause = 1, 86_400
        require_failure("rerun then", publish)

        registry.pause = 1200
        publish()
        publish()
        require(registry.log == names[::-1], f"the registry took {registry.log}")
        require([pause > 600 for pause in pauses] == [True, True], f"it waited {pauses} s")


def npm(box: Sandbox) -> None:
    box.add_node()
    file = box.home / "package.tgz"
    file.write_bytes(formats.npm_package("one", {}))

    with serve() as registry:
        registry.files |= {"stage": {"items": registry.staged, "total": 0}}
        registry.files |= {"identity": {"value": "identity"}}
        env = {name: box.env[name] for name in ("HOME", "PATH", "NPM_CONFIG_UPDATE_NOTIFIER")}
        env |= {
            "NPM_CONFIG_REGISTRY": registry.url,
            "GITHUB_ACTIONS": "true",
            "ACTIONS_ID_TOKEN_REQUEST_URL": f"{registry.url}/identity",
            "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "request",
        }

        # The registry trusts no workflow for a package that does not exist yet.
        settings = box.home / ".npmrc"
        settings.write_text(f"{registry.url.removeprefix('http:')}/:_authToken=${{NPM_TOKEN}}\n")
        untrusted = {"NPM_TOKEN": "token", "ACTIONS_ID_TOKEN_REQUEST_URL": f"{registry.url}/none"}
        for _ in range(2):
            release.publish_to_npm("one", file, env | untrusted)

        settings.unlink()
        for _ in range(2):
            release.publish_to_npm("one", file, env | {"NPM_TOKEN": ""})

        expected = ["staged one by Bearer token", "published one by Bearer trusted"]
        require(registry.log == expected, f"the registry saw {registry.log}")

"""The steps of the release workflow that are more than one command. They read target/dist."""

import argparse
import base64
import email.utils
import json
import os
import re
import secrets
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import zipfile
from collections.abc import Callable, Mapping
from pathlib import Path

from archives import File, Files, text, zip_archive
from platforms import PLATFORMS
from project import DIST, PACKAGE, ROOT, VERSION, TaskError, require, run

# How long Maven Central may take to answer, and to validate an upload, in seconds.
TIMEOUT = 600

REGISTRIES = ("crates", "pypi", "npm", "maven")

# How long to wait at the crate registry's rate limit, in seconds. It takes a new crate every ten
# minutes, and its index needs a moment to show those that it took.
PAUSE_MIN = 60
PAUSE_DEFAULT = 600
PAUSE_MAX = 1800
# How often in a row the registry may take no crate.
REFUSALS_MAX = 3


def plan() -> None:
    """Compares a pushed tag with the version, and prints the workflow's matrices."""
    if os.environ.get("GITHUB_EVENT_NAME") == "push":
        tag = setting("GITHUB_REF_NAME")
        require(tag == f"v{VERSION}", f"the tag is {tag}, but Cargo.toml has version {VERSION}")

    rows = []
    for platform in PLATFORMS:
        # The packages that the platform's SBOM describes.
        patterns = [
            platform.stem + (".zip" if platform.is_windows else ".tar.gz"),
            f"*-{platform.wheel.format('*')}.whl",
            f"*-{platform.npm}.tgz",
            f"*-{platform.java}-maven.zip",
            *([f"*_{platform.debian}.deb"] if platform.debian else []),
        ]
        row = {
            field: getattr(platform, field)
            for field in ("name", "stem", "rust", "runner", "is_musl")
        }
        rows.append(row | {"packages": ",".join(patterns)})
    print(f"platforms={json.dumps(rows)}")
    print(f"registries={json.dumps(registries(os.environ.get('REGISTRIES', ''), VERSION))}")


def registries(chosen: str, version: str) -> list[str]:
    """Leaves Maven Central out of a pre-release, because a release fills its monthly allowance."""
    names = chosen.replace(",", " ").split()
    for name in names:
        require(name in REGISTRIES, f"REGISTRIES has {name!r}: choose from {', '.join(REGISTRIES)}")
    return [
        name for name in REGISTRIES if name in names and (name != "maven" or "-" not in version)
    ]


def setting(name: str) -> str:
    require(os.environ.get(name), f"{name} is not set: see packaging/README.md")
    return os.environ[name]


def require_files(names: list[str]) -> None:
    """Refuses an incomplete release, because a registry never lets a version be replaced."""
    missing = [name for name in names if not (DIST / name).is_file()]
    require(not missing, f"{DIST} lacks {', '.join(missing)}")


def crates() -> None:
    names = [path.name.removesuffix(f"-{VERSION}.crate") for path in DIST.glob("*.crate")]
    require(names, f"{DIST} has no crates")
    publish_crates(sorted(names), ROOT, os.environ, time.sleep)


def publish_crates(
    names: list[str], workspace: Path, env: Mapping[str, str], sleep: Callable[[float], None]
) -> None:
    """Publishes the crates that the registry lacks. Cargo itself gives up at the rate limit."""
    before: list[str] = []
    refusals = 0
    while missing := [name for name in names if not has_crate(name, env)]:
        refusals = refusals + 1 if missing == before else 0
        require(refusals < REFUSALS_MAX, f"the registry still refuses {', '.join(missing)}")
        before = missing

        # The workflow's tests have verified the crates.
        command = ["cargo", "publish", "--locked", "--no-verify"]
        command += [f"--package={name}" for name in missing]
        done = subprocess.run(
            command, cwd=workspace, env=env, stderr=subprocess.PIPE, text=True, check=False
        )
        print(done.stderr, end="")
        if done.returncode == 0:
            return

        require("status 429" in done.stderr, "Cargo failed; a rerun skips the published crates")
        pause = pause_after(done.stderr)
        print(f"waiting {pause:.0f} s for the registry's rate limit")
        sleep(pause)


def has_crate(name: str, env: Mapping[str, str]) -> bool:
    # Inside the workspace, Cargo would describe our own copy.
    with tempfile.TemporaryDirectory() as elsewhere:
        command = ["cargo", "info", f"{name}@{VERSION}"]
        done = subprocess.run(command, cwd=elsewhere, env=env, capture_output=True, check=False)
    return done.returncode == 0


def pause_after(refusal: str) -> float:
    """Returns the seconds until the time that the registry names."""
    named = re.search(r"try again after (.+? GMT)", refusal)
    if not named:
        return PAUSE_DEFAULT

    pause = email.utils.parsedate_to_datetime(named[1]).timestamp() - time.time()
    require(pause <= PAUSE_MAX, f"the registry takes no crate before {named[1]}: rerun then")
    return max(pause + 1, PAUSE_MIN)


def npm() -> None:
    """Publishes the launcher after the packages that it needs."""
    files = {f"{PACKAGE}-{each.npm}": f"{PACKAGE}-{VERSION}-{each.npm}.tgz" for each in PLATFORMS}
    files |= {name: f"{name}-{VERSION}.tgz" for name in (PACKAGE, "postrider-client")}
    require_files(list(files.values()))

    for name, file in files.items():
        publish_to_npm(name, DIST / file, os.environ)


def publish_to_npm(name: str, file: Path, env: Mapping[str, str]) -> None:
    """Publishes as a trusted publisher. A token can only stage, but it can create a package."""
    view = ["npm", "view", f"{name}@{VERSION}", "version"]
    if subprocess.run(view, env=env, capture_output=True, check=False).stdout.strip():
        print(f"{name} is already published")
        return

    channel = "--tag=next" if "-" in VERSION else "--tag=latest"
    if not env.get("NPM_TOKEN"):
        print(run("npm", "publish", file, channel, env=env), end="")
        return

    staged = json.loads(run("npm", "stage", "list", "--json", env=env))
    if not any((each["packageName"], each["version"]) == (name, VERSION) for each in staged):
        print(run("npm", "stage", "publish", file, channel, env=env), end="")
    print(f"::warning::{name} is staged, and waits for a maintainer's `npm stage approve`")


def maven() -> None:
    """Uploads the Java artifacts as one signed bundle, and waits for the portal to accept it."""
    stems = [f"{PACKAGE}-{VERSION}-{platform.java}" for platform in PLATFORMS]
    stems += [f"{PACKAGE}-all-{VERSION}", f"postrider-client-{VERSION}"]
    packages = [f"{stem}-maven.zip" for stem in stems]
    require_files(packages)

    files: Files = {}
    for package in packages:
        with zipfile.ZipFile(DIST / package) as archive:
            files |= {name: File(archive.read(name)) for name in archive.namelist()}
    deployment = upload(zip_archive(files | signatures(files)))

    deadline = time.monotonic() + TIMEOUT
    while time.monotonic() < deadline:
        status = json.loads(ask_portal(f"status?id={deployment}"))
        state = status["deploymentState"]
        require(state != "FAILED", f"Maven Central refused the bundle: {status.get('errors')}")
        if state in ("PUBLISHING", "PUBLISHED"):
            print(f"Maven Central accepted the deployment {deployment}")
            return
        time.sleep(5)
    raise TaskError(f"the deployment {deployment} is not validated yet: look at it in the portal")


def signatures(files: Files) -> Files:
    with tempfile.TemporaryDirectory() as home:
        key, passphrase, content = (Path(home, name) for name in ("key", "passphrase", "content"))
        key.write_text(setting("MAVEN_GPG_KEY"))
        passphrase.write_text(os.environ.get("MAVEN_GPG_PASSPHRASE", ""))
        gpg = ["gpg", f"--homedir={home}", "--batch", "--quiet", "--pinentry-mode=loopback"]
        gpg.append(f"--passphrase-file={passphrase}")
        run(*gpg, "--import", key)

        signed = {}
        for name, file in files.items():
            if name.endswith((".jar", ".pom")):
                content.write_bytes(file.content)
                signature = run(*gpg, "--armor", "--detach-sign", "--output=-", content)
                signed[f"{name}.asc"] = text(signature)
        return signed


def upload(bundle: bytes) -> str:
    boundary = secrets.token_hex(16)
    head = (
        f"--{boundary}\r\n"
        f'Content-Disposition: form-data; name="bundle"; filename="postrider-{VERSION}.zip"\r\n'
        "Content-Type: application/octet-stream\r\n\r\n"
    )
    body = head.encode() + bundle + f"\r\n--{boundary}--\r\n".encode()
    kind = f"multipart/form-data; boundary={boundary}"
    return ask_portal("upload?publishingType=AUTOMATIC", body, kind)


def ask_portal(path: str, body: bytes = b"", kind: str = "application/json") -> str:
    url = f"{setting('MAVEN_CENTRAL_URL').rstrip('/')}/api/v1/publisher/{path}"
    token = base64.b64encode(setting("MAVEN_CENTRAL_TOKEN").encode()).decode()
    request = urllib.request.Request(url, body, {"Content-Type": kind})
    request.add_unredirected_header("Authorization", f"Bearer {token}")
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
            return str(response.read().decode().strip())
    except urllib.error.HTTPError as error:
        raise TaskError(f"{url} answered {error.code}: {error.read(1000)!r}") from error


STEPS = {"plan": plan, "crates": crates, "npm": npm, "maven": maven}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("step", choices=STEPS)
    try:
        STEPS[parser.parse_args().step]()
    except (TaskError, OSError) as error:
        sys.exit(f"error: {error}")

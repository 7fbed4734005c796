"""Installs the packages in target/dist into clean directories, and runs them there."""

import argparse
import os
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from unittest import SkipTest

import test_binaries
import test_choice
import test_contents
import test_handlers
import test_launcher
import test_publishing
import test_sinks
import test_sources
from platforms import host
from project import TaskError, announce, require_utf8, select
from sandbox import Sandbox

Tests = dict[str, Callable[[Sandbox], None]]

BINARIES: Tests = {
    "checksums": test_contents.checksums,
    "contents": test_contents.contents,
    "portable": test_contents.portable,
    "pip-choice": test_choice.pip,
    "npm-choice": test_choice.npm,
    "launcher": test_launcher.launcher,
    "launcher-libc": test_launcher.libc,
    "tar": test_binaries.tar,
    "static": test_binaries.static,
    "deb": test_binaries.deb,
    "wheel": test_binaries.wheel,
    "npm": test_binaries.npm,
    "jar": test_binaries.jar,
}
HANDLERS: Tests = {
    "python": test_handlers.python,
    "node": test_handlers.node,
    "java": test_handlers.java,
    "gradle": test_handlers.gradle,
    "qemu": test_handlers.qemu,
}
SINKS: Tests = {
    "kafka": test_sinks.kafka,
    "kafka-tls": test_sinks.kafka_tls,
    "aws": test_sinks.aws,
}
SOURCES: Tests = {
    "git": test_sources.git,
    "tutorial": test_sources.tutorial,
    "java-client": test_sources.java,
    "crates": test_sources.crates,
    "verify": test_sources.verify,
}
PUBLISHING: Tests = {
    "registries": test_publishing.choice,
    "crates-upload": test_publishing.crates,
    "npm-upload": test_publishing.npm,
}
GROUPS = {
    "binaries": BINARIES,
    "handlers": HANDLERS,
    "sinks": SINKS,
    "sources": SOURCES,
    "publishing": PUBLISHING,
}
TESTS = BINARIES | HANDLERS | SINKS | SOURCES | PUBLISHING
LINUX_ONLY = {"contents", "launcher-libc", "deb", "qemu", *SINKS, *SOURCES, *PUBLISHING}


def outcome_of(name: str) -> str:
    announce(name)
    begin = time.monotonic()

    # Not `mkdtemp`: on Windows, PostgreSQL could not enter an administrator's private directory.
    directory = Path(tempfile.gettempdir(), f"postrider-{secrets.token_hex(4)}").resolve()
    directory.mkdir()
    try:
        if name in LINUX_ONLY and host().system != "linux":
            raise SkipTest("it needs Linux with glibc")
        TESTS[name](Sandbox(directory))
    except SkipTest as reason:
        print(f"skipped: {reason}")
        return "skipped"
    except (TaskError, OSError, subprocess.SubprocessError) as error:
        print(f"FAILED {name}: {error}")
        return "failed"
    finally:
        shutil.rmtree(directory, ignore_errors=True)

    print(f"passed in {time.monotonic() - begin:.0f} s")
    return "passed"


def main() -> int:
    parser = argparse.ArgumentParser(prog="cargo xtask test-install", description=__doc__)
    groups = " or ".join(f"{name} ({', '.join(tests)})" for name, tests in GROUPS.items())
    parser.add_argument("parts", nargs="*", help=f"{groups}; default: all")
    named = [name for part in parser.parse_args().parts for name in GROUPS.get(part, [part])]
    names = select(named, list(TESTS))
    require_utf8()

    # xtask forwards Ctrl-C as SIGTERM. Exiting through an exception stops the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    os.umask(0o022)

    outcomes: dict[str, list[str]] = {"passed": [], "skipped": [], "failed": []}
    for name in names:
        outcomes[outcome_of(name)].append(name)

    announce("done")
    for outcome, parts in outcomes.items():
        print(f"{outcome}: {', '.join(parts) or 'none'}")
    return 1 if outcomes["failed"] else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except TaskError as error:
        sys.exit(f"error: {error}")

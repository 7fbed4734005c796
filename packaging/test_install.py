"""Installs the packages in target/dist into clean directories, and runs them there."""

import argparse
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import test_binaries
import test_sinks
import test_sources
from project import TaskError, announce, select
from sandbox import Sandbox

Tests = dict[str, Callable[[Sandbox], None]]

BINARIES: Tests = {
    "checksums": test_binaries.checksums,
    "tar": test_binaries.tar,
    "deb": test_binaries.deb,
    "wheel": test_binaries.wheel,
    "npm": test_binaries.npm,
    "jar": test_binaries.jar,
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
GROUPS = {"binaries": BINARIES, "sinks": SINKS, "sources": SOURCES}
TESTS = BINARIES | SINKS | SOURCES


def passes(name: str) -> bool:
    announce(name)
    begin = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="postrider-install-") as directory:
        try:
            TESTS[name](Sandbox(Path(directory)))
        except (TaskError, OSError, subprocess.SubprocessError) as error:
            print(f"FAILED {name}: {error}")
            return False
    print(f"passed in {time.monotonic() - begin:.0f} s")
    return True


def main() -> int:
    parser = argparse.ArgumentParser(prog="cargo xtask test-install", description=__doc__)
    groups = " or ".join(f"{name} ({', '.join(tests)})" for name, tests in GROUPS.items())
    parser.add_argument("parts", nargs="*", help=f"{groups}; default: all")
    named = [name for part in parser.parse_args().parts for name in GROUPS.get(part, [part])]
    names = select(named, list(TESTS))
    # xtask forwards Ctrl-C as SIGTERM. Exiting through an exception stops the servers.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    os.umask(0o022)
    failed = [name for name in names if not passes(name)]
    announce(f"failed: {', '.join(failed)}" if failed else "done")
    print(f"{len(names) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except TaskError as error:
        sys.exit(f"error: {error}")

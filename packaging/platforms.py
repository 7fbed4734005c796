"""The platforms that have packages, and the name that each tool gives them."""

# A row of the table stays on one line.
# ruff: noqa: E501

import platform
import sys
from dataclasses import dataclass

from project import PACKAGE, VERSION, TaskError


@dataclass(frozen=True)
class Platform:
    # Plain "linux" has glibc.
    system: str
    machine: str
    rust: str
    # Node's `process.platform` and `process.arch`, and a suffix for musl.
    npm: str
    # Where the Java library looks: the classifier of os-maven-plugin, and a suffix for musl.
    java: str
    # The wheel's tag, with a place for the oldest version of glibc, musl or macOS.
    wheel: str
    # Empty where there is no Debian package.
    debian: str
    # The machine on which the release workflow builds and tests.
    runner: str

    @property
    def name(self) -> str:
        return f"{self.machine}-{self.system}"

    @property
    def stem(self) -> str:
        """The name of the archive and of the SBOM, without a suffix."""
        return f"postrider-{VERSION}-{self.name}"

    @property
    def is_linux(self) -> bool:
        return self.system in ("linux", "linux-musl")

    @property
    def is_musl(self) -> bool:
        return self.system == "linux-musl"

    @property
    def is_windows(self) -> bool:
        return self.system == "windows"

    @property
    def executable(self) -> str:
        return "postrider.exe" if self.is_windows else "postrider"

    @property
    def has_kafka(self) -> bool:
        return not self.is_windows

    @property
    def selection(self) -> list[str]:
        """What Cargo builds: the program with every sink that the platform supports."""
        features = "--all-features" if self.has_kafka else "--features=sqs,sns,pubsub"
        return [f"--package={PACKAGE}", features]


# fmt: off
PLATFORMS = [
    Platform("linux",      "x86_64",  "x86_64-unknown-linux-gnu",   "linux-x64",        "linux-x86_64",        "manylinux_{}_x86_64",  "amd64", "ubuntu-24.04"),
    Platform("linux",      "aarch64", "aarch64-unknown-linux-gnu",  "linux-arm64",      "linux-aarch_64",      "manylinux_{}_aarch64", "arm64", "ubuntu-24.04-arm"),
    Platform("linux-musl", "x86_64",  "x86_64-unknown-linux-musl",  "linux-x64-musl",   "linux-x86_64-musl",   "musllinux_{}_x86_64",  "",      "ubuntu-24.04"),
    Platform("linux-musl", "aarch64", "aarch64-unknown-linux-musl", "linux-arm64-musl", "linux-aarch_64-musl", "musllinux_{}_aarch64", "",      "ubuntu-24.04-arm"),
    Platform("macos",      "x86_64",  "x86_64-apple-darwin",        "darwin-x64",       "osx-x86_64",          "macosx_{}_x86_64",     "",      "macos-15-intel"),
    Platform("macos",      "aarch64", "aarch64-apple-darwin",       "darwin-arm64",     "osx-aarch_64",        "macosx_{}_arm64",      "",      "macos-15"),
    Platform("windows",    "x86_64",  "x86_64-pc-windows-gnu",      "win32-x64",        "windows-x86_64",      "win_amd64",            "",      "windows-2025"),
]
# fmt: on


def find(system: str, machine: str) -> Platform:
    for known in PLATFORMS:
        if (known.system, known.machine) == (system, machine):
            return known
    names = ", ".join(known.name for known in PLATFORMS)
    raise TaskError(f"there are no packages for {system} on {machine}, only for {names}")


def host() -> Platform:
    system = {"darwin": "macos", "win32": "windows"}.get(sys.platform, sys.platform)
    if system == "linux" and platform.libc_ver()[0] != "glibc":
        system = "linux-musl"

    machine = platform.machine().lower()
    return find(system, {"amd64": "x86_64", "arm64": "aarch64"}.get(machine, machine))

"""Builds the portable program, and determines which systems a program runs on.

Zig links against an old glibc without needing an old system. A static musl build would also run
anywhere, but it would bypass the system's name service configuration and use musl's allocator.
"""

import json
import os
import re
import sys
import tomllib
from pathlib import Path

from project import MACHINE, PORTABLE_CFG, ROOT, SELECTION, TARGET, VERSION, require, run

# The oldest glibc that Rust supports is 2.17.
GLIBC_MINOR = 17
# The libraries that every glibc system has.
SYSTEM_LIBRARY = re.compile(r"(lib(c|m|dl|rt|util|pthread|gcc_s)|ld-linux[-\w]*)\.so\.\d")


def build() -> Path:
    """Compiles the program with the release profile and every feature."""
    cargo_home = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo")
    target = ROOT / (os.environ.get("CARGO_TARGET_DIR") or "target")
    zigbuild = Path(sys.executable).with_name("cargo-zigbuild")
    compiler = f"{zigbuild} zig cc -- -target {MACHINE}-linux-gnu.2.{GLIBC_MINOR} -fno-sanitize=all"
    environment = os.environ | {
        "CARGO_ZIGBUILD_PYTHON_PATH": sys.executable,
        # Keeps the builder's home directory out of panic messages. It also overrides personal
        # flags such as `target-cpu=native`, which would make the program unportable.
        "CARGO_ENCODED_RUSTFLAGS": f"{PORTABLE_CFG}\x1f--remap-path-prefix={cargo_home}=cargo",
        # librdkafka's `configure` ignores the compilers that cargo-zigbuild sets for the target.
        "CC": compiler,
        # It only probes for C++, and `zig c++` would compile its standard library to answer.
        "CXX": compiler,
        # Hides this machine's libraries from `configure`.
        "PKG_CONFIG_LIBDIR": os.devnull,
        "PKG_CONFIG_PATH": "",
    }
    options = ["--release", "--locked", *SELECTION, f"--target-dir={target}"]
    run(zigbuild, "zigbuild", *options, f"--target={TARGET}.2.{GLIBC_MINOR}", env=environment)
    program = target / TARGET / "release/postrider"
    minor = glibc_minor(program)
    require(minor == GLIBC_MINOR, f"{program} needs glibc 2.{minor}, not 2.{GLIBC_MINOR}")
    libraries = extra_libraries(program)
    require(not libraries, f"{program} is not portable: it needs {libraries}")
    return program


def check(program: Path) -> None:
    """Rejects another version, and warns about missing sinks and about shared libraries."""
    version = run(program, "--version").strip()
    expected = f"postrider {VERSION}"
    require(version == expected, f"{program} is not {expected}: it reports {version[:60]!r}")
    if libraries := extra_libraries(program):
        print(f"warning: the packages will need {libraries} without declaring it", file=sys.stderr)
    if sinks := missing_sinks(program):
        print(f"warning: the packages will lack the sinks {sinks}", file=sys.stderr)


def missing_sinks(program: Path) -> str:
    """Lists the sinks that have a Cargo feature and that the program does not offer."""
    manifest = tomllib.loads((ROOT / "crates/postrider-sinks/Cargo.toml").read_text())
    features = {name for name in manifest["features"] if not name.startswith("_")}
    # Without the variables that could name a configuration file.
    listed = json.loads(run(program, "subscriptions", "sinks", "--json", env={}))
    return ", ".join(sorted(features - {"default", "trial"} - {sink["sink"] for sink in listed}))


def extra_libraries(program: Path) -> str:
    """Lists the shared libraries that the program needs and a system may lack."""
    needed = re.findall(r"\(NEEDED\).*\[(.+)\]", run("readelf", "--dynamic", program))
    return ", ".join(name for name in needed if not SYSTEM_LIBRARY.fullmatch(name))


def glibc_minor(program: Path) -> int:
    """Returns the minor version of the oldest glibc that can run the program."""
    versions = re.findall(r"GLIBC_2\.(\d+)", run("readelf", "--version-info", "--wide", program))
    return max([GLIBC_MINOR, *map(int, versions)])

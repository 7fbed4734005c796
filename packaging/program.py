"""Builds the portable program, and checks that a program is fit to be packaged.

Zig links against an old glibc without needing an old system. The static program for musl runs on
any Linux, but does not replace that one: it bypasses glibc's name service and allocator.
"""

import json
import os
import shutil
import sys
import tomllib
from pathlib import Path

from executables import OLDEST, Executable, inspect
from platforms import Platform, host
from project import PORTABLE_CFG, ROOT, VERSION, require, run

# What glibc usually gives the threads of librdkafka. musl gives them 128 kB unless the program's
# header asks for more, as Zig's linker makes it do.
THREAD_STACK_MIN = 8 << 20


def build(platform: Platform) -> Executable:
    """Compiles the program for a platform that this machine runs, with the release profile."""
    oldest = ".".join(map(str, OLDEST[platform.system]))
    cargo_home = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo")
    target = ROOT / (os.environ.get("CARGO_TARGET_DIR") or "target")
    environment = os.environ | {
        # Keeps the builder's home directory out of panic messages. It also overrides personal
        # flags such as `target-cpu=native`, which would make the program unportable.
        "CARGO_ENCODED_RUSTFLAGS": f"{PORTABLE_CFG}\x1f--remap-path-prefix={cargo_home}=cargo",
        # Hides this machine's libraries from librdkafka's `configure`.
        "PKG_CONFIG_LIBDIR": os.devnull,
        "PKG_CONFIG_PATH": "",
    }

    cargo = ["cargo", "build", f"--target={platform.rust}"]
    if platform.system == "macos":
        environment["MACOSX_DEPLOYMENT_TARGET"] = oldest
    elif platform.is_linux:
        # The static program brings its own musl, so only glibc's version is chosen.
        version = "" if platform.is_musl else f".{oldest}"
        zigbuild = str(Path(sys.executable).with_name("cargo-zigbuild"))
        cargo = [zigbuild, "zigbuild", f"--target={platform.rust}{version}"]
        zig_target = platform.rust.replace("-unknown", "") + version
        compiler = f"{zigbuild} zig cc -- -target {zig_target} -fno-sanitize=all"
        environment |= {
            "CARGO_ZIGBUILD_PYTHON_PATH": sys.executable,
            # librdkafka's `configure` ignores the compilers that cargo-zigbuild sets.
            "CC": compiler,
            # It only probes for C++, and `zig c++` would compile its standard library to answer.
            "CXX": compiler,
        }

    options = ["--release", "--locked", *platform.selection, f"--target-dir={target}"]
    run(*cargo, *options, env=environment)
    program = inspect(target / platform.rust / "release" / platform.executable)
    require_portable(program)
    return program


def require_portable(program: Executable) -> None:
    problem = f"the program for {program.platform.name} is not portable"
    require(not program.extra_libraries, f"{problem}: it needs {program.extra_libraries}")
    oldest = OLDEST[program.platform.system]
    require(program.oldest == oldest, f"{problem}: it needs version {program.oldest}, not {oldest}")

    if program.platform.is_musl:
        hint = f"link it with Zig, or with `-z stack-size={THREAD_STACK_MIN}`"
        is_enough = program.thread_stack >= THREAD_STACK_MIN
        require(is_enough, f"{problem}: the stacks of its C threads are too small; {hint}")


def check(program: Executable) -> None:
    """Rejects another version, and warns about missing sinks and about shared libraries."""
    expected = f"postrider {VERSION}"
    warning = f"warning: the packages for {program.platform.name} will"

    if can_run(program.platform):
        version = run(*command(program), "--version").strip()
        require(version == expected, f"{program.path} is {version[:60]!r}, not {expected}")
        if sinks := missing_sinks(program):
            print(f"{warning} lack the sinks {sinks}", file=sys.stderr)
    else:
        user_agent = f"Postrider/{VERSION}".encode()
        require(user_agent in program.path.read_bytes(), f"{program.path} is not {expected}")

    if libraries := program.extra_libraries:
        print(f"{warning} need {libraries} without declaring it", file=sys.stderr)


def emulator(platform: Platform) -> list[str]:
    """Returns the command that runs Linux programs of another processor, if it is installed."""
    qemu = shutil.which(f"qemu-{platform.machine}")
    libraries = Path(f"/usr/{platform.machine}-linux-gnu")
    if platform != host() and platform.system == "linux" and qemu and libraries.is_dir():
        return [qemu, "-L", str(libraries)]
    return []


def can_run(platform: Platform) -> bool:
    is_static_for_host = platform.is_musl and host().is_linux and platform.machine == host().machine
    return platform == host() or is_static_for_host or bool(emulator(platform))


def command(program: Executable) -> list[str]:
    return [*emulator(program.platform), str(program.path)]


def missing_sinks(program: Executable) -> str:
    """Lists the sinks of the program's platform that the program does not offer."""
    manifest = tomllib.loads((ROOT / "crates/postrider-sinks/Cargo.toml").read_text())
    sinks = {name for name in manifest["features"] if not name.startswith("_")}
    sinks -= {"default", "trial"}
    if not program.platform.has_kafka:
        sinks.remove("kafka")

    # Without the variables that could name a configuration file. Windows needs this one.
    environment = {name: value for name, value in os.environ.items() if name == "SYSTEMROOT"}
    listed = json.loads(run(*command(program), "subscriptions", "sinks", "--json", env=environment))
    return ", ".join(sorted(sinks - {sink["sink"] for sink in listed}))

"""Builds the packages of a release, replacing the contents of target/dist."""

import argparse
import json
import shutil
import sys
from pathlib import Path

import clients
import dependencies
import formats
import program
from archives import Files, read, text
from executables import Executable, inspect
from platforms import find, host
from project import (
    DIST,
    LICENSE_FILES,
    PORTABLE,
    ROOT,
    VERSION,
    TaskError,
    announce,
    require,
    require_utf8,
    run,
    select,
    sha256,
)

PROGRAM_PARTS = ["program", *formats.BUILDERS]
PARTS = ["crates", *clients.BUILDERS, *PROGRAM_PARTS]


def recreate(directory: Path) -> None:
    if directory.exists():
        shutil.rmtree(directory)
    directory.mkdir(parents=True)


def package_crates() -> None:
    """Packages the publishable crates. The installation tests compile them."""
    announce("source crates")
    metadata = json.loads(run("cargo", "metadata", "--no-deps", "--format-version=1"))
    names = [package["name"] for package in metadata["packages"] if package["publish"] is None]
    packages = [f"--package={name}" for name in names]
    run("cargo", "package", "--quiet", "--locked", "--no-verify", "--allow-dirty", *packages)
    for name in names:
        shutil.copy(Path(metadata["target_directory"], "package", f"{name}-{VERSION}.crate"), DIST)


def prebuilt(paths: list[Path], parts: list[str]) -> list[Executable]:
    """Checks the programs of `--program`, before anything is replaced."""
    found: dict[str, Executable] = {}
    for path in paths:
        is_in_dist = path.resolve().is_relative_to(DIST.resolve())
        require(not is_in_dist, "move the program out of target/dist, which this task replaces")

        executable = inspect(path)
        platform = executable.platform
        require(platform.name not in found, f"{path} is the second program for {platform.name}")
        program.check(executable)
        if "deb" in parts and platform.debian:
            hint = f"install qemu-user and libc6-{platform.debian}-cross, or omit the part deb"
            require(program.can_run(platform), f"cannot run {path} for its completions: {hint}")
        found[platform.name] = executable
    return [found[name] for name in sorted(found)]


def stage(executable: Executable, licenses: Files) -> None:
    """Puts the program and its licences into target/portable."""
    # Read first, because the prebuilt program may be the one staged by an earlier run.
    content = executable.path.read_bytes()
    recreate(PORTABLE)
    staged = PORTABLE / executable.platform.executable
    staged.write_bytes(content)
    staged.chmod(0o755)

    (PORTABLE / "licenses").mkdir()
    for name, file in licenses.items():
        (PORTABLE / "licenses" / name).write_bytes(file.content)


def save(name: str, content: bytes) -> None:
    (DIST / name).write_bytes(content)


def package_program(executable: Executable, parts: list[str]) -> None:
    """Writes the SBOM and the packages of one platform."""
    platform = executable.platform
    announce(f"{platform.name}: {executable.path.stat().st_size / 1e6:.1f} MB")

    crates, libraries = dependencies.resolve(platform)
    licenses = {name: read(name) for name in LICENSE_FILES}
    licenses["LICENSE-THIRD-PARTY"] = text(dependencies.notices(crates, libraries))
    sbom = dependencies.sbom(crates, libraries, sha256(executable.path))
    save(f"{platform.stem}.cdx.json", sbom.encode())

    for part, build in formats.BUILDERS.items():
        if part in parts and (part != "deb" or platform.debian):
            save(*build(executable, licenses))
    if platform == host():
        stage(executable, licenses)


def main() -> None:
    parser = argparse.ArgumentParser(prog="cargo xtask package", description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"any of {', '.join(PARTS)}; default: all")
    source = parser.add_mutually_exclusive_group()
    source.add_argument(
        "--musl",
        action="store_true",
        help="on Linux, build the static program for Alpine instead of the one for glibc",
    )
    source.add_argument(
        "--program",
        type=ROOT.joinpath,
        action="append",
        default=[],
        help="package this program instead of building one; relative to the repository. "
        "Repeat it for several platforms",
    )
    arguments = parser.parse_intermixed_args()
    parts = select(arguments.parts, PARTS)
    require_utf8()
    require(host().is_linux or not arguments.musl, "--musl needs Linux: build there, or omit it")

    executables = prebuilt(arguments.program, parts)
    if not any(part in PROGRAM_PARTS for part in parts):
        executables = []
    elif not executables:
        announce("the program")
        platform = find("linux-musl", host().machine) if arguments.musl else host()
        executables = [program.build(platform)]
        program.check(executables[0])

    recreate(DIST)
    if "crates" in parts:
        package_crates()
    for part, build_client in clients.BUILDERS.items():
        if part in parts:
            announce(part)
            build_client(DIST)

    for executable in executables:
        package_program(executable, parts)
    for part, build in formats.UMBRELLAS.items():
        if part in parts:
            save(*build([executable.platform for executable in executables]))

    announce(f"packages in {DIST.relative_to(ROOT)}")
    paths = sorted(DIST.iterdir())
    save("SHA256SUMS", "".join(f"{sha256(path)}  {path.name}\n" for path in paths).encode())
    for path in paths:
        print(f"{path.stat().st_size // 1000:>7} kB  {path.name}")


if __name__ == "__main__":
    try:
        main()
    except (TaskError, OSError) as error:
        sys.exit(f"error: {error}")

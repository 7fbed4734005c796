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
from project import (
    DIST,
    LICENSE_FILES,
    MACHINE,
    PORTABLE,
    ROOT,
    VERSION,
    TaskError,
    announce,
    require,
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


def stage_program(prebuilt: Path | None) -> None:
    """Puts the program and its licences into target/portable, and writes the SBOM."""
    announce("the program")
    is_supported = sys.platform == "linux" and MACHINE in formats.DEBIAN_ARCHITECTURES
    require(is_supported, "the program can only be packaged on Linux, on x86_64 or aarch64")
    crates, libraries = dependencies.resolve()
    if prebuilt is None:
        prebuilt = program.build()
        program.check(prebuilt)
    # Read first, because the prebuilt program may be the one staged by an earlier run.
    content = prebuilt.read_bytes()
    recreate(PORTABLE)
    formats.PROGRAM.write_bytes(content)
    formats.PROGRAM.chmod(0o755)
    licenses = PORTABLE / "licenses"
    licenses.mkdir()
    for name in LICENSE_FILES:
        shutil.copy(ROOT / name, licenses)
    (licenses / "LICENSE-THIRD-PARTY").write_text(dependencies.notices(crates, libraries))
    sbom = dependencies.sbom(crates, libraries, sha256(formats.PROGRAM))
    (DIST / f"postrider-{VERSION}-{MACHINE}-linux.cdx.json").write_text(sbom)
    glibc = f"glibc 2.{program.glibc_minor(formats.PROGRAM)} or later"
    print(f"{formats.PROGRAM.relative_to(ROOT)}: {len(content) / 1e6:.1f} MB, needs {glibc}")


def main() -> None:
    parser = argparse.ArgumentParser(prog="cargo xtask package", description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"any of {', '.join(PARTS)}; default: all")
    parser.add_argument(
        "--program",
        type=ROOT.joinpath,
        help="package this program instead of building one; relative to the repository",
    )
    arguments = parser.parse_intermixed_args()
    parts = select(arguments.parts, PARTS)
    if arguments.program:
        is_in_dist = arguments.program.resolve().is_relative_to(DIST.resolve())
        require(not is_in_dist, "move the program out of target/dist, which this task replaces")
        program.check(arguments.program)
    recreate(DIST)
    if "crates" in parts:
        package_crates()
    for part, build_client in clients.BUILDERS.items():
        if part in parts:
            announce(part)
            build_client(DIST)
    if any(part in PROGRAM_PARTS for part in parts):
        stage_program(arguments.program)
    announce(f"packages in {DIST.relative_to(ROOT)}")
    for part, build in formats.BUILDERS.items():
        if part in parts:
            name, content = build()
            (DIST / name).write_bytes(content)
    paths = sorted(DIST.iterdir())
    (DIST / "SHA256SUMS").write_text("".join(f"{sha256(path)}  {path.name}\n" for path in paths))
    for path in paths:
        print(f"{path.stat().st_size // 1000:>7} kB  {path.name}")


if __name__ == "__main__":
    try:
        main()
    except (TaskError, OSError) as error:
        sys.exit(f"error: {error}")

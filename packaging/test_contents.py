"""Checks what the packages of every platform contain, without installing them."""

import base64
import csv
import hashlib
import json
import shutil
import zipfile
from pathlib import Path
from typing import Any

from executables import Executable, inspect
from platforms import Platform, host
from program import missing_sinks, require_portable
from project import DIST, LICENSE_FILES, PACKAGE, ROOT, VERSION, require, run, sha256
from sandbox import Sandbox, packaged, packaged_platforms


def archive_of(platform: Platform) -> Path:
    return packaged(platform.stem + (".zip" if platform.is_windows else ".tar.gz"))


def wheel_of(platform: Platform) -> Path:
    return packaged(f"postrider_server-*-{platform.wheel.format('*')}.whl")


def tarball_of(platform: Platform) -> Path:
    return packaged(f"{PACKAGE}-{VERSION}-{platform.npm}.tgz")


def sbom_of(platform: Platform) -> Any:
    return json.loads(packaged(f"{platform.stem}.cdx.json").read_text())


def unpack_program(platform: Platform, box: Sandbox) -> Executable:
    shutil.unpack_archive(archive_of(platform), box.home)
    return inspect(box.home / platform.stem / platform.executable)


def checksums(_: Sandbox) -> None:
    listed = set(packaged("SHA256SUMS").read_text().splitlines())
    actual = {f"{sha256(path)}  {path.name}" for path in DIST.glob("postrider*")}
    require(listed == actual, f"SHA256SUMS and the files differ in {sorted(listed ^ actual)}")


def contents(box: Sandbox) -> None:
    for platform in packaged_platforms():
        check_record(wheel_of(platform))
        shutil.unpack_archive(packaged(f"{PACKAGE}-*-{platform.java}-maven.zip"), box.temp)
        packages = [archive_of(platform), wheel_of(platform), tarball_of(platform)]
        packages.append(next(box.temp.rglob(f"*-{platform.java}.jar")))
        if platform.debian:
            packages.append(packaged(f"*_{platform.debian}.deb"))

        for package in packages:
            directory = box.home / package.name
            if package.suffix == ".deb":
                run("dpkg-deb", "--extract", package, directory)
            else:
                kind = "gztar" if package.suffix.endswith("gz") else "zip"
                shutil.unpack_archive(package, directory, kind)
            check_files(platform, directory)
            shutil.rmtree(directory)
        print(f"{platform.name}: {len(packages)} packages match the SBOM")


def check_files(platform: Platform, directory: Path) -> None:
    """Checks that an unpacked package has the program in the SBOM, with every licence."""
    sbom = sbom_of(platform)
    expected = sbom["metadata"]["component"]["hashes"][0]["content"]
    found = [sha256(path) for path in directory.rglob(platform.executable) if path.is_file()]
    require(expected in found, f"{directory.name} lacks the program in the SBOM")

    licenses = [*directory.rglob("LICENSE-*"), *directory.rglob("copyright")]
    terms = "".join(path.read_text() for path in licenses)
    for name in LICENSE_FILES:
        require((ROOT / name).read_text() in terms, f"{directory.name} lacks {name}")
    for part in sbom["components"]:
        name = f"{part['name']} {part.get('version', '(')}"
        require(name.startswith("postrider") or name in terms, f"{name} has no licence notice")

    names = {part["name"] for part in sbom["components"]}
    for name, is_used in [
        ("librdkafka", platform.has_kafka),
        ("musl", platform.is_musl),
        ("windows-sys", platform.is_windows),
    ]:
        require((name in names) == is_used, f"the SBOM of {platform.name} is wrong about {name}")


def check_record(path: Path) -> None:
    """Verifies the checksums inside a wheel, which pip does not do."""
    with zipfile.ZipFile(path) as archive:
        *names, record = archive.namelist()
        rows = {row[0]: row[1] for row in csv.reader(archive.read(record).decode().splitlines())}
        for name in names:
            digest = base64.urlsafe_b64decode(rows[name].removeprefix("sha256=") + "=")
            require(digest == hashlib.sha256(archive.read(name)).digest(), f"{name} is corrupt")


def portable(box: Sandbox) -> None:
    """Checks that this machine's program was built as a release is. A development build fails."""
    check_portable(unpack_program(host(), box))


def check_portable(program: Executable) -> None:
    require_portable(program)
    require(not (sinks := missing_sinks(program)), f"the program lacks the sinks {sinks}")

    if program.platform.has_kafka:
        components = sbom_of(program.platform)["components"]
        versions = {part["name"]: part.get("version") for part in components}
        mark = f"OpenSSL {versions['OpenSSL']} "
        require(mark.encode() in program.path.read_bytes(), f"the program lacks the SBOM's {mark}")

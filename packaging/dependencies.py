"""Describes the crates and C libraries in the program: licence notices and a CycloneDX SBOM."""

import json
import os
import re
import tomllib
import uuid
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

import bundled
from bundled import Library
from platforms import Platform, host
from project import PORTABLE_CFG, ROOT, require, run

NOTICE = re.compile(r"(licen[cs]e|copying|copyright|notice|unlicense)(?!.*\.rs$)", re.IGNORECASE)


@dataclass
class Crate:
    name: str
    version: str
    license: str
    authors: list[str]
    directory: Path
    # None for the crates of this workspace.
    checksum: str | None
    depends_on: set[str] = field(default_factory=set)

    @property
    def purl(self) -> str:
        return f"pkg:cargo/{self.name}@{quote(self.version)}"


def resolve(platform: Platform) -> tuple[list[Crate], list[Library]]:
    """Returns the program's crate followed by all its dependencies, and the C libraries."""
    # `cargo metadata` alone would include crates that only the features of tests enable.
    options = ["--locked", "--edges=normal", "--prefix=depth", "--color=never"]
    tree = run("cargo", "tree", *options, *platform.selection, f"--target={platform.rust}")
    known = workspace_crates_and_dependencies(platform)
    used: dict[str, Crate] = {}
    parents: list[Crate] = []
    for depth, name, version in re.findall(r"^(\d+)(\S+) v(\S+)", tree, re.MULTILINE):
        crate = known[name, version]
        require(crate.license, f"{name} {version} declares no licence")
        used[crate.purl] = crate
        del parents[int(depth) :]
        if parents:
            parents[-1].depends_on.add(crate.purl)
        parents.append(crate)
    program, *others = used.values()

    sources = {crate.name: crate.directory for crate in known.values()}
    libraries = bundled.kafka_libraries(sources) if platform.has_kafka else []
    if platform.is_windows:
        libraries.append(bundled.mingw_runtime())
    if platform.is_musl:
        libraries += bundled.musl_runtime()
    return [program, *sorted(others, key=lambda crate: crate.purl)], libraries


def workspace_crates_and_dependencies(platform: Platform) -> dict[tuple[str, str], Crate]:
    locked = tomllib.loads((ROOT / "Cargo.lock").read_text())["package"]
    checksums = {(entry["name"], entry["version"]): entry.get("checksum") for entry in locked}
    options = ["--locked", "--all-features", "--format-version=1"]
    # Macros are compiled for this machine, whatever the target.
    options += [f"--filter-platform={each.rust}" for each in (platform, host())]
    environment = os.environ | {"CARGO_ENCODED_RUSTFLAGS": PORTABLE_CFG}
    return {
        (package["name"], package["version"]): Crate(
            name=package["name"],
            version=package["version"],
            # Old crates separate alternatives with a slash, which is not valid SPDX.
            license=re.sub(r"\s*/\s*", " OR ", package["license"] or ""),
            authors=package["authors"],
            directory=Path(package["manifest_path"]).parent,
            checksum=checksums[package["name"], package["version"]],
        )
        for package in json.loads(run("cargo", "metadata", *options, env=environment))["packages"]
    }


def notices(crates: list[Crate], libraries: list[Library]) -> str:
    """Returns each distinct licence text once, below the names of what it applies to."""
    users: dict[str, list[str]] = defaultdict(list)
    for crate in crates:
        if crate.checksum is None:
            continue
        # Vendored code has its notices in subdirectories.
        paths = [path for path in crate.directory.rglob("*") if NOTICE.match(path.name)]
        texts = {path.read_text(errors="replace").strip() for path in paths if path.is_file()}
        authors = ", ".join(crate.authors) or f"the authors of {crate.name}"
        standard = f"By {authors}. Has no licence file; the standard text of its licence applies."
        for text in sorted(texts) or [standard]:
            users[text].append(f"{crate.name} {crate.version} ({crate.license})")
    for library in libraries:
        title = f"{library.name} {library.version}".strip()
        text = library.notice.read_text(errors="replace").strip()
        users[text].append(f"{title} ({library.license}), in {library.part_of}")
    heading = "Postrider contains the Rust standard library (MIT OR Apache-2.0) and the following."
    sections = ["\n".join(["=" * 80, *names, "", text]) for text, names in users.items()]
    return "\n\n".join([heading, *sections]) + "\n"


def sbom(crates: list[Crate], libraries: list[Library], program_sha256: str) -> str:
    program, *others = crates
    components = [component(crate, "library", crate.checksum) for crate in others]
    graph = [(crate.name, crate.purl, crate.depends_on) for crate in crates]
    graph += [(library.name, library.purl, set()) for library in libraries]
    inside: dict[str, set[str]] = defaultdict(set)
    for library in libraries:
        inside[library.part_of].add(library.purl)
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "serialNumber": uuid.uuid5(uuid.NAMESPACE_URL, f"{program.purl}#{program_sha256}").urn,
        "version": 1,
        "metadata": {"component": component(program, "application", program_sha256)},
        "components": components + [library_component(library) for library in libraries],
        "dependencies": [
            {"ref": purl, "dependsOn": sorted(used | inside[name])} for name, purl, used in graph
        ],
    }
    return json.dumps(document, indent=2) + "\n"


def component(crate: Crate, kind: str, checksum: str | None) -> dict[str, object]:
    return {
        "type": kind,
        "bom-ref": crate.purl,
        "purl": crate.purl,
        "name": crate.name,
        "version": crate.version,
        "licenses": [{"expression": crate.license}],
        "hashes": [{"alg": "SHA-256", "content": checksum}] if checksum else [],
    }


def library_component(library: Library) -> dict[str, object]:
    described: dict[str, object] = {
        "type": "library",
        "bom-ref": library.purl,
        "purl": library.purl,
        "name": library.name,
        "licenses": [{"expression": library.license}],
    }
    if library.version:
        described["version"] = library.version
    if library.product:
        described["cpe"] = f"cpe:2.3:a:{library.product}:{library.version}:*:*:*:*:*:*:*"
    return described

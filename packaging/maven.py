"""The Java artifacts. Each package is a ZIP archive with the layout of a Maven repository."""

import hashlib
import shutil
import tempfile
from pathlib import Path

from archives import File, Files, read, text, timestamp, under, zip_archive
from project import (
    LICENSE,
    LICENSE_FILES,
    MACHINE,
    PACKAGE,
    REPOSITORY,
    ROOT,
    SUMMARY,
    VERSION,
    require,
    run,
)

GROUP = "io.github.postrider"
GROUP_PATH = GROUP.replace(".", "/")
# The name that os-maven-plugin gives to this platform, and under which the library looks.
CLASSIFIER = "linux-aarch_64" if MACHINE == "aarch64" else f"linux-{MACHINE}"
PROGRAM_RESOURCE = f"{GROUP_PATH}/program/{CLASSIFIER}/postrider"

GOALS = [
    "package",
    "org.apache.maven.plugins:maven-source-plugin:3.4.0:jar-no-fork",
    "org.apache.maven.plugins:maven-javadoc-plugin:3.12.0:jar",
]

LICENSES = "".join(f"<license><name>{name}</name></license>" for name in LICENSE.split(" OR "))
PROGRAM_POM = f"""<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>{GROUP}</groupId>
  <artifactId>{PACKAGE}</artifactId>
  <version>{VERSION}</version>
  <packaging>pom</packaging>
  <description>{SUMMARY}</description>
  <url>{REPOSITORY}</url>
  <licenses>{LICENSES}</licenses>
</project>
"""


def artifact(name: str, by_suffix: Files) -> Files:
    """Names an artifact's files as a repository does, and adds the checksums that Maven reads."""
    files = {}
    for suffix, file in by_suffix.items():
        checksum = hashlib.sha1(file.content, usedforsecurity=False).hexdigest()
        files[f"{name}-{VERSION}{suffix}"] = file
        files[f"{name}-{VERSION}{suffix}.sha1"] = text(checksum)
    return under(f"{GROUP_PATH}/{name}/{VERSION}", files)


def program(executable: File, licenses: Files) -> tuple[str, bytes]:
    """Returns the package with the program's jar for this platform."""
    about = {"MANIFEST.MF": text("Manifest-Version: 1.0\n"), **licenses}
    jar = File(zip_archive({**under("META-INF", about), PROGRAM_RESOURCE: executable}))
    files = artifact(PACKAGE, {".pom": text(PROGRAM_POM), f"-{CLASSIFIER}.jar": jar})
    return f"{PACKAGE}-{VERSION}-{CLASSIFIER}-maven.zip", zip_archive(files)


def libraries(directory: Path) -> None:
    """Writes the package with the library and the starters, their sources and their Javadoc."""
    with tempfile.TemporaryDirectory(prefix="postrider-java-") as temporary:
        # In a copy, no class of an earlier build can get into a jar.
        project = Path(temporary, "java")
        shutil.copytree(ROOT / "clients/java", project, ignore=shutil.ignore_patterns("target"))
        modules = sorted(project.glob("postrider-*"))
        for module in modules:
            add_licenses(module)

        settings = ["--projects=!spring-tests", "-Dmaven.test.skip", "-Ddoclint=all,-missing"]
        settings.append(f"-Dproject.build.outputTimestamp={timestamp()}")
        run("mvn", "--batch-mode", "--quiet", *settings, *GOALS, cwd=project)

        files = artifact("postrider-parent", {".pom": read(project / "pom.xml")})
        for module in modules:
            files |= artifact(module.name, {".pom": read(module / "pom.xml"), **jars(module)})

    (directory / f"postrider-client-{VERSION}-maven.zip").write_bytes(zip_archive(files))


def add_licenses(module: Path) -> None:
    directory = module / "src/main/resources/META-INF"
    directory.mkdir(parents=True, exist_ok=True)
    for name in LICENSE_FILES:
        shutil.copy(ROOT / name, directory)


def jars(module: Path) -> Files:
    stem = module / f"target/{module.name}-{VERSION}"
    has_version = Path(f"{stem}.jar").is_file()
    require(has_version, f"{module.name}/pom.xml must have the version in Cargo.toml, {VERSION}")
    return {suffix: read(f"{stem}{suffix}") for suffix in (".jar", "-sources.jar", "-javadoc.jar")}

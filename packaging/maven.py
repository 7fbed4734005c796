"""The Java artifacts. Each package is a ZIP archive with the layout of a Maven repository."""

import hashlib
import shutil
import tempfile
from pathlib import Path

from archives import File, Files, read, text, timestamp, under, zip_archive
from executables import Executable
from platforms import Platform
from project import (
    AUTHOR,
    LICENSE,
    LICENSE_FILES,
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
UMBRELLA = f"{PACKAGE}-all"
JAR_SUFFIXES = (".jar", "-sources.jar", "-javadoc.jar")

GOALS = [
    "package",
    "org.apache.maven.plugins:maven-source-plugin:3.5.0:jar-no-fork",
    "org.apache.maven.plugins:maven-javadoc-plugin:3.12.0:jar",
]

LICENSES = "".join(f"<license><name>{name}</name></license>" for name in LICENSE.split(" OR "))


def pom(name: str, packaging: str, dependencies: str = "") -> File:
    """Returns a POM with every field that Maven Central requires."""
    return text(f"""<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>{GROUP}</groupId>
  <artifactId>{name}</artifactId>
  <version>{VERSION}</version>
  <packaging>{packaging}</packaging>
  <name>{name}</name>
  <description>{SUMMARY}</description>
  <url>{REPOSITORY}</url>
  <licenses>{LICENSES}</licenses>
  <developers><developer><name>{AUTHOR}</name></developer></developers>
  <scm><url>{REPOSITORY}</url><connection>scm:git:{REPOSITORY}.git</connection></scm>
  <dependencies>{dependencies}
  </dependencies>
</project>
""")


def artifact(name: str, by_suffix: Files) -> Files:
    """Names an artifact's files as a repository does, and adds the checksums that Maven reads."""
    files = {}
    for suffix, file in by_suffix.items():
        files[f"{name}-{VERSION}{suffix}"] = file
        for algorithm in ("md5", "sha1"):
            checksum = hashlib.new(algorithm, file.content, usedforsecurity=False).hexdigest()
            files[f"{name}-{VERSION}{suffix}.{algorithm}"] = text(checksum)
    return under(f"{GROUP_PATH}/{name}/{VERSION}", files)


def jar(files: Files) -> File:
    return File(zip_archive({"META-INF/MANIFEST.MF": text("Manifest-Version: 1.0\n"), **files}))


def classified(program: Executable, licenses: Files) -> tuple[str, bytes]:
    """Returns the package with the program's jar for one platform."""
    classifier = program.platform.java
    resource = f"{GROUP_PATH}/program/{classifier}/{program.platform.executable}"
    carrier = jar({**under("META-INF", licenses), resource: read(program.path, 0o755)})
    files = artifact(PACKAGE, {".pom": pom(PACKAGE, "pom"), f"-{classifier}.jar": carrier})
    return f"{PACKAGE}-{VERSION}-{classifier}-maven.zip", zip_archive(files)


def umbrella(platforms: list[Platform]) -> tuple[str, bytes]:
    """Returns the artifact that depends on every platform's jar, among which the library chooses.

    Maven's profiles could choose one jar. But Gradle ignores them, and an application that is
    built on a Mac would then lack the program on its Linux server.
    """
    dependencies = "".join(
        f"""
    <dependency>
      <groupId>{GROUP}</groupId>
      <artifactId>{PACKAGE}</artifactId>
      <version>{VERSION}</version>
      <classifier>{platform.java}</classifier>
      <scope>runtime</scope>
    </dependency>"""
        for platform in platforms
    )

    # With a jar, a dependency needs no `<type>`. Maven Central then requires the other two.
    empty = jar({f"META-INF/{name}": read(name) for name in LICENSE_FILES})
    files = {".pom": pom(UMBRELLA, "jar", dependencies), **dict.fromkeys(JAR_SUFFIXES, empty)}
    return f"{UMBRELLA}-{VERSION}-maven.zip", zip_archive(artifact(UMBRELLA, files))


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
    return {suffix: read(f"{stem}{suffix}") for suffix in JAR_SUFFIXES}

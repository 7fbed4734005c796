"""Builds the client packages with their languages' own tools.

The tests run `clients.py PART DIRECTORY`, so they install what a release contains.
"""

import sys
from pathlib import Path

import maven
from formats import python_version
from project import ROOT, VERSION, require, run


def check_version(package: Path, manifest: str) -> None:
    require(package.is_file(), f"{manifest} must have the version in Cargo.toml, {VERSION}")


def python(directory: Path) -> None:
    wheel = ["wheel", "--quiet", "--no-index", "--no-build-isolation", f"--wheel-dir={directory}"]
    run(sys.executable, "-m", "pip", *wheel, ROOT / "clients/python")
    name = f"postrider_client-{python_version(VERSION)}-py3-none-any.whl"
    check_version(directory / name, "clients/python/pyproject.toml")


def node(directory: Path) -> None:
    # The `prepack` script compiles the package, and leaves the files of modules that are gone.
    package = ROOT / "clients/node"
    for built in (package / "dist").glob("**/*.js"):
        module = built.relative_to(package / "dist").as_posix().removeprefix("commonjs/")
        if not (package / "src" / module).with_suffix(".ts").exists():
            built.unlink(missing_ok=True)
            built.with_suffix(".d.ts").unlink(missing_ok=True)

    pack = ["pack", "--loglevel=error", "--ignore-scripts=false", f"--pack-destination={directory}"]
    run("npm", *pack, cwd=package)
    check_version(directory / f"postrider-client-{VERSION}.tgz", "clients/node/package.json")


BUILDERS = {"python-client": python, "node-client": node, "java-client": maven.libraries}

if __name__ == "__main__":
    BUILDERS[sys.argv[1]](Path(sys.argv[2]).resolve())

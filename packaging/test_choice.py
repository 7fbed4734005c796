"""Tells pip and npm that they run on each platform in turn, and checks which package they take."""

import contextlib
import functools
import http.server
import json
import shutil
import sys
import tarfile
import threading
from collections.abc import Iterator
from pathlib import Path

from formats import python_version
from project import DIST, PACKAGE, VERSION, require, sha256
from sandbox import Sandbox, packaged_platforms
from test_contents import sbom_of, wheel_of

# How a current machine describes itself to pip and to npm. These are not derived from the table of
# platforms, so that a mistake there is noticed.
MACHINES = {
    "x86_64-linux": ("manylinux_2_{}_x86_64", "linux", "x64", "glibc"),
    "aarch64-linux": ("manylinux_2_{}_aarch64", "linux", "arm64", "glibc"),
    "x86_64-linux-musl": ("musllinux_1_{}_x86_64", "linux", "x64", "musl"),
    "aarch64-linux-musl": ("musllinux_1_{}_aarch64", "linux", "arm64", "musl"),
    "x86_64-macos": ("macosx_15_0_x86_64", "darwin", "x64", "none"),
    "aarch64-macos": ("macosx_15_0_arm64", "darwin", "arm64", "none"),
    "x86_64-windows": ("win_amd64", "win32", "x64", "none"),
}
# The minor versions of each C library that such a machine can run.
MINOR_VERSIONS = {"glibc": range(17, 42), "musl": range(3), "none": range(1)}


def pip(box: Sandbox) -> None:
    for platform in packaged_platforms():
        tag, _, _, libc = MACHINES[platform.name]
        # pip adds the older versions of macOS itself, but not those of glibc or musl.
        tags = {f"--platform={tag.format(minor)}" for minor in MINOR_VERSIONS[libc]}
        directory = box.home / platform.name
        options = ["--only-binary=:all:", f"--find-links={DIST}", f"--dest={directory}", *tags]
        requirement = f"{PACKAGE}=={python_version(VERSION)}"
        box.run(sys.executable, "-m", "pip", "download", *options, requirement)

        [wheel] = directory.glob("postrider*")
        require(wheel.name == wheel_of(platform).name, f"{platform.name} gets {wheel.name}")
        has_postgres = any(directory.glob("pixeltable*"))
        require(has_postgres or libc == "musl", f"{platform.name} gets no PostgreSQL")
        print(f"{platform.name}: {wheel.name}")


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, format: str, *arguments: object) -> None:
        pass


@contextlib.contextmanager
def registry(directory: Path) -> Iterator[str]:
    """Serves the program's npm packages on loopback as a registry does, and yields the URL."""
    handler = functools.partial(QuietHandler, directory=str(directory))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        url = f"http://127.0.0.1:{server.server_port}"
        for package in DIST.glob(f"{PACKAGE}-*.tgz"):
            shutil.copy(package, directory)
            with tarfile.open(package) as archive:
                file = archive.extractfile("package/package.json")
                assert file is not None
                manifest = json.load(file) | {"dist": {"tarball": f"{url}/{package.name}"}}
            index = {"name": manifest["name"], "versions": {VERSION: manifest}}
            (directory / manifest["name"]).write_text(json.dumps(index))

        threading.Thread(target=server.serve_forever).start()
        try:
            yield url
        finally:
            server.shutdown()


def npm(box: Sandbox) -> None:
    box.add_node()
    (box.home / "package.json").write_text(json.dumps({"dependencies": {PACKAGE: VERSION}}))

    # All platforms share the first one's lock file, as a team does.
    with registry(box.temp) as url:
        for platform in packaged_platforms():
            _, system, cpu, libc = MACHINES[platform.name]
            machine = [f"--os={system}", f"--cpu={cpu}", f"--libc={libc}"]
            box.run("npm", "install", f"--registry={url}", *machine)

            programs = list(box.home.glob(f"node_modules/{PACKAGE}-*/bin/*"))
            expected = sbom_of(platform)["metadata"]["component"]["hashes"][0]["content"]
            require(list(map(sha256, programs)) == [expected], f"{platform.name} gets {programs}")
            print(f"{platform.name}: {programs[0].relative_to(box.home)}")
            shutil.rmtree(box.home / "node_modules")

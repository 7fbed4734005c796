"""Writes reproducible archives: the builder's user, umask and clock leave no trace."""

import functools
import gzip
import io
import os
import stat
import tarfile
import time
import zipfile
from dataclasses import dataclass
from pathlib import Path

from project import ROOT, run

# The ZIP format cannot represent a time before 1980.
ZIP_EPOCH = 315_532_800


@dataclass(frozen=True)
class File:
    content: bytes
    mode: int = 0o644


# Files by their path in an archive.
Files = dict[str, File]


def text(content: str) -> File:
    return File(content.encode())


def read(path: str | Path, mode: int = 0o644) -> File:
    return File((ROOT / path).read_bytes(), mode)


def under(directory: str, files: Files) -> Files:
    return {f"{directory}/{name}": file for name, file in files.items()}


@functools.cache
def timestamp() -> int:
    """Returns the modification time of every file: by default, the time of the last commit."""
    return int(os.environ.get("SOURCE_DATE_EPOCH") or run("git", "log", "-1", "--format=%ct"))


def compress(content: bytes) -> bytes:
    return gzip.compress(content, compresslevel=6, mtime=0)


def tar_gz(files: Files, *, with_directories: bool = True) -> bytes:
    """Returns a tar archive. dpkg requires entries for directories, and npm omits them."""
    parents = {name[:at] for name in files for at, letter in enumerate(name) if letter == "/"}
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name in sorted([*files, *(parents if with_directories else [])]):
            file = files.get(name, File(b"", 0o755))
            entry = tarfile.TarInfo(name)
            entry.type = tarfile.REGTYPE if name in files else tarfile.DIRTYPE
            entry.size, entry.mode, entry.mtime = len(file.content), file.mode, timestamp()
            entry.uname = entry.gname = "root"
            archive.addfile(entry, io.BytesIO(file.content))
    return compress(buffer.getvalue())


def zip_archive(files: Files) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, file in files.items():
            entry = zipfile.ZipInfo(name, time.gmtime(max(timestamp(), ZIP_EPOCH))[:6])
            # Unix, also when Windows writes the archive: readers otherwise ignore the mode.
            entry.create_system = 3
            entry.external_attr = (stat.S_IFREG | file.mode) << 16
            archive.writestr(entry, file.content, zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def ar(members: dict[str, bytes]) -> bytes:
    """Returns an ar archive, the outer layer of a Debian package. See deb(5)."""
    archive = b"!<arch>\n"
    for name, content in members.items():
        header = f"{name:<16}{timestamp():<12}{0:<6}{0:<6}{100644:<8}{len(content):<10}`\n"
        archive += header.encode() + content + b"\n" * (len(content) % 2)
    return archive

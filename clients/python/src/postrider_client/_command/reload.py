"""Notices changes of an application's code, for `--reload`."""

import contextlib
import os
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

CHECK_EVERY = 0.5
SKIPPED = ("__pycache__", "node_modules", "site-packages")


class Sources:
    """The Python files in some folders, apart from hidden ones and virtual environments."""

    def __init__(self, folders: Iterable[Path]) -> None:
        resolved = {folder.resolve() for folder in folders}
        self._folders = [each for each in resolved if resolved.isdisjoint(each.parents)]
        self._versions = dict(self._read())
        self._checked_at = time.monotonic()

    def changed(self) -> Path | None:
        """Returns a file that was edited, added or deleted since the last call."""
        if time.monotonic() < self._checked_at + CHECK_EVERY:
            return None

        before, self._versions = self._versions, dict(self._read())
        self._checked_at = time.monotonic()
        return min((file for file, _ in before.items() ^ self._versions.items()), default=None)

    def _read(self) -> Iterator[tuple[Path, tuple[int, int]]]:
        for file in (file for folder in self._folders for file in python_files(folder)):
            with contextlib.suppress(OSError):  # An editor is replacing it.
                status = file.stat()
                yield file, (status.st_mtime_ns, status.st_size)


def python_files(root: Path) -> Iterator[Path]:
    for parent, folders, files in os.walk(root):
        if "pyvenv.cfg" in files and parent != str(root):
            folders.clear()
            continue

        folders[:] = [name for name in folders if name[0] != "." and name not in SKIPPED]
        yield from (Path(parent, name) for name in files if name.endswith(".py") and name[0] != ".")

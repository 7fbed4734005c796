"""Reads from a program's headers (ELF, Mach-O or PE) where it runs, without running it."""

import re
import struct
from dataclasses import dataclass
from pathlib import Path

import platforms
from platforms import Platform
from project import TaskError, require, run

# The oldest glibc that Rust supports, the oldest musl that has a wheel's tag, and the first macOS
# for both processors.
OLDEST = {"linux": (2, 17), "linux-musl": (1, 1), "macos": (11, 0), "windows": (10, 0)}

# The libraries that every installation of a system has.
SYSTEM_LIBRARIES = {
    "linux": r"(lib(c|m|dl|rt|util|pthread|gcc_s)|ld-linux[-\w]*)\.so\.\d",
    # None, because the clients rely on this program running on any Linux.
    "linux-musl": "",
    "macos": r"/(usr/lib|System/Library)/.+",
    # Windows has too many to list, so this excludes those of MinGW and Visual C++.
    "windows": r"(?i)(?!lib|zlib|vcruntime|msvcp).+",
}

LC_LOAD_DYLIB = 0xC
LC_VERSION_MIN_MACOSX = 0x24
LC_BUILD_VERSION = 0x32


@dataclass(frozen=True)
class Executable:
    path: Path
    platform: Platform
    # The oldest version of glibc, musl, macOS or Windows that its packages declare.
    oldest: tuple[int, int]
    libraries: list[str]
    # The bytes that a program for musl asks for as the stack of each thread that C code starts.
    thread_stack: int = 0

    @property
    def extra_libraries(self) -> str:
        """The shared libraries that the program needs and a system may lack."""
        pattern = SYSTEM_LIBRARIES[self.platform.system]
        return ", ".join(name for name in self.libraries if not re.fullmatch(pattern, name))


def inspect(path: Path) -> Executable:
    content = path.read_bytes()
    for magic, reader in [(b"\x7fELF", elf), (b"\xcf\xfa\xed\xfe", mach_o), (b"MZ", pe)]:
        if content.startswith(magic):
            try:
                return reader(path, content)
            except (struct.error, ValueError) as error:
                raise TaskError(f"{path} has a damaged header: {error}") from error
    raise TaskError(f"{path} is not a Linux, macOS or Windows program for a single processor")


def elf(path: Path, content: bytes) -> Executable:
    described = run("readelf", "--dynamic", "--segments", "--version-info", "--wide", path)
    libraries = re.findall(r"\(NEEDED\).*\[(.+)\]", described)

    system = "linux" if "libc.so.6" in libraries else "linux-musl"
    platform = platform_of(system, number(content, 18, "H"), x86_64=62, aarch64=183)
    if platform.is_musl:
        # The fifth column is the segment's size in memory.
        segment = re.search(r"GNU_STACK(?: +\S+){4} +(\S+)", described)
        thread_stack = int(segment[1], 16) if segment else 0
        return Executable(path, platform, OLDEST[system], libraries, thread_stack)

    versions = [(2, int(minor)) for minor in re.findall(r"GLIBC_2\.(\d+)", described)]
    return Executable(path, platform, max([OLDEST["linux"], *versions]), libraries)


def mach_o(path: Path, content: bytes) -> Executable:
    platform = platform_of("macos", number(content, 4), x86_64=0x1000007, aarch64=0x100000C)
    oldest = OLDEST["macos"]
    libraries = []

    command = 32
    for _ in range(number(content, 16)):
        kind, size = struct.unpack_from("<II", content, command)
        require(size, f"{path} has a damaged header: a load command is empty")
        if kind == LC_LOAD_DYLIB:
            libraries.append(string(content, command + number(content, command + 8)))
        elif kind in (LC_VERSION_MIN_MACOSX, LC_BUILD_VERSION):
            version = number(content, command + (12 if kind == LC_BUILD_VERSION else 8))
            major, rest = divmod(version, 1 << 16)
            # pip knows only major versions since macOS 11, so a minor one is rounded up.
            oldest = max(oldest, (major + bool(rest), 0))
        command += size

    return Executable(path, platform, oldest, libraries)


def pe(path: Path, content: bytes) -> Executable:
    header = number(content, 0x3C)
    machine, section_count, optional_size = struct.unpack_from("<4xHH12xH", content, header)
    platform = platform_of("windows", machine, x86_64=0x8664, aarch64=0xAA64)
    optional_header = header + 24

    def offset_of(address: int) -> int:
        for index in range(section_count):
            section = optional_header + optional_size + 40 * index
            start, size, offset = struct.unpack_from("<12xIII", content, section)
            if start <= address < start + size:
                return int(offset + address - start)
        raise ValueError(f"no section holds the address {address:#x}")

    libraries = []
    import_entry = offset_of(number(content, optional_header + 120))
    while name := number(content, import_entry + 12):
        libraries.append(string(content, offset_of(name)))
        import_entry += 20

    return Executable(path, platform, OLDEST["windows"], libraries)


def platform_of(system: str, code: int, **codes: int) -> Platform:
    machines = {known: machine for machine, known in codes.items()}
    return platforms.find(system, machines.get(code, f"processor {code:#x}"))


def number(content: bytes, offset: int, kind: str = "I") -> int:
    return int(struct.unpack_from(f"<{kind}", content, offset)[0])


def string(content: bytes, offset: int) -> str:
    return content[offset : content.index(0, offset)].decode()

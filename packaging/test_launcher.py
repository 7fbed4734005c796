"""Tests the command of the npm package. Node stands in for the program, to report what arrives."""

import json
import os
import shutil
import signal
import subprocess
import sys

from platforms import host
from project import PACKAGE, VERSION, require, tool
from sandbox import TIMEOUT, Sandbox, kill, next_line, packaged

ECHO = """console.log(JSON.stringify([process.argv.slice(1), fs.readFileSync(0, "utf8")]));
process.exitCode = 3"""
LISTEN = f"""for (const name of ["SIGINT", "SIGHUP"]) process.on(name, () => console.log(name));
setTimeout(() => console.log("still running"), {TIMEOUT * 500});
console.log("ready")"""


def launcher(box: Sandbox) -> None:
    modules = box.home / "node_modules"
    shutil.unpack_archive(packaged(f"{PACKAGE}-{VERSION}.tgz"), modules)
    node = tool("node")
    script = str(modules / "package/bin/postrider")
    check_refusal([str(node), script], "is not installed")

    carrier = modules / f"{PACKAGE}-{host().npm}"
    (carrier / "bin").mkdir(parents=True)
    link = shutil.copy if host().is_windows else os.symlink
    link(node, carrier / "bin" / host().executable)
    (carrier / "package.json").write_text(json.dumps({"version": "0.0.1"}))
    check_refusal([str(node), script], "has version 0.0.1")
    (carrier / "package.json").write_text(json.dumps({"version": VERSION}))

    old_node = box.home / "old-node.cjs"
    old_node.write_text("delete process.execve")
    for options in ([], [f"--require={old_node}"]):
        command = [str(node), *options, script, "--eval"]
        check_streams(command)
        check_signals(box, command, is_killed=False)
        check_signals(box, command, is_killed=True)

    if not host().is_windows:
        program = carrier / "bin" / host().executable
        program.unlink()
        program.touch(0o755)
        program.write_text("#!/absent/ld-linux.so.2\n")
        check_refusal([str(node), f"--require={old_node}", script], "needs glibc")


def libc(box: Sandbox) -> None:
    """Checks the choice between the two programs for Linux, which may both be installed."""
    modules = box.home / "node_modules"
    shutil.unpack_archive(packaged(f"{PACKAGE}-{VERSION}.tgz"), modules)
    glibc = f"{PACKAGE}-{host().npm}"
    musl = f"{glibc}-musl"

    def install(name: str) -> None:
        (modules / name / "bin").mkdir(parents=True)
        (modules / name / "package.json").write_text(json.dumps({"version": VERSION}))
        program = modules / name / "bin/postrider"
        program.touch(0o755)
        program.write_text(f"#!/bin/sh\necho {name}\n")

    def command_with(*files: str) -> list[str]:
        """Returns the command of a launcher that sees only these files of the system."""
        system = box.home / "system.cjs"
        system.write_text(
            f'require("fs").existsSync = (path) => {json.dumps(files)}.includes(path)'
        )
        return [str(tool("node")), f"--require={system}", str(modules / "package/bin/postrider")]

    def check_choice(expected: str, *files: str) -> None:
        done = finish(*command_with(*files))
        require(done.stdout.strip() == expected, f"with {files}, expected {expected}: {done}")

    loader = "/lib64/ld-linux-x86-64.so.2"
    check_refusal(command_with(), f"{musl}, which holds the program, is not installed")

    install(musl)
    check_choice(musl, loader)

    install(glibc)
    check_choice(glibc, loader)
    check_choice(musl)
    check_choice(musl, loader, "/etc/alpine-release")


def finish(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, input="input", capture_output=True, text=True, timeout=TIMEOUT, check=False
    )


def check_refusal(command: list[str], reason: str) -> None:
    done = finish(*command)
    require(done.returncode == 2 and reason in done.stderr, f"expected {reason!r}: {done}")


def check_streams(command: list[str]) -> None:
    words = ['{"a": "ü & b"}', "", "*"]
    done = finish(*command, ECHO, *words)
    require((done.returncode, done.stderr) == (3, ""), f"the launcher ends differently: {done}")
    require(json.loads(done.stdout) == [words, "input"], f"the program got {done.stdout}")


def check_signals(box: Sandbox, command: list[str], *, is_killed: bool) -> None:
    process = box.start(*command, LISTEN)
    try:
        require(next_line(process) == "ready", "the program did not start")
        if sys.platform == "win32" or is_killed:
            process.kill()
        else:
            # A terminal signals the whole group, and a supervisor only the launcher.
            for send, sent in [(os.killpg, signal.SIGINT), (os.kill, signal.SIGHUP)]:
                send(process.pid, sent)
                got = next_line(process)
                require(got == sent.name, f"after {sent.name}, the program got {got!r}")
            process.terminate()
            ended = process.wait(TIMEOUT)
            require(ended == -signal.SIGTERM, f"after SIGTERM, the launcher ended with {ended}")

        require(not next_line(process), "the program outlived the launcher")
    finally:
        kill(process)

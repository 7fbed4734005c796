#!/usr/bin/env bash
# Builds all modules and their tests, and installs them in the local Maven repository, unless that
# is done already. With `--checks`, the same build checks the format and runs the static checks.
#
# Tests call this side by side: the first builds, and the others wait for it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

case "$*" in
"") stamp=target/installed profile= ;;
--checks) stamp=target/checked profile=-Pchecks ;;
*) echo "usage: $0 [--checks]" >&2 && exit 2 ;;
esac

# The lock lasts until this shell closes the file. macOS has no command `flock`.
mkdir -p target
exec 9>target/lock
python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)'

sources=$(find . -name target -prune -o -type f ! -name '*.md' -exec cksum {} + | LC_ALL=C sort | cksum)

# The installed jars count too, because another checkout may have replaced them.
fingerprint() {
    echo "$sources"
    cksum ~/.m2/repository/io/github/postrider/postrider-{client,spring*}/*/*.jar 2>/dev/null || true
}

if [[ -f $stamp && $(<"$stamp") == "$(fingerprint)" ]]; then
    exit 0
fi
rm -f target/installed target/checked

# The checks run in the compiler, which would skip the classes that it has built without them.
if [[ $profile ]]; then
    find . -type d -path '*/target/*classes' -prune -exec rm -r {} +
fi

if ! mvn --batch-mode --no-transfer-progress $profile -DskipTests install >target/build.log 2>&1; then
    cat target/build.log >&2
    exit 1
fi
fingerprint | tee target/installed >"$stamp"

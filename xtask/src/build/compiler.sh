#!/bin/sh
# Cargo's compiler wrapper for workspace crates: runs Clippy, which lints as it compiles.
#
# Saves the arguments next to the output, one per line, so that rustdoc and later compiler runs can
# reuse the built dependencies. Cargo would rebuild them for each run.
clippy-driver "$@" || exit
shift # rustc, which Clippy stands in for
for argument; do
    case $argument in
        extra-filename=*) suffix=${argument#*=} ;;
    esac
    case $before in
        --crate-name) name=$argument ;;
        --out-dir) directory=$argument ;;
    esac
    before=$argument
done
# Cargo also probes the compiler, without an output directory.
[ -z "$directory" ] || printf '%s\n' "$@" >"$directory/$name$suffix.args"

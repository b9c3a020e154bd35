#!/usr/bin/env bash
# Whether a program that was linked with the shared library of the release before runs with this one, or else the soname
# has changed. Types are compared too, so the library's interface is compiled with all debug information.
#   abi_test.sh BUILD_DIR
# Exits 0 when all holds, 77 when what is needed to tell is not on this machine.
set -euo pipefail

build=$(realpath "$1")
source=$(cd "$(dirname "$0")/../.." && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

fail() {
    printf 'abi_test: %s\n' "$*" >&2
    exit 1
}

if ! command -v abidiff >/dev/null || [[ $(git -C "$source" rev-parse --is-shallow-repository 2>&1) != false ]]; then
    echo "skipped: it takes git's history, and the package abigail-tools"
    exit 77
fi

# interface TREE NAME: the files that define what the public headers declare, as NAME.so.
interface() {
    (cd "$1/src" && find client -name '*.cc' | sort) |
        grep -E '/(backup|client|conditional_put|election|keep_alive|lock|operations|password|scan|watch_impl|watcher|cache|transaction|test_node)\.cc$' |
        sed 's/.*/#include "&"/' |
        "${CXX:-g++}" -std=c++20 -g -shared -fPIC -fvisibility-inlines-hidden -w -I "$1/include" -I "$1/src" -I "$build/generated" \
            -Wl,--version-script="$1/src/client/exported.map" -x c++ - -o "$scratch/$2.so"
}

# is_compatible OLD NEW: what is only added counts for nothing, nor does what no public header has.
is_compatible() {
    printf '[suppress_function]\nsymbol_name_regexp = (4Impl|5State)\n[suppress_type]\nname_regexp = ::(Impl|State)$\n' >"$scratch/private"
    abidiff --no-added-syms --suppressions "$scratch/private" "$scratch/$1.so" "$scratch/$2.so" >"$scratch/report"
}

soname_in() { sed -n 's/^ *SOVERSION //p' "$1/src/client/CMakeLists.txt"; }

# Programs link with the real one, and run.
for example in "$source"/tests/examples/{users,election,coroutine,cache,transfer,throwaway_node}.cc "$source/tests/install/outside/main.cc"; do
    "${CXX:-g++}" -std=c++20 -I "$source/include" -I "$source/tests" "$example" -L "$build/lib" -Wl,-rpath,"$build/lib" -lkvbus -o "$scratch/program"
done
[[ $("$scratch/program") == 'get: connection'* ]] || fail 'a program that is linked with the shared library does not run'

interface "$source" now

# The comparison must see a field that is added to a result.
mkdir "$scratch/changed"
cp -r "$source/include" "$source/src" "$scratch/changed"
sed -i 's/^struct EndpointStatus {/& long added = 0;/' "$scratch/changed/include/kvbus/status.h"
interface "$scratch/changed" changed
if is_compatible now changed || ! grep -q added "$scratch/report"; then fail 'abidiff does not see a changed type'; fi

version=$(grep -o '^project(kvbus VERSION [^ ]*' "$source/CMakeLists.txt")
begun=$(git -C "$source" log --format=%H -S"$version " -- CMakeLists.txt | tail -n 1)
mkdir "$scratch/before"
before=${begun:+$begun^}
git -C "$source" archive "${before:-HEAD}" include src | tar -x -C "$scratch/before"
if [[ $(soname_in "$scratch/before") != "$(soname_in "$source")" ]]; then
    echo 'the release before has another soname, or no shared library'
    exit 0
fi
interface "$scratch/before" before
is_compatible before now || fail "$(cat "$scratch/report")
The binary interface differs from that of the release before: raise SOVERSION in src/client/CMakeLists.txt"

#!/usr/bin/env bash
# Whether a program outside of the source tree can be built with the client library as it is installed, and runs.
#   install_test.sh cmake|pkgconfig|plugin|readme BUILD_DIR
# Needs no cluster. Exits 0 when all holds, 77 when what is needed to tell is not on this machine.
set -euo pipefail

build=$2
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
prefix=$scratch/prefix

fail() {
    printf 'install_test: %s\n' "$*" >&2
    exit 1
}

# quietly COMMAND...: shows what it says only when it fails.
quietly() {
    local output
    output=$("$@" 2>&1) || fail "$*: $output"
}

expect_outside() {
    local expected=$'get: connection\nlock: connection\nwatch: timeout'
    local output
    output=$("$@") || fail 'the outside program fails'
    [[ $output == "$expected" ]] || fail "the outside program says: $output"
}

test_cmake() {
    quietly cmake -S "$here/outside" -B "$scratch/outside" -DCMAKE_BUILD_TYPE=Release -DCMAKE_PREFIX_PATH="$prefix"
    quietly cmake --build "$scratch/outside"
    expect_outside "$scratch/outside/outside"
}

use_pkgconfig() {
    command -v pkg-config >/dev/null || {
        echo 'skipped: pkg-config is not here; the package pkg-config has it'
        exit 77
    }
    export PKG_CONFIG_PATH
    PKG_CONFIG_PATH=$(dirname "$(find "$prefix" -name kvbus.pc)")
}

test_pkgconfig() {
    use_pkgconfig
    local form flags
    for form in --libs '--static --libs'; do
        # The forms are words, and so are the flags.
        # shellcheck disable=SC2086
        read -ra flags <<<"$(pkg-config --cflags $form kvbus)"
        quietly "${CXX:-g++}" -Wall -Wextra -Werror -O1 "$here/outside/main.cc" -o "$scratch/outside" "${flags[@]}"
        expect_outside "$scratch/outside"
    done
}

# The same program as a shared object, which Python loads.
test_plugin() {
    use_pkgconfig
    local flags
    read -ra flags <<<"$(pkg-config --cflags --libs kvbus)"
    quietly "${CXX:-g++}" -shared -fPIC -Wl,-z,defs "$here/outside/main.cc" -o "$scratch/plugin.so" "${flags[@]}"
    expect_outside /usr/bin/python3 -c 'import ctypes, sys; ctypes.CDLL(sys.argv[1]).main()' "$scratch/plugin.so"
}

# The C++ example of README.md compiles as it stands.
test_readme() {
    # shellcheck disable=SC2016 # the backquotes are Markdown's
    sed -n '/^```cpp$/,/^```$/{/^```/!p}' "$here/../../README.md" >"$scratch/main.cc"
    grep -q 'int main' "$scratch/main.cc" || fail 'README.md shows no whole program'
    quietly "${CXX:-g++}" -std=c++20 -fsyntax-only -I"$prefix/include" "$scratch/main.cc"
}

quietly cmake --install "$build" --component client --prefix "$prefix"
# What is installed must not lead back to where it was built.
! grep -rlE "$build" "$prefix" --include='*.cmake' --include='*.pc' --include='*.h' || fail 'an installed file names the build directory'
"test_$1"

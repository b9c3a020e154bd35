#!/bin/sh
# releases_test against the first release whose data and programs go on, built from this repository's history into
# BUILD/older; the further arguments are the test's. Status 77, skipped: the history is not here.
# Usage: test.sh SOURCE BUILD [ARGUMENT...]
set -eu
oldest=6039fd6
source=$1 build=$2
shift 2

older=$build/older
if [ ! -x "$older/build/bin/kvd" ] || [ ! -x "$older/build/bin/kvctl" ]; then
    if ! git -C "$source" cat-file -e "$oldest^{commit}" 2>/dev/null; then
        echo "commit $oldest is not in the history here: git fetch --unshallow brings it"
        exit 77
    fi
    rm -rf "$older"
    mkdir -p "$older"
    git -C "$source" archive "$oldest" | tar -x -C "$older"
    ( # The paths are mapped as in CMakeLists.txt, so that checkouts share ccache's results.
        # The tests ask little speed of this release, and -Og takes two fifths less time to compile.
        cd "$older" &&
            CXXFLAGS="-Og -w '-fdebug-prefix-map=$PWD=.' '-fmacro-prefix-map=$PWD/='" \
                cmake --preset release -DCMAKE_BUILD_TYPE=None &&
            CCACHE_BASEDIR=$PWD cmake --build build --target kvd kvctl kvbus
    ) >"$build/older.log" 2>&1 || {
        tail -n 30 "$build/older.log"
        exit 1
    }
fi
[ -f "$older/build/src/client/libkvbus.a" ] || cmake --build "$older/build" --target kvbus >>"$build/older.log"

# program NAME SOURCE BUILD: an example of the older release, with the headers and the library of either release.
program() {
    "${CXX:-c++}" -std=c++20 -I "$2/include" -I "$older/tests" "$older/tests/examples/put_get.cc" \
        "$3/src/client/libkvbus.a" -lzmq -pthread -o "$build/bin/$1"
}
program put_get_older "$older" "$older/build"
program put_get_newer "$source" "$build"
sync # what the build wrote would hold up the nodes' own syncs, for seconds
exec "$build/bin/releases_test" --older "$older/build/bin" \
    --program "$build/bin/put_get_older" --program "$build/bin/put_get_newer" "$@"

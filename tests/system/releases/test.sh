#!/bin/sh
# releases_test against the first release whose data and programs go on, built from this repository's history into
# BUILD/older; the further arguments are the test's. Status 77, skipped: the history is not here.
# Usage: test.sh SOURCE BUILD [ARGUMENT...]
set -eu
source=$1 build=$2
shift 2

older=$build/${KVBUS_TEST_RELEASE:-older}
"$(dirname "$0")/build_older.sh" "$source" "$build"

# program NAME SOURCE BUILD: an example of the older release, with the headers and the library of either release.
program() {
    "${CXX:-c++}" -std=c++20 -I "$2/include" -I "$older/tests" "$older/tests/examples/put_get.cc" \
        "$3/src/client/libkvbus.a" -lzmq -pthread -o "$older/$1"
}
program put_get_older "$older" "$older/build"
program put_get_newer "$source" "$build"
sync # what the build wrote would hold up the nodes' own syncs, for seconds
exec "$build/bin/releases_test" --older "$older/build/bin" \
    --program "$older/put_get_older" --program "$older/put_get_newer" "$@"

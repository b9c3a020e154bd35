#!/bin/sh
# Builds the oldest supported release from this repository's history into BUILD/older, unless it is there.
# With KVBUS_TEST_RELEASE=previous it builds release 0.12.5 instead, into BUILD/previous; `recent` is
# release 0.18.1, `soaked` release 0.23.1, and `first_witness` release 0.28.5.
# Each may be a link to a checkout that is already built.
# Usage: build_older.sh SOURCE BUILD [PROGRAM]. With PROGRAM, it builds only that one.
# Exits 77 (skipped) without the history.
set -eu
launcher=''
case ${KVBUS_TEST_RELEASE:=older} in
    older) commit=6039fd6 gateway='' ;;
    previous) commit=3d9156d gateway=kvetcd ;;
    recent) commit=27ffc37 gateway=kvetcd launcher=kvbus-etcd ;;
    soaked) commit=934afcc gateway=kvetcd launcher=kvbus-etcd ;;
    first_witness) commit=00f47e9b gateway=kvetcd launcher=kvbus-etcd ;;
esac
source=$1 build=$2
programs="kvd kvctl $gateway $launcher" library=kvbus
[ $# -lt 3 ] || programs=$3 library=''

older=$build/$KVBUS_TEST_RELEASE
is_built() {
    for program in $programs; do
        [ -x "$older/build/bin/$program" ] || return 1
    done
}
if ! is_built; then
    if ! git -C "$source" cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "commit $commit is not in the history here: git fetch --unshallow brings it"
        exit 77
    fi
    rm -rf "$older"
    mkdir -p "$older"
    git -C "$source" archive "$commit" | tar -x -C "$older"
    ( # The paths are mapped as in CMakeLists.txt, so that checkouts share ccache's results.
        # The tests ask little speed of this release, and -Og takes two fifths less time to compile.
        # At that level, Debian 13's httplib.h leaves a call into libcrypto, which the oldest release does not link.
        # shellcheck disable=SC2086 # one word for each target
        cd "$older" &&
            CXXFLAGS="-Og -w -DXXH_NO_INLINE_HINTS '-fdebug-prefix-map=$PWD=.' '-fmacro-prefix-map=$PWD/='" \
                cmake --preset release -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_STANDARD_LIBRARIES=-lcrypto &&
            CCACHE_BASEDIR=$PWD cmake --build build --target $programs $library
    ) >"$older.log" 2>&1 || {
        tail -n 30 "$older.log"
        exit 1
    }
fi
[ -z "$library" ] || [ -f "$older/build/src/client/libkvbus.a" ] || cmake --build "$older/build" --target kvbus >>"$older.log"

# What the scripts of this folder share; source it. Sets `root`, the top of the source tree, and goes there.
# shellcheck shell=bash

root=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root" || exit 1

if [[ -t 1 && -z ${NO_COLOR:-} ]]; then
    bold=$'\e[1m' dim=$'\e[2m' red=$'\e[31m' green=$'\e[32m' plain=$'\e[0m'
else
    bold='' dim='' red='' green='' plain=''
fi

# --- saying what goes on ------------------------------------------------------------------------------------------

steps_in_all=0
steps_begun=0

# plan N: there will be N steps.
plan() { steps_in_all=$1; }

# step TEXT: the next step begins.
step() {
    steps_begun=$((steps_begun + 1))
    printf '\n%s[%d/%d] %s%s %s(%d:%02d)%s\n' "$bold" "$steps_begun" "$steps_in_all" "$1" "$plain" \
        "$dim" $((SECONDS / 60)) $((SECONDS % 60)) "$plain"
}

die() {
    printf '%s%s: %s%s\n' "$red" "${0##*/}" "$1" "$plain" >&2
    exit 1
}

# print_usage SCRIPT: the comment at its top.
print_usage() { sed -n '1d; /^#/!q; /^# shellcheck/d; s/^# \?//p' "$1"; }

# --- the machine --------------------------------------------------------------------------------------------------

# shellcheck source=tools/packages.sh
source tools/packages.sh

# Tests and measurements need a real disk, and Debian 13 keeps /tmp in memory.
if [[ -z ${TMPDIR:-} && $(stat -f -c %T /tmp) == tmpfs && -w /var/tmp ]]; then export TMPDIR=/var/tmp; fi

# CI's platform. Formatting, clang-tidy and the comparisons with etcd are tied to its versions of those tools.
is_debian_12() { grep -qx VERSION_CODENAME=bookworm /etc/os-release 2>/dev/null; }

# As root on CI's platform every test can run, so a skipped test is a failure.
forbid_skips_where_possible() {
    if ((EUID == 0)) && is_debian_12; then export KVBUS_TEST_NO_SKIPS=${KVBUS_TEST_NO_SKIPS:-1}; fi
}

# --- the build ----------------------------------------------------------------------------------------------------

# configure PRESET OPTION...: quietly, unless it fails. A build directory keeps the last KVBUS_WERROR (ON or OFF).
configure() {
    local output
    output=$(cmake --preset "$@" ${KVBUS_WERROR:+"-DKVBUS_WERROR=$KVBUS_WERROR"} 2>&1) || {
        printf '%s\n' "$output" >&2
        die "cmake cannot configure the preset $1"
    }
}

# One job for each core, as far as memory allows: the compiler takes up to 3 GiB for a unit.
build_jobs() {
    local bytes limit jobs
    bytes=$(($(getconf _PHYS_PAGES) * $(getconf PAGE_SIZE)))
    limit=$(grep -sx '[0-9]*' /sys/fs/cgroup/memory.max || echo "$bytes") # of a container
    jobs=$(((limit < bytes ? limit : bytes) / (3 << 30)))
    echo $((jobs < 1 ? 1 : jobs < $(nproc) ? jobs : $(nproc)))
}

# build PRESET TARGET...
build() {
    local preset=$1
    shift
    cmake --build --preset "$preset" -j "${CMAKE_BUILD_PARALLEL_LEVEL:-$(build_jobs)}" --target "$@"
}

# build_without_tests TARGET: in build/, on a machine that may have nothing yet.
build_without_tests() {
    install_packages "${packages_to_build[@]}"
    [[ -f build/build.ninja ]] || configure release -DKVBUS_TESTS=OFF
    build release "$1"
}

prepare_arm64() {
    install_packages "${packages_to_build[@]}" g++-aarch64-linux-gnu qemu-user-static
    unpack_sysroot build-arm64/sysroot arm64 "${libraries[@]}" libgtest-dev libgmock-dev \
        "libstdc++-$(aarch64-linux-gnu-g++ -dumpversion)-dev"
}

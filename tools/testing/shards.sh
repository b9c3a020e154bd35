# The shards of the test suite. Each installs and builds what it needs, so that it can run alone.
# shellcheck shell=bash disable=SC2034,SC2154 # the tables are for tools/test; lib.sh sets root and the package lists

shards=()
declare -A tier_of labels_of purpose_of

# shard NAME TIER LABELS PURPOSE: declares the function shard_NAME. TIER is the first tier that runs the shard.
# LABELS are the ctest labels that it runs in the release build; the target tests_LABEL builds their programs.
shard() {
    shards+=("$1")
    tier_of[$1]=$2 labels_of[$1]=$3 purpose_of[$1]=$4
}

shard core default 'unit scenario storage bus admin etcd system-core' \
    'unit, scenario, storage and bus tests; kvd and kvbus-etcd with crashes, stops and restores'
shard system ci 'system kvctl cost tooling' 'the other quick system tests'
shard simulator ci 'sim oracle linearizability' 'the simulator on fixed seeds, the reference model and the history checker'
shard upgrade ci 'system-upgrade' 'rolling upgrades from the oldest release, and of kvbus-etcd from the last one'
shard asan_member ci '' 'whole members of kvbus-etcd under AddressSanitizer'
shard lint ci '' 'formatting, linters, type checks, and that every test has a tier'
shard slow full 'system-slow examples sim-self lab' 'the slow system tests, the examples, the tests of the simulator itself, and the sandbox'
shard packaging full 'install system-packaging' 'Debian packages, tarball, image, manual pages, the installed client and its ABI'
shard embedded full 'install-embedded' 'the client by FetchContent and add_subdirectory'
shard previous full 'system-previous' 'rolling upgrades from releases 0.12.5 and 0.18.1, and backups by an old kvctl'
shard conditions full 'system-conditions' 'the central system tests with distant members, slow disks, IPv6, little memory and more'
shard differential full 'system-differential' 'the same random requests to kvbus and to etcd 3.5'
shard deployments full 'system-deployments' 'public configurations, scripts and recovery guides, on kvbus-etcd and on etcd 3.5'
shard kubernetes full 'system-kubernetes' 'undo under a real control plane'
shard manual full 'system-manual' 'the commands of the manual, on emulated hosts'
shard memory full 'system-memory' 'log, disk and memory stay level under overwrites'
shard model full 'model' 'the rules of the witness, exhaustively, with spin'
shard upstream full '' "a part of etcd's own tests"
shard swarm full '' '100 simulated hours on fresh seeds, which must reach every rare state'
shard asan full '' 'the tests without whole nodes, under AddressSanitizer and UBSan'
shard asan_system full '' 'the system tests against a kvd and a kvetcd with AddressSanitizer and UBSan'
shard tsan full '' 'the tests of code with threads, and whole members, under ThreadSanitizer'
shard fuzz full '' 'libFuzzer on the wire format, HTTP, JSON, bbolt and stored values'

any_of() { echo "^($(IFS='|' && echo "$*"))\$"; }

# build_with_tests PRESET TARGET...
declare -A is_configured
build_with_tests() {
    [[ -v is_configured[$1] ]] || configure "$1" -DKVBUS_TESTS=ON
    is_configured[$1]=1
    build "$@" || {
        record failed "the $1 build" 'see the output above'
        finish 'stopped by a failed build' || exit
    }
}

# release_tests SHARD PACKAGE...
release_tests() {
    local labels
    read -ra labels <<<"${labels_of[$1]}"
    install_packages "${@:2}"
    build_with_tests release "${labels[@]/#/tests_}"
    sync # the build's dirty pages would hold up the syncs of the first tests for seconds
    run_ctest build -L "$(any_of "${labels[@]}")"
}

shard_simulator() { release_tests simulator; }
shard_packaging() { release_tests packaging "${packages_to_bundle[@]}" git lintian man-db abigail-tools systemd; }
shard_upgrade() { release_tests upgrade "${packages_of_older_release[@]}" "${packages_of_system_tests[@]}"; }
shard_previous() { release_tests previous "${packages_of_older_release[@]}" "${packages_of_system_tests[@]}"; }
shard_differential() { release_tests differential "${packages_of_system_tests[@]}"; }
shard_deployments() { release_tests deployments python3-yaml golang-go golang-etcd-server-dev "${packages_of_system_tests[@]}"; }
shard_kubernetes() { release_tests kubernetes python3-yaml chromium chromium-driver python3-selenium "${packages_of_system_tests[@]}"; }
shard_manual() { release_tests manual "${packages_of_older_release[@]}" systemd "${packages_to_bundle[@]}" "${packages_of_system_tests[@]}"; }
shard_embedded() { release_tests embedded git; }
shard_model() { release_tests model spin; }
shard_memory() { release_tests memory; }

# These tests wait for much of their time, so more run at once than there are cores.
shard_core() { KVBUS_TEST_JOBS=${KVBUS_TEST_JOBS:-$((2 * $(nproc)))} release_tests core; }
shard_system() { KVBUS_TEST_JOBS=${KVBUS_TEST_JOBS:-$((3 * $(nproc) / 2))} release_tests system "${packages_of_system_tests[@]}"; }
shard_conditions() {
    tools/comparison/prepare disks
    KVBUS_TEST_JOBS=${KVBUS_TEST_JOBS:-8} release_tests conditions "${packages_of_system_tests[@]}"
}

# The check of the tiers sees only the programs that are built, so it is repeated on a complete build.
shard_slow() {
    release_tests slow "${packages_of_system_tests[@]}"
    build_with_tests release all
    run_command check_tiers
}

# The linters run at the lowest priority, in the time that system tests spend waiting.
start_linters_early() {
    tools/lint --install
    set -m # a process group of their own, which ends with this script
    nice -n 19 tools/lint >"$work/lint.log" 2>&1 </dev/null &
    linters=$!
    set +m
    trap '[[ -z $linters ]] || kill -- "-$linters" 2>/dev/null || true; rm -rf "$work"' EXIT
}

shard_lint() {
    run_command tools/check --form
    build_with_tests release product
    run_command check_tiers
    run_command wait_for_linters
    linters=''
}

wait_for_linters() { tail -n +1 -f --pid "$linters" "$work/lint.log" && wait "$linters"; }
check_tiers() { python3 -B tools/testing/check_tiers.py . build "${labels_of[*]}" "${long_proofs[@]}"; }

# Those by etcdctl and curl that neither wait for a clock nor race with one.
shard_upstream() {
    local etcdctl='(Put|Get|Del|Watch|Compact|Lock|Elect|MakeMirror|LeaseRevoke|MemberAdd|RoleAdd|UserAdd)(ClientTLS)?$'
    local more='Txn|Snapshot|Auth(Enable|Disable|WriteKey|RoleUpdate|PrefixPerm|Txn|CertCN)$'
    if ! is_debian_12; then
        record skipped upstream "skipped: the harness is for the sources of etcd 3.4, which Debian 12 has"
        return
    fi
    install_packages "${packages_of_etcds_tests[@]}"
    tools/comparison/prepare etcdctl
    build_with_tests release product
    run_command tests/etcd/upstream/run.py build --suite e2e --jobs 2 --match "CtlV3($etcdctl|$more)|V3Curl(PutGet|Txn|Auth$)"
}

shard_swarm() {
    build_with_tests release kvsim
    run_command build/bin/kvsim --minimum-sim-hours 100 --coverage
}

# The tests of `tools/test --long`: hours of load, and all bounds on speed, one test at a time.
# shellcheck shell=bash disable=SC2154 # lib.sh sets root and the package lists

# tests/SYSTEM.md describes these tests.
long_proofs=(
    'bin/endurance_test'
    'bin/powercut_test --cuts 2000'
    'bin/powercut_test --cuts 1000 --strict'
    'bin/powercut_test --cuts 300 --kernel --clusters 2'
    'bin/crash_test --rounds 100'
    'bin/members_test --pause-max-ms 1000'
    'bin/members_test --machines 70'
    'bin/join_bench --p99-factor-max 2'
    'bin/join_bench --kill'
    'bin/join_bench --p99-factor-max 2 --megabits 50'
    'bin/failover_test --trials 20 --median-at-most-ms 20 --at-most-ms 200'
    'bin/restart_bench --at-most-ms 1500 --rss-max 450 --disk-max 500'
    'bin/overwrite_test'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.enforced_limit 128'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.enforced_limit 512'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.enforced_limit 2048'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.etcd_enforced_limit 128 600'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.etcd_enforced_limit 512 600'
    'env -C ../tests/system /usr/bin/python3 -B -m memory.large_state'
    'bin/watch_test --rounds 10'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest overload.recovery_test'
    'env -C ../tests/system KVBUS_TEST_MEMBERS=2 /usr/bin/python3 -B -m unittest overload.recovery_test'
    'env -C ../tests/system KVBUS_TEST_MEMBERS=4 /usr/bin/python3 -B -m unittest overload.recovery_test'
    'env -C ../tests/system KVBUS_TEST_MEMBERS=2 KVBUS_TEST_KILLS=7 /usr/bin/python3 -B -m unittest overload.failover_test'
    'env -C ../tests/system KVBUS_TEST_MEMBERS=4 KVBUS_TEST_KILLS=7 /usr/bin/python3 -B -m unittest overload.failover_test'
    'env -C ../tests/system /usr/bin/python3 -B -m overload.grid'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest catch_up.distance_test.BesideEtcd'
    'env -C ../tests/system KVBUS_TEST_CUTS=167 /usr/bin/python3 -B -m unittest integrity.power_cuts_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest integrity.large_state'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest undo.large_state'
    'env -C ../tests/system KVBUS_TEST_SEEDS=30 /usr/bin/python3 -B -m unittest undo.random_history_test'
    'env -C ../tests/system KVBUS_TEST_POWER_CUTS=500 /usr/bin/python3 -B -m unittest undo.erase_test'
    'env -C ../tests/system KVBUS_TEST_SEEDS=30 KVBUS_TEST_STATE_MB=500 /usr/bin/python3 -B -m unittest disk.small_disk_test'
    'env -C ../tests/system KVBUS_TEST_RESTORES=10 /usr/bin/python3 -B -m unittest undo.kubernetes_test'
    'env -C ../tests/system KVBUS_TEST_MISTAKES=100 /usr/bin/python3 -B -m unittest undo.mistakes_test'
    'env -C ../tests/system KVBUS_TEST_DISASTERS=10 /usr/bin/python3 -B -m unittest offsite.kubernetes_test'
    'env -C ../tests/system KVBUS_TEST_SEEDS=5 KVBUS_TEST_MOMENTS=100 /usr/bin/python3 -B -m unittest offsite.histories_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest offsite.long_outage'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest offsite.large_state'
    'env -C ../tests/system /usr/bin/python3 -B -m blackbox.run --seconds 3600'
    'env -C ../tests/system /usr/bin/python3 -B -m blackbox.run --seconds 600 --members 5'
    'env -C ../tests/system /usr/bin/python3 -B -m blackbox.run --seconds 3600 --witness'
    'env -C ../tests/system /usr/bin/python3 -B -m promises.run --seconds 3600'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest witness.distance_test.Latency'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest witness.distance_test.Kubernetes'
    'env -C ../tests/system KVBUS_TEST_REBOOTS=50 /usr/bin/python3 -B -m unittest witness.reboots_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest witness.dying_link'
    'env -C ../tests/system KVBUS_TEST_MEGABYTES=2000 KVBUS_TEST_PATIENCE=300 /usr/bin/python3 -B -m unittest witness.secrecy_test'
    'bin/kvsim --minimum-sim-hours 50 --set witness=1 --set nodes=3'
    'bin/kvsim --minimum-sim-hours 50 --set witness=1 --set nodes=5'
    '../tests/system/releases/test.sh .. . --rounds 10'
    'bin/bus_tests --gtest_filter=Loop.DoesNotSpin'
    'bin/system_test --gtest_filter=GarbageTest.*'
    'bin/environment_faults_test --gtest_filter=NamesTest.ThatHang*'
    '/usr/bin/python3 -B ../tests/system/kvbench_test.py bin'
    'env KVBUS_TEST_CONNECTIONS=100000 bin/environment_faults_test --gtest_filter=PeerPortTest.StrangersEndNoNode'
    'env KVBUS_TEST_ACTS=1000 /usr/bin/python3 -B ../tests/lab/acts_test.py'
    '/usr/bin/python3 -B ../tests/lab/browser_test.py'
    '/usr/bin/python3 -B ../tests/lab/bugs_table.py'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest security.renewal_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest security.flood_test.Flood'
    '../tools/compare --encryption --rounds 30'
    'bin/kvsim --seeds 1..1000 --set users=4'
    'bin/kvsim --seeds 1..1000 --set slow_turn_every=3'
    '../tests/etcd/upstream/run.py .'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_api.patroni_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_api.clients_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_api.churn_test'
    'env -C ../tests/system KVBUS_TEST_KEYS=100000 /usr/bin/python3 -B -m unittest migration.snapshot_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_member.kubeadm_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_deployments.kubelet_test'
    'env -C ../tests/system KVBUS_TEST_ETCD_TOOLS=reference /usr/bin/python3 -B -m unittest backups.large_member'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_member.debian_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_member.mixin_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_member.large_cluster_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest migration.kubernetes_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest migration.patroni_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest migration.distance_test'
    '../tests/etcd/kubernetes_storage.py .'
    '../tests/etcd/end_to_end.py .'
    'env KVBUS_TEST_REQUESTS=50000 ctest -V -R differential_test'
    '../tools/compare --headline headline.svg --rounds 3'
    '../tools/compare --member idle flood --rounds 3'
    '../tools/compare --slow-disks disks speed --rounds 3'
    '../tools/compare --gateway'
    '../tools/compare --fleet'
    '../tools/compare --workloads --rounds 3'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest console.browser_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest console.values_test console.navigation_test console.actions_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest console.objects_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest console.scale_test'
    'env -C ../tests/system KVBUS_TEST_SEEDS=200 /usr/bin/python3 -B -m unittest undo.revert_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest manual.clients_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest packages.systemd_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest kvd.prometheus_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest kvd.page_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest kvd.slow_disk_test'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest packages.arm64_test'
    'bin/kvsim --minimum-sim-hours 1000 --coverage'
    'bin/kvsim --mutants --plans ../tests/sim/plans'
    'env -C ../tests/system /usr/bin/python3 -B -m unittest etcd_deployments.kubeadm_runs_test'
)

# long_tests WORD: in the build directory.
long_tests() {
    local proof chosen=()
    for proof in "${long_proofs[@]}"; do
        [[ $proof == *"$1"* ]] && chosen+=("$proof")
    done
    ((${#chosen[@]} > 0)) || die "no long proof has '$1' in its command:$(printf '\n  %s' "${long_proofs[@]}")"
    plan $((2 + ${#chosen[@]}))
    step 'packages'
    install_packages "${packages_to_test[@]}" "${packages_of_system_tests[@]}"
    [[ ! ${chosen[*]} =~ --kernel|enforced_limit ]] || install_packages user-mode-linux e2fsprogs
    [[ ${chosen[*]} != *arm64* ]] || install_packages lintian
    [[ ! ${chosen[*]} =~ browser|page_test|console|undo.kubernetes ]] || install_packages chromium chromium-driver python3-selenium
    [[ ! ${chosen[*]} =~ systemd|debian_test ]] || install_packages debootstrap systemd-container
    [[ ! ${chosen[*]} =~ etcd_member|undo ]] || install_packages python3-yaml jsonnet time
    [[ ! ${chosen[*]} =~ kubelet|kubeadm_runs ]] || install_packages qemu-system-x86 e2fsprogs python3-yaml "${packages_to_bundle[@]}"
    [[ ! ${chosen[*]} =~ kubernetes_storage|end_to_end ]] || install_packages xz-utils debian-archive-keyring
    [[ ${chosen[*]} != *manual.clients* ]] || command -v npm >/dev/null || install_packages npm
    if [[ ${chosen[*]} =~ etcd|migration|clients|undo|small_disk|backups|overload|catch_up|offsite ]]; then
        install_packages "${packages_of_etcds_tests[@]}" python3-etcd3 python3-etcd3gw patroni postgresql
        tools/comparison/prepare etcdctl
    fi
    step 'release build'
    configure release -DKVBUS_TESTS=ON
    build release all
    [[ ! ${chosen[*]} =~ large_member|offsite.large ]] || run_command tools/comparison/prepare etcd
    [[ ! ${chosen[*]} =~ catch_up|overload.grid ]] || run_command tools/comparison/fetch_reference_etcd build/reference-etcd
    [[ ${chosen[*]} != *overload* ]] || run_command tools/comparison/prepare disks
    if [[ ${chosen[*]} =~ releases|renewal|systemd ]]; then
        install_packages "${packages_of_older_release[@]}"
        run_command tests/system/releases/build_older.sh "$root" "$root/build"
    fi
    export KVBUS_TEST_SPEED=1
    for proof in "${chosen[@]}"; do
        step "${proof#bin/}"
        # shellcheck disable=SC2086 # a command with its arguments
        run_command env -C build $proof
    done
    finish 'the long proofs'
}

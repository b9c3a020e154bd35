# The shards with sanitized builds, which shards.sh declares.
# shellcheck shell=bash disable=SC2034,SC2154 # results.sh reads launcher and sets work

# The sanitizers of gcc 12 and clang 14 do not start where a kernel randomizes more address bits than they expect.
no_aslr=()
if setarch -R true 2>/dev/null; then no_aslr=(setarch -R); fi

# AddressSanitizer records a stack for each allocation. A test that is started by itself reports deeper ones.
export ASAN_OPTIONS=${ASAN_OPTIONS:-malloc_context_size=2}

# sanitized_tests PRESET LABEL...
sanitized_tests() {
    local labels=("${@:2}") launcher=("${no_aslr[@]}")
    build_with_tests "$1" "${labels[@]/#/tests_}"
    run_ctest "build-$1" -L "$(any_of "${labels[@]}")"
}

# The same seeds do the same, whoever compiled the program, and nothing fails.
same_traces() {
    local first again instrumented
    first=$(traces build) again=$(traces build) instrumented=$(traces build-asan)
    printf 'seeds 1 to 100: %s; again: %s; with -fsanitize=address: %s\n' "$first" "$again" "$instrumented"
    [[ $first == traces*' 0 failures' && $first == "$again" && $first == "$instrumented" ]]
}
traces() { "${no_aslr[@]}" "$1/bin/kvsim" --seeds 1..100 | grep -o 'traces .*'; }

shard_asan() {
    sanitized_tests asan unit scenario linearizability oracle sim sim-self storage bus admin etcd kvctl
    build_with_tests release kvsim
    run_command same_traces
}

shard_tsan() {
    install_packages "${packages_of_system_tests[@]}"
    build_with_tests release tests_system
    KVBUS_TEST_KVD=$root/build/bin/kvd sanitized_tests tsan threads
    build_with_tests tsan kvd kvetcd kvbus-etcd
    local launcher=("${no_aslr[@]}" env "KVBUS_TEST_KVD=$root/build-tsan/bin/kvd" KVBUS_TEST_SANITIZED=1
        "TSAN_OPTIONS=suppressions=$root/tests/tsan.supp:log_path=$work/sanitizer")
    run_ctest build -R "$(any_of 'etcd_member_(locks|members|peer_tls|threads|users)' etcd_in_process kvctl_url_commands undo_disk_history)"
    run_command no_sanitizer_reports
}

# A test may not notice that a node has died, so reports go to files.
no_sanitizer_reports() { ! cat "$work"/sanitizer.* 2>/dev/null; }

# The build has neither optimization nor UBSan, so that it fits into the time of .ci/run.
shard_asan_member() {
    local launcher=("${no_aslr[@]}" env "KVBUS_TEST_KVD=$root/build-asan-quick/bin/kvd" KVBUS_TEST_SANITIZED=1
        "ASAN_OPTIONS=$ASAN_OPTIONS:log_path=$work/sanitizer")
    install_packages "${packages_of_system_tests[@]}"
    build_with_tests asan-quick kvbus-etcd
    build_with_tests release product
    run_ctest build -R "$(any_of 'etcd_member_(peer_tls|threads)')"
    run_command no_sanitizer_reports
}

# The test drivers are those of the release build.
shard_asan_system() {
    local left_out=(
        'HugePagesTest.*' # tests glibc's allocator, which AddressSanitizer replaces
        bundled_loader kvbench_test # start the kvd of their own build, or its loader
        endurance_test memory_quick etcd_member_memory large_replies_budget # bound the growth of memory
        integrity_memory # searches a member's whole address space
        LogTest.HasTheLastWordsOfALibrary # aborts the node on purpose
    )
    # Tests preload libraries of their own. UBSan ignores log_path, so it aborts, and AddressSanitizer reports that.
    local launcher=("${no_aslr[@]}" env "KVBUS_TEST_KVD=$root/build-asan/bin/kvd" KVBUS_TEST_SANITIZED=1
        "ASAN_OPTIONS=$ASAN_OPTIONS:log_path=$work/sanitizer:verify_asan_link_order=0:handle_abort=1:quarantine_size_mb=16"
        "UBSAN_OPTIONS=abort_on_error=1:log_path=$work/sanitizer")
    install_packages "${packages_of_system_tests[@]}"
    build_with_tests asan kvd kvetcd kvbus-etcd kvbus-migrate recipes_test
    build_with_tests release tests_system-core tests_system-slow
    run_ctest build -L "$(any_of system-core system system-slow)" -E "$(any_of "${left_out[@]}")"
    run_command "${launcher[@]}" build-asan/bin/recipes_test
    run_command no_sanitizer_reports
}

# A corpus stays in build-fuzz/corpus, so that each run goes on from the last. A failing input lands in build-fuzz.
shard_fuzz() {
    local source name
    install_packages clang libclang-rt-dev
    build_with_tests fuzz fuzzers
    for source in tests/fuzz/*_fuzz.cc; do
        name=$(basename "$source" _fuzz.cc)
        python3 tests/fuzz/seeds.py "$name" "build-fuzz/corpus/$name"
        run_command "${no_aslr[@]}" "build-fuzz/bin/${name}_fuzz" "build-fuzz/corpus/$name" -max_len=2048 -malloc_limit_mb=64 \
            "-max_total_time=${KVBUS_TEST_FUZZ_SECONDS:-30}" -timeout=60 -verbosity=0 -print_funcs=0 -print_final_stats=1 \
            "-artifact_prefix=build-fuzz/$name-"
    done
}

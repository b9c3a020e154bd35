# Runs tests and counts their results. A failed test does not end the script. Sourced after tools/lib.sh.
# shellcheck shell=bash disable=SC2154 # lib.sh sets the colours

passed=0
failed=0
skipped=0
recap='' # failures and skips, repeated at the end, which is all that some logs keep
launcher=() # a command that starts ctest
work=$(mktemp -d)
step_log=$work/step.log
trap 'rm -rf "$work"' EXIT

# logged COMMAND...: its output goes to $step_log too. A function is run by this shell, so that it can wait.
logged() {
    local status=0
    { PYTHONUNBUFFERED=1 "$@"; } > >(tee "$step_log") 2>&1 || status=$?
    wait $!
    return "$status"
}

# remember_failure TITLE TEXT: the lines of the text that speak of it, and its last ones.
remember_failure() {
    recap+=$'\n'"${red}FAILED: $1$plain"$'\n'$({
        head -n -25 <<<"$2" | grep -aiE -A 2 'fail|error' | tail -n 25 || true
        tail -n 25 <<<"$2"
    } | cut -c -240)$'\n'
}

# record passed|skipped|failed NAME OUTPUT. With KVBUS_TEST_NO_SKIPS=1, a skipped test is a failure.
record() {
    if [[ $1 == passed ]]; then
        passed=$((passed + 1))
    elif [[ $1 == skipped && ${KVBUS_TEST_NO_SKIPS:-0} == 0 ]]; then
        skipped=$((skipped + 1))
        recap+=$'\n'"skipped: $2: $(grep -ai -m 1 -A 1 skipped <<<"$3" | sed -E 's/^.*[sS]kipped:? ?//' | grep -a -m 1 . || true)"
    else
        failed=$((failed + 1))
        [[ $1 == failed ]] || set -- "$1" "$2 was skipped (KVBUS_TEST_NO_SKIPS=0 allows that)" "$3"
        remember_failure "$2" "$3"
    fi
}

# run_ctest BUILD_DIR CTEST_ARGUMENT...
run_ctest() {
    local status=0 failed_before=$failed result seconds name output
    rm -f "$work/report.xml"
    logged "${launcher[@]}" ctest --test-dir "$@" -j "${KVBUS_TEST_JOBS:-$(nproc)}" --output-on-failure --no-tests=error \
        --test-output-size-passed 100000 --output-junit "$work/report.xml" || status=$?
    python3 tools/testing/read_report.py "$work/report.xml" >"$work/results" || status=$?
    while IFS=$'\t' read -r -d '' result seconds name output; do
        record "$result" "$1: $name" "$output"
        printf '%6s s  %s: %s\n' "$seconds" "$1" "$name" >>"$work/times"
    done <"$work/results"
    ((status == 0 || failed > failed_before)) || record failed "ctest $*" "$(<"$step_log")"
}

# run_command COMMAND...: one test. It is skipped if it exits with 77, or if Python's unittest reports a skip.
run_command() {
    local status=0 result=failed
    logged "$@" || status=$?
    ((status != 0)) || grep -aq '^Ran 0 tests' "$step_log" || result=passed
    if ((status == 77)) || { ((status == 0)) && grep -aq '^OK (skipped=' "$step_log"; }; then result=skipped; fi
    record "$result" "$*" "$(tr -d '\0' <"$step_log")"
}

# finish WHAT: prints the summary. Fails if a test did.
finish() {
    [[ ! -s $work/times ]] || printf '\nThe slowest tests:\n%s\n' "$(sort -rn "$work/times" | sed -n 1,20p)"
    printf '%s\n\n%d min %d s: %s\n' "$recap" $((SECONDS / 60)) $((SECONDS % 60)) "$1"
    printf '%d passed, %d failed' "$passed" "$failed"
    ((skipped == 0)) || printf ', %d skipped' "$skipped"
    echo
    ((failed == 0))
}

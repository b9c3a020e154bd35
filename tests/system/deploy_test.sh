#!/usr/bin/env bash
# What `cmake --install` puts where, whether systemd can read it, and whether the example configuration is true.
#   deploy_test.sh install|package|packages|manuals|libraries|units|config|settings BUILD_DIR EXAMPLE
# Needs no running cluster. Exits 0 when all holds, 77 when what is needed to tell is not on this machine.
set -euo pipefail

build=$2
example=$3
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
stage=$scratch/stage

fail() {
    printf 'deploy_test: %s\n' "$*" >&2
    exit 1
}

install_stage() { DESTDIR=$stage cmake --install "$build" --prefix /usr >"$scratch/install.log"; }

# Exactly these files and no other, and programs that run.
test_install() {
    local expected='
/usr/bin/kvbench
/usr/bin/kvbus-etcd
/usr/bin/kvbus-migrate
/usr/bin/kvctl
/usr/bin/kvd
/usr/bin/kvetcd
/usr/include/kvbus/async.h
/usr/include/kvbus/auth.h
/usr/include/kvbus/cache.h
/usr/include/kvbus/future.h
/usr/include/kvbus/testing.h
/usr/include/kvbus/transaction.h
/usr/include/kvbus/backup.h
/usr/include/kvbus/client.h
/usr/include/kvbus/error.h
/usr/include/kvbus/inspect.h
/usr/include/kvbus/lock.h
/usr/include/kvbus/members.h
/usr/include/kvbus/operations.h
/usr/include/kvbus/password.h
/usr/include/kvbus/status.h
/usr/include/kvbus/types.h
/usr/include/kvbus/watch.h
/usr/lib/systemd/system/kvbus-backup.service
/usr/lib/systemd/system/kvbus-backup.timer
/usr/lib/systemd/system/kvbus-offsite.service
/usr/lib/systemd/system/kvd.service
/usr/lib/systemd/system/kvd@.service
/usr/lib/systemd/system/kvetcd.service
/usr/lib/sysusers.d/kvbus.conf
/usr/lib/sysusers.d/kvetcd.conf
LIBDIR/cmake/kvbus/kvbusConfig.cmake
LIBDIR/cmake/kvbus/kvbusConfigVersion.cmake
LIBDIR/cmake/kvbus/kvbusTargets-release.cmake
LIBDIR/cmake/kvbus/kvbusTargets.cmake
LIBDIR/libkvbus.a
LIBDIR/pkgconfig/kvbus.pc
/usr/share/bash-completion/completions/kvctl
/usr/share/fish/vendor_completions.d/kvctl.fish
/usr/share/zsh/vendor-completions/_kvctl
/usr/share/kvbus/alerts.yml
/usr/share/kvbus/dashboard.json
/usr/share/man/man1/kvbench.1.gz
/usr/share/man/man1/kvctl.1.gz
/usr/share/man/man5/kvd.toml.5.gz
/usr/share/man/man8/kvbus-etcd.8.gz
/usr/share/man/man8/kvbus-migrate.8.gz
/usr/share/man/man8/kvd.8.gz
/usr/share/man/man8/kvetcd.8.gz
/usr/share/doc/kvbus/BACKUP.md
/usr/share/doc/kvbus/MONITORING.md
/usr/share/doc/kvbus/OFFSITE.md
/usr/share/doc/kvbus/CLIENTS.md
/usr/share/doc/kvbus/CONFIGURATION.md
/usr/share/doc/kvbus/ETCD.md
/usr/share/doc/kvbus/INSTALL.md
/usr/share/doc/kvbus/KUBERNETES.md
/usr/share/doc/kvbus/KVBUS-ETCD.md
/usr/share/doc/kvbus/examples/offsite.yaml
/usr/share/doc/kvbus/examples/statefulset.yaml
/usr/share/doc/kvbus/LICENSE
/usr/share/doc/kvbus/LIMITS.md
/usr/share/doc/kvbus/MIGRATION.md
/usr/share/doc/kvbus/PROTOCOL.md
/usr/share/doc/kvbus/README.md
/usr/share/doc/kvbus/SECURITY.md
/usr/share/doc/kvbus/KVCTL.md
/usr/share/doc/kvbus/MEMBERS.md
/usr/share/doc/kvbus/METRICS.md
/usr/share/doc/kvbus/PERFORMANCE.md
/usr/share/doc/kvbus/RECOVERY.md
/usr/share/doc/kvbus/ROTATION.md
/usr/share/doc/kvbus/SIZING.md
/usr/share/doc/kvbus/TROUBLESHOOTING.md
/usr/share/doc/kvbus/UNDO.md
/usr/share/doc/kvbus/UPGRADE.md
/usr/share/doc/kvbus/WITNESS.md
/usr/share/doc/kvbus/LIBRARY.md
/usr/share/doc/kvbus/examples/backup.cc
/usr/share/doc/kvbus/examples/cache.cc
/usr/share/doc/kvbus/examples/coroutine.cc
/usr/share/doc/kvbus/examples/election.cc
/usr/share/doc/kvbus/examples/example.h
/usr/share/doc/kvbus/examples/lease.cc
/usr/share/doc/kvbus/examples/lock.cc
/usr/share/doc/kvbus/examples/put_get.cc
/usr/share/doc/kvbus/examples/throwaway_node.cc
/usr/share/doc/kvbus/examples/transfer.cc
/usr/share/doc/kvbus/examples/txn.cc
/usr/share/doc/kvbus/examples/users.cc
/usr/share/doc/kvbus/examples/watch.cc
/usr/share/doc/kvbus/examples/kvd.toml'
    install_stage
    local libdir
    libdir=/usr/$(sed -nE 's/^CMAKE_INSTALL_LIBDIR:PATH=//p' "$build/CMakeCache.txt")
    expected=${expected//LIBDIR/$libdir}
    diff <(sort <<<"${expected#?}") <(cd "$stage" && find . -type f | sed 's/^\.//' | sort) >&2 ||
        fail 'the installed files (>) are not those expected (<)'
    (cd "$(dirname "$0")" && KVBUS_TEST_PAGES=$stage python3 -B -m unittest manual.reference_test.Links) || fail 'an installed page has a dead link'
    local program
    for program in kvd kvetcd kvbus-etcd kvbus-migrate kvctl kvbench; do
        "$stage/usr/bin/$program" --version >/dev/null || fail "$program --version fails"
    done
}

# needs PROGRAM PACKAGE
needs() {
    command -v "$1" >/dev/null || {
        echo "skipped: $1 is not here; the package $2 has it"
        exit 77
    }
}

pack() { cpack --config "$build/CPackConfig.cmake" -B "$scratch" "$@" >"$scratch/cpack.log" 2>&1 || fail "$(cat "$scratch/cpack.log")"; }

# The six packages pass lintian, and no file is in two of them.
test_packages() {
    needs lintian lintian
    pack
    diff <(printf '%s\n' kvbus-{client,etcd,lab,server} libkvbus-dev libkvbus0 | sort) <(cd "$scratch" && printf '%s\n' *.deb | cut -d_ -f1 | sort) >&2 ||
        fail 'the packages (>) are not those expected (<)'
    lintian --allow-root --fail-on error "$scratch"/*.deb >&2 || fail 'lintian finds errors'
    local package
    for package in "$scratch"/*.deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -t
    done | grep -v '/$' | sort | uniq -d | { ! grep . >&2; } || fail 'these files are in two packages'
}

# Each page has all flags of its program, and man has nothing to say of it.
test_manuals() {
    needs man man-db
    local page name text flag
    for page in "$build"/deploy/*.[158].gz; do
        text=$(LC_ALL=C.UTF-8 MANWIDTH=80 man --warnings -l "$page" 2>"$scratch/warnings") && [[ ! -s $scratch/warnings ]] ||
            fail "man says of $page: $(cat "$scratch/warnings")"
        name=$(basename "$page" | cut -d. -f1)
        for flag in $("$build/bin/$name" --help | grep -oP '^  (-\w,)?--\K[a-z-]+' | grep -vE '^(help|version|check-config)$'); do
            [[ $text == *"$flag"* ]] || fail "$page lacks $flag"
        done
    done
    zgrep -q 'name = "n1"' "$build/deploy/kvd.toml.5.gz" || fail 'the page of kvd.toml lacks the defaults'
    zgrep -q 'kvctl snapshot replay' "$build/deploy/kvctl.1.gz" || fail 'the page of kvctl lacks its commands'
}

# The whole package has the programs, brings their libraries along, and makes the user.
test_package() {
    pack -D KVBUS_WHOLE=ON
    dpkg-deb --raw-extract "$scratch/kvbus.deb" "$stage"
    "$stage/usr/bin/kvd" --version >/dev/null || fail 'the kvd of the package does not run'
    grep -q '^Depends:.*librocksdb.*libzmq5' "$stage/DEBIAN/control" || fail 'the package does not name its libraries'
    grep -q '^Depends:.*systemd-sysusers' "$stage/DEBIAN/control" || fail 'the package cannot make its user without systemd'
    grep -q systemd-sysusers "$stage/DEBIAN/postinst" || fail 'the package makes no user'
    grep -q '^complete ' "$stage/usr/share/bash-completion/completions/kvctl" || fail 'the package has no completion'
}

test_libraries() {
    ! ldd "$build/bin/kvctl" | grep -E 'lib(zmq|edit|stdc\+\+|spdlog|fmt)' ||
        fail 'kvctl loads these at each start; see tools/kvctl/static_libraries.cmake'
}

test_units() {
    needs systemd-analyze systemd
    install_stage
    local unit complaints
    for unit in kvd.service kvd@.service kvetcd.service kvbus-backup.service kvbus-backup.timer kvbus-offsite.service; do
        # systemd looks for the program where the unit says.
        sed "s#^ExecStart=/[^ ]*/kv#ExecStart=$stage/usr/bin/kv#" "$stage/usr/lib/systemd/system/$unit" >"$scratch/$unit"
        complaints=$(systemd-analyze verify --man=no --recursive-errors=no "$scratch/$unit" 2>&1) ||
            fail "systemd does not accept $unit: $complaints"
        [[ -z $complaints ]] || fail "systemd says of $unit: $complaints"
        [[ $unit == *.timer ]] || systemd-analyze security --offline=yes --threshold=15 "$scratch/$unit" | tail -n 1 ||
            fail "the sandbox of $unit is rated worse than 1.5"
    done
    complaints=$(systemd-sysusers --root="$stage" --dry-run "$stage"/usr/lib/sysusers.d/*.conf 2>&1) ||
        fail "systemd-sysusers does not accept the users: $complaints"
}

# flags: the settings that a file can give kvd outside of [etcd], one a line, "NAME=DEFAULT" or "NAME".
flags() {
    "$build/bin/kvd" --help | sed -E '/^Options of the etcd API/,$d; s/ TEXT \[([^ ]*)\]/ TEXT=\1/' | grep -oE '^ +(-[a-z],)?--[a-z-]+( TEXT(=[^ ]*)?)?' | sed -E 's/^ +(-[a-z],)?--//; s/ TEXT//' |
        grep -vE '^(help|version|config|check-config|socket-dir)$'
}

test_config() {
    "$build/bin/kvd" --config "$example" --check-config >/dev/null || fail 'kvd refuses the example as it stands'

    local everything=$scratch/everything.toml
    sed -E 's/^#([a-z][a-z-]* = )/\1/' "$example" >"$everything"
    HOME=$scratch "$build/bin/kvctl" keys create n1=10.0.0.1 --dir "$scratch" >/dev/null
    "$build/bin/kvd" --config "$everything" --keys "$scratch/n1/kvd.key" --check-config >/dev/null || fail 'kvd refuses the example with every line in force'

    local flag name
    while read -r flag; do
        name=${flag%%=*}
        [[ $(grep -cE "^$name = " "$everything") == 1 ]] || fail "the example does not show $name"
        [[ $flag != *=* || $name == data-dir ]] || grep -qE "^#?$name = \"?${flag#*=}\"?$" "$example" ||
            fail "the example shows another default than kvd has: $flag"
    done < <(flags)
    [[ $(flags | wc -l) == $(grep -cE '^[a-z][a-z-]* = ' "$everything") ]] || fail 'the example shows keys that kvd --help does not'

    printf 'nmae = "n1"\n' >"$scratch/wrong.toml"
    local status=0 message
    message=$("$build/bin/kvd" --config "$scratch/wrong.toml" --check-config 2>&1) || status=$?
    ((status == 3 || status == 128)) || fail "an unknown key gives exit status $status"
    [[ $message == *nmae* && $(wc -l <<<"$message") == 1 ]] || fail "an unknown key is answered with: $message"
}

"test_$1"

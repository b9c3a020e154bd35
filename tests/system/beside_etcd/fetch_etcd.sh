#!/usr/bin/env bash
# Unpacks Debian's etcd and etcdctl into BUILD_DIR/etcd; installing them would start a service.
# Usage: fetch_etcd.sh BUILD_DIR. Exits 77 (skipped) when apt cannot download them.
set -euo pipefail
dir=$(realpath "$1")/etcd
# shellcheck source=tools/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../../tools/lib.sh"

[[ -x $dir/usr/bin/etcd && -x $dir/usr/bin/etcdctl ]] || unpack_packages "$dir" "${packages_to_compare[@]}" || {
    echo "skipped: apt-get cannot download ${packages_to_compare[*]}"
    exit 77
}

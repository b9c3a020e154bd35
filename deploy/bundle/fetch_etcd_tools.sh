#!/usr/bin/env bash
# Unpacks etcdctl and etcdutl into DIR/bin, and their licence texts into DIR/third-party. Installs nothing, and keeps an existing DIR.
# They come from Debian 13, by this machine's mirror: Debian 12 has etcd 3.4, which lacks etcdutl and --bump-revision.
# Usage: fetch_etcd_tools.sh DIR [ARCHITECTURE]
set -euo pipefail
dir=$(realpath -m "$1")
[[ ! -d $dir ]] || exit 0
architecture=${2:-$(dpkg --print-architecture)}
scratch=$(mktemp -d "$dir.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
mkdir -p lists/partial result/{bin,third-party}

# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:?apt lists no Debian mirror; run apt-get update} trixie main" >sources.list
apt=(-qq -o "Dir::Etc::sourcelist=$scratch/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State=$scratch" -o Dir::State::status=/dev/null
     -o "Dir::Cache=$scratch" -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" -o "APT::Sandbox::User=$(id -un)")
apt-get "${apt[@]}" update
apt-get "${apt[@]}" download etcd-client etcd-server

# Go links statically, so the programs contain code of these source packages.
for package in etcd-*.deb; do
    dpkg-deb -x "$package" etcd
    # shellcheck disable=SC2016 # dpkg expands it
    dpkg-deb -W --showformat '${source:Package}=${source:Version},${Built-Using},${Static-Built-Using}\n' "$package"
done | tr -d ' ()' | tr , '\n' | grep . | sort -u >result/third-party/SOURCES
mv etcd/usr/bin/{etcdctl,etcdutl} result/bin

# Each binary package has the copyright file of its source, so the smallest will do.
apt-cache "${apt[@]}" dumpavail |
    awk '/^Package:/ { source = name = $2 } /^Source:/ { source = $2 } /^Size:/ { print source, $2, name }' | sort -k1,1 -k2,2n >binaries
cut -d= -f1 result/third-party/SOURCES | awk 'NR == FNR { wanted[$1]; next } $1 in wanted && !seen[$1]++ { print $1, $3 }' - binaries >smallest
cut -d' ' -f2 smallest | xargs apt-get "${apt[@]}" download
while IFS='=' read -r source _; do
    package=$(awk -v source="$source" '$1 == source { print $2 }' smallest)
    dpkg-deb --fsys-tarfile "${package:?no package has the licence of $source}"_*.deb |
        tar -xO "./usr/share/doc/$package/copyright" >"result/third-party/$source.copyright"
done <result/third-party/SOURCES
mv -T result "$dir" 2>/dev/null || [[ -d $dir ]] # a concurrent run may have been first

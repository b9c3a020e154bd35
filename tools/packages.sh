# The packages that the scripts need, and how to get them. Sourced by tools/lib.sh.
# shellcheck shell=bash disable=SC2034,SC2154 # the lists are for other scripts; lib.sh sets root

libraries=(
    libzmq3-dev cppzmq-dev libmsgpack-cxx-dev librocksdb-dev libcli11-dev libspdlog-dev libfmt-dev
    libtomlplusplus-dev libabsl-dev robin-map-dev libxxhash-dev libsystemd-dev
    nlohmann-json3-dev libedit-dev libisal-dev libsodium-dev libzstd-dev
    libboost-dev libnghttp2-dev libssl-dev libprotobuf-dev libyaml-dev libcrypt-dev libcurl4-openssl-dev
)
packages_to_build=(build-essential cmake ninja-build ccache pkg-config file protobuf-compiler python3 "${libraries[@]}")
packages_to_test=("${packages_to_build[@]}" libgtest-dev libgmock-dev python3-zmq python3-msgpack)
packages_of_system_tests=(valgrind jq tmux iproute2 nftables tcpdump openssl curl age procps python3-grpcio python3-protobuf python3-websocket)
packages_of_older_release=(git libcpp-httplib-dev libmicrohttpd-dev)
packages_of_etcds_tests=(golang-go golang-etcd-server-dev curl iproute2)
packages_to_bundle=(patchelf umoci skopeo)
packages_to_compare=(etcd-server etcd-client) # by one test, which does without when it must

# How to recognize a package on a system without apt. Any other package is a program of the same name.
declare -A proof_of=(
    [libzmq3-dev]='header zmq.h' [cppzmq-dev]='header zmq.hpp' [libmsgpack-cxx-dev]='header msgpack.hpp'
    [librocksdb-dev]='header rocksdb/db.h' [libcli11-dev]='header CLI/CLI.hpp' [libspdlog-dev]='header spdlog/spdlog.h'
    [libfmt-dev]='header fmt/format.h' [libtomlplusplus-dev]='header toml++/toml.h'
    [libabsl-dev]='header absl/container/btree_map.h' [robin-map-dev]='header tsl/robin_map.h'
    [libxxhash-dev]='header xxhash.h' [libsystemd-dev]='header systemd/sd-daemon.h'
    [libmicrohttpd-dev]='header microhttpd.h' [nlohmann-json3-dev]='header nlohmann/json.hpp'
    [libedit-dev]='header histedit.h' [libisal-dev]='header isa-l/crc.h' [libsodium-dev]='header sodium.h'
    [libzstd-dev]='header zstd.h' [libcurl4-openssl-dev]='header curl/curl.h'
    [libnghttp2-dev]='header nghttp2/nghttp2.h' [libssl-dev]='header openssl/ssl.h' [libyaml-dev]='header yaml.h'
    [libcrypt-dev]='header crypt.h' [libprotobuf-dev]='header google/protobuf/message.h' [libgtest-dev]='header gtest/gtest.h'
    [libgmock-dev]='header gmock/gmock.h' [libcpp-httplib-dev]='header httplib.h' [libboost-dev]='header boost/beast.hpp'
    [python3-zmq]='module zmq' [python3-msgpack]='module msgpack' [pyflakes3]='module pyflakes'
    [python3-grpcio]='module grpc' [python3-protobuf]='module google.protobuf' [python3-websocket]='module websocket'
    [build-essential]="program ${CXX:-c++}" [ninja-build]='program ninja' [protobuf-compiler]='program protoc'
    [iproute2]='program ip' [nftables]='program nft' [procps]='program ps' [golang-go]='program go' [man-db]='program man'
    [abigail-tools]='program abidiff' [systemd]='program systemd-analyze' [libclang-rt-dev]='program clang++'
    [libfuse3-dev]='header fuse3/fuse.h' [e2fsprogs]='program mkfs.ext4'
    [ccache]=optional [file]=optional [lintian]=optional
)

has_program() { command -v "$1" >/dev/null; }
has_apt() { has_program dpkg-query && has_program apt-get; }
has_module() { PATH=/usr/bin:$PATH python3 -c "import $1" 2>/dev/null; }

has_header() {
    local prefix prefixes
    IFS=: read -ra prefixes <<<"${CMAKE_PREFIX_PATH:-}:/usr/local:/usr"
    for prefix in "${prefixes[@]}"; do
        [[ ! -e $prefix/include/$1 ]] || return 0
    done
    printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" | "${CXX:-c++}" -E -x c++ - >/dev/null 2>&1
}

# require_without_apt NAME...: exits with a list of those that are missing, if any.
require_without_apt() {
    local package kind name missing=''
    for package in "$@"; do
        read -r kind name _ <<<"${proof_of[$package]:-program $package}"
        [[ $kind == optional ]] || "has_$kind" "$name" || missing+=$'\n'"  $kind $name (Debian package $package)"
    done
    [[ -z $missing ]] || die "there is no apt here; install these with this system's package manager:$missing"
}

# missing_packages NAME...: those that are not installed, one a line.
missing_packages() {
    local package
    for package in "$@"; do
        [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || echo "$package"
    done
}

apt_get() { "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=120 "$@"; }

# install_packages NAME...: nothing happens, and no network is needed, when they are all there.
install_packages() {
    if ! has_apt; then
        require_without_apt "$@"
        return
    fi
    local missing as_root=()
    mapfile -t missing < <(missing_packages "$@")
    ((${#missing[@]} > 0)) || return 0
    if ((EUID != 0)); then
        command -v sudo >/dev/null ||
            die "packages are missing; as root: apt-get install ${missing[*]}"
        as_root=(sudo)
    fi
    echo "installing ${missing[*]}"
    # The package lists may be absent or too old to be of use.
    apt_get install -y --no-install-recommends "${missing[@]}" >/dev/null 2>&1 || {
        apt_get update
        apt_get install -y --no-install-recommends "${missing[@]}" >/dev/null
    } || die "apt-get cannot install ${missing[*]}"
}

# unpack_packages DIR NAME...: their files into a directory. Nothing is installed, and it need not be root; fails when
# they cannot be had.
unpack_packages() {
    local dir=$1 package lists=()
    shift
    mkdir -p "$dir/lists/partial"
    (
        cd "$dir" && rm -f ./*.deb
        apt-get -qq download "$@" || {
            lists=(-o "Dir::State::Lists=$dir/lists" -o "Dir::Cache::pkgcache=" -o "Dir::Cache::srcpkgcache=")
            apt-get -qq "${lists[@]}" update && apt-get -qq "${lists[@]}" download "$@"
        }
    ) >/dev/null 2>&1 || return 1
    for package in "$dir"/*.deb; do
        dpkg-deb -x "$package" "$dir" || return 1
    done
}

# unpack_sysroot DIR ARCHITECTURE NAME...: those packages of another architecture, with all that they need. Debian cannot
# install RocksDB or ISA-L for two architectures at once. DIR/shlibs tells which package has which library.
unpack_sysroot() {
    local dir=$root/$1 package link
    local apt=(-qq -o "APT::Architecture=$2" -o "APT::Architectures=$2" -o "Dir::State=$dir/apt" -o Dir::State::status=/dev/null
               -o "Dir::Cache=$dir/apt" -o Debug::NoLocking=1 -o APT::Sandbox::User=root)
    [[ ! -f $dir/shlibs ]] || return 0
    mkdir -p "$dir"/apt/{lists,archives}/partial
    apt-get "${apt[@]}" update || die "apt-get cannot fetch the package lists for $2"
    apt-get "${apt[@]}" install -y --download-only --no-install-recommends "${@:3}" >/dev/null ||
        die "apt-get cannot fetch the libraries for $2"
    for package in "$dir"/apt/archives/*.deb; do
        dpkg-deb -x "$package" "$dir"
        dpkg-deb --info "$package" shlibs 2>/dev/null || true
    done >"$dir/shlibs.part"
    while read -r link; do
        ln -sfn "$dir$(readlink "$link")" "$link"
    done < <(find "$dir" -lname '/*' ! -lname "$dir/*")
    # Some packages tell CMake where they are installed.
    find "$dir/usr" -name '*Targets*.cmake' -exec sed -i "s|\"/usr\([/\"]\)|\"$dir/usr\1|g" {} +
    mv "$dir/shlibs.part" "$dir/shlibs"
}

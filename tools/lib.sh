# What the scripts of this folder share; source it. Sets `root`, the top of the source tree, and goes there.
# shellcheck shell=bash

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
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

# --- what a bare Debian 12 lacks ----------------------------------------------------------------------------------

libraries=(
    libzmq3-dev cppzmq-dev libmsgpack-cxx-dev librocksdb-dev libcli11-dev libspdlog-dev libfmt-dev
    libtomlplusplus-dev libabsl-dev robin-map-dev libxxhash-dev libsystemd-dev libmicrohttpd-dev
    nlohmann-json3-dev libedit-dev libisal-dev libsodium-dev
    libnghttp2-dev libssl-dev libprotobuf-dev
)
packages_to_build=(build-essential cmake ninja-build ccache pkg-config file protobuf-compiler python3 "${libraries[@]}")
packages_to_test=("${packages_to_build[@]}" libgtest-dev libgmock-dev
                  python3-zmq python3-msgpack valgrind jq tmux iproute2 tcpdump openssl
                  lintian man-db abigail-tools systemd
                  libcpp-httplib-dev) # of the older release that tests/system/releases builds
packages_to_check=("${packages_to_test[@]}" clang-format clang-tidy pyflakes3)
packages_of_etcds_tests=(golang-go golang-etcd-server-dev curl)
packages_to_compare=(etcd-server etcd-client) # by one test, which does without when it must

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
    command -v dpkg-query apt-get >/dev/null ||
        die "this is no Debian; install the counterparts of these packages and build with cmake: $*"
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
    apt-get "${apt[@]}" update && apt-get "${apt[@]}" install -y --download-only --no-install-recommends "${@:3}" >/dev/null ||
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

# --- files that came since the linters did -------------------------------------------------------------------------

before_linters=6039fd6

# is_new FILE: it was not there yet; nobody is asked to touch older ones for a linter's sake.
is_new() { ! git cat-file -e "$before_linters:$1" 2>/dev/null; }

# lint FILE...: those that are new, by clang-tidy and pyflakes.
lint() {
    local file sources=() scripts=()
    git cat-file -e "$before_linters^{commit}" 2>/dev/null || {
        echo "not looked at: commit $before_linters is not in the history here (git fetch --unshallow)"
        return 0
    }
    for file in "$@"; do
        is_new "$file" || continue
        case $file in
            *.cc) sources+=("$file") ;;
            *.py) scripts+=("$file") ;;
        esac
    done
    echo "${#sources[@]} C++ and ${#scripts[@]} Python files"
    ((${#scripts[@]} == 0)) || pyflakes3 "${scripts[@]}" || return 1
    ((${#sources[@]} == 0)) && return 0
    configure debug -DKVBUS_TESTS=ON
    export -f lint_group
    python3 tools/lint_groups.py build-debug "${sources[@]}" |
        xargs -P "$(nproc)" -L 1 bash -c 'lint_group "$@"' lint
}

# lint_group GROUP FILE...: each alone only when something is wrong, which may be that they do not go together.
lint_group() {
    clang-tidy --quiet --checks=-bugprone-suspicious-include --header-filter='\.cc$' -p build-debug/lint "$1" \
        >/dev/null 2>&1 || clang-tidy --quiet --header-filter='^$' -p build-debug "${@:2}" 2>/dev/null
}

# --- the build ----------------------------------------------------------------------------------------------------

# configure PRESET OPTION...: quietly, unless it fails.
configure() {
    local output
    output=$(cmake --preset "$@" 2>&1) || {
        printf '%s\n' "$output" >&2
        die "cmake cannot configure the preset $1"
    }
}

# build PRESET TARGET...
build() {
    local preset=$1
    shift
    cmake --build --preset "$preset" -j "$(nproc)" --target "$@"
}

# build_without_tests TARGET: in build/, on a machine that may have nothing yet.
build_without_tests() {
    install_packages "${packages_to_build[@]}"
    [[ -f build/build.ninja ]] || configure release -DKVBUS_TESTS=OFF
    build release "$1"
}

prepare_arm64() {
    install_packages "${packages_to_build[@]}" g++-aarch64-linux-gnu qemu-user-static
    unpack_sysroot build-arm64/sysroot arm64 "${libraries[@]}" libgtest-dev libgmock-dev libstdc++-12-dev
}

# build_product: all that is installed.
build_product() { build_without_tests product; }

#!/usr/bin/env bash
# Makes the relocatable tarball and the container images from a finished build. Needs neither root nor a container runtime.
# Usage: make_bundles.sh BUILD_DIR OUTPUT_DIR
set -euo pipefail
build=$(realpath "$1") output=$(realpath "$2")
# shellcheck source=tools/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib.sh"

version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")
image_user=65532
etcd_tools=$build/etcd-tools
# glibc's libraries work only with their own loader, so the tarball uses the host's.
glibc='/(ld-linux[^/]*|lib(c|m|dl|rt|pthread|resolv))\.so'
umask 022
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# kvctl loads libcurl only for a bucket, so ldd does not see it.
shared_libraries() {
    local curl
    curl=$(pkg-config --variable=libdir libcurl)/libcurl.so.4
    { echo "$curl" && ldd "$curl" "$build"/bin/{kvd,kvetcd,kvbus-etcd,kvbus-migrate,kvctl,kvbench} | sed -nE 's|^\t(\S+ => )?(/.*) \(0x\w+\)$|\2|p'; } | sort -u
}

# package_of FILE: Debian 12 lists some files of /usr/lib under /lib.
package_of() {
    local file
    file=$(realpath "$1")
    { dpkg-query -S "$file" || dpkg-query -S "${file#/usr}"; } 2>/dev/null | tail -n 1 | cut -d: -f1
}

# add_licenses PREFIX FILE_OR_PACKAGE...: also lists the exact source packages, which the copyleft licences ask for.
add_licenses() {
    local dir=$1/share/doc/kvbus/third-party each package
    mkdir -p "$dir"
    for each in "${@:2}"; do
        package=$each
        [[ $each != /* ]] || package=$(package_of "$each" || true)
        if has_apt && [[ -n $package && -f /usr/share/doc/$package/copyright ]]; then
            cp "/usr/share/doc/$package/copyright" "$dir/$package.copyright"
            dpkg-query -W -f '${source:Package}=${source:Version}\n' "$package" >>"$dir/SOURCES"
        else
            echo "warning: found no licence text for $each; add it before you distribute the tarball or the image" >&2
        fi
    done
    [[ ! -f $dir/SOURCES ]] || sort -u -o "$dir/SOURCES" "$dir/SOURCES"
    [[ ! -d /usr/share/common-licenses ]] || cp -rL /usr/share/common-licenses "$dir" # the copyright files refer to these
}

# make_tree PREFIX: the programs, with all libraries but glibc.
make_tree() {
    local component bundled
    for component in server tools etcd; do
        cmake --install "$build" --strip --component "$component" --prefix "$scratch/$1" >/dev/null
    done
    mapfile -t bundled < <(shared_libraries | grep -vE "$glibc")
    install -D -m 644 -t "$1/lib/kvbus" "${bundled[@]}"
    # Unlike a RUNPATH, an RPATH also applies to the libraries of libraries.
    # shellcheck disable=SC2016 # the loader expands it
    patchelf --force-rpath --set-rpath '$ORIGIN/../lib/kvbus' "$1"/bin/*
    add_licenses "$1" "${bundled[@]}" "${libraries[@]}" # the latter for header-only and static libraries
}

add_etcd_tools() {
    local licenses=rootfs/usr/share/doc/kvbus/third-party
    install -t rootfs/usr/local/bin "$etcd_tools"/bin/*
    install -m 644 -t "$licenses" "$etcd_tools"/third-party/*.copyright
    cat "$etcd_tools/third-party/SOURCES" >>"$licenses/SOURCES"
}

# make_layer PREFIX: layer.tar, a root filesystem with that tree as /usr.
make_layer() {
    local system
    mkdir -p rootfs/{dev,proc,sys,etc/kvbus,var/etcd,var/lib/etcd} volume/var/lib/kvbus
    mkdir -m 1777 rootfs/tmp rootfs/var/tmp
    cp -a "$1" rootfs/usr
    # Manifests for etcd's image run `etcd` or /usr/local/bin/etcd.
    mkdir -p rootfs/usr/local/bin
    ln -s kvbus-etcd rootfs/usr/bin/etcd
    ln -s ../../bin/kvbus-etcd rootfs/usr/local/bin/etcd
    [[ ! -d $etcd_tools ]] || add_etcd_tools
    mapfile -t system < <(shared_libraries | grep -E "$glibc")
    cp -L --parents -t rootfs "${system[@]}"
    add_licenses rootfs/usr "${system[@]}"
    printf 'root:x:0:0::/:/sbin/nologin\nkvbus:x:%d:%d::/var/lib/kvbus:/sbin/nologin\n' "$image_user" "$image_user" >rootfs/etc/passwd
    printf 'root:x:0:\nkvbus:x:%d:\n' "$image_user" >rootfs/etc/group
    echo 'hosts: files dns' >rootfs/etc/nsswitch.conf
    echo '127.0.0.1 localhost' >rootfs/etc/hosts
    tar -cf layer.tar --sort=name --numeric-owner --owner=0 --group=0 -C rootfs .
    tar -rf layer.tar --numeric-owner --owner="$image_user" --group="$image_user" --mode=700 -C volume ./var/lib/kvbus
}

# make_image NAME UMOCI_SETTING...: NAME-oci.tar and NAME-docker.tar, from the image layout:base.
make_image() {
    local format
    umoci config --image layout:base --tag "$1" --config.env PATH=/usr/local/bin:/usr/bin "${@:2}" \
        --config.label "org.opencontainers.image.title=$1" --config.label "org.opencontainers.image.version=$version"
    for format in oci docker; do
        skopeo copy --quiet "oci:layout:$1" "$format-archive:$1-$format.tar:$1:$version"
    done
}

make_images() {
    umoci init --layout layout
    umoci new --image layout:base
    umoci raw add-layer --image layout:base layer.tar
    # No KVD_DATA_DIR, which would override a configuration file: the default, NAME.kvbus, is in the working directory.
    make_image kvbus --config.entrypoint /usr/bin/kvd --config.user "$image_user:$image_user" --config.workingdir /var/lib/kvbus \
        --config.volume /var/lib/kvbus --config.exposedports 4370/tcp --config.exposedports 4371/tcp
    [[ -d $etcd_tools ]] || return 0
    # Manifests for etcd's image rely on its settings: kubeadm mounts root's files and names no user, and compose files name the program.
    make_image kvbus-etcd --config.cmd /usr/local/bin/etcd --config.user 0:0 --config.workingdir /var/lib/etcd \
        --config.exposedports 2379/tcp --config.exposedports 2380/tcp
}

"$root/deploy/bundle/fetch_etcd_tools.sh" "$etcd_tools" ||
    echo 'warning: cannot download etcdctl and etcdutl from Debian; the image kvbus lacks them, and the image kvbus-etcd is left out' >&2
make_tree "kvbus-$version"
tar -czf kvbus.tar.gz --sort=name --numeric-owner --owner=0 --group=0 "kvbus-$version"
make_layer "kvbus-$version"
make_images
rm -f "$output"/kvbus-etcd-{oci,docker}.tar
for file in kvbus.tar.gz kvbus-*.tar; do
    mv "$file" "$output"
    echo "$2/$file"
done

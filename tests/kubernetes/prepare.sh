#!/usr/bin/env bash
# Installs a Kubernetes control plane from conda-forge and the root file system of a worker in DIR. With PACKAGE, the agent's Debian
# package, it also builds the images. No image is pulled. Requires root, micromamba, debootstrap, podman and gcc.
#
# usage: tests/kubernetes/prepare.sh DIR [PACKAGE]
set -euo pipefail

repository=$(realpath "$(dirname "$0")/../..")
package=${2:+$(realpath "$2")}
mkdir -p "${1:?usage: prepare.sh DIR [PACKAGE]}"
cd "$1"

podman() { command podman --root "$PWD/podman" --runroot "$PWD/podman-run" "$@"; }
build_image() { podman build --isolation chroot --pull=never --layers "$@"; }

if [[ ! -d k8s ]]; then
    micromamba create --yes --quiet --prefix "$PWD/k8s" --override-channels --channel conda-forge kubernetes-{server,node,client}=1.34 etcd
fi
if [[ ! -d debian ]]; then
    unshare --mount debootstrap --variant=minbase bookworm debian
fi
if [[ ! -e worker/initrd.img ]]; then
    cp -aT debian worker
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin worker/usr/sbin/policy-rc.d
    DEBIAN_FRONTEND=noninteractive unshare --pid --fork --root worker --mount-proc apt-get install --yes --no-install-recommends \
        --option Dpkg::Options::=--force-unsafe-io \
        linux-image-cloud-amd64 zstd systemd-sysv dbus iptables containerd runc containernetworking-plugins
    rm -f worker/var/cache/apt/archives/*.deb
fi

if ! podman image exists localhost/workload:1; then
    [[ -d image ]] || unshare --mount debootstrap --variant=minbase trixie image
    # As in the official image, APT keeps no package cache.
    echo 'Dir::Cache { pkgcache ""; srcpkgcache ""; };' >image/etc/apt/apt.conf.d/no-cache
    tar -C image -c --exclude=./{var/cache/apt,var/lib/apt/lists,usr/share/{doc,info,locale,man}}/'*' . | podman import - debian:13-slim
    mkdir -p workload
    printf '#include <unistd.h>\nint main(void) { return pause(); }\n' | gcc -static -x c -o workload/pause -
    cat >workload/Containerfile <<'END'
FROM debian:13-slim
RUN apt-get update && apt-get install --yes --no-install-recommends busybox redis-server && rm -r /var/lib/apt/lists /var/cache/apt \
    && ln -s busybox /bin/httpd
COPY pause /
CMD ["/pause"]
END
    build_image --tag localhost/workload:1 workload
fi

if [[ -n $package ]]; then
    rm -rf context worker/images.tar
    install -D -t context/artifacts/packages "$package"
    install -D -t context/packaging/container "$repository"/packaging/container/*
    image=$(awk '$1 == "newName:" { name = $2 } $1 == "newTag:" { print name ":" $2 }' \
        "$repository/packaging/kubernetes/kustomization.yaml")
    build_image --file context/packaging/container/Containerfile --target agent --tag "$image" context
    podman save --multi-image-archive --output worker/images.tar "$image" localhost/workload:1
fi

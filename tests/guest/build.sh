#!/usr/bin/env bash
# Installs Debian 13 on the disk image DIR/root.img, and writes its kernel and SSH key to DIR. No container image is pulled.
# Requires root, mmdebstrap and ssh-keygen.
#
# usage: tests/guest/build.sh DIR
set -euo pipefail

cd "${1:?usage: build.sh DIR}"
root=$PWD/subvolumes/@rootfs

packages=(
    linux-image-amd64 zstd systemd-sysv systemd-timesyncd dbus-user-session libpam-systemd openssh-server sudo iproute2 procps sysstat
    curl ca-certificates busybox-static docker.io docker-cli iptables nftables podman crun catatonit uidmap passt
    mdadm lvm2 thin-provisioning-tools smartmontools e2fsprogs xfsprogs btrfs-progs nfs-kernel-server
)

write() { install -D -m "${2:-0644}" /dev/stdin "$root/$1"; }

install_debian() {
    # A small initramfs saves time in each emulated boot.
    printf 'MODULES=list\nCOMPRESSLEVEL=1\nRESUME=none\n' | write etc/initramfs-tools/conf.d/small
    printf '%s\n' virtio_pci virtio_blk btrfs | write usr/share/initramfs-tools/modules.d/root
    mmdebstrap --quiet --variant=apt --skip=check/empty --include="${packages[*]}" --dpkgopt=force-unsafe-io \
        --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/doc/*' \
        trixie "$root" 'deb http://deb.debian.org/debian trixie main'
}

configure() {
    ssh-keygen -q -t ed25519 -N '' -C guest -f key
    write root/.ssh/authorized_keys 0600 <key.pub
    write etc/hostname <<<guest-1
    write etc/hosts <<<'127.0.0.1 localhost guest-1'
    write etc/resolv.conf <<<''
    write etc/fstab <<<$'/dev/vda / btrfs subvol=@rootfs,noatime 0 0\n/dev/vda /opt btrfs subvol=@opt,noatime 0 0'
    write etc/systemd/network/eth0.network <<<$'[Match]\nName=eth0\n[Network]\nAddress=10.80.0.2/24\nNTP=10.80.0.1'
    write etc/systemd/network/bond0.netdev <<<$'[NetDev]\nName=bond0\nKind=bond\n[Bond]\nMode=active-backup\nMIIMonitorSec=1'
    write etc/systemd/network/bond0.network <<<$'[Match]\nName=bond0\n[Network]\nAddress=10.80.1.2/24'
    write etc/systemd/network/members.network <<<$'[Match]\nName=eth1 eth2\n[Network]\nBond=bond0'
    write etc/systemd/system.conf.d/emulation.conf <<<$'[Manager]\nDefaultTimeoutStartSec=10min\nDefaultDeviceTimeoutSec=10min'
    systemctl --quiet --root "$root" enable systemd-networkd podman.socket
    # These jobs would take the only processor for minutes, at unpredictable times.
    systemctl --quiet --root "$root" mask {apt-daily,apt-daily-upgrade,dpkg-db-backup,e2scrub_all,fstrim,xfs_scrub_all}.timer \
        e2scrub_reap.service
}

create_container_image() {
    mkdir -p image/{bin,tmp}
    cp "$root/usr/bin/busybox" image/bin/
    chroot image /bin/busybox --install -s /bin
    tar -C image -cf "$root/root/busybox.tar" .
}

create_disk() {
    mkdir subvolumes/@opt
    cp -L "$root"/{vmlinuz,initrd.img} .
    truncate -s 6G root.img
    # The mkfs.btrfs of Debian 12 cannot create subvolumes, so the guest's is used.
    local libraries=$root/usr/lib/x86_64-linux-gnu
    "$libraries/ld-linux-x86-64.so.2" --library-path "$libraries" "$root/usr/sbin/mkfs.btrfs" --quiet --metadata single \
        --rootdir subvolumes --subvol @rootfs --subvol @opt root.img
}

install_debian
configure
create_container_image
create_disk
rm -rf --one-file-system subvolumes image

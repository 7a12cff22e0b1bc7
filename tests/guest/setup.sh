#!/usr/bin/env bash
# Runs in the guest at its first boot, and creates the storage and the containers of a healthy host.
set -euxo pipefail

image=localhost/busybox:1
# A container becomes unhealthy while /tmp/sick exists in it.
health=(--health-cmd 'test ! -e /tmp/sick' --health-interval 45s --health-retries 1 --health-timeout 2m)

find_disk() { realpath /dev/disk/by-id/*_"$1"; }
as_app() { runuser -u app -- env -C / XDG_RUNTIME_DIR=/run/user/1000 "$@"; }

# add_mount SOURCE MOUNTPOINT TYPE [OPTIONS]
add_mount() {
    mkdir -p "$2"
    echo "$1 $2 $3 ${4:-defaults} 0 0" >>/etc/fstab
}

# add_volume GROUP/NAME MOUNTPOINT TYPE [OPTIONS]
add_volume() {
    "mkfs.$3" -q "/dev/$1"
    add_mount "/dev/$1" "${@:2}"
}

# run_at_boot UNIT COMMAND…
run_at_boot() {
    {
        printf '[Unit]\nAfter=docker.service\n[Install]\nWantedBy=multi-user.target\n[Service]\nType=oneshot\n'
        printf 'ExecStart=%s\n' "${@:2}"
    } >"/etc/systemd/system/$1.service"
    systemctl enable "$1"
}

# Each fault has a volume of its own, so that the faults are independent.
create_storage() {
    mdadm --create /dev/md0 --run --level 1 --raid-devices 2 --size 1G --assume-clean --bitmap internal \
        "$(find_disk N0)" "$(find_disk N1)" </dev/null
    mdadm --detail --scan >>/etc/mdadm/mdadm.conf
    vgcreate fast /dev/md0
    lvcreate --name home --size 200m fast
    lvcreate --name data --size 64m fast
    lvcreate --name logs --size 320m fast
    lvcreate --thinpool pool --size 16m fast
    lvcreate --name thin --virtualsize 64m --thin fast/pool
    lvcreate --name archive --size 32m fast
    lvcreate --name archive-backup --snapshot --size 4m fast/archive
    vgcreate slow "$(find_disk S0)" "$(find_disk S1)"
    lvcreate --name mirror --type raid1 --size 64m slow

    add_volume fast/home /home ext4
    add_volume fast/data /srv/data ext4 errors=remount-ro
    add_volume fast/logs /srv/logs xfs
    add_volume slow/mirror /srv/mirror ext4
    mkfs.btrfs -q --label pool "$(find_disk N2)"
    add_mount LABEL=pool /srv/pool btrfs
    mount --all
}

# Two loop devices on the same file are the paths. The second one is on standby.
create_multipath_device() {
    truncate -s 8M /var/lib/san.img
    local table='0 16384 multipath 2 queue_mode bio 0 2 1 service-time 0 1 0 7:0 service-time 0 1 0 7:1'
    run_at_boot san 'losetup /dev/loop0 /var/lib/san.img' 'losetup /dev/loop1 /var/lib/san.img' "dmsetup create san --table '$table'"
}

create_share() {
    mkdir -p /srv/export
    echo '/srv/export 127.0.0.1(rw,no_subtree_check,no_root_squash,fsid=1)' >>/etc/exports
    # After a restart, the server rejects most requests for its grace period, which is 90 s by default.
    printf '[nfsd]\ngrace-time=10\nlease-time=10\n' >/etc/nfs.conf.d/grace.conf
    add_mount 127.0.0.1:/srv/export /mnt/share nfs4 x-systemd.after=nfs-server.service
}

create_docker_containers() {
    docker import /root/busybox.tar $image
    docker run -d --name web --init --restart unless-stopped --memory 64m "${health[@]}" $image httpd -f -h /bin
    docker create --name sidecar --init --network container:web $image sleep inf
    docker run -d --name exporter --init --restart unless-stopped --network host $image sleep inf
    docker run -d --name shop --init --restart always --publish 8080:80 $image httpd -f
    docker run -d --name stopped --init --restart unless-stopped --network none $image sleep inf
    docker stop stopped

    # With a restart policy, sidecar would fail whenever Docker happens to start it before web.
    run_at_boot sidecar 'docker start sidecar'

    # If this socket is enabled, it takes the port of shop before Docker starts.
    printf '[Socket]\nListenStream=0.0.0.0:8080\n[Install]\nWantedBy=sockets.target\n' >/etc/systemd/system/port-conflict.socket
    printf '[Service]\nExecStart=sleep inf\n' >/etc/systemd/system/port-conflict.service
}

# write_quadlet NAME DIRECTORY
write_quadlet() {
    install -D -m 0644 /dev/stdin "$2/$1.container" <<END
[Container]
Image=$image
ContainerName=$1
Network=none
RunInit=true
Exec=sleep inf
[Install]
WantedBy=default.target
END
}

create_podman_containers() {
    podman import /root/busybox.tar $image
    podman create --name cache --init --restart always --memory 64m "${health[@]}" $image httpd -f -h /bin
    systemctl enable podman-restart
    write_quadlet queue /etc/containers/systemd
    # Otherwise, systemd marks the unit as failed when it is stopped.
    printf '[Service]\nSuccessExitStatus=143\n' >>/etc/containers/systemd/queue.container

    useradd --create-home --uid 1000 app
    write_quadlet blog /etc/containers/systemd/users/1000
    loginctl enable-linger app
    install -d -o app /run/user/1000
    as_app podman import - $image </root/busybox.tar
    systemctl --global enable podman.socket
}

create_storage
create_multipath_device
create_share
create_docker_containers
create_podman_containers

#!/usr/bin/env bash
# Starts the cluster that prepare.sh installed in DIR, runs a command with kubectl configured, and stops the cluster. The logs stay in
# DIR/run. The cluster has a private network. Its worker is an emulated QEMU guest, because a kubelet changes cgroups and sysctls.
#
# usage: tests/kubernetes/cluster.sh DIR COMMAND…
set -euo pipefail

if (($$ != 1)); then exec unshare --net --pid --fork --kill-child --mount-proc "$0" "$@"; fi
directory=$(realpath "${1:?usage: cluster.sh DIR COMMAND…}")
shift
run=$directory/run worker=$directory/worker host=10.80.0.1 service=10.96.0.1
export PATH=$directory/k8s/bin:$PATH KUBECONFIG=$run/admin.conf KUBECACHEDIR=$run/cache no_proxy='*' NO_PROXY='*'

create_network() {
    ip link set lo up
    ip tuntap add worker mode tap
    ip address add $host/24 dev worker
    ip link set worker up
    ip route add 10.81.0.0/24 via 10.80.0.2
    # The API server listens on its Service address, so kube-proxy is not needed.
    ip address add $service/32 dev lo
}

# create_identity NAME SUBJECT: writes NAME.key, NAME.crt and the kubeconfig NAME.conf.
create_identity() {
    openssl req -x509 -newkey rsa:2048 -noenc -keyout "$1.key" -out "$1.crt" -subj "$2" -CA ca.crt -CAkey ca.key \
        -addext "subjectAltName=IP:$service" -addext basicConstraints=CA:FALSE
    local config=(kubectl config --kubeconfig "$1.conf")
    "${config[@]}" set-cluster test --server "https://$service" --certificate-authority ca.crt --embed-certs
    "${config[@]}" set-credentials test --client-certificate "$1.crt" --client-key "$1.key" --embed-certs
    "${config[@]}" set-context test --cluster test --user test
    "${config[@]}" use-context test
}

write() { install -D -m 0644 /dev/stdin "$worker/etc/$1"; }

create_worker_disk() {
    install "$directory/k8s/bin/kubelet" "$worker/usr/local/bin/"
    write kubernetes/ca.crt <ca.crt
    write kubernetes/kubeconfig <kubelet.conf
    write hostname <<<worker-1
    write hosts <<<'127.0.0.1 localhost worker-1'
    write resolv.conf <<<''
    write fstab <<<'tmpfs /mnt/volume tmpfs size=4m 0 0'
    write sysctl.d/forward.conf <<<'net.ipv4.ip_forward = 1'
    write systemd/network/eth0.network <<END
[Match]
Name=eth0
[Network]
Address=10.80.0.2/24
Gateway=$host
END
    write cni/net.d/bridge.conf <<'END'
{"cniVersion": "1.0.0", "name": "test", "type": "bridge", "isDefaultGateway": true,
 "ipam": {"type": "host-local", "subnet": "10.81.0.0/24"}}
END
    write containerd/config.toml <<'END'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/workload:1"
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
containerd.runtimes.runc = { runtime_type = "io.containerd.runc.v2", options = { SystemdCgroup = true } }
END
    write kubernetes/kubelet.yaml <<'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /etc/kubernetes/ca.crt}}
cgroupDriver: systemd
runtimeRequestTimeout: 10m
END
    write systemd/system/kubelet.service <<'END'
[Unit]
After=containerd.service
[Service]
ExecStartPre=ctr --namespace k8s.io images import /images.tar
ExecStart=kubelet --config /etc/kubernetes/kubelet.yaml --kubeconfig /etc/kubernetes/kubeconfig --housekeeping-interval 1m
TimeoutStartSec=infinity
StandardOutput=file:/dev/ttyS1
[Install]
WantedBy=multi-user.target
END
    systemctl --root "$worker" enable kubelet systemd-networkd
    systemctl --root "$worker" mask {apt-daily,apt-daily-upgrade,e2scrub_all}.timer e2scrub_reap.service
    mkfs.ext4 -q -d "$worker" worker.img 8G
}

start_cluster() {
    qemu-system-x86_64 -accel tcg -cpu Westmere -m 2G -nodefaults -display none -serial file:console.log -serial file:kubelet.log \
        -kernel "$worker/vmlinuz" -initrd "$worker/initrd.img" -drive file=worker.img,format=raw,if=virtio,cache=unsafe \
        -append 'root=/dev/vda rw quiet console=ttyS0 net.ifnames=0 mitigations=off no_timer_check' \
        -nic tap,ifname=worker,script=no,downscript=no,model=virtio-net-pci -device virtio-rng-pci &>qemu.log &
    etcd --unsafe-no-fsync &>etcd.log &
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --secure-port 443 --advertise-address $host --authorization-mode Node,RBAC \
        --service-cluster-ip-range $service/24 --client-ca-file ca.crt --tls-cert-file admin.crt --tls-private-key-file admin.key \
        --service-account-issuer "https://$service" --service-account-key-file ca.key --service-account-signing-key-file ca.key \
        --kubelet-client-certificate admin.crt --kubelet-client-key admin.key --kubelet-preferred-address-types InternalIP \
        &>apiserver.log &
    timeout 5m sh -c 'until kubectl get --raw /readyz; do sleep 5; done' &>>setup.log
    local options=(--kubeconfig admin.conf --leader-elect=false --secure-port 0)
    kube-controller-manager "${options[@]}" --root-ca-file ca.crt --node-monitor-grace-period 3m &>controller-manager.log &
    kube-scheduler "${options[@]}" &>scheduler.log &
    kubectl wait node/worker-1 --for create --timeout 15m
    kubectl wait node/worker-1 --for condition=Ready --timeout 5m
}

rm -rf "$run"
mkdir "$run"
pushd "$run" >/dev/null
create_network
{
    openssl req -x509 -newkey rsa:2048 -noenc -keyout ca.key -out ca.crt -subj /CN=test-ca
    create_identity admin /O=system:masters/CN=admin
    create_identity kubelet /O=system:nodes/CN=system:node:worker-1
    create_worker_disk
} &>setup.log
start_cluster
popd >/dev/null
"$@"

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class MountTableTests
{
    [Fact]
    public void Lists_each_local_file_system_once_at_its_broadest_mount()
    {
        var mounts = MountTable.Parse(ProcFixture.Read("server-4.14", "self/mountinfo"));
        Assert.Equal(
            [
                "/", "/boot", "/d", "/home/u/mnt", "/mnt/btrfs", "/mnt/nfs", "/mnt/old", "/mnt/\uFFFDevil\uFFFD[2J",
                "/mnt/\uFFFDevil\uFFFD]2J", "/run", "/tank", "/tank/vm",
            ],
            mounts.Select(m => m.Mountpoint).Order(StringComparer.Ordinal));
        Assert.Equal("/dev/sdd", mounts.Single(m => m.Mountpoint == "/mnt/old").Device);
        Assert.Equal("/mnt/\nevil\u001b[2J\0"u8.ToArray(), mounts.Single(m => m.Device == "/dev/sde").Path);
    }

    [Fact]
    public void Includes_the_overlay_root_of_a_container() =>
        Assert.Equal(
            ["/", "/etc/hostname"], MountTable.Parse(ProcFixture.Read("container-5.15", "self/mountinfo")).Select(m => m.Mountpoint));

    [Fact]
    public void Skips_a_composefs_root_and_includes_the_backing_disk()
    {
        var mounts = MountTable.Parse("""
            60 1 0:32 / / ro,relatime - overlay composefs ro,lowerdir+=/run/lower,datadir+=/sysroot/ostree/repo/objects
            61 60 0:29 /root /sysroot ro,relatime - btrfs /dev/vda3 rw,seclabel,compress=zstd:1,space_cache=v2,subvol=/root
            62 60 0:29 /root/ostree/deploy/fedora/var /var rw,relatime - btrfs /dev/vda3 rw,seclabel,subvol=/root

            """u8);
        Assert.Equal(["/sysroot"], mounts.Select(m => m.Mountpoint));
    }

    [Fact]
    public void Names_a_btrfs_root_after_the_root_directory()
    {
        var mounts = MountTable.Parse("""
            29 1 0:25 /@rootfs / rw,noatime shared:1 - btrfs /dev/vda rw,discard=async,space_cache=v2,subvolid=257,subvol=/@rootfs
            45 29 0:25 /@opt /opt rw,noatime shared:103 - btrfs /dev/vda rw,discard=async,space_cache=v2,subvolid=256,subvol=/@opt

            """u8);
        Assert.Equal(["/"], mounts.Select(m => m.Mountpoint));
    }

    [Fact]
    public void Lists_only_host_mounts_with_host_paths_when_a_host_root_is_set()
    {
        var mounts = MountTable.Parse("""
            50 1 0:40 / / rw - overlay overlay rw
            51 50 8:1 / /host ro - ext4 /dev/sda1 rw
            52 51 8:2 / /host/srv ro - ext4 /dev/sda2 rw
            53 50 8:3 / /hosts ro - ext4 /dev/sda3 rw

            """u8, "/host");
        Assert.Equal(["/", "/srv"], mounts.Select(m => m.Mountpoint));
        Assert.Equal("/host/srv\0"u8.ToArray(), mounts[1].Path);
    }

    [Fact]
    public void Skips_pseudo_file_systems() =>
        Assert.Equal(
            [("/", "/dev/vda", "ext4"), ("/dev/shm", "tmpfs", "tmpfs")],
            MountTable.Parse(ProcFixture.Read("vm-6.18", "self/mountinfo")).Select(m => (m.Mountpoint, m.Device, m.Type)));

    [Fact]
    public void Includes_shared_tmpfs_mounts_and_skips_system_and_per_user_ones()
    {
        var mounts = MountTable.Parse("""
            30 1 0:25 / /tmp rw,relatime - tmpfs tmpfs rw,size=1048576k
            31 1 0:26 / /dev/shm rw - tmpfs tmpfs rw,inode64
            32 1 0:27 / /run/user/1000 rw - tmpfs tmpfs rw,size=100k,mode=700
            33 1 0:28 / /scratch rw - tmpfs none rw
            34 1 0:29 / /run rw,nosuid - tmpfs tmpfs rw,nr_inodes=1,size=9k
            36 1 0:31 / /proc/acpi ro - tmpfs tmpfs ro
            35 1 0:30 / /var/lib/docker/containers/0a1b/mounts/shm rw,nosuid - tmpfs shm rw,size=65536k

            """u8);
        Assert.Equal(["/dev/shm", "/run", "/scratch", "/tmp"], mounts.Select(m => m.Mountpoint));
    }

    [Theory]
    [InlineData("/var/lib/docker/containers/0a1b/mounts/shm", "/", "shm")]
    [InlineData("/data/docker/containers/0a1b/mounts/shm", "/", "shm")]
    [InlineData("/home/ann/.local/share/containers/storage/overlay-containers/0a1b/userdata/shm", "/", "shm")]
    [InlineData("/data/containerd/state/io.containerd.grpc.v1.cri/sandboxes/0a1b/shm", "/", "shm")]
    [InlineData("/run/k3s/containerd/io.containerd.grpc.v1.cri/sandboxes/0a1b/shm", "/", "shm")]
    [InlineData("/data/kubelet/pods/0a1b/volumes/kubernetes.io~projected/kube-api-access-x", "/", "tmpfs")]
    [InlineData("/var/snap/lxd/common/shmounts", "/", "tmpfs")]
    [InlineData("/var/lib/lxc/web/dev", "/", "none")]
    [InlineData("/srv/web/run", "/web", "tmpfs")]
    public void Skips_container_tmpfs_mounts_for_any_engine_data_directory(string path, string mountRoot, string source)
    {
        var line = $"35 1 0:30 {mountRoot} {path} rw,nosuid - tmpfs {source} rw,size=65536k\n";
        Assert.Empty(MountTable.Parse(Encoding.UTF8.GetBytes(line)));
    }

    [Fact]
    public void Skips_a_disk_that_is_hidden_by_a_network_mount()
    {
        var mounts = MountTable.Parse("""
            40 1 8:17 / /data rw - ext4 /dev/sdb1 rw
            41 40 0:50 / /data rw - nfs4 server:/x rw

            """u8);
        Assert.Equal(("server:/x", true), mounts.Select(m => (m.Device, m.CanBlockIndefinitely)).Single());
    }

    [Theory]
    [InlineData("/srv/docker/zfs/graph/0a1b", true)]
    [InlineData("/media/ann/BACKUP", true)]
    [InlineData("/var/lib/docker/volumes/data", true)]
    [InlineData("/var/lib/docker", false)]
    [InlineData("/media/archive", false)]
    public void Mounts_of_containers_and_desktops_are_transient(string path, bool isTransient) => Assert.Equal(
        isTransient, MountTable.Parse(Encoding.UTF8.GetBytes($"35 1 0:30 / {path} rw - zfs tank/a rw\n")).Single().IsTransient);

    [Theory]
    [InlineData("virtiofs", true)]
    [InlineData("9p", true)]
    [InlineData("fuse.glusterfs", true)]
    [InlineData("lustre", true)]
    [InlineData("futurefs", true)]
    [InlineData("ubifs", false)]
    [InlineData("simfs", false)]
    public void Lists_any_type_that_is_not_known_to_be_virtual(string type, bool canBlock)
    {
        var mounts = MountTable.Parse(Encoding.UTF8.GetBytes($"35 1 0:30 / /srv rw - {type} data rw\n"));

        Assert.Equal(canBlock, Assert.Single(mounts).CanBlockIndefinitely);
    }

    [Theory]
    [InlineData("/var/lib/lxcfs", "fuse.lxcfs")]
    [InlineData("/pool", "fuse.mergerfs")]
    [InlineData("/sys/fs/future", "futurefs")]
    [InlineData("/tmp/.mount_EditorX1", "fuse.Editor.AppImage")]
    [InlineData("/var/lib/kubelet/pods/0a1b/volumes/kubernetes.io~nfs/data", "nfs4")]
    public void Skips_virtual_file_systems_and_duplicates(string path, string type) =>
        Assert.Empty(MountTable.Parse(Encoding.UTF8.GetBytes($"35 1 0:30 / {path} rw - {type} data rw\n")));

    [Fact]
    public void An_automounted_file_system_has_the_idle_timeout_of_its_automounter()
    {
        var mounts = MountTable.Parse("""
            40 1 0:41 / /home rw - autofs auto.home rw,fd=6,pgrp=812,timeout=300,minproto=5,maxproto=5,indirect
            41 40 0:50 / /home/ann rw - nfs4 server:/ann rw
            42 1 0:42 / /mnt/nas rw - autofs systemd-1 rw,fd=52,pgrp=1,timeout=0,minproto=5,maxproto=5,direct
            43 42 0:51 / /mnt/nas rw - cifs //nas/share rw
            44 1 0:52 / /var/lib/docker/volumes/data/_data rw - nfs server:/data rw

            """u8);
        Assert.Equal(
            [("/home/ann", 300), ("/mnt/nas", 0), ("/var/lib/docker/volumes/data/_data", 0)],
            mounts.Select(m => (m.Mountpoint, m.IdleTimeoutSeconds)));
    }

    [Fact]
    public void Sets_MayHang_for_FUSE_disks_and_mounts_below_a_network_share()
    {
        var mounts = MountTable.Parse("""
            22 1 8:2 / / rw,relatime shared:1 - ext4 /dev/sda2 rw
            88 22 8:17 / /mnt/media rw,relatime shared:40 - fuseblk /dev/sdb1 rw,user_id=0,group_id=0,allow_other,blksize=4096
            90 22 8:33 / /mnt/usb rw,relatime shared:41 - ntfs3 /dev/sdc1 rw,uid=0
            91 22 0:60 / /home/ann/cloud rw - fuse.sshfs ann@far: rw
            92 91 8:49 / /home/ann/cloud/disk rw - ext4 /dev/sdd1 rw

            """u8);
        Assert.Equal(
            [("/", false), ("/home/ann/cloud", true), ("/home/ann/cloud/disk", true), ("/mnt/media", true), ("/mnt/usb", false)],
            mounts.Select(m => (m.Mountpoint, m.CanBlockIndefinitely)));
    }
}

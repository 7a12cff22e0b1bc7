namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Classifies the types in the mount table. An unknown type is measured, and is assumed to be able to block.</summary>
internal static class FilesystemTypes
{
    private static readonly HashSet<string> ExcludedTypes = new(StringComparer.Ordinal)
    {
        // Interfaces to the kernel or to a program, which store no data.
        "apparmorfs", "autofs", "binder", "binfmt_misc", "bpf", "cgroup", "cgroup2", "configfs", "cpuset", "debugfs", "devpts", "devtmpfs",
        "efivarfs", "functionfs", "fuse.gvfsd-fuse", "fuse.lxcfs", "fuse.portal", "fuse.vmware-vmblock", "fusectl", "hugetlbfs", "mqueue",
        "nfsd", "nsfs", "ocfs2_dlmfs", "proc", "pstore", "resctrl", "rpc_pipefs", "securityfs", "selinuxfs", "smackfs", "sysfs", "tracefs",
        "xenfs",

        // Read-only images, which are always full.
        "cramfs", "erofs", "fuse.snapfuse", "fuse.squashfuse", "iso9660", "romfs", "squashfs", "udf",

        // Views of other file systems, which report the capacity of those.
        "aufs", "ecryptfs", "fuse.bindfs", "fuse.encfs", "fuse.fuse-overlayfs", "fuse.gocryptfs", "fuse.mergerfs", "overlay", "shiftfs",

        // In memory. MountTable selects the tmpfs mounts that can fill up.
        "ramfs", "rootfs", "tmpfs",
    };

    // These disk-backed file systems can have an anonymous device number that does not identify a block device.
    private static readonly HashSet<string> AnonymousDiskTypes = new(StringComparer.Ordinal)
    {
        "bcachefs", "btrfs", "f2fs", "jffs2", "simfs", "ubifs", "zfs",
    };

    private static readonly HashSet<string> NetworkTypes = new(StringComparer.Ordinal)
    {
        "afs", "beegfs", "ceph", "cifs", "glusterfs", "gpfs", "lustre", "ncpfs", "nfs", "nfs4", "smb3",
    };

    /// <summary>Returns true if the type has no capacity of its own.</summary>
    public static bool IsExcluded(string type) => ExcludedTypes.Contains(type);

    /// <summary>Returns true for network file systems, and for FUSE file systems without a disk, most of which use the network.</summary>
    public static bool IsShare(string type) =>
        NetworkTypes.Contains(type) || type == "fuse" || type.StartsWith("fuse.", StringComparison.Ordinal);

    /// <param name="deviceNumber">The device number in the format MAJOR:MINOR. Major 0 is used for file systems without a device.</param>
    public static bool IsOnDisk(string type, string deviceNumber) =>
        !IsShare(type) && (!deviceNumber.StartsWith("0:", StringComparison.Ordinal) || AnonymousDiskTypes.Contains(type));

    /// <summary>Returns whether access to the mount, or to a path below it, can wait for another process or host.</summary>
    public static bool CanBlock(string type, string deviceNumber) =>
        type is "autofs" or "fuseblk" || IsShare(type) || !(IsExcluded(type) || IsOnDisk(type, deviceNumber));
}

using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Files;

/// <summary>
/// Transfers ownership of files created by root to the owner of the directory. Otherwise, a command such as <c>sudo clustermonitor
/// backup</c> would leave files that the owner cannot read. See also <see cref="ServiceAccountScope"/>.
/// </summary>
internal static class FileOwnership
{
    private const int AtFdCwd = -100;
    private const int AtSymlinkNoFollow = 0x100;
    private const uint StatxMask = 0x1b;
    private const int StatxSize = 256;
    private const int StatxUidOffset = 20;
    private const int StatxGidOffset = 24;
    private const int StatxModeOffset = 28;

    /// <summary>
    /// Sets the owner of a file or directory to the owner of its parent directory. Does nothing unless running as root on Linux.
    /// </summary>
    public static void InheritFromFolder(string path)
    {
        if (!OperatingSystem.IsLinux() || UnixAccounts.GetFileSystemUser() != 0)
        {
            return;
        }

        var folder = Path.GetDirectoryName(Path.GetFullPath(path));
        if (folder is null || GetStatus(folder, followLink: true) is not { } owner)
        {
            return;
        }

        if (owner.User != 0 && Chown(ToNullTerminatedUtf8(path), owner.User, owner.Group) != 0)
        {
            throw new IOException(
                $"failed to change the owner of {path} to the owner of its directory (errno {Marshal.GetLastPInvokeError()})");
        }
    }

    /// <summary>Returns the owner and <c>st_mode</c> of a file on Linux, or null if it is missing or inaccessible.</summary>
    public static (uint User, uint Group, int Mode)? GetStatus(string path, bool followLink)
    {
        // statx(2) has the same layout on every architecture, unlike stat(2).
        var status = new byte[StatxSize];
        return Statx(AtFdCwd, ToNullTerminatedUtf8(path), followLink ? 0 : AtSymlinkNoFollow, StatxMask, status) == 0
            ? (BitConverter.ToUInt32(status, StatxUidOffset), BitConverter.ToUInt32(status, StatxGidOffset),
                BitConverter.ToUInt16(status, StatxModeOffset))
            : null;
    }

    private static byte[] ToNullTerminatedUtf8(string path) => [.. Encoding.UTF8.GetBytes(path), 0];

    // All parameters are blittable, so no marshalling code is needed.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "geteuid")]
    public static extern uint EffectiveUser();

    // Use lchown, because chown would follow a symbolic link planted by the directory owner and transfer ownership of its target.
    [DllImport("libc", EntryPoint = "lchown", SetLastError = true)]
    private static extern int Chown(byte[] path, uint user, uint group);

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static extern int Statx(int directory, byte[] path, int flags, uint mask, byte[] status);
#pragma warning restore SYSLIB1054
}

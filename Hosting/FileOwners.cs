using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting;

/// <summary>
/// Gives files that root makes in a folder of a service's user to that user: <c>sudo Seed token create</c> must not leave files that the
/// running seed can't read. Files of other users are theirs already.
/// </summary>
internal static class FileOwners
{
    private const int WorkingDirectory = -100;
    private const int NoFollow = 0x100;
    private const uint TypeModeUserAndGroup = 0x1b;
    private const int StructureSize = 256;
    private const int UserOffset = 20;
    private const int GroupOffset = 24;
    private const int ModeOffset = 28;

    /// <summary>Gives a file or folder the owner of the folder it is in. Nothing happens unless root asks for it on Linux.</summary>
    public static void InheritFromFolder(string path)
    {
        if (!OperatingSystem.IsLinux() || EffectiveUser() != 0)
        {
            return;
        }

        var folder = Path.GetDirectoryName(Path.GetFullPath(path));
        if (folder is null || GetStatus(folder, followLink: true) is not { } owner)
        {
            return;
        }

        if (owner.User != 0 && Chown(Zeroed(path), owner.User, owner.Group) != 0)
        {
            throw new IOException($"can't give {path} to the owner of its folder (error {Marshal.GetLastPInvokeError()})");
        }
    }

    /// <summary>Returns the owner and <c>st_mode</c> of a file on Linux, or null if it is missing or inaccessible.</summary>
    public static (uint User, uint Group, int Mode)? GetStatus(string path, bool followLink)
    {
        // statx(2) has the same layout on every architecture, unlike stat(2).
        var status = new byte[StructureSize];
        return Statx(WorkingDirectory, Zeroed(path), followLink ? 0 : NoFollow, TypeModeUserAndGroup, status) == 0
            ? (BitConverter.ToUInt32(status, UserOffset), BitConverter.ToUInt32(status, GroupOffset),
                BitConverter.ToUInt16(status, ModeOffset))
            : null;
    }

    private static byte[] Zeroed(string path) => [.. Encoding.UTF8.GetBytes(path), 0];

    // Blittable throughout: bytes and numbers.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "geteuid")]
    public static extern uint EffectiveUser();

    // Not chown: it would follow a link that the folder's owner made, and hand over its target.
    [DllImport("libc", EntryPoint = "lchown", SetLastError = true)]
    private static extern int Chown(byte[] path, uint user, uint group);

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    private static extern int Statx(int directory, byte[] path, int flags, uint mask, byte[] status);
#pragma warning restore SYSLIB1054
}

namespace ClusterMonitor.NodeAgent.Helper.Btrfs;

/// <summary>
/// Queries a btrfs file system whose mount point the agent cannot read. The arguments are the Base64-encoded mount point and, optionally,
/// <see cref="CommitArgument"/>. The response is a <see cref="BtrfsInfo"/>, followed by <see cref="CommitRefused"/> if applicable. It is
/// empty if the file system is not mounted.
/// </summary>
internal static class ProbeBtrfsTask
{
    public const string Name = "btrfs";
    public const string CommitArgument = "commit";
    public const string CommitRefused = "commit refused";

    public static async Task RunAsync(HelperRequest request)
    {
        if (request.Arguments is not ([_] or [_, CommitArgument]))
        {
            throw new FormatException($"expected a mount point, optionally followed by \"{CommitArgument}\"");
        }

        byte[] mountpoint = [.. Encoding.UTF8.GetBytes(request.Root), .. Convert.FromBase64String(request.Arguments[0])];
        var mountInfo = await File.ReadAllBytesAsync($"{request.Root}/proc/self/mountinfo", request.CancellationToken)
            .ConfigureAwait(false);

        // The trailing slash ensures that only a directory is opened, even if the path is replaced after the check.
        byte[] path = [.. mountpoint, .. "/\0"u8];
        if (!IsBtrfsMountpoint(mountInfo, mountpoint) || BtrfsIoctl.GetInfo(path) is not { } info)
        {
            return;
        }

        await request.WriteLineAsync(info.Format()).ConfigureAwait(false);
        if (request.Arguments is [_, CommitArgument] && BtrfsIoctl.IsCommitRefused(path))
        {
            await request.WriteLineAsync(CommitRefused).ConfigureAwait(false);
        }
    }

    /// <param name="mountInfo">The content of /proc/self/mountinfo. See proc_pid_mountinfo(5).</param>
    public static bool IsBtrfsMountpoint(byte[] mountInfo, byte[] path)
    {
        // Latin-1 preserves paths that are not valid UTF-8.
        var escapedPath = new StringBuilder(Encoding.Latin1.GetString(path))
            .Replace(@"\", @"\134").Replace(" ", @"\040").Replace("\t", @"\011").Replace("\n", @"\012")
            .ToString();
        var topmostMount = Encoding.Latin1.GetString(mountInfo).Split('\n')
            .LastOrDefault(line => line.Split(' ') is [_, _, _, _, var mountpoint, ..] && mountpoint == escapedPath);
        return topmostMount?.Contains(" - btrfs ", StringComparison.Ordinal) ?? false;
    }
}

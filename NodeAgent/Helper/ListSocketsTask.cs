namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Writes the inodes of the sockets on which the given processes listen, one per line.</summary>
internal static class ListSocketsTask
{
    public const string Name = "sockets";

    public static async Task RunAsync(HelperRequest request)
    {
        foreach (var directory in request.Arguments.Select(pid => $"{request.Root}/proc/{ParsePid(pid)}"))
        {
            var inodes = ListeningSockets.ReadOpenInodes(directory);
            if (inodes.Count > 0)
            {
                foreach (var socket in ListeningSockets.ReadNamespace(directory).Where(s => inodes.Contains(s.Inode)))
                {
                    await request.WriteLineAsync(socket.Inode.ToString(CultureInfo.InvariantCulture)).ConfigureAwait(false);
                }
            }
        }
    }

    /// <exception cref="IOException">The text is not a process ID.</exception>
    public static int ParsePid(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
        ? pid
        : throw new IOException("invalid arguments: expected a process ID");
}

namespace ClusterMonitor.Seed.Certificates;

/// <param name="Address">The address to use in join commands.</param>
/// <param name="IsPortOpen">False if remote agents can connect only through the web server.</param>
internal sealed record RemoteAccess(HostPort Address, bool IsPortOpen);

/// <summary>
/// Stores the address to use in join commands. The file exists only while remote agents are enabled by a stored setting.
/// </summary>
internal static class JoinAddressFile
{
    private const string ClosedPortMarker = "port-closed";

    public static RemoteAccess? Read(DataFolder folder)
    {
        try
        {
            var lines = File.ReadAllLines(GetPath(folder));
            return lines is [var first, ..] && HostPort.TryParseSeed(first.Trim(), null, out var address, out _)
                ? new RemoteAccess(address, IsPortOpen: !lines.Contains(ClosedPortMarker))
                : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(GetPath(folder), "read", e);
        }
    }

    /// <param name="access">The setting, or null to delete the file.</param>
    public static void Write(DataFolder folder, RemoteAccess? access)
    {
        try
        {
            if (access is null)
            {
                File.Delete(GetPath(folder));
            }
            else if (access != Read(folder))
            {
                var text = access.IsPortOpen ? $"{access.Address}\n" : $"{access.Address}\n{ClosedPortMarker}\n";
                FileModes.WriteAtomically(GetPath(folder), Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(GetPath(folder), "write", e);
        }
    }

    private static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "join-address");
}

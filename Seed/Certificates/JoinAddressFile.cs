namespace ClusterMonitor.Seed.Certificates;

/// <summary>
/// Stores the address to use in join commands, so that <c>Seed token create</c> can read it from a separate process. The file exists only
/// while remote agents are enabled by a stored setting.
/// </summary>
internal static class JoinAddressFile
{
    public static HostPort? Read(DataFolder folder)
    {
        try
        {
            return HostPort.TryParseSeed(File.ReadAllText(GetPath(folder)).Trim(), null, out var address, out _) ? address : null;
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

    /// <param name="address">The address, or null to delete the file.</param>
    public static void Write(DataFolder folder, HostPort? address)
    {
        try
        {
            if (address is null)
            {
                File.Delete(GetPath(folder));
            }
            else if (address != Read(folder))
            {
                FileModes.WriteAtomically(GetPath(folder), Encoding.UTF8.GetBytes(address + "\n"), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(GetPath(folder), "write", e);
        }
    }

    private static string GetPath(DataFolder folder) => Path.Combine(folder.SeedDirectory, "join-address");
}

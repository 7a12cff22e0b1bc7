namespace ClusterMonitor.NodeAgent.Profile;

/// <summary>Identifies the host that an agent directory belongs to. An empty value is unknown and matches any other value.</summary>
/// <param name="MachineId">The machine ID. It is confidential according to machine-id(5), and never leaves the host.</param>
/// <param name="MacAddress">The lowest MAC address of the physical network interfaces.</param>
internal sealed record HostFingerprint(string HostName, string MachineId, string MacAddress)
{
    public const string FileName = "host";

    /// <param name="root">The mount point of the host's root file system.</param>
    public static HostFingerprint Detect(string hostName, string root)
    {
        var machineId = OperatingSystem.IsWindows()
            ? Microsoft.Win32.Registry.GetValue(@"HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Cryptography", "MachineGuid", "") as string ?? ""
            : ReadOptional(Path.Combine(root, "etc/machine-id"));
        var interfaces = Path.Combine(root, "sys/class/net");
        var macAddress = Directory.Exists(interfaces)
            ? Directory.GetDirectories(interfaces, "*", new EnumerationOptions())
                .Where(path => Directory.Exists(Path.Combine(path, "device")))
                .Select(path => ReadOptional(Path.Combine(path, "address")))
                .Min(StringComparer.Ordinal)
            : null;
        return new HostFingerprint(hostName, machineId == "uninitialized" ? "" : machineId, macAddress ?? "");
    }

    /// <summary>Returns null if no fingerprint has been saved.</summary>
    public static HostFingerprint? Read(string directory) =>
        ReadOptional(Path.Combine(directory, FileName)).Split(',') is [var hostName, var machineId, var macAddress]
            ? new HostFingerprint(hostName, machineId, macAddress)
            : null;

    public void Write(string directory)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes($"{HostName},{MachineId},{MacAddress}\n"), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write", e);
        }
    }

    /// <summary>A new host name or a new network interface alone does not indicate another machine.</summary>
    public bool IsDifferentMachine(HostFingerprint other) =>
        Differs(MachineId, other.MachineId) || (HasDifferentHostName(other) && Differs(MacAddress, other.MacAddress));

    public bool HasDifferentHostName(HostFingerprint other) => Differs(HostName, other.HostName);

    private static bool Differs(string a, string b) => a.Length > 0 && b.Length > 0 && !a.Equals(b, StringComparison.OrdinalIgnoreCase);

    private static string ReadOptional(string path)
    {
        try
        {
            return File.Exists(path) ? File.ReadAllText(path).Trim() : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}

using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Profile;

/// <summary>Identifies the host that an agent directory belongs to. An empty value is unknown and matches any other value.</summary>
/// <param name="MachineId">The machine ID. It is confidential according to machine-id(5), and never leaves the host.</param>
/// <param name="MacAddresses">The permanent MAC addresses of the physical network interfaces, separated by spaces.</param>
internal sealed record HostFingerprint(string HostName, string MachineId, string MacAddresses)
{
    public const string FileName = "host";

    /// <summary>Whether the machine ID can change at every boot. This value is not saved.</summary>
    private bool IsMachineIdTransient { get; init; }

    /// <param name="root">The mount point of the host's root file system.</param>
    public static HostFingerprint Detect(string hostName, string root)
    {
        if (OperatingSystem.IsWindows())
        {
            var guid = Microsoft.Win32.Registry.GetValue(@"HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Cryptography", "MachineGuid", "");
            return new HostFingerprint(hostName, guid as string ?? "", ReadWindowsAddresses(new WindowsApi()));
        }

        var machineIdPath = Path.Combine(root, "etc/machine-id");
        var machineId = ReadOptional(machineIdPath);
        var netPath = Path.Combine(root, "sys/class/net");
        var interfaces = Directory.Exists(netPath) ? Directory.GetDirectories(netPath, "*", new EnumerationOptions()) : [];
        var addresses = interfaces.Where(path => Directory.Exists(Path.Combine(path, "device"))).Select(ReadPermanentAddress);
        return new HostFingerprint(hostName, machineId == "uninitialized" ? "" : machineId, JoinAddresses(addresses))
        {
            // If /etc is read-only, systemd bind-mounts /run/machine-id over the file. See machine-id(5).
            IsMachineIdTransient = ReadOptional(Path.Combine(root, "proc/self/mountinfo"))
                .Contains($" /machine-id {machineIdPath} ", StringComparison.Ordinal),
        };
    }

    /// <summary>Returns null if no fingerprint has been saved.</summary>
    public static HostFingerprint? Read(string directory) =>
        ReadOptional(Path.Combine(directory, FileName)).Split(',') is [var hostName, var machineId, var macAddresses]
            ? new HostFingerprint(hostName, machineId, macAddresses)
            : null;

    public void Write(string directory)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes($"{HostName},{MachineId},{MacAddresses}\n"), FileModes.OwnerFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write", e);
        }
    }

    /// <summary>Fills in unknown values from the saved fingerprint, so that later clones are still detected.</summary>
    public HostFingerprint Merge(HostFingerprint? saved) => new(
        HostName,
        MachineId.Length > 0 ? MachineId : saved?.MachineId ?? "",
        MacAddresses.Length > 0 ? MacAddresses : saved?.MacAddresses ?? "");

    /// <summary>Requires two values to differ, as one can change on the same machine. Without MACs, compares only the ID.</summary>
    public bool IsDifferentMachine(HostFingerprint saved) => MatchMacAddresses(saved) switch
    {
        true => HasDifferentPersistentId(saved) && HasDifferentHostName(saved),
        false => Differs(MachineId, saved.MachineId) || HasDifferentHostName(saved),
        null => HasDifferentPersistentId(saved),
    };

    /// <summary>Returns null if the addresses are unknown. Adding or removing an interface does not prevent a match.</summary>
    public bool? MatchMacAddresses(HostFingerprint saved)
    {
        if (MacAddresses.Length == 0 || saved.MacAddresses.Length == 0)
        {
            return null;
        }

        // One common address is not enough, because some BMC interfaces have the same address on every machine.
        var addresses = MacAddresses.Split(' ').ToHashSet(StringComparer.Ordinal);
        var savedAddresses = saved.MacAddresses.Split(' ');
        return addresses.IsSubsetOf(savedAddresses) || addresses.IsSupersetOf(savedAddresses);
    }

    public bool HasDifferentHostName(HostFingerprint other) => Differs(HostName, other.HostName);

    private bool HasDifferentPersistentId(HostFingerprint saved) => !IsMachineIdTransient && Differs(MachineId, saved.MachineId);

    private static string JoinAddresses(IEnumerable<string> addresses) =>
        string.Join(' ', addresses.Where(address => address.Length > 0).Order(StringComparer.Ordinal));

    private static string ReadWindowsAddresses(IWindowsApi windows)
    {
        try
        {
            return JoinAddresses(InterfaceCollector.ReadMacAddresses(windows));
        }
        catch (IOException)
        {
            // The network collector reports the same error.
            return "";
        }
    }

    // Type 0 is NET_ADDR_PERM. A bond overwrites the addresses of its members, but exposes the original ones.
    private static string ReadPermanentAddress(string interfacePath) =>
        ReadOptional(Path.Combine(interfacePath, "addr_assign_type")) == "0"
            ? ReadOptional(Path.Combine(interfacePath, "address"))
            : ReadOptional(Path.Combine(interfacePath, "bonding_slave/perm_hwaddr"));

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

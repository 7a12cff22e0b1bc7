using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Profile;

/// <summary>Identifies the host that an agent directory belongs to. An empty value is unknown and matches any other value.</summary>
/// <param name="MachineId">The machine ID. It is confidential according to machine-id(5), and never leaves the host.</param>
/// <param name="MacAddresses">The permanent MAC addresses of the physical network interfaces, separated by spaces.</param>
/// <param name="ProductUuid">The SMBIOS system UUID, which Proxmox, VMware and libvirt regenerate for a clone.</param>
internal sealed record HostFingerprint(string HostName, string MachineId, string MacAddresses, string ProductUuid = "")
{
    public const string FileName = "host";

    /// <summary>Whether the machine ID can change at every boot. This value is not saved.</summary>
    private bool IsMachineIdTransient { get; init; }

    /// <summary>An application container gets a new host name when it is recreated, and usually has no machine ID.</summary>
    private bool IsHostNameTransient => MachineId.Length == 0 || AgentIdentity.IsContainerId(HostName);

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
        var containerManager = ReadOptional(Path.Combine(root, "run/systemd/container"));
        var addresses = containerManager == "lxc"
            ? interfaces.Where(path => Path.GetFileName(path).StartsWith("eth", StringComparison.Ordinal)).Select(ReadConfiguredAddress)
            : interfaces.Where(path => Directory.Exists(Path.Combine(path, "device"))).Select(ReadPermanentAddress);

        // The systemd unit copies the UUID from sysfs. A container sees the UUID of its host, which changes when it is migrated.
        var productUuid = containerManager.Length == 0 ? ReadOptional(Path.Combine(root, "run/clustermonitor-product-uuid")) : "";
        return new HostFingerprint(hostName, machineId == "uninitialized" ? "" : machineId, JoinAddresses(addresses), productUuid)
        {
            // If /etc is read-only, systemd bind-mounts /run/machine-id over the file. See machine-id(5).
            IsMachineIdTransient = ReadOptional(Path.Combine(root, "proc/self/mountinfo"))
                .Contains($" /machine-id {machineIdPath} ", StringComparison.Ordinal),
        };
    }

    /// <summary>Returns null if no fingerprint has been saved.</summary>
    public static HostFingerprint? Read(string directory) =>
        ReadOptional(Path.Combine(directory, FileName)).Split(',') is [var hostName, var machineId, var macAddresses, .. var rest]
            ? new HostFingerprint(hostName, machineId, macAddresses, rest.FirstOrDefault(""))
            : null;

    public void Write(string directory)
    {
        var path = Path.Combine(directory, FileName);
        try
        {
            var text = $"{HostName},{MachineId},{MacAddresses},{ProductUuid}\n";
            FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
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
        MacAddresses.Length > 0 ? MacAddresses : saved?.MacAddresses ?? "",
        ProductUuid.Length > 0 ? ProductUuid : saved?.ProductUuid ?? "");

    /// <summary>Requires two values to differ, as one can change on the same machine. Without MACs, a new ID is sufficient.</summary>
    public bool IsDifferentMachine(HostFingerprint saved)
    {
        var addressesMatch = MatchMacAddresses(saved);
        if (addressesMatch is null && HasDifferentPersistentId(saved))
        {
            return true;
        }

        var hasDifferentId = addressesMatch is false ? Differs(MachineId, saved.MachineId) : HasDifferentPersistentId(saved);
        bool[] changes = [HasDifferentHostName(saved), hasDifferentId, addressesMatch is false, Differs(ProductUuid, saved.ProductUuid)];
        return changes.Count(hasChanged => hasChanged) >= 2;
    }

    /// <summary>Returns the name of a changed value that could indicate a clone, or null if there is none.</summary>
    public string? FindAmbiguousChange(HostFingerprint saved)
    {
        // A matching UUID does not rule out a clone, because a copied VM definition or a firmware placeholder repeats it.
        var addressesMatch = MatchMacAddresses(saved);
        if (addressesMatch is false)
        {
            return "MAC address";
        }

        if (Differs(ProductUuid, saved.ProductUuid))
        {
            return "SMBIOS UUID";
        }

        if (HasDifferentPersistentId(saved))
        {
            return "machine ID";
        }

        return addressesMatch is null && !IsHostNameTransient && HasDifferentHostName(saved) ? "host name" : null;
    }

    /// <summary>Infers a change from file timestamps, because version 0.2.0 did not save a fingerprint.</summary>
    public string? FindChangeSinceJoin(string root, string nodeName, DateTime joinedUtc)
    {
        if (MachineId.Length > 0 && !IsMachineIdTransient && File.GetLastWriteTimeUtc(Path.Combine(root, "etc/machine-id")) > joinedUtc)
        {
            return "machine ID";
        }

        var path = Path.Combine(root, "etc/hostname");
        if (IsHostNameTransient || NodeName.FromHostName(HostName) == nodeName)
        {
            return null;
        }

        // DHCP can set the host name if there is no static one, and Docker mounts a new file for each container.
        var staticName = ReadOptional(path).Split('\n').FirstOrDefault(line => line is [not '#', ..], "").Trim().Split('.')[0];
        var isMounted = ReadOptional(Path.Combine(root, "proc/self/mountinfo")).Contains($" {path} ", StringComparison.Ordinal);
        if (staticName is "" or "localhost" || isMounted)
        {
            return null;
        }

        // A host name that predates the join means that the node name was chosen with --name.
        return File.GetLastWriteTimeUtc(path) > joinedUtc || Differs(staticName, HostName) ? "host name" : null;
    }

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

    // Type 1 is NET_ADDR_RANDOM. Any other address is stored in the container's configuration or belongs to a physical interface.
    private static string ReadConfiguredAddress(string interfacePath) =>
        ReadOptional(Path.Combine(interfacePath, "addr_assign_type")) == "1" ? "" : ReadOptional(Path.Combine(interfacePath, "address"));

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

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Reports GPUs that the machine had and that their driver no longer lists.</summary>
/// <param name="type">Their type in the inventory; each collector has its own.</param>
internal sealed class GpuPresence(string sys, HardwareInventory inventory, string type)
{
    // In ticks, which are seconds: the driver may be loading or reloading.
    private const int Grace = 60;

    public List<KnownPart> Expected => inventory.Expected(type);

    public void AddMissing(Readings into, IEnumerable<GpuReading> present, long tick)
    {
        // External GPUs and SR-IOV functions come and go.
        var parts = present
            .Where(g => KernelFile.TextOf($"{Folder(g.Address)}/removable") != "removable" && !Path.Exists($"{Folder(g.Address)}/physfn"))
            .Select(g => new KnownPart(g.Address, g.Name));
        foreach (var (gpu, state) in inventory.Track(type, [.. parts], tick, Grace))
        {
            // Under these drivers it is passed through to a virtual machine.
            if (Path.GetFileName(new DirectoryInfo($"{Folder(gpu.Id)}/driver").LinkTarget) is not ("vfio-pci" or "pci-stub" or "pciback"))
            {
                into.Part("gpu", gpu.Name, state);
            }
        }
    }

    private string Folder(string address) => $"{sys}/bus/pci/devices/{address}";
}

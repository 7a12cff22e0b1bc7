namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Queries active NVIDIA GPUs without preventing runtime suspend. If a GPU can suspend, NVML is closed after several idle polls and then
/// reopened periodically for a single poll.
/// </summary>
/// <param name="expectedGpus">The GPUs that were detected before the agent started.</param>
internal sealed class NvidiaGpuReader(
    string procPath, string sysPath, Func<Nvml> openLibrary, IEnumerable<ExpectedHardwarePart> expectedGpus)
    : IDisposable
{
    private const int IdlePollThreshold = 5;
    private const int IdleBackoffPolls = 6;

    private readonly Dictionary<string, GpuReading> _lastReadings =
        expectedGpus.ToDictionary(gpu => gpu.Id, gpu => new GpuReading(gpu.Name) { State = HardwareState.Good }, StringComparer.Ordinal);

    private readonly HashSet<string> _previouslyFailedAddresses = new(StringComparer.Ordinal);
    private Nvml? _library;
    private int _idlePollCount;
    private int _pollsToSkip;

    public bool IsOpen => _library is not null;

    /// <summary>Returns the GPUs ordered by PCI address. Suspended GPUs have no metric values.</summary>
    public IReadOnlyList<GpuReading> Poll()
    {
        var addresses = Sysfs.GetDirectories($"{procPath}/driver/nvidia/gpus", "*").Select(f => Path.GetFileName(f)).ToList();
        var activeAddresses = addresses.Where(a => !GpuCollector.IsSuspended($"{sysPath}/bus/pci/devices/{a}")).ToList();
        if (activeAddresses.Count == 0)
        {
            _idlePollCount = 0;
            Dispose();
        }
        else if (_pollsToSkip > 0)
        {
            _pollsToSkip--;
        }
        else
        {
            _library ??= openLibrary();
            foreach (var address in activeAddresses)
            {
                _lastReadings[address] = Read(_library, address);
            }

            var canSuspend = addresses.Exists(a => KernelFile.ReadTextOrNull($"{sysPath}/bus/pci/devices/{a}/power/control") == "auto");
            _idlePollCount = canSuspend && activeAddresses.TrueForAll(a => _lastReadings.GetValueOrDefault(a) is not { Utilization: > 0 })
                ? _idlePollCount + 1
                : 0;
            if (_idlePollCount >= IdlePollThreshold)
            {
                _pollsToSkip = IdleBackoffPolls;
                Dispose();
            }
        }

        var names = new List<string>();
        foreach (var address in addresses)
        {
            var reading = _lastReadings.GetValueOrDefault(address) ?? new GpuReading(Nvml.DefaultName);
            names.Add(NameSanitizer.MakeUnique(reading.Name, names));
            _lastReadings[address] = activeAddresses.Contains(address) ? reading : reading.WithoutValues();
        }

        return [.. addresses.Select((a, i) => _lastReadings[a] with { Name = names[i], PciAddress = a })];
    }

    public void Dispose()
    {
        _library?.Dispose();
        _library = null;
    }

    // A GPU that has fallen off the bus often returns "Unknown Error" instead of GPU_IS_LOST. A single error is tolerated because it can be
    // caused by a reset.
    private GpuReading Read(Nvml library, string address)
    {
        if (library.Read(address, out var error) is { } reading)
        {
            _previouslyFailedAddresses.Remove(address);
            return reading;
        }

        var previous = _lastReadings.GetValueOrDefault(address) ?? new GpuReading(Nvml.DefaultName);
        var isInaccessible = previous.State is null && Nvml.IsAccessError(error);
        var hasFailed = error == Nvml.ErrorGpuIsLost || (!isInaccessible && !_previouslyFailedAddresses.Add(address));
        return previous.WithoutValues() with { State = hasFailed ? HardwareState.Failed : previous.State };
    }
}

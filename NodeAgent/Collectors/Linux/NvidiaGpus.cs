namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Asks NVIDIA's GPUs that are awake, and lets them sleep: on machines where one may, the library is closed after a few looks at which all
/// were idle, and then opened for one look in a while.
/// </summary>
/// <param name="open">Opens the library; null when there is none.</param>
/// <param name="expected">GPUs that answered before the agent started.</param>
internal sealed class NvidiaGpus(string proc, string sys, Func<Nvml> open, IEnumerable<KnownPart> expected) : IDisposable
{
    private const int IdleLooks = 5;
    private const int RestLooks = 6;

    private readonly Dictionary<string, GpuReading> _known =
        expected.ToDictionary(gpu => gpu.Id, gpu => new GpuReading(gpu.Name) { State = PartState.Good }, StringComparer.Ordinal);

    private readonly HashSet<string> _failedOnce = new(StringComparer.Ordinal);
    private Nvml? _library;
    private int _idle;
    private int _rests;

    public bool IsOpen => _library is not null;

    /// <summary>The GPUs in the order of their places on the bus. One that sleeps has only its name.</summary>
    public IReadOnlyList<GpuReading> Look()
    {
        var addresses = SysFolder.Folders($"{proc}/driver/nvidia/gpus", "*").Select(f => Path.GetFileName(f)).ToList();
        var awake = addresses.Where(a => !GpuCollector.Sleeps($"{sys}/bus/pci/devices/{a}")).ToList();
        if (awake.Count == 0)
        {
            _idle = 0;
            Dispose();
        }
        else if (_rests > 0)
        {
            _rests--;
        }
        else
        {
            _library ??= open();
            foreach (var address in awake)
            {
                _known[address] = Read(_library, address);
            }

            var maySleep = addresses.Exists(a => KernelFile.TextOf($"{sys}/bus/pci/devices/{a}/power/control") == "auto");
            _idle = maySleep && awake.TrueForAll(a => _known.GetValueOrDefault(a) is not { Utilization: > 0 }) ? _idle + 1 : 0;
            if (_idle >= IdleLooks)
            {
                _rests = RestLooks;
                Dispose();
            }
        }

        var names = new List<string>();
        foreach (var address in addresses)
        {
            var reading = _known.GetValueOrDefault(address) ?? new GpuReading(Nvml.DefaultName);
            names.Add(SafeName.Unlike(reading.Name, names));
            _known[address] = awake.Contains(address) ? reading : reading.WithoutValues();
        }

        return [.. addresses.Select((a, i) => _known[a] with { Name = names[i], Address = a })];
    }

    public void Dispose()
    {
        _library?.Dispose();
        _library = null;
    }

    // A GPU that fell off the bus often gets "Unknown Error" instead of GPU_IS_LOST. A single error may be a reset.
    private GpuReading Read(Nvml library, string address)
    {
        if (library.Read(address, out var error) is { } reading)
        {
            _failedOnce.Remove(address);
            return reading;
        }

        var before = _known.GetValueOrDefault(address) ?? new GpuReading(Nvml.DefaultName);
        var isHidden = before.State is null && Nvml.IsAccessError(error);
        var hasFailed = error == Nvml.GpuIsLost || (!isHidden && !_failedOnce.Add(address));
        return before.WithoutValues() with { State = hasFailed ? PartState.Failed : before.State };
    }
}

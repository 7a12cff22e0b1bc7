using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// NVIDIA's library of measurements (NVML), loaded and open until it is disposed. It comes with the driver, so its functions are found by
/// name: an old one lacks some. While it is open, a GPU stays awake.
/// </summary>
internal sealed unsafe class Nvml : IDisposable
{
    public const string DefaultName = "NVIDIA GPU";
    public const int GpuIsLost = 15;

    // Where distributions, containers and NixOS have it.
    private static readonly string[] Places =
    [
        "libnvidia-ml.so.1", "/usr/lib/x86_64-linux-gnu/libnvidia-ml.so.1", "/usr/lib64/libnvidia-ml.so.1",
        "/usr/local/nvidia/lib64/libnvidia-ml.so.1", "/run/opengl-driver/lib/libnvidia-ml.so.1",
    ];

    // nvmlReturn_t in nvml.h.
    private const int InvalidArgument = 2;
    private const int NotSupported = 3;
    private const int NoPermission = 4;
    private const int NotFound = 6;
    private const int FunctionNotFound = 13;

    private const int LongestName = 96;

    private readonly nint _library;

    private Nvml(nint library) => _library = library;

    /// <summary>Opens it.</summary>
    /// <param name="path">Null: where the driver puts it.</param>
    /// <exception cref="IOException">There is none, or it doesn't find its driver.</exception>
    public static Nvml Open(string? path = null)
    {
        nint library = 0;
        if (!Array.Exists(path is null ? Places : [path], p => NativeLibrary.TryLoad(p, out library)))
        {
            throw new IOException("libnvidia-ml.so.1, which comes with the driver, can't be loaded");
        }

        var nvml = new Nvml(library);
        var code = nvml.Find("nvmlInit_v2") is not 0 and var init ? ((delegate* unmanaged[Cdecl]<int>)init)() : FunctionNotFound;
        var hint = code == NoPermission ? "; check that this user may read /dev/nvidiactl" : "";
        return code == 0 ? nvml : throw new IOException($"nvmlInit failed: {nvml.ErrorText(code)} (error {code}){hint}");
    }

    /// <summary>Whether an error can mean that a working GPU is not available to this process, as in a container.</summary>
    public static bool IsAccessError(int error) => error is InvalidArgument or NotSupported or NoPermission or NotFound or FunctionNotFound;

    /// <summary>Asks one GPU, which wakes it.</summary>
    /// <param name="address">Its place on the bus, 0000:65:00.0.</param>
    /// <param name="error">The reason if the result is null.</param>
    public GpuReading? Read(string address, out int error)
    {
        nint device = 0;
        var place = stackalloc byte[32];
        Encoding.ASCII.GetBytes(address.AsSpan(0, Math.Min(address.Length, 31)), new Span<byte>(place, 31));
        var find = (delegate* unmanaged[Cdecl]<byte*, nint*, int>)Find("nvmlDeviceGetHandleByPciBusId_v2");
        error = find == null ? FunctionNotFound : find(place, &device);
        if (error != 0)
        {
            return null;
        }

        var name = stackalloc byte[LongestName];
        var nameOf = (delegate* unmanaged[Cdecl]<nint, byte*, uint, int>)Find("nvmlDeviceGetName");
        var hasName = nameOf != null && nameOf(device, name, LongestName) == 0;

        // The shares of time of the chip and of its memory's bus, in percent.
        var rates = stackalloc uint[2];
        var utilization = (delegate* unmanaged[Cdecl]<nint, uint*, int>)Find("nvmlDeviceGetUtilizationRates");
        error = utilization == null ? FunctionNotFound : utilization(device, rates);
        var celsius = CelsiusOf(device);

        // A GPU that still reports its temperature responds, even if it has no utilization.
        if (error == GpuIsLost || (error != 0 && !IsAccessError(error) && celsius is null))
        {
            return null;
        }

        return new GpuReading(hasName ? SafeName.Of(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name), 60) : DefaultName)
        {
            State = PartState.Good,
            Utilization = error == 0 ? rates[0] * 100 : MetricValue.Missing,
            Memory = MemoryOf(device),
            Microwatts = Number("nvmlDeviceGetPowerUsage", device) is { } milliwatts ? milliwatts * 1000 : MetricValue.Missing,
            Celsius = celsius,
            Errors = ErrorsOf(device),
        };
    }

    public void Dispose()
    {
        if (Find("nvmlShutdown") is not 0 and var shutdown)
        {
            ((delegate* unmanaged[Cdecl]<int>)shutdown)();
        }
    }

    // The second version counts what the driver keeps for itself apart from what is used, as nvidia-smi does.
    private (long Used, long Limit) MemoryOf(nint device)
    {
        const ulong Version = 40 | (2UL << 24); // bytes of the struct, and the number of its version
        var words = stackalloc ulong[5]; // version; total, reserved, free, used
        words[0] = Version;
        var second = (delegate* unmanaged[Cdecl]<nint, ulong*, int>)Find("nvmlDeviceGetMemoryInfo_v2");
        if (second != null && second(device, words) == 0)
        {
            return ((long)words[4], (long)words[1]);
        }

        var first = (delegate* unmanaged[Cdecl]<nint, ulong*, int>)Find("nvmlDeviceGetMemoryInfo"); // total, free, used
        return first != null && first(device, words) == 0 ? ((long)words[2], (long)words[0]) : (MetricValue.Missing, MetricValue.Missing);
    }

    private long? CelsiusOf(nint device)
    {
        const int Chip = 0;
        uint celsius;
        var call = (delegate* unmanaged[Cdecl]<nint, int, uint*, int>)Find("nvmlDeviceGetTemperature");
        return call != null && call(device, Chip, &celsius) == 0 ? celsius : null;
    }

    private long? ErrorsOf(nint device)
    {
        const int Uncorrected = 1;
        const int SinceTheDriverWasLoaded = 0;
        ulong errors = 0;
        var call = (delegate* unmanaged[Cdecl]<nint, int, int, ulong*, int>)Find("nvmlDeviceGetTotalEccErrors");
        var answer = call == null ? -1 : call(device, Uncorrected, SinceTheDriverWasLoaded, &errors);
        return answer == 0 ? (long)Math.Min(errors, long.MaxValue) : null;
    }

    private long? Number(string function, nint device)
    {
        uint value;
        var call = (delegate* unmanaged[Cdecl]<nint, uint*, int>)Find(function);
        return call != null && call(device, &value) == 0 ? value : null;
    }

    private string ErrorText(int code)
    {
        var call = (delegate* unmanaged[Cdecl]<int, byte*>)Find("nvmlErrorString");
        return call == null ? "no description" : SafeName.Of(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(call(code)));
    }

    private nint Find(string function) => NativeLibrary.TryGetExport(_library, function, out var address) ? address : 0;
}

using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Wraps the NVIDIA Management Library (NVML). Functions are resolved by name because older drivers do not export all of them. GPUs cannot
/// suspend until the instance is disposed.
/// </summary>
internal sealed unsafe class Nvml : IDisposable
{
    public const string DefaultName = "NVIDIA GPU";
    public const int ErrorGpuIsLost = 15;

    // The library locations used by common distributions, container runtimes and NixOS.
    private static readonly string[] LibraryPaths =
    [
        "libnvidia-ml.so.1", "/usr/lib/x86_64-linux-gnu/libnvidia-ml.so.1", "/usr/lib64/libnvidia-ml.so.1",
        "/usr/local/nvidia/lib64/libnvidia-ml.so.1", "/run/opengl-driver/lib/libnvidia-ml.so.1",
    ];

    // nvmlReturn_t values from nvml.h.
    private const int ErrorInvalidArgument = 2;
    private const int ErrorNotSupported = 3;
    private const int ErrorNoPermission = 4;
    private const int ErrorNotFound = 6;
    private const int ErrorFunctionNotFound = 13;

    private const int MaxNameLength = 96;

    private readonly nint _library;

    private Nvml(nint library) => _library = library;

    /// <summary>Loads and initializes the library.</summary>
    /// <param name="path">The library path, or null to search the default locations.</param>
    /// <exception cref="IOException">The library cannot be loaded or initialized.</exception>
    public static Nvml Open(string? path = null)
    {
        nint library = 0;
        if (!Array.Exists(path is null ? LibraryPaths : [path], p => NativeLibrary.TryLoad(p, out library)))
        {
            throw new IOException("cannot load libnvidia-ml.so.1; check the NVIDIA driver installation");
        }

        var nvml = new Nvml(library);
        var code = nvml.GetExport("nvmlInit_v2") is not 0 and var init ? ((delegate* unmanaged[Cdecl]<int>)init)() : ErrorFunctionNotFound;
        var hint = code == ErrorNoPermission ? "; check that the current user can read /dev/nvidiactl" : "";
        return code == 0 ? nvml : throw new IOException($"nvmlInit failed: {nvml.GetErrorString(code)} (error {code}){hint}");
    }

    /// <summary>
    /// Returns true if the error may mean that the GPU is healthy but inaccessible to this process, for example in a container.
    /// </summary>
    public static bool IsAccessError(int error) =>
        error is ErrorInvalidArgument or ErrorNotSupported or ErrorNoPermission or ErrorNotFound or ErrorFunctionNotFound;

    /// <summary>Queries a GPU, which resumes the GPU if it is suspended.</summary>
    /// <param name="address">The PCI address, for example 0000:65:00.0.</param>
    /// <param name="error">The NVML error code if the result is null.</param>
    public GpuReading? Read(string address, out int error)
    {
        nint device = 0;
        var busId = stackalloc byte[32];
        Encoding.ASCII.GetBytes(address.AsSpan(0, Math.Min(address.Length, 31)), new Span<byte>(busId, 31));
        var getHandle = (delegate* unmanaged[Cdecl]<byte*, nint*, int>)GetExport("nvmlDeviceGetHandleByPciBusId_v2");
        error = getHandle == null ? ErrorFunctionNotFound : getHandle(busId, &device);
        if (error != 0)
        {
            return null;
        }

        var name = stackalloc byte[MaxNameLength];
        var getName = (delegate* unmanaged[Cdecl]<nint, byte*, uint, int>)GetExport("nvmlDeviceGetName");
        var hasName = getName != null && getName(device, name, MaxNameLength) == 0;

        // nvmlUtilization_t holds the GPU and memory bus utilization in percent.
        var rates = stackalloc uint[2];
        var getUtilization = (delegate* unmanaged[Cdecl]<nint, uint*, int>)GetExport("nvmlDeviceGetUtilizationRates");
        error = getUtilization == null ? ErrorFunctionNotFound : getUtilization(device, rates);
        var celsius = GetTemperatureCelsius(device);

        // A GPU that reports a temperature is considered responsive even if utilization is unavailable.
        if (error == ErrorGpuIsLost || (error != 0 && !IsAccessError(error) && celsius is null))
        {
            return null;
        }

        return new GpuReading(hasName ? NameSanitizer.Sanitize(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name), 60) : DefaultName)
        {
            State = HardwareState.Good,
            Utilization = error == 0 ? rates[0] * 100 : MetricValue.Missing,
            Memory = GetMemoryUsage(device),
            PowerMicrowatts = QueryUInt32("nvmlDeviceGetPowerUsage", device) is { } milliwatts ? milliwatts * 1000 : MetricValue.Missing,
            TemperatureCelsius = celsius,
            MemoryErrorCount = GetUncorrectedEccErrors(device),
        };
    }

    public void Dispose()
    {
        if (GetExport("nvmlShutdown") is not 0 and var shutdown)
        {
            ((delegate* unmanaged[Cdecl]<int>)shutdown)();
        }
    }

    // Prefer the v2 API, which excludes driver-reserved memory from used memory, as nvidia-smi does.
    private (long Used, long Limit) GetMemoryUsage(nint device)
    {
        const ulong Version = 40 | (2UL << 24); // Struct size in bytes and version number.
        var fields = stackalloc ulong[5]; // The fields are version, total, reserved, free and used.
        fields[0] = Version;
        var getMemoryInfoV2 = (delegate* unmanaged[Cdecl]<nint, ulong*, int>)GetExport("nvmlDeviceGetMemoryInfo_v2");
        if (getMemoryInfoV2 != null && getMemoryInfoV2(device, fields) == 0)
        {
            return ((long)fields[4], (long)fields[1]);
        }

        // The v1 struct has the fields total, free and used.
        var getMemoryInfoV1 = (delegate* unmanaged[Cdecl]<nint, ulong*, int>)GetExport("nvmlDeviceGetMemoryInfo");
        return getMemoryInfoV1 != null && getMemoryInfoV1(device, fields) == 0
            ? ((long)fields[2], (long)fields[0])
            : (MetricValue.Missing, MetricValue.Missing);
    }

    private long? GetTemperatureCelsius(nint device)
    {
        const int GpuSensor = 0;
        uint celsius;
        var call = (delegate* unmanaged[Cdecl]<nint, int, uint*, int>)GetExport("nvmlDeviceGetTemperature");
        return call != null && call(device, GpuSensor, &celsius) == 0 ? celsius : null;
    }

    private long? GetUncorrectedEccErrors(nint device)
    {
        const int Uncorrected = 1;
        const int VolatileCounter = 0;
        ulong errors = 0;
        var call = (delegate* unmanaged[Cdecl]<nint, int, int, ulong*, int>)GetExport("nvmlDeviceGetTotalEccErrors");
        var result = call == null ? -1 : call(device, Uncorrected, VolatileCounter, &errors);
        return result == 0 ? (long)Math.Min(errors, long.MaxValue) : null;
    }

    private long? QueryUInt32(string function, nint device)
    {
        uint value;
        var call = (delegate* unmanaged[Cdecl]<nint, uint*, int>)GetExport(function);
        return call != null && call(device, &value) == 0 ? value : null;
    }

    private string GetErrorString(int code)
    {
        var call = (delegate* unmanaged[Cdecl]<int, byte*>)GetExport("nvmlErrorString");
        return call == null ? "unknown error" : NameSanitizer.Sanitize(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(call(code)));
    }

    private nint GetExport(string function) => NativeLibrary.TryGetExport(_library, function, out var address) ? address : 0;
}

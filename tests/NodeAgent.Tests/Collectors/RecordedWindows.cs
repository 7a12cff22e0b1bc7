using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>
/// A fake Windows API that replays responses recorded under Wine 8, unless a test overrides them. Each file in Fixtures/wine-8 starts with
/// the original buffer address.
/// </summary>
internal sealed class RecordedWindows : IWindowsApi
{
    private readonly Dictionary<WindowsInfoClass, byte[]> _responses = [];

    public TimeSpan Uptime { get; set; } = TimeSpan.FromHours(1);

    public int CoreCount => 2;

    public Dictionary<int, byte[]> Disks { get; } = [];

    public List<Volume> MountedVolumes { get; } = [new Volume("System", @"C:\", "NTFS", 1000, 300, 400)];

    /// <summary>Gets the command lines, keyed by process ID.</summary>
    public Dictionary<int, string> CommandLines { get; } = [];

    /// <summary>Gets the registry values, keyed by <c>KEY\NAME</c>.</summary>
    public Dictionary<string, string> RegistryValues { get; } = [];

    public RecordedWindows WithResponse(WindowsInfoClass infoClass, byte[] response)
    {
        _responses[infoClass] = response;
        return this;
    }

    /// <summary>Builds a native structure by writing little-endian integers at the given byte offsets.</summary>
    public static byte[] CreateStruct(int length, params ReadOnlySpan<(int At, long Value)> fields)
    {
        var bytes = new byte[length];
        Span<byte> encoded = stackalloc byte[sizeof(long)];
        foreach (var (offset, value) in fields)
        {
            // Each value writes up to 8 bytes, so fields must be given in ascending offset order.
            var width = Math.Min(sizeof(long), length - offset);
            BinaryPrimitives.WriteInt64LittleEndian(encoded, value);
            encoded[..width].CopyTo(bytes.AsSpan(offset));
        }

        return bytes;
    }

    public WindowsInfoBuffer Query(WindowsInfoClass infoClass, ref byte[] buffer)
    {
        if (_responses.TryGetValue(infoClass, out var configured))
        {
            return new WindowsInfoBuffer(configured, 0);
        }

        var file = Path.Combine(AppContext.BaseDirectory, "Fixtures", "wine-8", infoClass.ToString().ToLowerInvariant());
        buffer = File.Exists(file) ? File.ReadAllBytes(file) : new byte[sizeof(long)];
        return new WindowsInfoBuffer(buffer.AsSpan(sizeof(long)), MemoryMarshal.Read<long>(buffer));
    }

    public WindowsInfoBuffer QueryDiskPerformance(int number, ref byte[] buffer) =>
        !Disks.TryGetValue(number, out var disk) ? default
            : disk.Length > 0 ? new WindowsInfoBuffer(disk, 0)
            : throw new IOException("disk performance counters are disabled");

    public IReadOnlyList<Volume> GetVolumes() => [.. MountedVolumes];

    public string GetCommandLine(int process) => CommandLines.GetValueOrDefault(process, "");

    public string GetProcessUser(int process) => @"SERVER\anna";

    public string GetRegistryValue(string key, string value) => RegistryValues.GetValueOrDefault($@"{key}\{value}", "");
}

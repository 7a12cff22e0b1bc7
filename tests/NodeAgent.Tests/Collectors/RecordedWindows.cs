using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>
/// A machine with Windows, by answers that Wine 8 gave (Fixtures/wine-8: each begins with the address at which it was), and by those that
/// tests put in their place.
/// </summary>
internal sealed class RecordedWindows : IWindows
{
    private readonly Dictionary<WindowsInfoClass, byte[]> _answers = [];

    public TimeSpan Uptime { get; set; } = TimeSpan.FromHours(1);

    public int Cores => 2;

    public Dictionary<int, byte[]> Disks { get; } = [];

    public List<Volume> Mounted { get; } = [new Volume("System", @"C:\", "NTFS", 1000, 300, 400)];

    /// <summary>Command lines by process.</summary>
    public Dictionary<int, string> CommandLines { get; } = [];

    /// <summary>Values by <c>KEY\NAME</c>.</summary>
    public Dictionary<string, string> Values { get; } = [];

    public RecordedWindows With(WindowsInfoClass question, byte[] answer)
    {
        _answers[question] = answer;
        return this;
    }

    /// <summary>A structure of Windows: numbers at their places.</summary>
    public static byte[] Bytes(int length, params ReadOnlySpan<(int At, long Value)> numbers)
    {
        var bytes = new byte[length];
        Span<byte> all = stackalloc byte[sizeof(long)];
        foreach (var (at, value) in numbers)
        {
            // What follows is written later.
            var width = Math.Min(sizeof(long), length - at);
            BinaryPrimitives.WriteInt64LittleEndian(all, value);
            all[..width].CopyTo(bytes.AsSpan(at));
        }

        return bytes;
    }

    public WindowsInfoBuffer Ask(WindowsInfoClass question, ref byte[] buffer)
    {
        if (_answers.TryGetValue(question, out var made))
        {
            return new WindowsInfoBuffer(made, 0);
        }

        var file = Path.Combine(AppContext.BaseDirectory, "Fixtures", "wine-8", question.ToString().ToLowerInvariant());
        buffer = File.Exists(file) ? File.ReadAllBytes(file) : new byte[sizeof(long)];
        return new WindowsInfoBuffer(buffer.AsSpan(sizeof(long)), MemoryMarshal.Read<long>(buffer));
    }

    public WindowsInfoBuffer AskDisk(int number, ref byte[] buffer) =>
        !Disks.TryGetValue(number, out var disk) ? default
            : disk.Length > 0 ? new WindowsInfoBuffer(disk, 0)
            : throw new IOException("its counters are off");

    public IReadOnlyList<Volume> Volumes() => [.. Mounted];

    public string CommandLine(int process) => CommandLines.GetValueOrDefault(process, "");

    public string User(int process) => @"SERVER\anna";

    public string RegistryValue(string key, string value) => Values.GetValueOrDefault($@"{key}\{value}", "");
}

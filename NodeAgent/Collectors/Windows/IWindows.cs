using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Questions to Windows. Up to 255 they are classes of NtQuerySystemInformation; each other one has a call of its own.</summary>
internal enum WindowsInfoClass
{
    /// <summary>SYSTEM_PERFORMANCE_INFORMATION.</summary>
    Performance = 2,

    /// <summary>SYSTEM_PROCESS_INFORMATION of each process.</summary>
    Processes = 5,

    /// <summary>SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION of each core.</summary>
    Processors = 8,

    /// <summary>SYSTEM_PAGEFILE_INFORMATION of each page file; empty without one.</summary>
    PageFiles = 18,

    /// <summary>MEMORYSTATUSEX.</summary>
    Memory = 256,

    /// <summary>MIB_IF_TABLE2.</summary>
    Interfaces,

    /// <summary>Their number in 8 bytes, and an ENUM_SERVICE_STATUS_PROCESSW of each.</summary>
    Services,
}

/// <summary>The agent's calls to Windows; none needs special rights. Tests replay recorded answers.</summary>
internal interface IWindows
{
    /// <summary>Time since the machine started.</summary>
    TimeSpan Uptime { get; }

    /// <summary>Cores of the machine that are switched on, whether this process may use them or not.</summary>
    int Cores { get; }

    /// <param name="buffer">Is replaced by a larger one when it is too small. Valid until it is used again.</param>
    /// <returns>Empty: this Windows does not know the question.</returns>
    /// <exception cref="IOException">It does not answer.</exception>
    WindowsInfoBuffer Ask(WindowsInfoClass question, ref byte[] buffer);

    /// <summary>DISK_PERFORMANCE of a disk; empty: there is no such disk, or it never counts.</summary>
    /// <exception cref="IOException">It does not count now.</exception>
    WindowsInfoBuffer AskDisk(int number, ref byte[] buffer);

    /// <summary>The local volumes, each where it is mounted.</summary>
    IReadOnlyList<Volume> Volumes();

    /// <summary>The command line of a process; empty where this user may not read it.</summary>
    string CommandLine(int process);

    /// <summary>The user of a process; empty where this user may not ask.</summary>
    string User(int process);

    /// <summary>A value of the machine's registry, as text; empty without one.</summary>
    string RegistryValue(string key, string value);
}

/// <summary>An answer with 64-bit pointers into itself.</summary>
/// <param name="address">Of its first byte, when it was given.</param>
internal readonly ref struct WindowsInfoBuffer(ReadOnlySpan<byte> bytes, long address)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public long Address => address;

    /// <summary>The structure at an offset. One that reaches beyond the answer throws.</summary>
    public T At<T>(int offset)
        where T : unmanaged => MemoryMarshal.Read<T>(Bytes[offset..]);

    /// <summary>The text that a pointer leads to.</summary>
    /// <param name="chars">Its length; null: it ends with a zero.</param>
    public string Text(long pointer, int? chars = null)
    {
        var offset = pointer - address;
        if (pointer == 0 || offset < 0 || offset >= Bytes.Length)
        {
            return "";
        }

        var text = MemoryMarshal.Cast<byte, char>(Bytes[(int)offset..]);
        var length = chars ?? text.IndexOf('\0');
        return new string(length < 0 || length > text.Length ? text : text[..length]);
    }
}

/// <param name="Mountpoint"><c>C:\</c>, or a folder.</param>
/// <param name="Type">The file system: <c>NTFS</c>.</param>
/// <param name="Free">Bytes that this user may take, which a quota may limit.</param>
/// <param name="AllFree">Bytes that nobody uses.</param>
internal sealed record Volume(string Label, string Mountpoint, string Type, long Size, long Free, long AllFree);

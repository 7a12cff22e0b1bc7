using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Identifies a system information query. Values up to 255 are NtQuerySystemInformation classes, and higher values map to dedicated APIs.
/// </summary>
internal enum WindowsInfoClass
{
    /// <summary>Returns a SYSTEM_PERFORMANCE_INFORMATION structure.</summary>
    Performance = 2,

    /// <summary>Returns a SYSTEM_PROCESS_INFORMATION structure for each process.</summary>
    Processes = 5,

    /// <summary>Returns a SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION structure for each core.</summary>
    Processors = 8,

    /// <summary>Returns a SYSTEM_PAGEFILE_INFORMATION structure for each page file, or an empty buffer if there are none.</summary>
    PageFiles = 18,

    /// <summary>Returns a MEMORYSTATUSEX structure.</summary>
    Memory = 256,

    /// <summary>Returns a MIB_IF_TABLE2 structure.</summary>
    Interfaces,

    /// <summary>Returns an 8-byte count followed by an ENUM_SERVICE_STATUS_PROCESSW structure for each service.</summary>
    Services,
}

/// <summary>
/// Abstracts the Windows API calls made by the agent so that tests can replay recorded responses. None of the calls require elevated
/// privileges.
/// </summary>
internal interface IWindowsApi
{
    /// <summary>Gets the time since the system started.</summary>
    TimeSpan Uptime { get; }

    /// <summary>Gets the number of active cores, regardless of the affinity of the current process.</summary>
    int CoreCount { get; }

    /// <param name="buffer">
    /// The buffer to use, which is replaced if it is too small. The result is valid until the buffer is reused.
    /// </param>
    /// <returns>The query result, or an empty buffer if this Windows version does not support the query.</returns>
    /// <exception cref="IOException">The query failed.</exception>
    WindowsInfoBuffer Query(WindowsInfoClass infoClass, ref byte[] buffer);

    /// <summary>
    /// Returns the DISK_PERFORMANCE structure for a disk, or an empty buffer if the disk does not exist or does not support counters.
    /// </summary>
    /// <exception cref="IOException">The counters are currently unavailable.</exception>
    WindowsInfoBuffer QueryDiskPerformance(int diskNumber, ref byte[] buffer);

    /// <summary>Returns the local volumes and their mount points.</summary>
    IReadOnlyList<Volume> GetVolumes();

    /// <summary>Returns the command line of a process, or an empty string if access is denied.</summary>
    string GetCommandLine(int processId);

    /// <summary>Returns the owner of a process, or an empty string if access is denied.</summary>
    string GetProcessUser(int processId);

    /// <summary>Returns an HKEY_LOCAL_MACHINE registry value as a string, or an empty string if the value does not exist.</summary>
    string GetRegistryValue(string key, string valueName);
}

/// <summary>A query result that can contain 64-bit pointers into the same buffer.</summary>
/// <param name="address">The address of the first byte at the time of the query.</param>
internal readonly ref struct WindowsInfoBuffer(ReadOnlySpan<byte> bytes, long address)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public long Address => address;

    /// <summary>Reads a structure at the given offset. Throws if the structure extends past the end of the buffer.</summary>
    public T Read<T>(int offset)
        where T : unmanaged => MemoryMarshal.Read<T>(Bytes[offset..]);

    /// <summary>Reads the UTF-16 string at a pointer into the buffer.</summary>
    /// <param name="charCount">The length in characters, or null if the string is null-terminated.</param>
    public string ReadString(long pointer, int? charCount = null)
    {
        var offset = pointer - address;
        if (pointer == 0 || offset < 0 || offset >= Bytes.Length)
        {
            return "";
        }

        var text = MemoryMarshal.Cast<byte, char>(Bytes[(int)offset..]);
        var length = charCount ?? text.IndexOf('\0');
        return new string(length < 0 || length > text.Length ? text : text[..length]);
    }
}

/// <param name="Mountpoint">A drive root such as <c>C:\</c>, or a directory.</param>
/// <param name="Type">The file system type, such as <c>NTFS</c>.</param>
/// <param name="AvailableBytes">The bytes available to the current user, which can be limited by a quota.</param>
/// <param name="TotalFreeBytes">The total free bytes on the volume.</param>
internal sealed record Volume(string Label, string Mountpoint, string Type, long TotalBytes, long AvailableBytes, long TotalFreeBytes);

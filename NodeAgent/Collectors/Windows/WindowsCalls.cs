using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>The calls of Windows. It has no state, so all threads may use it, each with buffers of its own.</summary>
[SupportedOSPlatform("windows")]
internal sealed unsafe partial class WindowsCalls : IWindows
{
    private const int FirstBytes = 16 * 1024;
    private const int MaxBytes = 64 * 1024 * 1024;

    public TimeSpan Uptime => TimeSpan.FromMilliseconds(GetTickCount64());

    public int Cores => GetActiveProcessorCount(AllGroups);

    public WindowsInfoBuffer Ask(WindowsInfoClass question, ref byte[] buffer)
    {
        buffer = buffer.Length == 0 ? NewBuffer(FirstBytes) : buffer;
        return question switch
        {
            WindowsInfoClass.Memory => AskMemory(buffer),
            WindowsInfoClass.Interfaces => AskInterfaces(ref buffer),
            WindowsInfoClass.Services => AskServices(ref buffer),
            WindowsInfoClass.Processors => AskProcessors(ref buffer),
            _ => AskSystem(question, ref buffer),
        };
    }

    public WindowsInfoBuffer AskDisk(int number, ref byte[] buffer)
    {
        buffer = buffer.Length == 0 ? NewBuffer(FirstBytes) : buffer;

        // Without any right on it. It is closed again at once, as an open disk can't be ejected.
        using var disk = new SafeFileHandle(
            CreateFileW($@"\\.\PhysicalDrive{number}", 0, ShareReadWrite, 0, OpenExisting, 0, 0), ownsHandle: true);
        if (disk.IsInvalid)
        {
            return default;
        }

        fixed (byte* b = buffer)
        {
            if (DeviceIoControl(disk, DiskPerformance, 0, 0, b, buffer.Length, out var length, 0) != 0)
            {
                return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)b);
            }
        }

        return Marshal.GetLastPInvokeError() switch
        {
            NotSupported => default,
            CountersOff => throw new IOException("its counters are off: diskperf -Y turns them on"),
            var error => throw Failed(error),
        };
    }

    public IReadOnlyList<Volume> Volumes()
    {
        var volumes = new List<Volume>();
        var name = stackalloc char[MaxPath];
        var search = FindFirstVolumeW(name, MaxPath);
        if (search == InvalidHandle)
        {
            throw Failed(Marshal.GetLastPInvokeError());
        }

        try
        {
            do
            {
                if (PlaceOf(name) is { } place && VolumeAt(place) is { } volume)
                {
                    volumes.Add(volume);
                }
            }
            while (FindNextVolumeW(search, name, MaxPath) != 0);
        }
        finally
        {
            _ = FindVolumeClose(search);
        }

        return volumes;
    }

    public string CommandLine(int process)
    {
        using var handle = Open(process);
        var buffer = new byte[handle.IsInvalid ? 0 : MaxCommandLineBytes];
        fixed (byte* b = buffer)
        {
            // A UNICODE_STRING, and its text behind it.
            return !handle.IsInvalid && NtQueryInformationProcess(handle, ProcessCommandLine, b, buffer.Length, out _) == 0
                ? new WindowsInfoBuffer(buffer, (long)b).Text(((long*)b)[1], *(ushort*)b / sizeof(char))
                : "";
        }
    }

    public string User(int process)
    {
        using var handle = Open(process);
        if (handle.IsInvalid || OpenProcessToken(handle, TokenQuery, out var token) == 0)
        {
            return "";
        }

        try
        {
            using var identity = new WindowsIdentity(token);
            return identity.Name;
        }
        catch (Exception e) when (e is SystemException or IOException)
        {
            return ""; // the process has ended, or its user is no longer known
        }
        finally
        {
            _ = CloseHandle(token);
        }
    }

    public string RegistryValue(string key, string value)
    {
        try
        {
            using var opened = Microsoft.Win32.Registry.LocalMachine.OpenSubKey(key);
            return Convert.ToString(opened?.GetValue(value), CultureInfo.InvariantCulture) ?? "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Security.SecurityException)
        {
            return "";
        }
    }

    private static WindowsInfoBuffer AskSystem(WindowsInfoClass question, ref byte[] buffer)
    {
        while (true)
        {
            fixed (byte* b = buffer)
            {
                var status = NtQuerySystemInformation((int)question, b, buffer.Length, out var length);
                if (status == 0)
                {
                    return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)b);
                }

                if (status is InvalidClass or NotImplemented)
                {
                    return default;
                }

                // Processes may have been started since.
                buffer = status is LengthMismatch or BufferTooSmall
                    ? NewBuffer(Math.Max(2L * buffer.Length, length + (length / 4L)))
                    : throw Failed(RtlNtStatusToDosError(status));
            }
        }
    }

    /// <summary>
    /// Windows refuses a buffer that is not a whole number of records, even a larger one. Each call covers one group of up to 64 cores.
    /// </summary>
    private static WindowsInfoBuffer AskProcessors(ref byte[] buffer)
    {
        const int Question = (int)WindowsInfoClass.Processors;
        var groups = GetActiveProcessorGroupCount();
        var capacity = groups * 64 * ProcessorBytes;
        buffer = buffer.Length < capacity ? NewBuffer(capacity) : buffer;
        var all = 0;
        fixed (byte* b = buffer)
        {
            for (ushort group = 0; group < groups; group++)
            {
                var size = GetActiveProcessorCount(group) * ProcessorBytes;
                var status = groups == 1
                    ? NtQuerySystemInformation(Question, b, size, out var length)
                    : NtQuerySystemInformationEx(Question, &group, sizeof(ushort), b + all, size, out length);
                all += status == 0 ? length : throw Failed(RtlNtStatusToDosError(status));
            }

            return new WindowsInfoBuffer(buffer.AsSpan(0, all), (long)b);
        }
    }

    private static WindowsInfoBuffer AskMemory(byte[] buffer)
    {
        fixed (byte* b = buffer)
        {
            *(int*)b = MemoryStatusBytes;
            return GlobalMemoryStatusEx(b) != 0
                ? new WindowsInfoBuffer(buffer.AsSpan(0, MemoryStatusBytes), (long)b)
                : throw Failed(Marshal.GetLastPInvokeError());
        }
    }

    private static WindowsInfoBuffer AskInterfaces(ref byte[] buffer)
    {
        var error = GetIfTable2(out var table);
        if (error != 0)
        {
            throw Failed(error);
        }

        try
        {
            var length = CountBytes + (*(int*)table * InterfaceBytes);
            buffer = buffer.Length < length ? NewBuffer(2 * length) : buffer;
            new ReadOnlySpan<byte>(table, length).CopyTo(buffer);
            return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)table);
        }
        finally
        {
            FreeMibTable(table);
        }
    }

    private static WindowsInfoBuffer AskServices(ref byte[] buffer)
    {
        var manager = OpenSCManagerW(0, 0, EnumerateServices);
        if (manager == 0)
        {
            throw Failed(Marshal.GetLastPInvokeError());
        }

        try
        {
            while (!TryReadServices(manager, buffer))
            {
                buffer = NewBuffer(Math.Max(2L * buffer.Length, 2 * ServicePageBytes));
            }

            fixed (byte* b = buffer)
            {
                return new WindowsInfoBuffer(buffer, (long)b);
            }
        }
        finally
        {
            _ = CloseServiceHandle(manager);
        }
    }

    /// <summary>
    /// Reads the pages of the list into the second half of the buffer, where the names stay, and joins their rows in the first half.
    /// </summary>
    /// <returns>False if the buffer is too small.</returns>
    private static bool TryReadServices(nint manager, byte[] buffer)
    {
        var total = 0;
        var resume = 0;
        fixed (byte* b = buffer)
        {
            for (var page = buffer.Length / 2; page + ServicePageBytes <= buffer.Length; page += ServicePageBytes)
            {
                var isLast = EnumServicesStatusExW(
                    manager, 0, Programs, AllStates, b + page, ServicePageBytes, out _, out var count, ref resume, 0) != 0;
                if (!isLast && Marshal.GetLastPInvokeError() is var error && (error != MoreData || count == 0))
                {
                    throw Failed(error);
                }

                buffer.AsSpan(page, count * ServiceBytes).CopyTo(buffer.AsSpan(CountBytes + (total * ServiceBytes)));
                total += count;
                if (isLast)
                {
                    *(long*)b = total;
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Where a volume is mounted: the shortest place, as it may have several; null without one.</summary>
    private static string? PlaceOf(char* volume)
    {
        var places = new char[8 * MaxPath];
        fixed (char* p = places)
        {
            return GetVolumePathNamesForVolumeNameW(volume, p, places.Length, out var length) != 0
                ? new string(p, 0, length).Split('\0', StringSplitOptions.RemoveEmptyEntries).MinBy(place => place.Length)
                : null;
        }
    }

    /// <summary>Null: it is no local disk, or can't be read, as while it is locked.</summary>
    private static Volume? VolumeAt(string place)
    {
        var label = stackalloc char[MaxPath];
        var type = stackalloc char[MaxPath];
        fixed (char* p = place)
        {
            return GetDriveTypeW(p) == FixedDrive
                && GetVolumeInformationW(p, label, MaxPath, 0, 0, 0, type, MaxPath) != 0
                && GetDiskFreeSpaceExW(p, out var free, out var size, out var allFree) != 0
                    ? new Volume(new string(label), place, new string(type), size, free, allFree)
                    : null;
        }
    }

    private static IOException Failed(int error) => new(Marshal.GetPInvokeErrorMessage(error), new Win32Exception(error));

    /// <summary>A pinned buffer, as answers contain pointers into themselves.</summary>
    private static byte[] NewBuffer(long length) => length <= MaxBytes
        ? GC.AllocateUninitializedArray<byte>((int)length, pinned: true)
        : throw new IOException($"Windows asks for a buffer larger than the limit of {MaxBytes >> 20} MiB");

    private static SafeProcessHandle Open(int process) => new(OpenProcess(QueryLimitedInformation, 0, process), ownsHandle: true);
}

using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Implements <see cref="IWindowsApi"/> using native APIs. This class is stateless and thread-safe, provided that each caller uses its own
/// buffer.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed unsafe partial class WindowsApi : IWindowsApi
{
    private const int InitialBufferSize = 16 * 1024;
    private const int MaxBufferSize = 64 * 1024 * 1024;

    public TimeSpan Uptime => TimeSpan.FromMilliseconds(GetTickCount64());

    public int CoreCount => GetActiveProcessorCount(AllProcessorGroups);

    public WindowsInfoBuffer Query(WindowsInfoClass infoClass, ref byte[] buffer)
    {
        if (buffer.Length == 0)
        {
            buffer = AllocateBuffer(InitialBufferSize);
        }

        return infoClass switch
        {
            WindowsInfoClass.Memory => QueryMemory(buffer),
            WindowsInfoClass.Interfaces => QueryInterfaces(ref buffer),
            WindowsInfoClass.Services => QueryServices(ref buffer),
            WindowsInfoClass.Processors => QueryProcessors(ref buffer),
            _ => QuerySystemInformation(infoClass, ref buffer),
        };
    }

    public WindowsInfoBuffer QueryDiskPerformance(int diskNumber, ref byte[] buffer)
    {
        if (buffer.Length == 0)
        {
            buffer = AllocateBuffer(InitialBufferSize);
        }

        // No access rights are needed for this query. The handle is closed immediately because an open disk cannot be ejected.
        using var disk = new SafeFileHandle(
            CreateFileW($@"\\.\PhysicalDrive{diskNumber}", 0, ShareReadWrite, 0, OpenExisting, 0, 0), ownsHandle: true);
        if (disk.IsInvalid)
        {
            return default;
        }

        fixed (byte* b = buffer)
        {
            if (DeviceIoControl(disk, IoctlDiskPerformance, 0, 0, b, buffer.Length, out var length, 0) != 0)
            {
                return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)b);
            }
        }

        return Marshal.GetLastPInvokeError() switch
        {
            ErrorNotSupported => default,
            ErrorInvalidFunction => throw new IOException("disk performance counters are disabled; run diskperf -Y to enable them"),
            var error => throw CreateException(error),
        };
    }

    public IReadOnlyList<Volume> GetVolumes()
    {
        var volumes = new List<Volume>();
        var name = stackalloc char[MaxPath];
        var findHandle = FindFirstVolumeW(name, MaxPath);
        if (findHandle == InvalidHandle)
        {
            throw CreateException(Marshal.GetLastPInvokeError());
        }

        try
        {
            do
            {
                if (GetMountPoint(name) is { } mountPoint && GetVolume(mountPoint) is { } volume)
                {
                    volumes.Add(volume);
                }
            }
            while (FindNextVolumeW(findHandle, name, MaxPath) != 0);
        }
        finally
        {
            _ = FindVolumeClose(findHandle);
        }

        return volumes;
    }

    public string GetCommandLine(int processId)
    {
        using var handle = OpenProcessHandle(processId);
        var buffer = new byte[handle.IsInvalid ? 0 : MaxCommandLineBytes];
        fixed (byte* b = buffer)
        {
            // The buffer contains a UNICODE_STRING followed by its characters.
            return !handle.IsInvalid && NtQueryInformationProcess(handle, ProcessCommandLineInformation, b, buffer.Length, out _) == 0
                ? new WindowsInfoBuffer(buffer, (long)b).ReadString(((long*)b)[1], *(ushort*)b / sizeof(char))
                : "";
        }
    }

    public string GetProcessUser(int processId)
    {
        using var handle = OpenProcessHandle(processId);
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
            return ""; // The process exited or the account no longer exists.
        }
        finally
        {
            _ = CloseHandle(token);
        }
    }

    public string GetRegistryValue(string key, string valueName)
    {
        try
        {
            using var subKey = Microsoft.Win32.Registry.LocalMachine.OpenSubKey(key);
            return Convert.ToString(subKey?.GetValue(valueName), CultureInfo.InvariantCulture) ?? "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.Security.SecurityException)
        {
            return "";
        }
    }

    private static WindowsInfoBuffer QuerySystemInformation(WindowsInfoClass infoClass, ref byte[] buffer)
    {
        while (true)
        {
            fixed (byte* b = buffer)
            {
                var status = NtQuerySystemInformation((int)infoClass, b, buffer.Length, out var length);
                if (status == 0)
                {
                    return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)b);
                }

                if (status is StatusInvalidInfoClass or StatusNotImplemented)
                {
                    return default;
                }

                // Add headroom in case more processes start before the retry.
                buffer = status is StatusInfoLengthMismatch or StatusBufferTooSmall
                    ? AllocateBuffer(Math.Max(2L * buffer.Length, length + (length / 4L)))
                    : throw CreateException(RtlNtStatusToDosError(status));
            }
        }
    }

    /// <summary>
    /// Queries each processor group (up to 64 cores) separately. The buffer length must be an exact multiple of the record size, or Windows
    /// rejects the call.
    /// </summary>
    private static WindowsInfoBuffer QueryProcessors(ref byte[] buffer)
    {
        const int InfoClass = (int)WindowsInfoClass.Processors;
        var groups = GetActiveProcessorGroupCount();
        var capacity = groups * 64 * ProcessorEntrySize;
        if (buffer.Length < capacity)
        {
            buffer = AllocateBuffer(capacity);
        }

        var totalLength = 0;
        fixed (byte* b = buffer)
        {
            for (ushort group = 0; group < groups; group++)
            {
                var size = GetActiveProcessorCount(group) * ProcessorEntrySize;
                var status = groups == 1
                    ? NtQuerySystemInformation(InfoClass, b, size, out var length)
                    : NtQuerySystemInformationEx(InfoClass, &group, sizeof(ushort), b + totalLength, size, out length);
                totalLength += status == 0 ? length : throw CreateException(RtlNtStatusToDosError(status));
            }

            return new WindowsInfoBuffer(buffer.AsSpan(0, totalLength), (long)b);
        }
    }

    private static WindowsInfoBuffer QueryMemory(byte[] buffer)
    {
        fixed (byte* b = buffer)
        {
            *(int*)b = MemoryStatusSize;
            return GlobalMemoryStatusEx(b) != 0
                ? new WindowsInfoBuffer(buffer.AsSpan(0, MemoryStatusSize), (long)b)
                : throw CreateException(Marshal.GetLastPInvokeError());
        }
    }

    private static WindowsInfoBuffer QueryInterfaces(ref byte[] buffer)
    {
        var error = GetIfTable2(out var table);
        if (error != 0)
        {
            throw CreateException(error);
        }

        try
        {
            var length = TableHeaderSize + (*(int*)table * InterfaceRowSize);
            if (buffer.Length < length)
            {
                buffer = AllocateBuffer(2 * length);
            }

            new ReadOnlySpan<byte>(table, length).CopyTo(buffer);
            return new WindowsInfoBuffer(buffer.AsSpan(0, length), (long)table);
        }
        finally
        {
            FreeMibTable(table);
        }
    }

    private static WindowsInfoBuffer QueryServices(ref byte[] buffer)
    {
        var manager = OpenSCManagerW(0, 0, ScManagerEnumerateService);
        if (manager == 0)
        {
            throw CreateException(Marshal.GetLastPInvokeError());
        }

        try
        {
            while (!TryReadServices(manager, buffer))
            {
                buffer = AllocateBuffer(Math.Max(2L * buffer.Length, 2 * ServicePageBytes));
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
    /// Reads the service list in pages into the second half of the buffer and concatenates the rows in the first half. The name pointers
    /// continue to reference the second half.
    /// </summary>
    /// <returns>False if the buffer is too small.</returns>
    private static bool TryReadServices(nint manager, byte[] buffer)
    {
        var total = 0;
        var resumeHandle = 0;
        fixed (byte* b = buffer)
        {
            for (var pageOffset = buffer.Length / 2; pageOffset + ServicePageBytes <= buffer.Length; pageOffset += ServicePageBytes)
            {
                var isLast = EnumServicesStatusExW(
                    manager,
                    0,
                    ServiceWin32,
                    ServiceStateAll,
                    b + pageOffset,
                    ServicePageBytes,
                    out _,
                    out var count,
                    ref resumeHandle,
                    0) != 0;
                if (!isLast && Marshal.GetLastPInvokeError() is var error && (error != ErrorMoreData || count == 0))
                {
                    throw CreateException(error);
                }

                buffer.AsSpan(pageOffset, count * ServiceEntrySize).CopyTo(buffer.AsSpan(TableHeaderSize + (total * ServiceEntrySize)));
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

    /// <summary>Returns the shortest mount point of a volume, or null if the volume is not mounted.</summary>
    private static string? GetMountPoint(char* volume)
    {
        var pathNames = new char[8 * MaxPath];
        fixed (char* p = pathNames)
        {
            return GetVolumePathNamesForVolumeNameW(volume, p, pathNames.Length, out var length) != 0
                ? new string(p, 0, length).Split('\0', StringSplitOptions.RemoveEmptyEntries).MinBy(mountPoint => mountPoint.Length)
                : null;
        }
    }

    /// <summary>Returns null if the volume is not a fixed disk or cannot be read, for example because it is locked.</summary>
    private static Volume? GetVolume(string mountPoint)
    {
        var label = stackalloc char[MaxPath];
        var type = stackalloc char[MaxPath];
        fixed (char* p = mountPoint)
        {
            return GetDriveTypeW(p) == FixedDrive
                && GetVolumeInformationW(p, label, MaxPath, 0, 0, 0, type, MaxPath) != 0
                && GetDiskFreeSpaceExW(p, out var free, out var size, out var totalFree) != 0
                    ? new Volume(new string(label), mountPoint, new string(type), size, free, totalFree)
                    : null;
        }
    }

    private static IOException CreateException(int error) => new(Marshal.GetPInvokeErrorMessage(error), new Win32Exception(error));

    /// <summary>Allocates a pinned buffer, because query results contain pointers into the buffer.</summary>
    private static byte[] AllocateBuffer(long length) => length <= MaxBufferSize
        ? GC.AllocateUninitializedArray<byte>((int)length, pinned: true)
        : throw new IOException($"the required buffer size exceeds the limit of {MaxBufferSize >> 20} MiB");

    private static SafeProcessHandle OpenProcessHandle(int processId) =>
        new(OpenProcess(QueryLimitedInformation, 0, processId), ownsHandle: true);
}

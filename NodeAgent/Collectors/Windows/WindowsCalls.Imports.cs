using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

// Libraries are loaded from the system's folder only.
[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.System32)]

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <content>Functions and constants of Windows, by their own names.</content>
internal sealed unsafe partial class WindowsCalls
{
    // NTSTATUS.
    private const int InvalidClass = unchecked((int)0xC0000003);
    private const int NotImplemented = unchecked((int)0xC0000002);
    private const int LengthMismatch = unchecked((int)0xC0000004);
    private const int BufferTooSmall = unchecked((int)0xC0000023);
    private const int ProcessCommandLine = 60; // ProcessCommandLineInformation

    // Tables of devices and services begin with their count, and the rows where eight bytes align.
    private const int CountBytes = 8;
    private const int InterfaceBytes = 1352; // MIB_IF_ROW2
    private const int ProcessorBytes = 48; // SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION
    private const int ServiceBytes = 56; // ENUM_SERVICE_STATUS_PROCESSW
    private const int ServicePageBytes = 256 * 1024; // the largest buffer that EnumServicesStatusEx accepts
    private const int MaxCommandLineBytes = 16 + (64 * 1024); // a UNICODE_STRING and its text
    private const int MemoryStatusBytes = 64; // MEMORYSTATUSEX

    private const nint InvalidHandle = -1;
    private const int MaxPath = 261;
    private const int CountersOff = 1; // ERROR_INVALID_FUNCTION
    private const int NotSupported = 50; // ERROR_NOT_SUPPORTED
    private const int MoreData = 234; // ERROR_MORE_DATA
    private const ushort AllGroups = 0xffff; // ALL_PROCESSOR_GROUPS
    private const int FixedDrive = 3; // DRIVE_FIXED
    private const int ShareReadWrite = 3; // FILE_SHARE_READ | FILE_SHARE_WRITE
    private const int OpenExisting = 3; // OPEN_EXISTING
    private const int DiskPerformance = 0x70020; // IOCTL_DISK_PERFORMANCE
    private const int QueryLimitedInformation = 0x1000; // PROCESS_QUERY_LIMITED_INFORMATION
    private const int TokenQuery = 8; // TOKEN_QUERY
    private const int EnumerateServices = 4; // SC_MANAGER_ENUMERATE_SERVICE
    private const int Programs = 0x30; // SERVICE_WIN32
    private const int AllStates = 3; // SERVICE_STATE_ALL

    [LibraryImport("ntdll")]
    private static partial int NtQuerySystemInformation(int question, byte* answer, int length, out int needed);

    [LibraryImport("ntdll")]
    private static partial int NtQuerySystemInformationEx(
        int question, void* about, int aboutLength, byte* answer, int length, out int needed);

    [LibraryImport("ntdll")]
    private static partial int NtQueryInformationProcess(SafeProcessHandle process, int question, byte* answer, int length, out int needed);

    [LibraryImport("ntdll")]
    private static partial int RtlNtStatusToDosError(int status);

    [LibraryImport("kernel32")]
    private static partial long GetTickCount64();

    [LibraryImport("kernel32")]
    private static partial int GetActiveProcessorCount(ushort group);

    [LibraryImport("kernel32")]
    private static partial ushort GetActiveProcessorGroupCount();

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int GlobalMemoryStatusEx(byte* status);

    [LibraryImport("kernel32", StringMarshalling = StringMarshalling.Utf16, SetLastError = true)]
    private static partial nint CreateFileW(string path, int access, int share, nint security, int how, int flags, nint template);

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int DeviceIoControl(
        SafeFileHandle device, int code, nint input, int inputLength, byte* output, int outputLength, out int returned, nint overlapped);

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial nint FindFirstVolumeW(char* name, int length);

    [LibraryImport("kernel32")]
    private static partial int FindNextVolumeW(nint search, char* name, int length);

    [LibraryImport("kernel32")]
    private static partial int FindVolumeClose(nint search);

    [LibraryImport("kernel32")]
    private static partial int GetDriveTypeW(char* volume);

    [LibraryImport("kernel32")]
    private static partial int GetVolumePathNamesForVolumeNameW(char* volume, char* places, int length, out int needed);

    [LibraryImport("kernel32")]
    private static partial int GetVolumeInformationW(
        char* volume, char* label, int labelLength, nint serial, nint longest, nint flags, char* type, int typeLength);

    [LibraryImport("kernel32")]
    private static partial int GetDiskFreeSpaceExW(char* volume, out long free, out long size, out long allFree);

    [LibraryImport("kernel32")]
    private static partial nint OpenProcess(int access, int inherit, int process);

    [LibraryImport("kernel32")]
    private static partial int CloseHandle(nint handle);

    [LibraryImport("advapi32")]
    private static partial int OpenProcessToken(SafeProcessHandle process, int access, out nint token);

    [LibraryImport("advapi32", SetLastError = true)]
    private static partial nint OpenSCManagerW(nint machine, nint database, int access);

    [LibraryImport("advapi32", SetLastError = true)]
    private static partial int EnumServicesStatusExW(
        nint manager, int level, int type, int state, byte* into, int length, out int needed, out int count, ref int resume, nint group);

    [LibraryImport("advapi32")]
    private static partial int CloseServiceHandle(nint handle);

    [LibraryImport("iphlpapi")]
    private static partial int GetIfTable2(out byte* table);

    [LibraryImport("iphlpapi")]
    private static partial void FreeMibTable(byte* table);
}

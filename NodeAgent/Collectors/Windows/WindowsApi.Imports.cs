using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

// Restrict native library loading to the system directory.
[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.System32)]

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

internal sealed unsafe partial class WindowsApi
{
    // NTSTATUS codes.
    private const int StatusInvalidInfoClass = unchecked((int)0xC0000003);
    private const int StatusNotImplemented = unchecked((int)0xC0000002);
    private const int StatusInfoLengthMismatch = unchecked((int)0xC0000004);
    private const int StatusBufferTooSmall = unchecked((int)0xC0000023);
    private const int ProcessCommandLineInformation = 60; // PROCESSINFOCLASS value

    // Interface and service tables start with a count, padded so that the rows are 8-byte aligned.
    private const int TableHeaderSize = 8;
    private const int InterfaceRowSize = 1352; // sizeof(MIB_IF_ROW2)
    private const int ProcessorEntrySize = 48; // sizeof(SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION)
    private const int ServiceEntrySize = 56; // sizeof(ENUM_SERVICE_STATUS_PROCESSW)
    private const int ServicePageBytes = 256 * 1024; // EnumServicesStatusEx buffer limit
    private const int MaxCommandLineBytes = 16 + (64 * 1024); // UNICODE_STRING header plus text
    private const int MemoryStatusSize = 64; // sizeof(MEMORYSTATUSEX)

    private const nint InvalidHandle = -1;
    private const int MaxPath = 261;
    private const int ErrorInvalidFunction = 1;
    private const int ErrorNotSupported = 50;
    private const int ErrorMoreData = 234;
    private const ushort AllProcessorGroups = 0xffff;
    private const int FixedDrive = 3; // DRIVE_FIXED
    private const int ShareReadWrite = 3; // FILE_SHARE_READ | FILE_SHARE_WRITE
    private const int OpenExisting = 3;
    private const int IoctlDiskPerformance = 0x70020;
    private const int QueryLimitedInformation = 0x1000; // PROCESS_QUERY_LIMITED_INFORMATION
    private const int TokenQuery = 8;
    private const int ScManagerEnumerateService = 4;
    private const int ServiceWin32 = 0x30;
    private const int ServiceStateAll = 3;

    [LibraryImport("ntdll")]
    private static partial int NtQuerySystemInformation(int infoClass, byte* buffer, int length, out int requiredLength);

    [LibraryImport("ntdll")]
    private static partial int NtQuerySystemInformationEx(
        int infoClass, void* inputBuffer, int inputBufferLength, byte* buffer, int length, out int requiredLength);

    [LibraryImport("ntdll")]
    private static partial int NtQueryInformationProcess(
        SafeProcessHandle process, int infoClass, byte* buffer, int length, out int requiredLength);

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
    private static partial nint CreateFileW(
        string path, int access, int share, nint security, int creationDisposition, int flags, nint template);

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
    private static partial int GetVolumePathNamesForVolumeNameW(char* volume, char* pathNames, int length, out int requiredLength);

    [LibraryImport("kernel32")]
    private static partial int GetVolumeInformationW(
        char* volume, char* label, int labelLength, nint serial, nint maxComponentLength, nint flags, char* type, int typeLength);

    [LibraryImport("kernel32")]
    private static partial int GetDiskFreeSpaceExW(char* volume, out long free, out long size, out long totalFree);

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
        nint manager,
        int level,
        int type,
        int state,
        byte* buffer,
        int length,
        out int requiredLength,
        out int count,
        ref int resume,
        nint group);

    [LibraryImport("advapi32")]
    private static partial int CloseServiceHandle(nint handle);

    [LibraryImport("iphlpapi")]
    private static partial int GetIfTable2(out byte* table);

    [LibraryImport("iphlpapi")]
    private static partial void FreeMibTable(byte* table);
}

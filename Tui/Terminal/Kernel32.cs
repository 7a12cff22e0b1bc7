using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>The Windows console functions. See https://learn.microsoft.com/windows/console/console-functions.</summary>
internal static unsafe partial class Kernel32
{
    public const int StandardInput = -10;
    public const int StandardOutput = -11;

    public const uint EnableMouseInput = 0x10;
    public const uint EnableQuickEditMode = 0x40;
    public const uint EnableExtendedFlags = 0x80;

    public const uint EnableProcessedOutput = 0x1;
    public const uint EnableVirtualTerminalProcessing = 0x4;

    public const ushort LeadingCell = 0x100; // COMMON_LVB_LEADING_BYTE
    public const ushort TrailingCell = 0x200; // COMMON_LVB_TRAILING_BYTE

    private const uint ReadWriteAccess = 0xC000_0000;

    /// <summary>Opens the screen buffer that is currently displayed, which can differ from standard output.</summary>
    public static SafeFileHandle OpenActiveScreenBuffer() =>
        CreateFile("CONOUT$", ReadWriteAccess, FileShare.ReadWrite, security: 0, FileMode.Open, flags: 0, template: 0);

    [LibraryImport("kernel32")]
    public static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool SetConsoleMode(nint console, uint mode);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool SetConsoleActiveScreenBuffer(nint console);

    [LibraryImport("kernel32", EntryPoint = "WriteConsoleW", StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool WriteConsole(nint console, string text, int length, out int written, nint reserved);

    [LibraryImport("kernel32", EntryPoint = "WriteConsoleOutputW")]
    [return: MarshalAs(UnmanagedType.Bool)]
    public static partial bool WriteConsoleOutput(SafeFileHandle console, CharInfo* cells, Coord size, Coord origin, SmallRect* region);

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(
        string name, uint access, FileShare share, nint security, FileMode mode, uint flags, nint template);

    public readonly record struct CharInfo(ushort Character, ushort Attributes);

    public readonly record struct Coord(short X, short Y);

    /// <summary>A rectangle that includes its right and bottom edges.</summary>
    public readonly record struct SmallRect(short Left, short Top, short Right, short Bottom);
}

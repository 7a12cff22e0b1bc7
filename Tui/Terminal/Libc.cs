using System.Runtime.InteropServices;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>The libc imports needed for terminal I/O. The constants are the Linux values, which are identical on x64 and arm64.</summary>
internal static unsafe partial class Libc
{
    public const int StandardOutput = 1;

    public const int OpenReadWrite = 2;
    public const int OpenNoControllingTerminal = 0x100;
    public const int OpenNonBlocking = 0x800;
    public const int OpenCloseOnExec = 0x80000;

    public const int PollIn = 1;
    public const int PollOut = 4;
    public const int PollError = 8;
    public const int PollHangUp = 16;

    public const int SetAttributesNow = 0;
    public const uint GetWindowSize = 0x5413;
    public const uint SetWindowSize = 0x5414;

    public const int SignalTerminalStop = 20;
    public const int BlockSignals = 0;
    public const int UnblockSignals = 1;

    /// <summary>The number of 64-bit words in sigset_t.</summary>
    public const int SignalSetLength = 16;

    public const int ErrorInterrupted = 4;
    public const int ErrorTryAgain = 11;

    /// <summary>A buffer size in bytes that is larger than struct termios in any libc.</summary>
    public const int TermiosSize = 128;

    [LibraryImport("libc", EntryPoint = "tcgetattr", SetLastError = true)]
    public static partial int GetAttributes(int descriptor, byte* termios);

    [LibraryImport("libc", EntryPoint = "tcsetattr", SetLastError = true)]
    public static partial int SetAttributes(int descriptor, int when, byte* termios);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    public static partial int ControlDevice(int descriptor, nuint request, void* argument);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(int descriptor, byte* buffer, nint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    public static partial nint Write(int descriptor, byte* buffer, nint count);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    public static partial int Poll(PollDescriptor* descriptors, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "isatty", SetLastError = true)]
    public static partial int IsTerminal(int descriptor);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "pipe2", SetLastError = true)]
    public static partial int Pipe(int* descriptors, int flags);

    [LibraryImport("libc", EntryPoint = "dup2", SetLastError = true)]
    public static partial int Duplicate(int descriptor, int target);

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    public static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "raise")]
    public static partial int Raise(int signal);

    /// <summary>On Linux, this function changes the mask of the calling thread only.</summary>
    [LibraryImport("libc", EntryPoint = "sigprocmask")]
    public static partial int SetSignalMask(int how, ulong* signals, ulong* previous);

    [LibraryImport("libc", EntryPoint = "getpgid")]
    public static partial int GetProcessGroupId(int process);

    [LibraryImport("libc", EntryPoint = "getsid")]
    public static partial int GetSessionId(int process);

    [StructLayout(LayoutKind.Sequential)]
    public struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }
}

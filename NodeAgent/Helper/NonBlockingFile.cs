using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Creates file handles whose reads honor the offset, and fail instead of waiting for a pipe or a device.</summary>
internal static partial class NonBlockingFile
{
    /// <summary>O_NONBLOCK.</summary>
    public const int OpenFlag = 0x800;

    private const int SetStatusFlags = 4; // F_SETFL

    /// <summary>Takes ownership of a descriptor that was opened for reading with <see cref="OpenFlag"/>.</summary>
    public static SafeFileHandle CreateHandle(int descriptor)
    {
        // .NET 11 treats a descriptor with O_NONBLOCK as asynchronous: its reads ignore the offset and wait for data. The handle checks
        // the flag only once, so the flag is cleared for that check. F_SETFL cannot fail for these values on an open descriptor.
        var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        _ = fcntl(descriptor, SetStatusFlags, 0);
        _ = handle.IsAsync;
        _ = fcntl(descriptor, SetStatusFlags, OpenFlag);
        return handle;
    }

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, nint argument);
}

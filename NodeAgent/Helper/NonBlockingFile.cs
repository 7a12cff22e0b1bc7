using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Creates file handles whose reads honor the offset, and fail instead of waiting for a pipe or a device.</summary>
internal static partial class NonBlockingFile
{
    public const int OpenFlag = 0x800; // O_NONBLOCK

    private const int SetStatusFlags = 4; // F_SETFL

    /// <summary>Takes ownership of a descriptor that was opened for reading with <see cref="OpenFlag"/>.</summary>
    /// <exception cref="IOException">The handle cannot be configured.</exception>
    public static SafeFileHandle CreateHandle(int descriptor)
    {
        // .NET 11 treats a descriptor with O_NONBLOCK as asynchronous: its reads ignore the offset and wait for data. SafeFileHandle
        // caches IsAsync, so clear the flag until that value has been read.
        var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        _ = fcntl(descriptor, SetStatusFlags, 0);
        _ = handle.IsAsync;
        if (fcntl(descriptor, SetStatusFlags, OpenFlag) != 0 || handle.IsAsync)
        {
            handle.Dispose();
            throw new IOException("cannot configure the file handle for synchronous reads");
        }

        return handle;
    }

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, nint argument);
}

using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Creates handles for regular files only, because opening or reading a pipe or a device can wait forever.</summary>
internal static partial class NonBlockingFile
{
    public const int OpenFlag = 0x800; // O_NONBLOCK

    private const int SetStatusFlags = 4; // F_SETFL

    /// <summary>Takes ownership of a descriptor that was opened for reading with <see cref="OpenFlag"/>.</summary>
    /// <exception cref="NotSupportedException">The descriptor does not refer to a regular file.</exception>
    public static SafeFileHandle CreateHandle(int descriptor)
    {
        // .NET 11 treats a descriptor with O_NONBLOCK as asynchronous, so its reads would ignore the offset.
        _ = fcntl(descriptor, SetStatusFlags, 0);
        var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        if (handle.Type != FileHandleType.RegularFile)
        {
            handle.Dispose();
            throw new NotSupportedException("not a regular file");
        }

        return handle;
    }

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command, nint argument);
}

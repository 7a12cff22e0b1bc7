using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// The certificate authorities that a machine trusts. .NET reads all of them before it looks at its first certificate (a megabyte, 50 to
/// 100 ms), though links trust their cluster's own authority only.
/// </summary>
public static class SystemTrustStore
{
    /// <summary>
    /// Hides them from .NET in this process. It asks the C library where they are, so they have to be hidden there;
    /// <see cref="Environment"/> and the programs that are started from here still have the variables as they were.
    /// </summary>
    public static void Hide()
    {
        if (OperatingSystem.IsLinux())
        {
            var nowhere = "/dev/null\0"u8.ToArray();
            _ = SetVariable("SSL_CERT_DIR\0"u8.ToArray(), nowhere, 1);
            _ = SetVariable("SSL_CERT_FILE\0"u8.ToArray(), nowhere, 1);
        }
    }

    // Blittable: bytes and numbers.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(byte[] name, byte[] value, int overwrite);
#pragma warning restore SYSLIB1054
}

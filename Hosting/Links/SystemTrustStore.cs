using System.Runtime.InteropServices;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Controls loading of the system trust store. .NET reads the entire store (about 1 MB, taking 50 to 100 ms) before validating the first
/// certificate, although links trust only the cluster CA.
/// </summary>
public static class SystemTrustStore
{
    /// <summary>
    /// Prevents .NET from loading the system trust store in this process. The environment variables are overridden only in the native
    /// environment, which is where .NET reads them. <see cref="Environment"/> and child processes still see the original values.
    /// </summary>
    public static void Disable()
    {
        if (OperatingSystem.IsLinux())
        {
            var devNull = "/dev/null\0"u8.ToArray();
            _ = SetVariable("SSL_CERT_DIR\0"u8.ToArray(), devNull, 1);
            _ = SetVariable("SSL_CERT_FILE\0"u8.ToArray(), devNull, 1);
        }
    }

    // All parameters are blittable, so no marshalling code is needed.
#pragma warning disable SYSLIB1054
    [DllImport("libc", EntryPoint = "setenv")]
    private static extern int SetVariable(byte[] name, byte[] value, int overwrite);
#pragma warning restore SYSLIB1054
}

using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace ClusterMonitor.Hosting.Links;

/// <summary>
/// Lets the links of a seed share one OpenSSL context, which saves native memory and handshake time. .NET shares a context only if sessions
/// may be resumed, so this type disables resumption in OpenSSL itself. It reads a private field of <see cref="SslStream"/>.
/// </summary>
internal static class OpenSslContext
{
    private const string Library = "libssl.so.3";
    private const int SetModeCommand = 33; // SSL_CTRL_MODE
    private const int ReleaseBuffersMode = 0x10; // SSL_MODE_RELEASE_BUFFERS
    private const int SessionIdContextLength = 32; // SSL_MAX_SID_CTX_LENGTH

    private static readonly FieldInfo? HandleField =
        typeof(SslStream).GetField("_securityContext", BindingFlags.NonPublic | BindingFlags.Instance);

    /// <summary>Gets a value indicating whether the runtime is as expected. Otherwise, each link has its own context.</summary>
    public static bool CanShare { get; } = OperatingSystem.IsLinux()
        && HandleField is not null
        && HandleField.FieldType.IsAssignableFrom(Type.GetType("Microsoft.Win32.SafeHandles.SafeSslHandle, System.Net.Security"))
        && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3
        && NativeLibrary.TryLoad(Library, out _);

    /// <summary>Must be called after each handshake that allowed resumption, before the stream is used.</summary>
    /// <exception cref="AuthenticationException">The peer resumed a session instead of proving that it has its key.</exception>
    public static void CompleteHandshake(SslStream stream)
    {
        var ssl = (SafeHandle)HandleField!.GetValue(stream)!;

        // The context is accessible only through a connection, so its first connections have already issued tickets. A new session ID
        // context invalidates them, except for handshakes that are already in progress.
        var context = GetContext(ssl);
        if (GetTicketCount(context) != 0)
        {
            _ = SetTicketCount(context, 0);
            _ = SetSessionIdContext(context, RandomNumberGenerator.GetBytes(SessionIdContextLength), SessionIdContextLength);
        }

        if (IsSessionReused(ssl) != 0)
        {
            throw new AuthenticationException("TLS session resumption is not allowed");
        }

        _ = Control(ssl, SetModeCommand, ReleaseBuffersMode, 0);
    }

    [DllImport(Library, EntryPoint = "SSL_get_SSL_CTX")]
    private static extern nint GetContext(SafeHandle ssl);

    [DllImport(Library, EntryPoint = "SSL_session_reused")]
    private static extern int IsSessionReused(SafeHandle ssl);

    [DllImport(Library, EntryPoint = "SSL_ctrl")]
    private static extern nint Control(SafeHandle ssl, int command, nint value, nint pointer);

    [DllImport(Library, EntryPoint = "SSL_CTX_get_num_tickets")]
    private static extern nuint GetTicketCount(nint context);

    [DllImport(Library, EntryPoint = "SSL_CTX_set_num_tickets")]
    private static extern int SetTicketCount(nint context, nuint count);

    [DllImport(Library, EntryPoint = "SSL_CTX_set_session_id_context")]
    private static extern int SetSessionIdContext(nint context, byte[] id, uint length);
}

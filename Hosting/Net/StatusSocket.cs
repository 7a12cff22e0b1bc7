using System.Security.Cryptography;

namespace ClusterMonitor.Hosting.Net;

/// <summary>
/// Lets a command read the status of the process that runs with a directory. Only root and the directory's owner have access. Requires
/// Linux.
/// </summary>
/// <remarks>An abstract socket works on a full disk, has no limit on the length of the path, and leaves no file behind.</remarks>
public sealed class StatusSocket : IDisposable
{
    private const int SocketLevel = 1;
    private const int PeerCredentialsOption = 17;
    private const int Backlog = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;

    private StatusSocket(Socket listener) => _listener = listener;

    /// <param name="id">Distinguishes containers that share a network and use the same path.</param>
    /// <exception cref="SocketException">The socket cannot be created.</exception>
    public static StatusSocket Listen(string directory, string id, Func<byte[]> getStatus, TimeProvider time)
    {
        var listener = CreateSocket();
        try
        {
            listener.Bind(GetEndPoint(directory, id));
            listener.Listen(Backlog);
        }
        catch (SocketException)
        {
            listener.Dispose();
            throw;
        }

        _ = ServeAsync(listener, directory, getStatus, time);
        return new StatusSocket(listener);
    }

    /// <summary>Returns the status, or null if no trusted process is listening or it has closed the connection.</summary>
    public static async Task<byte[]?> ReadAsync(string directory, string id, CancellationToken cancellationToken)
    {
        using var socket = CreateSocket();
        try
        {
            await socket.ConnectAsync(GetEndPoint(directory, id), cancellationToken).ConfigureAwait(false);
            if (!IsPeerTrusted(socket, directory))
            {
                return null;
            }

            using var stream = new NetworkStream(socket);
            using var status = new MemoryStream();
            await stream.CopyToAsync(status, cancellationToken).ConfigureAwait(false);
            return status.Length > 0 ? status.ToArray() : null;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return null;
        }
    }

    public void Dispose() => _listener.Dispose();

    private static Socket CreateSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static UnixDomainSocketEndPoint GetEndPoint(string directory, string id)
    {
        var resolvedPath = PathWalker.Walk(directory).Last().Path;
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{id}:{resolvedPath}"));
        return new UnixDomainSocketEndPoint($"\0clustermonitor-status-{Convert.ToHexStringLower(hash)}");
    }

    /// <summary>An abstract socket has no permissions, so any user could connect to it or take its name. See unix(7).</summary>
    private static bool IsPeerTrusted(Socket socket, string directory)
    {
        // struct ucred contains the process, user and group IDs.
        Span<byte> credentials = stackalloc byte[3 * sizeof(int)];
        socket.GetRawSocketOption(SocketLevel, PeerCredentialsOption, credentials);
        var user = BitConverter.ToUInt32(credentials[sizeof(int)..]);
        return user == 0 || user == FileOwnership.EffectiveUser() || user == FileOwnership.GetStatus(directory, followLink: true)?.User;
    }

    private static async Task ServeAsync(Socket listener, string directory, Func<byte[]> getStatus, TimeProvider time)
    {
        while (true)
        {
            try
            {
                var client = await listener.AcceptAsync().ConfigureAwait(false);

                // The agent completes socket operations on its polling thread, which must not be blocked.
                _ = Task.Run(() => RespondAsync(client, directory, getStatus));
            }
            catch (Exception e) when (e is ObjectDisposedException
                or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted })
            {
                return;
            }
            catch (SocketException)
            {
                // The process is out of descriptors or memory. The waiting command reports a timeout.
                await Task.Delay(RetryDelay, time).ConfigureAwait(false);
            }
        }
    }

    private static async Task RespondAsync(Socket client, string directory, Func<byte[]> getStatus)
    {
        using var stream = new NetworkStream(client, ownsSocket: true);
        try
        {
            if (IsPeerTrusted(client, directory))
            {
                await stream.WriteAsync(getStatus()).ConfigureAwait(false);
            }
        }
        catch (IOException)
        {
            // The command has stopped waiting.
        }
    }
}

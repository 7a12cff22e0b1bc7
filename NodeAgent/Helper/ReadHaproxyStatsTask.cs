using Hocon;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Reads the statistics of an HAProxy process from its stats socket. The default socket has admin rights, so the helper sends only a fixed
/// command instead of giving the agent access to it.
/// </summary>
internal static class ReadHaproxyStatsTask
{
    public const string Name = "haproxy";
    public const string ContainerArgument = "container";
    public const string StatsHeader = "# pxname,";
    public const int MaxResponseLength = 4 * 1024 * 1024;

    private const int MaxConfigLength = 4 * 1024 * 1024;
    private const int SocketLevel = 1;
    private const int PeerCredentialsOption = 17;

    /// <summary>Writes the response lines, or nothing if the process has no stats socket.</summary>
    public static async Task RunAsync(HelperRequest request)
    {
        var pid = ListSocketsTask.ParsePid(request.Arguments.FirstOrDefault() ?? "");
        var isContainer = request.Arguments is [_, ContainerArgument];
        var response = await ReadAsync(request.Root, pid, isContainer, request.CancellationToken).ConfigureAwait(false);
        foreach (var line in response?.Split('\n') ?? [])
        {
            await request.WriteLineAsync(line).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the response of the first accessible stats socket in the process's config, or null if none exists.</summary>
    /// <exception cref="UnauthorizedAccessException">The current user cannot access the config or any of the sockets.</exception>
    public static async Task<string?> ReadAsync(string root, int pid, bool isContainer, CancellationToken cancellationToken)
    {
        var processDirectory = $"{root}/proc/{pid}";
        if (!IsHaproxy(processDirectory))
        {
            throw new IOException($"process {pid} is not HAProxy");
        }

        var fileSystemRoot = isContainer ? $"{processDirectory}/root" : root;
        if (isContainer && !Directory.Exists(fileSystemRoot))
        {
            throw new UnauthorizedAccessException("cannot access the container's file system");
        }

        // The config path may be a FIFO, which can block indefinitely.
        var paths = await Task.Run(() => FindSockets(processDirectory, fileSystemRoot), cancellationToken).WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        string? deniedPath = null;
        foreach (var path in paths)
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            try
            {
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken).ConfigureAwait(false);
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
            {
                deniedPath ??= path;
                continue;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable)
            {
                // ENOENT: a socket that was added to the config does not exist until HAProxy is reloaded.
                continue;
            }

            VerifyPeer(socket, root, path);
            using var stream = new NetworkStream(socket);
            return await QueryAsync(stream, cancellationToken).ConfigureAwait(false);
        }

        return deniedPath is null ? null : throw new UnauthorizedAccessException($"permission denied for {deniedPath}");
    }

    /// <summary>Returns the output of <c>show info</c> followed by that of <c>show stat</c>.</summary>
    /// <exception cref="InvalidDataException">The response does not contain statistics or is too large.</exception>
    public static async Task<string> QueryAsync(Stream connection, CancellationToken cancellationToken)
    {
        await connection.WriteAsync("show info;show stat\n"u8.ToArray(), cancellationToken).ConfigureAwait(false);
        using var response = new MemoryStream();
        var buffer = new byte[4096];
        while (await connection.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var length)
        {
            response.Write(buffer, 0, response.Length < MaxResponseLength
                ? length
                : throw new InvalidDataException($"the response is larger than {MaxResponseLength >> 20} MiB"));
        }

        var text = Encoding.UTF8.GetString(response.GetBuffer(), 0, (int)response.Length);
        return text.Contains(StatsHeader, StringComparison.Ordinal)
            ? text
            : throw new InvalidDataException("the response does not contain HAProxy statistics");
    }

    private static bool IsHaproxy(string processDirectory) =>
        ListeningSockets.ReadRows($"{processDirectory}/comm").FirstOrDefault() is ["haproxy"];

    // Any user can start a process named haproxy whose config points to another service's socket. A missing peer process is allowed,
    // because the process that creates the socket exits when HAProxy daemonizes.
    private static void VerifyPeer(Socket socket, string root, string path)
    {
        Span<byte> credentials = stackalloc byte[3 * sizeof(int)];
        socket.GetRawSocketOption(SocketLevel, PeerCredentialsOption, credentials);
        var peerDirectory = $"{root}/proc/{BitConverter.ToInt32(credentials)}";
        if (Directory.Exists(peerDirectory) && !IsHaproxy(peerDirectory))
        {
            throw new IOException($"{path} does not belong to HAProxy");
        }
    }

    /// <param name="fileSystemRoot">The path at which the root directory of the process is visible.</param>
    private static List<string> FindSockets(string processDirectory, string fileSystemRoot)
    {
        var arguments = File.ReadAllText($"{processDirectory}/cmdline").Split('\0');
        var configPaths = arguments.Zip(arguments.Skip(1)).Where(pair => pair.First == "-f").Select(pair => Resolve(pair.Second));
        return
        [
            .. configPaths
                .SelectMany(path => Directory.Exists(path) ? Directory.GetFiles(path, "*.cfg") : [path])
                .SelectMany(path => (TextFile.Read(path, MaxConfigLength) ?? "").Split('\n'))
                .Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
                .Where(words => words is ["stats", "socket", _, ..])
                .Select(words => words[2].Trim('"', '\'').Replace("unix@", "", StringComparison.Ordinal))
                .Where(path => path.StartsWith('/'))
                .Select(Resolve),
        ];

        // /var/run is usually an absolute symlink, which would resolve outside the container's root directory.
        string Resolve(string path) => path.StartsWith("/var/run/", StringComparison.Ordinal) ? fileSystemRoot + path["/var".Length..]
            : path.StartsWith('/') ? fileSystemRoot + path
            : $"{processDirectory}/cwd/{path}";
    }
}

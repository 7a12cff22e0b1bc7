using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Calls the Docker Engine API, which Podman also implements, over a Unix socket.</summary>
internal static class EngineClient
{
    /// <summary>Stopping a container can take 10 seconds, and some containers are slow to start.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    private const int MaxResponseBytes = 1024 * 1024;

    public static HttpClient Create(string socketPath, TimeSpan timeout, int maxResponseBytes) => new(
        new SocketsHttpHandler
        {
            UseProxy = false,

            // Disables the pool's cleanup timer, which would wake the process while it follows an idle log.
            PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan,
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancellationToken).ConfigureAwait(false);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        },
        disposeHandler: true)
    { Timeout = timeout, MaxResponseContentBufferSize = maxResponseBytes };

    public static string GetContainerUrl(ContainerInfo container) =>
        $"http://engine/{container.ApiPrefix}containers/{Uri.EscapeDataString(container.Id)}";

    public static string GetPodmanContainerUrl(ContainerInfo container) =>
        $"{ContainerEngineScanner.PodmanContainersUrl}/{Uri.EscapeDataString(container.Id)}";

    /// <param name="action">The action to perform: restart, start or stop.</param>
    /// <exception cref="IOException">The request failed. The message contains the error returned by the engine.</exception>
    public static async Task RunActionAsync(ContainerInfo container, string action, CancellationToken cancellationToken)
    {
        using var client = Create(container.Socket, RequestTimeout, MaxResponseBytes);
        using var response = await SendAsync(
            () => client.PostAsync($"{GetContainerUrl(container)}/{action}", content: null, cancellationToken)).ConfigureAwait(false);
        // 304 Not Modified means that the container is already in the requested state.
        if (!response.IsSuccessStatusCode && response.StatusCode != System.Net.HttpStatusCode.NotModified)
        {
            throw new IOException(ParseErrorMessage(await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false)));
        }
    }

    public static Task ReadLogAsync(
        ContainerInfo container, int tailLines, bool follow, Func<string, Task> writeLine, CancellationToken cancellationToken)
    {
        return ReadLogStreamAsync(container, $"tail={tailLines}", follow, timestamps: false, ReadLinesAsync, cancellationToken);

        async Task ReadLinesAsync(Stream stream)
        {
            using var reader = new StreamReader(stream, Encoding.UTF8);
            await foreach (var line in OutputLineReader.ReadAsync(reader, cancellationToken).ConfigureAwait(false))
            {
                await writeLine(line).ConfigureAwait(false);
            }
        }
    }

    /// <param name="query">Additional query parameters of the log request.</param>
    /// <param name="read">Reads the merged standard output and standard error.</param>
    /// <param name="timeout">Overrides the timeout for the response headers. There is no timeout in follow mode.</param>
    public static async Task ReadLogStreamAsync(
        ContainerInfo container,
        string query,
        bool follow,
        bool timestamps,
        Func<Stream, Task> read,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null)
    {
        // Unlike the Docker API, Podman's native API also frames TTY output, which preserves the boundaries of partial lines.
        var usesNativeApi = container is { Engine: "podman", IsLegacyPodman: false };
        var url = usesNativeApi ? GetPodmanContainerUrl(container) : GetContainerUrl(container);
        var isMultiplexed = usesNativeApi || !await HasTtyAsync().ConfigureAwait(false);

        // Podman 4 and Docker 25.0 do not send the response headers until the container logs a line.
        using var logClient = Create(container.Socket, follow ? Timeout.InfiniteTimeSpan : timeout ?? RequestTimeout, MaxResponseBytes);
        var logPath = $"logs?stdout=1&stderr=1&{query}&follow={(follow ? 1 : 0)}{(timestamps ? "&timestamps=1" : "")}";
        using var response = await GetAsync(logClient, logPath, HttpCompletionOption.ResponseHeadersRead).ConfigureAwait(false);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await using var logStream = isMultiplexed ? new MultiplexedLogStream(body, timestamps) : body;
        await read(logStream).ConfigureAwait(false);

        async Task<bool> HasTtyAsync()
        {
            using var client = Create(container.Socket, RequestTimeout, MaxResponseBytes);
            using var inspection = await GetAsync(client, "json", HttpCompletionOption.ResponseContentRead).ConfigureAwait(false);
            using var document = JsonDocument.Parse(await inspection.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false));
            return document.RootElement.GetProperty("Config").GetProperty("Tty").GetBoolean();
        }

        async Task<HttpResponseMessage> GetAsync(HttpClient client, string path, HttpCompletionOption completion)
        {
            var result = await SendAsync(() => client.GetAsync($"{url}/{path}", completion, cancellationToken)).ConfigureAwait(false);
            return result.IsSuccessStatusCode
                ? result
                : throw new IOException(ParseErrorMessage(await result.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false)));
        }
    }

    private static async Task<HttpResponseMessage> SendAsync(Func<Task<HttpResponseMessage>> send)
    {
        try
        {
            return await send().ConfigureAwait(false);
        }
        catch (HttpRequestException e)
        {
            throw new IOException($"container engine request failed: {e.Message}", e);
        }
    }

    private static string ParseErrorMessage(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.GetProperty("message").GetString() ?? json;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return json;
        }
    }
}

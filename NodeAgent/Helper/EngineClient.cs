using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Speaks HTTP with an engine of containers over its Unix socket: the API of Docker, which Podman has too.</summary>
internal static class EngineClient
{
    /// <summary>A container gets 10 s to stop, and some take their time to start.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private const int LongestAnswer = 1024 * 1024;

    public static HttpClient Of(string socketPath, TimeSpan patience, int longestAnswer) => new(
        new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancel) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), cancel).ConfigureAwait(false);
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
    { Timeout = patience, MaxResponseContentBufferSize = longestAnswer };

    public static string UrlOf(ContainerInfo container) =>
        $"http://engine/{container.ApiPrefix}containers/{Uri.EscapeDataString(container.Id)}";

    /// <param name="verb">restart, start or stop.</param>
    /// <exception cref="IOException">The engine refuses; the message is its own.</exception>
    public static async Task DoAsync(ContainerInfo container, string verb, CancellationToken stop)
    {
        using var client = Of(container.Socket, Patience, LongestAnswer);
        using var answer = await CallAsync(
            () => client.PostAsync($"{UrlOf(container)}/{verb}", content: null, stop)).ConfigureAwait(false);
        if (!answer.IsSuccessStatusCode && answer.StatusCode != System.Net.HttpStatusCode.NotModified) // it was so already
        {
            throw new IOException(MessageOf(await answer.Content.ReadAsStringAsync(stop).ConfigureAwait(false)));
        }
    }

    public static async Task ReadLogAsync(
        ContainerInfo container, int lines, bool follow, Func<string, Task> print, CancellationToken stop)
    {
        using var client = Of(container.Socket, Patience, LongestAnswer);
        var address = $"{UrlOf(container)}/logs?stdout=1&stderr=1&tail={lines}&follow={(follow ? 1 : 0)}";
        using var answer = await CallAsync(
            () => client.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, stop)).ConfigureAwait(false);
        if (!answer.IsSuccessStatusCode)
        {
            throw new IOException(MessageOf(await answer.Content.ReadAsStringAsync(stop).ConfigureAwait(false)));
        }

        var facts = await client.GetStringAsync($"{UrlOf(container)}/json", stop).ConfigureAwait(false);
        using var document = JsonDocument.Parse(facts);
        var hasTerminal = document.RootElement.GetProperty("Config").GetProperty("Tty").GetBoolean();
        await using var body = await answer.Content.ReadAsStreamAsync(stop).ConfigureAwait(false);
        await using var plain = hasTerminal ? body : new FramedLog(body);
        using var text = new StreamReader(plain, Encoding.UTF8);
        await foreach (var line in PrintedLines.ReadAsync(text, stop).ConfigureAwait(false))
        {
            await print(line).ConfigureAwait(false);
        }
    }

    private static async Task<HttpResponseMessage> CallAsync(Func<Task<HttpResponseMessage>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (HttpRequestException e)
        {
            throw new IOException($"the engine does not answer: {e.Message}", e);
        }
    }

    private static string MessageOf(string json)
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

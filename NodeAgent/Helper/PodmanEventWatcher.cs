using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>
/// Follows the events of Podman engines, so that the agent queries them only after a change. Podman's API service logs every request and
/// about ten lines each time it starts. An open stream also keeps the service from exiting between requests.
/// </summary>
internal static class PodmanEventWatcher
{
    /// <summary>Precedes the socket path when the stream has been opened and when a container has changed.</summary>
    public const char ChangedPrefix = '+';

    /// <summary>Precedes the socket path when the stream has ended.</summary>
    public const char EndedPrefix = '-';

    // An event includes all labels of its container.
    private const int MaxEventLength = 256 * 1024;

    private const int MaxHealthEntries = 10_000;

    private static readonly string Url = "http://engine/v4.0.0/libpod/events?stream=true&filters=" + Uri.EscapeDataString(
        """{"type":["container"],"event":["create","start","died","stop","pause","unpause","rename","remove","health_status"]}""");

    /// <summary>Returns when all streams have ended.</summary>
    /// <param name="sockets">The sockets to follow. Paths that are not engine sockets are ignored.</param>
    public static async Task RunAsync(
        string root, IEnumerable<string> sockets, Func<string, Task> writeLine, CancellationToken cancellationToken)
    {
        using var writeLock = new SemaphoreSlim(1);
        var engineSockets = ContainerEngineScanner.FindSockets(root).Intersect(sockets);
        await Task.WhenAll(engineSockets.Select(socket => FollowAsync(socket, WriteAsync, cancellationToken))).ConfigureAwait(false);

        async Task WriteAsync(string line)
        {
            await writeLock.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await writeLine(line).ConfigureAwait(false);
            }
            finally
            {
                writeLock.Release();
            }
        }
    }

    private static async Task FollowAsync(string socket, Func<string, Task> writeLine, CancellationToken cancellationToken)
    {
        try
        {
            using var client = EngineClient.Create(socket, Timeout.InfiniteTimeSpan, MaxEventLength);
            using var reader = new StreamReader(await client.GetStreamAsync(Url, cancellationToken).ConfigureAwait(false));
            await writeLine(ChangedPrefix + socket).ConfigureAwait(false);
            var healthById = new Dictionary<string, string>(StringComparer.Ordinal);
            await foreach (var line in OutputLineReader.ReadAsync(reader, MaxEventLength, cancellationToken).ConfigureAwait(false))
            {
                if (IsChange(line, healthById))
                {
                    await writeLine(ChangedPrefix + socket).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException)
        {
            // The agent falls back to regular polls, which report an engine that fails.
        }

        await writeLine(EndedPrefix + socket).ConfigureAwait(false);
    }

    /// <summary>Podman emits an event for every health check, even if the result is the same.</summary>
    private static bool IsChange(string line, Dictionary<string, string> healthById)
    {
        using var document = JsonDocument.Parse(line);
        var message = document.RootElement;
        var actor = message.ValueKind == JsonValueKind.Object && message.TryGetProperty("Actor", out var value) ? value : default;
        var id = ContainerEngineScanner.GetString(actor, "ID");
        var health = ContainerEngineScanner.GetString(message, "HealthStatus");
        if (ContainerEngineScanner.GetString(message, "Action") != "health_status" || health.Length == 0
            || healthById.Count >= MaxHealthEntries)
        {
            healthById.Remove(id);
            return true;
        }

        var hasChanged = healthById.GetValueOrDefault(id) != health;
        healthById[id] = health;
        return hasChanged;
    }
}

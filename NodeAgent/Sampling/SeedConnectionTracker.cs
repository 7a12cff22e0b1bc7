using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Sampling;

/// <param name="Name">The name of the seed, or null if it has not responded yet.</param>
/// <param name="Since">The time at which <paramref name="Connected"/> last changed, in UTC.</param>
/// <param name="Error">The latest reason for the missing connection, if any.</param>
internal sealed record SeedConnectionStatus(string Address, string? Name, bool Connected, DateTime Since, string? Error);

/// <summary>Records the state of the connection to each seed for <c>agent status</c>. This type is thread-safe.</summary>
internal sealed class SeedConnectionTracker
{
    /// <summary>The address that is shown for the seed that hosts the agent, whose key is empty.</summary>
    private const string LocalAddress = "local";

    private readonly ConcurrentDictionary<string, SeedConnectionStatus> _connections = new(StringComparer.Ordinal);

    public IReadOnlyList<SeedConnectionStatus> GetAll() => [.. _connections.Values.OrderBy(c => c.Address, StringComparer.Ordinal)];

    public void SetConnected(string key, HostPort? address, string name, DateTimeOffset now) =>
        _connections[key] = new SeedConnectionStatus(address?.ToString() ?? LocalAddress, name, Connected: true, now.UtcDateTime, null);

    /// <param name="error">The reason, or null to keep the previous one.</param>
    public void SetDisconnected(string key, string? error, DateTimeOffset now) => _connections.AddOrUpdate(
        key,
        new SeedConnectionStatus(key.Length > 0 ? key : LocalAddress, Name: null, Connected: false, now.UtcDateTime, error),
        (_, previous) => previous with
        {
            Connected = false,
            Since = previous.Connected ? now.UtcDateTime : previous.Since,
            Error = error ?? previous.Error,
        });

    /// <summary>Records an error that keeps the agent from connecting to any seed.</summary>
    public void SetDisconnected(IEnumerable<HostPort> seeds, string error, DateTimeOffset now)
    {
        foreach (var seed in seeds)
        {
            SetDisconnected(seed.ToString(), error, now);
        }
    }

    /// <summary>Removes all other remote seeds.</summary>
    public void Retain(IEnumerable<string> keys)
    {
        foreach (var key in _connections.Keys.Except(keys.Append("")))
        {
            _connections.TryRemove(key, out _);
        }
    }
}

using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Records when the containers of each Podman engine last changed. See <see cref="PodmanEventWatcher"/>.</summary>
/// <param name="watchEngines">Follows the given sockets and passes each line to the callback.</param>
internal sealed class EngineChangeMonitor(
    TimeProvider time, Func<IReadOnlyList<string>, Action<string>, CancellationToken, Task> watchEngines) : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private volatile ConcurrentDictionary<string, long> _changedAtBySocket = new();
    private IReadOnlyList<string> _sockets = [];
    private CancellationTokenSource? _watchCts;
    private long _startedTimestamp;

    /// <summary>Returns the Unix time in seconds of the last change, or null if the events of the engine are not being received.</summary>
    public long? GetLastChange(string socket) => _changedAtBySocket.TryGetValue(socket, out var seconds) ? seconds : null;

    /// <summary>Sets the engines to follow, and reopens streams that have ended.</summary>
    public void Watch(IReadOnlyList<string> sockets)
    {
        lock (_lock)
        {
            var isRetryDue = _changedAtBySocket.Count < sockets.Count && time.GetElapsedTime(_startedTimestamp) >= RetryInterval;
            if (sockets.SequenceEqual(_sockets) && !isRetryDue)
            {
                return;
            }

            _watchCts?.Cancel();
            _watchCts?.Dispose();
            _watchCts = null;
            _sockets = sockets;
            _changedAtBySocket = new();
            _startedTimestamp = time.GetTimestamp();
            if (sockets.Count > 0)
            {
                _watchCts = new CancellationTokenSource();
                _ = WatchAsync(sockets, _changedAtBySocket, _watchCts.Token);
            }
        }
    }

    /// <summary>Closes the streams. The next call to <see cref="Watch"/> reopens them.</summary>
    public void Dispose() => Watch([]);

    private async Task WatchAsync(
        IReadOnlyList<string> sockets, ConcurrentDictionary<string, long> changedAtBySocket, CancellationToken cancellationToken)
    {
        try
        {
            await watchEngines(sockets, OnLine, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            // The engines are polled at the regular interval instead, and the polls report their errors.
        }
        finally
        {
            changedAtBySocket.Clear();
        }

        void OnLine(string line)
        {
            if (line.StartsWith(PodmanEventWatcher.ChangedPrefix))
            {
                changedAtBySocket[line[1..]] = time.GetUtcNow().ToUnixTimeSeconds();
            }
            else
            {
                changedAtBySocket.TryRemove(line[1..], out _);
            }
        }
    }
}

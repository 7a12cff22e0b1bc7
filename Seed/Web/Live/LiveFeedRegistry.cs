using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Web.Live;

/// <summary>
/// Shares one <see cref="LiveFeed"/> among all clients with the same scope. Viewers have their own feeds, because they do not see job
/// output. The feed of a scope is discarded when its last client disconnects.
/// </summary>
internal sealed class LiveFeedRegistry(IActorRef router, TimeProvider time)
{
    private const string CallerName = "live feed";

    private readonly Lock _lock = new();
    private readonly LiveFeed _viewerFeed = new(router, time, caller: null);
    private readonly LiveFeed _operatorFeed = new(router, time, new Caller(CallerName, Role.Operator, "local"));
    private readonly Dictionary<string, (LiveFeed Feed, int ClientCount)> _scopedFeeds = new(StringComparer.Ordinal);

    /// <summary>Returns the feed for a caller. Dispose the lease when the client disconnects.</summary>
    public Lease Acquire(Caller caller)
    {
        var role = ViewerRedactor.AppliesTo(caller) ? Role.Viewer : Role.Operator;
        if (caller.Scope is not { } scope)
        {
            return new Lease(role == Role.Viewer ? _viewerFeed : _operatorFeed, release: null);
        }

        var key = $"{role.Name} {scope.Nodes.Length}\n{string.Join('\n', scope.Nodes.Concat(scope.Checks))}";
        lock (_lock)
        {
            var (feed, clientCount) = _scopedFeeds.GetValueOrDefault(key);
            feed ??= new LiveFeed(router, time, new Caller(CallerName, role, "local") { Scope = scope });
            _scopedFeeds[key] = (feed, clientCount + 1);
            return new Lease(feed, () => Release(key));
        }
    }

    private void Release(string key)
    {
        lock (_lock)
        {
            if (_scopedFeeds.Remove(key, out var entry) && entry.ClientCount > 1)
            {
                _scopedFeeds.Add(key, (entry.Feed, entry.ClientCount - 1));
            }
        }
    }

    internal sealed class Lease(LiveFeed feed, Action? release) : IDisposable
    {
        public LiveFeed Feed => feed;

        public void Dispose() => release?.Invoke();
    }
}

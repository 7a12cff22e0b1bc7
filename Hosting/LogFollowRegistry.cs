using System.Security.Cryptography;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting;

/// <summary>Tracks follow-mode searches by cursor, repeats the last response for a retried poll, and expires idle searches.</summary>
public sealed class LogFollowRegistry(TimeProvider time, TimeSpan idleTimeout)
{
    private readonly List<Subscription> _searches = [];

    /// <summary>Gets the number of searches that have not expired.</summary>
    public int Count
    {
        get
        {
            lock (_searches)
            {
                return _searches.Count;
            }
        }
    }

    /// <summary>Registers a search and returns its first cursor.</summary>
    /// <param name="owner">The caller who started the search. Must match <see cref="LogPoll.Owner"/> in every poll.</param>
    /// <param name="read">Returns the new results, and whether more can follow. Calls never overlap.</param>
    /// <param name="onExpired">Called when the search has not been polled within the idle timeout.</param>
    public string Add(string owner, Func<LogPoll, Task<(LogResults Results, bool HasMore)>> read, Action? onExpired = null)
    {
        var search = new Subscription(owner, read);
        lock (_searches)
        {
            _searches.Add(search);
            search.Timer = time.CreateTimer(_ => Expire(), null, idleTimeout, Timeout.InfiniteTimeSpan);
            return search.Cursor;
        }

        void Expire()
        {
            lock (_searches)
            {
                _searches.Remove(search);
                search.Timer?.Dispose();
            }

            onExpired?.Invoke();
        }
    }

    /// <summary>Returns the results that follow a cursor, or null if the cursor is unknown, expired or owned by another caller.</summary>
    public async Task<LogResults?> PollAsync(LogPoll poll)
    {
        Task<LogResults>? response;
        lock (_searches)
        {
            var search = _searches.Find(s => s.Owner == poll.Owner && (s.Cursor == poll.Cursor || s.PreviousCursor == poll.Cursor));
            search?.Timer?.Change(idleTimeout, Timeout.InfiniteTimeSpan);
            response = search?.PollAsync(poll);
        }

        return response is null ? null : await response.ConfigureAwait(false);
    }

    private sealed class Subscription(string owner, Func<LogPoll, Task<(LogResults Results, bool HasMore)>> read)
    {
        private Task<LogResults>? _lastResponse;

        public string Owner => owner;
        public string Cursor { get; private set; } = CreateCursor();
        public string? PreviousCursor { get; private set; }
        public ITimer? Timer { get; set; }

        public Task<LogResults> PollAsync(LogPoll poll) => poll.Cursor == Cursor ? _lastResponse = AdvanceAsync(poll) : _lastResponse!;

        private static string CreateCursor() => RandomNumberGenerator.GetHexString(32, lowercase: true);

        private async Task<LogResults> AdvanceAsync(LogPoll poll)
        {
            PreviousCursor = Cursor;
            Cursor = CreateCursor();
            var (results, hasMore) = await read(poll).ConfigureAwait(false);
            results.Cursor = hasMore ? Cursor : "";
            return results;
        }
    }
}

using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Queries;

/// <summary>Limits the number of PromQL queries, rankings and backtests that run at the same time. Instances are thread-safe.</summary>
internal sealed class QueryLimiter
{
    public const int MaxRunning = PromQLLimits.MaxConcurrentQueries;
    public const int MaxWaiting = 200;

    private readonly SemaphoreSlim _slots = new(MaxRunning);
    private int _count;

    /// <summary>Waits for a free slot and runs the query.</summary>
    /// <exception cref="QueryRefusedException">Too many queries are waiting.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken cancellationToken)
    {
        try
        {
            if (Interlocked.Increment(ref _count) > MaxRunning + MaxWaiting)
            {
                throw new QueryRefusedException(new QueryRefused
                {
                    Reason = QueryRefusal.Unavailable,
                    Text = $"too many queries are waiting (max {MaxWaiting}); try again later",
                });
            }

            await _slots.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                return await query(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                _slots.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _count);
        }
    }
}

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Limits the number of concurrent connections to a server. A connection that makes no progress for one second no longer counts toward the
/// limit, so that a stalled session does not delay other recipients.
/// </summary>
internal sealed class SmtpConnectionLimiter(int maxConnections, TimeProvider clock)
{
    private static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _semaphore = new(maxConnections);

    public async Task<Lease> AcquireAsync(CancellationToken cancellationToken)
    {
        await _semaphore.WaitAsync(cancellationToken).ConfigureAwait(false);
        return new Lease(_semaphore, clock);
    }

    internal sealed class Lease : IDisposable
    {
        private readonly ITimer _timer;
        private SemaphoreSlim? _semaphore;

        public Lease(SemaphoreSlim semaphore, TimeProvider clock)
        {
            _semaphore = semaphore;
            _timer = clock.CreateTimer(_ => Release(), null, LeaseDuration, Timeout.InfiniteTimeSpan);
        }

        /// <summary>Extends the lease after the connection has made progress. Has no effect if the lease has expired.</summary>
        public void Renew() => _timer.Change(LeaseDuration, Timeout.InfiniteTimeSpan);

        public void Dispose()
        {
            _timer.Dispose();
            Release();
        }

        private void Release() => Interlocked.Exchange(ref _semaphore, null)?.Release();
    }
}

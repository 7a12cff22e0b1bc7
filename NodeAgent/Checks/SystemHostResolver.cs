namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Resolves host names with the system resolver, including the hosts file and search domains. getaddrinfo(3) can block for many seconds, so
/// lookups run on dedicated threads to keep the thread pool free for sampling.
/// </summary>
internal sealed class SystemHostResolver(Func<string, IPAddress[]> resolve)
{
    private const int MaxThreads = 8;
    private const int ThreadStackSizeBytes = 256 * 1024;
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly object _lock = new();
    private readonly Queue<LookupRequest> _queue = new();
    private int _threadCount;
    private int _idleThreadCount;

    public static SystemHostResolver CreateDefault() => new(Dns.GetHostAddresses);

    /// <summary>Returns the addresses of a host. An IP address literal is returned without a lookup.</summary>
    public async ValueTask<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        var request = new LookupRequest(
            host, new TaskCompletionSource<IPAddress[]>(TaskCreationOptions.RunContinuationsAsynchronously), cancellationToken);
        lock (_lock)
        {
            _queue.Enqueue(request);
            if (_idleThreadCount >= _queue.Count)
            {
                Monitor.Pulse(_lock);
            }
            else if (_threadCount < MaxThreads)
            {
                _threadCount++;
                new Thread(ProcessQueue, ThreadStackSizeBytes) { IsBackground = true, Name = "DNS resolver" }.Start();
            }
        }

        return await request.Completion.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private void ProcessQueue()
    {
        while (WaitForRequest() is { } request)
        {
            if (request.Token.IsCancellationRequested)
            {
                continue;
            }

            try
            {
                request.Completion.TrySetResult(resolve(request.Host));
            }
            catch (Exception e)
            {
                request.Completion.TrySetException(e);

                // Observe the exception in case the caller has already canceled.
                _ = request.Completion.Task.Exception;
            }
        }
    }

    private LookupRequest? WaitForRequest()
    {
        lock (_lock)
        {
            while (_queue.Count == 0)
            {
                _idleThreadCount++;
                var wasSignaled = Monitor.Wait(_lock, IdleTimeout);
                _idleThreadCount--;
                if (!wasSignaled && _queue.Count == 0)
                {
                    _threadCount--;
                    return null;
                }
            }

            return _queue.Dequeue();
        }
    }

    private sealed record LookupRequest(string Host, TaskCompletionSource<IPAddress[]> Completion, CancellationToken Token);
}

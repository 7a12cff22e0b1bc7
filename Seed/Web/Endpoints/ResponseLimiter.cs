using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Limits the concurrency of requests with large responses, which stay in memory until the client has read them.</summary>
internal sealed class ResponseLimiter(Func<int> getMaxRequests, TimeProvider time)
{
    private static readonly TimeSpan SendTimeout = TimeSpan.FromMinutes(1);

    private readonly SemaphoreSlim _slots = new(0);
    private int _slotCount;

    /// <summary>Waits for a free slot and runs the handler. The connection is closed if the client does not read the response.</summary>
    public async Task RunAsync(HttpContext context, RequestDelegate handler)
    {
        lock (_slots)
        {
            var maxRequests = getMaxRequests();
            for (; _slotCount < maxRequests; _slotCount++)
            {
                _slots.Release();
            }

            while (_slotCount > maxRequests && _slots.Wait(0))
            {
                _slotCount--;
            }
        }

        if (!await _slots.WaitAsync(PromQLResults.RequestTimeout, context.RequestAborted).ConfigureAwait(false))
        {
            throw new BadHttpRequestException("too many queries are running; try again later", StatusCodes.Status503ServiceUnavailable);
        }

        try
        {
            using var timeout = time.CreateTimer(
                _ => context.Abort(), null, PromQLResults.RequestTimeout + SendTimeout, Timeout.InfiniteTimeSpan);
            await handler(context).ConfigureAwait(false);
        }
        finally
        {
            _slots.Release();
        }
    }
}

using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Tests.Web;

public sealed class ResponseLimiterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Request_waits_until_an_earlier_response_has_ended(int initialLimit)
    {
        var limit = initialLimit;
        var limiter = new ResponseLimiter(() => limit, TimeProvider.System);
        await limiter.RunAsync(new DefaultHttpContext(), _ => Task.CompletedTask);
        limit = 1;
        var response = new TaskCompletionSource();
        var hasRun = false;
        var first = limiter.RunAsync(new DefaultHttpContext(), _ => response.Task);
        var second = limiter.RunAsync(new DefaultHttpContext(), _ =>
        {
            hasRun = true;
            return Task.CompletedTask;
        });
        Assert.False(hasRun);

        response.SetException(new IOException());

        await Assert.ThrowsAsync<IOException>(() => first);
        await second;
        Assert.True(hasRun);
    }
}

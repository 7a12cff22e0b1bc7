using Microsoft.Extensions.Hosting;

namespace ClusterMonitor.Seed.Web;

/// <summary>Leaves signal handling to the application. The default console lifetime would stop the host on the first Ctrl+C.</summary>
internal sealed class NoopHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

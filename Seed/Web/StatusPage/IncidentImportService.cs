using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Imports <c>incidents.json</c> at startup. A failure is reported as a warning and retried, and does not stop monitoring.
/// </summary>
internal sealed class IncidentImportService(
    LegacyIncidentsFile file, IncidentStore store, SeedProblemRegistry problems, TimeProvider time, ILogger<IncidentImportService> logger)
    : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    // Make the first attempt before the web server starts so that new incident numbers cannot collide with imported ones.
    public override Task StartAsync(CancellationToken cancellationToken) =>
        TryImport() ? Task.CompletedTask : base.StartAsync(cancellationToken);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        do
        {
            await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
        }
        while (!TryImport());
    }

    private bool TryImport()
    {
        try
        {
            if (file.ImportInto(store) is { } message)
            {
                logger.LogInformation("{Text}", message);
            }

            problems.SetAndLog(SeedProblemKind.Persistence, "incidents", "");
            return true;
        }
        catch (UserError e)
        {
            problems.SetAndLog("incidents", new SeedProblem(SeedProblemKind.Persistence, "failed to import incidents", e.Message));
            return false;
        }
    }
}

using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>
/// Imports <c>incidents.json</c> at startup. A failure is reported as a warning and retried, and does not stop monitoring.
/// </summary>
internal sealed class IncidentImportService(
    LegacyIncidentsFile file, IncidentStore store, SeedProblemRegistry problems, TimeProvider time, ILogger<IncidentImportService> logger)
    : PollingService("incident import", RetryDelay, problems, time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private bool _isImported;

    // Make the first attempt before the web server starts so that new incident numbers cannot collide with imported ones.
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Loop.RunOnce(Import);
        return _isImported ? Task.CompletedTask : base.StartAsync(cancellationToken);
    }

    protected override Task PollAsync(CancellationToken stoppingToken)
    {
        Import();
        return Task.CompletedTask;
    }

    private void Import()
    {
        if (_isImported)
        {
            return;
        }

        try
        {
            if (file.ImportInto(store) is { } message)
            {
                logger.LogInformation("{Text}", message);
            }

            Problems.SetAndLog(SeedProblemKind.Persistence, "incidents", "");
            _isImported = true;
        }
        catch (UserError e)
        {
            Problems.SetAndLog("incidents", new SeedProblem(SeedProblemKind.Persistence, "failed to import incidents", e.Message));
        }
    }
}

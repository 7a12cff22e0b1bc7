namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>
/// Base class for alerts actor tests that use a journal in a temporary directory. To simulate a restart, create another test kit on the
/// same directory.
/// </summary>
public abstract class AlertsActorTestBase : IDisposable
{
    private readonly List<AlertsTestKit> _kits = [];

    private protected static TimeSpan Timeout => TimeSpan.FromSeconds(90);

    private protected string Folder { get; } = Directory.CreateTempSubdirectory("alerts-").FullName;

    public void Dispose()
    {
        foreach (var l in _kits)
        {
            l.Dispose();
        }

        TemporaryFolder.Delete(Folder);
        GC.SuppressFinalize(this);
    }

    private protected static void WaitUntil(Func<bool> condition) =>
        Assert.True(SpinWait.SpinUntil(condition, Timeout), "Timed out waiting for the condition.");

    private protected AlertsTestKit Track(AlertsTestKit kit)
    {
        _kits.Add(kit);
        return kit;
    }
}

using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class RecordedNamesTests : DataFolderTestBase
{
    [Fact]
    public async Task A_node_keeps_its_assigned_name_until_the_settings_can_be_read()
    {
        var time = new ClockMonitor(TimeProvider.System);
        var enrollment = new EnrollmentStore(Folder, time);
        await enrollment.UpdateAsync(registry => (registry with { NodeNames = new Dictionary<string, string> { ["n-1"] = "shop" } }, 0));
        var store = ConfigStore.Create(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile), Folder, time);
        var problems = new SeedProblemRegistry(time, NullLogger.Instance);
        await using var services = new ServiceCollection()
            .AddSingleton(store)
            .AddSingleton(problems)
            .AddSingleton<NodeLabelsKind>()
            .AddSingleton(new NodeNameMirrorService(store, enrollment, problems, time))
            .BuildServiceProvider();
        var getLabels = services.WatchAssignedLabels();

        Assert.Equal("shop", getLabels().Names.Find("n-1"));

        store.Refresh();
        Assert.Null(getLabels().Names.Find("n-1"));
    }
}

using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

[LinuxOnly]
public sealed class HelperClientTests
{
    public static TheoryData<string> TaskNames => [.. HelperCatalog.CollectorTasks.Select(task => task.Name)];

    [Theory]
    [MemberData(nameof(TaskNames))]
    public async Task A_disabled_task_is_refused_although_the_helper_allows_it(string task)
    {
        using var folder = new TemporaryFolder();
        using var helper = new FakeHelperHost(folder.Path, task);
        var client = new HelperClient(folder.Path, TimeProvider.System) { DisabledTasks = [task] };

        var error = await Assert.ThrowsAsync<HelperException>(() => client.RequestAsync(task));

        Assert.True(error.IsRejection);
        Assert.Equal(0, helper.ResponseCount);
    }
}

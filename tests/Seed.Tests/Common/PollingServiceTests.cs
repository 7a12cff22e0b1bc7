using Microsoft.Extensions.Hosting;
using static ClusterMonitor.Seed.Tests.Fleet.Nodes.NodeRegistryHarness;

namespace ClusterMonitor.Seed.Tests.Common;

public sealed class PollingServiceTests
{
    [Fact]
    public void No_other_class_derives_from_BackgroundService() => Assert.Equal(
        [typeof(PollingService)], typeof(PollingService).Assembly.GetTypes().Where(type => type.BaseType == typeof(BackgroundService)));

    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(OperationCanceledException))]
    [InlineData(typeof(OutOfMemoryException))]
    public async Task An_exception_is_logged_once_and_is_a_problem_until_a_poll_succeeds(Type exceptionType)
    {
        List<string> log = [];
        var problems = new SeedProblemRegistry(TimeProvider.System, new TestLogger<SeedProblemRegistry>(log.Add));
        using var service = new FailingService(problems) { ExceptionType = exceptionType };

        await service.StartAsync(CancellationToken.None);
        await WaitUntilAsync(() => service.PollCount >= 3);
        var problem = Assert.Single(problems.GetAll());
        Assert.Equal(SeedProblemKind.General, problem.Kind);
        Assert.Equal($"test failed: internal error ({exceptionType.Name}); see the log", problem.Text);

        service.ExceptionType = null;
        await WaitUntilAsync(() => problems.GetAll().Count == 0);
        await service.StopAsync(CancellationToken.None);
        await service.ExecuteTask!;
        Assert.Contains(exceptionType.Name, Assert.Single(log), StringComparison.Ordinal);
    }

    private sealed class FailingService(SeedProblemRegistry problems)
        : PollingService("test", TimeSpan.FromMilliseconds(5), problems, TimeProvider.System)
    {
        public Type? ExceptionType { get; set; }

        public int PollCount { get; private set; }

        protected override Task PollAsync(CancellationToken stoppingToken)
        {
            PollCount++;
            return ExceptionType is { } type ? Task.FromException((Exception)Activator.CreateInstance(type)!) : Task.CompletedTask;
        }
    }
}

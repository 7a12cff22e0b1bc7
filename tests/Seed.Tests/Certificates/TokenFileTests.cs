using ClusterMonitor.Seed.Host.Cli;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class TokenFileTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("token-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task An_unreadable_token_file_makes_the_service_exit_for_a_restart()
    {
        // Opening a directory as a file is denied even for root.
        var token = Directory.CreateDirectory(Path.Combine(_root, "token")).FullName;
        var config = Path.Combine(_root, "agent.conf");
        await File.WriteAllTextAsync(
            config, """monitor.agent { seeds = ["127.0.0.1:1"], helper = off, jobs-socket = "", metrics-socket = "", metrics = [] }""");
        using var error = new StringWriter { NewLine = "\n" };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var context = TestCli.CreateContext(error: TextWriter.Synchronized(error)) with
        {
            Time = new FastTimeProvider(),
            StopToken = timeout.Token,
            Environment = new Dictionary<string, string>
            {
                ["NOTIFY_SOCKET"] = Path.Combine(_root, "notify"),
                ["MONITOR_AGENT_ROOT"] = _root,
                ["MONITOR_AGENT_TOKEN"] = $"file:{token}",
            },
        };

        var code = await SeedCommands.Build(context)
            .RunAsync(["agent", "run", "--name", "web-1", "--data", Path.Combine(_root, "data"), "--config", config]);

        Assert.Matches("permission denied; restarting the service", error.ToString());
        Assert.Equal(ExitCodes.Failure, code);
    }

    private sealed class FastTimeProvider : TimeProvider
    {
        public override long TimestampFrequency => base.TimestampFrequency / 100;
    }
}

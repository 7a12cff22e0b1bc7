using System.Text.Json;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Cli;

public sealed class AgentCommandTests : IDisposable
{
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly ConcurrentStringWriter _error = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    public void Dispose()
    {
        _out.Dispose();
        _error.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Sample_prints_a_table_of_metrics_and_processes()
    {
        Assert.Equal(ExitCodes.Success, await RunAsync("agent", "sample"));
        var lines = _out.ToString().Split('\n');
        Assert.Contains(
            lines,
            l => l.Contains("system.cpu.utilization", StringComparison.Ordinal) && l.Contains("state=idle", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.TrimStart().StartsWith("process ", StringComparison.Ordinal));
        Assert.All(lines, l => Assert.Equal(l.TrimEnd(), l));
    }

    [Fact]
    [LinuxOnly]
    public async Task Sample_with_json_prints_one_object_per_line_with_scaled_values()
    {
        Assert.Equal(ExitCodes.Success, await RunAsync("agent", "sample", "--count", "2", "--json"));
        var lines = _out.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, lines.Length);
        using var json = JsonDocument.Parse(lines[1]);
        var metrics = json.RootElement.GetProperty("metrics").EnumerateArray().ToList();
        var cpuUtilization = metrics
            .Where(m => m.GetProperty("name").GetString() == "system.cpu.utilization"
                && !m.GetProperty("attributes").TryGetProperty("cpu", out _))
            .ToList();
        Assert.Equal(8, cpuUtilization.Count);
        Assert.Equal(1.0, cpuUtilization.Sum(s => s.GetProperty("value").GetDouble()), 2);
        Assert.NotEmpty(json.RootElement.GetProperty("processes").EnumerateArray());
    }

    [Theory]
    [InlineData("--seeed", "x")]
    [InlineData("--seed", "host:99999")]
    [InlineData("--seed", "h", "--name", "a/b")]
    [InlineData("--seed", "h", "--label", "novalue")]
    [InlineData("agent", "sample", "--count", "0")]
    public async Task Invalid_arguments_print_one_error_line_and_exit_with_code_2(params string[] args)
    {
        Assert.Equal(ExitCodes.Usage, await RunAsync(args));
        Assert.Single(_error.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Missing_seed_error_suggests_the_seed_option()
    {
        Assert.Equal(ExitCodes.Usage, await RunAsync("--data", _directory.FullName));
        Assert.Contains("--seed HOST:PORT", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_certificate_is_reported_and_exits_with_code_1()
    {
        // A directory at the certificate path is unreadable as a file for every user, including root.
        Directory.CreateDirectory(Path.Combine(_directory.FullName, "agents", "local.pfx"));
        Assert.Equal(ExitCodes.Failure, await RunAsync("--seed", "127.0.0.1:1", "--data", _directory.FullName));
        Assert.Contains("local.pfx", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Sampling_resumes_at_the_second_after_the_last_saved_sample()
    {
        var clock = new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(1_000_001_700));
        var previousOutbox = new Outbox(new OutboxLimits());
        previousOutbox.Add(Samples.CreateSchema(), Samples.CreateSample(1_000_000));
        using var state = CreateState(clock, new SavedOutbox(7, previousOutbox.CreateSnapshot()));

        var sampler = new Sampler(state, clock);
        Assert.Equal(TimeSpan.Zero, sampler.TimeUntilNextSample);
        sampler.Tick();
        Assert.Equal((1_000_001_000, 0L), (state.LatestSample!.Sample.TimeMs, state.MissedSampleCount));
    }

    [Fact]
    public void First_sample_includes_CPU_utilization()
    {
        using var state = CreateState(TimeProvider.System, null);
        var before = File.ReadLines("/proc/stat").First();
        Assert.True(SpinWait.SpinUntil(() => File.ReadLines("/proc/stat").First() != before, TimeSpan.FromSeconds(10)));

        var first = state.Source.Collect();
        var utilizationIndex = first.Schema.Descriptors.ToList().FindIndex(d => d.Name == "system.cpu.utilization");
        Assert.InRange(first.Values[utilizationIndex], 0, 10_000);
    }

    private AgentState CreateState(TimeProvider clock, SavedOutbox? savedOutbox)
    {
        var settings = SettingsLoader.Load(
            DiscoveryOptOut.CreateEnvironment(new() { ["MONITOR_DATA"] = _directory.FullName, ["MONITOR_AGENT_SEEDS"] = "s" }),
            Hocon.HoconObject.Empty);
        var options = AgentOptions.FromSettings(settings, "n1");
        using var identity = AgentIdentity.Open(options.Data, "n1", new Random(1));
        return AgentCommand.CreateState(options, identity, clock, _ => { }, savedOutbox);
    }

    private Task<int> RunAsync(params string[] args)
    {
        var context = new ProgramContext(
            "NodeAgent", _out, _error, TimeProvider.System, new Random(1), DiscoveryOptOut.CreateEnvironment(), TerminalStatus.None);
        return AgentCommand.Build(context).RunAsync(args);
    }
}

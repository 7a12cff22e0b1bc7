using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Tests;

public sealed class AgentCommandTests : IDisposable
{
    private readonly StringWriter _out = new();
    private readonly StringWriter _error = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose()
    {
        _out.Dispose();
        _error.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Sample_prints_a_table_that_names_what_is_measured()
    {
        Assert.Equal(ExitCodes.Done, await Run("sample"));
        var lines = _out.ToString().Split('\n');
        Assert.Contains(
            lines,
            l => l.Contains("system.cpu.utilization", StringComparison.Ordinal) && l.Contains("state=idle", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.TrimStart().StartsWith("process ", StringComparison.Ordinal));
        Assert.All(lines, l => Assert.Equal(l.TrimEnd(), l));
    }

    [Fact]
    public async Task Sample_gives_json_one_object_a_line_with_real_numbers()
    {
        Assert.Equal(ExitCodes.Done, await Run("sample", "--count", "2", "--json"));
        var lines = _out.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(2, lines.Length);
        using var json = JsonDocument.Parse(lines[1]);
        var metrics = json.RootElement.GetProperty("metrics").EnumerateArray().ToList();
        var shares = metrics
            .Where(m => m.GetProperty("name").GetString() == "system.cpu.utilization"
                && !m.GetProperty("attributes").TryGetProperty("cpu", out _))
            .ToList();
        Assert.Equal(8, shares.Count);
        Assert.Equal(1.0, shares.Sum(s => s.GetProperty("value").GetDouble()), 2);
        Assert.NotEmpty(json.RootElement.GetProperty("processes").EnumerateArray());
    }

    [Theory]
    [InlineData("--seeed", "x")]
    [InlineData("--seed", "host:99999")]
    [InlineData("--seed", "h", "--port", "many")]
    [InlineData("--seed", "h", "--name", "a/b")]
    [InlineData("--seed", "h", "--label", "novalue")]
    [InlineData("sample", "--count", "0")]
    public async Task A_wrong_command_line_is_one_line_and_exit_code_2(params string[] args)
    {
        Assert.Equal(ExitCodes.Usage, await Run(args));
        Assert.Single(_error.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task Without_a_seed_it_says_how_to_give_one()
    {
        Assert.Equal(ExitCodes.Usage, await Run("--data", _folder.FullName));
        Assert.Contains("--seed HOST:PORT", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_that_may_not_be_read_is_one_line_and_exit_code_1()
    {
        // A folder in its place is as unreadable as a file of somebody else, whoever runs this.
        Directory.CreateDirectory(Path.Combine(_folder.FullName, "agents", "local.pfx"));
        Assert.Equal(ExitCodes.Failed, await Run("--seed", "127.0.0.1:1", "--data", _folder.FullName));
        Assert.Contains("local.pfx", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_agent_goes_on_with_the_second_after_those_that_the_process_before_it_has_left()
    {
        var clock = new TestClock(DateTimeOffset.FromUnixTimeMilliseconds(1_000_001_700));
        var left = new Outbox(new OutboxLimits());
        left.Add(Samples.Schema(), Samples.At(1_000_000));
        using var state = NewState(clock, new SavedOutbox(7, left.Save()));

        var sampler = new Sampler(state, clock);
        Assert.Equal(TimeSpan.Zero, sampler.UntilNext);
        sampler.Wake();
        Assert.Equal((1_000_001_000, 0L), (state.Latest!.Sample.TimeMs, state.MissedTicks));
    }

    [Fact]
    public void The_first_sample_has_shares_of_time_too()
    {
        using var state = NewState(TimeProvider.System, null);
        var before = File.ReadLines("/proc/stat").First();
        Assert.True(SpinWait.SpinUntil(() => File.ReadLines("/proc/stat").First() != before, TimeSpan.FromSeconds(10)));

        var first = state.Source.Collect();
        var share = first.Schema.Descriptors.ToList().FindIndex(d => d.Name == "system.cpu.utilization");
        Assert.InRange(first.Values[share], 0, 10_000);
    }

    private AgentState NewState(TimeProvider clock, SavedOutbox? kept)
    {
        var settings = SettingsLoader.Load(
            new Dictionary<string, string> { ["MONITOR_DATA"] = _folder.FullName, ["MONITOR_AGENT_SEEDS"] = "s" }, Hocon.HoconObject.Empty);
        var options = AgentOptions.From(settings, "n1");
        using var identity = AgentIdentity.Open(options.Data, "n1", new Random(1));
        return AgentCommand.NewState(options, identity, clock, _ => { }, kept);
    }

    private Task<int> Run(params string[] args)
    {
        var context = new ProgramContext(
            "NodeAgent", _out, _error, TimeProvider.System, new Random(1), new Dictionary<string, string>(), Terminals.None);
        return AgentCommand.Build(context).RunAsync(args);
    }
}

using ClusterMonitor.Seed.Certificates.Installation;

namespace ClusterMonitor.Seed.Tests.Certificates.Installation;

[LinuxOnly]
public sealed class AgentArchiveProviderTests : IDisposable
{
    private const string SuccessfulBuild = """mkdir -p "$2" && echo "$1" >>"$2/builds" && touch "$2/agent-$1.tar.gz" """;

    private readonly TemporaryFolder _clone = new();
    private readonly ManualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly ConcurrentQueue<string> _logs = new();
    private readonly AgentArchiveProvider _provider;

    public AgentArchiveProviderTests()
    {
        var programDirectory = Directory.CreateDirectory(_clone.File("Seed/bin/Release/net11.0/")).FullName;
        File.WriteAllText(Path.Combine(programDirectory, "Seed.dll"), "");
        _provider = new AgentArchiveProvider(programDirectory, _time, new TestLogger<AgentArchiveProvider>(_logs.Enqueue));
    }

    public void Dispose()
    {
        _provider.Dispose();
        _clone.Dispose();
    }

    [Fact]
    public void A_seed_without_an_agent_or_sources_names_the_alternative() =>
        Assert.Contains("without an agent for arm64; install the agent package", _provider.GetChecksum("arm64").Text);

    [Fact]
    public async Task A_clone_rebuilds_an_outdated_agent_once()
    {
        WriteScript(SuccessfulBuild);
        var archive = Path.Combine(Directory.CreateDirectory(_clone.File("artifacts/agents")).FullName, "agent-amd64.tar.gz");
        File.WriteAllText(archive, "");
        File.SetLastWriteTimeUtc(archive, DateTime.UnixEpoch);

        Assert.Contains("building the agent", _provider.GetArchive("amd64").Text);
        Assert.Equal(archive, (await WaitForBuildAsync()).FilePath);
        Assert.Equal(["amd64"], File.ReadAllLines(_clone.File("artifacts/agents/builds")));
    }

    [Fact]
    public async Task A_build_that_starts_early_is_announced_until_it_ends()
    {
        Assert.Null(_provider.StartBuild());
        WriteScript(SuccessfulBuild);

        Assert.Contains("building the Linux agent", _provider.StartBuild());
        await TlsTestSeed.WaitAsync(() => new[] { _provider }.Where(provider => provider.StartBuild() is null));
        Assert.Single(File.ReadAllLines(_clone.File("artifacts/agents/builds")));
    }

    [Theory]
    [InlineData("Release", true)]
    [InlineData("Debug", false)]
    public async Task Only_optimized_assemblies_are_reused(string configuration, bool isReused)
    {
        var programDirectory = Directory.CreateDirectory(_clone.File($"Seed/bin/{configuration}/net11.0/")).FullName;
        File.WriteAllText(Path.Combine(programDirectory, "Seed.dll"), "");
        WriteScript("echo \"[$CompiledAssemblies]\"");
        using var provider = new AgentArchiveProvider(programDirectory, _time, new TestLogger<AgentArchiveProvider>(_logs.Enqueue));

        provider.GetArchive("amd64");

        Assert.Equal($"Agent build: [{(isReused ? programDirectory : "")}]", await TlsTestSeed.WaitAsync(() => _logs));
    }

    [Fact]
    public async Task The_progress_names_the_stage()
    {
        WriteScript("echo 'packing the agent'; exec sleep 1000");
        _provider.GetArchive("amd64");
        await TlsTestSeed.WaitAsync(() => _logs);
        _time.Advance(TimeSpan.FromSeconds(42));

        Assert.EndsWith(": packing (42s)\n", _provider.GetArchive("amd64").Text);
    }

    [Fact]
    public async Task A_failed_build_is_reported_and_retried()
    {
        WriteScript("echo 'error NU1301' >&2; exit 3");
        Assert.Contains("exit code 3; see the seed log", (await WaitForBuildAsync()).Text);
        Assert.Contains("Agent build: error NU1301", _logs);

        WriteScript(SuccessfulBuild);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.NotNull((await WaitForBuildAsync()).FilePath);
    }

    [Fact]
    public async Task Disposal_stops_a_running_build()
    {
        WriteScript("exec sleep 1000");
        _provider.GetArchive("amd64");
        _provider.Dispose();

        Assert.Contains("the build was canceled", await TlsTestSeed.WaitAsync(() => _logs));
    }

    private void WriteScript(string text)
    {
        Directory.CreateDirectory(_clone.File("packaging"));
        File.WriteAllText(_clone.File("packaging/build-agent.sh"), text);
    }

    private Task<DownloadResponse> WaitForBuildAsync() => TlsTestSeed.WaitAsync(
        () => new[] { _provider.GetArchive("amd64") }.Where(response => response.Status != HttpStatusCode.ServiceUnavailable));
}

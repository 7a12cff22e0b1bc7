using System.Collections.Immutable;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using Hocon;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>Runs the application collector with a manual clock. Each tick waits for the background work that it started.</summary>
internal sealed class ApplicationHarness : IDisposable
{
    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch.AddDays(1));
    private readonly CollectorSet _collectors;
    private CollectedValues _sample;

    /// <param name="applications">The contents of the <c>monitor.agent.applications</c> block.</param>
    /// <param name="host">The host on which to discover applications, or null to turn discovery off.</param>
    public ApplicationHarness(
        string applications,
        ImmutableArray<ApplicationType>? types = null,
        DiscoveryHost? host = null,
        AssignedTargets? assigned = null,
        Func<ApplicationContext, ApplicationContext>? configure = null)
    {
        var context = new ApplicationContext(host?.Root ?? "/nonexistent", _clock, new TrustedRootStore(), _ => null);
        context = configure?.Invoke(context) ?? context;
        var settings = LoadSettings($"{{\n{applications}\n}}", types);
        var discovery = host?.CreateDiscovery(settings, types ?? ApplicationCatalog.Types, context);
        Collector = new ApplicationCollector(settings, context, discovery) { AssignedTargets = assigned };
        _collectors = new CollectorSet([Collector], _clock, _ => { });
    }

    public ApplicationCollector Collector { get; }

    public IReadOnlyList<WorkloadLine> Lines => ((WorkloadList)Collector.CreateSnapshot(_clock)).Workloads;

    /// <summary>Gets the status of the only application.</summary>
    public ApplicationInfo Info => Assert.Single(Lines).Application;

    /// <summary>Gets the reason that an alert would show for the only application.</summary>
    public string Reason => ApplicationErrorMetric.Format(GetValue(ApplicationErrorMetric.Name));

    public ManualTimeProvider Clock => _clock;

    public MetricSchema Schema => _sample.Schema;

    /// <param name="value">The value of <c>monitor.agent.applications</c>.</param>
    public static ApplicationSettings LoadSettings(string value, ImmutableArray<ApplicationType>? types = null)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.File("agent.conf"), $"monitor.agent.applications = {value}");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = folder.File("agent.conf") };
        return ApplicationSettings.FromSettings(SettingsLoader.Load(environment, HoconObject.Empty), types ?? ApplicationCatalog.Types);
    }

    /// <summary>Starts an agent while the server is suspended, and verifies that the server is down until it resumes.</summary>
    public static async Task VerifyHangAtStartupAsync(ServerProcess server, DiscoveryHost host, ApplicationState resumedState)
    {
        ServerProcess.Run("kill", "-STOP", $"{server.Pid}");
        using var agent = new ApplicationHarness("", host: host);
        await agent.TickAsync(3);
        Assert.Equal((ApplicationState.ApplicationTimedOut, 0), (agent.Info.State, agent.GetValue("application.up")));
        ServerProcess.Run("kill", "-CONT", $"{server.Pid}");
        await agent.TickUntilAsync(resumedState, maxSeconds: 15);
        Assert.Equal(1, agent.GetValue("application.up"));
    }

    /// <summary>Collects one sample without waiting for background work.</summary>
    public void Sample()
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        _sample = _collectors.Collect();
    }

    /// <summary>Collects samples. The first poll is reported in the second sample, or in the third for a discovered server.</summary>
    public async Task TickAsync(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            Sample();
            await Collector.PendingWork.WaitAsync(TimeSpan.FromSeconds(60));
        }
    }

    /// <summary>Collects samples until the only application has the given state.</summary>
    public async Task TickUntilAsync(ApplicationState state, int maxSeconds)
    {
        for (var i = 0; i < maxSeconds && Info.State != state; i++)
        {
            await TickAsync(1);
        }

        Assert.Equal(state, Info.State);
    }

    /// <summary>Suspends a server that needs setup, and verifies that it is down until it resumes.</summary>
    public async Task VerifyHangDuringSetupAsync(ServerProcess server, int maxSeconds)
    {
        Assert.Equal((ApplicationState.ApplicationNeedsSetup, 1), (Info.State, GetValue("application.up")));
        ServerProcess.Run("kill", "-STOP", $"{server.Pid}");
        await TickUntilAsync(ApplicationState.ApplicationTimedOut, maxSeconds);
        Assert.Equal(0, GetValue("application.up"));
        ServerProcess.Run("kill", "-CONT", $"{server.Pid}");
        await TickUntilAsync(ApplicationState.ApplicationNeedsSetup, maxSeconds: 15);
        Assert.Equal(1, GetValue("application.up"));
    }

    /// <summary>Returns the value of the only series with the given name and attribute values, or NaN if the value is missing.</summary>
    public double GetValue(string name, params string[] attributeValues)
    {
        var (column, metric) = Assert.Single(
            Schema.Descriptors.Index(), c => c.Item.Name == name && attributeValues.All(v => c.Item.Attributes.Any(a => a.Value == v)));
        return metric.ToDouble(_sample.Values[column]);
    }

    public void Dispose() => _collectors.Dispose();
}

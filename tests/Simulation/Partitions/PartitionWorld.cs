using ClusterMonitor.Seed.Common;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>A leader, a standby, their agents and their recipients, with the faults and operator commands that can be applied.</summary>
internal sealed class PartitionWorld
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(4);

    private readonly Dictionary<string, int> _faultCounts = [];

    public PartitionWorld(int randomSeed, int flappingFires = 100)
    {
        var random = new Random(randomSeed);
        Trace = new SimulationTrace(Time);
        Network = new PeerNetwork(Time, new Random(random.Next()));
        Sites = [new SeedSite("one", Network), new SeedSite("two", Network)];
        Checker = new PartitionChecker(this);
        var groupBy = random.Next(2) == 0 ? "rule" : "node";
        foreach (var site in Sites)
        {
            site.Peer = Sites.Single(other => other != site);
            site.Config = new PartitionConfig(
                groupBy, flappingFires, receiver => new PartitionedChannel(receiver, site, new Random(random.Next()), Receive));
            site.Fleet = new Fleet(new SimulationOptions(random.Next()) { Site = site }, Time);
        }

        Time.Every(PartitionChecker.SampleInterval, Checker.Sample);
    }

    public SimulatedTime Time { get; } = new();

    public SimulationTrace Trace { get; }

    public PeerNetwork Network { get; }

    /// <summary>Gets the seeds. The first one leads until it restarts.</summary>
    public IReadOnlyList<SeedSite> Sites { get; }

    public PartitionChecker Checker { get; }

    public IReadOnlyList<string> Nodes => Sites[0].Fleet.AgentHosts;

    /// <summary>Gets the notifications in the order in which their recipients received them.</summary>
    public List<ReceivedNotification> Received { get; } = [];

    public bool HasFaults => _faultCounts.Values.Any(count => count > 0);

    public void Run(TimeSpan duration) => Time.RunUntil(Time.Elapsed + duration);

    /// <summary>Returns whether a node or the target of the check has really failed.</summary>
    public bool IsFailing(string subject) => _faultCounts.GetValueOrDefault(subject) > 0;

    public void CutOff(SeedSite site, Partition partition, TimeSpan duration) =>
        Inject($"{site.Name} cut off from {partition}", duration, isActive => site.SetPartition(partition, isActive));

    public void KillSeed(SeedSite site, TimeSpan duration) =>
        Inject($"{site.Name} killed", duration, isActive =>
        {
            Action<string> change = isActive ? site.Fleet.Kill : site.Fleet.Start;
            change(Fleet.SeedHost);
        });

    public void FailDatabase(SeedSite site, DiskFailureMode mode, TimeSpan duration) => Inject(
        $"database of {site.Name} failed", duration, isActive => site.Fleet.Disk.FailureMode = isActive ? mode : DiskFailureMode.None);

    /// <summary>Suspends a node, which closes no connection and therefore looks like a partition.</summary>
    public void FailNode(string node, TimeSpan duration) => Inject(node, duration, isActive =>
    {
        foreach (var process in Sites.Select(site => site.Fleet.GetProcess(node)))
        {
            Action change = isActive ? process.Pause : process.Resume;
            change();
        }
    });

    public void FailCheck(TimeSpan duration) =>
        Inject(PartitionConfig.Check, duration, isActive => Sites[0].Fleet.IsSiteUp = Sites[1].Fleet.IsSiteUp = !isActive);

    /// <summary>Sends a request to the alerts actor of a seed, and returns null if there is no response.</summary>
    public object? Ask(SeedSite site, object request) =>
        site.IsRunning ? site.Fleet.Seed.TryAsk(SeedPaths.Alerts, request, ResponseTimeout) : null;

    public IReadOnlyList<AlertInfo> GetAlerts(SeedSite site) =>
        (Ask(site, new AlertsQuery { ToMs = long.MaxValue }) as AlertsResponse)?.Alerts ?? [];

    public IReadOnlyList<MuteInfo> GetMutes(SeedSite site) => (Ask(site, new AlertsPull()) as AlertsFrame)?.Mutes ?? [];

    /// <summary>Overlapping faults with the same name count as one.</summary>
    private void Inject(string name, TimeSpan duration, Action<bool> setActive)
    {
        Change(1, "starts");
        Time.After(duration, () => Change(-1, "ends"));

        void Change(int delta, string verb)
        {
            var wasActive = _faultCounts.GetValueOrDefault(name) > 0;
            _faultCounts[name] = _faultCounts.GetValueOrDefault(name) + delta;
            if (wasActive != _faultCounts[name] > 0)
            {
                Trace.Log("", $"fault {verb}: {name}");
                setActive(!wasActive);
            }
        }
    }

    private void Receive(ReceivedNotification received)
    {
        var notification = received.Notification;
        var alerts = string.Join(", ", notification.Alerts.Select(alert => $"{alert.Id} {alert.Rule} on {alert.Node}"));
        Trace.Log(received.Sender.Name, $"sent {notification.Key} {notification.Kind}: {alerts}");
        Received.Add(received);
        Checker.CheckPage(received);
    }
}

[Flags]
internal enum Partition
{
    Peer = 1,
    Agents = 2,
    Recipients = 4,
    Everything = Peer | Agents | Recipients,
}

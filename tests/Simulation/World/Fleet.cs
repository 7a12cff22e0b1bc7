using ClusterMonitor.Simulation.Programs;
using SeedLoad = ClusterMonitor.Hosting.Links.SeedLoad;

namespace ClusterMonitor.Simulation.World;

/// <summary>A simulated seed, its agents and the network between them. The simulation is deterministic for a given random seed.</summary>
internal sealed class Fleet
{
    public const string SeedHost = "s";

    /// <summary>The name of the optional agent that shares the seed's host and network.</summary>
    public const string LocalAgent = "local";

    public static readonly TimeSpan RetireAfter = TimeSpan.FromSeconds(90);
    private readonly Dictionary<string, WallClock> _wallClocks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SimulatedMachine> _machines = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AgentProgram> _currentAgents = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _hostsByNodeId;
    private int _seedGeneration;

    /// <param name="time">The clock to share with another fleet, or null to create one.</param>
    public Fleet(SimulationOptions options, SimulatedTime? time = null)
    {
        Time = time ?? new SimulatedTime();
        Options = options;
        Rng = new Random(options.RandomSeed);
        Trace = new SimulationTrace(Time);
        Network = new SimulatedNetwork(options.RandomSeed) { BaseLatencyMs = 0.1 + (Rng.NextDouble() * 20) };
        Disk = new SimulatedDisk(Time, new Random(Rng.Next())) { DropsWrites = options.Sabotage == Sabotage.DiskForgets };
        AgentHosts = [.. Enumerable.Range(1, options.Agents).Select(i => $"a{i}")];
        _hostsByNodeId = AgentHosts.ToDictionary(GetNodeId);
        NotificationChannel = new FlakyNotificationChannel(this, new Random(Rng.Next()));
        System = new SimulatedSystem(Time, Disk, new Random(Rng.Next()));
        Retirement = new InMemoryRetirementService(() => Disk.FailureMode == DiskFailureMode.None);
        Seed = CreateSeed();
        foreach (var host in AgentHosts)
        {
            Start(host);
        }
    }

    public SimulationOptions Options { get; }
    public Random Rng { get; }
    public SimulatedTime Time { get; }
    public SimulationTrace Trace { get; }
    public SimulatedNetwork Network { get; }
    public SimulatedDisk Disk { get; }
    public InMemoryRetirementService Retirement { get; }

    /// <summary>
    /// An optional callback that receives the agent host and a description of each message delivered over that agent's link.
    /// </summary>
    public Action<string, string>? MessageObserver { get; set; }

    public FlakyNotificationChannel NotificationChannel { get; }
    public SimulatedSystem System { get; }

    /// <summary>The most recent seed process, which may have been killed.</summary>
    public SeedProgram Seed { get; private set; }

    public IReadOnlyList<string> AgentHosts { get; }

    /// <summary>Every agent process that was started during the run, including killed processes.</summary>
    public List<AgentProgram> Agents { get; } = [];

    public List<FaultWindow> FaultWindows { get; } = [];

    /// <summary>Whether the target of the check responds.</summary>
    public bool IsSiteUp { get; set; } = true;

    /// <summary>Whether the probes of <see cref="LocalAgent"/> fail because the seed's host has no network.</summary>
    public bool IsSeedCutOff { get; set; }

    /// <summary>How far the seed is behind. While it delays connections, agents cannot connect at all.</summary>
    public SeedLoad SeedLoad { get; set; }

    /// <summary>The time since which the next seed process has shared its database, so that it takes over instead of restarting.</summary>
    public long? SharedDatabaseSinceMs { get; set; }

    /// <summary>The number of faults that are still active.</summary>
    public int PendingFaults { get; set; }

    public static string GetNodeId(string host) =>
        $"{(uint)StableHash.Compute("node of " + host):x8}{(uint)StableHash.Compute(host):x8}0123456789abcdef";

    public string GetHost(string nodeId) => _hostsByNodeId[nodeId];

    public SimulatedMachine GetMachine(string host) =>
        _machines.TryGetValue(host, out var machine) ? machine : _machines[host] = new SimulatedMachine();

    public WallClock GetWallClock(string host) =>
        _wallClocks.TryGetValue(host, out var wallClock) ? wallClock : _wallClocks[host] = new WallClock();

    /// <summary>Returns the current or most recent process on the host.</summary>
    public SimulatedProcess GetProcess(string host) => host == SeedHost ? Seed.Process : _currentAgents[host].Process;

    public AgentProgram GetAgent(string host) => _currentAgents[host];

    public string? GetPool(string nodeId) => AgentHosts.Append(LocalAgent).Contains(GetHost(nodeId)) ? null : "e*";

    /// <summary>Starts an ephemeral node on a new host, and returns the name of the host.</summary>
    public string StartEphemeral()
    {
        var host = $"e{_hostsByNodeId.Count}";
        _hostsByNodeId.Add(GetNodeId(host), host);
        Start(host);
        return host;
    }

    public void StartLocalAgent()
    {
        _hostsByNodeId.Add(GetNodeId(LocalAgent), LocalAgent);
        Start(LocalAgent);
    }

    public void Start(string host)
    {
        if (host == SeedHost)
        {
            if (Seed.Process.IsDead)
            {
                Seed = CreateSeed();
            }
        }
        else if (!_currentAgents.TryGetValue(host, out var previous) || previous.Process.IsDead)
        {
            var generation = Agents.Count(a => a.Host == host) + 1;
            Trace.Log(host, $"started (generation {generation})");
            Agents.Add(_currentAgents[host] = new AgentProgram(this, host, generation));
        }
    }

    /// <summary>Kills the host's process without any cleanup, like SIGKILL.</summary>
    public void Kill(string host)
    {
        GetProcess(host).Kill();
        if (host == SeedHost)
        {
            Disk.Crash();
        }

        foreach (var agent in _currentAgents.Values.Where(a => host == SeedHost || a.Host == host))
        {
            agent.System.Link.Poll();
        }
    }

    /// <summary>
    /// Records that the host may appear unhealthy for the specified duration. Disk faults are recorded separately from seed faults because
    /// they must not affect node states.
    /// </summary>
    public void RecordFault(string host, TimeSpan duration, bool isStopped = false) =>
        FaultWindows.Add(new FaultWindow(host, Time.Elapsed, Time.Elapsed + duration, isStopped));

    /// <summary>Returns false if the injected defect drops the message.</summary>
    public bool ShouldDeliver(object message) =>
        Options.Sabotage != Sabotage.LiveNeedsDisk || Disk.FailureMode == DiskFailureMode.None
            || message is not ClusterMonitor.Messages.LiveSample;

    public void Run(TimeSpan duration) => Time.RunUntil(Time.Elapsed + duration);

    private SeedProgram CreateSeed()
    {
        Trace.Log(SeedHost, $"started (generation {++_seedGeneration})");

        // A seed cannot monitor before it has read its journal.
        foreach (var fault in FaultWindows.Where(f => f.Host == FaultWindow.Disk && f.To > Time.Elapsed).ToList())
        {
            RecordFault(SeedHost, fault.To - Time.Elapsed);
        }

        return new SeedProgram(this, _seedGeneration);
    }
}

/// <summary>An interval during which a host is affected by a fault. The cause is recorded in the trace.</summary>
/// <param name="IsStopped">Whether the host's process is killed or paused.</param>
internal readonly record struct FaultWindow(string Host, TimeSpan From, TimeSpan To, bool IsStopped = false)
{
    /// <summary>The host name used for faults of the seed's disk.</summary>
    public const string Disk = "disk";

    /// <summary>The host name used for actor crashes, which may delay detection but excuse no false state or wrong notification.</summary>
    public const string Actors = "actors";
}

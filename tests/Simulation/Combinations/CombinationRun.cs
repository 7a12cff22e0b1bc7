using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Fleet;
using SeedLoad = ClusterMonitor.Hosting.Links.SeedLoad;

namespace ClusterMonitor.Simulation.Combinations;

/// <summary>Runs a combination, and independently records the periods in which the seed was unable to observe.</summary>
internal sealed class CombinationRun
{
    public const string CheckName = "shop";

    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan Backlog = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    /// <summary>The time allowed for the agents to reconnect and send their backlog.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(90);

    private readonly Combination _combination;
    private readonly List<TimeSpan> _unobservedSteps = [];
    private RemoteReceiver _receiver = null!;
    private bool _isAdmitting;
    private bool _isOutageOngoing;

    public CombinationRun(Combination combination)
    {
        _combination = combination;
        Fleet = new Fleet(new SimulationOptions(combination.RandomSeed)
        {
            CreateChannel = fleet => _receiver ??= new RemoteReceiver(fleet),
        });
        Victims = combination.Outage switch
        {
            OutageKind.Site => Fleet.AgentHosts,
            OutageKind.FailingCheck => [CheckName],
            _ => [Fleet.AgentHosts[Fleet.Rng.Next(Fleet.AgentHosts.Count)]],
        };
    }

    public Fleet Fleet { get; }

    /// <summary>Gets the nodes or the check affected by the real outage.</summary>
    public IReadOnlyList<string> Victims { get; }

    /// <summary>Runs the simulation, and returns the violated properties.</summary>
    public IReadOnlyList<string> Execute()
    {
        ScheduleTrouble();
        ScheduleOutage();
        if (_combination.HasHeartbeat)
        {
            Fleet.Time.Every(HeartbeatInterval, () =>
            {
                _receiver.TryContact();
                return true;
            });
        }

        var end = new[] { _combination.TroublePeriod.To, _combination.OutagePeriod.To }.Max() + SettleTime;
        while (Fleet.Time.Elapsed < end)
        {
            Fleet.Run(Step);
            if (!CanObserve())
            {
                _unobservedSteps.Add(Fleet.Time.Elapsed);
            }
        }

        var timelines = GetTimelines(SeedPaths.Membership).Concat(GetTimelines(SeedPaths.Checks)).ToList();
        return [.. new CombinationChecker(_combination, this).Check(timelines, _receiver.FirstAttempts)];
    }

    /// <summary>Returns how long the seed was unable to observe within a period.</summary>
    public TimeSpan GetUnobservedTime(Period period) => Step * _unobservedSteps.Count(time => time > period.From && time <= period.To);

    /// <summary>Returns false during a seed fault, and afterward until the healthy agents have reconnected.</summary>
    private bool CanObserve()
    {
        if (!Fleet.Seed.Process.IsRunning || Fleet.IsSeedCutOff || Fleet.SeedLoad.DelaysConnections)
        {
            _isAdmitting = true;
            return false;
        }

        var healthy = _isOutageOngoing ? Fleet.AgentHosts.Except(Victims) : Fleet.AgentHosts;
        _isAdmitting = _isAdmitting && healthy.Any(host => !Fleet.GetAgent(host).System.Link.IsOpen);
        return !_isAdmitting;
    }

    private void ScheduleTrouble()
    {
        var period = _combination.TroublePeriod;
        switch (_combination.Trouble)
        {
            case SeedTrouble.Pause:
                SchedulePause(Fleet.SeedHost, period);
                break;
            case SeedTrouble.RepeatedPauses:
                for (var from = period.From; from < period.To; from += _combination.PauseLength + _combination.RunLength)
                {
                    SchedulePause(Fleet.SeedHost, new Period(from, from + _combination.PauseLength));
                }

                break;
            case SeedTrouble.Overload:
                var load = new SeedLoad((long)Backlog.TotalMilliseconds, _combination.DelaysConnections);
                Schedule(Fleet.SeedHost, "overload", period, () => SetLoad(load), () => SetLoad(default));
                break;
            case SeedTrouble.CutOff:
                Schedule(Fleet.SeedHost, "isolation", period, () => Fleet.IsSeedCutOff = true, () => Fleet.IsSeedCutOff = false);
                SchedulePartition(Fleet.AgentHosts, period);
                break;
            default:
                // A seed that shares the database has been running since before the failure, and takes over.
                Fleet.SharedDatabaseSinceMs = _combination.Trouble == SeedTrouble.Failover ? 0 : null;
                ScheduleKill(Fleet.SeedHost, period);
                break;
        }
    }

    private void ScheduleOutage()
    {
        var period = _combination.OutagePeriod;
        Schedule("", "outage", period, () => _isOutageOngoing = true, () => _isOutageOngoing = false);
        switch (_combination.Outage)
        {
            case OutageKind.Kill:
                ScheduleKill(Victims[0], period);
                break;
            case OutageKind.Hang:
                SchedulePause(Victims[0], period);
                break;
            case OutageKind.FailingCheck:
                Schedule(CheckName, "failure", period, () => Fleet.IsSiteUp = false, () => Fleet.IsSiteUp = true);
                break;
            default:
                SchedulePartition(Victims, period);
                break;
        }
    }

    private void SetLoad(SeedLoad load)
    {
        Fleet.SeedLoad = load;
        foreach (var host in Fleet.AgentHosts)
        {
            Fleet.Network.SetExtraLatency(host, Fleet.SeedHost, load.DelayMs);
        }
    }

    private void ScheduleKill(string host, Period period) =>
        Schedule(host, "crash", period, () => Fleet.Kill(host), () => Fleet.Start(host));

    private void SchedulePause(string host, Period period) =>
        Schedule(host, "pause", period, () => Fleet.GetProcess(host).Pause(), () => Fleet.GetProcess(host).Resume());

    private void SchedulePartition(IEnumerable<string> hosts, Period period)
    {
        foreach (var (from, to) in hosts.SelectMany(host => new[] { (host, Fleet.SeedHost), (Fleet.SeedHost, host) }))
        {
            Schedule(from, $"partition to {to}", period, () => Fleet.Network.Partition(from, to), () => Fleet.Network.Heal(from, to));
        }
    }

    private void Schedule(string host, string fault, Period period, Action start, Action end)
    {
        Fleet.Time.After(period.From - Fleet.Time.Elapsed, () =>
        {
            Fleet.Trace.Log(host, $"{fault} started");
            start();
        });
        Fleet.Time.After(period.To - Fleet.Time.Elapsed, () =>
        {
            Fleet.Trace.Log(host, $"{fault} ended");
            end();
        });
    }

    private IEnumerable<StateTimeline> GetTimelines(string actor)
    {
        var query = new StateTimelinesQuery(0, Fleet.Time.GetUtcNow().ToUnixTimeMilliseconds(), UseHistoricalIdentity: true);
        return Fleet.Seed.Ask<StateTimelines>(actor, query).Timelines;
    }
}

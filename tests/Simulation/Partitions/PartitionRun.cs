using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Simulation.Partitions;

/// <summary>Runs two seeds through random partitions, database outages and restarts, among real outages and operator commands.</summary>
internal sealed partial class PartitionRun(int randomSeed)
{
    private const int StepCount = 16;

    private static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(10);

    /// <summary>The run ends after two quiet checks at this interval, which exceeds the delays of the rules and groups.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(15);

    /// <summary>Covers the longest retry delay.</summary>
    private static readonly TimeSpan MaxSettleTime = TimeSpan.FromMinutes(15);

    private readonly Random _random = new(randomSeed);

    /// <summary>The wall-clock time of the latest confirmed mute or acknowledgment.</summary>
    private long _lastSuppressionMs;

    public PartitionWorld World { get; } = new(randomSeed);

    /// <summary>Runs the simulation and returns the violations.</summary>
    public IReadOnlyList<string> Execute()
    {
        World.Run(StartupTime);
        Action[] steps =
        [
            Isolate, Isolate, CutOff, CutOff, CutOff, KillSeed, FailDatabase,
            FailNode, FailNode, FailNode, FailSite, FailCheck,
            Mute, Mute, Unmute, Unmute, Acknowledge, Acknowledge, Acknowledge,
        ];
        for (var i = 0; i < StepCount; i++)
        {
            Pick(steps)();
            World.Run(PickDuration(minSeconds: 0.5, maxSeconds: 60));
        }

        while (World.HasFaults)
        {
            World.Run(TimeSpan.FromSeconds(1));
        }

        Settle();
        if (TestIdleReceivers())
        {
            Settle();
        }

        return World.Checker.Finish();
    }

    [GeneratedRegex(@"\((s\d+)\)")]
    private static partial Regex MuteIdPattern();

    private void Settle()
    {
        var deadline = World.Time.Elapsed + MaxSettleTime;
        for (var quietChecks = 0; quietChecks < 2 && World.Time.Elapsed < deadline;)
        {
            World.Run(QuietTime);
            quietChecks = World.Sites.All(IsQuiet) ? quietChecks + 1 : 0;
        }
    }

    /// <summary>
    /// A mute or an acknowledgment can cancel the last notification of a failing receiver. Nothing then shows that the receiver has
    /// recovered, so the operator tests it. Any other failure must end without help.
    /// </summary>
    /// <returns>True if a receiver was tested.</returns>
    private bool TestIdleReceivers()
    {
        var leader = PickLeader();
        var receivers = World.GetAlerts(leader)
            .Where(alert => alert is { Rule: Rule.ReceiverFailureRuleName, State: not AlertState.Resolved })
            .Where(alert => alert.SinceMs <= _lastSuppressionMs)
            .Select(alert => alert.Attributes[ReceiverFailureAlerts.ReceiverAttribute])
            .ToList();
        foreach (var receiver in receivers)
        {
            World.Trace.Log(leader.Name, $"Tested receiver {receiver}");
            World.Ask(leader, new AlertsUpdate { Tested = new ReceiverTested { Receiver = receiver, Recipients = { "" } } });
        }

        return receivers.Count > 0;
    }

    private bool IsQuiet(SeedSite site) => World.Nodes.All(site.IsConnectedTo)
        && World.GetAlerts(site).All(alert => alert.State == AlertState.Resolved)
        && World.Ask(site, new ReceiverStatusQuery()) is ReceiverStatusList receivers
        && receivers.Items.All(receiver => receiver.Queued == 0);

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    /// <summary>The distribution is logarithmic, so that durations near each timeout are common.</summary>
    private TimeSpan PickDuration(double minSeconds, double maxSeconds) =>
        TimeSpan.FromSeconds(minSeconds * Math.Pow(maxSeconds / minSeconds, _random.NextDouble()));

    private void Isolate() => CutOff(Partition.Everything);

    private void CutOff() => CutOff((Partition)_random.Next(1, (int)Partition.Everything));

    private void CutOff(Partition partition)
    {
        var site = Pick(World.Sites);
        site.DropsPackets = _random.Next(2) == 0;
        World.CutOff(site, partition, PickDuration(minSeconds: 4, maxSeconds: 150));
    }

    private void KillSeed() => World.KillSeed(Pick(World.Sites), PickDuration(minSeconds: 1, maxSeconds: 90));

    private void FailDatabase() =>
        World.FailDatabase(Pick(World.Sites), Pick([DiskFailureMode.Full, DiskFailureMode.Broken]), PickDuration(2, maxSeconds: 90));

    private void FailNode() => World.FailNode(Pick(World.Nodes), PickDuration(minSeconds: 12, maxSeconds: 240));

    private void FailCheck() => World.FailCheck(PickDuration(minSeconds: 20, maxSeconds: 240));

    /// <summary>Stops all nodes together with one seed.</summary>
    private void FailSite()
    {
        var (site, duration) = (Pick(World.Sites), PickDuration(minSeconds: 20, maxSeconds: 200));
        World.CutOff(site, Partition.Everything, duration);
        World.KillSeed(site, duration);
        foreach (var node in World.Nodes)
        {
            World.FailNode(node, duration);
        }
    }

    private void Mute()
    {
        var (site, node) = (PickLeader(), Pick([.. World.Nodes, "spare"]));
        var duration = node == "spare" ? TimeSpan.FromDays(1) : PickDuration(minSeconds: 10, maxSeconds: 3_000);
        if (Execute(site, new SetMute { Node = node, ForMs = (long)duration.TotalMilliseconds, User = "ann" }) is { } text)
        {
            World.Checker.RecordMute(MuteIdPattern().Match(text).Groups[1].Value, node, duration);
        }
    }

    private void Unmute()
    {
        var site = PickLeader();
        if (World.GetMutes(site) is { Count: > 0 } mutes && Pick(mutes).Id is var id
            && Execute(site, new EndMute { Id = id, User = "ann" }) is not null)
        {
            World.Checker.RecordUnmute(id);
        }
    }

    private void Acknowledge()
    {
        var site = PickLeader();
        var open = World.GetAlerts(site).Where(alert => alert.State != AlertState.Resolved).ToList();
        if (open.Count > 0 && Pick(open) is var alert
            && Execute(site, new AckAlert { Id = alert.Id, User = "ann", Undo = alert.Acknowledged is not null }) is not null)
        {
            World.Checker.RecordAcknowledgment(alert, isAcknowledged: alert.Acknowledged is null);
        }
    }

    /// <summary>A follower would forward the command through Akka.Remote, which is not simulated. During a partition, both lead.</summary>
    private SeedSite PickLeader() => Pick(World.Sites) is var site && site.IsLeader ? site : site.Peer;

    /// <summary>Returns the confirmation, or null if there was none.</summary>
    private string? Execute(SeedSite site, object command)
    {
        var text = site.IsLeader ? (World.Ask(site, command) as CommandSucceeded)?.Text : null;
        if (text is not null)
        {
            World.Trace.Log(site.Name, text);
            if (command is SetMute or AckAlert { Undo: false })
            {
                _lastSuppressionMs = World.Time.GetUtcNow().ToUnixTimeMilliseconds();
            }
        }

        return text;
    }
}

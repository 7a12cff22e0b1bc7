namespace ClusterMonitor.Client.Tests;

/// <summary>Deterministic fleet data. A fleet of 20 or more nodes has a node in every state.</summary>
internal static class SampleFleet
{
    public static readonly DateTimeOffset Now = new(2026, 11, 21, 18, 4, 2, 250, TimeSpan.Zero);

    private static readonly long NowMs = Now.ToUnixTimeMilliseconds();

    public static FleetFrame CreateFrame(int nodes) => new()
    {
        SeedIncarnation = 77,
        Version = 1,
        Full = true,
        TimeMs = NowMs,
        Seed = new SeedInfo { Name = "seed-1", Address = "akka.ssl.tcp://clustermonitor@10.0.0.5:4053", Version = "0.1.0" },
        Nodes = { Enumerable.Range(0, nodes).Select(CreateNode) },
    };

    private static FleetNode CreateNode(int i)
    {
        var state = GetState(i);
        return new FleetNode
        {
            NodeId = $"id-{i}",
            Identity = new NodeIdentity
            {
                Name = i == 9 ? "evil\u001b[31m-09\u202Egnp" : $"gpu-a{i:000}.hall1",
                Address = $"akka.ssl.tcp://clustermonitor@10.0.1.{i + 1}:41000",
                AgentVersion = "0.1.0",
                Os = "Debian GNU/Linux 12 (bookworm)",
                Labels = { ["rack"] = $"a{i % 4}" },
            },
            Status = new NodeStatus
            {
                State = state,
                SinceMs = NowMs - 131_000,
                Reason = state == AvailabilityDown ? "no heartbeat for 20 s" : "",
                Availability1H = 1,
                Availability24H = 0.9998,
                Availability7D = 0.9871,
                Availability30D = double.NaN,
            },
            Summary = state == AvailabilityJoining
                ? null
                : new NodeSummary { TimeMs = NowMs - 250, Cpu = 0.5f, Memory = 0.25f, Swap = i % 5 == 1 ? float.NaN : 0.1f, Disk = 0.75f },
        };
    }

    private static AvailabilityState GetState(int i) => i switch
    {
        5 => AvailabilityDown,
        7 => AvailabilitySuspect,
        12 => AvailabilityUnreachable,
        15 => AvailabilityJoining,
        17 => AvailabilityLeft,
        18 => AvailabilityExpectedOff,
        19 => AvailabilityUnknown,
        _ => AvailabilityUp,
    };
}

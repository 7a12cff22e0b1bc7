namespace ClusterMonitor.Simulation.Combinations;

internal enum SeedTrouble
{
    Pause,
    RepeatedPauses,
    Overload,
    CutOff,
    Restart,
    Failover,
}

internal enum OutageKind
{
    Kill,
    Hang,
    Cut,

    /// <summary>All agents lose their network connection to the seed, but keep running.</summary>
    Site,
    FailingCheck,
}

/// <summary>A range of simulated time.</summary>
internal readonly record struct Period(TimeSpan From, TimeSpan To)
{
    public TimeSpan Length => To - From;

    public override string ToString() => $"from {From.TotalSeconds:0.0} to {To.TotalSeconds:0.0} s";
}

/// <summary>One seed fault and one real outage, at random offsets and durations.</summary>
internal sealed record Combination(int RandomSeed, SeedTrouble Trouble, Period TroublePeriod, OutageKind Outage, Period OutagePeriod)
{
    private static readonly SeedTrouble[] Troubles = Enum.GetValues<SeedTrouble>();
    private static readonly OutageKind[] Outages = Enum.GetValues<OutageKind>();

    /// <summary>Gets the number of consecutive random seeds that cover each pair of a fault and an outage once.</summary>
    public static int PairCount => Troubles.Length * Outages.Length;

    /// <summary>Gets the length of each of the repeated pauses.</summary>
    public TimeSpan PauseLength { get; private init; }

    /// <summary>Gets the time that the seed runs between repeated pauses.</summary>
    public TimeSpan RunLength { get; private init; }

    /// <summary>Gets a value indicating whether an overloaded seed delays new connections.</summary>
    public bool DelaysConnections { get; private init; }

    /// <summary>Gets a value indicating whether the seed sends heartbeats to another host, in addition to notifications.</summary>
    public bool HasHeartbeat { get; private init; }

    public string ReplayCommand => $"dotnet run --project tests/Simulation -- --combinations --seed {RandomSeed}";

    public static Combination Generate(int randomSeed)
    {
        var random = new Random(StableHash.Compute($"combination {randomSeed}"));
        var trouble = Troubles[randomSeed % Troubles.Length];
        var troubleLength = trouble switch
        {
            SeedTrouble.Pause => Pick(1.6, 60),
            SeedTrouble.RepeatedPauses => Pick(40, 200),
            SeedTrouble.Overload => Pick(15, 120),
            SeedTrouble.CutOff => Pick(2, 120),
            SeedTrouble.Restart => Pick(0.5, 90),
            _ => Pick(0.5, 10),
        };
        var outageLength = Pick(8, 180);

        // The periods overlap, or are at most 15 s apart.
        var margin = TimeSpan.FromSeconds(15);
        var offset = ((outageLength + troubleLength + (2 * margin)) * random.NextDouble()) - outageLength - margin;
        var start = Pick(20, 30);
        var troubleStart = offset < TimeSpan.Zero ? start - offset : start;
        var outageStart = troubleStart + offset;
        return new Combination(
            randomSeed,
            trouble,
            new Period(troubleStart, troubleStart + troubleLength),
            Outages[randomSeed / Troubles.Length % Outages.Length],
            new Period(outageStart, outageStart + outageLength))
        {
            PauseLength = Pick(1.6, 15),
            RunLength = Pick(1, 20),
            DelaysConnections = random.Next(2) == 0,
            HasHeartbeat = random.Next(2) == 0,
        };

        // The distribution is logarithmic, so that short and long durations are covered equally.
        TimeSpan Pick(double minSeconds, double maxSeconds) =>
            TimeSpan.FromSeconds(minSeconds * Math.Pow(maxSeconds / minSeconds, random.NextDouble()));
    }

    public override string ToString()
    {
        var details = Trouble switch
        {
            SeedTrouble.RepeatedPauses => $" of {PauseLength.TotalSeconds:0.0} s after each {RunLength.TotalSeconds:0.0} s",
            SeedTrouble.Overload when DelaysConnections => " that delays connections",
            _ => "",
        };
        return $"{Trouble}{details} {TroublePeriod}, {Outage} {OutagePeriod}, {(HasHeartbeat ? "with" : "without")} a heartbeat";
    }
}

using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Alerts;

internal sealed record AlertSettings(ulong SeedIncarnation)
{
    /// <summary>Other seeds are known: one of them may speak to people, and until that is decided this one does not.</summary>
    public bool MayBeSecond { get; init; }

    /// <summary>How people reach the seed's web pages, for links in messages; it ends with a slash, or is empty: not known.</summary>
    public string Pages { get; init; } = "";

    /// <summary>How often to check whether a time is over, and so the longest delay of what is due.</summary>
    public TimeSpan TickEvery { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How often to check whether the rules' file has changed, and to measure the seed itself.</summary>
    public TimeSpan ReadEvery { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a notification, or the answer to an operator, waits for being written down before people get it all the same.
    /// </summary>
    public TimeSpan WritePatience { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Limits for writing alerts; ten thousand may start at once.</summary>
    public PersistenceOptions Pace { get; init; } = new() { SnapshotEvery = 2_000 };

    /// <summary>Reads <see cref="Pages"/>: without a configured address, a link would lead to the reader's own machine.</summary>
    public static string PagesOf(MonitorSettings settings) =>
        settings.Flag("monitor.seed.web.enabled") && settings.OptionalText("monitor.seed.web.address") is { } address
            ? address.TrimEnd('/') + "/"
            : "";
}

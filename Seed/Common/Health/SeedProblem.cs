namespace ClusterMonitor.Seed.Common.Health;

/// <summary>Determines which metric counts a problem, and therefore which rule alerts on it.</summary>
/// <param name="Metric">The name of the metric, or an empty string if the problem is only displayed.</param>
internal sealed record SeedProblemKind(string Metric, string Unit)
{
    /// <summary>Advice, or the details of a problem that another rule already alerts on.</summary>
    public static SeedProblemKind Notice { get; } = new("", "");

    /// <summary>A stall or a backlog, which affects everything else and has its own notification.</summary>
    public static SeedProblemKind Interruption { get; } = Notice with { IsListedFirst = true };

    /// <summary>Any failure that has no rule of its own.</summary>
    public static SeedProblemKind General { get; } = new("monitor.seed.problems", "{problem}");

    /// <summary>A general failure that a database outage also causes.</summary>
    public static SeedProblemKind Persistence { get; } = General with { DependsOnDatabase = true };

    public static SeedProblemKind Config { get; } = new("monitor.seed.config.failing", "{seed}");

    public static SeedProblemKind Backup { get; } = new("monitor.seed.backup.failing", "{backup}") { WarningPrefix = "backup problem: " };

    public static SeedProblemKind Expiry { get; } = new("monitor.seed.credentials.expiring", "{credential}");

    public static SeedProblemKind Storage { get; } = new("monitor.seed.storage.failing", "{node}")
    {
        WarningPrefix = "storage failed for ",
        DependsOnDatabase = true,
    };

    public static SeedProblemKind History { get; } = new("monitor.seed.history.failing", "{node}")
    {
        WarningPrefix = "failed to read the history of ",
        DependsOnDatabase = true,
    };

    /// <summary>Gets one kind for each metric.</summary>
    public static IReadOnlyList<SeedProblemKind> Measured { get; } = [Config, Backup, Expiry, Storage, History, General];

    /// <summary>Gets the words that precede the text in a warning. In an alert, the rule supplies them.</summary>
    public string WarningPrefix { get; private init; } = "";

    /// <summary>Gets a value indicating whether the problem raises no alert during a database outage, which has its own alert.</summary>
    public bool DependsOnDatabase { get; private init; }

    public bool IsListedFirst { get; private init; }

    public bool IsGeneral => Metric == General.Metric;
}

/// <summary>A problem of the seed itself.</summary>
/// <param name="Summary">What has failed, or the whole problem if there is no separate error.</param>
/// <param name="Error">The underlying error, which several problems can have in common.</param>
internal sealed record SeedProblem(SeedProblemKind Kind, string Summary, string Error = "")
{
    private const int MaxListedTexts = 5;

    public string Text => Error.Length == 0 ? Summary : $"{Summary}: {Error}";

    /// <summary>Gets the file, entry or component. Each source has its own alert, and problems without a source share one.</summary>
    public string Source { get; init; } = "";

    /// <summary>Gets the number of affected items.</summary>
    public int Count { get; init; } = 1;

    /// <summary>Gets a value indicating whether another seed reported the problem.</summary>
    public bool IsRemote { get; init; }

    /// <summary>Gets a value indicating whether this is a placeholder for problems that cannot be determined yet.</summary>
    public bool IsUnknown { get; private init; }

    /// <summary>Creates a placeholder that keeps the alerts of a kind from resolving, for example until a file has been loaded.</summary>
    public static SeedProblem Unknown(SeedProblemKind kind) => new(kind, "") { Count = 0, IsUnknown = true };

    /// <param name="problems">The problems, or null if they are not known yet.</param>
    public static IReadOnlyList<SeedProblem> FromConfig(IEnumerable<ConfigProblem>? problems) => problems is null
        ? [Unknown(SeedProblemKind.Config)]
        : [.. problems.DistinctBy(p => p.Source).Select(p => new SeedProblem(SeedProblemKind.Config, p.Text) { Source = p.Source })];

    /// <summary>Joins the first few texts and counts the rest.</summary>
    public static string Summarize(IEnumerable<string> texts)
    {
        var all = texts.ToList();
        var listed = string.Join("; ", all.Take(MaxListedTexts));
        return all.Count > MaxListedTexts ? $"{listed}; and {all.Count - MaxListedTexts} more" : listed;
    }
}

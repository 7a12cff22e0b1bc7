using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The origin and restrictions of a target from a seed.</summary>
/// <param name="Settings">The settings as received, used to detect changes. They can contain secrets.</param>
internal sealed record TargetAssignment(string Settings, EgressPolicy Egress)
{
    public override string ToString() => nameof(TargetAssignment);
}

/// <param name="Rejected">The entries in the application list for targets that the agent does not scrape.</param>
internal sealed record AssignedTargetSet(ImmutableArray<ApplicationTarget> Targets, ImmutableArray<WorkloadLine> Rejected)
{
    public static AssignedTargetSet Empty { get; } = new([], []);
}

/// <summary>
/// Holds the scrape targets that seeds assign to this agent, and caches them for restarts during a seed outage. This class is thread-safe.
/// </summary>
internal sealed class AssignedTargets
{
    public const string FileName = "scrape-targets";
    public const int MaxTargets = 50;

    private readonly Lock _lock = new();
    private readonly ApplicationSettings _local;
    private readonly EgressPolicy? _egress;
    private readonly string _cacheFile;
    private readonly Action<string> _log;

    /// <summary>The assignment of each connected seed, most recently received first.</summary>
    private readonly List<(string Seed, ScrapeAssignment Assignment)> _received = [];

    /// <summary>The assignment in effect, or null until a seed has sent one.</summary>
    private ScrapeAssignment? _applied;
    private ScrapeAssignment _cached = new();
    private volatile string? _cacheError;
    private volatile AssignedTargetSet _current = AssignedTargetSet.Empty;

    /// <param name="egress">The allowed destinations, or null if the node allows none.</param>
    public AssignedTargets(ApplicationSettings local, EgressPolicy? egress, string cacheFile, Action<string> log)
    {
        _local = local;
        _egress = egress;
        _cacheFile = cacheFile;
        _log = log;
        try
        {
            if (PathProbe.FileExists(cacheFile))
            {
                _cached = ScrapeAssignment.Parser.ParseFrom(File.ReadAllBytes(cacheFile));
                Apply(_cached);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _cacheError = $"failed to read {cacheFile}: {e.Message}";
            log($"Failed to read {cacheFile}; waiting for the seed to send the scrape targets: {e.Message}");
        }
    }

    /// <summary>Gets the targets. The same instance is returned until they change.</summary>
    public AssignedTargetSet Current => _current;

    /// <summary>Gets the reason why the cache is out of date, or null if it is current.</summary>
    public string? CacheError => _cacheError;

    public void RetryCacheWrite()
    {
        lock (_lock)
        {
            if (_applied is not null && _cacheError is not null)
            {
                WriteCache();
            }
        }
    }

    public void Assign(string seed, ScrapeAssignment assignment)
    {
        lock (_lock)
        {
            _received.RemoveAll(entry => entry.Seed == seed);
            _received.Insert(0, (seed, assignment));
            ApplyLatest();
        }
    }

    /// <summary>Switches to the assignment of another seed. If no seed is connected, the targets remain unchanged.</summary>
    public void OnDisconnected(string seed)
    {
        lock (_lock)
        {
            _received.RemoveAll(entry => entry.Seed == seed);
            if (_received.Count > 0)
            {
                ApplyLatest();
            }
        }
    }

    private static WorkloadLine CreateRejection(string name, string reason, bool isError) => new()
    {
        Name = NameSanitizer.Sanitize(name, ApplicationSettings.MaxNameLength),
        State = "needs setup",
        HasProblem = isError,
        Application = new ApplicationInfo
        {
            Type = Prometheus.PrometheusReader.Type.Name,
            State = ApplicationState.ApplicationNeedsSetup,
            Message = reason,
            Assigned = true,
        },
    };

    private void ApplyLatest()
    {
        var latest = _received.Select(entry => entry.Assignment).MaxBy(assignment => assignment.Revision)!;
        if (latest.Targets.Equals(_applied?.Targets))
        {
            return;
        }

        Apply(latest);
        _applied = latest;
        WriteCache();
    }

    private void WriteCache()
    {
        // Rejected targets are omitted, because they could displace running ones after a restart.
        var content = new ScrapeAssignment { Targets = { GetRunningSettings() } };
        if (_cacheError is null && content.Targets.Equals(_cached.Targets))
        {
            return;
        }

        try
        {
            FileModes.WriteAtomically(_cacheFile, content.ToByteArray(), FileModes.OwnerFile);
            _cached = content;
            _cacheError = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or UserError)
        {
            // Keep the first error, because the message can contain the random name of a temporary file.
            if (_cacheError is null)
            {
                _cacheError = $"failed to write {_cacheFile}: {e.Message}";
                _log($"Failed to cache the scrape targets in {_cacheFile}: {e.Message}");
            }
        }
    }

    private Dictionary<string, string> GetRunningSettings() =>
        _current.Targets.ToDictionary(target => target.Name, target => target.Assignment!.Settings);

    private void Apply(ScrapeAssignment assignment)
    {
        List<ApplicationTarget> targets = [];
        List<WorkloadLine> rejected = [];
        var running = GetRunningSettings();

        // Unchanged targets come first, so that a new or edited target that exceeds a limit does not displace them.
        var names = assignment.Targets.Keys.OrderByDescending(name => running.GetValueOrDefault(name) == assignment.Targets[name])
            .ThenByDescending(running.ContainsKey)
            .ThenBy(name => name, StringComparer.Ordinal);
        foreach (var name in names)
        {
            if (_local.Targets.Any(target => target.Name == name))
            {
                continue;
            }

            if (FindDisablingKey(name) is { } key)
            {
                rejected.Add(CreateRejection(name, $"{key} is off in agent.conf; change it and restart the agent", isError: false));
            }
            else if (TryAdd(targets, name, assignment.Targets[name]) is { } error)
            {
                rejected.Add(CreateRejection(name, error, isError: true));
            }
        }

        _current = new AssignedTargetSet([.. targets], [.. rejected]);
    }

    private string? FindDisablingKey(string name)
    {
        if (!_local.IsEnabled)
        {
            return ApplicationSettings.ConfigKey;
        }

        if (_local.IgnoredNames.Contains(name))
        {
            return $"{ApplicationSettings.ConfigKey}.{name}";
        }

        return null;
    }

    /// <returns>The reason why the target is rejected, or null if it was added.</returns>
    private string? TryAdd(List<ApplicationTarget> targets, string name, string settings)
    {
        if (_egress is null)
        {
            return "monitor.agent.checks is off in agent.conf; change it and restart the agent, or exclude this node from the target";
        }

        if (targets.Count == MaxTargets)
        {
            return $"too many scrape targets on this node (max {MaxTargets}); select another node";
        }

        ApplicationTarget target;
        try
        {
            // Without resolvers, includes and substitutions cannot access files or environment variables.
            target = AssignedTargetReader.Read(name, HoconReader.Read(settings, name));
        }
        catch (HoconException e)
        {
            return $"rejected by the agent: {FreeTextTruncator.Truncate(e.Problem)}";
        }

        var total = _local.Targets.Concat(targets).Append(target).Sum(t => t.MaxSeries);
        if (total > ApplicationSettings.MaxTotalSeriesLimit)
        {
            return $"max-series raises the total on this node to {total}; the maximum is {ApplicationSettings.MaxTotalSeriesLimit}";
        }

        targets.Add(target with { Assignment = new TargetAssignment(settings, _egress) });
        return null;
    }
}

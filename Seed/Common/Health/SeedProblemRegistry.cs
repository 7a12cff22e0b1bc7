using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Common.Health;

/// <summary>
/// Holds the seed's own problems, which feed the warnings of both interfaces and the alert rules. The process has one registry, and each
/// set of monitoring actors has another, so that their problems end with them. This type is thread-safe.
/// </summary>
/// <param name="parent">A registry whose problems are included in this one.</param>
internal sealed class SeedProblemRegistry(TimeProvider time, ILogger logger, SeedProblemRegistry? parent = null)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Sets or clears the problem of a component.</summary>
    /// <param name="key">Identifies the component. For a general problem, it is also the source that the alert names.</param>
    /// <param name="text">The problem, or an empty string to clear it.</param>
    /// <param name="lifetime">The time after which the problem clears itself, or null to keep it.</param>
    /// <returns>True if the problem has changed.</returns>
    public bool Set(SeedProblemKind kind, string key, string text, TimeSpan? lifetime = null) =>
        Set(key, text.Length == 0 ? null : new SeedProblem(kind, text), lifetime);

    /// <summary>Sets the problem of a component, or clears it if the problem is null. Returns true if it has changed.</summary>
    public bool Set(string key, SeedProblem? problem, TimeSpan? lifetime = null) =>
        Replace(key, problem is null ? [] : [problem with { Source = problem.Kind.IsGeneral ? key : "" }], lifetime);

    /// <summary>Sets or clears the problem of a component, and logs the problem if it is new.</summary>
    public void SetAndLog(SeedProblemKind kind, string key, string text) =>
        SetAndLog(key, text.Length == 0 ? null : new SeedProblem(kind, text));

    /// <summary>Sets or clears the problem of a component, and logs the problem if it is new.</summary>
    public void SetAndLog(string key, SeedProblem? problem)
    {
        if (Set(key, problem) && problem is not null)
        {
            logger.LogWarning("{Text}", problem.Text);
        }
    }

    /// <summary>Creates a loop that raises a general problem for as long as its iterations fail.</summary>
    public BackgroundLoop CreateLoop(string name) =>
        new(name, text => logger.LogError("{Error}", text), error => Set(SeedProblemKind.General, $"{name} loop", error));

    /// <summary>Replaces all problems of a component, and returns true if they have changed.</summary>
    public bool Replace(string key, IReadOnlyList<SeedProblem> problems, TimeSpan? lifetime = null)
    {
        lock (_lock)
        {
            if (problems.Count == 0)
            {
                return _entries.Remove(key);
            }

            var hasChanged = !_entries.TryGetValue(key, out var previous) || !previous.Problems.SequenceEqual(problems);
            _entries[key] = new Entry(problems, time.GetElapsedTime(0) + lifetime);
            return hasChanged;
        }
    }

    /// <summary>Clears the components that report only the specified kind of problem.</summary>
    public void Clear(SeedProblemKind kind) => RemoveWhere(entry => entry.Problems.All(problem => problem.Kind == kind));

    public IReadOnlyList<SeedProblem> GetAll()
    {
        var inherited = parent?.GetAll() ?? [];
        lock (_lock)
        {
            if (_entries.Count == 0)
            {
                return inherited;
            }

            var now = time.GetElapsedTime(0);
            RemoveWhere(entry => entry.ExpiresAt <= now);
            return [.. inherited, .. _entries.Values.SelectMany(entry => entry.Problems)];
        }
    }

    /// <summary>
    /// Returns the text for the warning banner. Each kind is summarized separately, so that it cannot hide another. The most serious kinds
    /// come first, because a narrow terminal shows only the start.
    /// </summary>
    public string GetWarning()
    {
        var databaseErrors = new HashSet<string>(StringComparer.Ordinal);
        return string.Join("; ", GetAll()
            .Where(problem => !problem.IsUnknown)
            .GroupBy(problem => problem.Kind)
            .OrderByDescending(problems => problems.Key.IsListedFirst)
            .ThenByDescending(problems => problems.Key.DependsOnDatabase)
            .Select(problems => problems.Key.WarningPrefix + SeedProblem.Summarize(problems.Select(OmitRepeatedError))));

        // In a database outage, every component reports the same error.
        string OmitRepeatedError(SeedProblem problem) =>
            problem is { Kind.DependsOnDatabase: true, Error.Length: > 0 } && !databaseErrors.Add(problem.Error)
                ? problem.Summary
                : problem.Text;
    }

    private void RemoveWhere(Func<Entry, bool> predicate)
    {
        lock (_lock)
        {
            foreach (var (key, _) in _entries.Where(entry => predicate(entry.Value)).ToList())
            {
                _entries.Remove(key);
            }
        }
    }

    private sealed record Entry(IReadOnlyList<SeedProblem> Problems, TimeSpan? ExpiresAt);
}

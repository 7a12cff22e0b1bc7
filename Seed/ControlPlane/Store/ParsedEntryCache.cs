namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Parses the stored entries of one kind and reuses the results for unchanged entries. Not thread-safe.</summary>
/// <param name="parse">Receives the name and body. Throws <see cref="HoconException"/> if the entry is invalid.</param>
internal sealed class ParsedEntryCache<T>(string kind, Func<string, HoconObject, T> parse)
{
    private Dictionary<string, (ConfigEntry Entry, T? Value, string? Error)> _results = [];
    private List<ConfigProblem> _skipped = [];

    /// <summary>Gets the warnings for the invalid entries since the start of the last call to <see cref="GetAll"/>.</summary>
    public IReadOnlyList<ConfigProblem> Skipped => _skipped;

    /// <summary>Returns the valid entries in name order, and adds a warning for each entry that is skipped.</summary>
    /// <param name="fileEntries">The entries that are defined in a file, which take precedence.</param>
    public List<(string Name, T Value)> GetAll(
        ConfigSnapshot snapshot, IReadOnlyDictionary<string, HoconObject> fileEntries, ICollection<string> warnings)
    {
        var previous = _results;
        _results = [];
        _skipped = [];
        var values = new List<(string, T)>();
        foreach (var (name, entry) in snapshot.GetAll(kind))
        {
            if (fileEntries.TryGetValue(name, out var block))
            {
                warnings.Add(
                    $"{block.Origin}: the stored entry {kind}/{name} is ignored because this file defines the same name; "
                        + $"remove it with `clustermonitor config delete {kind} {ShellQuoting.QuoteIfNeeded(name)}`");
                continue;
            }

            var result = _results[name] = previous.TryGetValue(name, out var cached) && cached.Entry == entry ? cached : Parse(entry);
            if (result.Error is null)
            {
                values.Add((name, result.Value!));
            }
            else
            {
                warnings.Add(Skip(name, result.Error));
            }
        }

        return values;
    }

    /// <summary>Records that an entry is skipped, and returns the warning.</summary>
    public string Skip(string name, string reason)
    {
        _skipped.Add(new ConfigProblem($"{kind}/{name}", $"the stored entry {kind}/{name} is skipped: {reason}"));
        return _skipped[^1].Text;
    }

    private (ConfigEntry Entry, T? Value, string? Error) Parse(ConfigEntry entry)
    {
        try
        {
            return (entry, parse(entry.Name, entry.ParseBody()), null);
        }
        catch (HoconException e)
        {
            return (entry, default, e.Problem);
        }
    }
}

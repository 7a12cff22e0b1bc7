namespace ClusterMonitor.Seed.Common;

/// <param name="TimeMs">The time in Unix milliseconds. Records up to and including this time have the old name.</param>
internal sealed record NodeRename(string From, string To, long TimeMs, string User = "");

/// <summary>A period in which a node had a name. Both bounds are inclusive, in Unix milliseconds.</summary>
internal sealed record NamePeriod(string Name, long FromMs, long ToMs);

/// <summary>Attributes records that have only a node name and a time, such as audit entries, to the node that had the name then.</summary>
internal sealed class RenameHistory(IEnumerable<NodeRename> renames)
{
    /// <summary>Marks a removed node whose name was given to another node. It is not valid in a name, so it matches no node.</summary>
    private const string FormerSuffix = "~former";

    private readonly ImmutableArray<NodeRename> _renames = [.. renames.OrderBy(rename => rename.TimeMs)];

    public static RenameHistory Empty { get; } = new([]);

    public long LatestTimeMs => _renames.IsEmpty ? 0 : _renames[^1].TimeMs;

    public IEnumerable<NodeRename> GetRenamesSince(long timeMs) => _renames.Where(rename => rename.TimeMs >= timeMs);

    /// <summary>Returns the current name of the node that had a name at the specified time.</summary>
    public string GetCurrentName(string name, long timeMs)
    {
        foreach (var rename in GetRenamesSince(timeMs))
        {
            if (IsSameName(rename.From, name))
            {
                name = rename.To;
            }
            else if (IsSameName(rename.To, name))
            {
                return name + FormerSuffix;
            }
        }

        return name;
    }

    /// <summary>Returns the names of the node that currently has a name, newest first.</summary>
    public IEnumerable<NamePeriod> GetPeriods(string name)
    {
        var toMs = long.MaxValue;
        foreach (var rename in _renames.Reverse())
        {
            if (IsSameName(rename.To, name))
            {
                yield return new NamePeriod(name, rename.TimeMs + 1, toMs);
                name = rename.From;
                toMs = rename.TimeMs;
            }
            else if (IsSameName(rename.From, name))
            {
                yield return new NamePeriod(name, rename.TimeMs + 1, toMs);
                yield break;
            }
        }

        yield return new NamePeriod(name, long.MinValue, toMs);
    }

    private static bool IsSameName(string first, string second) => first.Equals(second, StringComparison.OrdinalIgnoreCase);
}

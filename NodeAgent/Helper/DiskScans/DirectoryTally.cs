namespace ClusterMonitor.NodeAgent.Helper.DiskScans;

internal enum Measure
{
    Bytes,
    RecentBytes,
    Files,
    UnreadablePaths,
}

/// <summary>The values are fractional, because a file with several hard links is divided among them.</summary>
internal readonly record struct Usage(double Bytes, double RecentBytes, double Files, double UnreadablePaths = 0)
{
    public double this[Measure measure] => measure switch
    {
        Measure.Bytes => Bytes,
        Measure.RecentBytes => RecentBytes,
        Measure.Files => Files,
        _ => UnreadablePaths,
    };

    public static Usage operator +(Usage left, Usage right) => new(
        left.Bytes + right.Bytes,
        left.RecentBytes + right.RecentBytes,
        left.Files + right.Files,
        left.UnreadablePaths + right.UnreadablePaths);
}

/// <param name="Kind">One of <see cref="DiskEntryKinds"/>.</param>
internal sealed record ScanEntry(string Path, string Kind, Usage Usage)
{
    public DiskEntry ToMessage() => new()
    {
        Path = Path,
        Kind = Kind,
        Bytes = (long)Math.Round(Usage.Bytes),
        RecentBytes = (long)Math.Round(Usage.RecentBytes),
        Files = (long)Math.Round(Usage.Files),
        IsPartial = Usage.UnreadablePaths > 0,
    };
}

/// <summary>The entries with the highest values of a measure, in descending order.</summary>
internal sealed class TopEntries(Measure measure, int capacity)
{
    public List<ScanEntry> Items { get; private init; } = [];

    public bool Accepts(Usage usage) => usage[measure] > (Items.Count < capacity ? 0 : Items[^1].Usage[measure]);

    public void Add(ScanEntry entry)
    {
        if (Accepts(entry.Usage))
        {
            Items.Insert(Items.FindLastIndex(item => item.Usage[measure] >= entry.Usage[measure]) + 1, entry);
            Items.RemoveRange(Math.Min(capacity, Items.Count), Math.Max(0, Items.Count - capacity));
        }
    }

    public TopEntries Clone() => new(measure, capacity) { Items = [.. Items] };
}

/// <summary>
/// Sums a directory in constant memory, and finds the entries at any depth that account for its usage. A subdirectory is named itself,
/// unless a single entry below it holds at least a third of its usage.
/// </summary>
internal sealed class DirectoryTally
{
    private const int MaxLeaders = 3;
    private const int MaxChildrenPerMeasure = 40;
    private const double DominantShare = 1 / 3.0;

    /// <summary>Entries with a smaller share of their directory are not worth naming.</summary>
    private const double MinShare = 0.02;

    private static readonly Measure[] Measures = Enum.GetValues<Measure>();

    private TopEntries[] _leaders = Array.ConvertAll(Measures, measure => new TopEntries(measure, MaxLeaders));
    private TopEntries[] _children;
    private Usage _total;
    private Usage _ownFiles;
    private long _childCount;

    /// <param name="own">The usage of the directory's own inode.</param>
    /// <param name="listsChildren">Whether to keep the leading children, which only the scanned directory needs.</param>
    public DirectoryTally(string path, Usage own, bool listsChildren)
    {
        Path = path;
        _total = own;
        _children = listsChildren ? Array.ConvertAll(Measures, measure => new TopEntries(measure, MaxChildrenPerMeasure)) : [];
    }

    public string Path { get; }

    /// <summary>Gets the kind with which the parent lists this directory.</summary>
    public string Kind { get; init; } = DiskEntryKinds.Directory;

    public void AddUnreadablePath() => _total += new Usage(0, 0, 0, UnreadablePaths: 1);

    public void AddFile(ReadOnlySpan<byte> name, Usage usage)
    {
        _total += usage;
        _ownFiles += usage;
        _childCount++;

        // Most files are not among the leaders, so their paths are never created. A single file does not explain a file count.
        ScanEntry? entry = null;
        foreach (var list in _leaders.AsSpan(..(int)Measure.Files))
        {
            entry = AddFileTo(list, entry, name, usage);
        }

        foreach (var list in _children)
        {
            entry = AddFileTo(list, entry, name, usage);
        }
    }

    public void AddDirectory(DirectoryTally child)
    {
        _total += child._total;
        _childCount++;
        var entry = new ScanEntry(child.Path, child.Kind, child._total);
        foreach (var list in _children)
        {
            list.Add(entry);
        }

        foreach (var measure in Measures)
        {
            var inner = child.GetLeaders(measure);
            var isDominated = inner.Count > 0 && inner[0].Usage[measure] >= child._total[measure] * DominantShare;
            foreach (var leader in isDominated ? inner : [entry])
            {
                _leaders[(int)measure].Add(leader);
            }
        }
    }

    public DirectoryTally Clone()
    {
        var copy = (DirectoryTally)MemberwiseClone();
        copy._leaders = Array.ConvertAll(_leaders, list => list.Clone());
        copy._children = Array.ConvertAll(_children, list => list.Clone());
        return copy;
    }

    public DiskUsage ToMessage()
    {
        var children = _children.SelectMany(list => list.Items).Distinct().OrderByDescending(entry => entry.Usage.Bytes).ToList();
        return new DiskUsage
        {
            Path = Path,
            Total = new ScanEntry(Path, DiskEntryKinds.Directory, _total).ToMessage(),
            Entries = { children.Select(entry => entry.ToMessage()) },
            OmittedEntries = _childCount - children.Count,
            Largest = { GetLeadersWithOwnFiles(Measure.Bytes) },
            Recent = { GetLeadersWithOwnFiles(Measure.RecentBytes) },
            MostFiles = { GetLeadersWithOwnFiles(Measure.Files) },
        };
    }

    private ScanEntry? AddFileTo(TopEntries list, ScanEntry? entry, ReadOnlySpan<byte> name, Usage usage)
    {
        if (list.Accepts(usage))
        {
            entry ??= new ScanEntry(PathText.Combine(Path, PathText.Escape(name)), DiskEntryKinds.File, usage);
            list.Add(entry);
        }

        return entry;
    }

    private List<ScanEntry> GetLeaders(Measure measure) =>
        _leaders[(int)measure].Items.FindAll(entry => entry.Usage[measure] >= _total[measure] * MinShare);

    /// <summary>The scanned directory has no parent that could name it, so its own files are treated like a subdirectory.</summary>
    private IEnumerable<DiskEntry> GetLeadersWithOwnFiles(Measure measure)
    {
        var leaders = GetLeaders(measure);
        var largestFile = leaders.Find(IsOwnFile)?.Usage[measure] ?? 0;
        if (largestFile < _ownFiles[measure] * DominantShare && _ownFiles[measure] >= _total[measure] * MinShare)
        {
            leaders.RemoveAll(IsOwnFile);
            leaders.Add(new ScanEntry(Path, DiskEntryKinds.Files, _ownFiles));
        }

        return leaders.OrderByDescending(entry => entry.Usage[measure]).Take(MaxLeaders).Select(entry => entry.ToMessage());

        bool IsOwnFile(ScanEntry entry) => entry.Kind == DiskEntryKinds.File && entry.Path.LastIndexOf('/') <= Path.TrimEnd('/').Length;
    }
}

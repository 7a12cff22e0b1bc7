namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A hardware part that is expected to remain present.</summary>
/// <param name="Id">
/// An identifier that is stable across reboots, such as a UUID, serial number or PCI address. Falls back to the name.
/// </param>
/// <param name="Name">The value of the <c>device</c> attribute in the part's metrics.</param>
internal sealed record ExpectedHardwarePart(string Id, string Name);

/// <summary>
/// Tracks the hardware parts seen on this host and the best state of each. A part that disappears is reported as failed, but one that was
/// never healthy, such as an unconnected fan, is not. The file is reloaded when it changes, so parts can be removed while the agent runs.
/// </summary>
/// <param name="path">
/// The inventory file, or null to disable persistence. Each line contains the numeric best state, the type and the ID, separated by spaces.
/// A tab and the name follow if the part is expected to remain present.
/// </param>
internal sealed class HardwareInventory(string? path = null)
{
    public const string FileName = "hardware";

    // Limits the size of the inventory file in case part names change on every reading.
    private const int MaxParts = 1000;

    private readonly Dictionary<(string Type, string Id), (long Best, string? Name)> _parts = [];
    private readonly Dictionary<(string Type, string Id), long> _missingSince = [];
    private DateTime? _lastWriteTime;

    public IReadOnlyList<(string Type, string Id, string? Name)> GetAll()
    {
        Refresh();
        return [.. _parts.Select(p => (p.Key.Type, p.Key.Id, p.Value.Name))];
    }

    /// <summary>Returns the parts of the specified type that are expected to be present.</summary>
    public List<ExpectedHardwarePart> GetExpectedParts(string type) =>
        [.. GetAll().Where(p => p.Type == type && p.Name is not null).Select(p => new ExpectedHardwarePart(p.Id, p.Name!))];

    /// <summary>Records the current state of a part and returns the highest state observed so far.</summary>
    public long UpdateBestState(string type, string id, long currentState)
    {
        Refresh();
        var isKnown = _parts.TryGetValue((type, id), out var part);
        if (isKnown ? currentState > part.Best : _parts.Count < MaxParts)
        {
            _parts[(type, id)] = (currentState, part.Name);
            SaveIgnoringErrors();
        }

        return Math.Max(part.Best, currentState);
    }

    /// <summary>Records the parts that are present and returns those that are missing.</summary>
    /// <param name="graceTicks">The number of ticks for which a missing part has an unknown state before it is reported as failed.</param>
    public IReadOnlyList<(ExpectedHardwarePart Part, HardwareState? State)> Track(
        string type, IReadOnlyList<ExpectedHardwarePart> present, long tick, int graceTicks = 0)
    {
        if (present.Count == 0 && _lastWriteTime is not null && !_parts.Any(p => p.Key.Type == type))
        {
            return [];
        }

        var missing = GetExpectedParts(type).FindAll(known => !present.Any(p => p.Id == known.Id));
        var hasChanged = false;
        foreach (var part in present.DistinctBy(p => p.Id))
        {
            _missingSince.Remove((type, part.Id));
            var isKnown = _parts.TryGetValue((type, part.Id), out var existing);
            if (existing.Name == part.Name || (!isKnown && _parts.Count >= MaxParts))
            {
                continue;
            }

            // A new part replaces a missing part with the same name. Otherwise, it replaces a missing part that was identified only by its
            // name, because that part may have been renamed.
            if (existing.Name is null && (missing.Find(m => m.Name == part.Name) ?? missing.Find(m => m.Id == m.Name)) is { } replaced)
            {
                missing.Remove(replaced);
                _parts.Remove((type, replaced.Id));
            }

            _parts[(type, part.Id)] = (Math.Max(1, existing.Best), part.Name);
            hasChanged = true;
        }

        if (hasChanged)
        {
            SaveIgnoringErrors();
        }

        return missing.ConvertAll(part =>
        {
            _missingSince.TryAdd((type, part.Id), tick);
            HardwareState? state = tick - _missingSince[(type, part.Id)] >= graceTicks ? HardwareState.Failed : null;

            // The kernel reuses device names, so distinguish the failed part from the device that now has its name.
            return (present.Any(p => p.Name == part.Name) ? part with { Name = $"{part.Id} (was {part.Name})" } : part, state);
        });
    }

    /// <summary>Removes a part that was intentionally detached from the host.</summary>
    public void Remove(string type, string id)
    {
        Refresh();
        if (_parts.Remove((type, id)))
        {
            SaveIgnoringErrors();
        }
    }

    /// <summary>Removes and returns all parts with the specified name or ID.</summary>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public IReadOnlyList<(string Type, string Id, string? Name)> RemoveByNameOrId(string nameOrId)
    {
        var matches = GetAll().Where(p => p.Id == nameOrId || p.Name == nameOrId).ToList();
        foreach (var part in matches)
        {
            _parts.Remove((part.Type, part.Id));
        }

        if (matches.Count > 0)
        {
            Save();
        }

        return matches;
    }

    private void Refresh()
    {
        var lastWriteTime = path is null ? default : File.GetLastWriteTimeUtc(path);
        if (lastWriteTime == _lastWriteTime)
        {
            return;
        }

        var lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        _lastWriteTime = lastWriteTime;
        _parts.Clear();
        foreach (var fields in lines.Select(line => line.Split('\t', 2)))
        {
            if (fields[0].Split(' ', 3) is [var number, var type, var id]
                && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var best))
            {
                _parts[(type, id)] = (best, fields is [_, var name] ? NameSanitizer.Sanitize(name) : null);
            }
        }
    }

    private void Save()
    {
        if (path is null)
        {
            return;
        }

        var text = string.Concat(_parts.Select(p => string.Create(
            CultureInfo.InvariantCulture, $"{p.Value.Best} {p.Key.Type} {p.Key.Id}{(p.Value.Name is null ? "" : "\t")}{p.Value.Name}\n")));
        FileModes.WriteAtomically(path, Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
        _lastWriteTime = File.GetLastWriteTimeUtc(path);
    }

    private void SaveIgnoringErrors()
    {
        try
        {
            Save();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk may be full. The state remains in memory and is saved with the next change.
        }
    }
}

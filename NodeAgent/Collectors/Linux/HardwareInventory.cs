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

    // Marks a part whose current fault was accepted with `hardware forget`. The ID of such an entry is "TYPE ID".
    private const string AcceptedType = "accepted";

    private readonly Dictionary<(string Type, string Id), (long Best, string? Name)> _parts = [];
    private readonly Dictionary<(string Type, string Id), long> _missingSince = [];
    private DateTime? _lastWriteTime;
    private string? _saveError;

    public IReadOnlyList<(string Type, string Id, string? Name)> GetAll()
    {
        Refresh();
        return [.. _parts.Where(p => p.Key.Type != AcceptedType).Select(p => (p.Key.Type, p.Key.Id, p.Value.Name))];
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
            TrySave();
        }

        return Math.Max(part.Best, currentState);
    }

    /// <summary>Returns the IDs of all known parts of the specified type.</summary>
    public List<string> GetIds(string type)
    {
        Refresh();
        return [.. _parts.Keys.Where(key => key.Type == type).Select(key => key.Id)];
    }

    /// <summary>
    /// Returns whether a fault should be reported. A faulty part is added to the inventory. Forgetting that part accepts the fault until
    /// the part is healthy again.
    /// </summary>
    public bool ShouldReport(string type, string id, bool isFaulty)
    {
        if (!isFaulty)
        {
            Remove(AcceptedType, $"{type} {id}");
            return false;
        }

        Refresh();
        if (_parts.ContainsKey((AcceptedType, $"{type} {id}")))
        {
            return false;
        }

        UpdateBestState(type, id, 0);
        return true;
    }

    /// <summary>Retries a failed save. Returns the reason why new parts are not remembered, or null if they are.</summary>
    public string? GetError()
    {
        if (_saveError is not null)
        {
            TrySave();
        }

        return _saveError ?? (_parts.Count >= MaxParts ? $"the limit of {MaxParts} parts is reached; remove old lines from {path}" : null);
    }

    /// <summary>Records the parts that are present and returns those that are missing.</summary>
    /// <param name="graceTicks">The number of ticks for which a missing part has an unknown state before it is reported as failed.</param>
    /// <param name="detectRenames">Whether a new part replaces a missing part that was identified only by its name.</param>
    public IReadOnlyList<(ExpectedHardwarePart Part, HardwareState? State)> Track(
        string type, IReadOnlyList<ExpectedHardwarePart> present, long tick, int graceTicks = 0, bool detectRenames = true)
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

            // A new part replaces a missing part with the same name, or else one that may have been renamed.
            var replaced = missing.Find(m => m.Name == part.Name) ?? missing.Find(m => detectRenames && m.Id == m.Name);
            if (existing.Name is null && replaced is not null)
            {
                missing.Remove(replaced);
                _parts.Remove((type, replaced.Id));
            }

            _parts[(type, part.Id)] = (Math.Max(1, existing.Best), part.Name);
            hasChanged = true;
        }

        if (hasChanged)
        {
            TrySave();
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
            TrySave();
        }
    }

    /// <summary>Removes the parts of the specified type that do not have one of the specified IDs.</summary>
    public void RemoveAllExcept(string type, IEnumerable<string> ids)
    {
        foreach (var id in GetIds(type).Except(ids))
        {
            Remove(type, id);
        }
    }

    /// <summary>Removes and returns all parts with the specified name or ID, and accepts their current faults.</summary>
    /// <exception cref="IOException">The file cannot be read or written.</exception>
    public IReadOnlyList<(string Type, string Id, string? Name)> RemoveByNameOrId(string nameOrId)
    {
        // The list shows the type before the name, and fstab allows a trailing slash.
        string[] spellings = [nameOrId, Path.TrimEndingDirectorySeparator(nameOrId)];
        var matches = GetAll().Where(p => spellings.Intersect([p.Id, p.Name, $"{p.Type} {p.Name ?? p.Id}"]).Any()).ToList();
        foreach (var part in matches)
        {
            _parts.Remove((part.Type, part.Id));
            _parts[(AcceptedType, $"{part.Type} {part.Id}")] = (0, null);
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

        var lines = PathProbe.FileExists(path) ? File.ReadAllLines(path) : [];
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

    private void TrySave()
    {
        try
        {
            Save();
            _saveError = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _saveError = DataFolder.CreateIOError(path!, "write", e).Message;
        }
    }
}

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>A part of the machine that is expected to stay.</summary>
/// <param name="Id">What survives a reboot: a UUID, serial number or PCI address. The name, if there is nothing else.</param>
/// <param name="Name">The <c>device</c> attribute of its metrics.</param>
internal sealed record KnownPart(string Id, string Name);

/// <summary>
/// The parts that the machine has had, and the best state of each. A part that is gone has failed; one that never was better has not,
/// such as a fan that nobody plugged in. The file is read again when it changes, so a part can be forgotten while the agent runs.
/// </summary>
/// <param name="file">
/// One line per part: the best state as a number, the type and the id, separated by spaces; then a tab and the name, if the part is
/// expected to stay. Null: nothing is stored.
/// </param>
internal sealed class HardwareInventory(string? file = null)
{
    public const string FileName = "hardware";

    // Names that change at each reading must not fill the disk.
    private const int MaxParts = 1000;

    private readonly Dictionary<(string Type, string Id), (long Best, string? Name)> _parts = [];
    private readonly Dictionary<(string Type, string Id), long> _missingSince = [];
    private DateTime? _fileTime;

    public IReadOnlyList<(string Type, string Id, string? Name)> All()
    {
        Refresh();
        return [.. _parts.Select(p => (p.Key.Type, p.Key.Id, p.Value.Name))];
    }

    /// <summary>The parts of a type that are expected to stay.</summary>
    public List<KnownPart> Expected(string type) =>
        [.. All().Where(p => p.Type == type && p.Name is not null).Select(p => new KnownPart(p.Id, p.Name!))];

    /// <summary>The highest number of a part so far, including this one.</summary>
    public long Best(string type, string id, long now)
    {
        Refresh();
        var isKnown = _parts.TryGetValue((type, id), out var part);
        if (isKnown ? now > part.Best : _parts.Count < MaxParts)
        {
            _parts[(type, id)] = (now, part.Name);
            TrySave();
        }

        return Math.Max(part.Best, now);
    }

    /// <summary>Records the parts that are present, and returns those that are missing.</summary>
    /// <param name="tick">The current tick.</param>
    /// <param name="grace">Ticks for which the state of a missing part is unknown, before it is failed.</param>
    public IReadOnlyList<(KnownPart Part, PartState? State)> Track(string type, IReadOnlyList<KnownPart> present, long tick, int grace = 0)
    {
        if (present.Count == 0 && _fileTime is not null && !_parts.Any(p => p.Key.Type == type))
        {
            return [];
        }

        var missing = Expected(type).FindAll(known => !present.Any(p => p.Id == known.Id));
        var hasChanged = false;
        foreach (var part in present.DistinctBy(p => p.Id))
        {
            _missingSince.Remove((type, part.Id));
            var isKnown = _parts.TryGetValue((type, part.Id), out var before);
            if (before.Name == part.Name || (!isKnown && _parts.Count >= MaxParts))
            {
                continue;
            }

            // A new part replaces a missing one of the same name, or one whose name was its only id and may have changed.
            if (before.Name is null && (missing.Find(m => m.Name == part.Name) ?? missing.Find(m => m.Id == m.Name)) is { } replaced)
            {
                missing.Remove(replaced);
                _parts.Remove((type, replaced.Id));
            }

            _parts[(type, part.Id)] = (Math.Max(1, before.Best), part.Name);
            hasChanged = true;
        }

        if (hasChanged)
        {
            TrySave();
        }

        return missing.ConvertAll(part =>
        {
            _missingSince.TryAdd((type, part.Id), tick);
            PartState? state = tick - _missingSince[(type, part.Id)] >= grace ? PartState.Failed : null;

            // The kernel gives the name to the next device, which must not be mistaken for the failed one.
            return (present.Any(p => p.Name == part.Name) ? part with { Name = $"{part.Id} (was {part.Name})" } : part, state);
        });
    }

    /// <summary>Forgets a part that the agent knows to be removed on purpose.</summary>
    public void Remove(string type, string id)
    {
        Refresh();
        if (_parts.Remove((type, id)))
        {
            TrySave();
        }
    }

    /// <summary>Forgets all parts with this name or id, and returns them.</summary>
    /// <exception cref="IOException">The file can't be read or written.</exception>
    public IReadOnlyList<(string Type, string Id, string? Name)> Forget(string nameOrId)
    {
        var found = All().Where(p => p.Id == nameOrId || p.Name == nameOrId).ToList();
        found.ForEach(p => _parts.Remove((p.Type, p.Id)));
        if (found.Count > 0)
        {
            Save();
        }

        return found;
    }

    private void Refresh()
    {
        var time = file is null ? default : File.GetLastWriteTimeUtc(file);
        if (time == _fileTime)
        {
            return;
        }

        var lines = File.Exists(file) ? File.ReadAllLines(file) : [];
        _fileTime = time;
        _parts.Clear();
        foreach (var fields in lines.Select(line => line.Split('\t', 2)))
        {
            if (fields[0].Split(' ', 3) is [var number, var type, var id]
                && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var best))
            {
                _parts[(type, id)] = (best, fields is [_, var name] ? SafeName.Of(name) : null);
            }
        }
    }

    private void Save()
    {
        if (file is null)
        {
            return;
        }

        var text = string.Concat(_parts.Select(p => string.Create(
            CultureInfo.InvariantCulture, $"{p.Value.Best} {p.Key.Type} {p.Key.Id}{(p.Value.Name is null ? "" : "\t")}{p.Value.Name}\n")));
        FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes(text), FileModes.OwnerFile);
        _fileTime = File.GetLastWriteTimeUtc(file);
    }

    private void TrySave()
    {
        try
        {
            Save();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk is full: it is remembered until the process ends, and written with the next change.
        }
    }
}

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Reads and validates one config file. Implementations must be thread-safe.</summary>
internal interface IConfigFileReader<T>
{
    /// <summary>Gets the name under which the last valid version is stored.</summary>
    string Name { get; }

    string FilePath { get; }

    /// <summary>Gets the kinds of stored entries that can make an invalid file valid, such as a receiver referenced by a route.</summary>
    IEnumerable<string> StoredDependencies => [];

    /// <param name="getOverride">See <see cref="HoconFile.ReadWithOverrides"/>.</param>
    /// <param name="filter">If set, invalid entries and those with a <see cref="MisleadingValue"/> are skipped.</param>
    /// <exception cref="HoconException">The file is invalid.</exception>
    T ReadContent(ConfigSnapshot store, Func<string, string?>? getOverride, InvalidEntryFilter? filter);

    /// <summary>Adds the new, valid entries of an invalid file to its last valid version.</summary>
    T AddNewEntries(T lastValid, T current);

    /// <summary>Returns the names of the entries in effect, such as "check shop". The content is null if the file is missing.</summary>
    IEnumerable<string> ListEntries(T? content);

    IReadOnlyList<MisleadingValue> GetMisleadingValues(T content);

    /// <summary>Loads the secret files that the content refers to, and returns their paths.</summary>
    IEnumerable<string> LoadSecrets(T content) => [];
}

/// <summary>The result of reading a config file.</summary>
/// <param name="LastValid">The last valid content, or null if the file was missing or has never been valid.</param>
/// <param name="Error">The error in the file, or null if it is valid or missing.</param>
internal sealed record FileState<T>(T? LastValid, HoconException? Error = null, FileFallback<T>? Fallback = null)
    where T : class
{
    /// <summary>Gets whether the file has been valid or missing at any time since the seed started.</summary>
    public bool HasBeenValid { get; init; } = Error is null;

    /// <summary>Gets the file and the includes from which <see cref="LastValid"/> was read.</summary>
    public IReadOnlyCollection<string> Paths { get; init; } = [];

    /// <summary>Gets a problem for each file or include whose deletion removed entries. The source of the problem is the path.</summary>
    public IReadOnlyList<ConfigProblem> MissingFiles { get; init; } = [];

    public IReadOnlyList<ConfigProblem> UnreadableSecrets { get; init; } = [];

    /// <summary>Gets a problem for each <see cref="MisleadingValue"/> that is in effect.</summary>
    public IReadOnlyList<ConfigProblem> MisleadingValues { get; init; } = [];

    /// <summary>Gets the problems that do not make the file invalid.</summary>
    public IEnumerable<ConfigProblem> Warnings => MissingFiles.Concat(UnreadableSecrets).Concat(MisleadingValues);

    /// <summary>Gets the content that is in effect, or null if there is none.</summary>
    public T? Content => Fallback?.Content ?? LastValid;

    public string ErrorMessage => Error?.Message ?? "";

    /// <summary>Gets a description of the fallback that applies while the file is invalid.</summary>
    public string Effect => Fallback?.Effect ?? FileFallback.NoEffect;
}

/// <summary>
/// Rereads a config file when the file, one of its includes or one of its secret files changes. The file does not have to exist. This type
/// is thread-safe.
/// </summary>
internal sealed class WatchedFile<T>(IConfigFileReader<T> reader, IConfigSource config)
    where T : class
{
    private readonly Lock _lock = new();
    private Dictionary<string, FileStamp>? _polledStamps;
    private Reading? _latest;
    private volatile FileState<T> _settled = new(LastValid: null) { HasBeenValid = false };

    /// <summary>Gets the latest debounced version. Does not access the file.</summary>
    public FileState<T> Settled => _settled;

    /// <summary>Returns the version on disk, bypassing the debounce so that callers can read their own writes.</summary>
    public FileState<T> ReadLatest() => FileReadScope.Read(this, () =>
    {
        lock (_lock)
        {
            return ReadIfChanged(GetStamps());
        }
    });

    /// <summary>
    /// Updates <see cref="Settled"/>. Editors may truncate a file before writing it, so a change applies only after two consecutive polls
    /// see the same state.
    /// </summary>
    public void Poll()
    {
        lock (_lock)
        {
            var stamps = GetStamps();
            if (_polledStamps is null || AreEqual(stamps, _polledStamps))
            {
                _settled = ReadIfChanged(stamps);
                stamps = _latest!.Stamps;
            }

            _polledStamps = stamps;
        }
    }

    private static bool AreEqual(Dictionary<string, FileStamp> first, Dictionary<string, FileStamp> second) =>
        first.Count == second.Count && first.All(file => second.TryGetValue(file.Key, out var stamp) && stamp == file.Value);

    private Dictionary<string, FileStamp> GetStamps() =>
        (_latest?.Stamps.Keys ?? (IEnumerable<string>)[reader.FilePath]).ToDictionary(path => path, GuardedFile.GetStamp);

    private FileState<T> ReadIfChanged(Dictionary<string, FileStamp> stamps)
    {
        var store = config.Current;
        if (_latest is null || !AreEqual(stamps, _latest.Stamps) || (_latest.State.Error is not null && ShouldRetry(_latest.Store, store)))
        {
            _latest = Read(stamps, store);
        }

        return _latest.State;
    }

    private bool ShouldRetry(ConfigSnapshot previous, ConfigSnapshot store) =>
        reader.StoredDependencies.Append(SharedFile.Kind).Any(kind => !ReferenceEquals(previous.GetAll(kind), store.GetAll(kind)));

    /// <param name="knownStamps">File stamps captured before the read, so that a concurrent change triggers a reload.</param>
    private Reading Read(Dictionary<string, FileStamp> knownStamps, ConfigSnapshot store)
    {
        var stamps = new Dictionary<string, FileStamp> { [reader.FilePath] = knownStamps[reader.FilePath] };
        FileState<T> state;
        try
        {
            var isMissing = stamps[reader.FilePath] == default;
            var valid = isMissing ? null : reader.ReadContent(store, GuardedFile.ReadHocon(Watch), filter: null);
            if (valid is not null)
            {
                RejectNewMisleadingValues(valid, store);
            }

            var missingPaths = stamps.Keys.Where(path => stamps[path] == default).ToList();
            state = new(valid)
            {
                Paths = [.. stamps.Keys.Except(missingPaths)],
                MissingFiles = new MissingFileDetector<T>(reader, store).Find(_settled.HasBeenValid ? _settled : null, valid, missingPaths),
            };
        }
        catch (HoconException e)
        {
            var fallback = new FileFallbackReader<T>(reader, store).Find(_settled.LastValid, _settled.Fallback);
            state = _settled with { Error = e, Fallback = fallback };
        }

        List<ConfigProblem> unreadableSecrets = [];
        if (state.Content is { } content)
        {
            var misleading = reader.GetMisleadingValues(content)
                .Select(value => new ConfigProblem($"{reader.Name} (line {value.Origin.Line})", $"{value.Origin}: {value.Text}"));
            state = state with { MisleadingValues = [.. misleading] };
            foreach (var path in reader.LoadSecrets(content))
            {
                Watch(path);
                if (stamps[path] == FileStamp.Unreadable)
                {
                    var hint = "check its permissions, its directory and any link target";
                    unreadableSecrets.Add(new ConfigProblem(path, $"cannot read secret file {path} of {reader.Name}; {hint}"));
                }
            }
        }

        return new Reading(state with { UnreadableSecrets = unreadableSecrets }, stamps, store);

        string? Watch(string path)
        {
            stamps.TryAdd(path, knownStamps.TryGetValue(path, out var stamp) ? stamp : GuardedFile.GetStamp(path));
            return null;
        }
    }

    /// <summary>Accepts the values of the previous version, and all values of a file without one, so that no upgrade disables it.</summary>
    private void RejectNewMisleadingValues(T content, ConfigSnapshot store)
    {
        if (reader.GetMisleadingValues(content) is not { Count: > 0 } values)
        {
            return;
        }

        T?[] previous = [_settled.LastValid, new FileFallbackReader<T>(reader, store).ReadStored()];
        if (previous is [null, null] && !_settled.HasBeenValid)
        {
            return;
        }

        var known = previous.OfType<T>().SelectMany(reader.GetMisleadingValues).Select(value => value.Text).ToHashSet();
        if (values.FirstOrDefault(value => !known.Contains(value.Text)) is { } added)
        {
            throw added.ToException();
        }
    }

    private sealed record Reading(FileState<T> State, Dictionary<string, FileStamp> Stamps, ConfigSnapshot Store);
}

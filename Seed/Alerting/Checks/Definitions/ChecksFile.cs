using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>
/// Combines the user's checks file and the stored checks. The file is optional and can be created or deleted at runtime. If the file is
/// invalid, a <see cref="FileFallback{T}"/> is used, and changes to stored checks are still applied.
/// </summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class ChecksFile(string path, Func<string, string?> environment, IConfigSource config)
{
    public const string Kind = "checks";

    private const int MaxLinesPerCheck = 100;

    private static readonly string TooManyChecksError = $"too many checks (max {CheckReader.MaxChecks})";

    private readonly FileChangeDetector _changeDetector = new(path);
    private readonly ParsedEntryCache<(Check? Check, PausedCheck? Paused)> _storedChecks = new(Kind, (name, body) =>
        CheckReader.Read(name, body) is { } check ? (check, null) : (null, CheckReader.ReadPaused(name, body)));

    private FileContent? _file;
    private FileFallback<FileContent>? _fallback;
    private bool _hasUnappliedFile;
    private ConfigSnapshot _appliedSnapshot = ConfigSnapshot.Empty;

    /// <summary>Gets the error in the file at the last reload, or an empty string if it was valid.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Gets a description of what is used in place of the file while it is invalid.</summary>
    public string Effect => _fallback?.Effect ?? FileFallback.NoEffect;

    /// <summary>Gets the errors that prevent configured checks from running.</summary>
    public IReadOnlyList<ConfigProblem> Problems => ConfigProblems.Describe(SharedFile.ChecksName, Error, _fallback, _storedChecks.Skipped);

    /// <summary>Gets a warning for each stored check that was skipped during the last reload.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>Gets the checks that were disabled as of the last reload.</summary>
    public IReadOnlyCollection<PausedCheck> Paused { get; private set; } = [];

    public IReadOnlyCollection<string> PausedNames { get; private set; } = [];

    /// <summary>Gets whether the last reload included all checks of a valid version of the file.</summary>
    public bool IsComplete => _fallback?.IsComplete ?? _file is not null;

    /// <summary>Gets whether stored checks have changed since the last reload. Does not access the file.</summary>
    public bool HasStoredChanges => !ReferenceEquals(config.Current.GetAll(Kind), _appliedSnapshot.GetAll(Kind));

    /// <summary>Returns the reloaded checks, or null if nothing has changed since the last call.</summary>
    /// <exception cref="HoconException">The file is invalid. Thrown once per change.</exception>
    public IReadOnlyList<Check>? ReloadIfChanged()
    {
        var snapshot = config.Current;
        if (_changeDetector.HasChanged())
        {
            try
            {
                _file = _changeDetector.Exists ? ReadGuarded() : FileContent.Empty;
                _fallback = null;
                Error = "";
            }
            catch (HoconException e)
            {
                Error = e.Message;
                _fallback = new FileFallbackReader<FileContent>(SharedFile.ChecksName, path, ReadGuarded, MergeContent)
                    .Find(snapshot, ReferenceEquals(_file, FileContent.Empty) ? null : _file, _fallback);
                _hasUnappliedFile = _fallback is not null;
                throw;
            }
        }
        else if (!_hasUnappliedFile && ReferenceEquals(snapshot.GetAll(Kind), _appliedSnapshot.GetAll(Kind)))
        {
            return null;
        }

        _appliedSnapshot = snapshot;
        _hasUnappliedFile = false;
        return Merge(_fallback?.Content ?? _file ?? FileContent.Empty, snapshot);
    }

    /// <summary>Resets change detection so that the next call reloads the checks.</summary>
    public void Reset()
    {
        _changeDetector.Reset();
        _appliedSnapshot = ConfigSnapshot.Empty;
        _file = null;
        _fallback = null;
    }

    /// <summary>Returns the entries of a file as blocks, including disabled checks. An address is expanded to a block.</summary>
    public static Dictionary<string, HoconObject> GetEntries(HoconObject file) => LegacyKeyMap.ChecksFile.Upgrade(file).Fields
        .Where(field => field.Value is HoconObject or HoconScalar { IsNull: false })
        .ToDictionary(field => field.Key, field => field.Value as HoconObject ?? ExpandAddress((HoconScalar)field.Value));

    /// <summary>
    /// Removes a check by deleting its lines, provided that no other check is affected. A check that shares a line with another check or
    /// comes from an included file is set to null at the end of the file instead.
    /// </summary>
    /// <param name="otherNames">The names of the other checks in the file.</param>
    /// <returns>False if the check was not found.</returns>
    public static bool Remove(string path, string name, Func<string, string?> environment, out IReadOnlyList<string> otherNames)
    {
        IEnumerable<KeyValuePair<string, HoconValue>> ReadFields(string file) =>
            HoconFile.Read(file, environment).Fields.Where(f => f.Value is not HoconScalar { IsNull: true });

        static HashSet<string> Serialize(IEnumerable<KeyValuePair<string, HoconValue>> fields) =>
            [.. fields.Select(f => $"{f.Key} = {f.Value.ToHocon()}")];

        var fields = ReadFields(path).ToList();
        otherNames = [.. fields.Select(f => f.Key).Where(k => k != name)];
        if (fields.Find(f => f.Key == name).Value is not { } removed)
        {
            return false;
        }

        var remaining = Serialize(fields.Where(f => f.Key != name));
        for (var lineCount = 1; lineCount <= MaxLinesPerCheck; lineCount++)
        {
            try
            {
                return ConfigFileEditor.RemoveLines(
                    path, removed.Origin.Line, lineCount, file => Serialize(ReadFields(file)).SetEquals(remaining)
                        ? true
                        : throw new HoconException(removed.Origin, "the removal would affect other checks"));
            }
            catch (HoconException)
            {
                // The check spans more lines, so retry with a larger range.
            }
        }

        return ConfigFileEditor.Append(
            path, "", $"{HoconPath.Render([name])} = null\n", file => Serialize(ReadFields(file)).SetEquals(remaining));
    }

    /// <summary>Reads the file, if it exists, and combines it with the stored checks.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public IReadOnlyList<Check> Read() => Merge(Path.Exists(path) ? ReadFile() : FileContent.Empty, config.Current);

    /// <summary>Reads and validates a file, and returns its checks and their blocks.</summary>
    /// <param name="filter">If set, invalid checks are skipped.</param>
    /// <exception cref="HoconException">The file is invalid. Viewers can see the message, so tokens in URLs are masked.</exception>
    public static (IReadOnlyList<Check> Checks, Dictionary<string, HoconObject> Entries) Parse(
        string path, Func<string, string?> environment, Func<string, string?>? getOverride = null, InvalidEntryFilter? filter = null)
    {
        HoconObject Read(Func<string, string?> variables) => HoconFile.ReadWithOverrides(path, variables, fallback: null, getOverride);

        try
        {
            var file = filter is null ? Read(environment) : RemoveInvalidChecks(InvalidEntryFilter.Parse(environment, Read), filter);
            return (CheckReader.Read(file), GetEntries(file));
        }
        catch (HoconException e)
        {
            throw Redact(e);
        }
    }

    /// <summary>Adds the new entries of an invalid file to its last valid version, unless the result exceeds the limit.</summary>
    public static Dictionary<string, HoconObject> MergeEntries(
        Dictionary<string, HoconObject> lastValid, Dictionary<string, HoconObject> current) =>
        lastValid.UnionBy(current, entry => entry.Key).ToDictionary() is { Count: <= CheckReader.MaxChecks } merged ? merged : lastValid;

    private static FileContent MergeContent(FileContent lastValid, FileContent current) =>
        MergeEntries(lastValid.Entries, current.Entries) is var entries && entries == lastValid.Entries ? lastValid : new FileContent(
            [.. lastValid.Checks, .. current.Checks.Where(check => !lastValid.Entries.ContainsKey(check.Name))],
            [.. lastValid.Paused, .. current.Paused.Where(check => !lastValid.Entries.ContainsKey(check.Name))],
            entries);

    private static HoconException Redact(HoconException error) => new(error.Origin, CheckTarget.RedactMessage(error.Problem));

    private static HoconObject RemoveInvalidChecks(HoconObject file, InvalidEntryFilter filter)
    {
        var count = 0;
        return new HoconObject([.. file.Fields.Where(field => filter.Accept(field.Key, field.Value, () => Validate(field)))], file.Origin);

        void Validate(KeyValuePair<string, HoconValue> field)
        {
            try
            {
                count += CheckReader.Read(new HoconObject([field], file.Origin)).Count;
            }
            catch (HoconException e)
            {
                throw Redact(e);
            }

            if (count > CheckReader.MaxChecks)
            {
                throw new HoconException(field.Value.Origin, TooManyChecksError);
            }
        }
    }

    private static HoconObject ExpandAddress(HoconScalar address) =>
        new([new((CheckTarget.ParseAddress(address.Text).Target?.Kind ?? CheckKind.Http).Word(), address)], address.Origin);

    private FileContent ReadGuarded(Func<string, string?>? getOverride = null, InvalidEntryFilter? filter = null) =>
        ReadFile(GuardedFile.ReadHocon(getOverride), filter);

    private FileContent ReadFile(Func<string, string?>? getOverride = null, InvalidEntryFilter? filter = null)
    {
        var (checks, entries) = Parse(path, environment, getOverride, filter);
        List<PausedCheck> paused =
            [.. entries.Keys.Except(checks.Select(check => check.Name)).Select(name => CheckReader.ReadPaused(name, entries[name]))];

        // Keep only the source positions so that the syntax tree can be garbage collected.
        return new FileContent(checks, paused, entries.ToDictionary(e => e.Key, e => new HoconObject([], e.Value.Origin)));
    }

    private List<Check> Merge(FileContent file, ConfigSnapshot snapshot)
    {
        var warnings = new List<string>();
        var entries = _storedChecks.GetAll(snapshot, file.Entries, warnings);
        var stored = entries.Select(entry => entry.Value.Check).OfType<Check>().ToList();
        Paused = [.. file.Paused, .. entries.Select(entry => entry.Value.Paused).OfType<PausedCheck>()];
        PausedNames = Paused.Select(check => check.Name).ToHashSet(StringComparer.Ordinal);
        var capacity = CheckReader.MaxChecks - file.Checks.Count;
        warnings.AddRange(stored.Skip(capacity).Select(check => _storedChecks.Skip(check.Name, TooManyChecksError)));
        Warnings = warnings;
        return [.. file.Checks.Concat(stored.Take(capacity)).OrderBy(check => check.Name, StringComparer.Ordinal)];
    }

    private sealed record FileContent(
        IReadOnlyList<Check> Checks, IReadOnlyList<PausedCheck> Paused, Dictionary<string, HoconObject> Entries)
    {
        public static FileContent Empty { get; } = new([], [], []);
    }
}

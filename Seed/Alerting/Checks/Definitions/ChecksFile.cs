using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <param name="Entries">The HOCON block of each check, including paused checks.</param>
internal sealed record ChecksFileContent(
    IReadOnlyList<Check> Checks, IReadOnlyList<PausedCheck> Paused, IReadOnlyDictionary<string, HoconObject> Entries)
{
    public static ChecksFileContent Empty { get; } = new([], [], ImmutableDictionary<string, HoconObject>.Empty);

    public IReadOnlyList<MisleadingValue> MisleadingValues { get; init; } = [];

    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>The checks defined in the file, merged with the stored checks.</summary>
/// <param name="Warnings">The warnings about the file, and one for each stored check that is skipped.</param>
/// <param name="Problems">The errors that prevent configured checks from running.</param>
internal sealed record LoadedChecks(
    IReadOnlyList<Check> Enabled,
    IReadOnlyCollection<PausedCheck> Paused,
    FileState<ChecksFileContent> File,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<ConfigProblem> Problems)
{
    public static LoadedChecks Empty { get; } = new([], [], new(LastValid: null), [], []);

    public IReadOnlyCollection<string> PausedNames { get; } = Paused.Select(check => check.Name).ToHashSet(StringComparer.Ordinal);

    /// <summary>Gets the names from the same configuration snapshot, because a rename updates checks in the same transaction.</summary>
    public AssignedNames NodeNames { get; init; } = AssignedNames.Empty;

    /// <summary>Gets whether all checks from a valid version of the file are included.</summary>
    public bool IsComplete => File.Fallback?.IsComplete ?? File.HasBeenValid;
}

/// <summary>Reads the user's checks file and merges it with the stored checks.</summary>
/// <param name="environment">Resolves <c>${?…}</c> substitutions, which are used for secrets.</param>
internal sealed class ChecksFile(string path, Func<string, string?> environment, IConfigSource config)
    : IConfigFileReader<ChecksFileContent>
{
    public const string Kind = "checks";

    private static string TooManyChecksError => $"too many checks (max {CheckReader.MaxChecks})";

    private readonly ParsedEntryCache<(Check? Check, PausedCheck? Paused)> _storedChecks = new(Kind, (name, body) =>
        CheckReader.Read(name, body) is { } check ? (check, null) : (null, CheckReader.ReadPaused(name, body)));

    public string Name => SharedFile.ChecksName;

    public string FilePath => path;

    public static bool HasSameEntries(ConfigSnapshot first, ConfigSnapshot second) =>
        ReferenceEquals(first.GetAll(Kind), second.GetAll(Kind))
        && ReferenceEquals(first.GetAll(AssignedNames.Kind), second.GetAll(AssignedNames.Kind));

    /// <summary>Returns the entries of a file as blocks, including disabled checks. An address is expanded to a block.</summary>
    public static Dictionary<string, HoconObject> GetEntries(HoconObject file) => file.Fields
        .Where(field => field.Value is HoconObject or HoconScalar { IsNull: false })
        .ToDictionary(field => field.Key, field => field.Value as HoconObject ?? CheckTarget.ExpandAddress((HoconScalar)field.Value));

    /// <summary>Reads the file, if it exists, and combines it with the stored checks.</summary>
    /// <exception cref="HoconException">The file is invalid.</exception>
    public LoadedChecks Read()
    {
        var store = config.Current;
        var isMissing = PathProbe.GetKind(path) == PathKind.Missing;
        var content = isMissing ? null : ReadContent(store, getOverride: null, filter: null);
        MisleadingValue.ThrowIfAny(content?.MisleadingValues ?? []);
        return Merge(new(content), store);
    }

    /// <exception cref="HoconException">The file is invalid. Viewers can see the message, so tokens in URLs are masked.</exception>
    public ChecksFileContent ReadContent(ConfigSnapshot store, Func<string, string?>? getOverride, InvalidEntryFilter? filter)
    {
        List<string> warnings = [];
        HoconObject Parse(Func<string, string?> variables) =>
            FormerKeys.Rename(HoconFile.ReadWithOverrides(path, variables, fallback: null, getOverride), [Kind], warnings);

        try
        {
            List<MisleadingValue> misleading = [];
            var file = filter is null
                ? ImplicitDurations.AddUnits(Parse(environment), [Kind], misleading)
                : RemoveInvalidChecks(InvalidEntryFilter.Parse(environment, Parse), filter);
            var checks = CheckReader.Read(file);
            var entries = GetEntries(file);
            var paused = entries.Keys.Except(checks.Select(check => check.Name))
                .Select(name => CheckReader.ReadPaused(name, entries[name]));
            return new ChecksFileContent(checks, [.. paused], entries) { MisleadingValues = misleading, Warnings = warnings };
        }
        catch (HoconException e)
        {
            throw Redact(e);
        }
    }

    /// <summary>Returns the last valid version unchanged if the result would exceed the maximum number of checks.</summary>
    public ChecksFileContent AddNewEntries(ChecksFileContent lastValid, ChecksFileContent current)
    {
        var entries = lastValid.Entries.UnionBy(current.Entries, entry => entry.Key).ToDictionary();
        return entries.Count > CheckReader.MaxChecks ? lastValid : lastValid with
        {
            Checks = [.. lastValid.Checks, .. current.Checks.Where(check => !lastValid.Entries.ContainsKey(check.Name))],
            Paused = [.. lastValid.Paused, .. current.Paused.Where(check => !lastValid.Entries.ContainsKey(check.Name))],
            Entries = entries,
        };
    }

    public IReadOnlyList<MisleadingValue> GetMisleadingValues(ChecksFileContent content) => content.MisleadingValues;

    public IEnumerable<string> ListEntries(ChecksFileContent? content) => content?.Entries.Keys.Select(name => $"check {name}") ?? [];

    /// <summary>Merges the stored checks, parsing only those that have changed since the last call. Not thread-safe.</summary>
    public LoadedChecks Merge(FileState<ChecksFileContent> state, ConfigSnapshot store)
    {
        var file = state.Content ?? ChecksFileContent.Empty;
        var warnings = file.Warnings.ToList();
        var entries = _storedChecks.GetAll(store, file.Entries, warnings);
        var stored = entries.Select(entry => entry.Value.Check).OfType<Check>().ToList();
        var capacity = CheckReader.MaxChecks - file.Checks.Count;
        warnings.AddRange(stored.Skip(capacity).Select(check => _storedChecks.Skip(check.Name, TooManyChecksError)));
        return new LoadedChecks(
            [.. file.Checks.Concat(stored.Take(capacity)).OrderBy(check => check.Name, StringComparer.Ordinal)],
            [.. file.Paused, .. entries.Select(entry => entry.Value.Paused).OfType<PausedCheck>()],
            state,
            warnings,
            ConfigProblems.Describe(Name, state, [.. _storedChecks.Skipped]))
        {
            NodeNames = AssignedNames.From(store),
        };
    }

    private static HoconException Redact(HoconException error) => new(error.Origin, CheckTarget.RedactMessage(error.Problem))
    {
        MissingKey = error.MissingKey,
        IsInvalidName = error.IsInvalidName,
        Detail = error.Detail is { } detail ? CheckTarget.RedactMessage(detail) : null,
    };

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
}

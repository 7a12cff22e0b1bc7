using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.Configuration.ConfigService;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Validates the change of one entry against a snapshot. Methods throw <see cref="ConfigError"/> to reject it.</summary>
internal static class EntryValidator
{
    public static void ValidateName(string name)
    {
        if (name.Length > MaxNameLength || name.All(c => c == '.') || name.Any(c => c == '/' || char.IsControl(c)))
        {
            var detail = $"must be 1 to {MaxNameLength} printable characters, must not contain '/' and must not consist only of dots";
            throw new ConfigError(QueryRefusal.Unspecified, $"the name {detail}") { IsInvalidName = true, Detail = detail };
        }
    }

    public static HoconObject? ReadStored(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        snapshot.Find(kind.Name, name) is { } entry ? ReadBody(entry) : null;

    public static HoconObject ParseBody(IConfigKind kind, string name, string text)
    {
        try
        {
            return Encoding.UTF8.GetByteCount(text) <= MaxBodyBytes
                ? HoconReader.Read(text, $"{kind.Name}/{name}")
                : throw new ConfigError(QueryRefusal.TooLarge, $"the entry exceeds the maximum size of {MaxBodyBytes >> 10} KiB");
        }
        catch (HoconException e)
        {
            throw new ConfigError(QueryRefusal.Unspecified, e.Message, e);
        }
    }

    /// <summary>The current item is redacted, so its secrets are kept only if their destination is unchanged.</summary>
    public static HoconObject AddOmittedKeys(HoconObject body, ConfigItem? current)
    {
        var stored = current is null ? HoconObject.Empty : HoconReader.Read(current.Body, current.Name);
        return new HoconObject([.. body.Fields.UnionBy(stored.Fields, field => field.Key)], body.Origin);
    }

    public static PreparedChange PrepareBody(IConfigKind kind, string name, HoconObject body, ConfigSnapshot snapshot, Caller caller)
    {
        var text = ConfigJson.Serialize(body);
        if (text.Contains(ConfigSecrets.Placeholder, StringComparison.Ordinal))
        {
            text = ConfigJson.Serialize(ConfigSecrets.Restore(kind, body, ReadStored(kind, name, snapshot)));
        }

        // Parse the body again so that each value has a unique position, which identifies the field in errors.
        return Prepare(kind, name, ParseBody(kind, name, text), snapshot, caller);
    }

    public static PreparedChange Prepare(IConfigKind kind, string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        var fields = body ?? HoconObject.Empty;
        try
        {
            FormerKeys.Reject(fields, [kind.Name, name]);
            var prepared = kind.Prepare(name, body, snapshot, caller);
            return prepared with
            {
                Warnings = [.. prepared.Warnings.Select(Scrub)],
                FieldWarnings =
                [
                    .. prepared.FieldWarnings
                        .Select(warning => new FieldWarning(warning) { Text = Scrub(warning.Text), Detail = Scrub(warning.Detail) }),
                ],
            };
        }
        catch (HoconException e)
        {
            throw CreateError(kind, fields, e);
        }

        string Scrub(string text) => ConfigSecrets.Scrub(kind, fields, text);
    }

    public static HoconObject FromPortable(IConfigKind kind, HoconObject body)
    {
        try
        {
            return kind.FromPortable(body);
        }
        catch (HoconException e)
        {
            throw CreateError(kind, body, e);
        }
    }

    /// <param name="candidates">The names to suggest for a misspelling.</param>
    public static ConfigError CreateNotFoundError(string kindName, string name, IEnumerable<string> candidates)
    {
        var detail = "not found" + SpellingSuggester.FormatHint(name, candidates);
        return new ConfigError(QueryRefusal.NotFound, $"{kindName}/{FreeTextTruncator.Truncate(name)} {detail}") { Detail = detail };
    }

    public static void EnsureNotInFile(IConfigKind kind, ConfigItem? current)
    {
        if (current is { Source: ConfigItemSource.File })
        {
            throw new ConfigError(
                QueryRefusal.Conflict,
                $"{kind.Name}/{current.Name} is defined in {current.File}{(current.Line > 0 ? $":{current.Line}" : "")} and is read-only; "
                    + "edit the file instead");
        }
    }

    public static void CheckPrecondition(IConfigKind kind, string name, ConfigPrecondition? precondition, ConfigItem? current)
    {
        if (precondition is not null && precondition.HasChanged(current))
        {
            throw new ConfigError(
                QueryRefusal.PreconditionFailed,
                current is null ? $"{kind.Name}/{name} does not exist" : $"{kind.Name}/{name} has changed; reload it and retry");
        }

        if (precondition is not null && precondition.IsExcluded(current))
        {
            throw new ConfigError(QueryRefusal.PreconditionFailed, $"{kind.Name}/{name} already exists; choose a different name");
        }
    }

    public static void EnsureCapacity(IConfigKind kind, ConfigSnapshot snapshot, ConfigSnapshot updated)
    {
        var before = snapshot.GetAll(kind.Name);
        var after = updated.GetAll(kind.Name);
        if (after.Count > Math.Max(before.Count, MaxEntriesPerKind))
        {
            throw new ConfigError(QueryRefusal.Conflict, $"too many {kind.Name} (max {MaxEntriesPerKind}); delete unused entries first");
        }

        if (GetSize(after) is var size && size > MaxBytesPerKind && size > GetSize(before))
        {
            throw new ConfigError(
                QueryRefusal.Conflict, $"the stored {kind.Name} would exceed {MaxBytesPerKind >> 20} MiB; delete unused entries first");
        }

        static long GetSize(ImmutableSortedDictionary<string, ConfigEntry> entries) =>
            entries.Values.Sum(entry => (long)Encoding.UTF8.GetByteCount(entry.Body!));
    }

    public static ConfigSnapshot Apply(PreparedChange prepared, ConfigSnapshot snapshot, string author, long nowMs) =>
        prepared.Changes.Aggregate(snapshot, (current, change) => current.With(current.CreateEntry(change, author, nowMs)));

    /// <summary>Returns whether the entry already has the prepared content. The dependent changes are then unnecessary too.</summary>
    public static bool IsUnchanged(PreparedChange prepared, ConfigSnapshot snapshot)
    {
        var change = prepared.Changes[0];
        if (snapshot.Find(change.Kind, change.Name) is not { } entry || change.Body is null || entry.ExpiresMs != change.ExpiresMs)
        {
            return false;
        }

        // A corrupt entry is read as empty.
        return entry.Body == change.Body
            || (ReadBody(entry) is { Fields.Count: > 0 } stored && stored.HasSameContent(HoconReader.Read(change.Body, change.Name)));
    }

    private static ConfigError CreateError(IConfigKind kind, HoconObject body, HoconException error) =>
        new(QueryRefusal.Unspecified, ConfigSecrets.Scrub(kind, body, error.Problem))
        {
            Field = ConfigFields.GetFieldPath(body, error.Origin, error.MissingKey),
            Detail = ConfigSecrets.Scrub(kind, body, error.Detail ?? ""),
            IsInvalidName = error.IsInvalidName,
        };
}

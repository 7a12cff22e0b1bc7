using System.Security.Cryptography;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>
/// Reads and changes the entries of all kinds. Methods block the calling thread and throw <see cref="ConfigError"/> if a request is
/// rejected. The request pipeline checks permissions before it calls this service.
/// </summary>
internal sealed class ConfigService(IEnumerable<IConfigKind> kinds, ConfigStore store, TimeProvider time)
{
    public const int MaxBodyBytes = ConfigBody.MaxBytes;
    public const int MaxEntriesPerKind = 10_000;
    public const int MaxNameLength = 128;

    /// <summary>Keeps list responses, exports and each agent's check list below the maximum message size (4 MiB by default).</summary>
    public const int MaxBytesPerKind = 2 << 20;

    private readonly ImmutableSortedDictionary<string, IConfigKind> _kinds =
        kinds.ToImmutableSortedDictionary(kind => kind.Name, kind => kind, StringComparer.Ordinal);

    public ConfigSnapshot Snapshot => store.Current;

    public IConfigKind? FindKind(string name) => _kinds.GetValueOrDefault(name);

    public ConfigKindList ListKinds(Caller caller, string typesOf = "") => new()
    {
        Kinds =
        {
            _kinds.Values.Where(kind => caller.Has(kind.ReadPermission))
                .Select(kind => new ConfigKindInfo
                {
                    Name = kind.Name,
                    Writable = caller.Has(kind.WritePermission),
                    EntryTypes = { kind.Name == typesOf ? EntryTypes.Describe(typesOf) : [] },
                }),
        },
    };

    public ConfigList List(string kindName, bool disabledOnly = false)
    {
        var kind = GetKind(kindName);
        var snapshot = store.Current;
        var fileEntries = kind.GetFileEntries(snapshot);
        var problems = kind.GetProblems(snapshot);
        var names = GetNames(kind, fileEntries, snapshot).Where(name => !disabledOnly || GetBody(name)?.IsEnabled() == false);
        return new ConfigList { Items = { names.Select(name => Find(kind, name, fileEntries, problems, snapshot)!) } };

        HoconObject? GetBody(string name) =>
            fileEntries.GetValueOrDefault(name) ?? (snapshot.Find(kind.Name, name) is { } entry ? ReadBody(entry) : null);
    }

    public ConfigItem? Find(string kindName, string name) => Find(GetKind(kindName), name, store.Current);

    public ConfigItem Get(string kindName, string name) =>
        Find(kindName, name) ?? throw CreateNotFoundError(GetKind(kindName), name, store.Current);

    /// <summary>Validates a body without accessing the database, and returns it as it would be stored, including its secrets.</summary>
    public HoconObject Preview(string kindName, string name, string text, Caller caller)
    {
        var kind = GetKind(kindName);
        var prepared = PrepareBody(kind, name, ParseBody(kind, name, text), store.Current, caller);
        return ParseBody(kind, name, prepared.Changes[0].Body!);
    }

    public ConfigResult Put(PutConfig request, Caller caller)
    {
        var kind = GetKind(request.Kind);
        var name = request.Name;
        if (name.Length > MaxNameLength || name.All(c => c == '.') || name.Any(c => c == '/' || char.IsControl(c)))
        {
            var detail = $"must be 1 to {MaxNameLength} printable characters, must not contain '/' and must not consist only of dots";
            throw new ConfigError(QueryRefusal.Unspecified, $"the name {detail}") { IsInvalidName = true, Detail = detail };
        }

        var body = ParseBody(kind, name, request.Body);
        return Change(kind, name, request.DryRun, GetAuthor(request.User, caller), (current, snapshot) =>
        {
            EnsureNotInFile(kind, current);
            CheckPrecondition(kind, name, request.Precondition, current);
            var complete = kind.KeepsOmittedKeys ? AddOmittedKeys(body, current) : body;
            var prepared = PrepareBody(kind, name, complete, snapshot, caller);
            EnsureCapacity(kind, prepared, snapshot);
            return prepared;
        });
    }

    public (List<BatchOutcome> Outcomes, List<string> Warnings) PutAll(
        string kindName, IReadOnlyList<BatchEntry> entries, bool isDryRun, string user, Caller caller) =>
        PutAll([.. entries.Select(entry => (kindName, entry))], isDryRun, user, caller);

    /// <summary>
    /// Stores all valid entries in one transaction. The entries of a kind must be adjacent and have distinct names, and can refer only to
    /// entries of the preceding kinds. An entry is skipped if the caller may not write its kind.
    /// </summary>
    public (List<BatchOutcome> Outcomes, List<string> Warnings) PutAll(
        IReadOnlyList<(string Kind, BatchEntry Entry)> entries, bool isDryRun, string user, Caller caller)
    {
        List<BatchOutcome> outcomes = [];
        if (entries.Count == 0)
        {
            return (outcomes, []);
        }

        var result = Change(GetKind(entries[0].Kind), "", isDryRun, GetAuthor(user, caller), (_, snapshot) =>
        {
            List<ConfigChange> allChanges = [];
            outcomes.Clear();
            foreach (var group in entries.GroupBy(item => GetKind(item.Kind), item => item.Entry))
            {
                List<ConfigChange> changes = [];
                var fileEntries = group.Key.GetFileEntries(snapshot);
                foreach (var entry in group)
                {
                    outcomes.Add(PrepareEntry(group.Key, entry, fileEntries, snapshot, changes));
                    entry.OnPrepared?.Invoke(outcomes[^1]);
                }

                snapshot = EnsureCapacity(group.Key, new PreparedChange([.. changes]), snapshot);
                allChanges.AddRange(changes);
            }

            return new PreparedChange([.. allChanges]);
        });
        return (outcomes, [.. result.Warnings]);

        BatchOutcome PrepareEntry(
            IConfigKind kind,
            BatchEntry entry,
            IReadOnlyDictionary<string, HoconObject> fileEntries,
            ConfigSnapshot snapshot,
            List<ConfigChange> changes)
        {
            if (!caller.Has(kind.WritePermission))
            {
                return new BatchOutcome("", $"your role cannot change {kind.Name}; ask an admin to repeat the import");
            }

            try
            {
                // Creating the item parses, redacts and serializes the stored body, which an unchanged entry does not need.
                var current = new Lazy<ConfigItem?>(() => Find(kind, entry.Name, fileEntries, kind.GetProblems(snapshot), snapshot));
                if (fileEntries.ContainsKey(entry.Name))
                {
                    EnsureNotInFile(kind, current.Value);
                }

                var prepared = PrepareBody(kind, entry.Name, entry.GetBody(current), snapshot, caller);
                var isUnchanged = prepared.Changes.All(change => snapshot.Find(change.Kind, change.Name)?.Body == change.Body);
                changes.AddRange(isUnchanged ? [] : prepared.Changes);
                if (entry.Origin is not null)
                {
                    changes.AddRange(ImportOrigin.GetChanges(snapshot, kind.Name, entry.Name, entry.Origin));
                }

                return new BatchOutcome(isUnchanged ? "unchanged" : current.Value is null ? "created" : "updated")
                {
                    Warnings = prepared.Warnings,
                };
            }
            catch (ConfigError e)
            {
                return new BatchOutcome("", e.Message);
            }
        }
    }

    public ConfigResult Delete(DeleteConfig request, Caller caller)
    {
        var kind = GetKind(request.Kind);
        var name = request.Name;
        return Change(kind, name, request.DryRun, GetAuthor(request.User, caller), (current, snapshot) =>
        {
            snapshot = snapshot.WithSuspended();

            // Allow deleting a stored entry that a file overrides. This happens when exported entries are pasted into the file.
            var isStored = snapshot.Find(kind.Name, name) is not null;
            if (!isStored)
            {
                EnsureNotInFile(kind, current);
            }

            CheckPrecondition(kind, name, request.Precondition, current);
            if (isStored)
            {
                var prepared = Prepare(kind, name, null, snapshot, caller);
                return prepared with { Changes = [.. prepared.Changes, .. ImportOrigin.GetChanges(snapshot, kind.Name, name, null)] };
            }

            if (current is null)
            {
                return kind.PrepareUnlistedDeletion(name, snapshot) ?? throw CreateNotFoundError(kind, name, snapshot);
            }

            throw new ConfigError(
                QueryRefusal.Conflict, $"{kind.Name}/{name} is built in and has no stored changes to delete; override it instead");
        });
    }

    public ConfigExport Export(string kindName)
    {
        var kind = GetKind(kindName);
        var snapshot = store.Current;
        var fileEntries = kind.GetFileEntries(snapshot);
        var text = kind.Export(
        [
            .. snapshot.GetAll(kind.Name).Values.Where(entry => !fileEntries.ContainsKey(entry.Name))
                .Select(entry => KeyValuePair.Create(entry.Name, ConfigSecrets.Redact(kind, ReadBody(entry)))),
        ]);
        var hasSecrets = text.Contains(ConfigSecrets.Placeholder, StringComparison.Ordinal);
        return new ConfigExport
        {
            Text = hasSecrets
            ? $"# Secrets are not exported. Replace each {ConfigSecrets.Placeholder} with the actual value.\n{text}"
            : text
        };
    }

    /// <param name="user">The author set by the request pipeline, or an empty string if the request bypassed the pipeline.</param>
    private static string GetAuthor(string user, Caller caller) => user.Length > 0 ? user : caller.Name;

    private static IEnumerable<string> GetNames(
        IConfigKind kind, IReadOnlyDictionary<string, HoconObject> fileEntries, ConfigSnapshot snapshot) =>
        kind.Sort(fileEntries.Keys.Union(snapshot.GetAll(kind.Name).Keys).Union(kind.DefaultEntries.Keys), snapshot);

    private static ConfigItem? Find(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        Find(kind, name, kind.GetFileEntries(snapshot), kind.GetProblems(snapshot), snapshot);

    private static ConfigItem? Find(
        IConfigKind kind,
        string name,
        IReadOnlyDictionary<string, HoconObject> fileEntries,
        IReadOnlyDictionary<string, string> problems,
        ConfigSnapshot snapshot)
    {
        var defaultBody = kind.DefaultEntries.TryGetValue(name, out var builtIn) ? Serialize(builtIn) : "";
        if (fileEntries.TryGetValue(name, out var block))
        {
            var body = Serialize(block);
            return new ConfigItem
            {
                Name = name,
                Body = body,
                Source = ConfigItemSource.File,
                Revision = Hash(body),
                File = block.Origin.Source,
                Line = block.Origin.Line,
                DefaultBody = defaultBody,
            };
        }

        if (snapshot.Find(kind.Name, name) is { } entry)
        {
            return new ConfigItem
            {
                Name = name,
                Body = Serialize(ReadBody(entry)),
                Source = ConfigItemSource.Store,
                Revision = entry.Revision.ToString(CultureInfo.InvariantCulture),
                Author = entry.Author,
                UpdatedMs = entry.UpdatedMs,
                Problem = problems.GetValueOrDefault(name, ""),
                DefaultBody = defaultBody,
            };
        }

        return builtIn is null
            ? null
            : new ConfigItem { Name = name, Body = defaultBody, Source = ConfigItemSource.Default, Revision = Hash(defaultBody) };

        string Serialize(HoconObject body) => ConfigJson.Serialize(ConfigSecrets.Redact(kind, body));

        static string Hash(string body) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(body)).AsSpan(0, 8));
    }

    private static HoconObject? ReadStored(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        snapshot.Find(kind.Name, name) is { } entry ? ReadBody(entry) : null;

    public static HoconObject ReadBody(ConfigEntry entry)
    {
        try
        {
            return entry.ParseBody();
        }
        catch (HoconException)
        {
            // List a corrupt entry as empty so that it can be replaced or deleted. The component that uses it reports the error.
            return HoconObject.Empty;
        }
    }

    private static HoconObject ParseBody(IConfigKind kind, string name, string text)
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
    private static HoconObject AddOmittedKeys(HoconObject body, ConfigItem? current)
    {
        var stored = current is null ? HoconObject.Empty : HoconReader.Read(current.Body, current.Name);
        return new HoconObject([.. body.Fields.UnionBy(stored.Fields, field => field.Key)], body.Origin);
    }

    private static PreparedChange PrepareBody(IConfigKind kind, string name, HoconObject body, ConfigSnapshot snapshot, Caller caller)
    {
        var text = ConfigJson.Serialize(body);
        if (text.Contains(ConfigSecrets.Placeholder, StringComparison.Ordinal))
        {
            text = ConfigJson.Serialize(ConfigSecrets.Restore(kind, body, ReadStored(kind, name, snapshot)));
        }

        // Parse the body again so that each value has a unique position, which identifies the field in errors.
        return Prepare(kind, name, ParseBody(kind, name, text), snapshot, caller);
    }

    private static PreparedChange Prepare(IConfigKind kind, string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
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
            throw new ConfigError(QueryRefusal.Unspecified, Scrub(e.Problem))
            {
                Field = ConfigFields.GetFieldPath(fields, e.Origin, e.MissingKey),
                Detail = Scrub(e.Detail ?? ""),
                IsInvalidName = e.IsInvalidName,
            };
        }

        string Scrub(string text) => ConfigSecrets.Scrub(kind, fields, text);
    }

    private static void EnsureNotInFile(IConfigKind kind, ConfigItem? current)
    {
        if (current is { Source: ConfigItemSource.File })
        {
            throw new ConfigError(
                QueryRefusal.Conflict,
                $"{kind.Name}/{current.Name} is defined in {current.File}{(current.Line > 0 ? $":{current.Line}" : "")} and is read-only; "
                    + "edit the file instead");
        }
    }

    private static void CheckPrecondition(IConfigKind kind, string name, ConfigPrecondition? precondition, ConfigItem? current)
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

    /// <returns>The snapshot after the change.</returns>
    private static ConfigSnapshot EnsureCapacity(IConfigKind kind, PreparedChange prepared, ConfigSnapshot snapshot)
    {
        var before = snapshot.GetAll(kind.Name);
        var updated = Apply(prepared, snapshot, "", 0);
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

        return updated;

        static long GetSize(ImmutableSortedDictionary<string, ConfigEntry> entries) =>
            entries.Values.Sum(entry => (long)Encoding.UTF8.GetByteCount(entry.Body!));
    }

    /// <param name="before">The stored body, or null for a built-in entry that has no stored changes.</param>
    private static bool IsToggled(HoconObject? before, HoconObject? after)
    {
        before ??= HoconObject.Empty;
        return after is not null
            && before.IsEnabled() != after.IsEnabled()
            && ConfigJson.Serialize(before.WithoutEnabledKey()) == ConfigJson.Serialize(after.WithoutEnabledKey());
    }

    private static ConfigSnapshot Apply(PreparedChange prepared, ConfigSnapshot snapshot, string author, long nowMs) =>
        prepared.Changes.Aggregate(snapshot, (current, change) => current.With(current.CreateEntry(change, author, nowMs)));

    private static ConfigError CreateNotFoundError(IConfigKind kind, string name, ConfigSnapshot snapshot)
    {
        var detail = "not found" + SpellingSuggester.FormatHint(name, GetNames(kind, kind.GetFileEntries(snapshot), snapshot));
        return new ConfigError(QueryRefusal.NotFound, $"{kind.Name}/{FreeTextTruncator.Truncate(name)} {detail}") { Detail = detail };
    }

    /// <param name="prepare">Prepares the change from the current entry (null if there is none) and the current snapshot.</param>
    private ConfigResult Change(
        IConfigKind kind, string name, bool isDryRun, string author, Func<ConfigItem?, ConfigSnapshot, PreparedChange> prepare)
    {
        ConfigItem? previous = null;
        HoconObject? previousBody = null;
        var prepared = new PreparedChange([]);
        try
        {
            var updated = isDryRun ? Simulate(store.Refresh()) : store.Update(author, snapshot => PrepareFor(snapshot).Changes);
            var item = Find(kind, name, updated);
            return new ConfigResult
            {
                Item = item,
                Created = previous is null && item is not null,
                IsToggled = previous is not null && IsToggled(previousBody, ReadStored(kind, name, updated)),
                Warnings = { prepared.Warnings },
                FieldWarnings = { prepared.FieldWarnings },
                GeneratedSecret = isDryRun ? "" : prepared.GeneratedSecret ?? "",
            };
        }
        catch (DatabaseUnavailableError e) when (e.Failure == DatabaseFailure.UnconfirmedCommit)
        {
            var updated = Apply(prepared, store.Current, author, time.GetUtcNow().ToUnixTimeMilliseconds());
            throw new ConfigError(QueryRefusal.Unavailable, e.Message, e) { UnconfirmedItem = Find(kind, name, updated) };
        }
        catch (DatabaseUnavailableError e)
        {
            throw new ConfigError(
                e.Failure == DatabaseFailure.InvalidData ? QueryRefusal.Unspecified : QueryRefusal.Unavailable, e.Message, e);
        }

        ConfigSnapshot Simulate(ConfigSnapshot snapshot) =>
            Apply(PrepareFor(snapshot), snapshot, author, time.GetUtcNow().ToUnixTimeMilliseconds());

        PreparedChange PrepareFor(ConfigSnapshot snapshot)
        {
            previous = Find(kind, name, snapshot);
            previousBody = ReadStored(kind, name, snapshot);
            return prepared = prepare(previous, snapshot);
        }
    }

    private IConfigKind GetKind(string name) => FindKind(name) ?? throw new ConfigError(
        QueryRefusal.NotFound,
        $"unknown kind \"{FreeTextTruncator.Truncate(name)}\"{SpellingSuggester.FormatHint(name, _kinds.Keys)} "
            + $"(valid kinds: {string.Join(", ", _kinds.Keys)})");
}

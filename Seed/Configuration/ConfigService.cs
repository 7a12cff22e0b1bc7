using ClusterMonitor.Seed.Configuration.Applying;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using static ClusterMonitor.Seed.Configuration.EntryValidator;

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
                    IsOmittedFromExport = !ConfigKindCatalog.IsExportedByDefault(kind.Name),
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
        return new ConfigList { Items = { names.Select(name => ConfigItemBuilder.Find(kind, name, fileEntries, problems, snapshot)!) } };

        HoconObject? GetBody(string name) =>
            fileEntries.GetValueOrDefault(name) ?? (snapshot.Find(kind.Name, name) is { } entry ? ReadBody(entry) : null);
    }

    public ConfigItem? Find(string kindName, string name) => ConfigItemBuilder.Find(GetKind(kindName), name, store.Current);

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
        ValidateName(name);
        var body = ParseBody(kind, name, request.Body);
        return Change(kind, name, request.DryRun, GetAuthor(request.User, caller), (current, snapshot) =>
        {
            EnsureNotInFile(kind, current);
            CheckPrecondition(kind, name, request.Precondition, current);
            var complete = kind.KeepsOmittedKeys ? AddOmittedKeys(body, current) : body;
            var prepared = PrepareBody(kind, name, complete, snapshot, caller);
            var updated = Apply(prepared, snapshot, "", 0);
            EnsureCapacity(kind, snapshot, updated);
            prepared = prepared with { Warnings = [.. prepared.Warnings, .. kind.GetWarnings(name, updated)] };
            return IsUnchanged(prepared, snapshot) ? prepared with { Changes = [] } : prepared;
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
            using var files = FileReadScope.Begin();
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

                var updated = Apply(new PreparedChange([.. changes]), snapshot, "", 0);
                EnsureCapacity(group.Key, snapshot, updated);
                snapshot = updated;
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
                var current = new Lazy<ConfigItem?>(
                    () => ConfigItemBuilder.Find(kind, entry.Name, fileEntries, kind.GetProblems(snapshot), snapshot));
                if (fileEntries.ContainsKey(entry.Name))
                {
                    EnsureNotInFile(kind, current.Value);
                }

                var prepared = PrepareBody(kind, entry.Name, entry.GetBody(current), snapshot, caller);
                var isUnchanged = IsUnchanged(prepared, snapshot);
                changes.AddRange(isUnchanged ? [] : prepared.Changes);
                if (entry.Origin is not null)
                {
                    changes.AddRange(ImportOrigin.GetChanges(snapshot, kind.Name, entry.Name, entry.Origin));
                }

                return new BatchOutcome(isUnchanged ? "unchanged" : current.Value is null ? "created" : "updated")
                {
                    Warnings = [.. prepared.Warnings, .. kind.GetWarnings(entry.Name, Apply(prepared, snapshot, "", 0))],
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
        return new ConfigExport { Text = ConfigDocument.Render(kind.Name, PortableEntries.GetAll(kind, store.Current)) };
    }

    /// <summary>Stores all changes of a request in one transaction, or none if the result has an error.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be accessed.</exception>
    public ConfigApplyResult ApplyAll(ApplyConfig request, Caller caller)
    {
        if (request.DryRun)
        {
            return Plan(request, store.Refresh(), caller).Result;
        }

        ConfigPlan? plan = null;
        store.Update(GetAuthor(request.User, caller), snapshot => (plan = Plan(request, snapshot, caller)).Changes);
        return plan!.Result;
    }

    /// <summary>Validates a request against a snapshot, without accessing the database.</summary>
    public ConfigPlan Plan(ApplyConfig request, ConfigSnapshot snapshot, Caller caller)
    {
        using var files = FileReadScope.Begin();
        return new ConfigPlanner(GetKind, snapshot, caller).Plan(request);
    }

    /// <param name="user">The author set by the request pipeline, or an empty string if the request bypassed the pipeline.</param>
    private static string GetAuthor(string user, Caller caller) => user.Length > 0 ? user : caller.Name;

    private static IEnumerable<string> GetNames(
        IConfigKind kind, IReadOnlyDictionary<string, HoconObject> fileEntries, ConfigSnapshot snapshot) =>
        kind.Sort(fileEntries.Keys.Union(snapshot.GetAll(kind.Name).Keys).Union(kind.DefaultEntries.Keys), snapshot);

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

    /// <param name="before">The stored body, or null for a built-in entry that has no stored changes.</param>
    private static bool IsToggled(HoconObject? before, HoconObject? after)
    {
        before ??= HoconObject.Empty;
        return after is not null
            && before.IsEnabled() != after.IsEnabled()
            && ConfigJson.Serialize(before.WithoutEnabledKey()) == ConfigJson.Serialize(after.WithoutEnabledKey());
    }

    private static ConfigError CreateNotFoundError(IConfigKind kind, string name, ConfigSnapshot snapshot) =>
        EntryValidator.CreateNotFoundError(kind.Name, name, GetNames(kind, kind.GetFileEntries(snapshot), snapshot));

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
            var item = ConfigItemBuilder.Find(kind, name, updated);
            return new ConfigResult
            {
                Item = item,
                Created = previous is null && item is not null,
                IsUnchanged = prepared.Changes.IsEmpty,
                IsToggled = previous is not null && IsToggled(previousBody, ReadStored(kind, name, updated)),
                Warnings = { prepared.Warnings },
                FieldWarnings = { prepared.FieldWarnings },
                GeneratedSecret = isDryRun ? "" : prepared.GeneratedSecret ?? "",
            };
        }
        catch (DatabaseUnavailableError e) when (e.Failure == DatabaseFailure.UnconfirmedCommit)
        {
            var updated = Apply(prepared, store.Current, author, time.GetUtcNow().ToUnixTimeMilliseconds());
            throw new ConfigError(QueryRefusal.Unavailable, e.Message, e) { UnconfirmedItem = ConfigItemBuilder.Find(kind, name, updated) };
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
            previous = ConfigItemBuilder.Find(kind, name, snapshot);
            previousBody = ReadStored(kind, name, snapshot);
            return prepared = prepare(previous, snapshot);
        }
    }

    private IConfigKind GetKind(string name) => FindKind(name) ?? throw new ConfigError(
        QueryRefusal.NotFound,
        $"unknown kind \"{FreeTextTruncator.Truncate(name)}\"{SpellingSuggester.FormatHint(name, _kinds.Keys)} "
            + $"(valid kinds: {string.Join(", ", _kinds.Keys)})");
}

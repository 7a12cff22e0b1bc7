using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;
using static ClusterMonitor.Seed.Configuration.EntryValidator;

namespace ClusterMonitor.Seed.Configuration.Applying;

/// <summary>Validates an <see cref="ApplyConfig"/> request by applying its steps to a snapshot. An instance plans one request.</summary>
/// <param name="getKind">Throws a <see cref="ConfigError"/> for an unknown kind.</param>
internal sealed class ConfigPlanner(Func<string, IConfigKind> getKind, ConfigSnapshot initial, Caller caller)
{
    public const int MaxWarnings = 100;

    private readonly List<ConfigChange> _changes = [];
    private readonly List<(Step Step, PreparedChange Prepared)> _completed = [];
    private readonly Dictionary<string, IReadOnlyDictionary<string, HoconObject>> _fileEntries = [];
    private readonly ConfigSnapshot _initial = initial;
    private ConfigSnapshot _snapshot = initial;

    public ConfigPlan Plan(ApplyConfig request)
    {
        string[] kindNames =
        [
            .. request.Entries.Select(entry => entry.Kind).Union(request.Deletions.Select(entry => entry.Kind)).Union(request.PruneKinds),
        ];
        var errors = kindNames.Select(kind => Try(kind, "", () => EnsureApplicable(kind))).OfType<ConfigApplyError>().ToList();
        List<ConfigApplyError> skipped = [];
        if (errors.Count == 0)
        {
            (request.SkipRejected ? skipped : errors).AddRange(Run(CreateSteps(request)));
        }

        if (errors.Count == 0 && _changes.Count > 0)
        {
            errors = [.. ConfigKindCatalog.Writable.Select(getKind).SelectMany(FindErrorsInResult)];
        }

        return errors.Count > 0 ? new([], ConfigDocument.CreateFailure(errors)) : new(_changes, CreateResult(request, skipped));
    }

    private static ConfigApplyError? Try(string kind, string name, Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (UserError e)
        {
            var refusal = (e as ConfigError)?.ToResponse() ?? new QueryRefused { Text = e.Message, Field = e.Field };
            return new ConfigApplyError { Kind = kind, Name = FreeTextTruncator.Truncate(name), Refusal = refusal };
        }
    }

    /// <summary>Omits the errors about a reference to a rejected entry, which would report that entry as missing.</summary>
    private static List<ConfigApplyError> OmitConsequences(List<(Step Step, ConfigApplyError Error)> failures)
    {
        var rejected = failures.Where(failure => failure.Step.Body is not null)
            .ToLookup(failure => failure.Step.Name, failure => failure.Step.Order);
        return failures.FindAll(failure => !RefersToRejected(failure.Step, failure.Error.Refusal.Field))
            .ConvertAll(failure => failure.Error);

        bool RefersToRejected(Step step, string field) => step.Body is not null && field.Length > 0
            && ParseBody(step.Kind, step.Name, step.Body).GetDescendants().Any(item => item.Value is HoconScalar { Text: var name }
                && rejected[name].Any(order => order < step.Order)
                && $"{HoconPath.Render(item.Path)}.".StartsWith($"{field}.", StringComparison.Ordinal));
    }

    private void EnsureApplicable(string kindName)
    {
        var kind = getKind(kindName);
        Require(kind.ReadPermission);
        if (!ConfigKindCatalog.Writable.Contains(kindName))
        {
            throw new ConfigError(QueryRefusal.Unspecified, $"{kindName} cannot be applied, because they are generated; remove them");
        }

        _fileEntries[kindName] = kind.GetFileEntries(_initial);
    }

    private void Require(Permission permission)
    {
        if (!caller.Has(permission))
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, PermissionMessages.FormatDenial(caller, permission));
        }
    }

    private List<Step> CreateSteps(ApplyConfig request)
    {
        List<Step> steps =
        [
            .. request.Entries.Select(entry => new Step(getKind(entry.Kind), entry.Name, entry.Body, entry.Precondition)),
            .. request.Deletions.Select(entry => new Step(getKind(entry.Kind), entry.Name, Body: null, entry.Precondition)),
        ];
        var listed = steps.Select(step => (step.Kind, step.Name)).ToHashSet();
        foreach (var kind in request.PruneKinds.Distinct().Select(getKind))
        {
            steps.AddRange(PortableEntries.GetAll(kind, _initial).Where(entry => !listed.Contains((kind, entry.Key)))
                .Select(entry => new Step(kind, entry.Key, Body: null, Precondition: null)));
        }

        return [.. steps.OrderBy(step => step.Order)];
    }

    /// <summary>
    /// Repeats the failed steps as long as another one succeeds. For example, a receiver can be deleted only after its route has changed.
    /// </summary>
    private List<ConfigApplyError> Run(List<Step> steps)
    {
        while (true)
        {
            List<(Step Step, ConfigApplyError Error)> failures = [];
            foreach (var step in steps)
            {
                if (Try(step.Kind.Name, step.Name, () => Run(step)) is { } error)
                {
                    failures.Add((step, error));
                }
            }

            if (failures.Count == 0 || failures.Count == steps.Count)
            {
                return OmitConsequences(failures);
            }

            steps = failures.ConvertAll(failure => failure.Step);
        }
    }

    private void Run(Step step)
    {
        if (step.Precondition is not null)
        {
            var current = ConfigItemBuilder.Find(step.Kind, step.Name, _snapshot);
            CheckPrecondition(step.Kind, step.Name, step.Precondition, current);
        }

        if ((step.Body is null ? PrepareDeletion(step.Kind, step.Name) : PreparePut(step.Kind, step.Name, step.Body)) is { } prepared)
        {
            _snapshot = Apply(prepared, _snapshot, caller.Name, 0);
            _changes.AddRange(prepared.Changes);
            _completed.Add((step, prepared));
        }
    }

    /// <returns>Null if the entry is unchanged.</returns>
    private PreparedChange? PreparePut(IConfigKind kind, string name, string text)
    {
        ValidateName(name);
        if (_fileEntries[kind.Name].ContainsKey(name))
        {
            EnsureNotInFile(kind, ConfigItemBuilder.Find(kind, name, _snapshot));
        }

        var body = ParseBody(kind, name, text);
        if (kind.KeepsOmittedKeys)
        {
            body = AddOmittedKeys(body, ConfigItemBuilder.Find(kind, name, _snapshot));
        }

        // An entry that equals its export needs no permission, and no validation that it could fail by now, such as that of an expiry.
        if (PortableEntries.Find(kind, name, _snapshot) is { } exported && exported.HasSameContent(body))
        {
            return null;
        }

        Require(kind.WritePermission);
        if (_snapshot.Find(kind.Name, name) is null && kind.HasExpired(body))
        {
            return new PreparedChange([]) { Warnings = ["not created, because it has expired; change \"expires\", or remove the entry"] };
        }

        var prepared = PrepareBody(kind, name, FromPortable(kind, body), _snapshot, caller);
        return IsUnchanged(prepared, _snapshot) ? null : prepared;
    }

    /// <returns>Null if the entry does not exist.</returns>
    private PreparedChange? PrepareDeletion(IConfigKind kind, string name)
    {
        if (_snapshot.Find(kind.Name, name) is null)
        {
            EnsureNotInFile(kind, ConfigItemBuilder.Find(kind, name, _snapshot));
            return null;
        }

        Require(kind.WritePermission);
        if (kind.GetPruneRefusal(name, _snapshot, caller) is { } reason)
        {
            return new PreparedChange([]) { Warnings = [$"kept, because {reason}"] };
        }

        var prepared = Prepare(kind, name, null, _snapshot, caller);
        return prepared with { Changes = [.. prepared.Changes, .. ImportOrigin.GetChanges(_snapshot, kind.Name, name, null)] };
    }

    /// <summary>Finds exceeded limits, and entries that refer to one that has been deleted.</summary>
    private IEnumerable<ConfigApplyError> FindErrorsInResult(IConfigKind kind)
    {
        if (Try(kind.Name, "", () => EnsureCapacity(kind, _initial, _snapshot)) is { } error)
        {
            yield return error;
        }

        var known = kind.GetProblems(_initial);
        foreach (var (name, problem) in kind.GetProblems(_snapshot).Where(problem => !known.ContainsKey(problem.Key)))
        {
            var refusal = new QueryRefused { Reason = QueryRefusal.Conflict, Text = $"would stop working: {problem}" };
            yield return new ConfigApplyError { Kind = kind.Name, Name = name, Refusal = refusal };
        }
    }

    private ConfigApplyResult CreateResult(ApplyConfig request, List<ConfigApplyError> skipped)
    {
        var changes = ConfigPlan.ListChanges(_changes, getKind, _initial, _snapshot, request.DryRun);
        var changesByKey = changes.ToDictionary(change => (change.Kind, change.Name));
        foreach (var (step, prepared) in _completed)
        {
            if (prepared.GeneratedSecret is { } secret && !request.DryRun)
            {
                changesByKey[(step.Kind.Name, step.Name)].GeneratedSecret = secret;
            }
        }

        var warnings = _completed.SelectMany(
            done => GetWarnings(done.Step, done.Prepared), (done, text) => $"{done.Step.Kind.Name}/{done.Step.Name}: {text}");
        warnings = warnings.Concat(StatusPageReferences.GetWarnings(getKind(ChecksFile.Kind), _initial, _snapshot));
        var rejected = skipped.Select(error => (error.Kind, error.Name)).ToHashSet();
        var result = new ConfigApplyResult
        {
            Errors = { skipped },
            ErrorCount = skipped.Count,
            Changes = { changes },
            UnchangedCount = request.Entries.Select(entry => (entry.Kind, entry.Name))
                .Count(key => !changesByKey.ContainsKey(key) && !rejected.Contains(key)),
            Warnings = { warnings.Take(MaxWarnings + 1) },
        };
        if (result.Warnings.Count > MaxWarnings)
        {
            result.Warnings[^1] = "further warnings are not listed";
        }

        return result;
    }

    private IEnumerable<string> GetWarnings(Step step, PreparedChange prepared)
    {
        if (step.Body is null)
        {
            return prepared.Warnings;
        }

        // A rule can refer to one that a later step has added.
        if (step.Kind.Name == RulesDocument.RulesKey && !prepared.Warnings.IsEmpty)
        {
            prepared = Prepare(step.Kind, step.Name, ReadStored(step.Kind, step.Name, _snapshot), _snapshot, caller);
        }

        return prepared.Warnings.Concat(step.Kind.GetWarnings(step.Name, _snapshot));
    }

    /// <param name="Body">The requested body, or null to delete the entry.</param>
    private sealed record Step(IConfigKind Kind, string Name, string? Body, ConfigPrecondition? Precondition)
    {
        public int Order => ConfigKindCatalog.Writable.IndexOf(Kind.Name);
    }
}

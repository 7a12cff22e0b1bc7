using System.Collections.Frozen;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Pushes;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Kinds;

internal sealed class ChecksKind(AlertingConfigService files) : IConfigKind
{
    /// <summary>
    /// The keys whose values the API can return. All other keys are write-only, including <c>headers</c> and misspelled keys in a file.
    /// </summary>
    private static readonly FrozenSet<string> PublicKeys =
    [
        ConfigBody.EnabledKey,
        .. GetKeys(field => !field.IsSecret).Except(GetKeys(field => field.IsSecret)),
    ];

    /// <summary>Includes the Host header, which selects the site on a shared proxy.</summary>
    private static readonly string[] AllDestinationKeys = [.. GetKeys(field => field.IsDestination), "headers.Host"];

    public string Name => ChecksFile.Kind;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Configure;

    public IEnumerable<string> DestinationKeys => AllDestinationKeys;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => files.ReadCheckEntries();

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path switch
    {
        ["headers", "Accept"] => false,
        [var key] when CheckCatalog.Find(key)?.Syntax == TargetSyntax.Url =>
            body.Find(path) is HoconScalar url && CheckTarget.RedactUrl(url.Text) != url.Text,
        _ => !PublicKeys.Contains(path[0]),
    };

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return KindHelpers.CreateChange(Name, name, null);
        }

        body = AddDefaultScheme(body);
        var check = CheckReader.Read(name, body) ?? CheckReader.Read(name, body.WithoutEnabledKey())!;
        if (CheckCatalog.Get(check.Task.Kind).Syntax == TargetSyntax.Url)
        {
            KindHelpers.RejectMaskedUrl(body, check.Task.Kind.ToName());
        }

        if (check.Task.Kind == CheckKind.Command)
        {
            KindHelpers.RequireRunActions(caller, "command");
        }

        if (check.IsDevice && caller.Scope is { } scope && BecomesHostOfHiddenCheck(check, scope, snapshot))
        {
            throw new ConfigError(QueryRefusal.NotAuthorized, ControlPlane.Auth.Scope.NameInUseError);
        }

        var stored = snapshot.GetAll(Name);
        var fileEntries = files.ReadCheckEntries();
        if (!stored.ContainsKey(name) && FindNameInOtherCase(name, snapshot, fileEntries) is { } similar)
        {
            throw caller.Scope is null
                ? new ConfigError(QueryRefusal.Conflict, $"the name differs only in case from the check {similar}; choose a different name")
                : new ConfigError(QueryRefusal.NotAuthorized, ControlPlane.Auth.Scope.NameInUseError);
        }

        var warnings = GetWarnings(check).ToList();
        if (warnings.Count > 0 && snapshot.Find(Name, name) is { } previous)
        {
            warnings = [.. warnings.Except(GetWarnings(TryRead(name, previous.ParseBody)))];
        }

        if (check.Push is { } push && PushEntries.FindChecks(snapshot, push.Token).FirstOrDefault(found => found != name) is { } other)
        {
            warnings.Add($"check {other} has the same token, so each push counts for both checks");
        }

        return stored.ContainsKey(name)
            || stored.Count + fileEntries.Count < CheckReader.MaxChecks
            || stored.Count + fileEntries.Keys.Count(key => !stored.ContainsKey(key)) < CheckReader.MaxChecks
            ? KindHelpers.CreateChange(Name, name, body, warnings)
            : throw new ConfigError(QueryRefusal.Conflict, $"too many checks (max {CheckReader.MaxChecks}); delete unused checks first");
    }

    private static IEnumerable<string> GetKeys(Func<FieldDefinition, bool> predicate) =>
        CheckCatalog.Types.SelectMany(type => type.Fields).Where(predicate).Select(field => field.RootKey).Distinct();

    /// <summary>Browsers display URLs without the scheme, so users often enter them that way.</summary>
    private static HoconObject AddDefaultScheme(HoconObject body) => body.ReplaceScalars((path, value) =>
        path is [var key] && CheckCatalog.Find(key) is { Syntax: TargetSyntax.Url } type && value is { IsNull: false, Text.Length: > 0 }
            ? new HoconScalar(CheckTarget.AddDefaultScheme(type.Kind, value.Text), quoted: true, value.Origin)
            : value);

    /// <summary>Warns about settings that are valid, but usually do not mean what the user intends.</summary>
    private static IEnumerable<string> GetWarnings(Check? check)
    {
        if (check?.Task is { Kind: CheckKind.Http, Http.Text: ['!', ..] })
        {
            yield return "\"!\" at the start of text is matched literally; to fail if the response contains a text, use not-text";
        }

        if (check?.Task.Http is { Body.Length: > 0, Method: "" })
        {
            yield return "the body is sent with a GET request; set method to POST if the server expects it, or to GET to confirm";
        }
    }

    /// <summary>Parses a check even if it is paused. Returns null if the check is invalid, because such a check does not run.</summary>
    private static Check? TryRead(string name, Func<HoconObject> getBody)
    {
        try
        {
            return CheckReader.Read(name, getBody().WithoutEnabledKey());
        }
        catch (HoconException)
        {
            return null;
        }
    }

    private string? FindNameInOtherCase(string name, ConfigSnapshot snapshot, IReadOnlyDictionary<string, HoconObject> fileEntries) =>
        snapshot.FindNameIgnoringCase(Name, name)
            ?? fileEntries.Keys.FirstOrDefault(other => other != name && other.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>A device that is down or in maintenance suppresses the alerts of the checks that run on it.</summary>
    private bool BecomesHostOfHiddenCheck(Check device, ControlPlane.Auth.Scope scope, ConfigSnapshot snapshot)
    {
        var checks = files.ReadCheckEntries().Select(entry => TryRead(entry.Key, () => entry.Value))
            .Concat(snapshot.GetAll(Name).Values.Select(entry => TryRead(entry.Name, entry.ParseBody)))
            .OfType<Check>()
            .ToList();
        var current = checks.Find(check => check.IsDevice && check.Name == device.Name);
        return checks.Exists(check => !scope.ContainsCheck(check.Name, check.Labels) && check.RunsOnDevice(device.Name, device.Host)
            && !(current is not null && check.RunsOnDevice(current.Name, current.Host)));
    }
}

using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>The monitor-wide settings, with one entry for each block of <c>seed.conf</c>.</summary>
/// <param name="validateSignIn">Throws a <see cref="HoconException"/> if the body of the sign-in entry is invalid.</param>
/// <param name="getBlockedSessionDeletions">Returns the changes that delete the sessions that lack a required second factor.</param>
internal sealed class SettingsKind(
    SharedSettingsSource source,
    Action<HoconObject> validateSignIn,
    Func<ConfigSnapshot, IEnumerable<ConfigChange>> getBlockedSessionDeletions) : IConfigKind
{
    private static readonly ILookup<string, SettingDefinition> Blocks = SettingDefinition.All.ToLookup(d => d.Block);

    public string Name => SharedKinds.Settings;

    public Permission ReadPermission => Permission.Administer;

    public Permission WritePermission => Permission.Administer;

    public IEnumerable<string> DestinationKeys => ["provider", "tls-ca-pem"];

    public bool KeepsOmittedKeys => true;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot)
    {
        var settings = source.Resolve(snapshot);
        var blocks = settings.GetFileBlocks();
        if (settings.SignIn is { IsStored: false } signIn)
        {
            blocks[signIn.Name] = signIn.Body;
        }

        return blocks;
    }

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => path is ["secret", ..];

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is not null)
        {
            Validate(name, body);
            body = new HoconObject([.. body.Fields.Where(field => field.Value is not HoconScalar { IsNull: true })], body.Origin);
        }

        var change = new ConfigChange(Name, name, body?.ToHocon());
        var before = source.Resolve(snapshot);
        var after = source.Resolve(snapshot.With(snapshot.CreateEntry(change, caller.Name, 0)));
        if (after is { SignIn: not null, ExternalUrl: "" } && before is not { SignIn: not null, ExternalUrl: "" })
        {
            throw new ConfigError(
                QueryRefusal.Conflict, $"{Name}/{SharedKinds.SignIn} requires \"address\" in {Name}/web to build the redirect URL");
        }

        var shortened = Blocks[name].Where(d => d.IsRetention && after.GetDuration(d) < before.GetDuration(d));
        return new PreparedChange([change, .. name == TwoFactorPolicy.Name ? getBlockedSessionDeletions(snapshot) : []])
        {
            Warnings = [.. shortened.Select(d =>
                $"{d.Name} is now shorter; data older than {Durations.Format((long)after.GetDuration(d).TotalMilliseconds)} "
                    + "will be deleted after the grace period (a day by default)")],
        };
    }

    public string? GetPruneRefusal(string name, ConfigSnapshot snapshot, Caller caller) =>
        name == SharedKinds.SignIn && caller.Credential == "session" ? "you may need it to sign in" : null;

    private void Validate(string name, HoconObject body)
    {
        if (name == SharedKinds.SignIn)
        {
            validateSignIn(body);
            return;
        }

        if (name == TwoFactorPolicy.Name)
        {
            TwoFactorPolicy.Read(body);
            return;
        }

        if (!Blocks.Contains(name))
        {
            var names = string.Join(", ", Blocks.Select(b => b.Key).Append(SharedKinds.SignIn).Append(TwoFactorPolicy.Name));
            throw new HoconException(body.Origin, $"unknown settings block \"{name}\": must be one of {names}");
        }

        var block = new ConfigBlock(body, name);
        foreach (var definition in Blocks[name])
        {
            definition.Read(block, definition.Key);
        }

        block.RejectUnknownKeys();
    }
}

using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Seed.Configuration.Shared;

/// <summary>The monitor-wide settings, with one entry for each block of <c>seed.conf</c>.</summary>
internal sealed class SettingsKind(SharedSettingsSource source) : IConfigKind
{
    private static readonly ILookup<string, SettingDefinition> Blocks = SettingDefinition.All.ToLookup(d => d.Block);

    public string Name => SharedKinds.Settings;

    public Permission ReadPermission => Permission.Administer;

    public Permission WritePermission => Permission.Administer;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) => source.Resolve(snapshot).GetFileBlocks();

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is not null)
        {
            Validate(name, body);
        }

        var change = new ConfigChange(Name, name, body?.ToHocon());
        var before = source.Resolve(snapshot);
        var after = source.Resolve(snapshot.With(snapshot.CreateEntry(change, caller.Name, 0)));
        var shortened = Blocks[name].Where(d => d.IsRetention && after.GetDuration(d) < before.GetDuration(d));
        return new PreparedChange([change])
        {
            Warnings = [.. shortened.Select(d =>
                $"{d.Name} is now shorter; data older than {Durations.Say((long)after.GetDuration(d).TotalMilliseconds)} will be deleted")],
        };
    }

    private static void Validate(string name, HoconObject body)
    {
        if (!Blocks.Contains(name))
        {
            throw new HoconException(
                body.Origin, $"unknown settings block \"{name}\": must be one of {string.Join(", ", Blocks.Select(b => b.Key))}");
        }

        var block = new ConfigBlock(body, name);
        foreach (var definition in Blocks[name])
        {
            definition.Read(block, definition.Key);
        }

        block.RejectUnknownKeys();
    }
}

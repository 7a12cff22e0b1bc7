using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>The monitor-wide settings that this process was started with.</summary>
/// <param name="Explicit">The values that are set explicitly, which this seed shares with the other seeds.</param>
/// <param name="Defaults">The default of each setting that is not set explicitly.</param>
/// <param name="IsJoined">Whether this seed was added with <c>seed join</c>, and so receives its settings from another seed.</param>
internal sealed record LocalSettings(SeedSettings Explicit, ImmutableDictionary<SettingDefinition, object> Defaults, bool IsJoined)
{
    private const string StatusPagePath = "monitor.seed.web.status-page";

    /// <summary>Gets whether the seed had stored history before this start.</summary>
    public bool HasHistory { get; init; }

    /// <exception cref="UserError">A setting is invalid.</exception>
    public static LocalSettings Load(MonitorSettings settings, DataFolder folder, string seed, TimeProvider time)
    {
        var isWebEnabled = settings.GetBoolean("monitor.seed.web.enabled");
        var values = new List<FileValue>();
        var defaults = ImmutableDictionary.CreateBuilder<SettingDefinition, object>();
        foreach (var definition in SettingDefinition.All)
        {
            var value = settings.GetObject(definition.BlockPath).Find([definition.Key])!;
            var parsed = definition == SettingDefinition.WebAddress && !isWebEnabled ? "" : Parse(definition, value);
            if (settings.IsDefault(definition.Path) || parsed is "")
            {
                defaults.Add(definition, parsed);
            }
            else
            {
                values.Add(new FileValue(seed, SharedKinds.Settings, definition.Name, value, value.Origin));
            }
        }

        values.AddRange(settings.GetObject("monitor.seed.outputs").Fields
            .Where(f => f.Value is HoconObject)
            .Select(f => new FileValue(seed, SharedKinds.Outputs, f.Key, f.Value, f.Value.Origin)));
        if (isWebEnabled && !settings.IsDefault($"{StatusPagePath}.enabled"))
        {
            values.Add(new FileValue(
                seed,
                SharedKinds.StatusPages,
                SharedKinds.DefaultStatusPage,
                settings.GetObject(StatusPagePath),
                settings.GetOrigin($"{StatusPagePath}.enabled")));
        }


        // Inaccessible files can be ignored. That happens only in commands run by other users, which do not publish the settings.
        var isJoined = PathProbe.GetKind(folder.JoinedSeedFile) == PathKind.File && !folder.HasCaKey;
        return new LocalSettings(new SeedSettings(seed, time.LocalTimeZone.Id, [.. values]), defaults.ToImmutable(), isJoined)
        {
            HasHistory = PathProbe.GetKind(Path.Combine(folder.SeedDirectory, HistoryMarker.FileName)) == PathKind.File,
        };
    }

    /// <param name="block">The sign-in settings of this seed, in the format of a stored entry.</param>
    public LocalSettings WithSignIn(HoconObject block) => this with
    {
        Explicit = Explicit with
        {
            Values = Explicit.Values.Add(new FileValue(Explicit.Seed, SharedKinds.Settings, SharedKinds.SignIn, block, block.Origin)),
        },
    };

    private static object Parse(SettingDefinition definition, HoconValue value)
    {
        try
        {
            return definition.Parse(value);
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }
}

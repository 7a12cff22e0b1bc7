using Hocon;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps the vendor-specific objects of a device family to metrics.</summary>
/// <param name="SysObjectIds">The sysObjectID prefixes of the devices.</param>
/// <param name="ProbeOid">An object that the device must also have, or null.</param>
internal sealed record SnmpProfile(
    string Name, IReadOnlyList<SnmpOid> SysObjectIds, SnmpOid? ProbeOid, IReadOnlyList<OidMapping> Mappings)
{
    private static readonly Lazy<List<SnmpProfile>> BuiltInProfiles = new(() =>
    {
        using var reader = new StreamReader(typeof(SnmpProfile).Assembly.GetManifestResourceStream("profiles.conf")!);
        return SnmpProfileReader.ReadProfiles(new ConfigBlock(HoconReader.Read(reader.ReadToEnd(), "profiles.conf"), ""));
    });

    public static IReadOnlyList<SnmpProfile> BuiltIn => BuiltInProfiles.Value;

    public bool Matches(SnmpOid sysObjectId) => SysObjectIds.Any(prefix => sysObjectId.Parts.StartsWith(prefix.Parts));
}

/// <summary>The profile settings of a check.</summary>
/// <param name="Name">The name of the profile to use, <see cref="Auto"/> or <see cref="None"/>.</param>
/// <param name="Profiles">The user's profiles, which take precedence over the built-in ones.</param>
/// <param name="Oids">The mappings that apply in addition to the profile.</param>
internal sealed record SnmpProfileOptions(string Name, IReadOnlyList<SnmpProfile> Profiles, IReadOnlyList<OidMapping> Oids)
{
    public const string Auto = "auto";
    public const string None = "none";

    public static SnmpProfileOptions Default { get; } = new(Auto, [], []);

    public IEnumerable<SnmpProfile> AllProfiles => Profiles.Concat(SnmpProfile.BuiltIn).DistinctBy(profile => profile.Name);
}

/// <summary>Maps a scalar or a table column to a metric. The properties are documented in docs/reference/snmp-profiles.md.</summary>
/// <param name="Metric">A built-in metric, or null for a custom metric that is called <paramref name="Name"/>.</param>
/// <param name="Oid">The column that determines the rows.</param>
internal sealed record OidMapping(string Name, string? Metric, SnmpOid Oid)
{
    public const string Cpu = "system.cpu.utilization";
    public const string Memory = "system.memory.usage";
    public const string Filesystem = "system.filesystem.usage";
    public const string Temperature = "hw.temperature";
    public const string Status = "hw.status";
    public const string BatteryCharge = "hw.battery.charge";
    public const string BatteryTimeLeft = "hw.battery.time_left";
    public const string UpsLoad = "hw.ups.utilization";

    public double Scale { get; init; } = 1;
    public SnmpOid? PrecisionOid { get; init; }
    public string After { get; init; } = "";
    public ValuePatterns? Ignore { get; init; }
    public IReadOnlyList<(SnmpOid Oid, ValuePatterns Values)> Where { get; init; } = [];
    public SnmpOid? NameOid { get; init; }
    public IReadOnlyList<string> NameStopWords { get; init; } = [];
    public SnmpOid? UsedOid { get; init; }
    public SnmpOid? FreeOid { get; init; }
    public SnmpOid? TotalOid { get; init; }
    public SnmpOid? PercentOid { get; init; }
    public string Type { get; init; } = "";
    public IReadOnlyList<(string State, ValuePatterns Values)> States { get; init; } = [];
    public string Unit { get; init; } = "";
    public bool IsCounter { get; init; }

    public IEnumerable<SnmpOid> Columns =>
        new[] { Oid, PrecisionOid, NameOid, UsedOid, FreeOid, TotalOid, PercentOid }.OfType<SnmpOid>().Concat(Where.Select(w => w.Oid));
}

/// <summary>Matches the text of a value against case-insensitive wildcard patterns. A leading '!' excludes a value.</summary>
internal sealed class ValuePatterns(IReadOnlyList<string> patterns)
{
    private readonly string[] _included = [.. patterns.Where(pattern => !pattern.StartsWith('!'))];
    private readonly string[] _excluded = [.. patterns.Where(pattern => pattern.StartsWith('!')).Select(pattern => pattern[1..])];

    public bool IsMatch(string text) => (_included.Length == 0 || MatchesAny(_included, text)) && !MatchesAny(_excluded, text);

    private static bool MatchesAny(string[] candidates, string text) =>
        Array.Exists(candidates, pattern => NamePattern.MatchesIgnoreCase(pattern, text));
}

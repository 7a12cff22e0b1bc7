using Hocon;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>
/// Parses the built-in profiles and the profile settings of a check. All methods throw <see cref="HoconException"/> for invalid input.
/// </summary>
internal static class SnmpProfileReader
{
    private const int MaxMappings = 64;
    private const int MaxNameLength = 64;
    private const string OidFormat = "a numeric OID such as 1.3.6.1.4.1.9.2.1.57.0";

    private static readonly string[] SizeKeys = ["used-oid", "percent-oid", "free-oid", "total-oid"];
    private static readonly string[] StateKeys = ["ok", "degraded", "failed", "discharging", "low"];

    /// <summary>Gets the keys of a check that <see cref="ReadOptions"/> reads.</summary>
    public static IReadOnlyList<string> OptionKeys { get; } = ["profile", "profiles", "oids"];

    public static SnmpProfileOptions ReadOptions(ConfigBlock check)
    {
        var options = new SnmpProfileOptions(SnmpProfileOptions.Auto, ReadProfiles(check), ReadMappings(check));
        if (!check.Contains("profile"))
        {
            return options;
        }

        string[] names = [SnmpProfileOptions.Auto, SnmpProfileOptions.None, .. options.AllProfiles.Select(profile => profile.Name)];
        return options with { Name = check.GetChoice("profile", options.Name, names) };
    }

    public static List<SnmpProfile> ReadProfiles(ConfigBlock parent) => parent.GetSection("profiles") is { } profiles
        ? [.. profiles.Keys.Where(profiles.Contains).Select(name => ReadProfile(profiles, name))]
        : [];

    private static SnmpProfile ReadProfile(ConfigBlock profiles, string name)
    {
        if (!IsValidName(name) || name is SnmpProfileOptions.Auto or SnmpProfileOptions.None)
        {
            throw profiles.CreateError(name, "is not a valid profile name; use letters, digits, '_' and '-', and not \"auto\" or \"none\"");
        }

        var block = profiles.GetSection(name)!;
        var prefixes = block.GetStrings("sys-object-id").Select(text =>
            SnmpOid.TryParse(text, out var oid) ? oid : throw block.CreateInvalidValueError("sys-object-id", OidFormat));
        var profile = new SnmpProfile(name, [.. prefixes], ReadOid(block, "probe-oid"), ReadMappings(block));
        block.RejectUnknownKeys();
        if (profile.SysObjectIds.Count == 0)
        {
            throw block.CreateMissingKeyError("sys-object-id", OidFormat);
        }

        if (profile.Mappings.Count == 0)
        {
            throw block.CreateMissingKeyError("oids", "a block with at least one entry");
        }

        return profile;
    }

    private static List<OidMapping> ReadMappings(ConfigBlock parent)
    {
        if (parent.GetSection("oids") is not { } oids)
        {
            return [];
        }

        List<OidMapping> mappings = [.. oids.Keys.Where(oids.Contains).Select(name => ReadMapping(oids, name))];
        return mappings.Count <= MaxMappings ? mappings : throw parent.CreateError("oids", $"must have at most {MaxMappings} entries");
    }

    private static OidMapping ReadMapping(ConfigBlock oids, string name)
    {
        var mapping = oids.IsBlock(name) ? ReadBlock(name, oids.GetSection(name)!) : new OidMapping(name, null, RequireOid(oids, name));
        if (!IsValidName(name))
        {
            throw oids.CreateError(name, $"must have a name of up to {MaxNameLength} letters, digits, '_' and '-'");
        }

        if (mapping.Metric is null && (name.Contains('-', StringComparison.Ordinal) || char.IsAsciiDigit(name[0])))
        {
            throw oids.CreateError(name, "is not a valid metric name; use letters, digits and '_', starting with a letter");
        }

        return mapping;
    }

    private static OidMapping ReadBlock(string name, ConfigBlock block)
    {
        var metric = !block.Contains("metric") ? null : block.GetChoice(
            "metric", "", OidMapping.Cpu, OidMapping.Memory, OidMapping.Filesystem, OidMapping.Temperature, OidMapping.Status,
            OidMapping.BatteryCharge, OidMapping.BatteryTimeLeft, OidMapping.UpsLoad);
        var mapping = metric is OidMapping.Memory or OidMapping.Filesystem
            ? ReadSizes(name, metric, block)
            : new OidMapping(name, metric, RequireOid(block, "oid"));
        mapping = mapping with
        {
            Ignore = ReadPatterns(block, "ignore"),
            Where = [.. block.GetSections("where").Select(ReadCondition)],
            NameOid = ReadOid(block, "name-oid"),
            NameStopWords = block.GetStrings("name-stop-words"),
        };
        mapping = metric == OidMapping.Status ? ReadStatus(mapping, block) : mapping with
        {
            Scale = block.GetValue<double>("scale", TryParseScale, "a positive number such as 0.1") ?? 1,
            PrecisionOid = ReadOid(block, "precision-oid"),
            After = block.GetOptionalString("after") ?? "",
        };
        if (metric is null)
        {
            mapping = mapping with { Unit = ReadLabel(block, "unit") ?? "", IsCounter = block.GetBoolean("counter", defaultValue: false) };
        }

        block.RejectUnknownKeys();
        return mapping;
    }

    private static OidMapping ReadSizes(string name, string metric, ConfigBlock block)
    {
        SnmpOid?[] oids = [.. SizeKeys.Select(key => ReadOid(block, key))];
        return oids is [not null, null, not null, null] or [not null, null, null, not null] or [null, not null, null, not null]
            or [null, null, not null, not null]
            ? new OidMapping(name, metric, oids.OfType<SnmpOid>().First())
            {
                UsedOid = oids[0],
                PercentOid = oids[1],
                FreeOid = oids[2],
                TotalOid = oids[3],
            }
            : throw block.CreateError("set two of \"used-oid\", \"free-oid\" and \"total-oid\", or \"percent-oid\" and \"total-oid\"");
    }

    private static OidMapping ReadStatus(OidMapping mapping, ConfigBlock block)
    {
        const string Expected = "a block such as { ok = 1, failed = [2, 3] }";
        var states = block.GetSection("states") ?? throw block.CreateMissingKeyError("states", Expected);
        mapping = mapping with
        {
            Type = ReadLabel(block, "type") ?? "component",
            States = [.. from state in StateKeys let values = ReadPatterns(states, state) where values is not null select (state, values)],
        };
        states.RejectUnknownKeys();
        return mapping.States is [("ok", _), _, ..] ? mapping : throw states.CreateError("set \"ok\" and at least one other state");
    }

    private static (SnmpOid, ValuePatterns) ReadCondition(ConfigBlock block)
    {
        var condition = (RequireOid(block, "oid"), ReadPatterns(block, "values") ?? throw block.CreateMissingKeyError("values"));
        block.RejectUnknownKeys();
        return condition;
    }

    private static ValuePatterns? ReadPatterns(ConfigBlock block, string key) =>
        block.GetStrings(key) is { IsEmpty: false } patterns ? new ValuePatterns(patterns) : null;

    private static string? ReadLabel(ConfigBlock block, string key)
    {
        if (block.GetOptionalString(key) is not { } text)
        {
            return null;
        }

        if (text.Length is > 0 and <= MaxNameLength && text.All(c => c is > ' ' and <= '~'))
        {
            return text;
        }

        throw block.CreateInvalidValueError(key, $"1 to {MaxNameLength} ASCII characters without spaces");
    }

    private static SnmpOid? ReadOid(ConfigBlock block, string key) => block.GetValue<SnmpOid>(key, SnmpOid.TryParse, OidFormat);

    private static SnmpOid RequireOid(ConfigBlock block, string key) =>
        ReadOid(block, key) ?? throw block.CreateMissingKeyError(key, OidFormat);

    private static bool TryParseScale(string text, out double scale) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out scale) && scale > 0 && double.IsFinite(scale);

    private static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
}

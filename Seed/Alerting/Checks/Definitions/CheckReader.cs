using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks.Placement;

namespace ClusterMonitor.Seed.Alerting.Checks.Definitions;

/// <summary>Parses checks from <c>checks.conf</c>. Each entry is either an address or a block.</summary>
internal static class CheckReader
{
    /// <summary>Gets the limit for all checks, which is lower if the heap cannot hold their states and alerts during a reload.</summary>
    public static int MaxChecks => (int)Math.Min(10_000, SeedMemory.HeapBytes / (32 << 10));

    private const int MaxNameLength = 64;
    private const int MaxTitleLength = 150;
    private const int MaxDescriptionLength = 2_000;
    private const int MaxRetries = 1_000;
    private const int DefaultExpiryDays = 14;

    /// <exception cref="HoconException">The file is invalid. The message includes the source position, key and allowed values.</exception>
    public static IReadOnlyList<Check> Read(HoconObject file)
    {
        var checks = file.Fields
            .Where(f => f.Value is not HoconScalar { IsNull: true })
            .Select(f => Read(f.Key, f.Value))
            .OfType<Check>()
            .OrderBy(c => c.Name, StringComparer.Ordinal)
            .ToList();
        return checks.Count <= MaxChecks
            ? checks
            : throw new HoconException(file.Origin, $"too many checks: {checks.Count} (max {MaxChecks})");
    }

    public static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>Parses one check, or returns null if it is disabled.</summary>
    /// <exception cref="HoconException">The check is invalid.</exception>
    public static Check? Read(string name, HoconValue value)
    {
        if (!IsValidName(name))
        {
            throw ConfigBlock.CreateInvalidNameError(
                value.Origin,
                $"invalid check name \"{name}\":",
                $"1 to {MaxNameLength} ASCII letters, digits, '-', '_' or '.'; {EntryName.TitleHint}");
        }

        if (value is HoconScalar address)
        {
            SecretReferenceDetector.Reject(name, CheckTarget.ExpandAddress(address));
            var (parsedTarget, error) = CheckTarget.ParseAddress(address.Text);
            return parsedTarget is { } addressTarget
                ? ApplyRevisionAndDefaults(
                    new Check(name, CreateTask(name, addressTarget)) { Host = addressTarget.Host }, hasMinDaysValid: false)
                : throw new HoconException(
                    value.Origin, $"invalid address \"{CheckTarget.RedactInvalid(address.Text)}\" for check {name}: {error}");
        }

        var block = value as HoconObject
            ?? throw new HoconException(value.Origin, $"{name} must be an address or a block, but is {value.Kind}");
        block.RejectSecretPlaceholders(name);
        var fields = new ConfigBlock(block, HoconPath.Render([name]));
        if (!fields.GetBoolean("enabled", defaultValue: true))
        {
            return null;
        }

        var target = CheckTarget.Read(fields);
        SecretReferenceDetector.Reject(name, block);
        var check = (target.Kind == CheckKind.Push ? ReadPush(name, fields) : ReadProbe(name, target, fields, block)) with
        {
            Retries = fields.GetInt32("retries", CheckCatalog.Get(target.Kind).DefaultRetries, min: 0, MaxRetries),
            Title = ReadText(fields, "title", MaxTitleLength),
            Description = ReadText(fields, "description", MaxDescriptionLength, isMultiline: true),
            Group = ReadText(fields, "group", MaxTitleLength),
            HostNodeName = fields.GetOptionalString("runs-on") ?? "",
            Labels = fields.GetDictionary("labels"),
            IsInverted = target.Kind != CheckKind.Snmp && fields.GetBoolean("invert", defaultValue: false),
        };
        fields.RejectUnknownKeys();
        if (check.IsDevice && LabelParser.Validate(check.Labels) is { } labelError)
        {
            throw fields.CreateError("labels", $"must be valid node labels: {labelError}");
        }

        return check.Quorum <= check.LocationCount
            ? check
            : throw fields.CreateError("quorum", $"({check.Quorum}) must not exceed the number of locations ({check.LocationCount})");
    }

    /// <summary>Reads the labels of a disabled check. A disabled check is not validated, so invalid labels are ignored.</summary>
    public static PausedCheck ReadPaused(string name, HoconObject block)
    {
        var check = new PausedCheck { Name = name, IsPush = block.Find(["push"]) is HoconScalar { IsNull: false } };
        foreach (var (key, value) in (block.Find(["labels"]) as HoconObject)?.Fields ?? [])
        {
            if (value is HoconScalar { IsNull: false } label)
            {
                check.Labels[key] = label.Text;
            }
        }

        return check;
    }

    private static Check ReadPush(string name, ConfigBlock fields)
    {
        var push = PushSettings.Read(fields);

        // A check with the same target counts as renamed, which does not apply to push checks because their URL belongs to the name.
        var task = new CheckTask { Check = name, Kind = CheckKind.Push, Target = name, Revision = StableHash.Compute(push.Description) };
        return new Check(name, task) { Push = push, DisplayTarget = push.Description, LocationCount = 0, Quorum = 0 };
    }

    private static Check ReadProbe(string name, CheckTarget target, ConfigBlock fields, HoconObject block)
    {
        var task = CreateTask(name, target);
        task.IntervalMs = ReadDurationMs(fields, "every", task.IntervalMs, 1_000, 24 * 3_600_000);
        task.TimeoutMs = ReadDurationMs(
            fields, "timeout", Math.Min(task.TimeoutMs, task.IntervalMs), 100, Math.Min(task.IntervalMs, 120_000));
        ExpectationReader.Read(fields, task);
        task.Snmp?.Profiles = SnmpProfileSettings.Read(fields, block);

        var type = CheckCatalog.Get(target.Kind);
        var (from, locationCount) = ReadLocations(fields, type);
        var check = new Check(name, task)
        {
            LocationSelector = from,
            LocationCount = locationCount,
            Quorum = fields.GetInt32("quorum", Math.Min(type.DefaultQuorum ?? locationCount, locationCount), min: 1),
            MaxResponseTimeMs = fields.Contains("slower-than") ? ReadDurationMs(fields, "slower-than", 0, 1, task.TimeoutMs) : 0,
            SlowWarningMs = fields.Contains(CheckCatalog.SlowWarningKey)
                ? ReadDurationMs(fields, CheckCatalog.SlowWarningKey, 0, 1, task.TimeoutMs)
                : 0,
            Host = target.Host,
            IsProfileDisabled = task.Snmp is not null && SnmpProfileSettings.IsProfileDisabled(fields),
            CustomMetricPrefixes = task.Snmp is { Profiles.Length: > 0 } ? SnmpProfileSettings.GetMetricPrefixes(fields) : [],
        };
        return ApplyRevisionAndDefaults(check, task.Tls is not null && fields.Contains("min-days-valid"));
    }

    private static string ReadText(ConfigBlock fields, string key, int maxLength, bool isMultiline = false)
    {
        if ((fields.GetOptionalString(key) ?? "").Trim() is var text && text.Length > maxLength)
        {
            throw fields.CreateError(key, $"is too long: {text.Length} characters (max {maxLength})");
        }

        if (!isMultiline && text.Any(char.IsControl))
        {
            throw fields.CreateError(key, "must be a single line of text");
        }

        return text;
    }

    private static CheckTask CreateTask(string name, CheckTarget target) => new()
    {
        Check = name,
        Kind = target.Kind,
        Target = target.Text,
        IntervalMs = CheckCatalog.Get(target.Kind).DefaultIntervalMs,
        TimeoutMs = CheckCatalog.Get(target.Kind).DefaultTimeoutMs,
    };

    private static Check ApplyRevisionAndDefaults(Check check, bool hasMinDaysValid)
    {
        check.Task.Revision = StableHash.Compute(check.Task.ToByteArray());

        // Set these fields after computing the revision, so that seeds running different releases compute the same revision.
        var usesDefault = !hasMinDaysValid && CheckCatalog.Get(check.Task.Kind).ChecksCertificate;
        check.Task.DefaultExpiryDays = usesDefault ? DefaultExpiryDays : 0;
        check.Task.AllowWarnings = usesDefault || check.Task.Kind is CheckKind.Version or CheckKind.Domain
            || check.Task.Tls is { MinDaysValid: > 0 };
        return check;
    }

    private static int ReadDurationMs(ConfigBlock fields, string key, int defaultMs, int minMs, int maxMs)
    {
        fields.RejectMissingUnit(key, TimeSpan.FromMilliseconds(minMs), TimeSpan.FromMilliseconds(maxMs));
        return fields.ReadDurationMs(key, defaultMs) is var durationMs && durationMs >= minMs && durationMs <= maxMs ? (int)durationMs
            : throw fields.CreateError(
                key,
                $"has invalid value \"{fields.GetOptionalString(key)}\"; must be between {FormatLimit(minMs)} and {FormatLimit(maxMs)}"
                    + (key == "every" ? "" : " (limited by the check's interval and timeout)"));
    }

    private static string FormatLimit(int durationMs) => ConfigBlock.FormatDuration(TimeSpan.FromMilliseconds(durationMs));

    /// <summary>Reads the <c>from</c> selector (<c>all</c>, names or labels) and the number of <c>locations</c>.</summary>
    private static (NodeSelector From, int Locations) ReadLocations(ConfigBlock fields, CheckType type)
    {
        if (type.IsPerNode && !fields.Contains("from"))
        {
            throw fields.CreateError(
                "\"from\" is required for this check type; set from = all, from = \"web-*\" or from { LABEL = VALUE }");
        }

        var from = NodeSelector.All;
        var locationCount = CheckType.DefaultLocationCount;
        if (fields.IsBlock("from"))
        {
            from = new NodeSelector(Patterns.Any, fields.ReadKeyedPatterns("from"));
        }
        else if (fields.GetStrings("from") is { IsEmpty: false } names)
        {
            // If names are listed, use at least one location per name.
            (from, locationCount) = names is ["all"]
                ? (from, int.MaxValue)
                : (new NodeSelector(fields.ReadHostPatterns("from"), KeyedPatterns.Any), Math.Max(locationCount, names.Length));
        }

        if (type.IsPerNode)
        {
            locationCount = int.MaxValue;
        }

        return fields.GetOptionalString("locations") switch
        {
            null => (from, locationCount),
            "all" => (from, int.MaxValue),
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number > 0 => (from, number),
            var text => throw fields.CreateError("locations", $"has invalid value \"{text}\"; expected a positive number or \"all\""),
        };
    }
}

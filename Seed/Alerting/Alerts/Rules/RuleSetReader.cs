using ClusterMonitor.Seed.Alerting.Maintenance;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Parses a <see cref="RuleSet"/> from a rules file.</summary>
internal static class RuleSetReader
{
    public const string OwnerPlaceholder = "{owner}";

    private static readonly Dictionary<string, ReportPeriodKind> ReportPeriods = new(StringComparer.Ordinal)
    {
        ["week"] = ReportPeriodKind.Week,
        ["month"] = ReportPeriodKind.Month,
    };

    /// <exception cref="HoconException">The file is invalid. The message includes the source position, key and allowed values.</exception>
    public static RuleSet Read(HoconObject file) => Read(file, []);

    /// <param name="storedReceiverNames">The names of stored receivers that routes in the file can reference.</param>
    /// <inheritdoc cref="Read(HoconObject)"/>
    public static RuleSet Read(HoconObject file, IEnumerable<string> storedReceiverNames)
    {
        var root = new ConfigBlock(file, "");
        var receivers = ReadBlocks(root, file, "receivers", (name, block) => block);
        var fields = receivers.Select(r => (Name: r.Key, Fields: new ConfigBlock(r.Value, $"receivers.{r.Key}"))).ToList();
        var quiet = fields
            .Where(r => r.Fields.Contains("quiet"))
            .ToImmutableSortedDictionary(r => r.Name, r => ReadQuietHours(r.Fields), StringComparer.Ordinal);
        var grouping = root.ReadBlock("grouping", ReadGrouping);
        var ruleNames = ((file.Find(["rules"]) as HoconObject)?.Fields ?? []).Select(f => f.Key);
        var receiverNames = receivers.Keys.Union(storedReceiverNames).ToList();
        var set = new RuleSet(
            [.. ReadBlocks(root, file, "rules", (name, block) => RuleReader.Read(name, block, ruleNames)).Values],
            [
                .. root.GetSections("routes")
                    .Select((r, index) => ReadRoute(r, grouping, receiverNames) with { Name = Route.GetFileRouteName(index) })
                    .Where(route => route.IsEnabled),
            ],
            grouping,
            root.ReadBlock("flapping", ReadFlapping),
            receivers,
            quiet)
        {
            DeclaredRuleNames = [.. ruleNames],
            Reports = fields
                .Where(r => r.Fields.Contains("report"))
                .ToImmutableSortedDictionary(r => r.Name, r => ReadReport(r.Fields), StringComparer.Ordinal),
            MaintenanceSchedules = [.. ReadBlocks(root, file, "maintenance", ReadMaintenance).Values],
            Quotas = [.. root.GetPairs("quota").Select(q => TrafficQuota.TryParse(q.Key, q.Value)
                ?? throw root.CreateError("quota", $"has invalid value \"{q.Value}\" for {q.Key}; expected {TrafficQuota.FormatHint}"))],
        };
        _ = root.Contains(DeadMansSwitchConfig.Key); // Mark the key as known. RulesFile parses its value.
        root.RejectUnknownKeys();
        var paused = receivers.Where(r => !ReceiverSet.IsEnabled(r.Key, r.Value)).Select(r => r.Key);
        return AddDefaultRoute(paused.Aggregate(set, (rules, name) => rules.PauseReceiver(name)));
    }

    /// <summary>Routes all alerts to all receivers if no route is configured.</summary>
    public static RuleSet AddDefaultRoute(RuleSet set) => !set.Routes.IsEmpty || set.Receivers.IsEmpty ? set : set with
    {
        Routes =
        [
            new(Patterns.Any, [], KeyedPatterns.Any, [new(0, [.. set.Receivers.Keys])], set.Grouping.RepeatIntervalMs, Continue: false)
            {
                IsDefault = true,
            },
        ],
    };

    private static ImmutableSortedDictionary<string, T> ReadBlocks<T>(
        ConfigBlock root, HoconObject file, string key, Func<string, HoconObject, T?> read)
        where T : class
    {
        var blocks = ImmutableSortedDictionary.CreateBuilder<string, T>(StringComparer.Ordinal);
        if (root.GetSection(key) is not null && file.Find([key]) is HoconObject all)
        {
            foreach (var (name, value) in all.Fields.Where(f => f.Value is not HoconScalar { IsNull: true }))
            {
                var block = value as HoconObject
                    ?? throw new HoconException(value.Origin, $"{key}.{name} must be a block, but is {value.Kind}");
                if (read(name, block) is { } item)
                {
                    blocks.Add(name, item);
                }
            }
        }

        return blocks.ToImmutable();
    }

    private static GroupingConfig ReadGrouping(ConfigBlock fields)
    {
        var defaults = new GroupingConfig();
        return new GroupingConfig
        {
            GroupBy = fields.GetStrings("by") is { IsEmpty: false } by ? by : defaults.GroupBy,
            WaitMs = fields.ReadDurationMs("wait", defaults.WaitMs),
            MaxPendingWaitMs = fields.ReadDurationMs("gather", defaults.MaxPendingWaitMs),
            IntervalMs = fields.ReadDurationMs("interval", defaults.IntervalMs),
            RepeatIntervalMs = fields.ReadDurationMs("repeat", defaults.RepeatIntervalMs),
        };
    }

    private static FlappingConfig ReadFlapping(ConfigBlock fields)
    {
        var defaults = new FlappingConfig();
        return new FlappingConfig
        {
            FireCountThreshold = fields.GetInt32("fires", defaults.FireCountThreshold, min: 2),
            WindowMs = fields.ReadDurationMs("within", defaults.WindowMs),
            StableForMs = fields.ReadDurationMs("stable-for", defaults.StableForMs),
        };
    }

    /// <exception cref="HoconException">The route is invalid or refers to an unknown receiver.</exception>
    public static Route ReadRoute(ConfigBlock fields, GroupingConfig grouping, IReadOnlyCollection<string> receivers) =>
        ReadRoute(fields, grouping, step => ReadReceiverNames(step, receivers));

    /// <summary>Reads a route. Unknown receivers are removed from the route and returned separately.</summary>
    public static (Route Route, IReadOnlyList<string> UnknownReceivers) ReadRouteWithKnownReceivers(
        ConfigBlock fields, GroupingConfig grouping, IReadOnlyCollection<string> receivers)
    {
        var unknown = new List<string>();
        var route = ReadRoute(fields, grouping, step =>
        {
            var names = step.GetStrings("receivers");
            unknown.AddRange(names.Where(name => IsUnknownReceiver(name, receivers)));
            return names.RemoveAll(unknown.Contains);
        });
        return (route, [.. unknown.Distinct()]);
    }

    private static bool IsUnknownReceiver(string name, IReadOnlyCollection<string> receivers) =>
        name != OwnerPlaceholder && !receivers.Contains(name);

    private static Route ReadRoute(ConfigBlock fields, GroupingConfig grouping, Func<ConfigBlock, ImmutableArray<string>> readReceivers)
    {
        var (rule, severities, labels, schedule) = fields.ReadBlock("match", match => (
            match.ReadPatterns("rule"),
            match.GetChoices("severity", RuleReader.Severities),
            match.ReadKeyedPatterns("labels", "owner", "node"),
            RouteSchedule.Read(match)));
        var steps = fields.GetSections("escalate").Select(e =>
        {
            var step = new EscalationStep(Math.Max(1, e.ReadDurationMs("after", 15 * 60_000)), readReceivers(e));
            e.RejectUnknownKeys();
            return step;
        }).OrderBy(s => s.AfterMs);
        var route = new Route(
            rule,
            severities,
            labels,
            [new EscalationStep(0, readReceivers(fields)), .. steps],
            fields.ReadDurationMs("repeat", grouping.RepeatIntervalMs),
            fields.GetBoolean("continue", defaultValue: false))
        {
            IsEnabled = fields.GetBoolean("enabled", defaultValue: true),
            Schedule = schedule,
        };
        fields.RejectUnknownKeys();
        return route;
    }

    private static ImmutableArray<string> ReadReceiverNames(ConfigBlock fields, IReadOnlyCollection<string> receivers)
    {
        var names = fields.GetStrings("receivers");
        if (names.FirstOrDefault(name => IsUnknownReceiver(name, receivers)) is { } unknown)
        {
            var hint = receivers.Count == 0
                ? "no receivers are defined; add receivers { NAME { … } }"
                : "available receivers: " + string.Join(", ", receivers);
            throw fields.CreateError("receivers", $"refers to unknown receiver \"{unknown}\"; {hint}");
        }

        return names;
    }

    /// <param name="receiver">The receiver block. Its time zone is the default for quiet hours and reports.</param>
    public static QuietHours ReadQuietHours(ConfigBlock receiver)
    {
        var zone = ReadZone(receiver, TimeZoneInfo.Utc);
        return new QuietHours(receiver.IsBlock("quiet")
            ? [receiver.ReadBlock("quiet", quiet => ReadQuietPeriod(quiet, zone))]
            : [.. receiver.GetSections("quiet").Select(quiet =>
            {
                var time = ReadQuietPeriod(quiet, zone);
                quiet.RejectUnknownKeys();
                return time;
            })]);
    }

    private static QuietPeriod ReadQuietPeriod(ConfigBlock fields, TimeZoneInfo zone) =>
        new(ReadHours(fields, zone), fields.GetChoice("except", Severity.Critical, RuleReader.Severities));

    public static ReportSchedule ReadReport(ConfigBlock receiver) => receiver.ReadBlock(
        "report",
        report => new ReportSchedule(
            report.GetChoice("every", ReportPeriodKind.Month, ReportPeriods),
            ReadZone(report, ReadZone(receiver, TimeZoneInfo.Utc)),
            report.GetBoolean("decimal-comma", defaultValue: false)));

    public static MaintenanceSchedule ReadMaintenance(string name, HoconObject block)
    {
        var fields = new ConfigBlock(block, $"maintenance.{name}");
        if (!NodeName.IsValid(name))
        {
            throw fields.CreateInvalidNameError(NodeName.ExpectedFormat);
        }

        var hours = ReadHours(fields, TimeZoneInfo.Utc);
        var days = fields.GetStrings("days");
        var endText = hours.Length is null ? $"to {hours.To:HH:mm}" : $"for {fields.GetString("for")}";
        var isAllDay = hours is { Length: null, From.Ticks: 0, To.Ticks: 0 };
        var hoursText = isAllDay ? "all day" : $"{hours.From:HH:mm} {endText}";
        var nodes = RuleReader.ReadNodes(fields);
        var labels = nodes.Labels.Keys.SelectMany(key => nodes.Labels.Find(key)!.All.Select(pattern => $"{key}={pattern}"));
        var schedule = new MaintenanceSchedule(
            name,
            nodes,
            string.Join(' ', nodes.Name.All.Concat(labels).DefaultIfEmpty("all")),
            hours,
            $"{(days.IsEmpty ? "every day" : string.Join(", ", days))} {hoursText}, {hours.Zone.Id}",
            fields.GetOptionalString("reason") ?? "",
            fields.GetOptionalString("public") ?? "")
        {
            IsEnabled = fields.GetBoolean("enabled", defaultValue: true),
            Pages = fields.Contains("pages") ? fields.GetStrings("pages") : null,
        };
        if (schedule is { Announcement: "", Pages: [_, ..] })
        {
            throw fields.CreateError("pages", "has no effect without \"public\"; add the text to announce, or remove the pages");
        }

        fields.RejectUnknownKeys();
        return schedule;
    }

    public static RecurringTimeWindow ReadHours(ConfigBlock fields, TimeZoneInfo zone)
    {
        var days = CalendarDays.TryParse(fields.GetStrings("days"), out var unknown)
            ?? throw fields.CreateError("days", $"has invalid value \"{unknown}\"; expected {CalendarDays.FormatHint}");

        if (fields.Contains("for"))
        {
            var length = fields.GetDuration("for", default, TimeSpan.FromMinutes(1), MaintenanceDraft.MaxDuration);
            var from = fields.Contains("from") ? ReadTimeOfDay(fields, "from") : TimeOnly.MinValue;
            if (fields.Contains("to"))
            {
                throw fields.CreateError("for", "cannot be combined with \"to\"; remove one of them");
            }

            return new RecurringTimeWindow(days, from, from.Add(length), ReadZone(fields, zone)) { Length = length };
        }

        // If only days are specified, the window covers the entire day.
        var isAllDay = fields.Contains("days") && !fields.Contains("from") && !fields.Contains("to");
        return new RecurringTimeWindow(
            days,
            isAllDay ? TimeOnly.MinValue : ReadTimeOfDay(fields, "from"),
            isAllDay || fields.GetOptionalString("to") == "24:00" ? TimeOnly.MinValue : ReadTimeOfDay(fields, "to"),
            ReadZone(fields, zone));
    }

    public static TimeZoneInfo ReadZone(ConfigBlock fields, TimeZoneInfo defaultZone)
    {
        if (fields.GetOptionalString("zone") is not { } name)
        {
            return defaultZone;
        }

        if (!TimeZoneLookup.TryFind(name, out var zone))
        {
            throw fields.CreateError("zone", $"has invalid value \"{name}\"; expected a time zone such as Europe/Berlin");
        }

        return zone;
    }

    private static TimeOnly ReadTimeOfDay(ConfigBlock fields, string key)
    {
        if (!TimeOnly.TryParseExact(fields.GetOptionalString(key), "H:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time))
        {
            throw fields.CreateError(key, "must be a time of day in the form \"HH:MM\", such as \"22:00\"");
        }

        return time;
    }
}

using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Makes a <see cref="RuleSet"/> from a rules file. Pure except for the table of time zones.</summary>
internal static class RuleSetReader
{
    private const string OwnerReceiver = "{owner}";

    private static readonly Dictionary<string, ReportLength> Lengths = new(StringComparer.Ordinal)
    {
        ["week"] = ReportLength.Week,
        ["month"] = ReportLength.Month,
    };

    /// <exception cref="HoconException">Something is malformed: file, line, column, key, and the allowed values.</exception>
    public static RuleSet Read(HoconObject file)
    {
        var root = new ConfigBlock(file, "");
        var receivers = ReadBlocks(root, file, "receivers", (name, block) => block);
        var fields = receivers.Select(r => (Name: r.Key, Fields: new ConfigBlock(r.Value, $"receivers.{r.Key}"))).ToList();
        var quiet = fields
            .Where(r => r.Fields.Has("quiet"))
            .ToImmutableSortedDictionary(r => r.Name, r => ReadQuiet(r.Fields), StringComparer.Ordinal);
        var grouping = root.Block("grouping", ReadGrouping);
        var ruleNames = ((file.Find(["rules"]) as HoconObject)?.Fields ?? []).Select(f => f.Key);
        var set = new RuleSet(
            [.. ReadBlocks(root, file, "rules", (name, block) => RuleReader.Read(name, block, ruleNames)).Values],
            [.. root.Blocks("routes").Select(r => ReadRoute(r, grouping, receivers))],
            grouping,
            root.Block("flapping", ReadFlapping),
            receivers,
            quiet)
        {
            Reports = fields
                .Where(r => r.Fields.Has("report"))
                .ToImmutableSortedDictionary(r => r.Name, r => ReadReport(r.Fields), StringComparer.Ordinal),
            Maintenance = [.. ReadBlocks(root, file, "maintenance", ReadMaintenance).Values],
            Quotas = [.. root.Pairs("quota").Select(q => TrafficQuota.TryParse(q.Key, q.Value)
                ?? throw root.Problem("quota", $"has \"{q.Value}\" for {q.Key}; it must be {TrafficQuota.Hint}"))],
        };
        _ = root.Has(DeadMansSwitchConfig.Key); // read by RulesFile, as receivers are
        root.NoOthers();
        EscalationStep[] everyone = [new(0, [.. receivers.Keys])];
        return !set.Routes.IsEmpty || receivers.IsEmpty ? set : set with
        {
            Routes = [new(Patterns.Any, [], KeyedPatterns.Any, [.. everyone], grouping.RepeatMs, Continue: false)],
        };
    }

    private static ImmutableSortedDictionary<string, T> ReadBlocks<T>(
        ConfigBlock root, HoconObject file, string key, Func<string, HoconObject, T?> read)
        where T : class
    {
        var blocks = ImmutableSortedDictionary.CreateBuilder<string, T>(StringComparer.Ordinal);
        if (root.Inner(key) is not null && file.Find([key]) is HoconObject all)
        {
            foreach (var (name, value) in all.Fields.Where(f => f.Value is not HoconScalar { IsNull: true }))
            {
                var block = value as HoconObject
                    ?? throw new HoconException(value.Origin, $"{key}.{name} is {value.Kind}; it must be a block: {{ … }}");
                if (read(name, block) is { } made)
                {
                    blocks.Add(name, made);
                }
            }
        }

        return blocks.ToImmutable();
    }

    private static GroupingConfig ReadGrouping(ConfigBlock fields)
    {
        var plan = new GroupingConfig();
        return new GroupingConfig
        {
            By = fields.Texts("by") is { IsEmpty: false } by ? by : plan.By,
            WaitMs = fields.Time("wait", plan.WaitMs),
            GatherMs = fields.Time("gather", plan.GatherMs),
            IntervalMs = fields.Time("interval", plan.IntervalMs),
            RepeatMs = fields.Time("repeat", plan.RepeatMs),
        };
    }

    private static FlappingConfig ReadFlapping(ConfigBlock fields)
    {
        var plan = new FlappingConfig();
        return new FlappingConfig
        {
            Fires = fields.Integer("fires", plan.Fires, least: 2),
            WithinMs = fields.Time("within", plan.WithinMs),
            CalmMs = fields.Time("calm", plan.CalmMs),
        };
    }

    private static Route ReadRoute(ConfigBlock fields, GroupingConfig grouping, ImmutableSortedDictionary<string, HoconObject> receivers)
    {
        var (rule, severities, labels) = fields.Block("match", match => (
            match.Patterns("rule"), match.Words("severity", RuleReader.Severities), match.Keyed("labels", "owner", "node")));
        var steps = fields.Blocks("escalate").Select(e =>
        {
            var step = new EscalationStep(Math.Max(1, e.Time("after", 15 * 60_000)), Known(e, receivers));
            e.NoOthers();
            return step;
        }).OrderBy(s => s.AfterMs);
        var route = new Route(
            rule,
            severities,
            labels,
            [new EscalationStep(0, Known(fields, receivers)), .. steps],
            fields.Time("repeat", grouping.RepeatMs),
            fields.Flag("continue", ifAbsent: false));
        fields.NoOthers();
        return route;
    }

    private static ImmutableArray<string> Known(ConfigBlock fields, ImmutableSortedDictionary<string, HoconObject> receivers)
    {
        var names = fields.Texts("receivers");
        if (names.FirstOrDefault(n => n != OwnerReceiver && !receivers.ContainsKey(n)) is { } unknown)
        {
            var there = receivers.Count == 0
                ? "there are none: write receivers { NAME { … } }"
                : "there are " + string.Join(", ", receivers.Keys);
            throw fields.Problem("receivers", $"names \"{unknown}\", and there is no such receiver; {there}");
        }

        return names;
    }

    /// <param name="receiver">Its time zone is that of its quiet hours and reports, unless they have their own.</param>
    private static QuietHours ReadQuiet(ConfigBlock receiver)
    {
        var zone = ReadZone(receiver, TimeZoneInfo.Utc);
        return new QuietHours(receiver.IsBlock("quiet")
            ? [receiver.Block("quiet", quiet => ReadTime(quiet, zone))]
            : [.. receiver.Blocks("quiet").Select(quiet =>
            {
                var time = ReadTime(quiet, zone);
                quiet.NoOthers();
                return time;
            })]);
    }

    private static QuietTime ReadTime(ConfigBlock fields, TimeZoneInfo zone) =>
        new(ReadHours(fields, zone), fields.Word("except", Severity.Critical, RuleReader.Severities));

    public static ReportSchedule ReadReport(ConfigBlock receiver) => receiver.Block(
        "report",
        report => new ReportSchedule(
            report.Word("every", ReportLength.Month, Lengths),
            ReadZone(report, ReadZone(receiver, TimeZoneInfo.Utc)),
            report.Flag("decimal-comma", ifAbsent: false)));

    private static MaintenanceSchedule ReadMaintenance(string name, HoconObject block)
    {
        var fields = new ConfigBlock(block, $"maintenance.{name}");
        if (!NodeName.IsValid(name))
        {
            throw fields.Problem($"its name must be {NodeName.Hint}");
        }

        var hours = ReadHours(fields, TimeZoneInfo.Utc);
        var days = fields.Texts("days");
        var end = hours.Length is null ? $"to {hours.To:HH:mm}" : $"for {fields.Text("for")}";
        var nodes = RuleReader.ReadNodes(fields);
        var labels = nodes.Labels.Keys.SelectMany(key => nodes.Labels.Of(key)!.All.Select(pattern => $"{key}={pattern}"));
        var plan = new MaintenanceSchedule(
            name,
            nodes,
            string.Join(' ', nodes.Name.All.Concat(labels).DefaultIfEmpty("all")),
            hours,
            $"{(days.IsEmpty ? "every day" : string.Join(", ", days))} {hours.From:HH:mm} {end}, {hours.Zone.Id}",
            fields.OptionalText("why") ?? "",
            fields.OptionalText("public") ?? "");
        fields.NoOthers();
        return plan;
    }

    private static CalendarHours ReadHours(ConfigBlock fields, TimeZoneInfo zone)
    {
        var days = CalendarDays.TryParse(fields.Texts("days"), out var unknown)
            ?? throw fields.Problem("days", $"has \"{unknown}\"; it must be {CalendarDays.Hint}");

        if (fields.Has("for"))
        {
            var length = fields.Duration("for", default, TimeSpan.FromMinutes(1), MaintenanceDraft.MaxLength);
            var from = fields.Has("from") ? Clock(fields, "from") : TimeOnly.MinValue;
            return fields.Has("to")
                ? throw fields.Problem("for", "and to both set the end; remove one of them")
                : new CalendarHours(days, from, from.Add(length), ReadZone(fields, zone)) { Length = length };
        }

        // Days without hours are whole days.
        var isWhole = fields.Has("days") && !fields.Has("from") && !fields.Has("to");
        return new CalendarHours(
            days,
            isWhole ? TimeOnly.MinValue : Clock(fields, "from"),
            isWhole ? TimeOnly.MinValue : Clock(fields, "to"),
            ReadZone(fields, zone));
    }

    private static TimeZoneInfo ReadZone(ConfigBlock fields, TimeZoneInfo ifAbsent) =>
        fields.OptionalText("zone") is not { } name ? ifAbsent
        : TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) ? zone
        : throw fields.Problem("zone", $"is \"{name}\"; it must be a time zone such as Europe/Berlin");

    private static TimeOnly Clock(ConfigBlock fields, string key) =>
        TimeOnly.TryParseExact(fields.OptionalText(key) ?? "", "HH:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : throw fields.Problem(key, "must be a time of the day in quotes such as \"22:00\"");
}

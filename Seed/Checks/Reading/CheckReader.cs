using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Checks.Places;

namespace ClusterMonitor.Seed.Checks.Reading;

/// <summary>Makes a check of a field of <c>checks.conf</c>: an address alone, or a block. Pure.</summary>
internal static class CheckReader
{
    /// <summary>More checks than this are refused: those of one agent must fit into a message.</summary>
    public const int Most = 2_000;

    private const int LongestName = 64;
    private const int DefaultExpiryDays = 14;
    private const int DefaultPlaces = 3;

    /// <exception cref="HoconException">Something is malformed: file, line, column, key, and the allowed values.</exception>
    public static IReadOnlyList<Check> Read(HoconObject file)
    {
        var checks = file.Fields
            .Where(f => f.Value is not HoconScalar { IsNull: true })
            .Select(f => Read(f.Key, f.Value))
            .OfType<Check>()
            .OrderBy(c => c.Name, StringComparer.Ordinal)
            .ToList();
        return checks.Count <= Most
            ? checks
            : throw new HoconException(file.Origin, $"there are {checks.Count} checks; a seed takes up to {Most}");
    }

    public static bool IsName(string name) =>
        name.Length is > 0 and <= LongestName && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static Check? Read(string name, HoconValue value)
    {
        if (!IsName(name))
        {
            throw new HoconException(
                value.Origin, $"\"{name}\" can't name a check: a name has up to {LongestName} letters, digits, '-', '_' and '.'");
        }

        if (value is HoconScalar address)
        {
            var (found, problem) = CheckTarget.OfAddress(address.Text);
            return found is { } alone
                ? Whole(new Check(name, NewTask(name, alone)) { Host = alone.Host }, hasDays: false)
                : throw new HoconException(value.Origin, $"{name} is \"{address.Text}\"; it {problem}");
        }

        var block = value as HoconObject
            ?? throw new HoconException(value.Origin, $"{name} is {value.Kind}; it must be an address, or a block: {{ … }}");
        var fields = new ConfigBlock(block, HoconPath.Render([name]));
        if (!fields.Flag("enabled", ifAbsent: true))
        {
            return null;
        }

        var target = CheckTarget.Read(fields);
        var task = NewTask(name, target);
        task.IntervalMs = Time(fields, "every", task.IntervalMs, 1_000, 24 * 3_600_000);
        task.TimeoutMs = Time(fields, "timeout", Math.Min(task.TimeoutMs, task.IntervalMs), 100, Math.Min(task.IntervalMs, 120_000));
        ExpectationReader.Read(fields, task);

        var (from, places) = ReadPlaces(fields, target.Kind);
        var check = new Check(name, task)
        {
            From = from,
            Places = places,
            Agree = fields.Integer("agree", IsAboutMachines(target.Kind) ? 1 : 2, least: 1),
            SlowerThanMs = fields.Has("slower-than") ? Time(fields, "slower-than", 0, 1, task.TimeoutMs) : 0,
            RunsOn = fields.OptionalText("runs-on") ?? "",
            Labels = fields.Map("labels"),
            Host = target.Host,
        };
        fields.NoOthers();
        return check.Agree <= places
            ? Whole(check, fields.Has("days"))
            : throw fields.Problem("agree", $"is {check.Agree}, but only {places} places look: set places to at least as many");
    }

    private static CheckTask NewTask(string name, CheckTarget target) =>
        new() { Check = name, Kind = target.Kind, Target = target.Text, IntervalMs = 10_000, TimeoutMs = 5_000 };

    private static Check Whole(Check check, bool hasDays)
    {
        check.Task.Revision = StableHash.Of(check.Task.ToByteArray());

        // Not part of the revision, which seeds of different releases compare.
        var usesDefault = !hasDays && check.Task.Kind is CheckKind.Http or CheckKind.Tls;
        check.Task.DefaultExpiryDays = usesDefault ? DefaultExpiryDays : 0;
        check.Task.AllowWarnings = usesDefault || check.Task.Kind == CheckKind.Version || check.Task.Tls is { Days: > 0 };
        return check;
    }

    /// <summary>It asks about each machine, not about one service that all of them see.</summary>
    private static bool IsAboutMachines(CheckKind kind) => kind is CheckKind.Process or CheckKind.Command;

    private static int Time(ConfigBlock fields, string key, int fallback, int least, int most) =>
        fields.Time(key, fallback) is var time && time >= least && time <= most ? (int)time
            : throw fields.Problem(
                key,
                $"is \"{fields.OptionalText(key)}\"; it must be {Quantity.Say(least / 1000.0, "s")} to "
                    + $"{Quantity.Say(most / 1000.0, "s")}{(key == "every" ? "" : ", to fit into the check's other times")}");

    /// <summary><c>from = all</c>, names, or labels; <c>places</c> is the number of them that check it.</summary>
    private static (NodeSelector From, int Places) ReadPlaces(ConfigBlock fields, CheckKind kind)
    {
        if (IsAboutMachines(kind) && !fields.Has("from"))
        {
            throw fields.Problem("on which machines? Set from = all, from = \"web-*\" or from { LABEL = VALUE }");
        }

        var from = NodeSelector.All;
        var places = DefaultPlaces;
        if (fields.IsBlock("from"))
        {
            from = new NodeSelector(Patterns.Any, fields.Keyed("from"));
        }
        else if (fields.Texts("from") is { IsEmpty: false } names)
        {
            // Five listed names mean five places.
            (from, places) = names is ["all"]
                ? (from, int.MaxValue)
                : (new NodeSelector(fields.Hosts("from"), KeyedPatterns.Any), Math.Max(places, names.Length));
        }

        places = IsAboutMachines(kind) ? int.MaxValue : places;
        return fields.OptionalText("places") switch
        {
            null => (from, places),
            "all" => (from, int.MaxValue),
            var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number > 0 => (from, number),
            var text => throw fields.Problem("places", $"is \"{text}\"; it must be a number of agents, or all"),
        };
    }
}

using System.Reflection;

namespace ClusterMonitor.Hosting;

/// <summary>Builds <see cref="MonitorSettings"/> from their layers and refuses what no layer below knows.</summary>
public static class SettingsLoader
{
    /// <summary>The key of the configuration file itself: from an option or the environment only.</summary>
    public const string ConfigKey = "monitor.config";

    private const string Prefix = "MONITOR_";
    private const string NoEffect = "has no effect; remove it";

    /// <summary>Settings that are paths, which may start with <c>~</c>.</summary>
    private static readonly string[] Paths =
    [
        "monitor.data", "monitor.seed.alerts.file", "monitor.seed.web.certificate", "monitor.seed.web.key",
    ];

    /// <summary>Settings that are a single word, or a list.</summary>
    private static readonly string[] WordsOrLists = ["monitor.agent.checks", "monitor.agent.helper"];

    /// <summary>Settings of earlier releases that are still accepted, with a warning that they have no effect.</summary>
    private static readonly string[] Retired =
    [
        "monitor.cluster.heartbeat-interval",
        "monitor.cluster.acceptable-pause",
        "monitor.cluster.overdue-after",
        "monitor.cluster.retry-after",
    ];

    private static readonly string[] References = ["common", "seed", "agent", "tui"];
    private static readonly Lazy<HoconObject> Shipped = new(ReadReference);

    /// <summary>Every key with its default. One tree for all programs, so that they can share one file.</summary>
    public static HoconObject Reference => Shipped.Value;

    /// <summary>Reads the defaults, the file, the environment and the options, each over the one before.</summary>
    /// <param name="environment">Environment variables; <c>MONITOR_…</c> sets the key of the same letters.</param>
    /// <param name="options">Options of the command line, as a tree under <c>monitor</c>.</param>
    /// <param name="beforeRead">Called with the path of each config file. It throws to reject the file.</param>
    public static MonitorSettings Load(
        IReadOnlyDictionary<string, string> environment, HoconObject options, Action<string>? beforeRead = null)
    {
        var warnings = new List<string>();
        var above = options.Over(FromEnvironment(environment, warnings));
        var file = above.Find(ConfigKey) is HoconScalar { Text.Length: > 0 } path ? path : null;
        try
        {
            var root = file is null ? Reference : HoconFile.Read(file.Text, environment.GetValueOrDefault, Reference, beforeRead);
            CheckTopLevel(root);
            Check(root, Reference, []);
            warnings.AddRange(Retired.Where(k => root.Find(k) is not null).Select(k => $"{root.Find(k)!.Origin}: {k} {NoEffect}"));
            var settings = Paths.Aggregate(above.Over(root), (all, key) => AtHome(all, key, environment));
            return new MonitorSettings(settings, [.. warnings, .. Keys().Select(k => Unitless(settings, k)).OfType<string>()]);
        }
        catch (HoconException e)
        {
            var missing = e.Origin.Line == 0 && file is not null ? $" (named by {file.Origin})" : "";
            throw new UserError(e.Message + missing, e) { ExitCode = ExitCodes.Usage };
        }
    }

    /// <summary>
    /// A bare number is milliseconds or bytes. Where that is less than a hundredth of the default, it is hardly what was meant.
    /// </summary>
    private static string? Unitless(HoconObject settings, string key)
    {
        if (Reference.Find(key) is not HoconScalar known || settings.Find(key) is not HoconScalar { Text: not "0" } value
            || !value.Text.All(char.IsAsciiDigit))
        {
            return null;
        }

        var (unit, example) = HoconUnits.TryDuration(known.Text, out var time) && HoconUnits.TryDuration(value.Text, out var brief)
            && brief * 100 < time ? ("milliseconds", "s")
            : HoconUnits.TrySize(known.Text, out var size) && HoconUnits.TrySize(value.Text, out var small) && small < size / 100
                ? ("bytes", " MiB")
            : ("", "");
        return unit.Length == 0 || known.Text.All(char.IsAsciiDigit)
            ? null
            : $"{value.Origin}: {key} is {value.Text}, which is {value.Text} {unit}; write a unit, as in {value.Text}{example}";
    }

    private static HoconObject AtHome(HoconObject settings, string key, IReadOnlyDictionary<string, string> environment)
    {
        if (settings.Find(key) is not HoconScalar { Text: ['~', ..] } path)
        {
            return settings;
        }

        var whole = HomePath.Expand(path.Text, environment.GetValueOrDefault, out var problem);
        return problem is null
            ? At(key, new HoconScalar(whole, quoted: true, path.Origin)).Over(settings)
            : throw new HoconException(path.Origin, $"{key} is \"{path.Text}\"; it {problem}");
    }

    /// <summary>Paths of all settings of the reference; an empty group is listed itself: its content is up to the user.</summary>
    public static IEnumerable<string> Keys() => Leaves(Reference, []);

    internal static string VariableOf(string key) =>
        Prefix + key["monitor.".Length..].Replace('.', '_').Replace('-', '_').ToUpperInvariant();

    /// <summary>A tree with one value in it.</summary>
    internal static HoconObject At(string key, HoconValue value) => (HoconObject)HoconPath.Parse(key)
        .Reverse()
        .Aggregate(value, (inner, name) => new HoconObject([new(name, inner)], value.Origin));

    /// <summary>The value of a setting from plain texts, of the kind that the reference has under this key.</summary>
    internal static HoconValue FromTexts(string key, IEnumerable<string> texts, HoconOrigin origin) => Reference.Find(key) switch
    {
        HoconArray => new HoconArray([.. texts.Select(t => Scalar(key, t, origin))], origin),
        HoconObject => Map(key, texts, origin),
        _ => Scalar(key, texts.Single(), origin),
    };

    /// <summary>
    /// Shells and service files know straight quotes only: curly ones, as pages and mails have them, arrive as part of the text.
    /// </summary>
    private static HoconScalar Scalar(string key, string text, HoconOrigin origin) => text is ['\u201c' or '\u201d' or '\u201e', ..]
        ? throw new UserError(
            $"{origin}: {key} is {(SeedStorage.IsSecret(key) ? "in curly quotes" : text)}; curly quotes do not quote, write straight ones")
        {
            ExitCode = ExitCodes.Usage,
        }
        : new HoconScalar(text, quoted: true, origin);

    private static HoconObject Map(string key, IEnumerable<string> texts, HoconOrigin origin)
    {
        var fields = new Dictionary<string, HoconValue>(StringComparer.Ordinal);
        foreach (var text in texts)
        {
            if (!Labels.TryParse(text, out var label, out var problem))
            {
                throw new UserError($"{origin}: {key} has \"{text}\"; it {problem}") { ExitCode = ExitCodes.Usage };
            }

            fields[label.Key] = Scalar($"{key}.{label.Key}", label.Value, origin);
        }

        return new HoconObject([.. fields], origin);
    }

    private static HoconObject FromEnvironment(IReadOnlyDictionary<string, string> environment, List<string> warnings)
    {
        var keys = Keys().ToDictionary(VariableOf, StringComparer.Ordinal);
        var layer = HoconObject.Empty;
        foreach (var (name, text) in environment
            .Where(e => e.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .OrderBy(e => e.Key, StringComparer.Ordinal))
        {
            if (!keys.TryGetValue(name, out var key))
            {
                var why = Retired.Any(k => VariableOf(k) == name) ? NoEffect : $"sets nothing{DidYouMean.Hint(name, keys.Keys)}";
                warnings.Add($"the environment variable {name} {why}");
                continue;
            }

            var origin = new HoconOrigin($"environment variable {name}", 0, 0);
            var single = Reference.Find(key) is HoconScalar;
            var texts = single ? [text] : text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            layer = At(key, FromTexts(key, texts, origin)).Over(layer);
        }

        return layer;
    }

    /// <summary>Other keys at the top may serve the user's own substitutions; only a slip of the two that count is refused.</summary>
    private static void CheckTopLevel(HoconObject root)
    {
        string[] known = ["monitor", "akka"];
        foreach (var (key, value) in root.Fields.Where(f => !known.Contains(f.Key)))
        {
            if (DidYouMean.To(key, known) is { } near)
            {
                throw new HoconException(value.Origin, $"there is no group {key}; did you mean {near}?");
            }
        }
    }

    private static void Check(HoconObject user, HoconObject reference, string[] path)
    {
        foreach (var (key, known) in reference.Fields)
        {
            if (user.TryGet(key, out var value) && !ReferenceEquals(value, known))
            {
                CheckKind(value, known, [.. path, key]);
            }
        }

        foreach (var (key, value) in path.Length == 0 ? [] : user.Fields.Where(f => !reference.TryGet(f.Key, out _)))
        {
            string[] at = [.. path, key];
            var name = HoconPath.Render(at);
            if (!Retired.Contains(name))
            {
                throw new HoconException(value.Origin, $"there is no setting {name}{DidYouMean.Hint(name, Keys())}");
            }
        }
    }

    private static void CheckKind(HoconValue value, HoconValue known, string[] path)
    {
        var name = HoconPath.Render(path);
        switch (known, value)
        {
            case (HoconScalar, HoconScalar { IsNull: true }):
                throw new HoconException(value.Origin, $"{name} has no value; write one, or remove the line for the default");
            case (HoconObject { Fields.Count: 0 }, HoconObject):
                return;
            case (HoconObject group, HoconObject fields):
                Check(fields, group, path);
                return;
            case (HoconScalar, HoconArray) when WordsOrLists.Contains(name):
                return;
            case (HoconScalar, HoconScalar) when name == ConfigKey:
                throw new HoconException(value.Origin, "a configuration file can't name another one here; write include \"file\"");
        }

        if (known.GetType() != value.GetType())
        {
            var expected = known is HoconScalar ? "a single value" : known is HoconArray ? "a list [a, b]" : "a group { … }";
            throw new HoconException(value.Origin, $"{name} is {value.Kind}; it must be {expected}");
        }
    }

    private static IEnumerable<string> Leaves(HoconObject of, string[] path) => of.Fields.SelectMany(f =>
        f.Value is HoconObject { Fields.Count: > 0 } group
            ? Leaves(group, [.. path, f.Key])
            : [HoconPath.Render([.. path, f.Key])]);

    private static HoconObject ReadReference()
    {
        var merged = HoconObject.Empty;
        foreach (var name in References.Select(r => $"{r}.reference.conf"))
        {
            using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(name)
                ?? throw new InvalidOperationException($"{name} is not embedded");
            using var reader = new StreamReader(stream);
            merged = HoconReader.Read(reader.ReadToEnd(), name).Over(merged);
        }

        return merged;
    }
}

using System.Reflection;

namespace ClusterMonitor.Hosting.Settings;

/// <summary>
/// Builds <see cref="MonitorSettings"/> from the configuration layers and rejects keys that the reference configuration does not define.
/// </summary>
public static class SettingsLoader
{
    /// <summary>The key for the config file path, which can only be set by an option or an environment variable.</summary>
    public const string ConfigKey = "monitor.config";

    private const string EnvironmentPrefix = "MONITOR_";

    /// <summary>The settings that contain paths, in which a leading <c>~</c> is expanded.</summary>
    private static readonly string[] HomePathKeys =
    [
        "monitor.data", "monitor.seed.alerts.file", "monitor.seed.web.certificate", "monitor.seed.web.key",
    ];

    /// <summary>All settings that contain a path or a list of paths.</summary>
    private static readonly string[] PathKeys =
    [
        .. HomePathKeys, "monitor.seed.backup.directory", "monitor.seed.web.status-page.logo", "monitor.agent.root",
        "monitor.agent.jobs-socket", "monitor.agent.metrics", "monitor.agent.metrics-textfiles", "monitor.agent.metrics-socket",
    ];

    /// <summary>The settings that accept either a single value or a list.</summary>
    private static readonly string[] ScalarOrListKeys = ["monitor.agent.checks", "monitor.agent.helper"];

    /// <summary>The settings that accept either a single value or a block with user-defined content.</summary>
    private static readonly string[] ScalarOrBlockKeys = ["monitor.agent.applications"];

    private static readonly string[] ReferenceConfigNames = ["common", "seed", "agent", "tui"];
    private static readonly Lazy<HoconObject> LazyReferenceConfig = new(ReadReferenceConfig);

    /// <summary>Gets the default value of every key. All programs use the same tree so that they can share a config file.</summary>
    public static HoconObject ReferenceConfig => LazyReferenceConfig.Value;

    /// <summary>Loads the defaults, the config file, the environment and the options, in increasing order of precedence.</summary>
    /// <param name="environment">The environment variables. Each <c>MONITOR_…</c> variable sets the corresponding key.</param>
    /// <param name="options">The command-line options, as a tree rooted at <c>monitor</c>.</param>
    /// <param name="beforeRead">
    /// Invoked with the path of each config file before it is read. The callback can throw to reject the file.
    /// </param>
    public static MonitorSettings Load(
        IReadOnlyDictionary<string, string> environment, HoconObject options, Action<string>? beforeRead = null)
    {
        var warnings = new List<string>();
        var overrides = options.Over(FromEnvironment(environment, warnings));
        var file = overrides.Find(ConfigKey) is HoconScalar { Text.Length: > 0 } path ? path : null;
        try
        {
            var root = file is null ? ReferenceConfig : ReadFile(file, environment.GetValueOrDefault, beforeRead);
            ValidateTopLevelKeys(root);
            RejectFormerKeys(root);
            ValidateObject(root, ReferenceConfig, []);
            ValidatePaths(root);
            var settings = HomePathKeys.Aggregate(overrides.Over(root), (all, key) => ExpandHomePath(all, key, environment));
            foreach (var key in GetKeys())
            {
                ValidateUnit(settings, key);
            }

            return new MonitorSettings(settings, warnings);
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    private static HoconObject ReadFile(HoconScalar path, Func<string, string?> environment, Action<string>? beforeRead)
    {
        try
        {
            return HoconFile.ReadChecked(path.Text, environment, ReferenceConfig, beforeRead);
        }
        catch (HoconException e) when (e.Origin.Line == 0)
        {
            throw new UserError($"{e.Message} (specified by {path.Origin})", e) { ExitCode = ExitCodes.Usage };
        }
    }

    /// <summary>Other top-level blocks exist only for substitutions, so they can have any keys.</summary>
    private static void RejectFormerKeys(HoconObject root)
    {
        if (root.Find(["monitor"]) is HoconObject settings)
        {
            FormerKeys.Reject(settings, ["monitor"]);
        }
    }

    /// <summary>
    /// Rejects a duration without a unit, and a size without a unit that is less than 1% of the default, which is unlikely to mean bytes.
    /// The unit of the default value determines the type of a key.
    /// </summary>
    private static void ValidateUnit(HoconObject settings, string key)
    {
        if (ReferenceConfig.Find(key) is not HoconScalar { Text: [.., >= 'A'] } defaultValue || settings.Find(key) is not HoconScalar value
            || HoconUnits.GetMissingUnitError(value.Text) is null)
        {
            return;
        }

        if (HoconUnits.TryDuration(defaultValue.Text, out var defaultDuration))
        {
            // The limits of the key are unknown here, so suggest the units that give a value near the default.
            var error = HoconUnits.GetMissingUnitError(value.Text, defaultDuration / 100, defaultDuration * 100);
            throw new HoconException(value.Origin, $"{key} {error}");
        }

        if (HoconUnits.TrySize(defaultValue.Text, out var defaultSize) && HoconUnits.TrySize(value.Text, out var size)
            && size < defaultSize / 100)
        {
            throw new HoconException(value.Origin, $"{key} must include a unit, such as {value.Text}MiB or {value.Text}B");
        }
    }

    /// <summary>Rejects a path such as <c>"C:\temp\new"</c>, in which the backslashes were parsed as a tab and a line break.</summary>
    private static void ValidatePaths(HoconObject root)
    {
        foreach (var key in PathKeys)
        {
            var value = root.Find(key)!;
            var paths = value is HoconArray list ? list.Items : [value];
            if (paths.OfType<HoconScalar>().FirstOrDefault(p => p.Text.Any(char.IsControl)) is { } path)
            {
                throw new HoconException(path.Origin, $"{key} contains a control character; {HoconFile.BackslashHint}");
            }
        }
    }

    private static HoconObject ExpandHomePath(HoconObject settings, string key, IReadOnlyDictionary<string, string> environment)
    {
        if (settings.Find(key) is not HoconScalar { Text: ['~', ..] } path)
        {
            return settings;
        }

        var expanded = HomePath.Expand(path.Text, environment.GetValueOrDefault, out var error);
        return error is null
            ? CreateTree(key, new HoconScalar(expanded, quoted: true, path.Origin)).Over(settings)
            : throw new HoconException(path.Origin, $"invalid value \"{path.Text}\" for {key}: {error}");
    }

    /// <summary>
    /// Returns the paths of all settings in the reference configuration. An empty block counts as one setting because its content is
    /// user-defined.
    /// </summary>
    public static IEnumerable<string> GetKeys() => GetLeafKeys(ReferenceConfig, []);

    internal static string GetEnvironmentVariableName(string key) =>
        EnvironmentPrefix + key["monitor.".Length..].Replace('.', '_').Replace('-', '_').ToUpperInvariant();

    /// <summary>Creates a tree that contains a single value at the given key.</summary>
    internal static HoconObject CreateTree(string key, HoconValue value) => (HoconObject)HoconPath.Parse(key)
        .Reverse()
        .Aggregate(value, (inner, name) => new HoconObject([new(name, inner)], value.Origin));

    /// <summary>Converts strings to a value of the type that the reference configuration defines for the key.</summary>
    internal static HoconValue CreateValue(string key, IEnumerable<string> values, HoconOrigin origin) =>
        CreateValue(key, ReferenceConfig.Find(key), values, origin);

    private static HoconValue CreateValue(string key, HoconValue? template, IEnumerable<string> values, HoconOrigin origin) =>
        template switch
        {
            HoconArray => new HoconArray([.. values.Select(t => CreateScalar(key, t, origin))], origin),
            HoconObject => CreateMap(key, values, origin),
            _ => CreateScalar(key, values.Single(), origin),
        };

    /// <summary>
    /// Rejects values that start with a curly quote. Shells and unit files recognize only straight quotes, so curly quotes pasted from a
    /// document become part of the value.
    /// </summary>
    private static HoconScalar CreateScalar(string key, string text, HoconOrigin origin) => text is ['\u201c' or '\u201d' or '\u201e', ..]
        ? throw new UserError(
            $"{origin}: invalid value {(SeedStorageOptions.IsSecret(key) ? "(redacted)" : text)}; "
                + $"use straight quotes instead of curly quotes")
        {
            ExitCode = ExitCodes.Usage,
        }
        : new HoconScalar(text, quoted: true, origin);

    private static HoconObject CreateMap(string key, IEnumerable<string> values, HoconOrigin origin)
    {
        var fields = new Dictionary<string, HoconValue>(StringComparer.Ordinal);
        foreach (var text in values)
        {
            if (!LabelParser.TryParse(text, out var label, out var error))
            {
                throw new UserError($"{origin}: invalid value \"{text}\": {error}") { ExitCode = ExitCodes.Usage };
            }

            fields[label.Key] = CreateScalar($"{key}.{label.Key}", label.Value, origin);
        }

        return new HoconObject([.. fields], origin);
    }

    private static HoconObject FromEnvironment(IReadOnlyDictionary<string, string> environment, List<string> warnings)
    {
        var keys = GetKeys().ToDictionary(GetEnvironmentVariableName, StringComparer.Ordinal);
        var layer = HoconObject.Empty;
        foreach (var (name, text) in environment
            .Where(e => e.Key.StartsWith(EnvironmentPrefix, StringComparison.Ordinal))
            .OrderBy(e => e.Key, StringComparer.Ordinal))
        {
            if (!keys.TryGetValue(name, out var key))
            {
                RejectFormerVariable(name, keys.Keys);
                warnings.Add($"environment variable {name} does not match any setting{SpellingSuggester.FormatHint(name, keys.Keys)}");
                continue;
            }

            var origin = new HoconOrigin($"environment variable {name}", 0, 0);
            var template = ReferenceConfig.Find(key);
            var isScalar = template is HoconScalar;
            var values = isScalar ? [text] : text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
            layer = CreateTree(key, CreateValue(key, template, values, origin)).Over(layer);
        }

        try
        {
            RejectFormerKeys(layer);
            return layer;
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e) { ExitCode = ExitCodes.Usage };
        }
    }

    private static void RejectFormerVariable(string name, ICollection<string> validNames)
    {
        foreach (var key in FormerKeys.All.Where(key => key.Parent is ["monitor", ..]))
        {
            // The variables of the settings in a renamed block start with the variable name of the block.
            var prefix = GetEnvironmentVariableName($"{key.ParentPath}.{key.Name}");
            if (key.NewName is null && name == prefix)
            {
                throw new UserError($"environment variable {name} {key.Problem}") { ExitCode = ExitCodes.Usage };
            }

            if (key.NewName is not null && name.StartsWith(prefix, StringComparison.Ordinal)
                && GetEnvironmentVariableName($"{key.ParentPath}.{key.NewName}") + name[prefix.Length..] is var newName
                && validNames.Contains(newName))
            {
                throw new UserError($"environment variable {name} has been renamed to {newName}") { ExitCode = ExitCodes.Usage };
            }
        }
    }

    /// <summary>
    /// Unknown top-level keys are allowed for use in substitutions. Only likely misspellings of the known keys are rejected.
    /// </summary>
    private static void ValidateTopLevelKeys(HoconObject root)
    {
        string[] knownKeys = ["monitor", "akka"];
        foreach (var (key, value) in root.Fields.Where(f => !knownKeys.Contains(f.Key)))
        {
            if (SpellingSuggester.FindClosest(key, knownKeys) is { } suggestion)
            {
                throw new HoconException(value.Origin, $"unknown top-level key \"{key}\"; did you mean {suggestion}?");
            }
        }
    }

    private static void ValidateObject(HoconObject user, HoconObject reference, string[] path)
    {
        foreach (var (key, defaultValue) in reference.Fields)
        {
            if (user.TryGet(key, out var value) && !ReferenceEquals(value, defaultValue))
            {
                ValidateValueType(value, defaultValue, [.. path, key]);
            }
        }

        if (path.Length > 0)
        {
            foreach (var (key, value) in user.Fields.Where(f => !reference.TryGet(f.Key, out _)))
            {
                string[] keyPath = [.. path, key];
                var name = HoconPath.Render(keyPath);

                // If no key is similar, suggest a known block at the same depth.
                var blocks = GetKeys().Select(known => string.Join('.', known.Split('.').Take(keyPath.Length))).Distinct();
                var candidates = SpellingSuggester.FindClosest(name, GetKeys()) is null ? blocks : GetKeys();
                throw new HoconException(value.Origin, $"unknown setting \"{name}\"{SpellingSuggester.FormatHint(name, candidates)}");
            }
        }
    }

    private static void ValidateValueType(HoconValue value, HoconValue defaultValue, string[] path)
    {
        var name = HoconPath.Render(path);
        switch (defaultValue, value)
        {
            case (HoconScalar, HoconScalar { IsNull: true }):
                throw new HoconException(value.Origin, $"{name} has no value; specify one, or remove the line to use the default");
            case (HoconObject { Fields.Count: 0 }, HoconObject):
                return;
            case (HoconObject group, HoconObject fields):
                ValidateObject(fields, group, path);
                return;
            case (HoconScalar, HoconArray) when ScalarOrListKeys.Contains(name):
            case (HoconScalar, HoconObject) when ScalarOrBlockKeys.Contains(name):
                return;
            case (HoconScalar, HoconScalar) when name == ConfigKey:
                throw new HoconException(
                    value.Origin, "monitor.config cannot be set in a config file; use include \"file\" instead");
        }

        if (defaultValue.GetType() != value.GetType())
        {
            var expected = defaultValue is HoconScalar
                ? "a single value"
                : defaultValue is HoconArray ? "a list: [a, b]" : "a block: { … }";
            throw new HoconException(value.Origin, $"{name} must be {expected}, got {value.Kind}");
        }
    }

    private static IEnumerable<string> GetLeafKeys(HoconObject parent, string[] path) => parent.Fields.SelectMany(f =>
        f.Value is HoconObject { Fields.Count: > 0 } group
            ? GetLeafKeys(group, [.. path, f.Key])
            : [HoconPath.Render([.. path, f.Key])]);

    private static HoconObject ReadReferenceConfig()
    {
        var merged = HoconObject.Empty;
        foreach (var name in ReferenceConfigNames.Select(r => $"{r}.reference.conf"))
        {
            using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(name)
                ?? throw new InvalidOperationException($"embedded resource {name} not found");
            using var reader = new StreamReader(stream);
            merged = HoconReader.Read(reader.ReadToEnd(), name).Over(merged);
        }

        return merged;
    }
}

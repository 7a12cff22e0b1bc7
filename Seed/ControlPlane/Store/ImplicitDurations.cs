namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>A value that does not mean what it appears to mean. It is refused as input, but loaded if it is already stored.</summary>
/// <param name="Text">The error message, which starts with the path of the value.</param>
internal sealed record MisleadingValue(HoconOrigin Origin, string Text)
{
    /// <summary>Throws an error that lists all values, if there are any.</summary>
    public static void ThrowIfAny(IReadOnlyList<MisleadingValue> values)
    {
        if (values is [var first, ..])
        {
            throw new HoconException(first.Origin, first.Text + string.Concat(values.Skip(1).Select(v => $". {v.Origin}: {v.Text}")));
        }
    }

    public HoconException ToException() => new(Origin, Text);
}

/// <summary>
/// Makes the units explicit that releases up to 0.6.0 assumed. They read a duration without a unit as milliseconds, and a size that was
/// written as a duration or percentage as bytes.
/// </summary>
internal static class ImplicitDurations
{
    private const string AnyKey = "*";

    /// <summary>The duration keys of those releases. Each path starts with a kind or with a section of the rules file.</summary>
    private static readonly (string Parent, string[] Keys)[] DurationKeys =
    [
        ("rules/*", ["for", "clear-for", "average", "within", "over", "remediate-wait"]),
        ("rules/*/overrides/*", ["for", "clear-for", "average"]),
        ("receivers/*", ["timeout", "idle-timeout"]),
        ("routes/*", ["repeat"]),
        ("routes/*/escalate/*", ["after"]),
        ("maintenance/*", ["for"]),
        ("grouping", ["wait", "gather", "interval", "repeat"]),
        ("flapping", ["within", "stable-for"]),
        ("heartbeat", ["every"]),
        ("checks/*", ["every", "timeout", "grace", "slower-than", "warn-slower-than", "max-offset"]),
        ("applications/*", ["interval", "timeout"]),
        ("walls/*", ["range"]),
        ("outputs/*", ["samples"]),
        ("settings/history", ["keep-raw", "keep-minutes", "keep-hours"]),
        ("settings/audit", ["retention"]),
        ("settings/cluster", ["down-after", "retire-after"]),
        ("seed-settings/*/settings/*", ["value"]),
        ("seed-settings/*/outputs/*/value", ["samples"]),
    ];

    private static readonly string[] CheckSizeKeys = ["min-size", "max-size"];

    private static readonly PathNode Root = CreateTree();

    public static IEnumerable<string> Kinds => Root.Children.Keys;

    /// <summary>Returns the block with explicit units. Unchanged values keep their identity.</summary>
    /// <param name="path">The location of the block, such as the kind and name of an entry.</param>
    /// <param name="found">Receives each value that lacked a unit.</param>
    public static HoconObject AddUnits(HoconObject block, string[] path, ICollection<MisleadingValue>? found = null)
    {
        var node = path.Aggregate<string, PathNode?>(Root, (parent, key) => parent?.Find(key));
        return node is null ? block : (HoconObject)Visit(block, node, HoconPath.Render(path), found);
    }

    /// <summary>
    /// Removes the units that <see cref="AddUnits"/> has added and that a change has left as they are. Otherwise, pausing or renaming
    /// would resolve the problem although nobody has looked at the value.
    /// </summary>
    public static ConfigChange KeepUncorrected(ConfigChange change, ConfigEntry? previous)
    {
        if (change.Body is null || previous is null || Root.Find(change.Kind) is null || previous.FindDurationsWithoutUnit().Count == 0)
        {
            return change;
        }

        var stored = previous.ParseRawBody();
        var body = HoconReader.Read(change.Body, change.Name).ReplaceScalars(
            (path, value) => stored.FindAt(path) is HoconScalar original && IsExplicitForm(value, original) ? original : value);
        return change with { Body = ConfigJson.Serialize(body) };
    }

    /// <summary>The space distinguishes the result from a correction such as <c>500ms</c>.</summary>
    private static string AppendUnit(HoconScalar number) => $"{number.Text.Trim()} ms";

    private static bool IsExplicitForm(HoconScalar value, HoconScalar original) =>
        value.Text == AppendUnit(original) || value.Text == ConvertToBytes(original);

    /// <summary>Returns the size that a duration or percentage was read as, or null for any other value.</summary>
    private static string? ConvertToBytes(HoconScalar size)
    {
        if (size.Text.Trim() is [.. var number, '%'] && double.TryParse(number, CultureInfo.InvariantCulture, out var percent))
        {
            return $"{(long)(percent / 100)} B";
        }

        return size.Text.Any(char.IsLetter) && HoconUnits.TryDuration(size.Text, out var duration) && duration >= TimeSpan.Zero
            ? $"{(long)duration.TotalSeconds} B"
            : null;
    }

    private static HoconValue Visit(HoconValue value, PathNode node, string path, ICollection<MisleadingValue>? found)
    {
        switch (value)
        {
            case HoconScalar scalar when node.IsSize && ConvertToBytes(scalar) is { } bytes:
                found?.Add(new MisleadingValue(
                    scalar.Origin, $"{path} is {scalar.Text}, which is read as {bytes}; it must be a size such as 10KiB"));
                return new HoconScalar(bytes, quoted: true, scalar.Origin);
            case HoconScalar scalar when node.IsDuration && HoconUnits.GetMissingUnitError(scalar.Text) is { } error:
                found?.Add(new MisleadingValue(scalar.Origin, $"{path} is {scalar.Text}, which is read as milliseconds; it {error}"));
                return new HoconScalar(AppendUnit(scalar), quoted: true, scalar.Origin);
            case HoconArray list when node.Find(AnyKey) is { } itemNode:
                var items = list.Items.Select((item, index) => Visit(item, itemNode, $"{path}[{index}]", found)).ToList();
                return items.SequenceEqual(list.Items) ? list : new HoconArray(items, list.Origin);
            case HoconObject block:
                var fields = block.Fields.Select(VisitField).ToList();
                return fields.SequenceEqual(block.Fields) ? block : new HoconObject(fields, block.Origin);
            default:
                return value;
        }

        KeyValuePair<string, HoconValue> VisitField(KeyValuePair<string, HoconValue> field)
        {
            if (node.Find(field.Key) is not { } child)
            {
                return field;
            }

            var key = HoconPath.Render([field.Key]);
            return KeyValuePair.Create(field.Key, Visit(field.Value, child, path.Length == 0 ? key : $"{path}.{key}", found));
        }
    }

    private static PathNode CreateTree()
    {
        var root = new PathNode();
        foreach (var (parent, keys) in DurationKeys)
        {
            var node = parent.Split('/').Aggregate(root, (current, key) => current.GetOrAdd(key));
            foreach (var key in keys)
            {
                node.GetOrAdd(key);
            }
        }

        foreach (var key in CheckSizeKeys)
        {
            root.GetOrAdd("checks").GetOrAdd(AnyKey).GetOrAdd(key).IsSize = true;
        }

        return root;
    }

    private sealed class PathNode
    {
        public Dictionary<string, PathNode> Children { get; } = new(StringComparer.Ordinal);

        public bool IsSize { get; set; }

        public bool IsDuration => Children.Count == 0 && !IsSize;

        public PathNode? Find(string key) => Children.GetValueOrDefault(key) ?? Children.GetValueOrDefault(AnyKey);

        public PathNode GetOrAdd(string key)
        {
            Children.TryAdd(key, new PathNode());
            return Children[key];
        }
    }
}

namespace ClusterMonitor.Hosting.Settings;

/// <summary>
/// Translates the configuration keys of earlier releases (see docs/reference/compatibility.md). Keys are renamed after substitutions have
/// been resolved and before values are read, so readers use only the current names. Renamed values keep their <see
/// cref="HoconOrigin.OriginalPath"/> for error messages.
/// </summary>
public sealed class LegacyKeyMap
{
    /// <summary>The legacy name of the <c>heartbeat</c> block, which is also an argument of <c>Seed notify test</c>.</summary>
    public const string LegacyHeartbeatKey = "sign-of-life";

    private const string AnyKey = "*";

    private readonly KeyRename[] _renames;

    private LegacyKeyMap(params KeyRename[] renames) => _renames = renames;

    /// <summary>Gets the renamed keys of the program settings.</summary>
    public static LegacyKeyMap Settings { get; } = new(
        new("monitor.agent", "deeds", "actions"),
        new("monitor.agent.actions", "end", "kill"),
        new("monitor.seed.web", "public", "status-page"),
        new("monitor.seed.web.status-page.groups.*.*", "needs", "min-up"),
        new("monitor.seed.outputs.*", "questions", "rpc"),
        new("monitor.dashboard.themes.*", "like", "extends"));

    /// <summary>Gets the renamed keys of the checks file.</summary>
    public static LegacyKeyMap ChecksFile { get; } = new(
        new("*", "places", "locations"),
        new("*", "agree", "quorum"),
        new("*", "any-chain", "tls-skip-verify"),
        new("*", "answer-headers", "response-headers"),
        new("*", "at-least", "min-size"),
        new("*", "at-most", "max-size"),
        new("*", "days", "min-days-valid"),
        new("*", "runs", "current-version"));

    /// <summary>Gets the renamed keys of the rules file.</summary>
    public static LegacyKeyMap RulesFile { get; } = new(
        new("", LegacyHeartbeatKey, "heartbeat"),
        new("flapping", "calm", "stable-for"),
        new("rules.*", "repair", "remediate"),
        new("rules.*", "repair-wait", "remediate-wait"),
        new("rules.*", "repair-limit", "remediate-limit"),
        new("maintenance.*", "why", "reason"),
        new("receivers.*", "stay", "idle-timeout"));

    /// <summary>Replaces legacy keys with their current names. Blocks that are set under both names are merged.</summary>
    /// <param name="defaults">
    /// The defaults that were merged with the file. A default can be overridden under either name without causing a conflict.
    /// </param>
    /// <exception cref="HoconException">A key is set to different values under its legacy name and its current name.</exception>
    public HoconObject Upgrade(HoconObject file, HoconObject? defaults = null) => Upgrade(file, [], defaults);

    /// <summary>Replaces legacy keys in a single block.</summary>
    /// <param name="path">The location of the block in its file, such as <c>["rules", "disk-full"]</c>.</param>
    /// <inheritdoc cref="Upgrade(HoconObject, HoconObject?)"/>
    public HoconObject Upgrade(HoconObject block, string[] path, HoconObject? defaults = null) => _renames.Aggregate(
        block,
        (current, rename) => Visit(
            current,
            path,
            rename.Parent,
            (parent, at) => RenameKey(RecordLegacyPaths(parent, at, rename, defaults), at, rename.Legacy, rename.Current, defaults)));

    /// <summary>Replaces current keys with their legacy names, for a block that is sent to a seed of an earlier release.</summary>
    /// <param name="path">The location of the block in its file.</param>
    public HoconObject Downgrade(HoconObject block, string[] path) => Enumerable.Reverse(_renames).Aggregate(
        block,
        (current, rename) =>
            Visit(current, path, rename.Parent, (parent, at) => RenameKey(parent, at, rename.Current, rename.Legacy, null)));

    /// <summary>
    /// Returns the defaults under both their legacy and current names, so that a substitution such as <c>${flapping.calm}</c> can be
    /// resolved.
    /// </summary>
    public HoconObject AddLegacyNames(HoconObject defaults) => Downgrade(defaults, []).Over(defaults);

    /// <summary>Transforms each block whose path matches the pattern. Unchanged blocks are not copied.</summary>
    private static HoconObject Visit(HoconObject block, string[] path, string[] pattern, Func<HoconObject, string[], HoconObject> transform)
    {
        if (path.Length > pattern.Length || path.Where((key, i) => pattern[i] != AnyKey && pattern[i] != key).Any())
        {
            return block;
        }

        if (path.Length == pattern.Length)
        {
            return transform(block, path);
        }

        var fields = block.Fields
            .Select(f => f.Value is HoconObject child ? new(f.Key, Visit(child, [.. path, f.Key], pattern, transform)) : f)
            .ToList();
        return fields.Select(f => f.Value).SequenceEqual(block.Fields.Select(f => f.Value)) ? block : new HoconObject(fields, block.Origin);
    }

    private static HoconObject RecordLegacyPaths(HoconObject block, string[] path, KeyRename rename, HoconObject? defaults)
    {
        if (!block.TryGet(rename.Legacy, out var value))
        {
            return block;
        }

        var recorded = WithOriginalPath(value, [.. path, rename.Legacy], defaults?.Find([.. path, rename.Current]));
        return new HoconObject([.. block.Fields.Select(f => f.Key == rename.Legacy ? new(f.Key, recorded) : f)], block.Origin);
    }

    /// <summary>
    /// Records the original path on a value and its descendants. Default values are returned unchanged, because they are compared by
    /// reference.
    /// </summary>
    private static HoconValue WithOriginalPath(HoconValue value, string[] path, HoconValue? defaultValue)
    {
        if (IsDefault(value, defaultValue))
        {
            return value;
        }

        var origin = value.Origin with { OriginalPath = value.Origin.OriginalPath ?? HoconPath.Render(path) };
        return value switch
        {
            HoconScalar scalar => new HoconScalar(scalar.Text, quoted: !scalar.IsNull, origin),
            HoconArray list => new HoconArray([.. list.Items.Select(item => WithOriginalPath(item, path, null))], origin),
            _ => new HoconObject([.. ((HoconObject)value).Fields.Select(f => KeyValuePair.Create(f.Key, VisitField(f)))], origin),
        };

        HoconValue VisitField(KeyValuePair<string, HoconValue> field) =>
            WithOriginalPath(field.Value, [.. path, field.Key], (defaultValue as HoconObject)?.Find([field.Key]));
    }

    private static HoconObject RenameKey(HoconObject block, string[] path, string from, string to, HoconObject? defaults)
    {
        if (!block.TryGet(from, out var value))
        {
            return block;
        }

        if (block.TryGet(to, out var existing))
        {
            value = Merge(value, existing, [.. path, from], [.. path, to], defaults);
        }

        return new HoconObject([.. block.Fields.Where(f => f.Key != to).Select(f => f.Key == from ? new(to, value) : f)], block.Origin);
    }

    private static HoconValue Merge(HoconValue legacy, HoconValue current, string[] legacyPath, string[] path, HoconObject? defaults)
    {
        var defaultValue = defaults?.Find(path);
        if (IsDefault(legacy, defaultValue))
        {
            return current;
        }

        if (legacy is HoconObject legacyBlock && current is HoconObject currentBlock)
        {
            var merged = currentBlock.Fields.Select(f => legacyBlock.TryGet(f.Key, out var other)
                ? new(f.Key, Merge(other, f.Value, [.. legacyPath, f.Key], [.. path, f.Key], defaults))
                : f);
            return new HoconObject([.. merged, .. legacyBlock.Fields.Where(f => !currentBlock.TryGet(f.Key, out _))], legacy.Origin);
        }

        return IsDefault(current, defaultValue) || AreEquivalent(legacy, current)
            ? legacy
            : throw new HoconException(
                legacy.Origin,
                $"{legacy.Origin.OriginalPath ?? HoconPath.Render(legacyPath)} is the former name of "
                    + $"{current.Origin.OriginalPath ?? HoconPath.Render(path)}, which is set to a different value in {current.Origin}; "
                    + "remove one of them");
    }

    private static bool AreEquivalent(HoconValue first, HoconValue second) => first.ToHocon() == second.ToHocon()
        || (first is HoconScalar { Text: var a } && second is HoconScalar { Text: var b }
            && ((HoconUnits.TryBoolean(a, out var firstFlag) && HoconUnits.TryBoolean(b, out var secondFlag) && firstFlag == secondFlag)
                || (HoconUnits.TryDuration(a, out var firstTime) && HoconUnits.TryDuration(b, out var secondTime)
                    && firstTime == secondTime)));

    // Merging preserves the identity of scalars and lists but copies blocks.
    private static bool IsDefault(HoconValue value, HoconValue? defaultValue) => value is HoconObject block
        ? defaultValue is HoconObject defaults && block.Fields.All(f => IsDefault(f.Value, defaults.Find([f.Key])))
        : ReferenceEquals(value, defaultValue);

    /// <param name="ParentPath">The path of the enclosing block, using current names. An asterisk matches any key.</param>
    private sealed record KeyRename(string ParentPath, string Legacy, string Current)
    {
        public string[] Parent { get; } = ParentPath.Split('.', StringSplitOptions.RemoveEmptyEntries);
    }
}

namespace ClusterMonitor.Hosting.Settings;

/// <summary>
/// The configuration keys that earlier releases accepted. They are renamed in stored entries and in the rules and checks files, because
/// backups contain those. Everywhere else they are errors.
/// </summary>
public static class FormerKeys
{
    /// <summary>Gets the keys. Each path starts with a kind, a section of the rules file or <c>monitor</c>.</summary>
    public static IReadOnlyList<FormerKey> All { get; } =
    [
        new("checks.*", "places", "locations"),
        new("checks.*", "agree", "quorum"),
        new("checks.*", "any-chain", "tls-skip-verify"),
        new("checks.*", "answer-headers", "response-headers"),
        new("checks.*", "at-least", "min-size"),
        new("checks.*", "at-most", "max-size"),
        new("checks.*", "days", "min-days-valid"),
        new("checks.*", "runs", "current-version"),
        new("", "sign-of-life", "heartbeat"),
        new("flapping", "calm", "stable-for"),
        new("rules.*", "repair", "remediate"),
        new("rules.*", "repair-wait", "remediate-wait"),
        new("rules.*", "repair-limit", "remediate-limit"),
        new("maintenance.*", "why", "reason"),
        new("receivers.*", "stay", "idle-timeout"),
        new("outputs.*", "questions", "rpc"),
        new("status-pages.*.groups.*.*", "needs", "min-up"),
        new("monitor.agent", "deeds", "actions"),
        new("monitor.agent.actions", "end", "kill"),
        new("monitor.seed.web", "public", "status-page"),
        new("monitor.seed.web.status-page.groups.*.*", "needs", "min-up"),
        new("monitor.seed.outputs.*", "questions", "rpc"),
        new("monitor.dashboard.themes.*", "like", "extends"),
        new("monitor.agent", "host", null),
        new("monitor.agent", "port", null),
        new("monitor.cluster", "heartbeat-interval", null),
        new("monitor.cluster", "acceptable-pause", null),
        new("monitor.cluster", "overdue-after", null),
        new("monitor.cluster", "retry-after", null),
    ];

    /// <param name="path">The location of the block, such as the kind and name of an entry.</param>
    /// <exception cref="HoconException">The block contains a former key.</exception>
    public static void Reject(HoconObject block, string[] path)
    {
        foreach (var key in All)
        {
            Visit(block, path, key, (_, parentPath, value) =>
                throw new HoconException(value.Origin, $"{HoconPath.Render([.. parentPath, key.Name])} {key.Problem}")
                {
                    Detail = key.Problem,
                });
        }
    }

    /// <summary>Returns the block with current names. If a key is set under both names, the current name takes precedence.</summary>
    /// <param name="path">The location of the block, such as the kind and name of an entry.</param>
    /// <param name="warnings">Receives one warning for each former key that occurs, because a file can use a key in every entry.</param>
    /// <param name="defaults">The defaults that were merged with the block, which a former key overrides.</param>
    public static HoconObject Rename(HoconObject block, string[] path, ICollection<string>? warnings = null, HoconObject? defaults = null)
    {
        foreach (var key in All)
        {
            if (key.NewName is not { } newName)
            {
                continue;
            }

            List<HoconOrigin> origins = [];
            block = Visit(block, path, key, (parent, parentPath, value) =>
            {
                origins.Add(value.Origin);

                // Merging preserves the identity of scalars.
                if (parent.TryGet(newName, out var current) && !ReferenceEquals(current, defaults?.Find([.. parentPath, newName])))
                {
                    value = (current, value) is (HoconObject upper, HoconObject lower) ? upper.Over(lower) : current;
                }

                var fields = parent.Fields.Where(field => field.Key != newName);
                return new HoconObject([.. fields.Select(field => field.Key == key.Name ? new(newName, value) : field)], parent.Origin);
            });
            if (origins.Count > 0)
            {
                var others = origins.Count > 1 ? $" and in {origins.Count - 1} more" : "";
                warnings?.Add($"{origins[0]}: {key.Name} {key.Problem}; use the new name in this entry{others}");
            }
        }

        return block;
    }

    /// <summary>Transforms each block that contains the key. Unchanged blocks keep their identity.</summary>
    /// <param name="transform">Receives the block, its path and the value of the key.</param>
    private static HoconObject Visit(
        HoconObject block, string[] path, FormerKey key, Func<HoconObject, string[], HoconValue, HoconObject> transform)
    {
        if (!key.CanOccurIn(path))
        {
            return block;
        }

        if (path.Length == key.Parent.Count)
        {
            return block.TryGet(key.Name, out var value) ? transform(block, path, value) : block;
        }

        var fields = block.Fields
            .Select(field => field.Value is HoconObject child ? new(field.Key, Visit(child, [.. path, field.Key], key, transform)) : field)
            .ToList();
        return fields.SequenceEqual(block.Fields) ? block : new HoconObject(fields, block.Origin);
    }
}

/// <param name="ParentPath">The path of the enclosing block. An asterisk matches any key.</param>
/// <param name="NewName">The current name, or null if the key has been removed.</param>
public sealed record FormerKey(string ParentPath, string Name, string? NewName)
{
    public IReadOnlyList<string> Parent { get; } = ParentPath.Split('.', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Gets the text that follows the name of the key in a message.</summary>
    internal string Problem => NewName is null ? "is no longer supported; remove it" : $"has been renamed to {NewName}";

    /// <summary>Returns whether the path leads to the enclosing block or to one of its ancestors.</summary>
    internal bool CanOccurIn(string[] path)
    {
        for (var i = 0; i < path.Length; i++)
        {
            if (i == Parent.Count || (Parent[i] != "*" && Parent[i] != path[i]))
            {
                return false;
            }
        }

        return true;
    }
}

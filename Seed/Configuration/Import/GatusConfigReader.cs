namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Expands and merges config files, following LoadConfiguration in config/config.go of Gatus.</summary>
internal sealed class GatusConfigReader
{
    /// <summary>Limits the total size of the files after their variables and aliases have been expanded.</summary>
    private const int MaxExpandedSize = 16 << 20;

    private const int MaxMergeDepth = 32;

    private static readonly string[] EndpointKeys = ["endpoints", "external-endpoints", "suites"];

    private readonly ImportBudget _budget = ImportBudget.ForCurrentHeap();
    private long _size;

    /// <exception cref="UserError">The files are not a valid Gatus config.</exception>
    public static YamlValue Read(ImportConfig request)
    {
        var reader = new GatusConfigReader();
        var documents = request.Files.Select(file => reader.Parse(file, request.Variables)).OfType<YamlValue>().ToList();
        var root = documents.Count > 0 ? Merge("the document", documents, 0) : new YamlValue(0);
        if (!Array.Exists(EndpointKeys, key => root[key] is not null) || Array.Exists(EndpointKeys, key => root[key] is { Items: null }))
        {
            throw new UserError($"{request.Files.FirstOrDefault()?.Name}: not a Gatus config, because it has no list of endpoints; "
                + "if the config has several files, import them together");
        }

        return root;
    }

    private static YamlValue Merge(string key, List<YamlValue> candidates, int depth)
    {
        var values = candidates.FindAll(value => value.Text != "");
        if (values.Count <= 1)
        {
            return values.FirstOrDefault(candidates[0]);
        }

        var first = values[0];
        if (values.TrueForAll(value => value.Items is not null))
        {
            return first with { Items = [.. values.SelectMany(value => value.Items!)] };
        }

        if (depth == MaxMergeDepth || values.Exists(value => value.Fields is null))
        {
            throw new UserError($"{values[1].FileName}:{values[1].Line}: {PlannedEntry.Clean(key, 60)} conflicts with "
                + $"{first.FileName}:{first.Line}; remove one of them");
        }

        var fields = values.SelectMany(value => value.Fields!).GroupBy(field => field.Key, field => field.Value);
        return first with { Fields = fields.ToDictionary(group => group.Key, group => Merge(group.Key, [.. group], depth + 1)) };
    }

    private YamlValue? Parse(ImportFile file, IReadOnlyDictionary<string, string> variables)
    {
        var text = GatusVariables.Expand(file.Text, name =>
        {
            var replacement = variables.GetValueOrDefault(name);
            AddSize(file, replacement?.Length ?? 0);
            return replacement;
        });
        if (YamlTree.Parse(file.Name, text, _budget) is not [var root, ..])
        {
            return null;
        }

        var pending = new Stack<YamlValue>([root]);
        while (pending.TryPop(out var value))
        {
            List<YamlValue> children = value.Items ?? [.. value.Fields?.Values ?? Enumerable.Empty<YamlValue>()];
            foreach (var child in children)
            {
                pending.Push(child);
            }

            AddSize(file, (value.Text?.Length ?? 0) + (16 * children.Count) + (value.Fields?.Keys.Sum(key => key.Length) ?? 0));
        }

        return root;
    }

    private void AddSize(ImportFile file, int size)
    {
        _size += size;
        if (_size > ImportBudget.LimitTextLength(MaxExpandedSize))
        {
            throw new UserError($"{file.Name}: the config is too large after expanding its variables and aliases");
        }
    }
}

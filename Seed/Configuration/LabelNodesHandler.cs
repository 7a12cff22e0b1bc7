using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Configuration;

/// <summary>Changes the assigned labels of all nodes that a selector matches.</summary>
internal sealed class LabelNodesHandler(ConfigService service, ICanTell router)
{
    private const int MaxListedNodes = 10;

    public async Task<IMessage> HandleAsync(LabelNodes request, Caller caller)
    {
        Validate(request);
        var rows = await NodeSelection.ResolveAsync(NodeSelection.CreateReader(router), request.Nodes, _ => true).ConfigureAwait(false);
        var stored = service.List(NodeLabelsKind.Kind).Items.ToLookup(item => item.Name, StringComparer.OrdinalIgnoreCase);
        var current = rows.ConvertAll(row => stored[row.Name].FirstOrDefault());
        if (request.Unset.FirstOrDefault(key => !current.Exists(item => ReadLabels(item).ContainsKey(key))) is { } missing)
        {
            throw new UserError(
                $"none of these nodes has the assigned label \"{missing}\"; to remove a label that an agent reports, edit its config file");
        }

        List<BatchEntry> entries =
        [
            .. rows.Zip(current).Where(node => node.Second is not null || request.Labels.Count > 0)
                .Select(node => new BatchEntry(node.Second?.Name ?? node.First.Name, item => Apply(request, item.Value))),
        ];

        // A batch skips invalid entries, so validate with a dry run first to prevent a partial update.
        Put(isDryRun: true);
        var isUnchanged = Put(isDryRun: false).TrueForAll(outcome => outcome.Change == "unchanged");
        var others = rows.Count > MaxListedNodes ? $" and {rows.Count - MaxListedNodes} more" : "";
        var names = string.Join(", ", rows.Take(MaxListedNodes).Select(row => row.Name));
        var nodes = $"{Quantity.FormatCount(rows.Count, "node")}: {names}{others}";
        return new CommandSucceeded
        {
            Text = isUnchanged ? $"The labels are already set for {nodes}" : $"Updated the labels of {nodes}",
            IsUnchanged = isUnchanged,
        };

        List<BatchOutcome> Put(bool isDryRun)
        {
            var outcomes = service.PutAll(NodeLabelsKind.Kind, entries, isDryRun, request.User, caller).Outcomes;
            return outcomes.Find(outcome => outcome.Error is not null) is { } failure ? throw new UserError(failure.Error!) : outcomes;
        }
    }

    private static void Validate(LabelNodes request)
    {
        if (request.Labels.Count + request.Unset.Count == 0)
        {
            throw new UserError("specify labels to set, such as role=db, or keys to remove");
        }

        foreach (var (key, value) in request.Labels)
        {
            if (!LabelParser.TryParse($"{key}={value}", out var label, out _) || label.Key != key)
            {
                throw new UserError($"invalid label \"{FreeTextTruncator.Truncate(key)}\": expected {LabelParser.ExpectedFormat}");
            }

            if (request.Unset.Contains(key))
            {
                throw new UserError($"cannot both set and remove the label \"{key}\"; specify only one");
            }
        }
    }

    private static Dictionary<string, HoconValue> ReadLabels(ConfigItem? item) =>
        (item is null ? null : HoconReader.Read(item.Body, item.Name).Find([NodeLabelsKind.LabelsKey]) as HoconObject)
            ?.Fields.ToDictionary() ?? [];

    private static HoconObject Apply(LabelNodes request, ConfigItem? item)
    {
        var labels = ReadLabels(item);
        foreach (var key in request.Unset)
        {
            labels.Remove(key);
        }

        foreach (var (key, value) in request.Labels)
        {
            labels[key] = new HoconScalar(value, quoted: true, default);
        }

        return new HoconObject([new(NodeLabelsKind.LabelsKey, new HoconObject([.. labels], default))], default);
    }
}

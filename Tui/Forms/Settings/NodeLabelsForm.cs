using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Edits the labels that are assigned to a node on the seed.</summary>
internal sealed class NodeLabelsForm : SettingsForm
{
    private static readonly ConfigKind Kind = new("node-labels", "labels of");

    private readonly string _nodeName;
    private readonly FormField _labels;

    private NodeLabelsForm(FleetRow node, LoadedEntry? entry)
        : base(Kind, entry)
    {
        _nodeName = node.Name;
        var assigned = SettingText.GetTerms(entry?.Settings.Find(["labels"])).ToList();
        _labels = new FormField("Labels", LabelText.Join(assigned), "For example, role=db, team=shop")
        {
            Default = "none",
            Validate = text => Parse(text).Select(OptionValidators.ValidateLabel).FirstOrDefault(error => error is not null),
        };
        Fields = [_labels];
        Actions = [new FormAction("Save", Save)];
        var reported = node.Identity.Labels.Select(label => $"{label.Key}={label.Value}").Except(assigned).Order(StringComparer.Ordinal);
        Message = new FormMessage(
            string.Join(", ", reported) is { Length: > 0 } text ? $"These labels override those that the agent reports: {text}" : "");
    }

    public override string Title => $"Labels of {_nodeName}";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public static void Open(AppState state, FleetRow node) => state.Send(new ListConfig { Kind = Kind.Name }, response =>
    {
        if (response is not ConfigList list)
        {
            state.Notice = (EntryActions.GetError(response), false);
        }
        else if (state.Form is null && state.Prompt is null)
        {
            var item = list.Items.FirstOrDefault(i => i.Name.Equals(node.Name, StringComparison.OrdinalIgnoreCase));
            state.Form = new NodeLabelsForm(node, item is null ? null : new LoadedEntry(item));
        }
    });

    private static IEnumerable<string> Parse(string text) =>
        LabelText.Split(text).Select(term => string.Join('=', term.Split('=', 2, StringSplitOptions.TrimEntries)));

    private void Save(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var body = Parse(_labels.Text).Select(term => term.Split('=', 2)).Aggregate(
            HoconObject.Empty,
            (current, label) => current.WithValue(["labels", label[0]], FieldText.Quote(label[1])));
        if (body.Fields.Count > 0)
        {
            Put(state, _nodeName, ConfigJson.Serialize(body));
        }
        else if (Entry is null)
        {
            state.Form = null;
        }
        else
        {
            var precondition = new ConfigPrecondition { IfMatch = { Entry.Item.Revision } };
            var request = new DeleteConfig { Kind = Kind.Name, Name = Entry.Name, Precondition = precondition };
            SendChange(state, request, $"Removed the assigned labels of {_nodeName}", conflictText: null);
        }
    }
}

using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>The fields of one per-node override. Its settings appear once a node is entered.</summary>
internal sealed class RuleOverrideFields
{
    /// <param name="key">The node, pattern or label of a stored override, or an empty string for a new one.</param>
    /// <param name="noun">What the rule applies to: <c>node</c> or <c>check</c>.</param>
    public RuleOverrideFields(string key, HoconObject stored, FieldGroup rule, FormField showAdvanced, string noun)
    {
        StoredKey = key;
        Target = new FormField(
            $"Override for {noun}", key, $"A {noun}, pattern or label that has its own settings. Leave empty for no override");
        var infos = rule.Fields.Select(entry => entry.Info).Where(info => info.Overridable || info.Key == ConfigBody.EnabledKey);
        Settings = new FieldGroup(infos.Select(Adapt), stored, HoconObject.Empty, () => Key.Length > 0, showAdvanced, rule);
        FieldGroup.ShareText(Settings.Fields);
    }

    public string StoredKey { get; }

    public FormField Target { get; }

    public FieldGroup Settings { get; }

    public string Key => Target.Text.Trim();

    public IEnumerable<FormField> Fields => Settings.Fields.Select(entry => entry.Field).Prepend(Target);

    private static ReceiverFieldInfo Adapt(ReceiverFieldInfo info)
    {
        var adapted = new ReceiverFieldInfo(info)
        {
            Label = "  " + info.Label,
            Required = false,
            Advanced = info.Advanced || info.Key == "average",
            DefaultValue = info.Type == "boolean" ? info.DefaultValue : "",
            DefaultDescription = "as in the rule",
        };
        if (adapted.Choices.Count > 0)
        {
            adapted.Choices.Insert(0, new ReceiverFieldChoice { Label = "as in the rule" });
        }

        return adapted;
    }
}

using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

internal sealed class CheckForm : EntryForm
{
    public CheckForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null)
        : base(ConfigKind.Checks, item, catalog)
    {
        // The seed reads the target first and stops at an error, so the target is validated here.
        foreach (var target in AllSettings.Where(entry => entry.Info is { Required: true, Destination: true }))
        {
            if (CheckCatalog.Find(target.Info.Key) is { } type)
            {
                // Browsers display URLs without the scheme.
                target.Normalize = text =>
                    type.Syntax == TargetSyntax.Url && text != ConfigFields.SecretPlaceholder
                        && !text.Contains("://", StringComparison.Ordinal) ? type.DefaultScheme + text : text;
                var validate = target.Field.Validate!;
                target.Field.Validate = text => validate(text)
                    ?? (target.IsChanged && CheckTarget.Parse(type.Kind, target.Normalize(text)) is (null, var error) ? error : null);
            }
        }
    }

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) => new CheckForm(item, catalog);

    protected override string SuggestName()
    {
        var target = Settings.Find(TypeField.Text)!;
        var text = target.Field.Text.Trim();
        return text.Length > 0 && CheckCatalog.Find(TypeField.Text) is { } type
            ? CheckTarget.Parse(type.Kind, target.Normalize(text)).Target?.GetDefaultName() ?? ""
            : text;
    }

    protected override IEnumerable<string> GetWarnings(AppState state) =>
        FindUnmatchedNodes(state, FieldText.SplitTerms($"{Settings.GetText("from")} {Settings.GetText("runs-on")}").Except(["all"]));
}

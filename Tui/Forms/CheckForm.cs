using ClusterMonitor.Tui.Forms.Config;

namespace ClusterMonitor.Tui.Forms;

internal sealed class CheckForm : EntryForm
{
    private readonly LoadedEntry? _original;

    /// <param name="original">The check to copy, if any.</param>
    public CheckForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null, LoadedEntry? original = null)
        : base(ConfigKind.Checks, item, catalog, original is null ? null : CheckChange.Copy(original.Settings))
    {
        _original = original;
        if (item is null && Settings.Find(TypeField.Text) is { IsFlag: false } initialTarget)
        {
            FieldToFocus = initialTarget.Field;
        }

        // The seed reads the target first and stops at an error, so the target is validated here.
        foreach (var target in AllSettings.Where(entry => entry.Info is { Required: true, Destination: true }))
        {
            if (CheckCatalog.Find(target.Info.Key) is { } type)
            {
                // Browsers display URLs without the scheme.
                target.Normalize = text => type.Syntax == TargetSyntax.Url && text != ConfigFields.SecretPlaceholder
                    ? CheckTarget.AddDefaultScheme(type.Kind, text)
                    : text;
                var validate = target.Field.Validate!;
                target.Field.Validate = text => validate(text)
                    ?? (target.IsChanged && CheckTarget.Parse(type.Kind, target.Normalize(text)) is (null, var error) ? error : null);
            }
        }

        List<FormField> secrets = original is null ? [] : [.. Settings.Fields.Select(e => e.Field).Where(f => HasPlaceholder(f.Text))];
        foreach (var field in secrets)
        {
            var validate = field.Validate;
            field.Validate = text =>
                HasPlaceholder(text) ? $"replace {ConfigFields.SecretPlaceholder} with the value" : validate?.Invoke(text);
        }

        if (secrets.Count > 0)
        {
            Message = new FormMessage($"Secrets are not copied. Enter again: {string.Join(", ", secrets.Select(field => field.Label))}");
        }

        static bool HasPlaceholder(string text) => text.Contains(ConfigFields.SecretPlaceholder, StringComparison.Ordinal);
    }

    public override IReadOnlyList<FormAction> Actions => Item is null && _original is null
        ?
        [
            .. base.Actions,
            new("Test", Test),
            new("Import from Uptime Kuma", static state => state.Form = new KumaImportForm()),
            new("Import from Gatus", static state => state.Form = new GatusImportForm()),
        ]
        : [.. base.Actions, new("Test", Test)];

    /// <summary>Opens a check with the focus on its response time threshold.</summary>
    public static void EditSlowWarning(AppState state, string name) => ConfigEditor.Load(state, ConfigKind.Checks, name, item =>
    {
        var form = new CheckForm(item);
        form.FieldToFocus = form.Settings.Find(CheckCatalog.SlowWarningKey)?.Field;
        return form;
    });

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) =>
        new CheckForm(item, catalog, _original);

    protected override string SuggestName()
    {
        var target = Settings.Find(TypeField.Text)!;
        var text = target.Field.Text.Trim();
        return Settings.GetText("title") is { Length: > 0 } title && title.Any(char.IsAsciiLetterOrDigit) ? title
            : _original is not null ? $"{_original.Name}-copy"
            : target.IsFlag ? "job"
            : text.Length > 0 && CheckCatalog.Find(TypeField.Text) is { } type
            ? CheckTarget.Parse(type.Kind, target.Normalize(text)).Target?.GetDefaultName() ?? ""
            : text;
    }

    protected override IEnumerable<string> GetWarnings(AppState state) =>
        FindUnmatchedNodes(state, FieldText.SplitTerms($"{Settings.GetText("from")} {Settings.GetText("runs-on")}").Except(["all"]));

    private static FormMessage Describe(CheckTestResult result)
    {
        var passed = result.Locations.Count(location => location.Result == LocationResult.Passed);
        var summary = $"Passed from {passed} of {Quantity.Format(result.Locations.Count, "{location}")}. Not saved yet.";
        var lines = result.Locations.OrderBy(location => location.Result == LocationResult.Passed).Select(location =>
        {
            var duration = location.Last?.Phases is { TotalUs: > 0 } phases ? $" in {Quantity.Format(phases.TotalUs / 1e6, "s")}" : "";
            var details = string.Join("  ", new[] { location.Last?.Reason, location.Last?.Warning?.Text }.Distinct()).Trim();
            return $"{location.Node}: {CheckTableWriter.FormatResult(location.Result)}{duration}  {details}";
        });

        // Report success as a neutral result, because a success result moves the focus to the next button.
        return new FormMessage(string.Join('\n', lines.Prepend(summary)), passed == result.Locations.Count ? null : false);
    }

    private void Test(AppState state)
    {
        if (!Validate(state))
        {
            return;
        }

        Message = new FormMessage("running the check from each location");
        state.Send(new TestCheckDraft { Name = Name, Body = ConfigJson.Serialize(CreateBody(_ => false)) }, response =>
        {
            Message = response is CheckTestResult result
                ? Describe(result)
                : new FormMessage((response as QueryRefused)?.Text ?? "no response from the seed", false);
            if (response is QueryRefused rejection)
            {
                OnRejected(state, rejection);
            }
        });
    }
}

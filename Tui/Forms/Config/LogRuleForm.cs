using Hocon;

namespace ClusterMonitor.Tui.Forms.Config;

/// <summary>Adds a log rule. Existing rules are edited with <see cref="ConfigEntryForm"/>.</summary>
internal sealed class LogRuleForm : ConfigChangeForm
{
    private readonly FormField _name = new("name", "", "Letters, digits, '.', '-' and '_'");
    private readonly FormField _pattern = new("log", "", "Text that a line must contain, ignoring case");
    private readonly FormField _source = new("in", "", "unit, kernel, journald, container:NAME or file:/PATH");

    public LogRuleForm()
    {
        Fields =
        [
            _name,
            _pattern,
            _source,
            new("more-than", "", "Number of matching lines to tolerate. Default: 0"),
            new("within", "", "Time window, from 10s to 24h. Default: 5m"),
            .. ConfigKind.Rules.CommonKeys.Where(k => k.Key is "severity" or "nodes").Select(k => new FormField(k.Key, "", k.Hint)),
        ];
        Actions = [new FormAction("Save", Save)];
    }

    public override string Title => "New log rule";

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    private void Save(AppState state)
    {
        if (Array.Find([_name, _pattern, _source], field => field.Text.Trim().Length == 0) is { } missing)
        {
            Message = new FormMessage($"\"{missing.Label}\" is required", false);
            return;
        }

        try
        {
            var values = Fields.Where(field => field != _name && field.Text.Trim().Length > 0)
                .Select(field => KeyValuePair.Create(field.Label, ConfigValueText.Parse(field.Label, field.Text.Trim())));
            var request = new PutConfig
            {
                Kind = ConfigKind.Rules.Name,
                Name = _name.Text.Trim(),
                Body = new HoconObject([.. values], default).ToHocon(),
                Precondition = new() { IfNoneMatch = { "*" } },
            };
            SendChange(state, request, $"Saved rule {request.Name}", null);
        }
        catch (HoconException e)
        {
            Message = new FormMessage($"{e.Origin.Source}: {e.Problem}", false);
        }
    }
}

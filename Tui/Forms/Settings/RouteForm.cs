using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Adds or edits a notification route. Settings whose fields are unchanged are saved as they were.</summary>
internal sealed class RouteForm : SettingsForm
{
    private const string OwnerReceiver = "{owner}";
    private const string ReceiversKey = "receivers";
    private const StringSplitOptions SplitOptions = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    private static readonly string[] Severities = ["critical", "warning", "info"];

    private readonly FormField _name = new("Name", "", "For example, critical-to-pager")
    {
        IsRequired = true,
        Validate = OptionValidators.ValidateNodeName,
    };

    private readonly List<(FormField Field, string InitialText, string[] Path, Func<string, HoconValue?> Parse)> _settings = [];
    private readonly List<(FormField After, FormField Receivers)> _steps = [];
    private readonly List<string> _receiverNames;
    private readonly List<LoadedEntry> _storedRoutes;

    /// <param name="storedRoutes">The routes in the configuration store, in evaluation order.</param>
    /// <param name="localZone">The time zone that is suggested for a new schedule.</param>
    /// <param name="isFirst">Whether no route is enabled yet, so that every receiver still gets every alert.</param>
    public RouteForm(LoadedEntry? entry, List<LoadedEntry> storedRoutes, IEnumerable<string> receiverNames, string localZone, bool isFirst)
        : base(SettingsKinds.Routes, entry)
    {
        _storedRoutes = storedRoutes;
        _receiverNames = [.. receiverNames];
        var body = entry?.Settings ?? HoconObject.Empty;
        var choices = string.Join(", ", _receiverNames);
        var receivers = AddList("Send to", [ReceiversKey], "", $"{choices}; nobody drops the alerts", ValidateReceivers, "nobody");
        if (entry is null)
        {
            receivers.Text = _receiverNames is [var only] ? only : "";
        }
        else if (receivers.Text is "")
        {
            receivers.Text = "nobody";
        }

        if (isFirst)
        {
            var catchAll = FormField.CreateCheckBox("Add catch-all", true, "Keep sending all other alerts to every receiver");
            _settings.Add((catchAll, "", ["add-catch-all"], SettingText.ToScalar));
        }

        AddList("Severities", ["match", "severity"], "any", string.Join(", ", Severities), text => ValidateChoices(text, Severities));
        AddList("Rules", ["match", "rule"], "any", "Names or patterns: filesystem-*, !cpu-sustained");
        AddList("Nodes or checks", ["match", "node"], "any", "Names or patterns: db-*, !db-test");
        if (body.Find(["match", "owner"]) is not null)
        {
            AddList("Owners", ["match", "owner"], "any", "Patterns for the owner label");
        }

        var labels = LabelText.Join(SettingText.GetTerms(body.Find(["match", "labels"])));
        var labelsField = new FormField("Labels", labels, "For example, env=prod, dc=fra*") { Default = "any", Validate = ValidateLabels };
        Add(labelsField, ParseLabels, "match", "labels");
        AddSchedule(localZone);
        var repeat = new FormField("Remind every", entry?.Format("repeat") ?? "", "Until the alert is acknowledged; 0s turns reminders off")
        {
            Default = "the global interval",
            Validate = OptionValidators.ValidateDuration,
        };
        Add(repeat, SettingText.ToScalar, "repeat");
        var proceed = FormField.CreateCheckBox("Continue", entry is not null && RouteOrder.Continues(entry), "Also use later routes");
        Add(proceed, text => text == FormField.On ? new HoconScalar("true", quoted: false, default) : null, "continue");
        foreach (var step in GetSteps(body).Append(HoconObject.Empty))
        {
            AddStep(step, isDropped: () => receivers.Text.Trim() == "nobody" && !_receiverNames.Contains("nobody"));
        }

        FormField[] identity = entry is null ? [_name] : [];
        Fields = [.. identity, .. _settings.Select(s => s.Field), .. _steps.SelectMany(step => new[] { step.Receivers, step.After })];
        Actions = [new FormAction("Save", Save)];
        Message = new FormMessage("Each alert uses the first route that matches it.");
    }

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    /// <summary>Returns the escalation steps of a route.</summary>
    public static IEnumerable<HoconObject> GetSteps(HoconObject route) =>
        route.Find(["escalate"]) switch { HoconArray list => list.Items.OfType<HoconObject>(), HoconObject step => [step], _ => [] };

    protected override FormField? FindField(string key) => _settings.Find(s => string.Join('.', s.Path) == key).Field;

    private static string? ValidateChoices(string text, IReadOnlyList<string> choices) =>
        FieldText.SplitTerms(text).FirstOrDefault(item => !choices.Contains(item)) is { } unknown
            ? $"unknown name \"{unknown}\"; expected {string.Join(", ", choices)}"
            : null;

    private static string? ValidateLabels(string text) =>
        SplitLabels(text).FirstOrDefault(term => term is not [[_, ..], [_, ..]]) is { } invalid
            ? $"\"{invalid[0]}\" must have the form LABEL=PATTERN"
            : null;

    private static IEnumerable<string[]> SplitLabels(string text) =>
        LabelText.Split(text).Select(term => term.Split('=', 2, StringSplitOptions.TrimEntries));

    /// <summary>A label that is repeated or has several comma-separated patterns matches any of them.</summary>
    private static HoconObject? ParseLabels(string text) => text.Length == 0 ? null : new HoconObject(
        [
            .. SplitLabels(text).GroupBy(term => term[0], term => term[1].Split(',', StringSplitOptions.TrimEntries))
                .Select(label => KeyValuePair.Create<string, HoconValue>(label.Key, SettingText.ToList(label.SelectMany(p => p))!)),
        ],
        default);

    private string? ValidateReceivers(string text) => ValidateChoices(text, [.. _receiverNames, OwnerReceiver]);

    private void Add(FormField field, Func<string, HoconValue?> parse, params string[] path) =>
        _settings.Add((field, field.Text, path, parse));

    /// <param name="emptyList">The text that stands for an empty list, if the list is required.</param>
    private FormField AddList(
        string label, string[] path, string defaultText, string hint, Func<string, string?>? validate = null, string? emptyList = null)
    {
        var field = new FormField(label, FieldText.JoinTerms(Entry?.GetStrings(path) ?? []), hint)
        {
            Default = defaultText,
            IsRequired = emptyList is not null,
            Validate = text => IsEmptyList(text) ? null : validate?.Invoke(text),
        };
        Add(field, text => IsEmptyList(text) ? new HoconArray([], default) : SettingText.ToList(FieldText.SplitTerms(text)), path);
        return field;

        bool IsEmptyList(string text) => text == emptyList && !_receiverNames.Contains(text);
    }

    private void AddSchedule(string localZone)
    {
        FormField[] times =
        [
            AddText("Starts", "starts", "now", "For example, 2027-01-04 09:00"),
            AddText("Ends", "ends", "never", "For example, 2027-01-11 09:00. A date alone includes that day"),
            AddText("Days", "days", "every day", "For example, monday to friday, or saturday, sunday"),
            AddText("Daily from", "from", "all day", "For example, 18:00"),
            AddText("Daily to", "to", "all day", "For example, 09:00, which can be on the next day"),
        ];
        var zone = AddText("Time zone", "zone", "UTC", "For example, Europe/Berlin", () => times.Any(time => time.Text.Trim().Length > 0));
        if (!zone.IsApplicable())
        {
            zone.Text = localZone;
        }

        FormField AddText(string label, string key, string defaultText, string hint, Func<bool>? isApplicable = null)
        {
            var field = new FormField(label, string.Join(", ", Entry?.GetStrings(["match", key]) ?? []), hint)
            {
                Default = defaultText,
                IsApplicable = isApplicable ?? (() => true),
            };
            Add(field, key == "days" ? text => SettingText.ToList(text.Split(',', SplitOptions)) : SettingText.ToScalar, "match", key);
            return field;
        }
    }

    private void AddStep(HoconObject step, Func<bool> isDropped)
    {
        var names = string.Join(", ", SettingText.GetStrings(step.Find([ReceiversKey])));
        var receivers = new FormField(_steps.Count == 0 ? "Escalate to" : "Then to", names, "Notified if nobody acknowledges the alert")
        {
            Default = "nobody",
            Validate = text =>
                isDropped() ? "must be empty, because a route that sends to nobody drops its alerts" : ValidateReceivers(text),
        };
        var after = new FormField("  after", ConfigValueText.Format(step.Find(["after"])), "How long the alert can stay unacknowledged")
        {
            Default = "15m",
            Validate = OptionValidators.ValidateDuration,
            IsApplicable = () => receivers.Text.Trim().Length > 0,
        };
        _steps.Add((after, receivers));
    }

    private void Save(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        var steps = _steps.Where(step => step.After.IsApplicable()).Select(step => HoconObject.Empty
            .WithValue(["after"], SettingText.ToScalar(step.After.Text))
            .WithValue([ReceiversKey], SettingText.ToList(FieldText.SplitTerms(step.Receivers.Text)))).ToList();
        var body = _settings.Select(s => (Setting: s, Text: s.Field.IsApplicable() ? s.Field.Text : ""))
            .Where(s => s.Text != s.Setting.InitialText)
            .Aggregate(Entry?.Settings ?? HoconObject.Empty, (all, s) => all.WithValue(s.Setting.Path, s.Setting.Parse(s.Text.Trim())))
            .WithValue(["escalate"], steps.Count > 0 ? new HoconArray([.. steps], default) : null);
        Put(state, _name.Text.Trim(), ConfigJson.Serialize(Entry is null ? RouteOrder.PlaceNew(body, _storedRoutes) : body));
    }
}

using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Forms.Config;
using Google.Protobuf;
using Hocon;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Adds or edits an alert rule. During editing, the form shows how often the rule would have fired in the last 24 hours.</summary>
internal sealed class RuleForm : EntryForm
{
    private const string MetricKey = "metric";
    private const string OverridesKey = "overrides";
    private const string AverageKey = "average";

    private readonly List<RuleOverrideFields> _overrides = [];
    private readonly FormField _requests = new("All requests", "", "A counter, such as http_requests_total")
    {
        Default = ErrorRatio.DefaultRequests,
    };

    private readonly FormField _errors = new("Failed requests", "", "Another counter, or a label of the same counter, such as status=5*")
    {
        Default = ErrorRatio.DefaultErrors,
    };

    private ReplayResponse? _replay;
    private bool _isDurationEdited;
    private string? _chartTitle;

    public RuleForm(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo>? catalog = null)
        : base(ConfigKind.Rules, item, catalog)
    {
        foreach (var entry in AllSettings)
        {
            ConfigureThreshold(entry);
            if (entry.Info.Key == MetricKey)
            {
                entry.Field.Validate = text => entry.IsChanged && MetricSelection.ParseAny(text, out var error) is null ? error : null;
            }
        }

        if (item is null)
        {
            AddSuggestions();
            return;
        }

        foreach (var (key, value) in (Stored.Find([OverridesKey]) as HoconObject)?.Fields ?? [])
        {
            if (value is HoconObject block)
            {
                AddOverride(key, block);
            }
        }

        AddOverride("", HoconObject.Empty);
    }

    /// <summary>Creates a form for a threshold rule on a metric.</summary>
    /// <param name="value">The current value of the metric, or NaN if it is unknown.</param>
    /// <param name="node">The node to which the rule applies, or an empty string for all nodes.</param>
    public RuleForm(MetricSelection metric, double value, string node = "")
        : this(item: null)
    {
        var suggestion = RuleSuggestion.Create(metric.GetSelector().Metric, value, metric.Column?.Unit ?? "");
        Settings.Find(MetricKey)!.Field.Edit(metric.Text);
        Settings.Find("above")!.Field.Edit(suggestion.Above);
        Settings.Find(AverageKey)!.Field.Edit(suggestion.Average);
        Settings.Find("nodes")!.Field.Edit(node);
    }

    public override string Title => Item is null ? "New alert rule" : base.Title;

    public override int PreviewHeight => _replay?.Series is [{ Values.TimeMs.Count: > 0 }, ..] ? BacktestChart.Height : 0;

    /// <summary>Gets the fields. A query from a chart does not start from a template.</summary>
    public override IReadOnlyList<FormField> Fields
    {
        get
        {
            var fields = base.Fields.ToList();
            if (Settings.Find(RuleCatalog.TemplateKey)?.Field is not { } template)
            {
                return fields;
            }

            if (_chartTitle is not null)
            {
                fields.Remove(template);
            }
            else if (template.Text == ErrorRatio.TemplateName)
            {
                fields.InsertRange(fields.IndexOf(template) + 1, [_requests, _errors]);
            }

            return fields;
        }
    }

    protected override bool ConfirmsWarnings => true;

    protected override IEnumerable<FormField> ExtraFields => _overrides.SelectMany(row => row.Fields);

    private string ErrorRatioQuery => ErrorRatio.CreateQuery(_requests.Text.Trim(), _errors.Text.Trim());

    private string Comparison => Settings.GetText(RuleCatalog.ComparisonKey);

    private string SubjectNoun => TypeField.Text.StartsWith("service", StringComparison.Ordinal) ? "check" : "node";

    /// <summary>Gets the metric that the user entered, or null if it is unchanged or invalid.</summary>
    private MetricSelection? EnteredMetric =>
        Settings.Find(MetricKey) is { IsChanged: true } entry ? MetricSelection.ParseAny(entry.Field.Text.Trim(), out _) : null;

    private bool IsRatio => EnteredMetric is { } metric
        ? metric.Column?.Unit == "1" || metric.GetSelector().Metric.EndsWith("utilization", StringComparison.Ordinal)
        : TypeField.Text == MetricKey && Settings.Fields.Any(entry => IsThreshold(entry) && entry.InitialText.EndsWith('%'));

    /// <param name="type">The key of a type in <see cref="RuleCatalog"/>.</param>
    public static RuleForm CreateForType(string type)
    {
        var form = new RuleForm(item: null);
        form.TypeField.Edit(type);
        form.FieldToFocus = form.Settings.Fields[0].Field;
        return form;
    }

    /// <param name="title">The title of the chart, from which the name is suggested.</param>
    public static RuleForm CreateForQuery(string query, string threshold, string title)
    {
        var form = CreateForType("query");
        form._chartTitle = title;
        form.Settings.Find("query")!.Field.Edit(query);
        form.Settings.Find(RuleCatalog.ComparisonKey)!.Field.Edit("above");
        form.FieldToFocus = form.Settings.Find("above")!.Field;
        form.FieldToFocus.Edit(threshold);
        return form;
    }

    public override IEnumerable<SeedRequest> GetRequests(AppState state) => CreateDraft() is { } rule
        ? base.GetRequests(state).Append(RuleBacktest.CreateRequest(Name, rule, Item is not null, state.Clock.SeedNowMs, response =>
        {
            // Ignore a stale response, and do not hide an error or a warning of the last submission.
            if (CreateDraft() == rule)
            {
                _replay = response as ReplayResponse;
                if (!Fields.Any(field => field.Error.Length > 0) && !IsAwaitingConfirmation)
                {
                    Message = RuleBacktest.Describe(response, SubjectNoun);
                }
            }
        }))
        : base.GetRequests(state);

    public override void DrawPreview(Screen screen, Rect area, Theme theme)
    {
        if (_replay?.Series is [var series, ..])
        {
            BacktestChart.Draw(screen, area, theme, series, _replay.ToMs, isAbove: Comparison is not ("below" or "fewer-than"));
        }
    }

    protected override EntryForm Recreate(ConfigItem? item, IReadOnlyList<ReceiverTypeInfo> catalog) => new RuleForm(item, catalog);

    protected override string SuggestName()
    {
        var subject = Settings.GetText(TypeField.Text);
        var template = Settings.Find(RuleCatalog.TemplateKey)?.Info.Choices.FirstOrDefault(c => c.Presets.Values.Contains(subject));
        var title = subject == ErrorRatioQuery ? ErrorRatio.TemplateName : template?.Label ?? _chartTitle ?? "";
        var threshold = Settings.Find(Comparison) is { IsFlag: false } entry ? entry.Field.Text : "";
        return RuleSuggestion.SuggestName(TypeField.Text, subject, Comparison, threshold, title);
    }

    protected override HoconObject CreateBody(Func<FormField, bool> isOmitted)
    {
        var body = base.CreateBody(isOmitted);
        if (EnteredMetric is { } metric)
        {
            var selection = new HoconObject(MetricRule.GetMetricFields(metric), default);
            body = body.WithValue([MetricKey], null).Over(selection);
        }

        // The seed shortens an inherited window if the entry sets "for", so store the window that the form shows.
        if (Settings.Find("for") is { IsChanged: true } && !body.TryGet(AverageKey, out _) && Inherited.Find([AverageKey]) is { } window)
        {
            body = body.WithValue([AverageKey], window);
        }

        if (_overrides.TrueForAll(row => row.Key == row.StoredKey && row.Settings.Fields.All(entry => IsUnchanged(entry))))
        {
            return body;
        }

        // The order is preserved, because the last matching pattern wins.
        var overrides = _overrides.Where(row => row.Key.Length > 0 && !isOmitted(row.Target))
            .Select(row => KeyValuePair.Create(row.Key, (HoconValue)row.Settings.CreateBody(isOmitted)))
            .DistinctBy(row => row.Key)
            .ToList();
        return body.WithValue([OverridesKey], overrides.Count > 0 ? new HoconObject(overrides, default) : null);

        static bool IsUnchanged(EntryField entry) => !entry.Field.IsApplicable() ? !entry.WasApplicable : !entry.IsChanged;
    }

    protected override FormField? FindField(IReadOnlyList<string> path) =>
        path is [OverridesKey, var key, ..] && _overrides.Find(row => row.Key == key) is { } match
            ? (path.Count > 2 ? match.Settings.Find(path[2])?.Field : null) ?? match.Target
            : base.FindField(path);

    protected override List<string> CopyChanges(EntryForm previous)
    {
        var overwritten = base.CopyChanges(previous);
        foreach (var source in ((RuleForm)previous)._overrides)
        {
            var target = _overrides.Find(row => row.StoredKey.Length > 0 && (row.StoredKey == source.StoredKey || row.Key == source.Key));
            if (source.Key != source.StoredKey || source.Settings.Fields.Any(entry => entry.IsChanged && entry.Field.IsApplicable()))
            {
                target ??= _overrides[^1];
                target.Target.Edit(source.Target.Text);
                overwritten.AddRange(CopyChanges(source.Settings, target.Settings));
            }
        }

        return overwritten;
    }

    protected override IEnumerable<string> GetWarnings(AppState state) => SubjectNoun != "node" ? [] : FindUnmatchedNodes(
        state,
        FieldText.SplitTerms(Settings.Find("nodes") is { IsChanged: true } nodes ? nodes.Field.Text : "")
            .Concat(_overrides.Where(row => row.Key.Length > 0 && row.Key != row.StoredKey).Select(row => row.Key)));

    private static bool IsThreshold(EntryField entry) => entry.Info.Key is "above" or "below" or "reaches" or "clear";

    /// <summary>Returns the rule to backtest, or null if a field is invalid.</summary>
    private string? CreateDraft() => Fields.All(field => field.FindError().Length == 0) ? CreateBody(_ => false).ToHocon() : null;

    /// <summary>Reads a bare number from 1 upward as a percentage if the metric is a ratio, which cannot exceed 1.</summary>
    private void ConfigureThreshold(EntryField entry)
    {
        if (IsThreshold(entry))
        {
            entry.Normalize = text =>
                IsRatio && FormField.IsNumber(text) && double.Parse(text, CultureInfo.InvariantCulture) >= 1 ? text + "%" : text;
            entry.Field.OnEdited += () => entry.Field.Unit = entry.Normalize(entry.Field.Text.Trim()).EndsWith('%') ? "%" : "";
        }
    }

    private void AddSuggestions()
    {
        foreach (var (info, field) in AllSettings)
        {
            field.OnEdited += info.Key switch
            {
                "for" => () => _isDurationEdited = true,
                AverageKey or RuleCatalog.ComparisonKey => SuggestDuration,
                RuleCatalog.TemplateKey => ApplyTemplate,
                _ => null,
            };
        }

        _requests.OnEdited = _errors.OnEdited = () => Settings.Find("query")?.Field.Edit(ErrorRatioQuery);
        TypeField.OnEdited = () =>
        {
            _replay = null;
            Message = new FormMessage("");
            SuggestDuration();
            if (Settings.GetText(TypeField.Text).Length == 0)
            {
                ApplyTemplate();
            }
        };
        SuggestDuration();
    }

    /// <summary>
    /// Suggests no duration for a rule that has a window. Otherwise, a burst of log lines would leave the window before the alert fires,
    /// and an average would fire later than its window implies.
    /// </summary>
    private void SuggestDuration()
    {
        var hasWindow = TypeField.Text == "log"
            || Settings.Find(AverageKey)?.Field is { Text.Length: > 0 } average && average.IsApplicable();
        if (!_isDurationEdited)
        {
            Settings.Find("for")?.Field.Text = hasWindow ? "" : RuleSuggestion.Duration;
        }
    }

    private void ApplyTemplate()
    {
        _requests.Text = _errors.Text = "";
        var template = Settings.Find(RuleCatalog.TemplateKey);
        foreach (var (key, text) in template?.Info.Choices.First(choice => choice.Value == template.Field.Text).Presets ?? [])
        {
            Settings.Find(key)?.Field.Edit(text);
        }
    }

    /// <summary>Adds the fields of an override. The list always ends with an empty override, so that another one can be entered.</summary>
    private void AddOverride(string key, HoconObject stored)
    {
        var row = new RuleOverrideFields(key, stored, Settings, ShowAdvanced, SubjectNoun);
        _overrides.Add(row);
        foreach (var entry in row.Settings.Fields)
        {
            ConfigureThreshold(entry);
        }

        row.Target.Validate = text =>
            text != key && text.AsSpan().ContainsAny(',', ' ') ? "must be one name, pattern or label; add an override for each"
            : _overrides.Find(other => other.Key == text) != row ? "already has an override"
            : text != key && row.Settings.CreateBody(field => field.FindError().Length > 0).Fields.Count == 0
                && row.Settings.Fields.All(entry => !entry.IsChanged) ? "change at least one of the settings below, or clear this field"
            : null;
        row.Target.OnEdited = () =>
        {
            if (row == _overrides[^1] && row.Key.Length > 0)
            {
                AddOverride("", HoconObject.Empty);
            }
        };
    }
}

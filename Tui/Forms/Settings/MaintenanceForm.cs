using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Tui.Forms.Config;
using Hocon;

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Starts maintenance now, or adds or edits a recurring schedule.</summary>
internal sealed class MaintenanceForm : SettingsForm
{
    /// <summary>The kind that is reported to the view for a one-time window, with the name of one of its nodes or checks.</summary>
    public const string WindowKind = "maintenance window";

    private const string Recurring = "recurring";
    private const string TimeFormat = "H:mm";

    private readonly MaintenanceSubjects _subjects = new("form");
    private readonly FormField _when = new("When", "now", "Left, Right or Space changes the choice") { Options = ["now", Recurring] };
    private readonly FormField _nodes;
    private readonly FormField _days;
    private readonly FormField _start;
    private readonly FormField _zone;
    private readonly FormField _duration;
    private readonly FormField _reason;
    private readonly FormField _announcement;
    private readonly FormField _pages;
    private readonly FormField _name;
    private readonly (string Key, FormField Field, string InitialText)[] _initialValues;

    public MaintenanceForm(AppState state, LoadedEntry? entry = null, string nodes = "", string reason = "")
        : base(SettingsKinds.Maintenance, entry)
    {
        if (entry is not null)
        {
            _when.Text = Recurring;
        }

        if (entry is not null)
        {
            nodes = SettingText.FormatSelector(entry.Settings.Find(["nodes"])) is [_, ..] selector ? selector : "*";
        }

        _nodes = new FormField("Nodes or checks", nodes, "Names, patterns or labels: db-1, web-*, role=db; * selects all")
        {
            IsRequired = true,
            Validate = text => FieldText.SplitTerms(text) is [] ? "required" : IsRecurring() ? null : Select(state).Problem,
        };
        _days = new FormField("Days", string.Join(", ", entry?.GetStrings("days") ?? []), "sunday, first sunday, monday to friday, 15")
        {
            Default = "every day",
            IsApplicable = IsRecurring,
        };
        _start = new FormField("Start time", Get("from", entry is null ? "02:00" : "00:00"), "For example, 02:00")
        {
            IsRequired = true,
            Validate = text => ParseTime(text) is null ? "must be a time of day, such as 02:00 or 22:30" : null,
            IsApplicable = IsRecurring,
        };
        _zone = new FormField("Time zone", Get("zone", entry is null ? state.Clock.Zone.Id : ""), "For example, Europe/Berlin")
        {
            Default = "UTC",
            IsApplicable = IsRecurring,
        };
        _duration = new FormField("Duration", entry is null ? "1h" : Get("for", GetDuration(entry)), "For example, 30m, 2h or 1d")
        {
            IsRequired = true,
            Validate = OptionValidators.ValidatePositiveDuration,
        };
        _reason = new FormField("Reason", GetQuoted("reason", reason), "Shown with the nodes");
        _announcement = new FormField("Announcement", GetQuoted("public"), "Published on the status page")
        {
            IsApplicable = IsRecurring,
        };
        _pages = new FormField("Status pages", string.Join(", ", entry?.GetStrings("pages") ?? []), "Required if there are several pages")
        {
            IsApplicable = () => IsRecurring() && _announcement.Text.Trim().Length > 0,
        };
        _name = new FormField("Name", "", "The name of the schedule")
        {
            Default = "derived from the nodes and days",
            Validate = OptionValidators.ValidateNodeName,
            IsApplicable = () => IsRecurring() && entry is null,
        };
        _initialValues = [("nodes", _nodes, _nodes.Text), ("reason", _reason, _reason.Text), ("public", _announcement, _announcement.Text)];
        FormField[] when = entry is null ? [_when] : [];
        Fields = [_nodes, .. when, _days, _start, _zone, _duration, _reason, _announcement, _pages, _name];
        Actions = [new FormAction("Save", Save)];
        Message = new FormMessage("Notifications are postponed until maintenance ends.");

        string Get(string key, string defaultText = "") => entry?.Format(key) is { Length: > 0 } text ? text : defaultText;

        string GetQuoted(string key, string defaultText = "") => QuotedText.Quote(entry?.GetStrings(key).FirstOrDefault() ?? defaultText);
    }

    public override string Title => Entry is null ? "New maintenance" : base.Title;

    public override IReadOnlyList<FormField> Fields { get; }

    public override IReadOnlyList<FormAction> Actions { get; }

    public override IEnumerable<SeedRequest> GetRequests(AppState state) => _subjects.IsLoaded ? [] : [_subjects.CreateRequest(state)];

    protected override FormField? FindField(string key) => key switch
    {
        "days" => _days,
        "zone" => _zone,
        "public" => _announcement,
        "pages" => _pages,
        _ => null,
    };

    protected override IEnumerable<string> GetWarnings(AppState state) => Select(state).Problem is { } problem ? [problem] : [];

    private static TimeOnly? ParseTime(string text) =>
        TimeOnly.TryParseExact(text.Trim(), TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;

    private static TimeSpan ParseDuration(string text) => HoconUnits.TryDuration(text.Trim(), out var duration) ? duration : default;

    /// <summary>A window without times, or one that ends at its start time, lasts a whole day.</summary>
    private static string GetDuration(LoadedEntry entry) =>
        (int)((ParseTime(entry.Format("to")) ?? default) - (ParseTime(entry.Format("from")) ?? default)).TotalMinutes switch
        {
            0 => "1d",
            var minutes when minutes % 60 == 0 => $"{minutes / 60}h",
            var minutes => $"{minutes}m",
        };

    private static string Unquote(FormField field) => QuotedText.Unquote(field.Text.Trim());

    private bool IsRecurring() => _when.Text == Recurring;

    private (List<MaintenanceSubject> Matches, string? Problem) Select(AppState state) =>
        MaintenanceSubject.Select(_subjects.GetAll(state), FieldText.SplitTerms(_nodes.Text));

    private void Save(AppState state)
    {
        if (!ValidateFields())
        {
            return;
        }

        if (IsRecurring())
        {
            SaveSchedule(state);
        }
        else if (_subjects.IsLoaded)
        {
            Start(state);
        }
        else
        {
            Message = new FormMessage("the seed has not listed the checks yet; try again", false);
        }
    }

    private void Start(AppState state)
    {
        var matches = Select(state).Matches;
        var durationMs = (long)ParseDuration(_duration.Text).TotalMilliseconds;
        Message = new FormMessage("waiting for a response from the seed");
        MaintenanceSubjects.SetMaintenance(state, matches, durationMs, Unquote(_reason), error =>
        {
            Message = new FormMessage(error ?? $"Started maintenance for {MaintenanceSubjects.FormatNames(matches)}", error is null);
            if (error is null && state.Form == this)
            {
                state.Form = null;
            }

            state.Notice = (Message.Text, error is null);
            if (error is null)
            {
                state.View.OnEntryAdded(state, WindowKind, matches[0].Name);
            }
        });
    }

    private void SaveSchedule(AppState state)
    {
        var start = ParseTime(_start.Text)!.Value.ToString("HH:mm", CultureInfo.InvariantCulture);
        var days = _days.Text.Trim() is "every day" or "daily" ? "" : _days.Text.Trim();
        var draft = new MaintenanceDraft(_nodes.Text, days, start, _duration.Text.Trim(), _zone.Text.Trim(), Unquote(_reason))
        {
            Announcement = Unquote(_announcement),
            Pages = Unquote(_announcement).Length > 0 && FieldText.SplitTerms(_pages.Text) is [_, ..] pages ? pages : null,
            NodeTerms = FieldText.SplitTerms(_nodes.Text),
        };
        if (draft.ToCommand(_name.Text.Trim(), "", out var error) is { } schedule)
        {
            var body = HoconReader.Read(schedule.Maintenance, schedule.Name);
            if (Entry is not null)
            {
                // A draft cannot represent every stored value, such as text above its length limit.
                body = _initialValues.Where(v => v.Field.Text == v.InitialText).Select(v => v.Key).Append(ConfigBody.EnabledKey)
                    .Aggregate(body, (current, key) => current.WithValue([key], Entry.Settings.Find([key])));
            }

            Put(state, schedule.Name, ConfigJson.Serialize(body));
        }
        else
        {
            _duration.Error = error!;
            ShowFieldErrors();
        }
    }
}

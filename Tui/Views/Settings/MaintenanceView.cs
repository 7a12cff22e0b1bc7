using ClusterMonitor.Tui.Forms;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the nodes and checks that are in maintenance, followed by the recurring schedules.</summary>
internal sealed class MaintenanceView : EntryListView<LoadedEntry>
{
    private readonly MaintenanceSubjects _subjects = new("view");
    private Dictionary<string, PlannedMaintenance> _plans = [];
    private long _fleetTimeMs;

    public MaintenanceView()
        : base(SettingsKinds.Maintenance)
    {
        Table = new()
        {
            { new("NAME", 12, 24, 48, 0), DrawName },
            { new("STATE", 9, 9, 9, 1), DrawState },
            { new("WHEN", 18, 44, 70, 2), (cell, row, state) => cell.DrawText(FormatWhen(row, state), cell.DefaultStyle) },
            { new("REASON", 8, 30, 400, 3), (cell, row, _) => cell.DrawText(GetReason(row), cell.MutedStyle) },
        };
        var edit = CreateKey('E', "edit", 2, Edit);
        Keys = new KeyMap
        {
            {
                "start or schedule maintenance",
                new KeyboardShortcut('N', "new", 1, static state => state.Form = new MaintenanceForm(state)) { RequiresOperator = true }
            },
            { "edit the schedule, or change the end of active maintenance", edit, edit.CreateAlias(Key.Enter) },
            {
                "pause or resume the schedule",
                ConfigKeys.CreatePauseKey(SettingsKinds.Maintenance, () => Selected is ActiveWindow ? null : Selected?.Name, 4)
            },
            { "end active maintenance, or delete the schedule", CreateKey('D', "end or delete", 3, Delete) },
            { "", ListKeys },
        };
    }

    public override KeyMap Keys { get; }

    protected override ViewTable<LoadedEntry> Table { get; }

    protected override string EmptyText => "maintenance mutes nodes or checks during planned work";

    public override void OnEntryAdded(AppState state, string kindName, string name)
    {
        base.OnEntryAdded(state, kindName, name);
        if (kindName == MaintenanceForm.WindowKind)
        {
            SelectWhenListed(state, row => row is ActiveWindow window && window.Subjects.Exists(subject => subject.Name == name));
        }
    }

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        // The windows of nodes arrive with the fleet, not with the requests of this view.
        if (_fleetTimeMs != state.LiveFleet.TimeMs)
        {
            _fleetTimeMs = state.LiveFleet.TimeMs;
            Refresh(state);
        }

        base.Draw(screen, area, state, theme);
    }

    protected override LoadedEntry CreateRow(ConfigItem item) => new(item);

    /// <summary>Nodes that were put into maintenance together share a row. Their windows end within moments of each other.</summary>
    protected override IEnumerable<LoadedEntry> GetRows(AppState state) => _subjects.GetAll(state)
        .Where(subject => subject.UntilMs > state.Clock.SeedNowMs)
        .OrderBy(subject => subject.Name, NaturalOrder.Comparer)
        .GroupBy(subject => (subject.Status.MaintenanceReason, subject.UntilMs / 60_000))
        .Select(group => new ActiveWindow([.. group]))
        .Concat(Entries);

    protected override IEnumerable<SeedRequest> GetOtherRequests(AppState state) =>
    [
        _subjects.CreateRequest(state, () => Refresh(state)),
        Poll(state, "maintenance plans", new MaintenanceQuery(), response =>
            _plans = (response as PlannedMaintenances)?.Plans.DistinctBy(plan => plan.Name).ToDictionary(plan => plan.Name) ?? _plans),
    ];

    protected override IEnumerable<(string Label, string Text)> GetDetails(LoadedEntry row, AppState state) =>
    [
        ("When", FormatWhen(row, state)),
        DescribeWindow(GetPlan(row), state),
        ("Reason", GetReason(row)),
        ("Public text", row.Format("public")),
        ("Applies to", row is ActiveWindow window ? window.Names : SettingText.FormatSelector(row.Settings.Find(["nodes"]))),
    ];

    private static (string Label, string Text) DescribeWindow(PlannedMaintenance? plan, AppState state) => (
        plan?.FromMs <= state.Clock.SeedNowMs ? "In progress" : "Next window",
        plan is { FromMs: > 0 } ? $"{FormatTime(plan.FromMs, state)} to {FormatTime(plan.ToMs, state)}" : "");

    private static string FormatTime(long timeMs, AppState state) =>
        state.Clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize]).ToString();

    private static string GetReason(LoadedEntry row) => (row as ActiveWindow)?.Subjects[0].Status.MaintenanceReason ?? row.Format("reason");

    private static void Edit(AppState state, LoadedEntry row)
    {
        if (row is ActiveWindow window)
        {
            state.Form = new MaintenanceForm(state, nodes: window.Names, reason: GetReason(row));
        }
        else
        {
            ConfigEditor.Load(state, SettingsKinds.Maintenance, row.Name, item => new MaintenanceForm(state, new(item)));
        }
    }

    /// <summary>If both windows and schedules are marked, ends the windows and leaves the schedules marked.</summary>
    private void Delete(AppState state, LoadedEntry row)
    {
        var subjects = MarkedOrSelected.OfType<ActiveWindow>().SelectMany(window => window.Subjects).ToList();
        if (subjects.Count == 0)
        {
            ConfigKeys.Delete(state, SettingsKinds.Maintenance, row.Name);
            return;
        }

        var names = MaintenanceSubjects.FormatNames(subjects);
        state.Form = new ConfirmationForm("End maintenance", $"End maintenance for {names} now?", "End", (current, complete) =>
            MaintenanceSubjects.SetMaintenance(
                current, subjects, 0, "", error => complete(error ?? $"Ended maintenance for {names}", error is null)));
    }

    private static void DrawState(TableCell cell, LoadedEntry row, AppState state)
    {
        var (text, color) = row is ActiveWindow ? ("active", cell.Theme.Accent)
            : row.Item.Problem.Length > 0 ? ("invalid", cell.Theme.Error)
            : row.IsEnabled ? ("scheduled", cell.Theme.Success)
            : ("paused", cell.Theme.Warning);
        cell.DrawText(text, cell.GetStyle(color));
    }

    private PlannedMaintenance? GetPlan(LoadedEntry row) =>
        row is ActiveWindow ? null : _plans.GetValueOrDefault(row.Name);

    private string FormatWhen(LoadedEntry row, AppState state)
    {
        if (row is ActiveWindow window)
        {
            return $"until {FormatTime(window.Subjects[0].UntilMs, state)}";
        }

        return GetPlan(row) switch
        {
            // Pausing a schedule does not end the window that is in progress.
            { ToMs: > 0 } plan when !row.IsEnabled => $"this window lasts until {FormatTime(plan.ToMs, state)}",
            { } plan => plan.When,
            null => $"{string.Join(", ", row.GetStrings("days").DefaultIfEmpty("every day"))} {row.Format("from")}",
        };
    }

    private sealed class ActiveWindow(List<MaintenanceSubject> subjects)
        : LoadedEntry(new ConfigItem { Name = MaintenanceSubjects.FormatNames(subjects) })
    {
        public List<MaintenanceSubject> Subjects { get; } = subjects;

        public string Names { get; } = string.Join(", ", subjects.Select(subject => subject.Name));
    }
}

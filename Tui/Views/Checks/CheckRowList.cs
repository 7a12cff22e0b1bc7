using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views.Alerts;

namespace ClusterMonitor.Tui.Views.Checks;

/// <summary>A selectable list of checks, built from the seed's frames, with failing checks first.</summary>
internal sealed class CheckRowList() : RowList<CheckInfo>(static (a, b) => a.Name == b.Name)
{
    private const string ImportLabel = "imported-from";

    private readonly Dictionary<string, CheckInfo> _byName = new(StringComparer.Ordinal);
    private readonly HistoricalChecks _past = new();
    private List<CheckInfo> _paused = [];
    private HashSet<string> _alertingNames = [];
    private int _alertsVersion = -1;
    private ulong _incarnation;
    private long _version;
    private string _nextPage = "";
    private string _pendingSelection = "";

    public bool IsLoaded { get; private set; }

    /// <summary>The error in the checks file, or an empty string if the file is valid.</summary>
    public string ConfigError { get; private set; } = "";

    /// <summary>A warning that lists the seeds with a different checks file, or an empty string if all seeds match.</summary>
    public string ConfigMismatchWarning { get; private set; } = "";

    /// <summary>Gets whether the states at the selected time are incomplete.</summary>
    public bool IsLoadingHistory =>
        _past.TimeMs is not null && _past.Error.Length == 0 && (_past.StoppedChecks is null || !AllChecks.All(_past.IsLoaded));

    public string HistoryError => _past.Error;

    public int ActiveCount => _byName.Count;

    public string Filter { get; private set; } = "";

    public string? FilterError { get; private set; }

    public bool HasGroupsOrLabels { get; private set; }

    /// <summary>Only the name of a deleted check is known.</summary>
    private IEnumerable<CheckInfo> AllChecks => _byName.Values
        .Concat(_paused)
        .Concat((_past.StoppedChecks ?? []).Select(name => new CheckInfo { Name = name }))
        .DistinctBy(check => check.Name);

    /// <summary>Omits the labels that an import adds to every check, to leave room for user-defined labels.</summary>
    public static IEnumerable<string> GetListedLabels(CheckInfo check) => check.Labels
        .Where(label => !check.Labels.ContainsKey(ImportLabel)
            || !(label.Key == ImportLabel || label.Key.StartsWith("notify-", StringComparison.Ordinal)))
        .Select(label => $"{label.Key}={label.Value}");

    public ChecksPull CreateRequest(int maxWaitMs) =>
        new() { SeedIncarnation = _incarnation, KnownVersion = _version, MaxWaitMs = maxWaitMs, After = _nextPage };

    public SeedRequest? CreateHistoryRequest() => _past.CreateRequest(AllChecks, UpdateRows);

    /// <summary>Selects a past time, or live data if the time is null. The selected check stays selected.</summary>
    public void SetTime(long? timeMs)
    {
        if (timeMs == _past.TimeMs)
        {
            return;
        }

        if (_pendingSelection.Length == 0 && Selected is { } selected)
        {
            _pendingSelection = selected.Name;
        }

        _past.Reset(timeMs);
        UpdateRows();
    }

    /// <summary>Applies a frame. An incremental frame from a different seed incarnation is discarded and triggers a full reload.</summary>
    public void ApplyFrame(ChecksFrame frame)
    {
        if (!frame.Full && frame.SeedIncarnation != _incarnation)
        {
            _incarnation = 0;
            _version = 0;
            _nextPage = "";
            return;
        }

        if (frame.Full)
        {
            _byName.Clear();
        }

        foreach (var name in frame.Removed)
        {
            _byName.Remove(name);
        }

        foreach (var check in frame.Checks)
        {
            _byName[check.Name] = check;
        }

        _incarnation = frame.SeedIncarnation;
        _version = frame.Version;
        _nextPage = frame.Next;
        if (_nextPage.Length == 0)
        {
            ConfigError = frame.Problem;
        }

        ConfigMismatchWarning = frame.Differing.Count > 0 ? CheckTableWriter.FormatConfigMismatch(frame.Differing) : "";
        IsLoaded = true;
        UpdateRows();
    }

    public void SetPaused(ConfigList list)
    {
        _paused = [.. list.Items.Select(item => new LoadedEntry(item)).Where(e => !e.IsEnabled).Select(entry => entry.ToPausedCheck())];
        UpdateRows();
    }

    /// <summary>A custom rule can fire for a check that is up and has no warning.</summary>
    public void SetAlerts(IEnumerable<AlertInfo> alerts, int version)
    {
        if (version == _alertsVersion)
        {
            return;
        }

        _alertsVersion = version;
        var names = alerts.Where(alert => AlertListState.IsOpen(alert.State))
            .Select(AlertKeys.GetCheckName)
            .OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
        if (!names.SetEquals(_alertingNames))
        {
            _alertingNames = names;
            UpdateRows();
        }
    }

    public void SetFilter(string text)
    {
        Filter = text;
        UpdateRows();
    }

    /// <summary>
    /// Selects a check by name, deferring the selection until the list has loaded. Returns false if the check does not exist.
    /// </summary>
    public bool Select(string name)
    {
        _pendingSelection = IsLoaded ? "" : name;
        return !IsLoaded || TrySelect(new CheckInfo { Name = name });
    }

    /// <summary>Clears the filter and selects a check as soon as it is listed. The list is out of date while the view is closed.</summary>
    public void Reveal(string name)
    {
        _pendingSelection = name;
        SetFilter("");
    }

    private void UpdateRows()
    {
        var nameComparer = Comparer<string>.Create((a, b) => NaturalOrder.Compare(a, b));
        var checks = (_past.TimeMs is null ? AllChecks : AllChecks.Select(_past.Find).OfType<CheckInfo>()).ToList();
        var filter = CheckFilter.Parse(Filter);
        var matches = checks.Where(filter.Matches);
        FilterError = filter.FindError(checks);
        SetRows([.. matches.OrderBy(GetSortRank).ThenBy(s => s.Group, nameComparer).ThenBy(s => s.Name, nameComparer)]);
        HasGroupsOrLabels = Rows.Any(check => check.Group.Length > 0 || GetListedLabels(check).Any());
        if (_pendingSelection.Length > 0 && TrySelect(new CheckInfo { Name = _pendingSelection }))
        {
            _pendingSelection = "";
        }
    }

    private int GetSortRank(CheckInfo check) => check.Status.State switch
    {
        _ when CheckFilter.IsPaused(check) => 4,
        AvailabilityDown => 0,
        _ when _past.TimeMs is null && (CheckFilter.IsDegraded(check) || check.HasWarning || _alertingNames.Contains(check.Name)) => 1,
        AvailabilityUp => 3,
        _ => 2,
    };
}

namespace ClusterMonitor.Tui.Forms.Settings;

/// <summary>Provides the nodes and checks that can be put into maintenance, and keeps the checks up to date.</summary>
/// <param name="owner">Distinguishes the requests of instances that are active together. Only one request per key is sent.</param>
internal sealed class MaintenanceSubjects(string owner)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PageInterval = TimeSpan.FromMilliseconds(200);

    private readonly List<CheckInfo> _loading = [];
    private List<CheckInfo>? _checks;
    private string _page = "";

    public bool IsLoaded => _checks is not null;

    /// <summary>Starts or, with a duration of 0, ends maintenance. Reports the first error, or null, after the last response.</summary>
    public static void SetMaintenance(
        AppState state, List<MaintenanceSubject> subjects, long durationMs, string reason, Action<string?> onCompleted)
    {
        var remaining = subjects.Count;
        string? error = null;
        foreach (var subject in subjects)
        {
            var request = new SetMaintenance { Node = subject.Name, IsCheck = subject.IsCheck, ForMs = durationMs, Reason = reason };
            state.SendCommand(request, (text, succeeded) =>
            {
                error ??= succeeded ? null : $"{subject.Name}: {text}";
                if (--remaining == 0)
                {
                    onCompleted(error);
                }
            });
        }
    }

    /// <summary>Loads all subjects once. A failure is shown as a notice.</summary>
    public static void Load(AppState state, Action<List<MaintenanceSubject>> onLoaded)
    {
        List<CheckInfo> checks = [];
        LoadPage("");

        void LoadPage(string after) => state.Send(new ChecksPull { After = after }, response =>
        {
            if (response is not ChecksFrame frame)
            {
                state.Notice = ((response as QueryRefused)?.Text ?? "no response from the seed", false);
                return;
            }

            checks.AddRange(frame.Checks);
            if (frame.Next.Length > 0)
            {
                LoadPage(frame.Next);
            }
            else
            {
                onLoaded(MaintenanceSubject.GetAll(state.LiveFleet, checks));
            }
        });
    }

    public static string FormatNames(List<MaintenanceSubject> subjects) =>
        string.Join(", ", subjects.Take(3).Select(s => s.Name)) + (subjects.Count > 3 ? $" and {subjects.Count - 3} more" : "");

    public List<MaintenanceSubject> GetAll(AppState state) => MaintenanceSubject.GetAll(state.LiveFleet, _checks ?? []);

    public SeedRequest CreateRequest(AppState state, Action? onLoaded = null) => new(
        $"maintenance checks {owner} {state.CompletedCommandCount}", new ChecksPull { After = _page }, response =>
        {
            var frame = response as ChecksFrame;
            _loading.AddRange(frame?.Checks ?? []);
            _page = frame?.Next ?? "";
            if (_page.Length == 0)
            {
                if (frame is not null)
                {
                    _checks = [.. _loading];
                }

                _loading.Clear();
                onLoaded?.Invoke();
            }
        })
    { Interval = _page.Length > 0 || !IsLoaded ? PageInterval : PollInterval };
}

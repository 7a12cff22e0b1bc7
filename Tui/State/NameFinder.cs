namespace ClusterMonitor.Tui.State;

/// <summary>Finds nodes, checks, applications and rules by name for the command line.</summary>
internal sealed class NameFinder
{
    /// <summary>Listing applications queries every agent, so the names are loaded on demand and then cached.</summary>
    private static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

    private readonly List<Suggestion> _checks = [];
    private List<Suggestion> _applications = [];
    private List<Suggestion> _rules = [];
    private DateTimeOffset? _applicationsLoadedAt;

    // A null continuation token means that all pages have been loaded.
    private string? _nextChecksPage;
    private bool _areRulesLoaded;

    /// <summary>Returns the other name by which a rule is found. The node list shows file system usage as "disk".</summary>
    public static string GetRuleAlias(string name) => name.Replace("filesystem", "disk", StringComparison.Ordinal);

    /// <summary>Reloads the checks and rules on next use, because the user may have just added one.</summary>
    public void Invalidate()
    {
        _nextChecksPage = "";
        _areRulesLoaded = false;
    }

    public IEnumerable<Suggestion> Find(AppState state, string text) => state.Fleet.Rows
        .Where(row => row.Name.Contains(text, StringComparison.OrdinalIgnoreCase))
        .Select(row => new Suggestion(row.Name, $"node, {StateNames.Format(row.State)}", current => OpenNode(current, row.Id)))
        .OrderBy(s => s.Text, NaturalOrder.Comparer)
        .Concat(_checks.Concat(_applications).Concat(_rules).Where(s => s.Matches(text)));

    /// <param name="onLoaded">Invoked after each response.</param>
    public IEnumerable<SeedRequest> GetRequests(AppState state, Action onLoaded)
    {
        if (_nextChecksPage is { } page)
        {
            yield return CreateRequest($"check names {page}", new ChecksPull { After = page }, r => LoadChecks(r as ChecksFrame, page));
        }

        if (!_areRulesLoaded)
        {
            yield return CreateRequest("rule names", new ListConfig { Kind = "rules" }, r => LoadRules(r as ConfigList));
        }

        if (_applicationsLoadedAt is not { } loadedAt || state.Clock.Now - loadedAt > CacheDuration)
        {
            var query = new WorkloadsQuery { Kind = WorkloadKind.WorkloadApplications };
            yield return CreateRequest("application names", query, r => LoadApplications(r as WorkloadList, state.Clock.Now));
        }

        SeedRequest CreateRequest(string key, object request, Action<object> load) => new(key, request, response =>
        {
            load(response);
            onLoaded();
        })
        { Timeout = RequestTimeout };
    }

    private static void OpenNode(AppState state, string id)
    {
        state.Nodes.Select(id);
        state.OpenNode(id);
    }

    private static Suggestion CreateSuggestion(string viewName, string name, string description) => new(name, description, state =>
    {
        var view = state.GetView(viewName);
        view.ShowItem(state, name);
        state.SwitchTo(view);
    });

    private void LoadChecks(ChecksFrame? frame, string page)
    {
        _nextChecksPage = frame is { Next.Length: > 0 } ? frame.Next : null;
        if (frame is null)
        {
            return;
        }

        if (page.Length == 0)
        {
            _checks.Clear();
            _checks.AddRange(frame.Paused.Select(check => CreateSuggestion("checks", check.Name, "check, paused")));
        }

        _checks.AddRange(frame.Checks.Select(
            check => CreateSuggestion("checks", check.Name, $"check, {StateNames.Format(check.Status.State, isCheck: true)}")));
    }

    private void LoadRules(ConfigList? list)
    {
        _areRulesLoaded = true;
        if (list is not null)
        {
            _rules = [
                .. list.Items.Select(item => CreateSuggestion("rules", item.Name, "alert rule") with { Alias = GetRuleAlias(item.Name) }),
            ];
        }
    }

    private void LoadApplications(WorkloadList? list, DateTimeOffset now)
    {
        _applicationsLoadedAt = now;
        if (list is not null)
        {
            _applications = [
                .. list.Workloads.GroupBy(w => w.Name, w => w.Node).Select(nodes => CreateSuggestion(
                    "applications", nodes.Key, $"application on {(nodes.Count() == 1 ? nodes.First() : $"{nodes.Count()} nodes")}")),
            ];
        }
    }
}

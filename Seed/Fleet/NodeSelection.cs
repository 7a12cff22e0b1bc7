namespace ClusterMonitor.Seed.Fleet;

/// <summary>Resolves the selectors of commands that apply to several nodes.</summary>
internal static class NodeSelection
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Func<Task<IMessage>> CreateReader(ICanTell fleet) => () => fleet.Ask<IMessage>(new FleetPull(), Timeout);

    /// <exception cref="UserError">The nodes are not available.</exception>
    public static async Task<FleetState> ReadAsync(ICanTell fleet) => ToState(await CreateReader(fleet)().ConfigureAwait(false));

    /// <summary>Returns the first state that satisfies the condition, or the last one if none does within 10 seconds.</summary>
    public static async Task<FleetState> WaitAsync(ICanTell fleet, TimeProvider time, Func<FleetState, bool> condition)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var state = await ReadAsync(fleet).ConfigureAwait(false);
            if (condition(state) || time.GetElapsedTime(start) >= WaitTimeout)
            {
                return state;
            }

            await Task.Delay(PollInterval, time).ConfigureAwait(false);
        }
    }

    public static string[] SplitTerms(IEnumerable<string> selectors) =>
        [.. selectors.SelectMany(text => text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))];

    /// <summary>Returns the matching nodes in natural order.</summary>
    /// <exception cref="UserError">A term matches no node.</exception>
    public static async Task<List<FleetRow>> ResolveAsync(
        Func<Task<IMessage>> getFleet, IEnumerable<string> selectors, Func<FleetRow, bool> isCandidate)
    {
        var terms = SplitTerms(selectors);
        if (terms.Length == 0)
        {
            throw new UserError("\"nodes\" must not be empty; enter names, patterns such as web-*, or labels such as role=db");
        }

        var rows = ToState(await getFleet().ConfigureAwait(false)).Rows.Where(isCandidate).ToList();
        if (terms is [var id] && rows.Find(row => row.Id == id) is { } node)
        {
            return [node];
        }

        var (matches, problem) = MaintenanceSubject.Select(
            rows.ConvertAll(row => new MaintenanceSubject(row.Name, row.Identity.Labels, IsCheck: false, row.Status)), terms, "node");
        var names = matches.Select(match => match.Name).ToHashSet(StringComparer.Ordinal);
        return problem is null
            ? [.. rows.Where(row => names.Contains(row.Name)).OrderBy(row => row.Name, NaturalOrder.Comparer)]
            : throw new UserError(problem);
    }

    private static FleetState ToState(IMessage response) =>
        FleetState.From(response as FleetFrame ?? throw new UserError($"cannot list the nodes: {(response as QueryRefused)?.Text}"));
}

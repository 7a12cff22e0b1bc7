namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Queries systemd units using systemctl(1).</summary>
internal sealed class SystemctlClient(HelperRequest request)
{
    private const string ExecutableName = "systemctl";
    public const string NotFoundState = "not found";
    public const string FailedState = "failed (failed)";

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(20);

    public SystemTool Tool { get; } = SystemTool.Find(request.Root, ExecutableName)
        ?? throw new IOException("systemctl not found on this node");

    public static bool IsInstalled(HelperRequest request) => SystemTool.Find(request.Root, ExecutableName) is not null;

    /// <summary>Returns the loaded or installed units that match the patterns, excluding templates.</summary>
    public async Task<IReadOnlyCollection<string>> FindUnitsAsync(IEnumerable<string> patterns, bool loadedOnly = false)
    {
        var units = new SortedSet<string>(StringComparer.Ordinal);
        string[] patternArguments = [.. patterns];
        string[] listCommands = patternArguments.Length == 0 ? [] : loadedOnly ? ["list-units"] : ["list-units", "list-unit-files"];
        foreach (var listCommand in listCommands)
        {
            string[] arguments = ["--no-pager", "--plain", "--no-legend", "--full", "--all", listCommand, "--", .. patternArguments];
            var (_, output) = await Tool.RunAsync(arguments, CommandTimeout, request.CancellationToken).ConfigureAwait(false);
            units.UnionWith(output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => line.Split(' ', 2)[0])
                .Where(name => name.Length > 0 && !name.Contains("@.", StringComparison.Ordinal)));
        }

        return units;
    }

    /// <summary>Returns the state of each unit in the format of <c>systemctl status</c>, for example "active (running)".</summary>
    public async Task<IReadOnlyList<string>> GetStatesAsync(IReadOnlyCollection<string> units)
    {
        if (units.Count == 0)
        {
            return [];
        }

        string[] arguments = ["--no-pager", "show", "--property=LoadState,ActiveState,SubState,NRestarts", "--", .. units];
        var (_, output) = await Tool.RunAsync(arguments, CommandTimeout, request.CancellationToken).ConfigureAwait(false);
        var states = output.Split("\n\n", StringSplitOptions.RemoveEmptyEntries).Select(ParseState).ToList();
        return states.Count == units.Count ? states : throw new IOException("systemctl show did not return a state for every unit");
    }

    /// <summary>Returns true if the unit is active, activating or deactivating.</summary>
    public async Task<bool> IsActiveAsync(string unit) =>
        (await GetStatesAsync([unit]).ConfigureAwait(false))[0].Split(' ')[0] is "active" or "activating" or "deactivating";

    /// <summary>The seed parses this suffix to detect a crash loop during a rollout.</summary>
    private static string FormatRestarts(long count) =>
        count > 0 ? string.Create(CultureInfo.InvariantCulture, $", {count} automatic restart{(count == 1 ? "" : "s")}") : "";

    private static string ParseState(string properties)
    {
        var values = properties.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('=', 2))
            .Where(pair => pair.Length == 2)
            .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
        var activeState = values.GetValueOrDefault("ActiveState");
        var restarts = activeState is not ("failed" or "inactive")
            && long.TryParse(values.GetValueOrDefault("NRestarts"), CultureInfo.InvariantCulture, out var count)
            ? FormatRestarts(count)
            : "";
        return values.GetValueOrDefault("LoadState") == "not-found"
            ? NotFoundState
            : $"{activeState} ({values.GetValueOrDefault("SubState")}){restarts}";
    }
}

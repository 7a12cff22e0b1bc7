namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Asks systemd for its units, by systemctl(1).</summary>
internal sealed class Systemctl(HelperRequest request)
{
    private const string Name = "systemctl";
    public const string NotFound = "not found";
    public const string Failed = "failed (failed)";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public MachineTool Tool { get; } = MachineTool.Find(request.Root, Name) ?? throw new IOException("this machine has no systemctl");

    public static bool IsThere(HelperRequest request) => MachineTool.Find(request.Root, Name) is not null;

    /// <summary>The units of these patterns that are loaded or installed, without templates.</summary>
    public async Task<IReadOnlyCollection<string>> FindAsync(IEnumerable<string> patterns)
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        string[] wanted = [.. patterns];
        string[] lists = wanted.Length == 0 ? [] : ["list-units", "list-unit-files"];
        foreach (var list in lists)
        {
            string[] arguments = ["--no-pager", "--plain", "--no-legend", "--full", "--all", list, "--", .. wanted];
            var (_, output) = await Tool.RunAsync(arguments, Patience, request.Stop).ConfigureAwait(false);
            found.UnionWith(output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => line.Split(' ', 2)[0])
                .Where(name => name.Length > 0 && !name.Contains("@.", StringComparison.Ordinal)));
        }

        return found;
    }

    /// <summary>The state of each, as <c>systemctl status</c> has it: active (running).</summary>
    public async Task<IReadOnlyList<string>> StatesAsync(IReadOnlyCollection<string> units)
    {
        if (units.Count == 0)
        {
            return [];
        }

        string[] arguments = ["--no-pager", "show", "--property=LoadState,ActiveState,SubState", "--", .. units];
        var (_, output) = await Tool.RunAsync(arguments, Patience, request.Stop).ConfigureAwait(false);
        var states = output.Split("\n\n", StringSplitOptions.RemoveEmptyEntries).Select(StateOf).ToList();
        return states.Count == units.Count ? states : throw new IOException("systemctl show does not answer for each unit");
    }

    /// <summary>Whether it has been started and has not ended.</summary>
    public async Task<bool> IsActiveAsync(string unit) =>
        (await StatesAsync([unit]).ConfigureAwait(false))[0].Split(' ')[0] is "active" or "activating" or "deactivating";

    private static string StateOf(string properties)
    {
        var values = properties.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('=', 2))
            .Where(pair => pair.Length == 2)
            .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
        return values.GetValueOrDefault("LoadState") == "not-found"
            ? NotFound
            : $"{values.GetValueOrDefault("ActiveState")} ({values.GetValueOrDefault("SubState")})";
    }
}

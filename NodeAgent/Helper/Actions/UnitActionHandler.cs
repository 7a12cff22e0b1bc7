using System.Text.RegularExpressions;
using ClusterMonitor.NodeAgent.Helper.Logs;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Starts, stops and restarts systemd units using systemctl(1), and reads their logs.</summary>
internal static partial class UnitActionHandler
{
    private const int MaxListedUnits = 500;

    public static async Task<IReadOnlyList<(string Action, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var patternsByAction = request.Permissions.UnitPatterns;
        var patterns = patternsByAction.Values.SelectMany(p => p).Distinct(StringComparer.Ordinal).ToList();
        if (patterns.Count == 0 || !SystemctlClient.IsInstalled(request))
        {
            return [];
        }

        var systemctl = new SystemctlClient(request);
        var matchingUnits = await systemctl.FindUnitsAsync(patterns.Where(ActionPermissions.HasWildcard)).ConfigureAwait(false);
        var units = patterns.Where(p => !ActionPermissions.HasWildcard(p)).Union(matchingUnits, StringComparer.Ordinal).Take(MaxListedUnits)
            .ToList();
        var states = await systemctl.GetStatesAsync(units).ConfigureAwait(false);
        return
        [
            .. from action in ActionNames.WorkloadActions
               from unit in units.Zip(states)
               where patternsByAction[action].Any(
                   p =>
                       p == unit.First || (unit.Second != SystemctlClient.NotFoundState && NamePattern.Matches(p, unit.First)))
               select (action, unit.First, unit.Second),
        ];
    }

    /// <returns>The systemctl exit code and the resulting unit state.</returns>
    public static async Task<(int ExitCode, string Text)> ExecuteAsync(ActionRequest actionRequest, HelperRequest request)
    {
        var systemctl = new SystemctlClient(request);
        var unit = await GetAuthorizedUnitAsync(actionRequest, request, systemctl).ConfigureAwait(false);
        if (actionRequest.Action != ActionNames.Stop && await GetStateAsync().ConfigureAwait(false) == SystemctlClient.FailedState)
        {
            // Reset the failed state first. Otherwise, systemd refuses to start a unit that has reached its start limit. See
            // StartLimitBurst in systemd.unit(5).
            await RunSystemctlAsync("reset-failed").ConfigureAwait(false);
        }

        return (await RunSystemctlAsync(actionRequest.Action).ConfigureAwait(false), await GetStateAsync().ConfigureAwait(false));

        async Task<string> GetStateAsync() => (await systemctl.GetStatesAsync([unit]).ConfigureAwait(false))[0];

        Task<int> RunSystemctlAsync(string action) => systemctl.Tool.RunStreamingAsync(
            ["--no-ask-password", "--no-pager", action, "--", unit],
            line => request.WriteLineAsync(RunActionTask.OutputPrefix + line),
            request.CancellationToken);
    }

    public static async Task ReadLogAsync(ActionRequest actionRequest, HelperRequest request, Func<string, Task> writeLine)
    {
        var unit = await GetAuthorizedUnitAsync(actionRequest, request, new SystemctlClient(request)).ConfigureAwait(false);
        await UnitLogReader.ReadAsync(request, unit, actionRequest.Lines, actionRequest.Follow, writeLine).ConfigureAwait(false);
    }

    [GeneratedRegex(@"^[A-Za-z0-9:_.\\@][A-Za-z0-9:_.\\@-]*$")]
    private static partial Regex UnitNameRegex { get; }

    /// <summary>
    /// Checks permissions and returns the full unit name. Wildcard patterns match only existing units, so that callers cannot inject an
    /// arbitrary instance argument into a template such as app@.service.
    /// </summary>
    private static async Task<string> GetAuthorizedUnitAsync(ActionRequest actionRequest, HelperRequest request, SystemctlClient systemctl)
    {
        var unit = ActionPermissions.NormalizeUnitName(actionRequest.Target);
        var patterns = request.Permissions.UnitPatterns.GetValueOrDefault(actionRequest.Action, []);
        if (!UnitNameRegex.IsMatch(unit) || !request.Permissions.IsAllowed(actionRequest.Action, actionRequest.Target))
        {
            throw new NotAllowedException(actionRequest.Description, $"{ActionPermissions.ConfigKey}.{actionRequest.Action}");
        }

        return patterns.Contains(unit) || (await systemctl.FindUnitsAsync([unit]).ConfigureAwait(false)).Contains(unit)
            ? unit
            : throw new IOException($"unit {unit} not found on this node");
    }
}

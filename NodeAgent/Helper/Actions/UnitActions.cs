using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>Restarts, starts and stops units of systemd, by systemctl(1), and reads their logs.</summary>
internal static partial class UnitActions
{
    private const int Most = 500;

    public static async Task<IReadOnlyList<(string Verb, string Target, string State)>> ListAsync(HelperRequest request)
    {
        var rights = request.Rights.Units;
        var patterns = rights.Values.SelectMany(p => p).Distinct(StringComparer.Ordinal).ToList();
        if (patterns.Count == 0 || !Systemctl.IsThere(request))
        {
            return [];
        }

        var systemctl = new Systemctl(request);
        var known = await systemctl.FindAsync(patterns.Where(ActionRights.HasWildcard)).ConfigureAwait(false);
        var units = patterns.Where(p => !ActionRights.HasWildcard(p)).Union(known, StringComparer.Ordinal).Take(Most).ToList();
        var states = await systemctl.StatesAsync(units).ConfigureAwait(false);
        return
        [
            .. from verb in ActionVerbs.OfTargets
               from unit in units.Zip(states)
               where rights[verb].Any(p => p == unit.First || (unit.Second != Systemctl.NotFound && ActionRights.Fits(p, unit.First)))
               select (verb, unit.First, unit.Second),
        ];
    }

    /// <returns>The exit code of systemctl, and the unit's state afterwards.</returns>
    public static async Task<(int ExitCode, string Text)> DoAsync(ActionRequest order, HelperRequest request)
    {
        var systemctl = new Systemctl(request);
        var unit = await AllowedAsync(order, request, systemctl).ConfigureAwait(false);
        if (order.Verb != ActionVerbs.Stop && await StateAsync().ConfigureAwait(false) == Systemctl.Failed)
        {
            // Else systemd refuses to start a unit that has crashed too often: StartLimitBurst in systemd.unit(5).
            await RunAsync("reset-failed").ConfigureAwait(false);
        }

        return (await RunAsync(order.Verb).ConfigureAwait(false), await StateAsync().ConfigureAwait(false));

        async Task<string> StateAsync() => (await systemctl.StatesAsync([unit]).ConfigureAwait(false))[0];

        Task<int> RunAsync(string verb) => systemctl.Tool.FollowAsync(
            ["--no-ask-password", "--no-pager", verb, "--", unit], line => request.AnswerAsync(RunActionTask.Output + line), request.Stop);
    }

    public static async Task ReadLogAsync(ActionRequest order, HelperRequest request, Func<string, Task> print)
    {
        var unit = await AllowedAsync(order, request, new Systemctl(request)).ConfigureAwait(false);
        var journalctl = MachineTool.Find(request.Root, "journalctl") ?? throw new IOException("this machine has no journalctl");
        string[] follow = order.Follow ? ["--follow"] : [];
        await journalctl.FollowAsync(
            ["--no-pager", "--quiet", "--output=short-iso", $"--lines={order.Lines}", $"--unit={unit}", .. follow],
            print,
            request.Stop).ConfigureAwait(false);
    }

    [GeneratedRegex(@"^[A-Za-z0-9:_.\\@][A-Za-z0-9:_.\\@-]*$")]
    private static partial Regex UnitNames { get; }

    /// <summary>
    /// The unit's whole name. A pattern allows only units that are there: those of a template, app@ANYTHING, would be an argument from
    /// elsewhere.
    /// </summary>
    private static async Task<string> AllowedAsync(ActionRequest order, HelperRequest request, Systemctl systemctl)
    {
        var unit = ActionRights.UnitName(order.Target);
        var patterns = request.Rights.Units.GetValueOrDefault(order.Verb, []);
        if (!UnitNames.IsMatch(unit) || !request.Rights.Allows(order.Verb, order.Target))
        {
            throw new NotAllowedException(order.What, $"{ActionRights.Key}.{order.Verb}");
        }

        return patterns.Contains(unit) || (await systemctl.FindAsync([unit]).ConfigureAwait(false)).Contains(unit)
            ? unit
            : throw new IOException($"this machine has no {unit}");
    }
}
